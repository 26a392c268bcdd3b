package io.granary.node.condition;

import io.granary.modules.DataTypes;
import io.granary.node.changes.BatchedDeletes;
import io.granary.node.changes.FieldRemovals;
import io.granary.node.changes.UnitBatch;
import io.granary.node.changes.UnitLog;
import io.granary.node.config.Configuration;
import io.granary.node.system.Clock;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Eviction;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.ExpiryProgress;
import io.granary.slots.keyspace.ExpirySearch;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.MemoryGroups;
import io.granary.slots.types.ExpiredElements;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Expires and evicts keys for one thread. Each event loop has its own, so the node removes keys as fast as its event loops add them. The
 * caller holds no lock of a slot.
 *
 * <p>At a limit of {@link MemoryGuard} or {@link GroupGuard}, the remover first looks for expired keys and elements. It evicts living keys
 * only if few have expired, and it searches thoroughly before it refuses a write.
 */
public final class KeyRemover implements AutoCloseable {

    /** How long removals may delay a command. The next write continues them, and so does housekeeping. */
    private static final long SLICE_NANOS = 500_000;

    /** One group gives up at most this much before the next check of which group is the largest. */
    private static final long STEP_BYTES = 256 << 10;

    /** The time between two thorough searches for expired keys. It is longer while evictions make room and the searches do not. */
    private static final long SEARCH_PAUSE_MS = 50;
    private static final long LONG_SEARCH_PAUSE_MS = 1000;

    /** The part of a limit by which writes may exceed it while expired keys are being removed, and while busy slots have the keys. */
    private static final long UNFINISHED_DIVISOR = 4;
    private static final long BLOCKED_DIVISOR = 16;

    private static final int DELETES_PER_APPEND = 32;

    private final MemoryGuard guard;
    private final GroupGuard groups;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final UnitLog log;
    private final Clock clock;
    private final RandomGenerator random;
    private final UnitBatch deletes = new UnitBatch(DELETES_PER_APPEND);
    private final BatchedDeletes evicted;
    private final ExpirySearch expiredKeys;
    private final ExpiredElements expiredElements;

    /** By the number of the group; {@code maxmemory} has {@link MemoryGroups#ANY}. Created at the first use. */
    private final @Nullable Limit[] limits = new Limit[MemoryGroups.NUMBERS];
    private final BooleanSupplier outOfTime = this::isOutOfTime;
    private long endNanos;
    private long nowMs;
    private boolean stalled;
    /** While {@link #evict} runs: the size that the data have to reach, and the keys that must stay. */
    private long targetBytes;
    private @Nullable LongPredicate spared;

    KeyRemover(
            MemoryGuard guard, Keyspace keyspace, NodeCondition condition, Clock clock, RandomGenerator random, UnitLog log,
            Configuration configuration) {
        this.guard = guard;
        this.groups = guard.groups();
        this.keyspace = keyspace;
        this.condition = condition;
        this.log = log;
        this.clock = clock;
        this.random = random;
        evicted = new BatchedDeletes(log, configuration.flag("lazyfree-lazy-eviction"), deletes);
        expiredKeys = new ExpirySearch(keyspace, condition::removesExpired, configuration.number("active-expire-effort")::intValue, random,
                new BatchedDeletes(log, configuration.flag("lazyfree-lazy-expire"), deletes));
        expiredElements = new ExpiredElements(DataTypes.KINDS, keyspace, condition::removesExpired, new FieldRemovals(log));
    }

    /**
     * Makes room for a write if its groups or the node are full.
     *
     * @param written the numbers of the groups with keys that the write may change, as bits
     * @return the error for the write; null if there is room, or if removals are about to make it
     */
    public @Nullable CommandException refusal(long written) {
        stalled = false;
        guard.reviewHold();
        if (guard.freeBytes(written) >= 0) {
            return null;
        }
        CommandException refusal = refusalAfterRemovals(written);
        if (refusal == null || stalled) {
            return refusal;
        }
        // values that were left uncompressed to save CPU time are no reason to refuse a write
        begin(SLICE_NANOS);
        boolean more = keyspace.compression().closeReopened(() -> guard.freeBytes(written) >= 0 || isOutOfTime());
        boolean fits = more && guard.freeBytes(written) >= 0;
        stalled = more && !fits;
        return fits ? null : refusal;
    }

    private @Nullable CommandException refusalAfterRemovals(long written) {
        stalled = guard.stallsWrites();
        if (stalled || guard.refusesWithoutEviction()) {
            if (guard.freeBytes() < 0 && guard.mayEvict()) {
                // the write still has to wait, because only compaction turns evicted keys into free pages
                begin(SLICE_NANOS);
                limit(MemoryGroups.ANY).makeRoom();
            }
            return DataCeiling.REACHED;
        }
        if (!guard.mayEvict()) {
            return null;
        }
        begin(SLICE_NANOS);
        boolean aboveReserve = written == 0;
        for (long left = written; left != 0; left &= left - 1) {
            int number = Long.numberOfTrailingZeros(left);
            if (groups.freeBytes(number) < 0 && !limit(number).makeRoom()) {
                return groups.eviction(number).full();
            }
            aboveReserve |= groups.aboveReserve(number) >= 0;
        }
        return aboveReserve && guard.freeBytes() < 0 && !limit(MemoryGroups.ANY).makeRoom() && !guard.endHold() ? guard.full() : null;
    }

    /**
     * Whether the write of the latest {@link #refusal} should wait: it is far above a limit and busy slots have the keys to remove, or
     * buffers are about to give way.
     */
    public boolean isStalled() {
        return stalled;
    }

    /** Removes keys for a moment if any limit is exceeded. Returns whether there is more to remove. */
    public boolean enforceLimits() {
        boolean more = false;
        for (int number = groups.active() ? MemoryGroups.NUMBERS - 1 : MemoryGroups.ANY; number >= MemoryGroups.ANY; number--) {
            if ((number == MemoryGroups.ANY ? guard.exceedsMaxmemory() : freeBytes(number) < 0) && guard.mayEvict()) {
                begin(SLICE_NANOS);
                Limit limit = limit(number);
                more |= limit.makeRoom() && !limit.onlyBlessed && freeBytes(number) < 0;
            }
        }
        return more;
    }

    /** Removes keys for a moment, up to so many bytes, although no limit is exceeded. Returns false if no key may be removed. */
    boolean evict(long bytes, LongPredicate sparedKeys) {
        targetBytes = keyspace.usedMemory() - bytes;
        spared = sparedKeys;
        try {
            begin(SLICE_NANOS);
            Limit limit = limit(MemoryGroups.ANY);
            return limit.makeRoom() && !limit.onlyBlessed;
        } finally {
            spared = null;
            log.wake();
        }
    }

    /** Removes expired keys and elements for at most about this time. Returns whether many are left. */
    public boolean expire(long nanos) {
        begin(nanos);
        return search(MemoryGroups.ANY, false, outOfTime) != ExpiryProgress.DONE;
    }

    private ExpiryProgress search(int group, boolean thorough, BooleanSupplier enough) {
        if (!condition.expiresActively() || !condition.removesExpired() || condition.scriptsBusy()) {
            return ExpiryProgress.DONE;
        }
        return expiredKeys.run(group, thorough, nowMs, enough).and(expiredElements.search(group, thorough, nowMs, enough));
    }

    private void begin(long nanos) {
        nowMs = clock.unixMs();
        endNanos = clock.nanos() + nanos;
    }

    private boolean isOutOfTime() {
        return clock.nanos() - endNanos >= 0;
    }

    private long freeBytes(int number) {
        if (number != MemoryGroups.ANY) {
            return groups.freeBytes(number);
        }
        return spared == null ? guard.freeBytes() : targetBytes - keyspace.usedMemory();
    }

    private Limit limit(int number) {
        Limit limit = limits[number];
        if (limit == null) {
            limit = new Limit(number);
            limits[number] = limit;
        }
        return limit;
    }

    @Override
    public void close() {
        deletes.close();
    }

    /** The work of this thread at the limit of one memory group, or at {@code maxmemory}. */
    private final class Limit {

        private final int number;
        private final GroupEviction shared;
        private final LongSupplier excess;
        private final BooleanSupplier enough;
        private Eviction eviction;

        /** When a search has last found few expired keys. No further key expires in the same millisecond. */
        private long searchedMs;

        /** When a search was last thorough, and whether it has made room. */
        private long thoroughMs;
        private boolean thoroughHelped;

        /** Whether the latest eviction has found only blessed keys. */
        private boolean onlyBlessed;

        /** Whether busy slots have stopped the latest search for expired keys, and the latest eviction. */
        private boolean searchBlocked;
        private boolean evictionBlocked;

        Limit(int number) {
            this.number = number;
            shared = number == MemoryGroups.ANY ? guard.eviction() : groups.eviction(number);
            excess = () -> -freeBytes(number);
            enough = () -> isOutOfTime() || freeBytes(number) >= shared.settings().spareBytes();
            eviction = newEviction();
        }

        private Eviction newEviction() {
            return new Eviction(keyspace, number, shared.settings(), this::mayEvict, this::toleratesBlessed);
        }

        /** A running eviction ends when CONFIG SET replaces its policy, because the new one may protect the keys. */
        private boolean mayEvict() {
            return guard.mayEvict() && eviction.settings() == shared.settings() && (number != MemoryGroups.ANY || !groups.active());
        }

        /** Blessed keys may exceed {@code maxmemory}, but not the limit of their group. */
        private boolean toleratesBlessed() {
            return groups.freeBytes(number) >= 0 && guard.toleratesBlessed();
        }

        /** Returns false if the limit is exceeded and no key may be removed. */
        boolean makeRoom() {
            onlyBlessed = false;
            searchBlocked = false;
            evictionBlocked = false;
            boolean room = (nowMs != searchedMs && removeExpired(false))
                    || searchThoroughly(thoroughHelped ? SEARCH_PAUSE_MS : LONG_SEARCH_PAUSE_MS)
                    || (number == MemoryGroups.ANY && groups.active() ? evictFromLargest() : evict(excess))
                    || searchThoroughly(thoroughHelped ? 0 : SEARCH_PAUSE_MS);
            stalled |= (room ? evictionBlocked : searchBlocked) && excess.getAsLong() > limitBytes() / BLOCKED_DIVISOR;
            guard.afterRemovals();
            return room || (onlyBlessed && toleratesBlessed());
        }

        /** As {@link #removeExpired}, if the last thorough search is at least so long ago. */
        private boolean searchThoroughly(long pauseMs) {
            if (Math.abs(nowMs - thoroughMs) < pauseMs) {
                return false;
            }
            thoroughMs = nowMs;
            thoroughHelped = removeExpired(true);
            return thoroughHelped;
        }

        /** Returns whether expired keys have made room, or are about to. */
        private boolean removeExpired(boolean thorough) {
            ExpiryProgress progress = search(number, thorough, enough);
            searchedMs = progress == ExpiryProgress.DONE ? nowMs : 0;
            searchBlocked = progress == ExpiryProgress.BLOCKED;
            return switch (progress) {
                case DONE -> excess.getAsLong() <= 0;
                case BLOCKED -> excess.getAsLong() <= limitBytes() / BLOCKED_DIVISOR;
                case UNFINISHED -> shared.settings().policy() != EvictionPolicy.NOEVICTION
                        || excess.getAsLong() <= limitBytes() / UNFINISHED_DIVISOR;
            };
        }

        private long limitBytes() {
            return number == MemoryGroups.ANY ? guard.effectiveLimit() : groups.limitBytes(number);
        }

        private boolean evict(LongSupplier bytes) {
            if (eviction.settings() != shared.settings()) {
                eviction = newEviction();
            }
            eviction.spare(spared);
            boolean room = eviction.makeRoom(bytes, nowMs, random, outOfTime, evicted);
            onlyBlessed = !room && eviction.leftOnlyBlessed();
            evictionBlocked = eviction.isBlocked();
            if (spared == null) {
                shared.ended(!room, onlyBlessed);
            }
            return room;
        }

        /** Evicts keys of the groups that are furthest above their reserve. Returns false if no key may be evicted. */
        private boolean evictFromLargest() {
            long exhausted = 0;
            boolean blessed = false;
            while (excess.getAsLong() > 0) {
                int largest = groups.largest(exhausted);
                if (largest == 0) {
                    onlyBlessed = blessed;
                    return false;
                }
                long kept = Math.max(0, groups.aboveReserve(largest) - STEP_BYTES);
                LongSupplier step = () -> Math.min(excess.getAsLong(), groups.aboveReserve(largest) - kept);
                if (!limit(largest).evict(step)) {
                    exhausted |= 1L << largest;
                    blessed |= limit(largest).onlyBlessed;
                } else if (isOutOfTime() || step.getAsLong() > 0) {
                    evictionBlocked = limit(largest).evictionBlocked;
                    break;
                }
            }
            return true;
        }
    }
}
