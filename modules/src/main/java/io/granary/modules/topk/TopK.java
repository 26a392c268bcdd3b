package io.granary.modules.topk;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.sketch.Header;
import io.granary.modules.sketch.SketchValue;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MurmurHash;
import io.granary.slots.memory.NativeSort;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * The Top-K list of the first key (Gong and others: HeavyKeeper, 2018). The caller holds the slot's lock.
 *
 * <p>An item has one bucket in each row. A bucket counts the item whose fingerprint it has. Each other item lowers the count by one, with
 * the probability decay<sup>count</sup>, and takes the bucket when the count is 0. So frequent items keep their buckets. The k items with
 * the highest counts are in a heap, with their names.
 *
 * <p>A bucket and the beginning of an entry are a <i>tally</i>: a fingerprint in the low half of a long, and a count in the high half.
 */
final class TopK {

    static final int NO_ENTRY = -1;

    private static final CommandException NOT_FOUND = new CommandException("TopK: key does not exist");

    private static final int FINGERPRINT_SEED = 1919;
    private static final long DRAW_FACTOR = 0x9E3779B97F4A7C15L;
    private static final int WORK_BUFFER = 1;
    private static final int NAME_BUFFER = 2;

    private final SlotCall call;
    private final Request request;
    private final TopKHeader header;
    private final SketchValue bytes;
    private final int k;
    private final int width;
    private final int depth;

    /** The position of the first bucket. */
    private final long buckets;

    /** @param record the result of a look-up */
    TopK(SlotCall call, long record) {
        this.call = call;
        request = call.request();
        header = new TopKHeader(call.buffer(SketchValue.HEADER_BUFFER));
        bytes = new SketchValue(call, 1, SketchValue.require(call, record, ValueType.TOP_K, NOT_FOUND), header);
        k = header.k();
        width = header.width();
        depth = header.depth();
        buckets = header.buckets();
    }

    TopKHeader header() {
        return header;
    }

    private static long tally(int fingerprint, long count) {
        return count << Integer.SIZE | Integer.toUnsignedLong(fingerprint);
    }

    private static long countIn(long tally) {
        return tally >>> Integer.SIZE;
    }

    // -- buckets; an item is the number of an argument

    private int hash(int item, int seed) {
        return MurmurHash.shortOf(request.bytes(), request.offset(item), request.length(item), seed);
    }

    private long bucket(int item, int row) {
        return buckets + ((long) row * width + Integer.remainderUnsigned(hash(item, row), width)) * TopKHeader.BUCKET_BYTES;
    }

    /** As in Redis, an item of the list does not count with buckets that are below the lowest entry. */
    long count(int item) {
        int fingerprint = hash(item, FINGERPRINT_SEED);
        long least = find(item) == NO_ENTRY ? 0 : countOf(0);
        long highest = 0;
        for (int row = 0; row < depth; row++) {
            long tally = bytes.getLong(bucket(item, row));
            if ((int) tally == fingerprint && countIn(tally) >= least) {
                highest = Math.max(highest, countIn(tally));
            }
        }
        return highest;
    }

    /** Counts an item, and replies the item that it has pushed out of the list, or null. If memory runs out, the value does not change. */
    void add(int item, long increment) {
        int fingerprint = hash(item, FINGERPRINT_SEED);
        // the tallies as they were
        MemorySegment before = call.buffer(WORK_BUFFER).resize((long) depth * Long.BYTES);
        long highest = 0;
        int row = 0;
        bytes.own(0, buckets);
        try {
            for (; row < depth; row++) {
                long bucket = bucket(item, row);
                long old = bytes.getLong(bucket);
                long tally = counted(old, fingerprint, increment);
                before.setAtIndex(LONG, row, old);
                bytes.setLong(bucket, tally);
                highest = (int) tally == fingerprint ? Math.max(highest, countIn(tally)) : highest;
            }
            if (highest >= countOf(0)) {
                enter(item, tally(fingerprint, highest));
            } else {
                call.reply().nullBulk();
            }
        } catch (MemoryExhaustedException | CommandException refusal) {
            while (--row >= 0) {
                bytes.setLong(bucket(item, row), before.getAtIndex(LONG, row));
            }
            throw refusal;
        }
        bytes.writeHeader();
    }

    /** A bucket after an item has come some times. */
    private long counted(long tally, int fingerprint, long increment) {
        long count = countIn(tally);
        if (count == 0 || (int) tally == fingerprint) {
            return tally(fingerprint, count + increment);
        }
        double probability = power(header.decay(), count);
        for (long left = increment; left > 0; left--) {
            if (draw(fingerprint) < probability) {
                if (--count == 0) {
                    return tally(fingerprint, left);
                }
                probability = power(header.decay(), count);
            }
        }
        return tally((int) tally, count);
    }

    /** {@link Math#pow} may have another result on the processor of a replica. */
    private static double power(double base, long exponent) {
        double power = 1;
        double square = base;
        for (long bits = exponent; bits > 0; bits >>= 1) {
            power *= (bits & 1) == 0 ? 1 : square;
            square *= square;
        }
        return power;
    }

    /** The next random number, from 0 to below 1. */
    private double draw(int fingerprint) {
        int draws = header.draws() + 1;
        header.draws(draws);
        long bits = tally(fingerprint, draws) * DRAW_FACTOR;
        bits = (bits ^ bits >>> Integer.SIZE) * DRAW_FACTOR;
        bits = (bits ^ bits >>> Integer.SIZE) * DRAW_FACTOR;
        return (bits >>> 11) * 0x1.0p-53;
    }

    // -- entries

    private int field(long entry, int field) {
        return bytes.getInt(TopKHeader.entry(entry) + field);
    }

    private long countOf(long entry) {
        return Integer.toUnsignedLong(field(entry, TopKHeader.COUNT));
    }

    /** The entry of an item, or {@link #NO_ENTRY}. */
    int find(int item) {
        int fingerprint = hash(item, FINGERPRINT_SEED);
        int length = request.length(item);
        for (int entry = k - 1; entry >= 0; entry--) {
            if (field(entry, TopKHeader.FINGERPRINT) == fingerprint && field(entry, TopKHeader.NAME_LENGTH) == length
                    && Layouts.equal(name(entry).segment(), 0, request.bytes(), request.offset(item), length)) {
                return entry;
            }
        }
        return NO_ENTRY;
    }

    private NativeBytes name(int entry) {
        NativeBytes name = call.buffer(NAME_BUFFER);
        int length = field(entry, TopKHeader.NAME_LENGTH);
        bytes.read(header.names() + field(entry, TopKHeader.NAME_OFFSET), name.resize(length), 0, length);
        return name;
    }

    private void replyName(int entry) {
        NativeBytes name = name(entry);
        call.reply().bulk(name.segment(), 0, name.length());
    }

    /** Gives an item its new count in the list. An item that is not there takes the entry with the lowest count. */
    private void enter(int item, long tally) {
        int entry = find(item);
        if (entry == NO_ENTRY && (field(0, TopKHeader.FINGERPRINT) != 0 || field(0, TopKHeader.NAME_LENGTH) != 0)) {
            replyName(0);
        } else {
            call.reply().nullBulk();
        }
        if (entry == NO_ENTRY) {
            renameLowest(item);
        }
        sink(Math.max(0, entry), tally);
    }

    private void renameLowest(int item) {
        int removed = field(0, TopKHeader.NAME_LENGTH);
        int added = request.length(item);
        int offset = removed == 0 ? header.namesLength() : field(0, TopKHeader.NAME_OFFSET);
        if (header.valueLength() - removed + added > Header.BYTES_MAX) {
            throw Errors.OUT_OF_MEMORY;
        }
        bytes.replace(header.names() + offset, removed, request.bytes(), request.offset(item), added);
        header.namesLength(header.namesLength() - removed + added);
        for (int entry = 1; entry < k && added != removed; entry++) {
            int other = field(entry, TopKHeader.NAME_OFFSET);
            if (other > offset) {
                bytes.setInt(TopKHeader.entry(entry) + TopKHeader.NAME_OFFSET, other - removed + added);
            }
        }
        bytes.setInt(TopKHeader.entry(0) + TopKHeader.NAME_OFFSET, added == 0 ? 0 : offset);
        bytes.setInt(TopKHeader.entry(0) + TopKHeader.NAME_LENGTH, added);
    }

    /** Sets the tally of an entry, and moves it down the heap. As in Redis, its first step also passes an equal count. */
    private void sink(int entry, long tally) {
        long name = bytes.getLong(TopKHeader.entry(entry) + TopKHeader.NAME_OFFSET);
        long at = entry;
        for (long child = 2 * at + 1; child < k; child = 2 * at + 1) {
            if (child + 1 < k && countOf(child + 1) < countOf(child)) {
                child++;
            }
            if (countOf(child) >= countIn(tally) + (at == entry ? 1 : 0)) {
                break;
            }
            set(at, bytes.getLong(TopKHeader.entry(child)), bytes.getLong(TopKHeader.entry(child) + TopKHeader.NAME_OFFSET));
            at = child;
        }
        set(at, tally, name);
    }

    private void set(long entry, long tally, long name) {
        bytes.setLong(TopKHeader.entry(entry), tally);
        bytes.setLong(TopKHeader.entry(entry) + TopKHeader.NAME_OFFSET, name);
    }

    /** Replies the items of the list, beginning with the highest count. */
    void replyList(boolean withCounts) {
        // a count in the high half, and an entry in the low half
        MemorySegment listed = call.buffer(WORK_BUFFER).resize((long) k * Long.BYTES);
        long size = 0;
        for (int entry = 0; entry < k; entry++) {
            if (countOf(entry) > 0) {
                listed.setAtIndex(LONG, size++, tally(entry, countOf(entry)));
            }
        }
        NativeSort.sort(listed, size, (one, other) -> Long.compare(countIn(other), countIn(one)));
        call.reply().array(withCounts ? 2 * size : size);
        for (long i = 0; i < size; i++) {
            replyName((int) listed.getAtIndex(LONG, i));
            if (withCounts) {
                call.reply().integer(countIn(listed.getAtIndex(LONG, i)));
            }
        }
    }
}
