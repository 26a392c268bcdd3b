package io.granary.gossip;

import io.granary.slots.SlotSet;
import java.util.List;

/**
 * The conditions that prevent this node from serving, voting or being elected, and that a {@link ClusterView} does not show.
 *
 * @param behind whether this primary may have started without all of its data, and serves no clients
 * @param awaited the nodes for which it waits in that state, because they may have more data
 * @param confirming whether this primary waits for a majority to confirm its slots
 * @param contested whether a replica of this primary has received votes, so that the primary has no lease until the election is resolved
 * @param election why this replica has not replaced its failed primary; empty if its primary has not failed
 * @param unsaved why the nodes file cannot be saved; empty if it can
 * @param undecided the slots of this primary's open hand-overs; for a replica, those of the grants that it would inherit
 * @param duplicates the processes that this node ignores, because they have the ID of another member
 * @param delayingVoters the nodes that an overdue change of the voters is waiting for
 */
public record Diagnostics(
        boolean behind, List<NodeId> awaited, boolean confirming, boolean contested, String election, String unsaved,
        SlotSet undecided, List<Duplicate> duplicates, List<NodeId> delayingVoters) {

    public static final Diagnostics NONE =
            new Diagnostics(false, List.of(), false, false, "", "", SlotSet.EMPTY, List.of(), List.of());
}
