package io.granary.node.features.following;

import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan.Phase;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.StripeLock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the markers on this node when the plan has ended and all nodes know that. Until then, another node may have to continue, and
 * would start a new copy without them. This class runs its own thread while it has work.
 *
 * <p>The active site of a pair keeps the markers until the pair ends. Their deletion would fill the backlog, from which the other site is
 * about to resume, and the runner still needs its record of the switchover.
 */
public final class MarkerCleaner implements AutoCloseable {

    private static final long PERIOD_MS = 500;
    /** Markers may still arrive with slots from a node that has not deleted them. */
    private static final int QUIET_PASSES = 20;
    private static final int SCAN_BATCH = 1000;
    private static final int CLUSTER = -1;

    private final Keyspace keyspace;
    private final Supplier<@Nullable FollowPlan> plan;
    private final BooleanSupplier known;
    private final Faults faults;
    private @Nullable Supplier<BackgroundCommands> commands;
    private @Nullable Thread thread;
    private boolean closed;
    /** The plan that the current pass has found. Only for the thread of this class. */
    private @Nullable FollowPlan sweptPlan;

    /** @param known whether all reachable nodes know the plan */
    MarkerCleaner(Keyspace keyspace, Supplier<@Nullable FollowPlan> plan, BooleanSupplier known, Faults faults) {
        this.known = known;
        this.faults = faults;
        this.keyspace = keyspace;
        this.plan = plan;
    }

    /** Called when the node has loaded its data. */
    synchronized void start(Supplier<BackgroundCommands> deletions) {
        commands = deletions;
        if (plan.get() != null) {
            planned();
        }
    }

    /** Called when the plan has changed. Thread-safe. */
    synchronized void planned() {
        if (thread == null && commands != null && !closed) {
            Supplier<BackgroundCommands> made = commands;
            thread = faults.threads().start("follow-markers", () -> run(made));
        }
    }

    private void run(Supplier<BackgroundCommands> made) {
        try (BackgroundCommands deletions = made.get()) {
            int quiet = 0;
            while (quiet < QUIET_PASSES || !ends()) {
                FollowPlan current = plan.get();
                try {
                    quiet = current == null || sweep(current, deletions) ? 0 : quiet + 1;
                } catch (HeldLongException _) {
                    // a script is busy; the next pass continues
                }
                Thread.sleep(PERIOD_MS);
            }
        } catch (InterruptedException _) {
            // the node shuts down
        } catch (RuntimeException | Error fault) {
            faults.report("the markers of a followed server", fault);
            forgetThread();
        }
    }

    /** The next plan starts another thread. */
    private synchronized void forgetThread() {
        thread = null;
    }

    private synchronized boolean ends() {
        FollowPlan current = plan.get();
        if (current != null && current.hasEnded()) {
            thread = null;
            return true;
        }
        return false;
    }

    /**
     * Whether the plan of this pass is still current. The lock of a slot is held, so the result stays valid: a later plan may need the
     * keys.
     */
    private boolean isPlanCurrent() {
        return plan.get() == sweptPlan;
    }

    /** Deletes the keys of plans that have ended. Returns whether work remains, which it does until the current plan ends. */
    private boolean sweep(FollowPlan current, BackgroundCommands deletions) throws InterruptedException {
        sweptPlan = current;
        boolean ended = current.hasEnded();
        if (ended && (current.isOfPair() || !known.getAsBoolean())) {
            return false;
        }
        long count = 0;
        for (int server = CLUSTER; server < StandaloneDatabases.SERVERS; server++) {
            int first = FollowedCommand.firstDatabase(server);
            boolean own = !ended && server == current.standaloneServer();
            if (own && current.phase() == Phase.DISCARDING) {
                discard(first, deletions);
            }
            count += own ? 0 : markers(first, deletions);
            int home = keyspace.numbers().homeSlot(first);
            boolean ownHome = !ended && home == FollowPlan.home(current.standaloneServer());
            count += server == CLUSTER || ownHome ? 0 : links(keyspace.storeIfPresent(0, home), deletions);
        }
        return !ended || count > 0;
    }

    /** Deletes the markers in the target that starts at a database. Returns how many are left. */
    private long markers(int first, BackgroundCommands deletions) throws InterruptedException {
        boolean distributed = keyspace.numbers().areDistributed(first);
        int from = keyspace.numbers().homeSlot(first);
        long count = 0;
        for (int slot = from; slot < (distributed ? keyspace.slots() : from + 1); slot++) {
            SlotStore store = keyspace.storeIfPresent(first, slot);
            if (store != null && store.size() > 0 && has(store, ReservedNames.marker(slot), deletions)) {
                count++;
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
        return count;
    }

    /** Deletes a key if the store has it. Returns whether the key remains. */
    private boolean has(SlotStore store, byte[] key, BackgroundCommands deletions) {
        StripeLock lock = keyspace.lock(store.slot());
        lock.lock();
        try {
            if (store.find(key) == SlotStore.NONE) {
                return false;
            }
        } finally {
            lock.unlock();
        }
        return !deletions.inSlot(store.slot(), () -> {
            long record = store.find(key);
            if (record != SlotStore.NONE && isPlanCurrent()) {
                deletions.delete(store, List.of(record));
            }
        });
    }

    /** Deletes the keys of runners in their home slot. Returns how many are left. */
    private long links(@Nullable SlotStore store, BackgroundCommands deletions) {
        if (store == null || store.size() == 0) {
            return 0;
        }
        byte[] marker = ReservedNames.marker(store.slot());
        LongPredicate ofRunner = record -> ReservedKeys.isOfFollowing(store.memory(), store.keyOffset(record), store.keyLength(record))
                && !Arrays.equals(store.key(record), marker);
        long[] count = new long[1];
        long cursor = 0;
        do {
            StripeLock lock = keyspace.lock(store.slot());
            lock.lock();
            try {
                cursor = store.table().scan(cursor, SCAN_BATCH, record -> count[0] += ofRunner.test(record) ? 1 : 0);
            } finally {
                lock.unlock();
            }
        } while (cursor != 0);
        return count[0] > 0 && delete(store, ofRunner, deletions) ? 0 : count[0];
    }

    /** Deletes some keys of a store. Returns false if this node may not do so at the moment, and has such keys. */
    private boolean delete(SlotStore store, LongPredicate wanted, BackgroundCommands deletions) {
        long[] cursor = new long[1];
        boolean ran;
        do {
            ran = deletions.inSlot(store.slot(), () -> {
                List<Long> found = new ArrayList<>();
                cursor[0] = store.table().scan(cursor[0], SCAN_BATCH, record -> {
                    if (wanted.test(record)) {
                        found.add(record);
                    }
                });
                if (!found.isEmpty() && isPlanCurrent()) {
                    deletions.delete(store, found);
                }
            });
        } while (ran && cursor[0] != 0);
        return ran;
    }

    /** Deletes the copy in the target that starts at a database. */
    private void discard(int first, BackgroundCommands deletions) {
        keyspace.numbers().atServer(first).forEach(database -> {
            for (int slot = 0; slot < keyspace.slots(); slot++) {
                SlotStore store = keyspace.storeIfPresent(database, slot);
                if (store != null && store.size() > 0) {
                    delete(store, _ -> true, deletions);
                }
            }
        });
    }

    @Override
    public void close() {
        Thread last;
        synchronized (this) {
            closed = true;
            last = thread;
        }
        if (last != null) {
            last.interrupt();
            NodeThreads.join(last);
        }
    }
}
