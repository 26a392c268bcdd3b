package io.granary.slots.keyspace;

import io.granary.slots.memory.Evacuation;
import io.granary.slots.tree.TreeEvacuation;

/**
 * Moves all that belongs to one store after another out of closed slabs. Between two steps it keeps no address, only a position in the
 * table and the hashes of some keys. So anything may happen to the store meanwhile.
 *
 * <p>A record moves with all its bytes, also with its mark. So a snapshot does not notice the move, and nothing is reported as a change.
 */
final class StoreEvacuation {

    private enum Part { TABLES, BLESSED, LIMITS, RECORDS }

    private final Evacuation evacuation;
    private final TreeEvacuation trees;

    private Part part = Part.TABLES;
    private long position;
    /** The hashes of the keys in the last bucket whose large values are not complete. The last one is next. */
    private final long[] large = new long[Bucket.ENTRIES];
    private int largeCount;
    private boolean largeHasMoved;

    private long keys;
    private long movedKeys;

    /** The sum of all values that were read ahead. It keeps the compiler from removing these reads. */
    @SuppressWarnings("UnusedVariable")
    private long touched;

    StoreEvacuation(Evacuation evacuation, TreeEvacuation trees) {
        this.evacuation = evacuation;
        this.trees = trees;
    }

    /** The number of keys that were visited. */
    long keys() {
        return keys;
    }

    /** The number of them of which anything has moved. */
    long movedKeys() {
        return movedKeys;
    }

    /** Lets the next step begin with another store. */
    void rewind() {
        enter(Part.TABLES);
        position = 0;
        largeCount = 0;
        largeHasMoved = false;
    }

    private void enter(Part next) {
        part = next;
        trees.rewind();
    }

    /** Goes on until the evacuation has to pause. Returns whether the store is complete. Its slot is locked. */
    boolean step(SlotStore store) {
        if (part == Part.TABLES) {
            store.moveTables(evacuation);
            enter(Part.BLESSED);
        }
        if (part == Part.BLESSED && store.notes().moveBlessed(trees)) {
            enter(Part.LIMITS);
        }
        if (part == Part.LIMITS && store.notes().moveLimits(trees)) {
            enter(Part.RECORDS);
        }
        return part == Part.RECORDS && moveRecords(store);
    }

    private boolean moveRecords(SlotStore store) {
        do {
            if (largeCount > 0) {
                moveLarge(store, large[largeCount - 1]);
            } else if (position < SlotTable.END) {
                moveBucket(store, store.table().bucketAt(position));
            } else {
                return true;
            }
        } while (!evacuation.mustPause());
        return false;
    }

    /** Moves the small records of a bucket, and notes the large ones. After a pause, the next step visits the whole bucket again. */
    private void moveBucket(SlotStore store, long bucket) {
        int taken = Bucket.taken(store.memory, bucket);
        touch(store, bucket, taken);
        int found = 0;
        for (int bits = taken; bits != 0; bits &= bits - 1) {
            int entry = Integer.numberOfTrailingZeros(bits);
            long record = store.table().record(bucket, entry);
            if (store.hasHadTrees && store.isLarge(record)) {
                large[found++] = store.hash(record);
                continue;
            }
            long moved = evacuation.move(record);
            keys++;
            if (moved != record) {
                store.table().repoint(bucket | entry, moved);
                movedKeys++;
                if (evacuation.mustPause()) {
                    return;
                }
            }
        }
        largeCount = found;
        position = store.table().nextBucketFrom(position);
    }

    /** Reads the records that are needed next, so that their cache misses overlap. */
    private void touch(SlotStore store, long bucket, int taken) {
        long sum = 0;
        for (int bits = taken; bits != 0; bits &= bits - 1) {
            long record = store.table().record(bucket, Integer.numberOfTrailingZeros(bits));
            sum += store.hasHadTrees || evacuation.isLeaving(record) ? store.header(record) : 0;
        }
        touched += sum;
    }

    /** Goes on with the large value of a key, if the key still has one. */
    private void moveLarge(SlotStore store, long hash) {
        long found = store.table().find(hash);
        if (found != SlotStore.NONE && store.isLarge(found)) {
            long before = evacuation.moves();
            long place = store.table().place(found, hash);
            long record = evacuation.move(found);
            store.table().repoint(place, record);
            long head = trees.moveHead(store.head(record));
            store.refer(record, head);
            boolean complete = trees.step(store, head);
            largeHasMoved |= evacuation.moves() > before;
            if (!complete) {
                return;
            }
        }
        keys++;
        movedKeys += largeHasMoved ? 1 : 0;
        largeHasMoved = false;
        largeCount--;
        trees.rewind();
    }
}
