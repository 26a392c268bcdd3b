package io.granary.modules.cuckoo;

import io.granary.modules.sketch.SketchValue;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MurmurHash;

/**
 * The Cuckoo filter of the first key (Fan, Andersen, Kaminsky, Mitzenmacher: Cuckoo Filter, 2014). The caller holds the slot's lock.
 *
 * <p>The filter stores a fingerprint of one byte for each item, in one of two buckets of some table. The hash of the item selects the first
 * bucket. The other bucket follows from the first one and the fingerprint, and the reverse. So a fingerprint can move to its other bucket
 * without the item, and make room for a new one. If such moves find no empty cell, the filter gets another table.
 * Nothing depends on chance.
 */
final class CuckooFilter {

    private static final CommandException NOT_FOUND = new CommandException("ERR not found");

    private static final int EMPTY = 0;
    private static final int FINGERPRINTS = 255;
    private static final long OTHER_BUCKET_FACTOR = 0x5BD1E995;
    private static final long NO_CELL = -1;

    /** A deletion compacts the filter if the deletions exceed this share of the items. */
    private static final double DELETED_SHARE_MAX = 0.1;

    /** What has become of an item. */
    enum Outcome { ADDED, KNOWN, FULL, NO_MEMORY }

    private final SlotCall call;
    private final CuckooHeader header;
    private final SketchValue bytes;
    private final int bucketSize;

    /** @param record the result of a look-up */
    CuckooFilter(SlotCall call, long record) {
        this.call = call;
        header = newHeader(call);
        bytes = new SketchValue(call, 1, SketchValue.require(call, record, ValueType.CUCKOO, NOT_FOUND), header);
        bucketSize = header.bucketSize();
    }

    static CuckooHeader newHeader(SlotCall call) {
        return new CuckooHeader(call.buffer(SketchValue.HEADER_BUFFER));
    }

    CuckooHeader header() {
        return header;
    }

    SketchValue bytes() {
        return bytes;
    }

    // -- cells

    /** The hash of the item in an argument. */
    long hash(int argument) {
        Request request = call.request();
        return MurmurHash.of(request.bytes(), request.offset(argument), request.length(argument), 0);
    }

    private static int fingerprint(long hash) {
        return (int) Long.remainderUnsigned(hash, FINGERPRINTS) + 1;
    }

    private static long other(long hash, int fingerprint) {
        return hash ^ (fingerprint * OTHER_BUCKET_FACTOR);
    }

    /** The position of the bucket that a hash selects. */
    private long bucket(int table, long hash) {
        return header.start(table) + (hash & (header.buckets(table) - 1)) * bucketSize;
    }

    private long find(long bucket, int content) {
        for (long cell = bucket; cell < bucket + bucketSize; cell++) {
            if (bytes.getByte(cell) == content) {
                return cell;
            }
        }
        return NO_CELL;
    }

    /** The first cell with this content in the two buckets of a fingerprint. */
    private long find(int table, long hash, int fingerprint, int content) {
        long cell = find(bucket(table, hash), content);
        return cell != NO_CELL ? cell : find(bucket(table, other(hash, fingerprint)), content);
    }

    /** As the other method, in all tables, beginning with the newest. */
    private long findInAll(long hash, int content) {
        int fingerprint = fingerprint(hash);
        long cell = NO_CELL;
        for (int table = header.blocks() - 1; table >= 0 && cell == NO_CELL; table--) {
            cell = find(table, hash, fingerprint, content);
        }
        return cell;
    }

    // -- look-ups

    boolean contains(long hash) {
        return findInAll(hash, fingerprint(hash)) != NO_CELL;
    }

    /** As in Redis, a cell counts twice if both buckets are the same. */
    long count(long hash) {
        int fingerprint = fingerprint(hash);
        long count = 0;
        for (int table = 0; table < header.blocks(); table++) {
            count += count(bucket(table, hash), fingerprint) + count(bucket(table, other(hash, fingerprint)), fingerprint);
        }
        return count;
    }

    private long count(long bucket, int fingerprint) {
        long count = 0;
        for (long cell = bucket; cell < bucket + bucketSize; cell++) {
            count += bytes.getByte(cell) == fingerprint ? 1 : 0;
        }
        return count;
    }

    // -- additions

    /** Adds an item, even if it is there. If this is not possible, nothing changes. */
    Outcome add(long hash) {
        try {
            bytes.own(0, header.length());
            while (!place(findInAll(hash, EMPTY), fingerprint(hash)) && !placeByMoves(hash)) {
                if (header.expansion() == 0) {
                    return Outcome.FULL;
                }
                if (!grow()) {
                    return Outcome.NO_MEMORY;
                }
            }
        } catch (MemoryExhaustedException _) {
            return Outcome.NO_MEMORY;
        }
        header.counts(header.items() + 1, header.deletions());
        bytes.writeHeader();
        return Outcome.ADDED;
    }

    private boolean place(long cell, int fingerprint) {
        if (cell != NO_CELL) {
            bytes.setByte(cell, fingerprint);
        }
        return cell != NO_CELL;
    }

    /** Moves fingerprints of the newest table to their other buckets until one finds an empty cell. If none does, all of them move back. */
    private boolean placeByMoves(long hash) {
        int table = header.blocks() - 1;
        long at = hash;
        int carried = fingerprint(hash);
        int moves = 0;
        boolean placed = false;
        try {
            while (!placed && moves < header.movesMax()) {
                carried = exchange(bucket(table, at) + moves % bucketSize, carried);
                at = other(at, carried);
                moves++;
                placed = place(find(bucket(table, at), EMPTY), carried);
            }
        } finally {
            while (!placed && moves > 0) {
                moves--;
                at = other(at, carried);
                carried = exchange(bucket(table, at) + moves % bucketSize, carried);
            }
        }
        return placed;
    }

    private int exchange(long cell, int fingerprint) {
        int before = bytes.getByte(cell);
        bytes.setByte(cell, fingerprint);
        return before;
    }

    private boolean grow() {
        int tables = header.blocks();
        header.tables(tables + 1L);
        boolean possible = header.isValid() && SketchValue.hasRoom(call, header.blockLength(tables));
        header.tables(tables);
        if (possible) {
            bytes.appendZeros(header.blockLength(tables));
            header.tables(tables + 1L);
        }
        return possible;
    }

    // -- deletions

    /** Deletes an item once. Returns whether it was there. */
    boolean delete(long hash) {
        long cell = findInAll(hash, fingerprint(hash));
        if (cell == NO_CELL) {
            return false;
        }
        header.counts(header.items() - 1, header.deletions() + 1);
        boolean compacts = header.blocks() > 1 && header.items() >= 0 && header.deletions() > header.items() * DELETED_SHARE_MAX;
        bytes.own(0, compacts ? bytes.length() : header.length());
        bytes.setByte(cell, EMPTY);
        if (compacts) {
            compact(false);
        } else {
            bytes.writeHeader();
        }
        return true;
    }

    /**
     * Moves fingerprints to older tables, and removes the newest tables as far as they become empty.
     *
     * @param all whether to go on after a table that has not become empty
     */
    void compact(boolean all) {
        bytes.own(0, bytes.length());
        boolean removing = true;
        for (int table = header.blocks() - 1; table > 0 && (removing || all); table--) {
            removing &= moveOut(table);
            if (removing) {
                bytes.truncate(header.start(table));
                header.tables(table);
            }
        }
        header.counts(header.items(), 0);
        bytes.writeHeader();
    }

    /** Returns whether the table is empty now. An older table is never larger, so the number of a bucket can stand for the hash. */
    private boolean moveOut(int table) {
        long start = header.start(table);
        long end = start + header.blockLength(table);
        boolean empty = true;
        for (long cell = start; cell < end; cell++) {
            int fingerprint = bytes.getByte(cell);
            for (int older = 0; older < table && fingerprint != EMPTY; older++) {
                if (place(find(older, (cell - start) / bucketSize, fingerprint, EMPTY), fingerprint)) {
                    fingerprint = EMPTY;
                    bytes.setByte(cell, EMPTY);
                }
            }
            empty &= fingerprint == EMPTY;
        }
        return empty;
    }
}
