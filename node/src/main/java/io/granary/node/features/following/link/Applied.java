package io.granary.node.features.following.link;

import io.granary.node.features.following.link.StoredLink.State;

/**
 * A checkpoint in the log of an upstream.
 *
 * @param id the replication ID of the log
 */
record Applied(String id, Checkpoint checkpoint) {

    static Applied of(State state) {
        return new Applied(state.id(), new Checkpoint(
                Place.inLog(state.offset(), state.database()), SlotCopies.parse(state.slots()), LastSteps.parse(state.last()), 0));
    }

    /** Whether the owners have all changes that a primary had when it answered. */
    boolean includes(SiteReport primary) {
        return id.equals(primary.id()) && checkpoint.place().offset() >= primary.offset() && checkpoint.slots().containsAll(primary.slots());
    }
}
