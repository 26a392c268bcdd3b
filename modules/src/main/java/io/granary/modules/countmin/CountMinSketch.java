package io.granary.modules.countmin;

import io.granary.modules.sketch.SketchValue;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MurmurHash;

/**
 * The Count-Min sketch of a key (Cormode, Muthukrishnan: An improved data stream summary, 2005). An item has one counter in each row, and
 * shares it with other items. So the lowest of its counters is the best estimate, and is never too low. The caller holds the slot's lock.
 */
final class CountMinSketch {

    /** A counter stays at this value. */
    static final long COUNT_MAX = 0xFFFF_FFFFL;

    private static final CommandException NOT_FOUND = new CommandException("CMS: key does not exist");

    private final Request request;
    private final CountMinHeader header;
    private final SketchValue bytes;
    private final int width;
    private final int depth;

    /** @param record the result of the look-up of the argument {@code key} */
    CountMinSketch(SlotCall call, int key, long record) {
        request = call.request();
        header = new CountMinHeader(call.buffer(SketchValue.HEADER_BUFFER));
        bytes = new SketchValue(call, key, SketchValue.require(call, record, ValueType.COUNT_MIN, NOT_FOUND), header);
        width = (int) header.width();
        depth = (int) header.depth();
    }

    CountMinHeader header() {
        return header;
    }

    SketchValue bytes() {
        return bytes;
    }

    /** The position of a counter of the item in an argument. */
    private long counter(int item, int row) {
        int hash = MurmurHash.shortOf(request.bytes(), request.offset(item), request.length(item), row);
        return header.length() + ((long) row * width + Integer.remainderUnsigned(hash, width)) * Integer.BYTES;
    }

    long count(int item) {
        long lowest = COUNT_MAX;
        for (int row = 0; row < depth; row++) {
            lowest = Math.min(lowest, Integer.toUnsignedLong(bytes.getInt(counter(item, row))));
        }
        return lowest;
    }

    /** Makes sure that {@link #add} needs no memory for this item. */
    void own(int item) {
        if (bytes.isShared()) {
            bytes.own(0, header.length());
            for (int row = 0; row < depth; row++) {
                bytes.own(counter(item, row), Integer.BYTES);
            }
        }
    }

    /** Returns the new count. The caller writes the header. */
    long add(int item, long increment) {
        long lowest = COUNT_MAX;
        for (int row = 0; row < depth; row++) {
            long counter = counter(item, row);
            long count = Math.min(COUNT_MAX, Integer.toUnsignedLong(bytes.getInt(counter)) + Math.min(COUNT_MAX, increment));
            bytes.setInt(counter, (int) count);
            lowest = Math.min(lowest, count);
        }
        header.total(header.total() + increment);
        return lowest;
    }
}
