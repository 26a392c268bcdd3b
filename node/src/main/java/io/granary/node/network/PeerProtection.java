package io.granary.node.network;

import io.granary.gossip.ClusterView;
import io.granary.node.config.BooleanSetting;
import io.granary.node.system.IpAddress;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps unknown machines on the internet from joining as nodes: {@code protected-peers}. The protocols for replicas and for the
 * cluster bus need no password by default. So a node without a password and without TLS accepts replicas and bus links only
 * from private networks, and from nodes and seeds that it knows.
 *
 * <p>The address of the peer decides, not the address on which this node listens. Behind network address translation, as in
 * containers and most clouds, a node has a private address even if the whole internet can reach it.
 */
public final class PeerProtection {

    private static final String REMEDIES = "Do one of the following: 1) Set %s."
            + " 2) Encrypt the connections between nodes (%s). 3) If a firewall keeps strangers out, set protected-peers to no.";

    private final BooleanSetting on;
    private final BooleanSupplier hasPassword;
    private final Predicate<InetAddress> isPublic;
    private final Supplier<@Nullable ClusterView> view;
    private final Predicate<InetAddress> isSeed;

    /**
     * @param on {@code protected-peers}
     * @param view the cluster, null where there is none
     */
    public PeerProtection(
            BooleanSetting on, BooleanSupplier hasPassword, Predicate<InetAddress> isPublic,
            Supplier<@Nullable ClusterView> view, Predicate<InetAddress> isSeed) {
        this.on = on;
        this.hasPassword = hasPassword;
        this.isPublic = isPublic;
        this.view = view;
        this.isSeed = isSeed;
    }

    /** Returns the error for a replica from a forbidden address; null if the replica may connect. */
    public @Nullable String againstReplica(@Nullable InetAddress peer, boolean encrypted) {
        return encrypted || !isStranger(peer) ? null
                : "DENIED This node has neither a password nor TLS, so it takes no replicas from public addresses that it does not"
                        + " know. " + REMEDIES.formatted(
                                "a password on all nodes (requirepass and masterauth)", "tls-port, and tls-replication on replicas");
    }

    /**
     * Returns the error for a bus link from a forbidden address; null if the peer may connect.
     *
     * @param authenticated whether the peer will have to show a certificate, or prove the secret of the bus
     */
    public @Nullable String againstLink(@Nullable InetAddress peer, boolean authenticated) {
        return authenticated || !isStranger(peer) ? null
                : "DENIED This node has no password, bus secret or TLS, so it lets no nodes from public addresses that it does not know"
                        + " into its cluster. " + REMEDIES.formatted("a password or cluster-bus-secret on all nodes", "tls-cluster");
    }

    private boolean isStranger(@Nullable InetAddress peer) {
        return peer != null && on.value() && isPublic.test(peer) && !hasPassword.getAsBoolean() && !isMember(peer)
                && !isSeed.test(peer);
    }

    private boolean isMember(InetAddress peer) {
        ClusterView current = view.get();
        String ip = IpAddress.text(peer);
        return current != null && current.nodes().stream().anyMatch(node -> node.ip().equals(ip));
    }

    /** Whether the address could belong to any machine on the internet. */
    public static boolean isPublic(InetAddress address) {
        if (address.isLoopbackAddress() || address.isAnyLocalAddress() || address.isLinkLocalAddress()
                || address.isSiteLocalAddress() || address.isMulticastAddress()) {
            return false;
        }
        byte[] bytes = address.getAddress();
        int first = bytes[0] & 0xFF;
        int second = bytes[1] & 0xFF;
        if (address instanceof Inet4Address) {
            // shared by carriers and private overlays (RFC 6598), for benchmarks (RFC 2544), reserved
            return !((first == 100 && second >= 64 && second < 128) || (first == 198 && (second & 0xFE) == 18) || first >= 240);
        }
        // unique local addresses (RFC 4193)
        return (first & 0xFE) != 0xFC;
    }
}
