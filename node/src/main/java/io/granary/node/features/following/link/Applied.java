package io.granary.node.features.following.link;

/**
 * A checkpoint in the log of an upstream.
 *
 * @param id the replication ID of the log
 */
public record Applied(String id, Checkpoint checkpoint) {

    public static Applied of(LinkState state) {
        return new Applied(state.id(), new Checkpoint(
                ResumePoint.inLog(state.offset(), state.database()), SlotCopies.parse(state.slots()), LastSteps.parse(state.last()), 0));
    }
}
