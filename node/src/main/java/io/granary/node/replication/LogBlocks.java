package io.granary.node.replication;

import io.granary.node.spool.MappedSpill;
import io.granary.node.spool.Spills;
import io.granary.resp.Segments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of the replication log, in a list of off-heap blocks. All readers share the blocks, so two replicas with the same lag need no
 * more memory than one. The first block is freed when no reader needs it and the backlog is long enough without it. The blocks of a spilled
 * unit refer to its file. Guarded by the lock of the log.
 */
final class LogBlocks {
    private static final int BLOCK_BYTES_MIN = 16 * 1024;
    private static final int BLOCK_BYTES_MAX = 64 * 1024;

    /** A block has at most 1 / {@value} of the backlog's size, so that the log stays close to that size. */
    private static final int BLOCKS_IN_BACKLOG = 16;

    private final Supplier<ByteBufAllocator> allocator;
    private final LongSupplier backlogBytes;
    /** Null while there is no history. The same applies to {@code last}. */
    private @Nullable LogBlock first;
    private @Nullable LogBlock last;
    private @Nullable LogBlock spare;
    private @Nullable Spills spills;
    private long end;
    /** Other threads read it without the lock. */
    private volatile long memoryBytes;

    /**
     * @param allocator allocates the blocks; called when the first one is needed
     * @param backlogBytes the minimum number of recent bytes that are kept
     */
    LogBlocks(Supplier<ByteBufAllocator> allocator, LongSupplier backlogBytes) {
        this.allocator = allocator;
        this.backlogBytes = backlogBytes;
    }

    boolean isEmpty() {
        return first == null;
    }

    /** The offset before the first byte that is kept. */
    long start() {
        return Objects.requireNonNull(first).start;
    }

    /** The offset of the last byte. */
    long end() {
        return end;
    }

    /** The memory usage of the blocks. */
    long memoryBytes() {
        return memoryBytes;
    }

    /** Begins a history after this offset. There must be no blocks. */
    void begin(long from) {
        end = from;
        first = block();
        last = first;
    }

    /** Frees all blocks. A block that is being read is freed when its reader is done. */
    void drop() {
        for (LogBlock block = first; block != null; block = block.next) {
            free(block);
        }
        first = null;
        last = null;
        if (spare != null) {
            spare.bytes.release();
            spare = null;
        }
    }

    // ---- writing ----

    void share(Spills ofNode) {
        spills = ofNode;
    }

    void append(MemorySegment bytes, long from, long length) {
        MappedSpill spill = length > BLOCK_BYTES_MAX && spills != null ? spills.containing(bytes) : null;
        long done = spill == null ? 0 : refer(spill, bytes.asSlice(from, length));
        copy(bytes, from + done, length - done);
        if (spill != null) {
            trim();
        }
    }

    /** Appends the first bytes without copying them, and returns their number. The backlog is excluded, because it would pin the file. */
    private long refer(MappedSpill spill, MemorySegment bytes) {
        LogBlock filled = Objects.requireNonNull(last);
        // a reader leaves only a full block
        long done = filled.room();
        copy(bytes, 0, done);
        for (; bytes.byteSize() - done - BLOCK_BYTES_MAX >= backlogBytes.getAsLong(); done += BLOCK_BYTES_MAX) {
            MemorySegment part = bytes.asSlice(done, BLOCK_BYTES_MAX);
            filled.next = new LogBlock(spill.slice(part), part, end);
            filled = filled.next;
            filled.spilled = true;
            filled.used = BLOCK_BYTES_MAX;
            end += BLOCK_BYTES_MAX;
        }
        last = filled;
        return done;
    }

    private void copy(MemorySegment bytes, long from, long length) {
        LogBlock filled = Objects.requireNonNull(last);
        for (long done = 0; done < length; ) {
            if (filled.room() == 0) {
                filled.next = block();
                filled = filled.next;
                last = filled;
                trim();
            }
            long part = Math.min(filled.room(), length - done);
            Segments.copy(bytes, from + done, filled.segment, filled.used, part);
            filled.used += (int) part;
            end += part;
            done += part;
        }
    }

    /** Returns a block for the next bytes. Reuses the block that was freed last, unless a reader still sends from it. */
    private LogBlock block() {
        int size = Math.clamp(backlogBytes.getAsLong() / BLOCKS_IN_BACKLOG, BLOCK_BYTES_MIN, BLOCK_BYTES_MAX);
        LogBlock old = spare;
        if (old != null) {
            spare = null;
            if (old.bytes.refCnt() == 1 && old.segment.byteSize() == size) {
                memoryBytes = memoryBytes + size;
                return new LogBlock(old.bytes, old.segment, end);
            }
            old.bytes.release();
        }
        ByteBuf bytes = allocator.get().directBuffer(size, size);
        bytes.writerIndex(size);
        memoryBytes = memoryBytes + size;
        return new LogBlock(bytes, MemorySegment.ofBuffer(bytes.nioBuffer(0, size)), end);
    }

    /** Frees the first blocks that no reader needs, as long as the backlog stays long enough. */
    private void trim() {
        long kept = backlogBytes.getAsLong();
        LogBlock oldest = Objects.requireNonNull(first);
        while (oldest != last && oldest.pins == 0 && end - oldest.end() >= kept) {
            LogBlock next = oldest.next;
            free(oldest);
            oldest = next;
        }
        first = oldest;
    }

    private void free(LogBlock block) {
        if (block.spilled) {
            block.bytes.release();
            return;
        }
        memoryBytes = memoryBytes - block.segment.byteSize();
        if (spare == null) {
            spare = block;
        } else {
            block.bytes.release();
        }
    }

    // ---- reading ----

    /**
     * The block that contains the byte after this offset. The block is kept until {@link #unpin}, and its memory until the reader has
     * released it.
     */
    LogBlock pinAt(long after) {
        LogBlock block = Objects.requireNonNull(first);
        while (block.next != null && after >= block.end()) {
            block = block.next;
        }
        return pin(block);
    }

    /** Moves a reader from a block to the next one. */
    LogBlock pinNext(LogBlock from) {
        LogBlock next = pin(from.next);
        unpin(from);
        from.bytes.release();
        return next;
    }

    private static LogBlock pin(LogBlock block) {
        block.pins++;
        block.bytes.retain();
        return block;
    }

    /** Releases the pin of a reader on a block. */
    void unpin(LogBlock block) {
        block.pins--;
        if (first != null) {
            trim();
        }
    }
}
