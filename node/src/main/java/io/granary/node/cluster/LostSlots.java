package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.changes.ImplicitDeletes;
import io.granary.node.changes.UnitLog;
import io.granary.node.condition.OwnChanges;
import io.granary.node.config.BooleanSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.replay.SlotTrim;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Deletes the keys of slots that another node has won. Commands run meanwhile, so each slot is checked again under its lock. The
 * keys stay if this node owns the slot again or moves it key by key. While writes are paused, the deletion waits.
 */
public final class LostSlots implements AutoCloseable {

    private static final int TOLD_UNDER_ONE_LOCK = 64;
    private static final long POLL_NANOS = 20_000_000;

    private final Keyspace keyspace;
    private final Supplier<ClusterView> view;
    private final UnitLog units;
    private final ImplicitDeletes removals;
    private final OwnChanges changes;
    private final UnfinishedDeletions unfinished;
    private final LongSupplier offset;
    private final LongPredicate durable;
    private final SavedDeletions saved;
    /** Whether the worker has yet to run {@link SavedDeletions#check}. */
    private final AtomicBoolean checking = new AtomicBoolean();
    private final NodeLog log;
    private final ExecutorService worker;
    private final LongAdder deleted = new LongAdder();
    private volatile boolean closed;
    /** Guarded by this, as the next field. */
    private boolean loaded;
    /** The slots that were lost while the data was loading. A deletion at that time would miss the keys that are loaded later. */
    private SlotSet lostEarly = SlotSet.EMPTY;

    /**
     * @param units the log in which replicas read the deletions
     * @param lazily whether replicas get UNLINK instead of DEL
     * @param offset the end of the replication log
     * @param durable whether the log is on disk up to an offset, or need not be there. If not, it will be soon
     * @param files see {@link SavedDeletions}
     */
    LostSlots(
            Keyspace keyspace, Supplier<ClusterView> view, UnitLog units, OwnChanges changes, BooleanSetting lazily,
            UnfinishedDeletions unfinished, LongSupplier offset, LongPredicate durable, Supplier<BooleanSupplier> files, NodeLog log,
            NodeThreads threads) {
        this.keyspace = keyspace;
        this.view = view;
        this.units = units;
        this.changes = changes;
        this.unfinished = unfinished;
        this.offset = offset;
        this.durable = durable;
        worker = threads.vital().serial("lost-slots");
        this.saved = new SavedDeletions(keyspace, unfinished, files);
        this.removals = new ImplicitDeletes(units, lazily);
        this.log = log;
    }

    /** How many keys were deleted since the start. */
    public long deleted() {
        return deleted.sum();
    }

    /**
     * Starts to delete the keys of slots that the gossip machine has found lost, and returns at once. The machine may have found
     * that a while ago. So keys stay if this node has become a replica since, or if a slot migration is moving the slot.
     */
    synchronized void drop(int[] slots) {
        SlotSet lost = SlotSet.of(slots);
        if (!loaded) {
            lostEarly = lostEarly.plus(lost);
        } else if (!lost.isEmpty()) {
            unfinished.add(lost);
            delete(lost);
        }
    }

    private void delete(SlotSet slots) {
        worker.execute(() -> {
            drop(slots.toArray(), this::isStillLost, unfinished::save);
            units.wake();
            finish(slots);
        });
    }

    private void finish(SlotSet slots) {
        awaitDisk();
        if (closed) {
            unfinished.save();
        } else {
            unfinished.remove(slots);
            saved.check();
        }
    }

    /** Forgets the moved slots whose keys are in no data file any more. Returns at once. Called once a second. */
    synchronized void tick() {
        if (loaded && !closed && !unfinished.moved().isEmpty() && checking.compareAndSet(false, true)) {
            worker.execute(() -> {
                checking.set(false);
                saved.check();
            });
        }
    }

    private boolean isStillLost(int slot) {
        ClusterView now = view.get();
        return !now.myself().is(NodeFlag.REPLICA) && !keyspace.hidden().contains(slot) && !unfinished.isExpected(slot)
                && !now.handOvers().kept().contains(slot);
    }

    /**
     * Waits until the append-only file has the deletions, because a restart would bring the keys back until then. A node without this
     * file does not wait for its next snapshot: {@link SavedDeletions} does that for the slots that have moved.
     */
    private void awaitDisk() {
        long end = offset.getAsLong();
        while (!closed && !changes.ofPrimary() && !durable.test(end)) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /**
     * Begins the deletions that the last process has not completed, and those of slots that were lost since the start. Called once, when
     * the data is loaded. The deletions wait until the cluster has confirmed that this node still is a primary: if a replica has replaced
     * it, they would be changes that no other node has.
     */
    synchronized void resume() {
        loaded = true;
        unfinished.add(lostEarly.plus(unfinished.movedAndNotImported()));
        SlotSet due = unfinished.due();
        if (!due.isEmpty()) {
            worker.execute(() -> {
                while (!closed && !view.get().ok()) {
                    LockSupport.parkNanos(POLL_NANOS);
                }
            });
            delete(due);
        }
    }

    /** Stops, even in the middle of a slot. When this method returns, the worker thread no longer uses the data. */
    @Override
    public void close() {
        synchronized (this) {
            // the node may have saved just before its end
            tick();
            closed = true;
        }
        changes.close();
        worker.close();
    }

    /**
     * Deletes the keys of the slots, unless this node becomes a replica meanwhile, or a hand-over may still need them. The caller may then
     * forget the slots: if a restart brings the keys back, they are deleted again. Not for an event loop.
     */
    public void dropNow(int[] slots) {
        SlotSet filled = SlotSet.of(slots).filter(slot -> keyspace.sizeOfSlot(slot) > 0 && !isWanted(slot) && mayDropNow(slot));
        if (!filled.isEmpty()) {
            unfinished.add(filled);
            unfinished.save();
        }
        drop(slots, this::mayDropNow, () -> { });
        synchronized (this) {
            if (!closed && !filled.isEmpty()) {
                worker.execute(() -> finish(filled));
            }
        }
    }

    private boolean mayDropNow(int slot) {
        return !changes.ofPrimary() && !view.get().handOvers().kept().contains(slot);
    }

    private boolean isWanted(int slot) {
        ClusterView now = view.get();
        return now.isMine(slot) || now.importingFrom(slot) != null || now.migratingTo(slot) != null;
    }

    /**
     * @param lost asked with the slot's lock held
     * @param onMore called without a lock when a slot has more keys than one step deletes
     */
    private void drop(int[] slots, IntPredicate lost, Runnable onMore) {
        long keys = 0;
        for (int slot : slots) {
            Removal removal = new Removal(slot, lost);
            while (!closed && changes.await()) {
                try {
                    if (!removal.step()) {
                        break;
                    }
                } finally {
                    changes.end();
                }
                onMore.run();
            }
            keys += removal.removed;
        }
        deleted.add(keys);
        if (keys > 0) {
            log.notice("Deleted " + keys + " keys of " + slots.length + " slots that another node owns now");
        }
    }

    /** The deletion of one slot's keys, in steps that each hold the slot's lock for a moment. */
    private final class Removal {

        private final int slot;
        private final IntPredicate lost;
        private final List<Long> records = new ArrayList<>();
        private long removed;
        private boolean announced;
        /** Where the scan goes on. If each step began at 0, it would pass the buckets that the earlier ones have emptied. */
        private long cursor;

        Removal(int slot, IntPredicate lost) {
            this.slot = slot;
            this.lost = lost;
        }

        /** Deletes some keys. Returns whether there may be more. */
        boolean step() {
            StripeLock lock = keyspace.lock(slot);
            lock.lock();
            try {
                if (isWanted(slot) || !lost.test(slot)) {
                    return false;
                }
                for (SlotStore store : keyspace.stores(slot)) {
                    if (store.size() > 0) {
                        announce();
                        removed += units.active() || keyspace.events().wanted() ? dropAndTell(store) : store.clear();
                        return keyspace.sizeOfSlot(slot) > 0;
                    }
                }
                return false;
            } finally {
                lock.unlock();
            }
        }

        /** Without this hint, a cluster that follows this one would delete the keys until it learns of the new owner. */
        private void announce() {
            if (announced || !units.active()) {
                return;
            }
            announced = true;
            try (Effects hint = new Effects()) {
                units.require(FeatureLevel.V0_7_0, false);
                SlotTrim.announceLoss(slot, hint);
                units.append(hint);
            } catch (CommandException _) {
                // a replica runs Redis or Valkey
            }
        }

        /** Replicas or subscribers need to know each deleted key, so this deletes only some. */
        private int dropAndTell(SlotStore store) {
            records.clear();
            cursor = store.table().scan(cursor, TOLD_UNDER_ONE_LOCK, records::add);
            for (long record : records) {
                synchronized (removals) {
                    removals.visit(store, record);
                }
                store.changed(store.memory(), store.keyOffset(record), store.keyLength(record), null);
                store.remove(record, keyspace.hash(store.memory(), store.keyOffset(record), store.keyLength(record)));
            }
            return records.size();
        }
    }
}
