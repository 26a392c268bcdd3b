package io.granary.gossip;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the state machine reports to replication about the in-sync set of this node's shard.
 *
 * @param latest the latest valid record that this node knows. The voters may not have stored it yet
 * @param copies what each Granary node of the shard, including this one, last reported about its data
 * @param unreachable on a primary, the nodes of the shard that it cannot reach on the bus
 * @param colocated the other nodes of the shard that run on this node's machine
 * @param roundTripMs the longest round trip to a node of the shard, in coarse steps; 0 in a local network
 * @param marked whether the nodes file may contain {@link Intact.Mark#SYNCED}. This node must then confirm only writes that are on its disk
 */
public record InSyncState(
        @Nullable InSyncRecord latest, Map<NodeId, Intact> copies, Map<NodeId, Unreachable> unreachable, Set<NodeId> colocated,
        long roundTripMs, boolean marked, Mandate mandate) {

    public static final InSyncState NONE = new InSyncState(null, Map.of(), Map.of(), Set.of(), 0, false, Mandate.NONE);

    /**
     * What the state machine permits a primary with a write quorum to do.
     *
     * @param leads false while this node must not acknowledge any write
     * @param term the term in which this primary may propose records, or {@link ReplicationStatus#NO_EPOCH}
     * @param stored the last record of this term that a majority of the voters has stored
     * @param forced whether an operator has forced the removal of the unreachable members
     */
    public record Mandate(boolean leads, long term, @Nullable InSyncRecord stored, boolean forced) {

        public static final Mandate NONE = new Mandate(false, ReplicationStatus.NO_EPOCH, null, false);
    }

    /** Whether a node is in the set, and has caught up since its start. */
    public boolean isInSync(NodeId node) {
        return latest != null && latest.set().contains(node) && copies.get(node) == Intact.YES;
    }
}
