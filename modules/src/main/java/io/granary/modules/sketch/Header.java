package io.granary.modules.sketch;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.resp.Request;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/** A copy of the first part of a sketch. It describes the blocks that follow it. Numbers are little-endian. */
public abstract class Header {

    /**
     * The longest value. With this limit, every way between two servers can carry it: the length of a string in an RDB and of an
     * argument has 31 bits, and DUMP adds the fields of the header.
     */
    public static final long BYTES_MAX = Integer.MAX_VALUE - (1L << 20);

    protected final NativeBytes bytes;

    /** @param bytes contains the header or a part of it; more bytes may follow the header */
    protected Header(NativeBytes bytes) {
        this.bytes = bytes;
    }

    /** Copies a part of a value. */
    @FunctionalInterface
    public interface Source {

        void read(long position, MemorySegment into, long offset, long length);
    }

    /** The length of the header. */
    public abstract long length();

    /** The number of blocks. */
    public int blocks() {
        return 1;
    }

    public abstract long blockLength(int block);

    /** Whether a complete header describes a sketch that can exist. Then no length is negative or above {@link #BYTES_MAX}. */
    public abstract boolean isValid();

    /**
     * The number of bytes that must be known before the next call can tell more. It is 0 if the header is complete, and negative
     * if there can be no such header.
     */
    public long missing() {
        return Math.max(0, length() - bytes.length());
    }

    public final NativeBytes bytes() {
        return bytes;
    }

    /** Reads as much of the header as a value of {@code length} bytes has. Then {@link #missing} tells whether this is all. */
    public final Header read(Source value, long length) {
        bytes.clear();
        for (long missing = missing(); missing > 0 && bytes.length() + missing <= length; missing = missing()) {
            long at = bytes.length();
            value.read(at, bytes.resize(at + missing), at, missing);
        }
        return this;
    }

    /** Takes the header from an argument. Returns whether the argument is a header and nothing else. */
    public final boolean read(Request request, int argument) {
        read(source(request.bytes(), request.offset(argument)), request.length(argument));
        return missing() == 0 && length() == request.length(argument);
    }

    /** The value that begins at an offset. */
    public static Source source(MemorySegment value, long offset) {
        return (position, into, to, count) -> MemorySegment.copy(value, offset + position, into, to, count);
    }

    /** The length of the value: the header and all blocks. */
    public final long valueLength() {
        long length = length();
        for (int i = 0; i < blocks(); i++) {
            length += blockLength(i);
        }
        return length;
    }

    /** Whether a value of this length is complete. A slot move stores a large value part by part, and may end in the middle. */
    public final boolean describes(long valueLength) {
        return missing() == 0 && valueLength() == valueLength;
    }

    /**
     * The number of bytes from a position to the end of the block there. Positions count the bytes of all blocks, without the header.
     * The result is 0 outside of the blocks.
     */
    public final long leftInBlock(long position) {
        long end = 0;
        for (int i = 0; i < blocks() && end <= position; i++) {
            end += blockLength(i);
        }
        return position < 0 ? 0 : Math.max(0, end - position);
    }

    // -- fields

    /** Begins a new header, in which all fields are 0. */
    protected final void clear() {
        bytes.resize(length()).asSlice(0, length()).fill((byte) 0);
    }

    protected final int getInt(long at) {
        return bytes.segment().get(INT, at);
    }

    protected final void setInt(long at, int number) {
        bytes.segment().set(INT, at, number);
    }

    protected final long getLong(long at) {
        return bytes.segment().get(LONG, at);
    }

    protected final void setLong(long at, long number) {
        bytes.segment().set(LONG, at, number);
    }

    protected final double getDouble(long at) {
        return Double.longBitsToDouble(getLong(at));
    }

    protected final void setDouble(long at, double number) {
        setLong(at, Double.doubleToLongBits(number));
    }
}
