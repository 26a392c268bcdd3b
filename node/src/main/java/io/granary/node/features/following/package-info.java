/**
 * Following: the cluster, or a standalone server inside it, replicates an external server, the <i>upstream</i>, until it takes over. The
 * nodes agree on a {@link io.granary.node.features.following.FollowPlan} in their shared document. While it is in force, they reject the
 * writes of clients there, and neither expire nor evict keys by themselves.
 *
 * <p>A <i>runner</i> reads the log of the upstream and sends it to the owners of the slots, split into <i>steps</i> of one slot each. An
 * owner stores the slot's progress, its {@code Marker}, atomically with each change. The marker goes wherever the data goes: to replicas,
 * into files, and with a migrated slot. An owner thus always knows whether a step is the next one, was applied before, or follows a gap.
 * Steps are therefore idempotent: runners may repeat them, and two runners may run at once.
 *
 * <p>This package must never apply a change without its marker, and never skip one.
 */
@NullMarked
package io.granary.node.features.following;

import org.jspecify.annotations.NullMarked;
