package io.granary.slots.keyspace;

import io.granary.slots.memory.Evacuation;
import io.granary.slots.memory.Heap;
import io.granary.slots.tree.TreeEvacuation;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves the data together, so that partly used slabs become free (docs/internals/adr/0022). It works in <i>rounds</i>. A round is the
 * {@link Evacuation} of one heap: it visits all stores that use this heap, each in short steps under the lock of its slot.
 *
 * <p>A round cannot reach flushed keys, removed values, the data of a {@link Shadow}, or a large value that a snapshot is reading. The
 * slabs with their cells are <i>stuck</i>. They do not count as waste until {@link #retry}, so that no round follows only to fail again.
 *
 * <p>One thread at a time calls the methods, unless a method says otherwise.
 */
public final class Compaction {

    /**
     * What has moved and what has stayed, with the meaning of Redis's {@code active_defrag_*} fields. Any thread may use the counts.
     *
     * @param hits cells that have moved
     * @param keyHits keys of which anything has moved
     */
    public record Counts(LongAdder hits, LongAdder misses, LongAdder keyHits, LongAdder keyMisses) {

        public void reset() {
            List.of(hits, misses, keyHits, keyMisses).forEach(LongAdder::reset);
        }
    }

    /** After so many cells, a unit releases the lock of another slot. */
    private static final long VISITS_INSIDE_UNIT = 1000;

    private final Keyspace keyspace;
    private final Reclaimer reclaimer;
    private final List<Heap> heaps;
    private final Counts counts = new Counts(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder());
    /** For each heap, what its last round has left: see {@link Evacuation#remainderBytes} and {@link Evacuation#stuckBytes}. */
    private final long[] remainderBytes;
    private final long[] stuckBytes;
    /** The heaps below this one get a round, however little they waste. */
    private final AtomicInteger requested = new AtomicInteger();
    private volatile @Nullable Supplier<Shadow> included;
    private @Nullable Round round;

    /** @param heaps a power of two of them; a slot uses the one with the lowest bits of its number */
    Compaction(Keyspace keyspace, Reclaimer reclaimer, List<Heap> heaps) {
        this.keyspace = keyspace;
        this.reclaimer = reclaimer;
        this.heaps = heaps;
        remainderBytes = new long[heaps.size()];
        stuckBytes = new long[heaps.size()];
    }

    /** Also moves database 0 of a shadow that lasts. The locks of the slots guard it, and all of them are held when it is replaced. */
    public void include(Supplier<Shadow> shadow) {
        included = shadow;
    }

    public Counts counts() {
        return counts;
    }

    /** The bytes that rounds would free, approximately. From any thread. */
    public long wastedBytes() {
        long sum = 0;
        for (int heap = 0; heap < heaps.size(); heap++) {
            sum += wastedBytes(heap);
        }
        return sum;
    }

    private long wastedBytes(int heap) {
        return Math.max(0, spareBytes(heap) - stuckBytes[heap]);
    }

    private long spareBytes(int heap) {
        return Math.max(0, heaps.get(heap).spareBytes() - remainderBytes[heap]);
    }

    /** Counts the stuck slabs as waste again, because their cells may be free to move by now. */
    public void retry() {
        Arrays.fill(stuckBytes, 0);
    }

    /** Gives each heap a round, however little it wastes. From any thread. */
    public void request() {
        requested.set(heaps.size());
    }

    /** Whether the rounds of a {@link #request} are not complete. */
    public boolean isRequested() {
        return requested.get() > 0 || (round != null && round.isRequested);
    }

    /**
     * Works until the time is over. Takes the locks itself, and does not wait long for one. Returns false if there is nothing to do now.
     *
     * @param toleratedBytes a round begins only if more is wasted, or on request
     * @param visitsMax a lock is released after about so many cells
     */
    public boolean work(long toleratedBytes, long visitsMax, BooleanSupplier outOfTime) {
        boolean more;
        do {
            round = round != null ? round : begin(toleratedBytes);
            if (round == null) {
                return false;
            }
            more = round.step(visitsMax, outOfTime, false);
        } while (more && !outOfTime.getAsBoolean());
        return true;
    }

    /**
     * Works without a pause, between two commands of a script or transaction. It also moves the data of the slots that this thread has
     * locked. It skips a slot that another thread keeps locked, because that thread may be waiting for this one.
     *
     * @param targetPageBytes it stops when the data take no more pages than this, so the unit regains only what it has taken
     */
    public void workInsideUnit(long toleratedBytes, long targetPageBytes) {
        for (int rounds = 0; rounds <= heaps.size() && keyspace.memory().pageBytes() > targetPageBytes; rounds++) {
            round = round != null ? round : begin(toleratedBytes);
            while (round != null && keyspace.memory().pageBytes() > targetPageBytes) {
                round.step(VISITS_INSIDE_UNIT, () -> false, true);
            }
        }
    }

    private @Nullable Round begin(long toleratedBytes) {
        // Flushed keys are freed in random order. Their slabs look wasted meanwhile, but become free by themselves.
        if (reclaimer.hasTables()) {
            return null;
        }
        if (requested.get() > 0) {
            return new Round(requested.decrementAndGet(), true);
        }
        for (int heap = 0; heap < heaps.size(); heap++) {
            stuckBytes[heap] = Math.min(stuckBytes[heap], spareBytes(heap));
        }
        if (wastedBytes() <= toleratedBytes) {
            return null;
        }
        int worst = 0;
        for (int heap = 1; heap < heaps.size(); heap++) {
            worst = wastedBytes(heap) > wastedBytes(worst) ? heap : worst;
        }
        return new Round(worst, false);
    }

    /** The evacuation of one heap, and the store that it has reached. */
    private final class Round {

        private final int heap;
        private final boolean isRequested;
        private final Evacuation evacuation;
        private final StoreEvacuation stores;
        /** The included shadow follows the last database. */
        private int database;
        private int slot;

        Round(int heap, boolean isRequested) {
            this.heap = heap;
            this.isRequested = isRequested;
            evacuation = new Evacuation(heaps.get(heap));
            stores = new StoreEvacuation(evacuation, new TreeEvacuation(evacuation, keyspace.memory(), keyspace::hash));
            slot = heap;
        }

        /** Takes a step. Returns false if it did not get a lock. */
        boolean step(long visitsMax, BooleanSupplier outOfTime, boolean insideUnit) {
            if (evacuation.plan()) {
                return true;
            }
            Database current = evacuation.hasClosed() ? database() : null;
            if (current == null) {
                end();
                return true;
            }
            int occupied = current.nextOccupied(slot, false);
            if (occupied == current.slots()) {
                database++;
                enter(0);
            } else if (occupied != slot) {
                enter(occupied);
            } else {
                evacuation.pauseAfter(visitsMax, outOfTime);
                return visit(insideUnit);
            }
            return true;
        }

        /** The current database; null after the last one. */
        private @Nullable Database database() {
            Supplier<Shadow> shadow = included;
            if (database < keyspace.databases()) {
                return keyspace.database(database);
            }
            return database == keyspace.databases() && shadow != null ? shadow.get().database(0) : null;
        }

        /** Goes to the first slot from this one on that uses the heap. */
        private void enter(int from) {
            slot = from + ((heap - from) & (heaps.size() - 1));
            stores.rewind();
        }

        private boolean visit(boolean insideUnit) {
            StripeLock lock = keyspace.lock(slot);
            // A command of this thread that holds the lock may still use its addresses.
            if ((lock.heldByCurrentThread() && !insideUnit) || !lock.tryLockBriefly()) {
                if (insideUnit) {
                    enter(slot + 1);
                }
                return false;
            }
            try {
                lock.settle();
                // asked again, because only the lock keeps the database from being replaced
                Database current = database();
                SlotStore store = current == null ? null : current.storeIfPresent(slot);
                if (store == null || stores.step(store)) {
                    enter(slot + 1);
                }
                return true;
            } finally {
                lock.unlock();
            }
        }

        private void end() {
            if (evacuation.end()) {
                return;
            }
            remainderBytes[heap] = evacuation.remainderBytes();
            stuckBytes[heap] = evacuation.stuckBytes();
            counts.hits.add(evacuation.moves());
            counts.misses.add(evacuation.visits() - evacuation.moves());
            counts.keyHits.add(stores.movedKeys());
            counts.keyMisses.add(stores.keys() - stores.movedKeys());
            round = null;
        }
    }
}
