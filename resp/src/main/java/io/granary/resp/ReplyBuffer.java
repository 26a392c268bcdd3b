package io.granary.resp;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A buffer for replies to one peer. It reuses a few chunks, and adds pooled chunks if the replies need more room. For one
 * thread.
 *
 * <p>Only {@link #ensure} makes room; all other methods write without a check. After a chunk was passed to a receiver, it
 * counts as full. So the next write calls {@link #ensure}, which reuses the chunk if the receiver has released it, and
 * otherwise opens a new one.
 */
public final class ReplyBuffer implements AutoCloseable {
    /** The size of a chunk in bytes. A socket can accept this amount in one write without waste. */
    public static final int CHUNK_BYTES = 64 * 1024;

    /** The watcher is asked each time that the buffer has grown by this amount. */
    public static final long WATCHED_BYTES = 1 << 20;

    /** The chunks that are kept beside the current one. For a long reply, the pool would get memory from the system and return it. */
    static final int SPARE_CHUNKS = 4;

    private static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;
    private static final short LINE_END = '\n' << 8 | '\r';

    private final Supplier<ByteBuf> chunks;
    private final List<ByteBuf> full = new ArrayList<>();
    private long fullBytes;

    /** Chunks that were passed to a receiver, which may still hold them. */
    private final List<ByteBuf> spare = new ArrayList<>();
    /** Null until the first write. */
    private @Nullable ByteBuf chunk;
    private MemorySegment segment = MemorySegment.NULL;
    private int position;
    private int limit;
    private LongConsumer watcher = _ -> { };

    public ReplyBuffer(ByteBufAllocator allocator) {
        this(() -> allocator.directBuffer(CHUNK_BYTES, CHUNK_BYTES));
    }

    private ReplyBuffer(Supplier<ByteBuf> chunks) {
        this.chunks = chunks;
    }

    /** A buffer that only measures replies: all its chunks share the same memory. It need not be closed. */
    public static ReplyBuffer counting() {
        ByteBuffer shared = ByteBuffer.allocateDirect(CHUNK_BYTES);
        return new ReplyBuffer(() -> Unpooled.wrappedBuffer(shared).clear());
    }

    /** Sets what is told the size of a buffer that grows, a megabyte at a time. It may end the current reply with an exception. */
    public void watch(LongConsumer growth) {
        watcher = growth;
    }

    /**
     * Replaces the full chunks by copies that take no memory. These are read-only, and are never reused. A watcher may call this.
     *
     * @param copier returns null if it fails. This method then returns false
     */
    public boolean spill(Function<ByteBuf, @Nullable ByteBuf> copier) {
        for (int i = 0; i < full.size(); i++) {
            if (!full.get(i).isReadOnly()) {
                ByteBuf copy = copier.apply(full.get(i));
                if (copy == null) {
                    return false;
                }
                full.set(i, copy.asReadOnly()).release();
            }
        }
        return true;
    }

    /** The number of bytes that were written but not passed to a receiver yet. */
    public long size() {
        return fullBytes + position;
    }

    /** Whether the first reply in the buffer is an error. False if the buffer is empty. */
    public boolean beginsWithError() {
        return size() > 0 && (full.isEmpty() ? getByte(segment, 0) : full.getFirst().getByte(0)) == '-';
    }

    /** Makes room for {@code bytes} contiguous bytes, at most {@link #CHUNK_BYTES}. */
    void ensure(int bytes) {
        if (limit - position < bytes) {
            nextChunk();
        }
    }

    private void nextChunk() {
        if (position > 0) {
            long before = fullBytes;
            closeChunk();
            if (fullBytes / WATCHED_BYTES > before / WATCHED_BYTES) {
                watcher.accept(fullBytes);
            }
        } else if (chunk != null && !takeBack(chunk)) {
            chunk.release();
            chunk = null;
        }
        if (chunk == null) {
            chunk = newChunk();
            segment = MemorySegment.ofBuffer(chunk.nioBuffer(0, CHUNK_BYTES));
        }
        position = 0;
        limit = CHUNK_BYTES;
    }

    private void closeChunk() {
        full.add(Objects.requireNonNull(chunk).writerIndex(position));
        fullBytes += position;
        chunk = null;
        position = 0;
        limit = 0;
    }

    /** Reuses the chunk if its receiver has released it. Returns whether this is the case. */
    private static boolean takeBack(ByteBuf chunk) {
        if (chunk.refCnt() != 1) {
            return false;
        }
        chunk.clear();
        return true;
    }

    /** Writes one byte. The caller must have called {@link #ensure}. */
    void put(int b) {
        setByte(segment, position++, (byte) b);
    }

    /** Writes a line end. The caller must have called {@link #ensure}. */
    void putLineEnd() {
        setShort(segment, position, LINE_END);
        position += 2;
    }

    /**
     * Writes the lowest {@code length} bytes of a word, beginning with the lowest one. The caller must have called {@link
     * #ensure} for all eight bytes.
     */
    void putWord(long word, int length) {
        setLong(segment, position, word);
        position += length;
    }

    /** Writes a decimal integer. The caller must have called {@link #ensure} for {@link Decimal#MAX_BYTES} bytes. */
    void putDecimal(long value) {
        position = (int) Decimal.write(value, segment, position);
    }

    /** Writes bytes of a native segment. The caller must have called {@link #ensure} for all of them. */
    void putWhole(MemorySegment source, long offset, int length) {
        Segments.copy(source, offset, segment, position, length);
        position += length;
    }

    /** Appends bytes of a native segment, in several chunks if necessary. */
    void put(MemorySegment source, long offset, long length) {
        long from = offset;
        long left = length;
        while (left > 0) {
            ensure(1);
            int part = (int) Math.min(left, limit - position);
            Segments.copy(source, from, segment, position, part);
            position += part;
            from += part;
            left -= part;
        }
    }

    /** Appends bytes of an array, in several chunks if necessary. */
    void put(byte[] source, int offset, int length) {
        int from = offset;
        int left = length;
        while (left > 0) {
            ensure(1);
            int part = Math.min(left, limit - position);
            MemorySegment.copy(source, from, segment, BYTE, position, part);
            position += part;
            from += part;
            left -= part;
        }
    }

    /** The number of bytes written so far. {@link #rewind} can return to this position. */
    public long mark() {
        return size();
    }

    /** Passes everything that was written after the mark to a receiver, which copies it, and removes it. */
    public void cut(long mark, Consumer<MemorySegment> taker) {
        long skipped = mark;
        for (ByteBuf each : full) {
            int from = (int) Math.min(skipped, each.writerIndex());
            skipped -= from;
            taker.accept(MemorySegment.ofBuffer(each.nioBuffer(from, each.writerIndex() - from)));
        }
        taker.accept(segment.asSlice(skipped, position - skipped));
        rewind(mark);
    }

    /** Removes everything that was written after the mark. */
    public void rewind(long mark) {
        if (mark < 0 || mark > size()) {
            throw new IllegalArgumentException("rewind to " + mark + " of " + size());
        }
        while (mark < fullBytes) {
            if (chunk != null) {
                chunk.release();
            }
            chunk = full.removeLast();
            position = chunk.writerIndex();
            fullBytes -= position;
            if (chunk.isReadOnly()) {
                ByteBuf spilled = chunk;
                chunk = newChunk().writeBytes(spilled, 0, (int) Math.max(0, mark - fullBytes));
                spilled.release();
            }
            segment = MemorySegment.ofBuffer(chunk.nioBuffer(0, CHUNK_BYTES));
            limit = CHUNK_BYTES;
            chunk.clear();
        }
        position = (int) (mark - fullBytes);
    }

    /**
     * Inserts a few bytes in front of everything that was written since the mark. They are a header whose content was not known
     * before.
     */
    void insert(long mark, byte[] header) {
        if (mark == size()) {
            put(header, 0, header.length);
            return;
        }
        int from = (int) (mark - fullBytes);
        if (mark >= fullBytes && limit - position >= header.length) {
            Segments.copy(segment, from, segment, from + (long) header.length, position - from);
            MemorySegment.copy(header, 0, segment, BYTE, from, header.length);
            position += header.length;
            return;
        }
        if (position > 0) {
            closeChunk();
        }
        insertIntoFull(mark, header);
    }

    private void insertIntoFull(long mark, byte[] header) {
        int index = 0;
        long left = mark;
        while (left >= full.get(index).writerIndex()) {
            left -= full.get(index).writerIndex();
            index++;
        }
        int from = (int) left;
        ByteBuf split = full.get(index);
        int behind = split.writerIndex() - from;
        int beside = Math.min(behind, CHUNK_BYTES - header.length);
        full.add(index + 1, newChunk().writeBytes(header).writeBytes(split, from, beside));
        if (beside < behind) {
            full.add(index + 2, newChunk().writeBytes(split, from + beside, behind - beside));
        }
        split.writerIndex(from);
        if (from == 0) {
            full.remove(index).release();
        }
        fullBytes += header.length;
    }

    private ByteBuf newChunk() {
        while (!spare.isEmpty()) {
            ByteBuf used = spare.removeLast();
            if (takeBack(used)) {
                return used;
            }
            used.release();
        }
        return chunks.get();
    }

    /**
     * Passes every chunk that contains data to the receiver, which must release it. The buffer is empty afterwards. It reuses
     * the last chunk as soon as the receiver has released it. If the socket accepts all data in one write, this happens at
     * once.
     */
    public void drain(Consumer<ByteBuf> taker) {
        if (!full.isEmpty()) {
            for (ByteBuf each : full) {
                if (spare.size() < SPARE_CHUNKS && !each.isReadOnly()) {
                    spare.add(each.retain());
                }
                taker.accept(each);
            }
            full.clear();
            fullBytes = 0;
        }
        if (position > 0) {
            ByteBuf last = Objects.requireNonNull(chunk).writerIndex(position);
            position = 0;
            limit = 0;
            taker.accept(last.retain());
        }
    }

    /** Removes the whole content, which must be short, and returns a copy of it. */
    public byte[] takeBytes() {
        byte[] bytes = new byte[Math.toIntExact(size())];
        int at = 0;
        for (ByteBuf each : full) {
            each.getBytes(0, bytes, at, each.writerIndex());
            at += each.writerIndex();
        }
        MemorySegment.copy(segment, BYTE, 0, bytes, at, position);
        rewind(0);
        return bytes;
    }

    /** Appends and retains a chunk that another buffer has {@linkplain #spill spilled}. A copy would take the memory after all. */
    void putSpilled(ByteBuf spilled) {
        if (position > 0) {
            closeChunk();
        }
        full.add(spilled.retain());
        fullBytes += spilled.readableBytes();
    }

    /** Moves the whole content to another buffer. */
    public void moveTo(ReplyBuffer other) {
        for (ByteBuf each : full) {
            if (each.isReadOnly()) {
                other.putSpilled(each);
            } else {
                other.put(MemorySegment.ofBuffer(each.nioBuffer()), 0, each.readableBytes());
            }
            each.release();
        }
        full.clear();
        fullBytes = 0;
        other.put(segment, 0, position);
        position = 0;
    }

    /** Moves the whole content to native memory that has room for it. Returns its length. */
    public int moveTo(MemorySegment target, int offset) {
        int length = Math.toIntExact(size());
        if (full.isEmpty()) {
            Segments.copy(segment, 0, target, offset, length);
            position = 0;
        } else {
            MemorySegment.copy(takeBytes(), 0, target, BYTE, offset, length);
        }
        return length;
    }

    /** Reuses the last chunk at once if its receiver has released it. Otherwise, the next write does this. */
    public void reuse() {
        if (chunk != null && limit == 0 && takeBack(chunk)) {
            limit = CHUNK_BYTES;
        }
    }

    /** Releases all memory. Data that were not sent are lost. */
    @Override
    public void close() {
        spare.forEach(ByteBuf::release);
        spare.clear();
        full.forEach(ByteBuf::release);
        full.clear();
        fullBytes = 0;
        if (chunk != null) {
            chunk.release();
            chunk = null;
        }
        segment = MemorySegment.NULL;
        position = 0;
        limit = 0;
    }
}
