package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.WriteQuorum;
import io.granary.node.condition.NodeCondition;
import io.granary.node.replication.Dataset;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.command.CommandException;
import java.util.function.Supplier;

/**
 * Protects the data of a replica whose primary has forgotten it. A primary that starts waits for the nodes of its shard that it knows or
 * hears of. But its folder may be older than all other nodes of its cluster. It then serves at once, and a full sync would replace the only
 * copy of the later writes.
 */
public final class ForgottenReplicas {

    /** The replica finds this text in the reason why its link is down. */
    public static final String REFUSAL = "This master lacks writes that the replica has";

    private final ReplicationLog history;
    private final Dataset dataset;
    private final NodeCondition condition;
    private final Supplier<ClusterView> view;

    /** @param view asked only with a write quorum, which needs cluster mode */
    public ForgottenReplicas(Replicas replicas, Dataset dataset, NodeCondition condition, Supplier<ClusterView> view) {
        this.history = replicas.history();
        this.dataset = dataset;
        this.condition = condition;
        this.view = view;
    }

    /**
     * Refuses a node with writes of this shard that this primary lacks, if the node is unknown, or this primary has started alone. In other
     * cases an election or the wait of the start has given these writes up. An operator promotes a refused node, or resets it.
     */
    void requireNoLaterWrites(ReplicaCapabilities terms, String historyId, long next) {
        WriteQuorum.Follower replica = terms.identity();
        if (replica != null && condition.writeQuorum() && dataset.epochOf(historyId, next - 1) != ReplicationStatus.NO_EPOCH
                && !history.ids().includes(historyId, next)
                && (view.get().node(replica.node()) == null || dataset.passesFile(historyId, next - 1))) {
            throw new CommandException("NOMASTERLINK " + REFUSAL);
        }
    }
}
