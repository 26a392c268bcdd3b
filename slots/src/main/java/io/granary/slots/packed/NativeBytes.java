package io.granary.slots.packed;

import io.granary.resp.Segments;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MappedMemory;
import io.granary.slots.memory.SpilledBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/** A string in native memory that grows when data is appended. It can be cleared and filled again. Only one thread may use it. */
public final class NativeBytes implements AutoCloseable {
    private static final int INITIAL_BYTES = 256;
    /** The most memory that is kept when a short string follows a long one. */
    private static final long KEPT_BYTES_MAX = 1 << 20;
    /** From this size on, the memory is {@link MappedMemory}. So unused room costs nothing, and growth needs no second copy. */
    private static final long MAPPED_BYTES_MIN = 16 << 20;

    /** Who may use the memory, and who frees it. */
    private enum Kind {
        /** One thread, which calls {@link #close}. */
        CONFINED,
        /** One thread after another. The last one calls {@link #close}. */
        SHARED,
        /** As {@link #SHARED}, but the garbage collector frees it, and may do so late. */
        COLLECTED
    }

    private final Kind kind;

    /** Null until memory is needed, because many strings are never used. */
    private @Nullable Arena arena;
    private MemorySegment segment = MemorySegment.NULL;
    /** The short memory of a lasting string. It is used again after a long string, so that repeated growth leaves no garbage. */
    private MemorySegment kept = MemorySegment.NULL;
    private long length;
    /** Whether the segment is a file, whose pages take no memory. */
    private boolean spilled;

    /** Creates a string for the current thread. It must be closed. */
    public NativeBytes() {
        this(Kind.CONFINED);
    }

    private NativeBytes(Kind kind) {
        this.kind = kind;
    }

    /** Creates a string for a long time, which one thread after another may use. It is not closed. */
    public static NativeBytes lasting() {
        return new NativeBytes(Kind.COLLECTED);
    }

    /** Creates a string that one thread after another may use. It must be closed. */
    public static NativeBytes shared() {
        return new NativeBytes(Kind.SHARED);
    }

    private Arena newArena() {
        return switch (kind) {
            case CONFINED -> Arena.ofConfined();
            case SHARED -> Arena.ofShared();
            case COLLECTED -> Arena.ofAuto();
        };
    }

    /** The memory that contains the string, from offset 0 on. Valid until the string changes. */
    public MemorySegment segment() {
        if (segment.byteSize() == 0) {
            arena = newArena();
            segment = arena.allocate(INITIAL_BYTES);
        }
        return segment;
    }

    public long length() {
        return length;
    }

    /** A copy of the string. */
    public byte[] toArray() {
        return segment.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE);
    }

    /** The string as text with one character for each byte, cut off after {@code max} characters. */
    public String text(int max) {
        return Layouts.text(segment, 0, (int) Math.min(length, max));
    }

    public void clear() {
        length = 0;
        if (segment.byteSize() > KEPT_BYTES_MAX) {
            move(INITIAL_BYTES, INITIAL_BYTES);
        }
    }

    /** Sets the length of the string. The contents of new bytes are undefined. */
    public MemorySegment resize(long newLength) {
        if (newLength > segment().byteSize()) {
            long capacity = Math.max(newLength, segment.byteSize() * 2);
            if (kind == Kind.COLLECTED && capacity > KEPT_BYTES_MAX) {
                // only whole steps can be released
                capacity = Math.ceilDiv(capacity, MappedMemory.STEP_BYTES) * MappedMemory.STEP_BYTES;
            }
            long keptBytes = isMapped(segment.byteSize()) ? length : 0;
            long addedBytes = isMapped(capacity) ? newLength - keptBytes : capacity;
            AllocationGate.require(AllocationGate.Use.BUFFER, addedBytes);
            move(capacity, addedBytes);
        } else if (newLength / MappedMemory.STEP_BYTES > length / MappedMemory.STEP_BYTES && isLazy(segment.byteSize()) && !spilled) {
            long addedBytes = newLength - length + MappedMemory.STEP_BYTES;
            AllocationGate.require(AllocationGate.Use.BUFFER, addedBytes);
            AllocationGate.requireWithinLimit(newLength, addedBytes);
        }
        length = newLength;
        return segment;
    }

    public void append(MemorySegment source, long offset, long count) {
        long behind = length;
        Segments.copy(source, offset, resize(behind + count), behind, count);
    }

    public void append(byte[] source) {
        long behind = length;
        MemorySegment.copy(source, 0, resize(behind + source.length), ValueLayout.JAVA_BYTE, behind, source.length);
    }

    /** Appends the lowest eight bits of a number. */
    public void appendByte(int value) {
        long behind = length;
        Segments.setByte(resize(behind + 1), behind, (byte) value);
    }

    /** Receives the next bytes of a string. */
    @FunctionalInterface
    public interface Pieces {

        void take(MemorySegment bytes, long offset, long count);
    }

    /** Passes the string on in pieces, and clears it. A long string gives up its memory meanwhile, so that a copy needs no more. */
    public void drain(Pieces receiver) {
        pass(receiver);
        clear();
    }

    private void pass(Pieces receiver) {
        for (long at = 0; at < length; at += MappedMemory.STEP_BYTES) {
            long count = Math.min(MappedMemory.STEP_BYTES, length - at);
            receiver.take(segment, at, count);
            release(at, at + count);
        }
    }

    /**
     * Gives up bytes that are not read again, as far as this saves memory. Returns the offset from which the next call may continue.
     */
    public long release(long from, long to) {
        return isMapped(segment.byteSize()) ? MappedMemory.release(segment, from, to) : from;
    }

    private boolean isMapped(long bytes) {
        return bytes >= MAPPED_BYTES_MIN && kind != Kind.COLLECTED;
    }

    /** Whether an allocation takes its pages only when they are written, by which time others may have used the free memory. */
    private boolean isLazy(long bytes) {
        return bytes >= (kind == Kind.COLLECTED ? MappedMemory.STEP_BYTES : MAPPED_BYTES_MIN);
    }

    /** A channel that appends to this string. */
    public WritableByteChannel asChannel() {
        return new WritableByteChannel() {
            @Override
            public int write(ByteBuffer source) {
                int count = source.remaining();
                append(MemorySegment.ofBuffer(source), 0, count);
                source.position(source.limit());
                return count;
            }

            @Override
            public boolean isOpen() {
                return true;
            }

            @Override
            public void close() {
                // Closing the channel does not free the bytes; their owner does that.
            }
        };
    }

    private void move(long bytes, long addedBytes) {
        Arena larger = newArena();
        boolean lasts = kind == Kind.COLLECTED && isLazy(bytes);
        MemorySegment file = lasts ? null : SpilledBuffers.allocate(bytes, larger);
        if (file == null) {
            // the new arena is still empty, and needs no closing
            AllocationGate.requireWithinLimit(bytes, addedBytes);
        }
        spilled = file != null;
        MemorySegment moved = file != null ? file
                : bytes <= kept.byteSize() ? kept
                : isLazy(bytes) ? MappedMemory.allocate(bytes, larger) : larger.allocate(bytes);
        if (isMapped(bytes)) {
            pass((from, at, count) -> Segments.copy(from, at, moved, at, count));
        } else {
            Segments.copy(segment, 0, moved, 0, length);
        }
        if (kind == Kind.COLLECTED && isLazy(segment.byteSize())) {
            // these pages must not wait for the garbage collector, because a forecast counts only the largest allocation
            MappedMemory.release(segment, 0, segment.byteSize());
        } else if (lasts) {
            kept = segment;
        }
        close();
        arena = larger;
        segment = moved;
    }

    @Override
    public void close() {
        if (arena != null && kind != Kind.COLLECTED) {
            arena.close();
        }
    }
}
