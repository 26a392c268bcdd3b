package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.network.PeerRefusal;
import io.granary.node.replication.Dataset;
import io.granary.node.replication.HistoryIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.command.CommandException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Protects the data of a replica whose primary has forgotten it. A primary that starts waits for the nodes of its shard that it knows or
 * hears of. But its folder may be older than all other nodes of its cluster. It then serves at once, and a full sync would replace the only
 * copy of the later writes.
 *
 * <p>The replica says whether its data are promised, because the folder of the primary may be older than the promise, too.
 */
public final class ForgottenReplicas {

    private final ReplicationLog history;
    private final Dataset dataset;
    private final Supplier<@Nullable ClusterView> view;

    /** @param view null outside a cluster */
    public ForgottenReplicas(Replicas replicas, Dataset dataset, Supplier<@Nullable ClusterView> view) {
        this.history = replicas.history();
        this.dataset = dataset;
        this.view = view;
    }

    /**
     * Refuses a node with writes that this primary lacks, if the node is unknown, or its history is another {@link HistoryIds branch}. In
     * other cases an election or the wait of a start has given these writes up. An operator promotes a refused node, or resets it.
     */
    void requireNoLaterWrites(ReplicaCapabilities terms, String historyId, long next) {
        NodeId replica = terms.identity();
        ClusterView cluster = view.get();
        // a replica that asks for a full sync has found its data to be wrong
        if (replica == null || cluster == null || !terms.keepsData() || next < 0 || history.ids().includes(historyId, next)) {
            return;
        }
        // such a primary has waited for no replica at its start, and has no file that could name its branch
        boolean blank = !history.hasHistory() && cluster.slotsOf(cluster.myself()).isEmpty();
        if (blank || cluster.node(replica) == null || !dataset.branch().equals(HistoryIds.branchOf(historyId))) {
            throw new CommandException(PeerRefusal.LATER_WRITES_ERROR);
        }
    }
}
