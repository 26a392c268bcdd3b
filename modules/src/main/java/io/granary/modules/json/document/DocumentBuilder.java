package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes values in binary form at the end of a string: one value, or several as elements of the array to which the caller will
 * add them.
 *
 * <p>The length of an array is known only at its end. Therefore it begins with the long header. If the short header turns out to
 * be enough, the contents move back; they then have few bytes.
 */
public final class DocumentBuilder {

    private static final int INITIAL_DEPTH = 4;

    private final NativeBytes out;
    private final boolean shortens;
    private @Nullable DuplicateMembers duplicates;
    private @Nullable Document written;

    /** Where the open arrays and objects begin, and how many elements or members they have. */
    private long[] open = new long[INITIAL_DEPTH];

    private long[] counts = new long[INITIAL_DEPTH];
    private boolean[] objects = new boolean[INITIAL_DEPTH];
    private int depth;
    private int depthReached;

    public DocumentBuilder(NativeBytes out) {
        this(out, true);
    }

    /** @param shortens whether arrays may have the form of {@link ShortNumbers} */
    DocumentBuilder(NativeBytes out, boolean shortens) {
        this.out = out;
        this.shortens = shortens;
    }

    /** Whether bytes are valid UTF-8, so that they can be a string. */
    public static boolean isText(MemorySegment bytes, long offset, long length) {
        return Utf8.isValid(bytes, offset, length);
    }

    /** How many arrays and objects are open. */
    public int depth() {
        return depth;
    }

    /** The most arrays and objects that were open at the same time. */
    public int depthReached() {
        return depthReached;
    }

    /** The number of values outside of all arrays and objects. */
    public long values() {
        return counts[0];
    }

    private void count() {
        if (!objects[depth]) {
            counts[depth]++;
        }
    }

    private void form(int form) {
        count();
        out.appendByte(form);
    }

    // -- values

    public void nothing() {
        form(Form.NULL);
    }

    public void bool(boolean value) {
        form(value ? Form.TRUE : Form.FALSE);
    }

    public void integer(long value) {
        if (value >= Form.LEAST_NEGATIVE && value < Form.SHORT_STRING) {
            form((int) value & 0xFF);
            return;
        }
        int bytes = Form.bytes(value);
        form(Form.INTEGER + bytes);
        little(value, bytes);
    }

    /** An integer above 2^63 - 1, given by its bits. */
    public void unsigned(long bits) {
        form(Form.UNSIGNED);
        little(bits, Long.BYTES);
    }

    /** Adds a double, which must be finite. */
    public void number(double value) {
        Numbers.add(value, this);
    }

    /**
     * Adds digits times ten to the power of an exponent, which fits a byte. There are at most 15 digits, and the last is not 0.
     */
    void decimal(long digits, int exponent) {
        int bytes = Form.bytes(digits);
        form(Form.DECIMAL + bytes);
        little(exponent, 1);
        little(digits, bytes);
    }

    void binaryDouble(double value) {
        form(Form.DOUBLE);
        little(Double.doubleToRawLongBits(value), Long.BYTES);
    }

    private void little(long value, int bytes) {
        long at = out.length();
        // The string may have room for only a part of the number.
        MemorySegment segment = out.resize(at + Long.BYTES);
        segment.set(LONG, at, value);
        out.resize(at + bytes);
    }

    /** Adds a string, or the name of a member. Only a stored name may be other bytes than UTF-8. */
    public void string(MemorySegment bytes, long offset, int length) {
        stringHeader(length);
        long at = out.length();
        Layouts.copy(bytes, offset, out.resize(at + length), at, length);
    }

    private void stringHeader(int length) {
        if (length <= Form.SHORT_STRING_BYTES_MAX) {
            form(Form.SHORT_STRING + length);
        } else if (length <= Form.SHORT_MAX) {
            form(Form.STRING);
            little(length, 1);
        } else {
            form(Form.LONG_STRING);
            little(length, Integer.BYTES);
        }
    }

    /** Adds the name of a member. Its value must follow. */
    public void name(MemorySegment bytes, long offset, int length) {
        string(bytes, offset, length);
        counts[depth]++;
    }

    /** As the other method, for a name in a document. */
    public void name(Document from, long at) {
        stringHeader((int) from.textLength(at));
        from.passText(at, out::append);
        counts[depth]++;
    }

    /** Adds a copy of a value of a document. */
    public void copy(Document from, long at) {
        if (from.isShort(at)) {
            if (from.isDecimal(at)) {
                decimal(from.digits(at), from.exponent(at));
            } else {
                number(from.number(at));
            }
            return;
        }
        count();
        from.copy(at, from.end(at), out);
    }

    // -- arrays and objects

    /** Whether another array or object may begin. */
    public boolean mayBegin() {
        return depth < Form.DEPTH_MAX;
    }

    public void beginArray() {
        begin(false);
    }

    public void beginObject() {
        begin(true);
    }

    private void begin(boolean object) {
        if (!mayBegin()) {
            throw new IllegalStateException("more than " + Form.DEPTH_MAX + " arrays and objects within each other");
        }
        count();
        open[depth++] = out.length();
        if (depth == open.length) {
            open = Arrays.copyOf(open, 2 * depth);
            counts = Arrays.copyOf(counts, 2 * depth);
            objects = Arrays.copyOf(objects, 2 * depth);
        }
        depthReached = Math.max(depthReached, depth);
        counts[depth] = 0;
        objects[depth] = object;
        out.resize(out.length() + Form.LONG_HEADER_BYTES);
    }

    /** Ends the last array or object that has begun. If an object has several members with one name, the last one stays. */
    public void end() {
        long first = open[depth - 1] + Form.LONG_HEADER_BYTES;
        boolean object = objects[depth];
        if (object && counts[depth] > 1) {
            counts[depth] -= removeDuplicates(first);
        }
        long count = counts[depth];
        depth--;
        if (shortens && !object && count >= ShortNumbers.COUNT_MIN && shorten(first, count)) {
            return;
        }
        long bytes = out.length() - first;
        MemorySegment segment = out.segment();
        if (bytes <= Form.SHORT_MAX && count <= Form.SHORT_MAX) {
            long at = first - Form.LONG_HEADER_BYTES;
            segment.set(BYTE, at, (byte) (object ? Form.OBJECT : Form.ARRAY));
            segment.set(BYTE, at + 1, (byte) bytes);
            segment.set(BYTE, at + 2, (byte) count);
            MemorySegment.copy(segment, first, segment, at + Form.SHORT_HEADER_BYTES, bytes);
            out.resize(at + Form.SHORT_HEADER_BYTES + bytes);
        } else {
            writeLongHeader(segment, open[depth], object, bytes, count);
        }
    }

    /** Gives an array the form of {@link ShortNumbers}, if this is possible and shorter. */
    private boolean shorten(long first, long count) {
        long end = out.length();
        long bytes = count * Integer.BYTES;
        if (end - first <= bytes || count > ShortNumbers.COUNT_MAX) {
            return false;
        }
        Document array = written == null ? new Document() : written;
        written = array;
        int kind = ShortNumbers.write(array.at(out), first, count, out);
        if (kind == 0) {
            out.resize(end);
            return false;
        }
        MemorySegment segment = out.segment();
        segment.set(BYTE, first - Form.LONG_HEADER_BYTES, (byte) Form.SHORT_NUMBERS);
        segment.set(INT, first - 2 * Integer.BYTES, (int) bytes);
        segment.set(INT, first - Integer.BYTES, kind);
        MemorySegment.copy(segment, end, segment, first, bytes);
        out.resize(first + bytes);
        return true;
    }

    private long removeDuplicates(long first) {
        DuplicateMembers search = duplicates;
        if (search == null) {
            search = new DuplicateMembers();
            duplicates = search;
        }
        return search.remove(out, first, counts[depth]);
    }

    static void writeLongHeader(MemorySegment into, long at, boolean object, long bytes, long count) {
        into.set(BYTE, at, (byte) (object ? Form.LONG_OBJECT : Form.LONG_ARRAY));
        into.set(INT, at + 1, (int) bytes);
        into.set(INT, at + 1 + Integer.BYTES, (int) count);
    }
}
