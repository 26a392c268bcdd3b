package io.granary.slots.keys;

import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.NativeSort;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** The elements that SORT sorts, with their weights. They are stored outside of the Java heap. */
final class SortedElements implements AutoCloseable {

    /**
     * The number of stored values for each element: the element, whether it has a weight, and the weight as the bits of a
     * number or as a string.
     */
    private static final int STEP = 3;

    private final Arena arena = new GatedArena();
    private final NativeBytes bytes = new NativeBytes();
    private final ListpackBuilder entries = new ListpackBuilder(bytes);
    private final PackedElement element = new PackedElement();
    private final PackedElement other = new PackedElement();
    private MemorySegment places = MemorySegment.NULL;

    /** Adds an element whose weight is a number. */
    void add(PackedElement added, double weight) {
        entries.add(added.bytes(), added.offset(), added.length());
        entries.add(1);
        entries.add(Double.doubleToRawLongBits(weight));
    }

    /** Adds an element whose weight is a string. */
    void add(PackedElement added, PackedElement weight) {
        entries.add(added.bytes(), added.offset(), added.length());
        entries.add(1);
        entries.add(weight.bytes(), weight.offset(), weight.length());
    }

    /** Adds an element without a weight. It comes before elements whose weight is a string. */
    void add(PackedElement added) {
        entries.add(added.bytes(), added.offset(), added.length());
        entries.add(0);
        entries.add(0);
    }

    long count() {
        return entries.count() / STEP;
    }

    /** Ends the list. Afterwards, the elements can be sorted and read. */
    void end() {
        entries.end();
        places = Listpack.places(bytes.segment(), count(), STEP, arena);
    }

    /** Sorts by weights that are numbers, and elements with the same weight by their bytes. */
    void sortByNumber(long wanted, boolean descending) {
        sort(wanted, descending, (one, two) -> {
            int difference = Double.compare(number(one) + 0.0, number(two) + 0.0);
            return difference != 0 ? difference : compare(one, two);
        });
    }

    /** Sorts by weights that are strings. Elements with the same weight keep their order, unless {@code thenByBytes} is true. */
    void sortByString(long wanted, boolean descending, boolean thenByBytes) {
        sort(wanted, descending, (one, two) -> {
            long first = Listpack.next(bytes.segment(), one);
            long second = Listpack.next(bytes.segment(), two);
            int difference = Long.compare(Listpack.integer(bytes.segment(), first), Listpack.integer(bytes.segment(), second));
            if (difference == 0) {
                difference = compare(Listpack.next(bytes.segment(), first), Listpack.next(bytes.segment(), second));
            }
            return difference == 0 && thenByBytes ? compare(one, two) : difference;
        });
    }

    /** Only the first {@code wanted} elements can be read afterwards. */
    private void sort(long wanted, boolean descending, NativeSort.Order order) {
        NativeSort.sortFirst(places, count(), wanted, descending ? (one, two) -> order.compare(two, one) : order);
    }

    private double number(long place) {
        return Double.longBitsToDouble(Listpack.integer(bytes.segment(), Listpack.skip(bytes.segment(), place, 2)));
    }

    private int compare(long one, long two) {
        element.read(bytes.segment(), one);
        other.read(bytes.segment(), two);
        return Layouts.compare(
                element.bytes(), element.offset(), element.length(), other.bytes(), other.offset(), other.length());
    }

    /** The element at an index. It is valid until the next call. */
    PackedElement at(long index) {
        return element.read(bytes.segment(), places.getAtIndex(ValueLayout.JAVA_LONG, index));
    }

    @Override
    public void close() {
        bytes.close();
        arena.close();
    }
}
