package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.node.client.ClientSession;
import io.granary.node.config.Configuration;
import io.granary.node.system.IpAddress;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import java.net.InetAddress;
import java.util.function.Supplier;

/**
 * Refuses the replicas that cannot uphold {@code cluster-promise}: Redis and Valkey. If such a member of the cluster is elected, it
 * acknowledges writes without a quorum. A server outside the cluster is never elected, so it may replicate.
 */
public final class OlderReplicas {

    private final Replicas replicas;
    private final Supplier<ClusterView> view;
    private final Configuration configuration;

    /** @param view called only while the cluster has {@code cluster-promise} */
    public OlderReplicas(Replicas replicas, Supplier<ClusterView> view, Configuration configuration) {
        this.replicas = replicas;
        this.view = view;
        this.configuration = configuration;
    }

    /**
     * Refuses such a member if it is new in this shard, because it is not elected without data. A member that has the data may be elected
     * in any case, so it gets the later writes, too.
     */
    void requireNoNewMember(ClientSession session, ReplicaCapabilities capabilities, String historyId) {
        if (configuration.promise().isLinearizable() && capabilities.level() == FeatureLevel.REDIS
                && !replicas.history().ids().knows(historyId)
                && isMember(session, capabilities)) {
            throw new CommandException(
                    "NOMASTERLINK This cluster has a promise (cluster-promise) that the replica cannot keep. Replace the "
                    + "replica with Granary, or run 'granary promise off'");
        }
    }

    /** Redis and Valkey do not report their ID, so they are found by their address. */
    private boolean isMember(ClientSession session, ReplicaCapabilities capabilities) {
        InetAddress peer = session.profile().host();
        String ip = peer == null ? "" : IpAddress.text(peer);
        return capabilities.port() != 0 && view.get().nodes().stream().anyMatch(node ->
                (node.ip().equals(ip) || node.ip().equals(capabilities.address()))
                        && (node.port() == capabilities.port() || node.tlsPort() == capabilities.port()));
    }
}
