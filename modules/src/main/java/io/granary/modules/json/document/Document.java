package io.granary.modules.json.document;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.command.HeapRoom;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Reads the values of a document. A position is the number of bytes before a value's first byte, so the root has position 0.
 *
 * <p>The reader sees a part of the document at a time, its window: all of a small document, or one leaf of a large one. A method
 * that needs bytes outside of the window moves it. One instance reads one document after another. The document must not change
 * while it is read, except through {@link DocumentEditor}, which calls {@link #moved}.
 */
public final class Document {

    /** A bookmark is this many elements before the one that was read, so that it outlasts some removals at the end of the array. */
    private static final int BOOKMARK_DISTANCE = 64;

    private MemorySegment memory = MemorySegment.NULL;
    private @Nullable ByteTree tree;

    /** The positions at which the window begins and ends. */
    private long from;

    private long to;

    /** The address of position 0, if the window began there. */
    private long base;

    private long length;

    // The string that was found last.
    private long textOffset;
    private int textLength;

    /** Selects a document that lies in one piece. */
    public Document at(MemorySegment segment, long offset, long bytes) {
        tree = null;
        memory = segment;
        base = offset;
        from = 0;
        to = bytes;
        length = bytes;
        return this;
    }

    /** As {@link #at(MemorySegment, long, long)}, for all bytes of a string. */
    public Document at(NativeBytes bytes) {
        return at(bytes.segment(), 0, bytes.length());
    }

    /** Selects a large document. The tree has opened it, and is used for nothing else meanwhile. */
    public Document at(ByteTree bytes) {
        tree = bytes;
        memory = bytes.memory();
        moved();
        return this;
    }

    /** Forgets where the bytes of a large document lie, because the document has changed. */
    void moved() {
        from = 0;
        to = 0;
        length = tree == null ? length : tree.size();
    }

    /** The number of bytes. */
    public long length() {
        return length;
    }

    // -- bytes

    private void move(long position) {
        ByteTree bytes = tree;
        if (bytes == null || position < 0 || position >= length) {
            throw new IllegalStateException("a document of " + length + " bytes has no byte " + position);
        }
        // A reader usually goes on to the next leaf.
        from = position == to && to > 0 && bytes.next() ? to : bytes.find(position);
        to = from + bytes.leafBytes();
        base = bytes.leafAddress() - from;
    }

    private int byteAt(long position) {
        if (position < from || position >= to) {
            move(position);
        }
        return memory.get(BYTE, base + position) & 0xFF;
    }

    /** A signed little-endian number. */
    private long number(long position, int bytes) {
        if (position >= from && position + Long.BYTES <= to) {
            int unused = Long.SIZE - bytes * Byte.SIZE;
            return memory.get(LONG, base + position) << unused >> unused;
        }
        long number = (byte) byteAt(position + bytes - 1);
        for (int i = bytes - 2; i >= 0; i--) {
            number = number << Byte.SIZE | byteAt(position + i);
        }
        return number;
    }

    private long size(long position) {
        return position >= from && position + Integer.BYTES <= to
                ? Integer.toUnsignedLong(memory.get(INT, base + position)) : number(position, Integer.BYTES) & 0xFFFFFFFFL;
    }

    /** Appends the bytes from one position to another to a string. */
    public void copy(long first, long end, NativeBytes into) {
        pass(first, end, into::append);
    }

    private void pass(long first, long end, NativeBytes.Pieces receiver) {
        for (long at = first; at < end; ) {
            int count = piece(at, end);
            receiver.take(memory, base + at, count);
            at += count;
        }
    }

    /** Moves the window to a position. Returns how many of the bytes from there to {@code end} it contains. */
    private int piece(long at, long end) {
        if (at < from || at >= to) {
            move(at);
        }
        return (int) Math.min(Math.min(end, to) - at, Integer.MAX_VALUE);
    }

    private byte[] toArray(long first, long end) {
        if (end > length) {
            throw new IllegalStateException("a string ends after its document");
        }
        byte[] bytes = new byte[(int) (end - first)];
        for (long at = first; at < end; ) {
            int count = piece(at, end);
            MemorySegment.copy(memory, BYTE, base + at, bytes, (int) (at - first), count);
            at += count;
        }
        return bytes;
    }

    // -- arrays of short numbers

    /** Whether an array has the form of {@link ShortNumbers}. */
    public boolean hasShortNumbers(long array) {
        return !isShort(array) && byteAt(array) == Form.SHORT_NUMBERS;
    }

    /** Whether a value is an element of such an array. */
    public boolean isShort(long at) {
        return ShortNumbers.isPosition(at);
    }

    private int kind(long array) {
        return (int) size(array + 1 + Integer.BYTES);
    }

    /** The position of an element, or that after the array. */
    private long shortElement(long array, long index) {
        long at = array + Form.LONG_HEADER_BYTES + index * Integer.BYTES;
        long count = count(array);
        return index == count ? at : ShortNumbers.position(at, kind(array), count - 1 - index);
    }

    private int code(long element) {
        return (int) size(ShortNumbers.place(element));
    }

    /** Whether an array of short numbers from another node is valid. */
    boolean areShortNumbersValid(long array) {
        long end = end(array);
        long count = count(array);
        boolean valid = count > 0 && count <= ShortNumbers.COUNT_MAX && end == array + Form.LONG_HEADER_BYTES + count * Integer.BYTES
                && ShortNumbers.isKind(kind(array));
        for (long at = valid ? first(array) : end; valid && at != end; at = end(at)) {
            valid = Double.isFinite(number(at));
        }
        return valid;
    }

    // -- values

    /** The number of bytes of a value. */
    public long bytes(long at) {
        return isShort(at) ? Integer.BYTES : end(at) - at;
    }

    /** Whether a value begins at a position and ends before another one. Its contents may still be wrong. */
    boolean isWithin(long at, long limit) {
        if (at >= limit) {
            return false;
        }
        int form = byteAt(at);
        long header = switch (form) {
            case Form.STRING -> 2;
            case Form.LONG_STRING -> 1 + Integer.BYTES;
            case Form.ARRAY, Form.OBJECT -> Form.SHORT_HEADER_BYTES;
            case Form.LONG_ARRAY, Form.LONG_OBJECT, Form.SHORT_NUMBERS -> Form.LONG_HEADER_BYTES;
            default -> 1;
        };
        return Form.type(form) != null && at + header <= limit && end(at) <= limit;
    }

    public JsonType type(long at) {
        if (isShort(at)) {
            return JsonType.NUMBER;
        }
        JsonType type = Form.type(byteAt(at));
        if (type == null) {
            throw new IllegalStateException("no value begins with byte " + byteAt(at));
        }
        return type;
    }

    /** The position after a value. A loop over an array ends when the position after an element is that after the array. */
    public long end(long at) {
        if (isShort(at)) {
            return ShortNumbers.next(at);
        }
        int form = byteAt(at);
        if (form < Form.SHORT_STRING || form >= Form.NEGATIVE) {
            return at + 1;
        }
        if (form < Form.NULL) {
            return at + 1 + (form - Form.SHORT_STRING);
        }
        return switch (form) {
            case Form.NULL, Form.FALSE, Form.TRUE -> at + 1;
            case Form.STRING -> at + 2 + byteAt(at + 1);
            case Form.LONG_STRING -> at + 1 + Integer.BYTES + size(at + 1);
            case Form.ARRAY, Form.OBJECT -> at + Form.SHORT_HEADER_BYTES + byteAt(at + 1);
            case Form.LONG_ARRAY, Form.LONG_OBJECT, Form.SHORT_NUMBERS -> at + Form.LONG_HEADER_BYTES + size(at + 1);
            case Form.DOUBLE, Form.UNSIGNED -> at + 1 + Long.BYTES;
            default -> form < Form.DOUBLE ? at + 2 + (form - Form.DECIMAL) : at + 1 + (form - Form.INTEGER);
        };
    }

    // -- arrays and objects

    /** Whether an array or object has the long header. */
    boolean hasLongHeader(long at) {
        int form = byteAt(at);
        return form == Form.LONG_ARRAY || form == Form.LONG_OBJECT;
    }

    /** The number of elements of an array, or of members of an object. */
    public long count(long at) {
        if (hasShortNumbers(at)) {
            return size(at + 1) / Integer.BYTES;
        }
        return hasLongHeader(at) ? size(at + 1 + Integer.BYTES) : byteAt(at + 2);
    }

    /** The position of the first element or member. */
    public long first(long at) {
        if (hasShortNumbers(at)) {
            return shortElement(at, 0);
        }
        return at + (hasLongHeader(at) ? Form.LONG_HEADER_BYTES : Form.SHORT_HEADER_BYTES);
    }

    /** How many arrays and objects lie within each other, from a value on. */
    public int depth(long at) {
        JsonType type = type(at);
        if (!type.isContainer()) {
            return 0;
        }
        int deepest = 0;
        long end = end(at);
        for (long next = first(at); next != end; ) {
            long value = type == JsonType.OBJECT ? end(next) : next;
            deepest = Math.max(deepest, depth(value));
            next = end(value);
        }
        return deepest + 1;
    }

    /** The position of an element, whose index must be below {@link #count}. */
    public long element(long array, long index) {
        if (hasShortNumbers(array)) {
            return shortElement(array, index);
        }
        ByteTree large = tree;
        return large == null || index <= 2 * BOOKMARK_DISTANCE || array > Integer.MAX_VALUE ? skip(first(array), index)
                : elementAfterBookmark(large, array, index);
    }

    /** Begins at the bookmark of the document if it can, and moves it. So reads at the end of an array, or in its order, are short. */
    private long elementAfterBookmark(ByteTree large, long array, long index) {
        long marked = large.bookmarkLabel() & 0xFFFFFFFFL;
        boolean helps = large.bookmark() > 0 && large.bookmarkLabel() >>> Integer.SIZE == array && marked <= index;
        long at = helps ? large.bookmark() : first(array);
        long left = helps ? index - marked : index;
        if (left <= 2 * BOOKMARK_DISTANCE) {
            return skip(at, left);
        }
        at = skip(at, left - BOOKMARK_DISTANCE);
        large.bookmark(at, (array << Integer.SIZE) | (index - BOOKMARK_DISTANCE));
        return skip(at, BOOKMARK_DISTANCE);
    }

    private long skip(long first, long values) {
        long at = first;
        for (long i = values; i > 0; i--) {
            at = end(at);
        }
        return at;
    }

    /** The position of the member with this name in an object, or -1. The value follows the name. */
    public long member(long object, byte[] name) {
        long end = end(object);
        long tail = tail(name);
        if (object >= from && end <= to) {
            return memberInWindow(first(object), end, name, tail);
        }
        for (long at = first(object); at < end; ) {
            long value = end(at);
            if (value - at - textHeader(at) == name.length && isText(value - name.length, name, tail)) {
                return at;
            }
            at = end(value);
        }
        return -1;
    }

    /** As the method above, for a name in a document. A long one is not copied to the heap. */
    public long member(long object, Document other, long name) {
        if (other.textLength(name) <= HeapRoom.SHORT_REQUEST_BYTES) {
            return member(object, other.textBytes(name));
        }
        long end = end(object);
        for (long at = first(object); at < end; at = end(end(at))) {
            if (compareText(at, other, name) == 0) {
                return at;
            }
        }
        return -1;
    }

    /** As {@link #member}, for an object in the window. This loop decides how fast a path is. */
    private long memberInWindow(long first, long end, byte[] name, long tail) {
        MemorySegment bytes = memory;
        int searched = Form.SHORT_STRING + name.length;
        long address = base + first;
        long stop = base + end;
        while (address < stop) {
            int form = bytes.get(BYTE, address) & 0xFF;
            long value = form < Form.NULL ? address + 1 + form - Form.SHORT_STRING : base + end(address - base);
            boolean mayMatch = form < Form.NULL ? form == searched
                    : value - address - textHeader(address - base) == name.length;
            if (mayMatch && isText(value - base - name.length, name, tail)) {
                return address - base;
            }
            int next = bytes.get(BYTE, value) & 0xFF;
            address = next < Form.SHORT_STRING ? value + 1
                    : next < Form.NULL ? value + 1 + next - Form.SHORT_STRING : base + end(value - base);
        }
        return -1;
    }

    /** The last eight bytes of a name as a little-endian number. A shorter name has zeros before it. */
    private static long tail(byte[] name) {
        long tail = 0;
        for (int i = name.length - 1; i >= Math.max(0, name.length - Long.BYTES); i--) {
            tail = tail << Byte.SIZE | (name[i] & 0xFF);
        }
        return name.length < Long.BYTES ? tail << (Long.SIZE - name.length * Byte.SIZE) : tail;
    }

    /** Whether a name is at a position. Names of one length usually differ in their last bytes, so these are compared first. */
    private boolean isText(long first, byte[] name, long tail) {
        long end = first + name.length;
        int unused = Math.max(0, Long.BYTES - name.length) * Byte.SIZE;
        if (first >= from && end <= to && end - Long.BYTES >= from && unused < Long.SIZE
                && memory.get(LONG, base + end - Long.BYTES) >>> unused << unused != tail) {
            return false;
        }
        for (int i = 0; i < name.length; i++) {
            if (byteAt(first + i) != (name[i] & 0xFF)) {
                return false;
            }
        }
        return true;
    }

    private int textHeader(long at) {
        int form = byteAt(at);
        return form < Form.NULL ? 1 : form == Form.STRING ? 2 : 1 + Integer.BYTES;
    }

    // -- strings

    /**
     * Finds the bytes of a string. {@link #textMemory}, {@link #textOffset} and {@link #textLength} then tell where they are,
     * until another method is called. Returns false for a string of a large document that has to be read in pieces.
     */
    boolean text(long at) {
        long first = at + textHeader(at);
        long end = end(at);
        textLength = (int) (end - first);
        textOffset = base + first;
        return first >= from && end <= to;
    }

    /** Passes the bytes of a string on without a copy, one piece for each leaf. */
    public void passText(long at, NativeBytes.Pieces receiver) {
        pass(at + textHeader(at), end(at), receiver);
    }

    /** A copy of a string on the Java heap. */
    public byte[] textBytes(long at) {
        return toArray(at + textHeader(at), end(at));
    }

    /** Compares the bytes of two strings. The other document may be this one. */
    int compareText(long at, Document other, long otherAt) {
        long next = at + textHeader(at);
        long end = end(at);
        long otherNext = otherAt + other.textHeader(otherAt);
        long otherEnd = other.end(otherAt);
        while (next < end && otherNext < otherEnd) {
            int count = piece(next, end);
            long address = base + next;
            count = Math.min(count, other.piece(otherNext, otherEnd));
            int order = Layouts.compare(memory, address, count, other.memory, other.base + otherNext, count);
            if (order != 0) {
                return order;
            }
            next += count;
            otherNext += count;
        }
        return Long.compare(end - next, otherEnd - otherNext);
    }

    /** Whether a string is valid UTF-8. The string is not copied, so the check of a large document needs no memory. */
    boolean isUtf8(long string) {
        long end = end(string);
        for (long at = string + textHeader(string); at < end; ) {
            if (at < from || at >= to) {
                move(at);
            }
            at += Utf8.asciiBytes(memory, base + at, base + Math.min(end, to));
            if (at < Math.min(end, to)) {
                long last = Math.min(end, at + Utf8.BYTES_MAX);
                int character = last <= to ? Utf8.length(memory, base + at, base + last)
                        : Utf8.length(Layouts.nativeCopy(toArray(at, last)), 0, last - at);
                if (character == 0) {
                    return false;
                }
                at += character;
            }
        }
        return true;
    }

    MemorySegment textMemory() {
        return memory;
    }

    long textOffset() {
        return textOffset;
    }

    int textLength() {
        return textLength;
    }

    /** The length of a string in bytes. */
    public long textLength(long at) {
        return end(at) - at - textHeader(at);
    }

    // -- other values

    /** Whether a boolean is true. */
    public boolean isTrue(long at) {
        return byteAt(at) == Form.TRUE;
    }

    /** Whether a value is an integer above 2^63 - 1. Then {@link #integer} returns its bits. */
    public boolean isUnsigned(long at) {
        return byteAt(at) == Form.UNSIGNED;
    }

    public long integer(long at) {
        int form = byteAt(at);
        if (form < Form.SHORT_STRING) {
            return form;
        }
        if (form >= Form.NEGATIVE) {
            return (byte) form;
        }
        return number(at + 1, form == Form.UNSIGNED ? Long.BYTES : form - Form.INTEGER);
    }

    /** Whether a double has the form of a decimal: {@link #digits} times ten to the power of {@link #exponent}. */
    boolean isDecimal(long at) {
        return isShort(at) ? ShortNumbers.kind(at) != ShortNumbers.FLOATS : byteAt(at) != Form.DOUBLE;
    }

    long digits(long at) {
        if (isShort(at)) {
            long digits = ShortNumbers.digits(code(at));
            // a decimal with the highest exponent may have zeros at its end
            while (digits != 0 && digits % 10 == 0) {
                digits /= 10;
            }
            return digits;
        }
        return number(at + 2, byteAt(at) - Form.DECIMAL);
    }

    int exponent(long at) {
        if (isShort(at)) {
            long digits = ShortNumbers.digits(code(at));
            int exponent = digits == 0 ? 0 : ShortNumbers.exponent(code(at), ShortNumbers.kind(at));
            for (; digits != 0 && digits % 10 == 0; digits /= 10) {
                exponent++;
            }
            return exponent;
        }
        return (byte) byteAt(at + 1);
    }

    /** An integer or double as a double. */
    public double number(long at) {
        if (isShort(at)) {
            int code = code(at);
            int kind = ShortNumbers.kind(at);
            return kind == ShortNumbers.FLOATS ? Float.intBitsToFloat(code)
                    : Numbers.toDouble(ShortNumbers.digits(code), ShortNumbers.exponent(code, kind));
        }
        if (type(at) == JsonType.INTEGER) {
            return isUnsigned(at) ? Numbers.unsignedToDouble(integer(at)) : integer(at);
        }
        return isDecimal(at) ? Numbers.toDouble(digits(at), exponent(at)) : Double.longBitsToDouble(number(at + 1, Long.BYTES));
    }
}
