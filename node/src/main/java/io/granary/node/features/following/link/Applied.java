package io.granary.node.features.following.link;

/**
 * A checkpoint in the log of an upstream.
 *
 * @param id the replication ID of the log
 */
public record Applied(String id, Checkpoint checkpoint) {

    public static Applied of(LinkState state) {
        return new Applied(state.id(), state.checkpoint());
    }
}
