/**
 * The node's part of {@code granary compare}: digests of the same keys on a primary and on a copy, at the same point of their history.
 *
 * <p>The tool gives both nodes the same {@link io.granary.node.features.compare.Batch} of names. The primary locks a slot, digests some of
 * these keys, and appends a {@link io.granary.node.features.compare.Mark} to its log before it releases the lock. Replicas and standbys
 * apply the changes of a slot in their order. So a copy that applies the mark has exactly the changes that the primary had, and digests the
 * same keys then. Writes, expiry and eviction cannot make the digests differ, nor hide a difference. A mark that gets lost in a failover, a
 * slot move or a full sync leaves the batch incomplete, and the tool repeats it.
 *
 * <p>This package must never change a key, and never take a digest of a copy at another moment.
 */
@NullMarked
package io.granary.node.features.compare;

import org.jspecify.annotations.NullMarked;
