package io.granary.modules.countmin;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.modules.sketch.SketchCommands;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import java.lang.foreign.MemorySegment;

/**
 * One call of CMS.MERGE: each counter of the destination becomes the weighted sum of this counter in the sources. It adds up one piece of
 * the counters after another, so it needs little memory. It does so twice, because nothing may change if one sum overflows.
 */
final class CountMinMerge {

    private static final int FIRST_SOURCE = 3;
    private static final int PIECE_COUNTERS = 8192;
    private static final int COUNTERS_BUFFER = 1;
    private static final int SUMS_BUFFER = 2;

    private static final CommandException BAD_NUMKEYS = new CommandException("CMS: invalid numkeys");
    private static final CommandException BAD_WEIGHT = new CommandException("CMS: invalid weight value");
    private static final CommandException OVERFLOW = new CommandException("CMS: MERGE overflow");

    private final SlotCall call;
    private final long width;
    private final long depth;
    private final int cellBytes;
    private final long countMax;
    private final int sources;
    private final boolean weighted;

    /** Checks the request. */
    CountMinMerge(SlotCall call) {
        this.call = call;
        CountMinHeader destination = new CountMinSketch(call, 1, call.lookupWrite(1)).header();
        width = destination.width();
        depth = destination.depth();
        cellBytes = destination.cellBytes();
        countMax = destination.countMax();
        long count = Arguments.integer(call.request(), 2, BAD_NUMKEYS);
        if (count <= 0) {
            throw new CommandException("CMS: Number of keys must be positive");
        }
        int word = SketchCommands.find(call, FIRST_SOURCE, "WEIGHTS");
        weighted = word > 0;
        if (weighted ? word - FIRST_SOURCE != count || call.argc() - word - 1 != count : call.argc() - FIRST_SOURCE != count) {
            throw new CommandException(weighted ? "CMS: wrong number of keys/weights" : "CMS: wrong number of keys");
        }
        sources = (int) count;
        for (int key = FIRST_SOURCE; key < FIRST_SOURCE + sources; key++) {
            weight(key);
            CountMinHeader source = new CountMinSketch(call, key, call.lookupRead(key)).header();
            if (source.width() != width || source.depth() != depth) {
                throw new CommandException("CMS: width/depth is not equal");
            }
            if (source.cellBytes() != cellBytes) {
                throw new CommandException("CMS: cell size is not equal");
            }
        }
    }

    private long weight(int key) {
        return weighted ? Arguments.integer(call.request(), key + sources + 1, BAD_WEIGHT) : 1;
    }

    private CountMinSketch open(int key) {
        return new CountMinSketch(call, key, call.find(call.store(), key));
    }

    void run() {
        long total = total();
        long counters = width * depth;
        for (long first = 0; first < counters; first += PIECE_COUNTERS) {
            sums(first, Math.min(PIECE_COUNTERS, counters - first));
        }
        CountMinSketch destination = open(1);
        destination.bytes().own(0, destination.bytes().length());
        destination.header().total(total);
        destination.bytes().writeHeader();
        for (long first = 0; first < counters; first += PIECE_COUNTERS) {
            long count = Math.min(PIECE_COUNTERS, counters - first);
            MemorySegment sums = sums(first, count);
            open(1).bytes().write(destination.header().length() + first * cellBytes, sums, 0, count * cellBytes);
        }
    }

    private long total() {
        long total = 0;
        for (int key = FIRST_SOURCE; key < FIRST_SOURCE + sources; key++) {
            total = add(total, open(key).header().total(), weight(key));
        }
        if (total < 0) {
            throw OVERFLOW;
        }
        return total;
    }

    /** The new values of some counters, as they lie in a sketch. */
    private MemorySegment sums(long first, long count) {
        MemorySegment counters = call.buffer(COUNTERS_BUFFER).resize(count * cellBytes);
        MemorySegment sums = call.buffer(SUMS_BUFFER).resize(count * Long.BYTES);
        for (int key = FIRST_SOURCE; key < FIRST_SOURCE + sources; key++) {
            CountMinSketch source = open(key);
            source.bytes().read(source.header().length() + first * cellBytes, counters, 0, count * cellBytes);
            long weight = weight(key);
            for (long i = 0; i < count; i++) {
                long before = key == FIRST_SOURCE ? 0 : sums.getAtIndex(LONG, i);
                sums.setAtIndex(LONG, i, add(before, get(counters, i), weight));
            }
        }
        for (long i = 0; i < count; i++) {
            long sum = sums.getAtIndex(LONG, i);
            if (sum < 0 || sum > countMax) {
                throw OVERFLOW;
            }
            set(counters, i, sum);
        }
        return counters;
    }

    private long get(MemorySegment counters, long index) {
        return switch (cellBytes) {
            case Integer.BYTES -> Integer.toUnsignedLong(counters.getAtIndex(INT, index));
            case Long.BYTES -> counters.getAtIndex(LONG, index);
            case Short.BYTES -> Short.toUnsignedLong(counters.getAtIndex(SHORT, index));
            default -> Byte.toUnsignedLong(counters.get(BYTE, index));
        };
    }

    private void set(MemorySegment counters, long index, long count) {
        switch (cellBytes) {
            case Integer.BYTES -> counters.setAtIndex(INT, index, (int) count);
            case Long.BYTES -> counters.setAtIndex(LONG, index, count);
            case Short.BYTES -> counters.setAtIndex(SHORT, index, (short) count);
            default -> counters.set(BYTE, index, (byte) count);
        }
    }

    /** A sum may be negative on the way, because weights may be. */
    private static long add(long sum, long unsigned, long weight) {
        if (unsigned < 0 && weight != 0) {
            throw OVERFLOW;
        }
        try {
            return Math.addExact(sum, Math.multiplyExact(unsigned, weight));
        } catch (ArithmeticException _) {
            throw OVERFLOW;
        }
    }
}
