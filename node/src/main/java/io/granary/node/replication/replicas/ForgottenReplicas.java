package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.network.PeerRefusal;
import io.granary.node.replication.CommitNotice;
import io.granary.node.replication.Dataset;
import io.granary.node.replication.HistoryIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.command.CommandException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Protects the data of a replica whose primary has started from an older copy of its directory. A full sync would overwrite the only copy
 * of the later writes. A starting primary waits for the replicas that may have more, except in two cases:
 * <ul>
 * <li>Its directory is older than all other nodes of its cluster, so it knows no replica.
 * <li>It trusts its files while a replica is down. The replica proves the rollback with a {@link CommitNotice}.
 * </ul>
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
     * Refuses a node with writes that this primary lacks, if the node is unknown, its history is another {@link HistoryIds branch}, or
     * these writes were committed. Otherwise they were never acknowledged, or an operator has given them up. An operator promotes or resets
     * a refused node.
     */
    void requireNoLaterWrites(ReplicaCapabilities capabilities, String historyId, long next) {
        NodeId replica = capabilities.identity();
        ClusterView cluster = view.get();
        // a replica that requests a full sync has found its data to be invalid
        if (replica == null || cluster == null || !capabilities.keepsData() || next < 0 || history.ids().includes(historyId, next)) {
            return;
        }
        // such a primary has waited for no replica at its start, and has no file that could name its branch
        boolean blank = !history.hasHistory() && cluster.ownedBy(cluster.myself()).isEmpty();
        if (blank || cluster.node(replica) == null || !dataset.branch().equals(HistoryIds.branchOf(historyId))
                || dataset.hasLost(historyId, capabilities.committedOffset())) {
            throw new CommandException(PeerRefusal.LATER_WRITES_ERROR);
        }
    }
}
