/**
 * The runner: one node of the cluster that receives the log of a followed server, and delivers each change to the owner of its slot. The
 * runner changes no data itself. It never loses a change and never lets one happen twice, whatever fails.
 *
 * <pre>
 * upstream --snapshot, log--> UpstreamReceiver --files--> CopySteps --steps--> owners of the slots --> their replicas
 *                                                         SnapshotSteps, LogSteps
 * </pre>
 *
 * <p>{@code UpstreamReceiver} writes what arrives to files, so a slow owner never fills the buffers of the upstream. {@code CopySteps}
 * reads these files, and sends steps to the owners ({@code CLUSTER FOLLOWED}). {@code Progress} explains why each change is done exactly
 * once. No step is kept in memory: after any failure, the runner reads the files again from the last checkpoint that all owners have
 * confirmed.
 *
 * <p>If the upstream is a cluster, there is a link for each of its primaries. {@code MovedSlots} explains what happens when its slots move.
 *
 * <p>{@code RunnerStore} keeps this checkpoint in the cluster itself, in a slot whose owner is the runner. So another node continues after
 * a failover.
 *
 * <p>This package sees the packages {@code pair} and {@code takeover} only as an {@code UpstreamKind}.
 */
@NullMarked
package io.granary.node.features.following.link;

import org.jspecify.annotations.NullMarked;
