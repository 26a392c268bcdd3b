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

    private static final CommandException NOT_FOUND = new CommandException("CMS: key does not exist");

    private final Request request;
    private final CountMinHeader header;
    private final SketchValue bytes;
    private final int width;
    private final int depth;
    private final int cellBytes;

    /** @param record the result of the look-up of the argument {@code key} */
    CountMinSketch(SlotCall call, int key, long record) {
        request = call.request();
        header = new CountMinHeader(call.buffer(SketchValue.HEADER_BUFFER));
        bytes = new SketchValue(call, key, SketchValue.require(call, record, ValueType.COUNT_MIN, NOT_FOUND), header);
        width = (int) header.width();
        depth = (int) header.depth();
        cellBytes = header.cellBytes();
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
        return header.length() + ((long) row * width + Integer.remainderUnsigned(hash, width)) * cellBytes;
    }

    private long get(long counter) {
        return switch (cellBytes) {
            case Integer.BYTES -> Integer.toUnsignedLong(bytes.getInt(counter));
            case Long.BYTES -> bytes.getLong(counter);
            case Short.BYTES -> bytes.getByte(counter) | (bytes.getByte(counter + 1) << Byte.SIZE);
            default -> bytes.getByte(counter);
        };
    }

    private void set(long counter, long count) {
        switch (cellBytes) {
            case Integer.BYTES -> bytes.setInt(counter, (int) count);
            case Long.BYTES -> bytes.setLong(counter, count);
            default -> {
                for (int i = 0; i < cellBytes; i++) {
                    bytes.setByte(counter + i, (int) (count >>> (Byte.SIZE * i)));
                }
            }
        }
    }

    long count(int item) {
        long lowest = Long.MAX_VALUE;
        for (int row = 0; row < depth; row++) {
            lowest = Math.min(lowest, get(counter(item, row)));
        }
        return lowest;
    }

    /** Makes sure that {@link #add} needs no memory for this item. */
    void own(int item) {
        if (bytes.isShared()) {
            bytes.own(0, header.length());
            for (int row = 0; row < depth; row++) {
                bytes.own(counter(item, row), cellBytes);
            }
        }
    }

    /** Whether an increment leaves the counters of an item and the total within their ranges. */
    boolean fits(int item, long increment) {
        for (int row = 0; row < depth; row++) {
            long count = get(counter(item, row));
            if (increment < 0 ? count < -increment : count > header.countMax() - increment) {
                return false;
            }
        }
        return increment < 0 ? Long.compareUnsigned(header.total(), -increment) >= 0
                : Long.compareUnsigned(header.total(), Long.MAX_VALUE - increment) <= 0;
    }

    /** Returns the new count. A counter stays at its maximum. The caller writes the header. */
    long add(int item, long increment) {
        long lowest = Long.MAX_VALUE;
        for (int row = 0; row < depth; row++) {
            long counter = counter(item, row);
            long before = get(counter);
            long count = before + Math.min(increment, header.countMax() - before);
            set(counter, count);
            lowest = Math.min(lowest, count);
        }
        header.total(header.total() + increment);
        return lowest;
    }
}
