package io.granary.slots.bitmap;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Segments;
import io.granary.slots.packed.ListpackBuilder;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Converts containers from and to the portable format of Roaring bitmaps, which files and payloads contain. It differs from {@link
 * Container}: the form stands elsewhere in the bitmap, the number of runs comes before them, and the first bit of a byte is its lowest.
 * One instance converts one container after another.
 */
public final class PortableContainer implements AutoCloseable {
    /** A container with more bits that are 1 is stored with all its bits, unless it has runs. */
    public static final int ARRAY_MAX = Container.ARRAY_MAX;

    /** The bytes of a container with all its bits. */
    public static final int ALL_BYTES = Container.BYTES;

    public static final int RUN_BYTES = Container.RUN_BYTES;

    private final Arena arena = Arena.ofConfined();
    private final MemorySegment chunk = arena.allocate(Container.BYTES);
    private final MemorySegment packed = arena.allocate(Container.BYTES_MAX);
    private final Container container = new Container();
    /** The bytes of the container that was read. */
    private int length;

    // -- writing

    /** Selects a valid {@link Container}. Returns this object. */
    public PortableContainer at(MemorySegment memory, long offset, int length) {
        container.at(memory, offset, length);
        return this;
    }

    public boolean hasRuns() {
        return container.hasRuns();
    }

    /** The number of bits that are 1. */
    public int ones() {
        return container.ones();
    }

    /** The number of bytes in the portable format. */
    public int bytes() {
        return container.storesAll() ? Container.BYTES : container.entryBytes() + (hasRuns() ? Short.BYTES : 0);
    }

    /** The {@link #bytes} of the container, from offset 0 on. The next call returns the same memory. */
    public MemorySegment written() {
        if (container.storesAll()) {
            BitString bits = container.expanded(chunk);
            Segments.copy(bits.memory(), bits.offset(), packed, 0, Container.BYTES);
            reverse(packed);
        } else {
            if (hasRuns()) {
                setShort(packed, 0, (short) (container.entryBytes() / Container.RUN_BYTES));
            }
            container.copyEntries(packed, hasRuns() ? Short.BYTES : 0);
        }
        return packed;
    }

    /** Reverses the order of the bits in each byte of a chunk. */
    private static void reverse(MemorySegment bytes) {
        for (long at = 0; at < Container.BYTES; at += Long.BYTES) {
            setLong(bytes, at, Long.reverseBytes(Long.reverse(getLong(bytes, at))));
        }
    }

    // -- reading

    /** Reads the numbers of the bits that are 1. Returns false if they are not in ascending order. */
    public boolean readArray(MemorySegment from, long offset, int ones) {
        setByte(packed, 0, Container.ARRAY);
        Segments.copy(from, offset, packed, 1, (long) ones * Short.BYTES);
        return show(1 + ones * Short.BYTES);
    }

    /** Reads all bits. Returns false if another number of them is 1. */
    public boolean readAll(MemorySegment from, long offset, int ones) {
        Segments.copy(from, offset, chunk, 0, Container.BYTES);
        reverse(chunk);
        return pack() && container.ones() == ones;
    }

    /** Reads runs. Returns false if they are not in ascending order, or if there are none. */
    public boolean readRuns(MemorySegment from, long offset, int runs) {
        chunk.fill((byte) 0);
        BitString bits = new BitString(chunk, 0, Container.BYTES);
        int end = 0;
        for (int i = 0; i < runs; i++) {
            long run = offset + (long) i * Container.RUN_BYTES;
            int first = getShort(from, run) & 0xFFFF;
            int last = first + (getShort(from, run + Short.BYTES) & 0xFFFF);
            if (first < end || last >= Container.BITS) {
                return false;
            }
            bits.fill(first, last);
            end = last + 1;
        }
        return pack();
    }

    private boolean pack() {
        int bytes = ContainerWriter.write(new BitString(chunk, 0, Container.BYTES), packed, 0);
        return bytes > 0 && show(bytes);
    }

    private boolean show(int bytes) {
        length = bytes;
        if (!Container.isValid(packed, 0, bytes)) {
            return false;
        }
        container.at(packed, 0, bytes);
        return true;
    }

    /** The last bit that is 1 in the container that was read. */
    public int last() {
        return container.last();
    }

    /** Adds the container that was read to a part of a bitmap. */
    public void addTo(ListpackBuilder part) {
        part.add(packed, 0, length);
    }

    /** Adds a container without bits that are 1 to a part of a bitmap. */
    public void addEmpty(ListpackBuilder part) {
        setByte(packed, 0, Container.ARRAY);
        part.add(packed, 0, 1);
    }

    @Override
    public void close() {
        arena.close();
    }
}
