package io.granary.slots.geo;

import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.NativeSort;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** The members that a search has found. Their number is not limited, so they are stored outside of the Java heap. */
final class GeoMatches implements AutoCloseable {

    /** The number of stored values for each match: the bits of its distance, the bits of its score, its expiry, and the member. */
    private static final int STEP = 4;

    private final Arena arena = new GatedArena();
    private final NativeBytes bytes = new NativeBytes();
    private final ListpackBuilder matches = new ListpackBuilder(bytes);
    private final PackedElement member = new PackedElement();
    private final GrowingResult growth;
    private MemorySegment places = MemorySegment.NULL;

    GeoMatches(SlotCall call) {
        growth = GrowingResult.inBuffer(call);
    }

    void add(PackedElement found, double score, long expiryMs, double meters) {
        growth.add(2L * Double.BYTES + found.length());
        matches.add(Double.doubleToRawLongBits(meters));
        matches.add(Double.doubleToRawLongBits(score));
        matches.add(expiryMs);
        matches.add(found.bytes(), found.offset(), found.length());
    }

    long count() {
        return matches.count() / STEP;
    }

    /** Ends the search. Afterwards, the matches can be sorted and read. */
    void end() {
        matches.end();
        places = Listpack.places(bytes.segment(), count(), STEP, arena);
    }

    /** Puts the nearest or the farthest matches first. Only so many of them may be read afterwards. */
    void sort(boolean farthestFirst, long wanted) {
        NativeSort.sortFirst(places, count(), wanted, farthestFirst
                ? (one, other) -> Double.compare(metersAt(other), metersAt(one))
                : (one, other) -> Double.compare(metersAt(one), metersAt(other)));
    }

    private double metersAt(long place) {
        return Double.longBitsToDouble(Listpack.integer(bytes.segment(), place));
    }

    private long place(long index) {
        return places.getAtIndex(ValueLayout.JAVA_LONG, index);
    }

    double meters(long index) {
        return metersAt(place(index));
    }

    double score(long index) {
        return Double.longBitsToDouble(Listpack.integer(bytes.segment(), Listpack.next(bytes.segment(), place(index))));
    }

    /** The expiry of the member at an index, or -1. */
    long expiryMs(long index) {
        return Listpack.integer(bytes.segment(), Listpack.skip(bytes.segment(), place(index), 2));
    }

    /** The member at an index. It is valid until the next call. */
    PackedElement member(long index) {
        return member.read(bytes.segment(), Listpack.skip(bytes.segment(), place(index), 3));
    }

    @Override
    public void close() {
        bytes.close();
        arena.close();
    }
}
