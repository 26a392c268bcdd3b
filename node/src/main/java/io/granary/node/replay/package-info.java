/**
 * Applies commands that another process has already accepted: the stream of a primary, the stream of a slot migration, and the
 * append-only file. {@link io.granary.node.replay.StreamApplication} divides the bytes into units, takes their locks and reports the
 * progress to a {@link io.granary.node.replay.StreamFollower}. {@code UnitReplay} runs each unit through
 * {@link io.granary.node.dispatch.TrustedExecution}, and {@link io.granary.node.replay.ParallelStream} shares the work among event
 * loops. Nothing here refuses a change for lack of permissions or memory, or skips a failed write without the follower's consent.
 */
package io.granary.node.replay;
