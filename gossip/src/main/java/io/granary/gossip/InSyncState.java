package io.granary.gossip;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the state machine tells replication about the in-sync set of this node's shard.
 *
 * @param latest the latest valid record that this node knows. The voters need not have stored it
 * @param copies what each Granary node of the shard has last said of its data, including this one
 * @param unreachable on a primary, the nodes of the shard that it does not reach on the bus
 * @param marked whether the nodes file may have {@link Intact.Mark#SYNCED}. Then this node must confirm only writes that are on its disk
 */
public record InSyncState(
        @Nullable InSyncRecord latest, Map<NodeId, Intact> copies, Map<NodeId, Unreachable> unreachable, boolean marked, Mandate mandate) {

    public static final InSyncState NONE = new InSyncState(null, Map.of(), Map.of(), false, Mandate.NONE);

    /**
     * What the state machine allows a primary with a write quorum.
     *
     * @param leads false while this node must acknowledge no write at all
     * @param term the term in which this primary may propose records, or {@link ReplicationStatus#NO_EPOCH}
     * @param stored the last record of this term that a majority of the voters has stored
     * @param forced whether an operator has given up the unreachable members
     */
    public record Mandate(boolean leads, long term, @Nullable InSyncRecord stored, boolean forced) {

        public static final Mandate NONE = new Mandate(false, ReplicationStatus.NO_EPOCH, null, false);
    }

    /** Whether a node is in the set, and has caught up since its start. */
    public boolean isInSync(NodeId node) {
        return latest != null && latest.set().contains(node) && copies.get(node) == Intact.YES;
    }
}
