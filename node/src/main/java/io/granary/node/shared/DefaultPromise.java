package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationMode;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.node.config.Promise;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The promise of a node without a {@code cluster-promise} line, until its cluster has stored one.
 *
 * <p>A new cluster has strong consistency from its first write. A cluster that has run without it, with release 0.7, Redis or Valkey, gets
 * it when it is up and no member runs 0.7 any more. Each primary takes this step before its replicas: see {@link Promise#PREPARING}. One
 * thread at a time uses this.
 */
final class DefaultPromise {

    /**
     * Whether the node has started with the nodes file of a cluster without in-sync records. With a quorum, such a primary would wait for
     * each dead replica, because no record shows that it has confirmed nothing.
     */
    private boolean upgrading;

    /** The promise with which the node starts, before it has a view of its cluster. */
    Promise atStart(Disk disk, Path nodesFile) {
        try {
            Path copy = new AtomicFile(disk, nodesFile).copy();
            upgrading = disk.exists(nodesFile)
                    && NodesFile.load(disk.read(nodesFile), disk.exists(copy) ? disk.read(copy) : null) instanceof NodesFile.Loaded loaded
                    && (loaded.file().records() == null || loaded.file().records().records().isEmpty());
        } catch (IOException _) {
            // the start of the cluster reports the reason
            upgrading = false;
        }
        return upgrading ? Promise.OFF : Promise.ON;
    }

    /** @param hasRecord whether the node knows an in-sync record of its shard */
    Promise in(ClusterView view, boolean hasRecord) {
        if (hasMember(view, ReplicationMode.ASYNCHRONOUS_BY_DEFAULT)) {
            return Promise.OFF;
        }
        upgrading &= !hasRecord && view.nodes().size() > 1 && !isWhole(view);
        if (upgrading) {
            return Promise.OFF;
        }
        NodeView myself = view.myself();
        boolean early = !hasRecord && view.nodes().stream().anyMatch(node -> node.id().equals(myself.primary()) && !isReady(node));
        return early ? Promise.PREPARING : Promise.ON;
    }

    /** A primary that restarts without the promise would wait for its dead replicas once it sees that others have it. */
    private static boolean isWhole(ClusterView view) {
        return view.ok() && !hasMember(view, ReplicationMode.UNKNOWN)
                && view.nodes().stream().noneMatch(node -> node.isUnreachable() && !view.ownedBy(node).isEmpty());
    }

    /** Whether every member can take the promise over now, in any order. */
    boolean mayBeStored(ClusterView view) {
        return !upgrading && !hasMember(view, ReplicationMode.ASYNCHRONOUS_BY_DEFAULT)
                && view.nodes().stream().filter(node -> !node.id().equals(view.myself().id()))
                        .allMatch(node -> isReady(node) || view.ownedBy(node).isEmpty());
    }

    /** Whether a replica of this primary could be elected with a quorum. Redis and Valkey have no in-sync set. */
    private static boolean isReady(NodeView primary) {
        return primary.replicationMode() == ReplicationMode.SYNCHRONOUS || primary.replicationMode() == ReplicationMode.FOREIGN;
    }

    /** A failed node counts only if it has slots. */
    private static boolean hasMember(ClusterView view, ReplicationMode mode) {
        return view.nodes().stream().anyMatch(node -> node.replicationMode() == mode && !node.id().equals(view.myself().id())
                && (!(node.is(NodeFlag.FAIL) || node.is(NodeFlag.HANDSHAKE) || node.is(NodeFlag.NOADDR)) || !view.ownedBy(node).isEmpty()));
    }
}
