package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.node.client.ClientSession;
import io.granary.node.config.Configuration;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.system.IpAddress;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Supplier;

/**
 * The replicas that cannot take {@code cluster-promise} over: Redis, Valkey, and earlier versions of Granary. If such a member of the
 * cluster is elected, it acknowledges writes without a quorum. A server outside of the cluster is never elected, so it may replicate.
 */
public final class OlderReplicas implements ProblemSource {

    private static final FeatureLevel PROMISING = FeatureLevel.V0_6_0;

    private final Replicas replicas;
    private final Supplier<ClusterView> view;
    private final Configuration configuration;

    /** @param view asked only while the cluster has a promise */
    public OlderReplicas(Replicas replicas, Supplier<ClusterView> view, Configuration configuration) {
        this.replicas = replicas;
        this.view = view;
        this.configuration = configuration;
    }

    /**
     * Refuses such a member if it is new in this shard: without data it is not elected. A member that has the data may be elected in any
     * case, so it gets the later writes, too.
     */
    void requireNoNewMember(ClientSession session, ReplicaCapabilities terms, String historyId) {
        if (configuration.promise().isLinearizable() && !terms.level().includes(PROMISING) && !replicas.history().ids().knows(historyId)
                && isMember(session, terms)) {
            throw new CommandException(
                    "NOMASTERLINK This cluster has a promise (cluster-promise) that the replica cannot keep. Upgrade the "
                    + "replica to Granary 0.3, or run 'granary promise off'");
        }
    }

    /** Only Granary tells its ID. Other servers are found by their address. */
    private boolean isMember(ClientSession session, ReplicaCapabilities terms) {
        InetAddress peer = session.profile().host();
        String ip = peer == null ? "" : IpAddress.text(peer);
        return terms.identity() != null || (terms.port() != 0 && view.get().nodes().stream().anyMatch(node ->
                (node.ip().equals(ip) || node.ip().equals(terms.address()))
                        && (node.port() == terms.port() || node.tlsPort() == terms.port())));
    }

    @Override
    public void report(ProblemReport report) {
        if (!configuration.promise().isLinearizable()) {
            return;
        }
        for (ReplicaLink link : replicas.links()) {
            if (link.identity() != null && !link.level().includes(PROMISING)) {
                report.addForOwnSlots(Problem.of(ProblemCode.PROMISE_SHORT, Effect.AT_RISK,
                        "has the replica " + link.name() + ", whose version of Granary does not know cluster-promise")
                        .with(List.of(link.name())));
            }
        }
    }
}
