package io.granary.node.replication;

import io.netty.buffer.ByteBuf;

/**
 * The position of a reader in the replication log. The log keeps all bytes after this position until they were read or the reader
 * is closed. Used by one thread at a time.
 */
public final class LogReader implements AutoCloseable {

    private final ReplicationLog log;
    private final int generation;
    private LogBlock block;
    /** Whether another thread has given up the position. Changed under the lock of the log, as the next field. */
    volatile boolean abandoned;
    /** The block that the log keeps for this reader. */
    LogBlock pinned;
    private volatile long offset;

    LogReader(ReplicationLog log, LogBlock block, long offset, int generation) {
        this.log = log;
        this.block = block;
        this.pinned = block;
        this.offset = offset;
        this.generation = generation;
    }

    /** The offset of the last byte that was read. From any thread. */
    public long offset() {
        return offset;
    }

    /** The offset at which the log ends. From any thread. */
    public long end() {
        return log.offset();
    }

    /** The number of bytes that were not read yet. From any thread. */
    public long behind() {
        return Math.max(0, log.offset() - offset);
    }

    /** At least so many of the bytes that were not read yet belong to a spill, and take no memory. From any thread. */
    public long spilledBytes() {
        return lost() ? 0 : Math.max(0, behind() - log.memoryBytes());
    }

    /** Whether the log has given up the history of this reader, or the reader was abandoned. Then there is nothing more to read. */
    public boolean lost() {
        return abandoned || log.generation() != generation;
    }

    /** Lets the log free the bytes, even if the thread that reads is blocked. From any thread. The reader still has to be closed. */
    public void abandon() {
        log.abandon(this);
    }

    /** The next bytes, at most {@code bytesMax}, or null if there are none. The caller releases them. */
    public ByteBuf next(int bytesMax) {
        long end = log.offset();
        // the order matters: after a change of the history, the generation changes before the new offset is published
        if (block == null || lost() || offset >= end) {
            return null;
        }
        int at = (int) (offset - block.start);
        if (at == block.segment.byteSize()) {
            LogBlock next = log.move(this);
            if (next == null) {
                return null;
            }
            block = next;
            at = 0;
        }
        int length = (int) Math.min(Math.min(end - offset, block.segment.byteSize() - at), bytesMax);
        offset += length;
        return block.bytes.retainedSlice(at, length);
    }

    /** Releases the position, so that the log may free the bytes. */
    @Override
    public void close() {
        if (block != null) {
            log.close(this);
            block = null;
        }
    }
}
