package io.granary.slots.packed;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/** Writes a listpack element by element. Its memory grows with the number of elements. */
public final class ListpackBuilder {
    private final NativeBytes listpack;
    private long count;

    /** @param into an empty string; it contains the listpack after {@link #end} */
    public ListpackBuilder(NativeBytes into) {
        listpack = into;
        into.resize(Listpack.HEADER_BYTES);
    }

    /** Appends a string. If it is the text of an integer, it is stored as an integer. */
    public void add(MemorySegment bytes, long offset, int length) {
        long at = listpack.length();
        MemorySegment grown = listpack.resize(at + Listpack.elementBytes(bytes, offset, length));
        Listpack.write(bytes, offset, length, grown, at);
        count++;
    }

    /** Appends an integer. */
    public void add(long value) {
        long at = listpack.length();
        Listpack.write(value, listpack.resize(at + Listpack.elementBytes(value)), at);
        count++;
    }

    /** Appends a string that contains a listpack with the elements from {@code first} to {@code end}. */
    public void addListpack(MemorySegment memory, long first, long end) {
        long elements = between(memory, first, end);
        long bytes = Listpack.EMPTY_BYTES + end - first;
        long at = listpack.length();
        MemorySegment grown = listpack.resize(at + Listpack.stringBytes(bytes));
        long inner = Listpack.beginString((int) bytes, grown, at);
        Listpack.writeHeader(grown, inner, bytes, elements);
        Segments.copy(memory, first, grown, Listpack.first(inner), end - first);
        Listpack.writeEnd(grown, inner + bytes - 1);
        Listpack.endString(grown, at, inner + bytes);
        count++;
    }

    /** Appends {@code elements} elements of another listpack, starting with {@code element}. */
    public void copy(MemorySegment other, long element, int elements) {
        listpack.append(other, element, Listpack.skip(other, element, elements) - element);
        count += elements;
    }

    /** Appends all elements of a valid listpack. The listpack begins at offset 0 of the segment. */
    public void addAll(MemorySegment other) {
        long bytes = Listpack.end(other, 0) - Listpack.HEADER_BYTES;
        listpack.append(other, Listpack.HEADER_BYTES, bytes);
        count += Listpack.count(other, 0);
    }

    /** Appends the elements from {@code first} to {@code end}. */
    public void addAll(MemorySegment memory, long first, long end) {
        listpack.append(memory, first, end - first);
        count += between(memory, first, end);
    }

    private static long between(MemorySegment memory, long first, long end) {
        long elements = 0;
        for (long at = first; at < end; at = Listpack.next(memory, at)) {
            elements++;
        }
        return elements;
    }

    /** The number of elements so far. */
    public long count() {
        return count;
    }

    public void end() {
        long end = listpack.length();
        MemorySegment whole = listpack.resize(end + 1);
        Listpack.writeEnd(whole, end);
        Listpack.writeHeader(whole, 0, end + 1, count);
    }
}
