package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.acl.Hmac;
import io.granary.node.cluster.BusKeys.Proof;
import io.granary.node.config.BusSecrets;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what {@code cluster-bus-secret} and the password require of this node's links, and the nodes with which authentication fails. Only
 * outbound links can cause a problem report, so an unknown peer cannot trigger one.
 *
 * <p>The secret has no exceptions. The password has one: a member that cannot prove it, such as Valkey. A node ID is no secret, so the peer
 * of an inbound link cannot claim this exemption. Only an outbound link, to the address that this node has for the member, grants it.
 */
final class BusGuard {

    /** The reply to a peer that starts without a handshake. Nodes of all versions log it. */
    static final String DENIAL = "-DENIED This node accepts only links that prove its " + BusSecrets.DIRECTIVE;
    /** Release 0.7 recognizes the beginning. */
    static final String PASSWORD_DENIAL = DENIAL + " or its password";
    static final String DEMANDED = "it demands a secret, and this node has none";

    /** Longer than the delay between two attempts to connect. */
    private static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Above this number, the exemptions of former members are removed. */
    private static final int EXEMPT_KEPT = 4096;

    /** @param secretReason null if the target demands its password */
    private record Mismatch(@Nullable String secretReason, long atNanos) {}

    private final Configuration configuration;
    private final Supplier<BusKeys> passwords;
    private final Supplier<ClusterView> view;
    private final Clock clock;
    private final NodeLog log;
    /** By {@link #target}. */
    private final Map<String, Mismatch> mismatches = new ConcurrentHashMap<>();
    /** The nodes that have proven nothing on the latest outbound link, and its target. Only for the bus thread, as the next two fields. */
    private final Map<NodeId, String> exempt = new HashMap<>();
    private BusKeys keys = BusKeys.NONE;
    private long refreshedNanos;
    private Runnable changed = () -> { };
    private boolean local;
    private volatile BusSecrets secrets;
    private volatile boolean warned;
    /** The address of the node that has last demanded its password; null if any node has accepted a link since. */
    private volatile @Nullable String deniedBy;

    BusGuard(Configuration configuration, Supplier<BusKeys> passwords, Supplier<ClusterView> view, Clock clock, NodeLog log) {
        this.configuration = configuration;
        this.passwords = passwords;
        this.view = view;
        this.clock = clock;
        this.log = log;
        secrets = BusSecrets.of(configuration);
    }

    /** The name of a bus port that this node dials. */
    static String target(String host, int port) {
        return host + ":" + port;
    }

    static String target(NodeView node) {
        return target(node.ip(), node.busPort());
    }

    /**
     * Starts to watch the directives. Call this before the first link.
     *
     * @param isLocal whether only this machine can reach the bus
     * @param onChange called when the secrets or the passwords may have changed
     */
    void start(boolean isLocal, Runnable onChange) {
        local = isLocal;
        changed = onChange;
        ChangeListener listener = () -> {
            read();
            changed.run();
        };
        List.of(BusSecrets.DIRECTIVE, "requirepass", "masterauth").forEach(name -> configuration.text(name).onChange(listener));
        configuration.flag("tls-cluster").onChange(listener);
        read();
    }

    private void read() {
        BusSecrets latest = BusSecrets.of(configuration);
        BusKeys own = passwords.get();
        if (!latest.secrets().isEmpty() || !own.offered().isEmpty()) {
            // Java loads its cryptography at the first use, which would delay heartbeats on the bus thread
            new SecureRandom().nextBytes(Hmac.derivedKey(BusSecrets.DIRECTIVE, ""));
        }
        secrets = latest;
        boolean open = BusSecrets.isBusOpen(configuration) && !own.required();
        if (open && !warned) {
            String text = "The cluster bus port is not authenticated. Each " + (local ? "program on this machine" : "host that reaches it")
                    + " can join the cluster, claim slots and get masterauth. Protect it with a password, cluster-bus-secret or "
                    + "tls-cluster";
            if (local) {
                log.notice(text);
            } else {
                log.warning("WARNING: " + text);
            }
        }
        warned = open;
    }

    BusSecrets secrets() {
        return secrets;
    }

    /** As of the last refresh. */
    BusKeys keys() {
        return keys;
    }

    /** Reads the passwords again. They also change through ACL commands, ACL files and other nodes. */
    BusKeys refreshKeys() {
        BusKeys before = keys;
        keys = passwords.get();
        refreshedNanos = clock.nanos();
        if (!keys.equals(before)) {
            changed.run();
        }
        return keys;
    }

    /** Called regularly, so that open links follow a change of the passwords. */
    void tick() {
        if (clock.nanos() - refreshedNanos >= REFRESH_NANOS) {
            refreshKeys();
        }
    }

    NodeId myself() {
        return view.get().myself().id();
    }

    /**
     * Whether the password permits an inbound link.
     *
     * @param peer the ID that the peer claims; null if it has named none yet
     */
    boolean admits(@Nullable NodeId peer, Proof proof) {
        if (!keys.required() || proof == Proof.CURRENT) {
            return true;
        }
        String dialled = peer == null ? null : exempt.get(peer);
        if (peer != null && view.get().node(peer) != null) {
            return proof == Proof.FORMER || dialled != null;
        }
        // both nodes may have been sent CLUSTER MEET, and each waits for the reply of the other
        return dialled != null && view.get().nodes().stream().anyMatch(node -> node.is(NodeFlag.HANDSHAKE) && dialled.equals(target(node)));
    }

    /** Called when the peer of an outbound link has named itself: in the handshake, or else in its first message. */
    void identified(NodeId peer, String target, Proof proof) {
        if (proof != Proof.NONE) {
            exempt.remove(peer);
            return;
        }
        if (exempt.size() > EXEMPT_KEPT) {
            exempt.keySet().removeIf(id -> view.get().node(id) == null);
        }
        if (exempt.put(peer, target) == null && keys.required()) {
            log.notice("Node " + peer + " at " + target + " does not prove the password on the cluster bus: it runs Redis, Valkey or "
                    + "Granary 0.7, or has another password. While it is a member, other hosts can join through it or use its ID");
        }
    }

    /** The log line for an inbound link that {@link #admits} rejects. */
    String refusal(SocketAddress source, @Nullable NodeId peer) {
        NodeView member = peer == null ? null : view.get().node(peer);
        return "Link of the Cluster bus from " + source + " refused: it has not proven the password. " + (member == null
                ? "To add a node, give it the cluster's masterauth. For Redis, Valkey or Granary 0.7, send CLUSTER MEET with its address "
                        + "to this node"
                : "It claims the ID of " + member.address() + ". If that member has moved, send CLUSTER MEET with its new address to "
                        + "this node");
    }

    /** Records that a target has replied with {@link #PASSWORD_DENIAL}. Returns the log line. */
    String denied(String target) {
        mismatches.put(target, new Mismatch(null, clock.nanos()));
        deniedBy = view.get().nodes().stream().filter(node -> target(node).equals(target)).map(NodeView::address)
                .findFirst().orElse(target);
        return "The Cluster bus at " + target + " refuses this node, which cannot prove its password. Set masterauth to that password";
    }

    void mismatch(String target, String reason) {
        mismatches.put(target, new Mismatch(reason, clock.nanos()));
    }

    /** Records that a target has accepted a link. */
    void accepted(String target) {
        deniedBy = null;
        noMismatch(target);
    }

    /** Records that authentication is not the problem with a target, for example because there is no connection at all. */
    void noMismatch(String target) {
        mismatches.remove(target);
    }

    void report(ProblemReport report) {
        mismatches.values().removeIf(mismatch -> clock.nanos() - mismatch.atNanos > REMEMBERED_NANOS);
        String denier = deniedBy;
        if (mismatches.isEmpty() && denier == null) {
            return;
        }
        ClusterView now = view.get();
        if (denier != null && now.nodes().size() == 1 && now.size() == 0) {
            // the CLUSTER MEET has timed out, and the operator may still be waiting for this node to join
            report.ifLasting().add(problem(denier, null));
        }
        for (NodeView node : now.nodes()) {
            Mismatch mismatch = mismatches.get(target(node));
            if (mismatch != null) {
                report.ifLasting().add(problem(node.address(), mismatch.secretReason));
            }
        }
    }

    private static Problem problem(String address, @Nullable String secretReason) {
        Problem problem = secretReason == null
                ? Problem.of(ProblemCode.BUS_PASSWORD, Effect.AT_RISK,
                        "is refused by " + address + ", whose password it cannot prove")
                : Problem.of(ProblemCode.BUS_SECRET, Effect.AT_RISK,
                        "has no " + BusSecrets.DIRECTIVE + " in common with " + address + " (" + secretReason + ")");
        return problem.with(List.of(address));
    }
}
