package io.granary.slots.packed;

import io.granary.resp.ReplyWriter;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * One element of a collection as bytes. The collection may store it as a string or as an integer. One instance reads one element
 * after another. Its results are valid until it reads the next element or the collection changes.
 */
public final class PackedElement {

    /** Memory for the text of an integer. It is allocated when the text is first needed. */
    private @Nullable MemorySegment digits;

    private MemorySegment bytes = MemorySegment.NULL;
    private long offset;
    private int length;

    /** An integer whose text was not needed yet. */
    private long integer;
    private boolean isUnwritten;

    /** Reads an element of a listpack; returns this. */
    public PackedElement read(MemorySegment memory, long element) {
        if (Listpack.isInteger(memory, element)) {
            return read(Listpack.integer(memory, element));
        }
        return read(memory, Listpack.stringOffset(memory, element), Listpack.stringLength(memory, element));
    }

    /** Reads an element of a listpack, and returns the distance to the next one. A walk thus decodes the length of a string only once. */
    public long readAndMeasure(MemorySegment memory, long element) {
        read(memory, element);
        if (isUnwritten) {
            return Listpack.next(memory, element) - element;
        }
        long dataBytes = offset + length - element;
        return dataBytes + Listpack.lengthBytes(dataBytes);
    }

    /** Reads an integer, which is shown as its text. Returns this object. */
    public PackedElement read(long value) {
        integer = value;
        isUnwritten = true;
        return this;
    }

    /** Reads bytes that lie outside a collection. Returns this object. */
    public PackedElement read(MemorySegment source, long sourceOffset, int sourceLength) {
        bytes = source;
        offset = sourceOffset;
        length = sourceLength;
        isUnwritten = false;
        return this;
    }

    /** Writes the text of an integer. Replies and comparisons do not need the text. */
    private void write() {
        if (isUnwritten) {
            MemorySegment room = digits;
            if (room == null) {
                room = Arena.ofAuto().allocate(IntegerText.BYTES_MAX);
                digits = room;
            }
            read(room, 0, IntegerText.write(integer, room));
        }
    }

    /** Writes the element as a string reply. */
    public void reply(ReplyWriter reply) {
        if (isUnwritten) {
            reply.bulkInteger(integer);
        } else {
            reply.bulk(bytes, offset, length);
        }
    }

    /** Whether this is the text of a 64-bit integer. */
    public boolean isInteger() {
        return isUnwritten || IntegerText.is(bytes, offset, length);
    }

    /** Whether the collection stores this element as an integer whose text does not exist yet. */
    public boolean holdsInteger() {
        return isUnwritten;
    }

    /** The value of an element that {@link #isInteger is an integer}. */
    public long integer() {
        return isUnwritten ? integer : IntegerText.parse(bytes, offset, length);
    }

    public MemorySegment bytes() {
        write();
        return bytes;
    }

    public long offset() {
        write();
        return offset;
    }

    public int length() {
        write();
        return length;
    }

    public boolean isEqual(MemorySegment other, long otherOffset, int otherLength) {
        if (isUnwritten) {
            return IntegerText.is(other, otherOffset, otherLength)
                    && IntegerText.parse(other, otherOffset, otherLength) == integer;
        }
        return length == otherLength && Layouts.equal(bytes, offset, other, otherOffset, length);
    }

    /** A copy of the bytes in native memory. */
    public MemorySegment copyIn(Arena arena) {
        if (isUnwritten) {
            MemorySegment text = arena.allocate(IntegerText.BYTES_MAX);
            return text.asSlice(0, IntegerText.write(integer, text));
        }
        return arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes, ValueLayout.JAVA_BYTE, offset, length);
    }

    /** The bytes as text with one character for each byte. */
    public String text() {
        return Layouts.text(bytes(), offset(), length());
    }

    /** A copy of the bytes. */
    public byte[] toArray() {
        write();
        return bytes.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE);
    }
}
