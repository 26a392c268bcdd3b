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
 * Protects the data of a replica that its primary no longer knows. A starting primary waits for the nodes of its shard that it knows or
 * learns of. But its directory may be older than all other nodes of its cluster. It then serves at once, and a full sync would overwrite
 * the only copy of the later writes.
 *
 * <p>The replica reports whether its data was written under a write quorum, because the primary's directory may predate that, too.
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
     * other cases, an election or the wait after a start has already discarded these writes. An operator promotes or resets a refused node.
     */
    void requireNoLaterWrites(ReplicaCapabilities capabilities, String historyId, long next) {
        NodeId replica = capabilities.identity();
        ClusterView cluster = view.get();
        // a replica that requests a full sync has found its data to be invalid
        if (replica == null || cluster == null || !capabilities.keepsData() || next < 0 || history.ids().includes(historyId, next)) {
            return;
        }
        // such a primary has waited for no replica at its start, and has no file that could name its branch
        boolean blank = !history.hasHistory() && cluster.slotsOf(cluster.myself()).isEmpty();
        if (blank || cluster.node(replica) == null || !dataset.branch().equals(HistoryIds.branchOf(historyId))) {
            throw new CommandException(PeerRefusal.LATER_WRITES_ERROR);
        }
    }
}
