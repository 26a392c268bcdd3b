package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.slots.SlotSet;
import java.util.List;

/**
 * The stored progress of a link.
 *
 * @param copyNumber the number of the copy
 * @param id the replication ID of the upstream; empty until the snapshot is copied
 * @param offset the offset of the upstream up to which everything was applied
 * @param database the database that the upstream had selected there
 * @param servers the primary and the replicas of the upstream
 * @param slots the numbers of the copies of the slots, as {@link SlotCopies} writes them
 * @param last the last step of each owner, as {@link LastSteps} writes them
 * @param lineage as {@link Lineage#text} writes it
 */
public record LinkState(
        long copyNumber, String id, long offset, int database, List<Server> servers, String slots, String last, String lineage) {

    /** A copy whose snapshot has not reached the owners yet. */
    static LinkState begun(long copyNumber, List<Server> servers, String slots, String lineage) {
        return new LinkState(copyNumber, "", 0, 0, servers, slots, "", lineage);
    }

    public boolean isContinuable() {
        return !id.isEmpty();
    }

    Checkpoint checkpoint() {
        return new Checkpoint(ResumePoint.inLog(offset, database), SlotCopies.parse(slots), LastSteps.parse(last), 0);
    }

    /** The state of a link that does not have some slots. */
    public LinkState without(SlotSet lost, ClusterView view) {
        Checkpoint kept = checkpoint().without(lost);
        return new LinkState(copyNumber, id, offset, database, servers, SlotCopies.text(kept.copyNumbers()),
                LastSteps.text(kept.copyNumbers(), kept.previous(), view), lineage);
    }
}
