package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.KeyRemover;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.SlotStore;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Lets an event loop remove as much data as its clients add. Commands that add nothing remove nothing.
 *
 * <p><b>Limits.</b> All event loops write the counters of the used memory, so to read them is expensive. The first write of a batch reads
 * them, and takes a small credit from the free bytes. Each write then subtracts what its slot has grown, and the counters are read again
 * only when the credit is spent. So one event loop keeps a limit as exactly as Redis, and each further one may exceed it by its credit.
 *
 * <p><b>Expiry.</b> After some time with writes, the event loop samples keys. While many have expired, it removes them for up to twice the
 * time that the writes have taken.
 *
 * <p>No client counts as running during a removal. Otherwise a client that tracks the key would be taken for the author of the change.
 */
final class LoopMemory implements AutoCloseable {

    private static final long CREDIT_BYTES_MAX = 16 << 10;
    private static final long SPENT = -1;

    /** The time of writes between two searches for expired keys: usually, and while many have expired. */
    private static final long INTERVAL_NANOS = 2_000_000;
    private static final long BACKLOG_INTERVAL_NANOS = 250_000;

    /** The longest search. It is reached only after a batch that has taken at least half as long. */
    private static final long SEARCH_NANOS_MAX = 40_000_000;

    /** The event loop reviews the budget of the node after so many batches with writes, or after {@link #INTERVAL_NANOS} of them. */
    private static final int BATCHES_PER_REVIEW = 64;

    private final DispatchServices services;
    private final NodeCondition condition;
    private final MemoryGuard guard;
    private final KeyRemover remover;
    private final WrittenGroups writtenGroups;

    /** Whether a command of the current batch may have added data, and to which memory groups, as bits. */
    private boolean added;
    private long written;

    private long creditBytes = SPENT;

    /** The store of the latest write, and its size before; null if the credit has been charged for that write. */
    private @Nullable SlotStore store;
    private long storeBytes;

    /** The {@link MemoryGuard#version} at the end of the last batch. */
    private int version;

    private long unreviewedNanos;
    private long writingNanos;
    private boolean backlog;
    /** Whether the latest {@link #refusal} was decided without the remover. */
    private boolean withoutRemoval;

    LoopMemory(DispatchServices services, RandomGenerator random) {
        this.services = services;
        condition = services.condition();
        guard = services.memory();
        remover = guard.newRemover(random);
        writtenGroups = new WrittenGroups(services.keyspace(), services.table());
        version = guard.version();
    }

    /** Whether a unit that may add data can run without a removal. The caller may hold locks. */
    boolean hasFreeMemory(Caller caller, Unit unit) {
        added = true;
        if (!condition.memoryLimited()) {
            return true;
        }
        long groups = written | groupsOf(caller, unit);
        if (isSpent() || groups != written || version != guard.version()) {
            written = groups;
            creditBytes = Math.min(guard.freeBytes(groups), CREDIT_BYTES_MAX);
            if (creditBytes < 0) {
                return false;
            }
        }
        SlotStore only = unit.locksItsSlot() && unit.command().hasOneKey()
                ? services.keyspace().storeIfPresent(caller.database(), unit.slot()) : null;
        if (only == null) {
            creditBytes = SPENT;
        } else {
            store = only;
            storeBytes = only.bytes();
        }
        return true;
    }

    /** Charges the credit for the latest write. */
    private boolean isSpent() {
        if (store != null) {
            creditBytes -= Math.max(0, store.bytes() - storeBytes);
            store = null;
        }
        return creditBytes < 0;
    }

    private long groupsOf(Caller caller, Unit unit) {
        return guard.groups().active() ? writtenGroups.of(caller, unit) : 0;
    }

    /** Frees memory for a unit that may add data. Returns its error if that fails. No lock is held. */
    @Nullable CommandException refusal(ClientSession session, Unit unit) {
        long groups = groupsOf(session, unit);
        CommandException full = session.noKeyEviction() ? guard.refusalWithoutEviction(groups, expectedBytes(session, unit), 0) : null;
        withoutRemoval = full != null;
        if (full != null) {
            return full;
        }
        added = true;
        written |= groups;
        creditBytes = SPENT;
        session.running(false);
        try {
            return remover.refusal(groups);
        } finally {
            session.running(true);
        }
    }

    /** What a unit is expected to add to the data. RESTORE checks the real size of its value itself. */
    private static long expectedBytes(ClientSession session, Unit unit) {
        if (unit.isTransaction()) {
            return session.transaction().bytes();
        }
        return unit.command().name().startsWith("RESTORE") ? 0 : unit.request().extent();
    }

    /** Whether the unit of the latest {@link #refusal} has to wait, whatever the result was. */
    boolean isStalled() {
        return !withoutRemoval && remover.isStalled();
    }

    /** Removes keys after a batch that has taken so long, so that the next request finds the node within its limits. No lock is held. */
    void afterBatch(ClientSession session, long nanos) {
        if ((added || version != guard.version()) && !condition.halted()) {
            session.running(false);
            try {
                review(nanos);
                keepLimits();
                expire(added ? nanos : 0);
            } catch (RuntimeException | Error fault) {
                services.faults().fatal("expiry or eviction", fault);
            }
            added = false;
            written = 0;
            creditBytes = SPENT;
        }
    }

    private void review(long nanos) {
        unreviewedNanos += Math.max(nanos, INTERVAL_NANOS / BATCHES_PER_REVIEW);
        if (unreviewedNanos >= INTERVAL_NANOS) {
            unreviewedNanos = 0;
            guard.review();
        }
    }

    private void keepLimits() {
        boolean spent = isSpent();
        if (version != guard.version()) {
            version = guard.version();
            remover.enforceLimits();
        } else if (spent && condition.memoryLimited()) {
            remover.refusal(written);
        }
    }

    private void expire(long nanos) {
        writingNanos += nanos;
        if (writingNanos >= (backlog ? BACKLOG_INTERVAL_NANOS : INTERVAL_NANOS)) {
            writingNanos = 0;
            backlog = remover.expire(Math.clamp(2 * nanos, 2 * BACKLOG_INTERVAL_NANOS, SEARCH_NANOS_MAX));
        }
    }

    @Override
    public void close() {
        remover.close();
    }
}
