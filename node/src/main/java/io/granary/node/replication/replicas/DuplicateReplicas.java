package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Duplicate;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.slots.command.CommandException;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a second process with the ID of a replica. Its link would replace that of the original, and would confirm writes that no
 * electable node has.
 */
public final class DuplicateReplicas {

    /** A replica acknowledges its offset once a second. */
    private static final long SILENT_SECONDS = 3;

    private final Replicas replicas;
    private final Supplier<@Nullable ClusterView> view;
    private final Supplier<List<Duplicate>> duplicates;

    /** @param view null outside a cluster */
    public DuplicateReplicas(Replicas replicas, Supplier<@Nullable ClusterView> view, Supplier<List<Duplicate>> duplicates) {
        this.replicas = replicas;
        this.view = view;
        this.duplicates = duplicates;
    }

    /** An address that differs from the one on the bus proves nothing by itself, because of NAT. */
    void requireOriginal(@Nullable InetAddress host, ReplicaCapabilities capabilities) {
        NodeId identity = capabilities.identity();
        ClusterView cluster = view.get();
        NodeView member = identity == null || cluster == null ? null : cluster.node(identity);
        if (member == null || host == null) {
            return;
        }
        String ip = NetUtil.toAddressString(host);
        if (ip.equals(member.ip()) && (capabilities.port() == member.port() || capabilities.port() == member.tlsPort())) {
            return;
        }
        // a duplicate may request a sync before the bus has detected it
        if (isLinkedElsewhere(member.id(), host, capabilities.port())
                || duplicates.get().stream().anyMatch(each -> each.id().equals(member.id()) && each.ip().equals(ip))) {
            throw new CommandException("NOMASTERLINK Another process with the node ID of this replica runs at " + member.address());
        }
    }

    private boolean isLinkedElsewhere(NodeId member, InetAddress host, int port) {
        return replicas.links().stream().anyMatch(link -> {
            NodeId identity = link.identity();
            return identity != null && identity.equals(member) && link.isOnline() && link.lagSeconds() < SILENT_SECONDS
                    && !link.isFrom(host, port);
        });
    }
}
