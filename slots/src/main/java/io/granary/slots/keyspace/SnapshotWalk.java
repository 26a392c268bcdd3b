package io.granary.slots.keyspace;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.CutNotes;
import io.granary.slots.tree.LeafVisitor;
import io.granary.slots.tree.TreeWalk;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A snapshot of all databases, or of some slots. It shows every record to a visitor as the record was at one moment, the cut.
 * This happens in small steps while clients continue to write.
 *
 * <p><b>The cut.</b> With all stripes locked, each database learns of the snapshot; no store or record is read. A store changes
 * its mark before the first later change of any of its records. From then on, the mark of a record is enough: if it differs from
 * the store's mark, the record belongs to the snapshot and was not shown yet. Records that are created later get the store's
 * mark, and so do records that were shown.
 *
 * <p><b>Slot by slot.</b> A slot migration does not need one common cut for all slots. In this case the walk takes the cut of
 * each slot when it reaches the slot, under the slot's lock. Before this cut, the stores of the slot ignore the snapshot, and
 * their writers show nothing.
 *
 * <p><b>What shows a record.</b> The walk visits one store after another: slot by slot, and in each slot database by database. It
 * reads a store in the order of positions and in short steps under the slot's lock. If a writer is about to change, remove, expire, evict or move a record that the walk has not reached yet, the
 * writer shows the record first. Whichever of the two shows the record also marks it, so no record is shown twice. No record is
 * left out either: a record keeps its position, and the walk looks at all records in an interval of positions, as a scan does. If
 * a record leaves the table before the walk reaches it, the thread that removes the record shows it.
 *
 * <p><b>Large values</b> are trees. A writer does not copy the whole tree before it changes a large value. Instead, a note about
 * the value is added to a list ({@link CutNotes}), and the walk reads the tree from there, see {@link TreeWalk}. The walk reads
 * values with a note first, because their writers have to copy cells until the walk has read them. A long string
 * stays in its record, and the walk reads it from there in pieces ({@link CutString}).
 *
 * <p>The access clock of a record is an exception. The visitor gets its current value, not the value at the cut, because reads
 * change it without showing the record first.
 *
 * <p><b>Flushed records</b> leave their store together with its table. The walk reads them in this table before they are freed.
 *
 * <p><b>Marks</b> are reused in a circle of {@link RecordLayout#MARKS}. After a complete walk all records of a store have the
 * same mark; an aborted snapshot leaves several marks. After several aborted snapshots in a row, an old record may still have the
 * next mark. In this case the aborted snapshot makes all marks equal before it ends, because the next snapshot may be urgent.
 *
 * <p>Only one snapshot runs at a time. One thread begins it, calls its steps and aborts it. This thread holds no slot's lock.
 * Only when it begins the snapshot may it hold all locks.
 */
public final class SnapshotWalk {

    private static final int RECORDS_UNDER_ONE_LOCK = 100;
    private static final int BUCKETS_UNDER_ONE_LOCK = 100;
    private static final long BYTES_UNDER_ONE_LOCK = 256 << 10;
    private static final long TREE_BYTES_UNDER_ONE_LOCK = 64 << 10;

    /**
     * The number of buckets that a step reads ahead. A step can process this many, so it finds them in the cache and holds the
     * lock for only a few microseconds.
     */
    private static final int BUCKETS_AHEAD = 14;

    /** The cost of looking at a bucket or a record, in bytes. The key and the value are counted in addition. */
    private static final int LOOK_BYTES = 32;

    private final Keyspace keyspace;
    private final SlotSet slots;
    /** The slots whose cut was taken; null if all slots have one common cut. Only the walk adds a slot, with the slot's lock held. */
    private final boolean[] reached;

    private final SnapshotVisitor visitor;
    private final Queue<Flushed> flushed = new ConcurrentLinkedQueue<>();
    private final CutNotes notes;
    private final TreeWalk tree;
    private final CutStrings strings;
    private final LockedSteps steps;
    private SnapshotPart[] parts;

    /** For each part, the number that its database had at the cut. SWAPDB may change it before the walk reaches the slot. */
    private int[] numbers;
    private volatile boolean ended;
    private volatile MemoryExhaustedException exhausted;

    // The place that the walk has reached.
    private int database;
    private int slot;
    private long position;

    /** Whether the tree of a large value is being read. */
    private boolean inTree;

    /** Whether this tree has cells that were not given back to the writers yet. */
    private boolean leavesLeft;

    /** The slot whose cut was taken, but which was not reported to the visitor as complete; -1 if there is none. */
    private int open = -1;
    private long flushedBucket;

    /** The sum of all values that were read only to bring them into the cache. It keeps the compiler from removing these reads. */
    private long touched;

    // The work done since the current lock was taken.
    private int records;
    private long bytes;
    private boolean full;

    SnapshotWalk(Keyspace keyspace, SlotSet slots, boolean slotBySlot, SnapshotVisitor visitor) {
        this.keyspace = keyspace;
        this.slots = slots;
        this.reached = slotBySlot ? new boolean[Slot.COUNT] : null;
        this.visitor = visitor;
        this.notes = new CutNotes(keyspace.memory());
        this.tree = new TreeWalk(keyspace.memory(), notes);
        this.steps = new LockedSteps(keyspace);
        this.strings = new CutStrings(keyspace, steps);
    }

    /** A table that was flushed from its store before the walk has read it. */
    private record Flushed(SnapshotPart part, SlotStore store, DetachedTable table) {}

    // -- beginning and end

    /**
     * Takes the cut, or prepares the cuts of the single slots.
     *
     * @param atTheCut runs at the moment of the cut, with all locks held
     * @throws IllegalStateException if another snapshot is running
     */
    public void begin(Runnable atTheCut) {
        long number = keyspace.snapshotBegins(this);
        boolean begun = false;
        try {
            keyspace.lockAll();
            try {
                atTheCut.run();
                parts = new SnapshotPart[keyspace.databases()];
                numbers = new int[parts.length];
                for (int i = 0; i < parts.length; i++) {
                    numbers[i] = i;
                    parts[i] = new SnapshotPart(this, number, keyspace.database(i), i);
                    parts[i].database().snapshot = parts[i];
                }
                begun = true;
            } finally {
                keyspace.unlockAll();
            }
        } finally {
            if (!begun) {
                keyspace.snapshotEnds(this);
            }
        }
    }

    /** Aborts the snapshot. The visitor is not called again after this method has returned. */
    public void abort() {
        if (parts != null && !ended) {
            ended = true;
            // also before it waits for all locks, because a script that holds one may need this memory
            releaseLargeValues();
            leave();
            releaseLargeValues();
            evenOut();
            keyspace.snapshotEnds(this);
        }
    }

    private void end() {
        closeSlot();
        leave();
        keyspace.snapshotEnds(this);
    }

    /** Removes the snapshot from all databases. Flushed records that were not shown until now are freed without being shown. */
    private void leave() {
        ended = true;
        keyspace.lockAll();
        for (SnapshotPart part : parts) {
            part.database().snapshot = null;
        }
        keyspace.unlockAll();
        for (Flushed left = flushed.poll(); left != null; left = flushed.poll()) {
            keyspace.freeLater(left.table);
        }
    }

    // -- called by stores, with the slot's lock held

    boolean covers(int slot) {
        return slots == null || slots.contains(slot);
    }

    /** Whether the cut of a slot was taken. */
    boolean hasReached(int slot) {
        return reached == null || reached[slot];
    }

    void show(SnapshotPart part, SlotStore store, NotedKeys its, long record) {
        if (ended) {
            return;
        }
        boolean longString = isLongString(store, record);
        if (!longString && !store.isLarge(record)) {
            visitor.visit(numbers[part.number()], store, its, record);
            return;
        }
        try {
            if (longString) {
                strings.add(numbers[part.number()], store, its, record);
            } else {
                notes.add(store.head(record), store.memory(), store.keyOffset(record), store.keyLength(record),
                        numbers[part.number()], store.slot(), store.expiry(record), store.accessClock(record), store.kind(record),
                        its.isBlessed(record), its.limitNumber(record));
            }
        } catch (MemoryExhaustedException e) {
            // The writer's command must not fail because of the snapshot.
            exhausted = e;
        }
    }

    private boolean isLongString(SlotStore store, long record) {
        return store.valueLength(record) > visitor.wholeStringBytesMax() && store.type(record) == ValueType.STRING.code;
    }

    /** A writer is about to overwrite bytes of a value that was shown. */
    void keepBytes(long record, long from, long count) {
        try {
            strings.keep(record, from, count);
        } catch (MemoryExhaustedException e) {
            exhausted = e;
        }
    }

    void flushed(SnapshotPart part, SlotStore store, DetachedTable table) {
        flushed.add(new Flushed(part, store, table));
    }

    /** Whether this walk still has to read a table whose keys may come back. */
    boolean holdsBack(FlushedKeys kept) {
        return flushed.stream().anyMatch(each -> kept.keeps(each.table));
    }

    // -- called by a script or transaction that needs memory, between its commands

    /** Runs the step of the walk that waits for a lock of this thread. Returns false if there is none. */
    public boolean help() {
        return steps.help();
    }

    /** The old versions of long strings, which {@link Keyspace#snapshotBytes} does not count. */
    public long retainedStringBytes() {
        return strings.retainedBytes();
    }

    /** See {@link SnapshotVisitor#giveWay}. */
    public void giveWay() {
        visitor.giveWay();
    }

    // -- the walk

    /**
     * Shows about {@code budget} bytes of records, or fewer if the visitor is not ready for more. Holds each lock only for about
     * 100 records or 256 KB.
     *
     * @return false when the snapshot is complete or was aborted
     * @throws MemoryExhaustedException if there was no memory to keep a large value that writers have changed
     */
    public boolean step(long budget) {
        requireComplete();
        long left = budget;
        while (!ended && left > 0 && visitor.ready()) {
            Flushed first = flushed.peek();
            records = 0;
            bytes = 0;
            full = false;
            if (!inTree && !strings.isEmpty()) {
                bytes += strings.showPiece(visitor.largeValues());
            } else if (inTree || tree.begin()) {
                readTree();
            } else if (first != null) {
                steps.run(first.store.slot(), () -> walk(first));
            } else if (!walkNextStore() && flushed.isEmpty()) {
                end();
            }
            left -= bytes;
            requireComplete();
        }
        return !ended;
    }

    private void requireComplete() {
        if (exhausted != null) {
            throw exhausted;
        }
    }

    /**
     * Shows some leaves of the current large value. If there is none, begins the next one first. After the last leaf, shows the
     * other parts of the value.
     */
    private void readTree() {
        LargeValueVisitor values = visitor.largeValues();
        if (!inTree) {
            values.begins(tree.note());
            enterTree();
        }
        if (leavesLeft && !tree.isBelow()) {
            passTree(values::leaf);
        }
        if (leavesLeft && !tree.isBelow()) {
            return;
        }
        if (values.rest()) {
            bytes += TREE_BYTES_UNDER_ONE_LOCK;
            return;
        }
        values.ends();
        endTree();
    }

    private void enterTree() {
        inTree = true;
        leavesLeft = true;
    }

    /** Shows some leaves to the visitor, and gives them back to the writers. */
    private void passTree(LeafVisitor leaves) {
        int at = tree.note().slot();
        tree.read(TREE_BYTES_UNDER_ONE_LOCK, leaves);
        steps.run(at, () -> leavesLeft = tree.pass());
        bytes += TREE_BYTES_UNDER_ONE_LOCK;
        keyspace.stats().leftToSnapshot(-tree.free(keyspace.removedTrees(at).heap()));
    }

    /** Gives the remaining cells of the current value back to the writers. */
    private void endTree() {
        while (leavesLeft) {
            passTree((_, _) -> { });
        }
        int at = tree.note().slot();
        steps.run(at, () -> keyspace.stats().leftToSnapshot(-tree.end(keyspace.removedTrees(at))));
        inTree = false;
    }

    /** Gives all cells of large values back to the writers without showing them. */
    private void releaseLargeValues() {
        strings.clear();
        while (inTree || tree.begin()) {
            if (!inTree) {
                enterTree();
            }
            endTree();
        }
    }

    /** Continues in the current store, or in the next one. Returns false after the last store. */
    private boolean walkNextStore() {
        for (; slot < keyspace.slots(); slot++, database = 0) {
            if (!covers(slot)) {
                continue;
            }
            reach();
            for (; database < parts.length; nextDatabase()) {
                SlotStore store = parts[database].database().storeIfPresent(slot);
                if (store != null) {
                    touched += store.table().touchFrom(position, BUCKETS_AHEAD);
                    steps.run(store.slot(), () -> walk(parts[database], store));
                    return true;
                }
            }
        }
        return false;
    }

    /** Takes the cut of the current slot, unless it was taken before. An empty slot gets a cut, too. */
    private void reach() {
        if (!hasReached(slot)) {
            closeSlot();
            open = slot;
            // not among the steps that a script may run, because the cut must not divide it
            StripeLock lock = keyspace.lock(slot);
            lock.lock();
            try {
                reached[slot] = true;
                // SWAPDB exchanges databases whose keys all lie in the same slot
                for (int i = 0; i < parts.length; i = keyspace.numbers().nextAt(slot, i)) {
                    if (keyspace.numbers().homeSlot(i) == slot) {
                        numbers[i] = parts[i].database().index;
                    }
                }
                SlotStore store = parts[0].database().storeIfPresent(slot);
                visitor.reached(slot, store == null ? 0 : store.size());
            } finally {
                lock.unlock();
            }
        }
    }

    /** Tells the visitor that the slot which was reached last is complete. */
    private void closeSlot() {
        if (open >= 0) {
            int complete = open;
            open = -1;
            steps.run(complete, () -> visitor.passed(complete));
        }
    }

    private void walk(SnapshotPart part, SlotStore store) {
        bytes += LOOK_BYTES;
        if (store.marks.areWantedBy(part)) {
            for (int i = 0; i < BUCKETS_UNDER_ONE_LOCK && position < SlotTable.END && !full; i++) {
                long next = store.table().coverInterval(position, record -> walk(part, store, store.notes(), record));
                // If the step had no room for some records, they are still unmarked. The next step visits the interval again and
                // finds them.
                position = full ? position : next;
                bytes += LOOK_BYTES;
            }
            if (position < SlotTable.END) {
                return;
            }
            store.marks.allSet();
        }
        nextDatabase();
    }

    private void nextDatabase() {
        database = keyspace.numbers().nextAt(slot, database);
        position = 0;
    }

    private void walk(Flushed from) {
        long end = from.table.allBuckets();
        for (int i = 0; i < BUCKETS_UNDER_ONE_LOCK && flushedBucket < end && !full; i++) {
            from.table.visit(flushedBucket, record -> walk(from.part, from.store, from.table.notes(), record));
            flushedBucket += full ? 0 : 1;
            bytes += LOOK_BYTES;
        }
        if (flushedBucket == end) {
            flushedBucket = 0;
            // in this order, so that Keyspace.canUndoFlush() does not miss the table
            keyspace.freeLater(from.table);
            flushed.remove();
        }
    }

    private void walk(SnapshotPart part, SlotStore store, NotedKeys its, long record) {
        if (full || store.marks.isSet(record)) {
            return;
        }
        if (records == RECORDS_UNDER_ONE_LOCK || bytes >= BYTES_UNDER_ONE_LOCK || records > 0 && !visitor.ready()) {
            full = true;
            return;
        }
        store.show(part, its, record);
        records++;
        bytes += store.keyLength(record) + store.valueLength(record) + LOOK_BYTES;
    }

    // -- marks

    /** Gives all records of a store the same mark if an old record might have the mark of the next snapshot. */
    private void evenOut() {
        for (SnapshotPart part : parts) {
            for (int at = 0; at < keyspace.slots(); at++) {
                SlotStore store = part.database().storeIfPresent(at);
                if (store != null && covers(at)) {
                    evenOut(store);
                }
            }
        }
    }

    private void evenOut(SlotStore store) {
        long[] from = new long[1];
        boolean[] more = {true};
        while (more[0]) {
            steps.run(store.slot(), () -> {
                more[0] = store.marks.areUsedUp();
                for (int i = 0; more[0] && i < BUCKETS_UNDER_ONE_LOCK; i++) {
                    from[0] = store.table().coverInterval(from[0], store.marks::set);
                    more[0] = from[0] < SlotTable.END;
                    if (!more[0]) {
                        store.marks.allSet();
                    }
                }
            });
        }
    }
}
