/**
 * Following: the cluster, or a standalone server inside it, repeats the changes of a server outside, until it takes over. The nodes agree
 * on a {@link io.granary.node.features.following.FollowPlan} in their shared document. While it is in force, they refuse the writes of
 * clients there, and neither expire nor evict keys by themselves.
 *
 * <p>A <i>runner</i> reads the log of the server and sends it to the owners of the slots, divided into {@code Step}s of one slot. An owner
 * stores the {@code Marker} of the slot in the same unit as the change: how far it has come. The marker goes wherever the data go, to
 * replicas, into files and with a moved slot. So an owner always knows whether a step comes next, was done before, or whether one before
 * it is missing. Runners may therefore repeat steps, and two of them may run at once.
 *
 * <p>This package must never apply a change without its marker, and never skip one.
 */
@NullMarked
package io.granary.node.features.following;

import org.jspecify.annotations.NullMarked;
