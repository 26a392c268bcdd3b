package io.granary.lua;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Builds a string piece by piece, within the memory that the host allows. */
public final class LuaBuffer {

    private static final int FIRST_SIZE = 64;
    private static final int SIZE_MAX = Integer.MAX_VALUE - 16;

    /** A buffer of this size is no longer doubled, but followed by another one. So a long string needs only twice its length. */
    private static final int PART_BYTES = 1 << 18;

    private final LuaState state;

    /** The full buffers before {@link #bytes}, and their total length. */
    private final List<byte[]> earlier = new ArrayList<>(0);
    private int earlierLength;

    private byte[] bytes;
    private int length;

    public LuaBuffer(LuaState state) {
        this(state, FIRST_SIZE);
    }

    /** A buffer for a string of known length. */
    public LuaBuffer(LuaState state, long size) {
        this.state = state;
        if (size > SIZE_MAX) {
            throw new LuaError("not enough memory");
        }
        state.reserve(size);
        this.bytes = new byte[(int) size];
    }

    public int length() {
        return earlierLength + length;
    }

    public LuaBuffer append(int character) {
        if (length == bytes.length) {
            grow(1);
        }
        bytes[length++] = (byte) character;
        return this;
    }

    public LuaBuffer append(byte[] source, int from, int to) {
        int fitting = Math.min(to - from, bytes.length - length);
        System.arraycopy(source, from, bytes, length, fitting);
        length += fitting;
        if (from + fitting < to) {
            grow(to - from - fitting);
            return append(source, from + fitting, to);
        }
        return this;
    }

    public LuaBuffer append(byte[] source) {
        return append(source, 0, source.length);
    }

    public LuaBuffer append(LuaString text) {
        return append(text.bytes());
    }

    /** Makes room for so many bytes after the full buffer. */
    private void grow(int count) {
        if ((long) length() + Math.max(count, PART_BYTES) > SIZE_MAX) {
            throw new LuaError("not enough memory");
        }
        if (length < PART_BYTES) {
            int size = length + Math.max(count, length);
            state.reserve(size);
            bytes = Arrays.copyOf(bytes, size);
        } else {
            int size = Math.max(count, PART_BYTES);
            state.reserve(size);
            earlier.add(bytes);
            earlierLength += length;
            bytes = new byte[size];
            length = 0;
        }
    }

    /** Returns the string. Afterwards, the buffer must not be used. */
    public LuaString toLuaString() {
        if (length() == bytes.length && earlier.isEmpty()) {
            return LuaString.of(bytes);
        }
        state.reserve(length());
        byte[] whole = new byte[length()];
        int at = 0;
        for (byte[] part : earlier) {
            System.arraycopy(part, 0, whole, at, part.length);
            at += part.length;
        }
        System.arraycopy(bytes, 0, whole, at, length);
        return LuaString.of(whole);
    }
}
