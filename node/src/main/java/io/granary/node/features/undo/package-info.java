/**
 * Undo for FLUSHALL and FLUSHDB. The node keeps the deleted keys for some minutes ({@link io.granary.slots.keyspace.FlushedKeys}), and
 * writes them again if an operator wants them back. They return as ordinary RESTORE commands. So they reach replicas of any version, the
 * append-only file, search indexes and slot moves like every other write.
 *
 * <p>This package must never overwrite a key that was written after the flush unless the operator asks for that, and never free a
 * flushed value that it has not stored.
 */
@NullMarked
package io.granary.node.features.undo;

import org.jspecify.annotations.NullMarked;
