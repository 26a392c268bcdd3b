/**
 * The cutover at the end of a migration: the old servers reject writes and reads, and then the cluster accepts writes. {@code TakeOver} has
 * the steps, and {@code TakeOverRecovery} completes or undoes them after a failure. Other packages see only {@code OldServers}.
 *
 * <p>This package must never let both sides accept writes at the same time.
 */
@NullMarked
package io.granary.node.features.following.takeover;

import org.jspecify.annotations.NullMarked;
