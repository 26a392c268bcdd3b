package io.granary.resp;

import static io.granary.resp.Segments.getByte;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * One request: the offsets and lengths of its arguments in a native segment that belongs to the caller. The caller reuses one
 * instance for all requests, so a request allocates nothing. Code that needs a request after the command has run must copy it.
 */
public final class Request {
    /**
     * The maximum length of an argument that can be copied to the heap as a whole. Values may be much longer, but they are
     * never copied to the heap.
     */
    public static final int COPY_BYTES_MAX = 16 * 1024 * 1024;

    private static final int INITIAL_ARGUMENTS = 16;
    /** The array of argument positions keeps this size for the next request. */
    private static final int KEPT_ARGUMENTS = 1024;
    private static final int TEXT_BYTES_MAX = 1024 * 1024;

    private MemorySegment bytes = MemorySegment.NULL;
    /** The offset that all argument offsets are relative to. If the bytes of the request move, only this field changes. */
    private int base;
    private int count;
    /** The position of each argument: the offset from {@link #base} in the upper half, and the length in the lower half. */
    private long[] places = new long[INITIAL_ARGUMENTS];

    /** The native segment in which all arguments lie. */
    public MemorySegment bytes() {
        return bytes;
    }

    /** The number of arguments, the command's name included. */
    public int count() {
        return count;
    }

    /** The offset of argument {@code i} in {@link #bytes()}. */
    public int offset(int i) {
        return base + (int) (places[i] >>> 32);
    }

    /** The length of argument {@code i} in bytes. */
    public int length(int i) {
        return (int) places[i];
    }

    /** The number of bytes from the first argument to the last, which is nearly the size of the request in the protocol. */
    public long extent() {
        return count == 0 ? 0 : (places[count - 1] >>> 32) + (int) places[count - 1] - (places[0] >>> 32);
    }

    /** Byte {@code j} of argument {@code i}. */
    public byte at(int i, int j) {
        return getByte(bytes, offset(i) + (long) j);
    }

    /** A copy of argument {@code i}. Throws {@link ArgumentTooLongException} if it has more than {@link #COPY_BYTES_MAX} bytes. */
    public byte[] toBytes(int i) {
        if (length(i) > COPY_BYTES_MAX) {
            throw new ArgumentTooLongException(length(i));
        }
        return toBytes(i, COPY_BYTES_MAX);
    }

    /** A copy of argument {@code i}, or of its first {@code max} bytes. */
    public byte[] toBytes(int i, int max) {
        byte[] copy = new byte[Math.min(length(i), max)];
        MemorySegment.copy(bytes, ValueLayout.JAVA_BYTE, offset(i), copy, 0, copy.length);
        return copy;
    }

    /**
     * Argument {@code i} as text with one character for each byte, which preserves all bytes. The text only contains the first
     * mebibyte of the argument, because no name, number or option is longer.
     */
    public String toText(int i) {
        return toText(i, TEXT_BYTES_MAX);
    }

    /** The first {@code max} bytes of argument {@code i} as text. */
    public String toText(int i, int max) {
        return new String(toBytes(i, max), StandardCharsets.ISO_8859_1);
    }

    /** Whether argument {@code i} is this word. The comparison ignores the case of ASCII letters. {@code word} must be upper case. */
    public boolean is(int i, String word) {
        int length = length(i);
        if (length != word.length()) {
            return false;
        }
        int offset = offset(i);
        for (int j = 0; j < length; j++) {
            int b = getByte(bytes, offset + (long) j);
            if (b >= 'a' && b <= 'z') {
                b -= 'a' - 'A';
            }
            if (b != word.charAt(j)) {
                return false;
            }
        }
        return true;
    }

    /** Begins a new request. Its arguments are in {@code segment}. */
    public void begin(MemorySegment segment) {
        begin(segment, 0);
    }

    /** Begins a new request. Its arguments are in {@code segment}, and none of them begins before {@code start}. */
    void begin(MemorySegment segment, int start) {
        bytes = segment;
        base = start;
        count = 0;
    }

    /** A request with the arguments from {@code first} on. It refers to the same memory. */
    public Request from(int first) {
        Request inner = new Request();
        inner.begin(bytes);
        for (int i = first; i < count; i++) {
            inner.add(offset(i), length(i));
        }
        return inner;
    }

    /** Appends an argument. */
    public void add(int offset, int length) {
        if (count == places.length) {
            places = Arrays.copyOf(places, count * 2);
        }
        places[count++] = (long) (offset - base) << 32 | length;
    }

    /**
     * Updates the request after its bytes have moved to another segment, by {@code delta} bytes. This happens when a buffer is
     * compacted or grows.
     */
    public void rebase(MemorySegment segment, int delta) {
        bytes = segment;
        base += delta;
    }

    /** Makes this request equal to {@code other}. Both refer to the same memory. */
    public void set(Request other) {
        begin(other.bytes, other.base);
        if (places.length < other.count) {
            places = new long[other.places.length];
        }
        System.arraycopy(other.places, 0, places, 0, other.count);
        count = other.count;
    }

    /** The total length of all arguments in bytes. */
    public long size() {
        long size = 0;
        for (int i = 0; i < count; i++) {
            size += length(i);
        }
        return size;
    }

    /**
     * Copies the arguments to other memory, which must have room for {@link #size} bytes. Afterwards, the request refers to the
     * copies.
     */
    public void moveTo(MemorySegment target) {
        int at = 0;
        for (int i = 0; i < count; i++) {
            int length = length(i);
            Segments.copy(bytes, offset(i), target, at, length);
            places[i] = (long) at << 32 | length;
            at += length;
        }
        bytes = target;
        base = 0;
    }

    /** Releases the array of an unusually long request. Otherwise, the memory would stay allocated. */
    public void trim() {
        if (places.length > KEPT_ARGUMENTS) {
            places = new long[INITIAL_ARGUMENTS];
            count = 0;
        }
    }
}
