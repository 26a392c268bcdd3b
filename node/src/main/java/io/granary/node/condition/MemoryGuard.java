package io.granary.node.condition;

import io.granary.node.changes.UnitLog;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The limits for the data: {@code maxmemory} and the {@link DataCeiling}. Each thread that adds data enforces them with a
 * {@link KeyRemover}, which evicts keys as the policy says, or refuses the write. Without {@code maxmemory}, the ceiling evicts nothing.
 *
 * <p>As in Redis, the buffers of clients count towards {@code maxmemory}, unless the node has {@code memory-limit} or a cgroup limit.
 *
 * <p>As in Redis 8.12, blessed keys may take more: if the policy finds no other keys, writes go on until the memory is a quarter above
 * {@code maxmemory}.
 *
 * <p>A standby evicts nothing, and the active site may fill the same limit to its last byte. So a standby may exceed the limit by as much,
 * and by the memory of its markers.
 */
public final class MemoryGuard implements AutoCloseable {

    /** The memory of a node without data, at least. As in Redis, a limit of a few bytes allows no writes. */
    private static final long BYTES_MIN = 1024;

    /** The part of {@code maxmemory} by which blessed keys may exceed it. */
    private static final long BLESSED_DIVISOR = 4;

    /** The memory that a standby needs for a marker in each slot, with the tables of the slots. */
    private static final long MARKER_BYTES = 4 << 20;

    /** The part of {@code maxmemory} that {@link #request} leaves to the writes of clients. */
    private static final long SPARE_DIVISOR = 32;

    /** The part of {@code maxmemory} that the next write may need. */
    private static final long NEARLY_FULL_DIVISOR = 100;

    /** The steps with which a review frees more flushed keys than the writes since the last one have added. */
    private static final int FREEING_STEPS = 4;
    /** The part of the limit for values that were just written, and are not compressed yet. */
    private static final long OPEN_DIVISOR = 128;
    private static final long OPEN_BYTES_MAX = 8 << 20;
    /** The part of {@code maxmemory} by which a conversion of values may exceed it on the replica of a full primary. */
    private static final long REPLICA_DIVISOR = 32;

    /** A write that must cause no eviction leaves free so many bytes, and this part of the limit, for tables and new clients. */
    private static final long MARGIN_BYTES = 32 << 10;
    private static final long MARGIN_DIVISOR = 256;
    /** It also leaves memory for the next dictionary, which counts as data before it has saved any. */
    private static final long DICTIONARY_BYTES = 256 << 10;
    /** A higher {@code maxmemory} helps only if the ceiling is this part above it. */
    private static final long RAISE_DIVISOR = 10;

    private final MemoryBudget budget;
    private final DataCeiling ceiling;
    private final DataHold hold;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final GroupEviction eviction = new GroupEviction();
    private final Function<RandomGenerator, KeyRemover> removers;
    /** For housekeeping and the other work of the node itself. The holder of {@link #ownTurn} uses it. */
    private final KeyRemover own;
    private final ReentrantLock ownTurn = new ReentrantLock();
    private final AtomicInteger version = new AtomicInteger();
    private final LongSetting limit;
    private final long limitMax;
    private final ChoiceSetting policy;
    private final LongSetting samples;
    private final LongSetting decayMinutes;
    private final BooleanSetting ignoredByReplicas;
    private final BooleanSetting importMode;
    private final GroupGuard groups;
    private volatile long openBytesMax;
    private volatile boolean countsPlainBytes;
    private volatile LongSupplier clientBytes = () -> 0;
    private volatile Runnable afterEvictions = () -> { };

    /** @param limitMax the highest {@code maxmemory} that there is room for, in bytes */
    public MemoryGuard(
            Keyspace keyspace, long limitMax, Clock clock, RandomGenerator random, NodeCondition condition, UnitLog log,
            Configuration configuration) {
        this.keyspace = keyspace;
        this.condition = condition;
        budget = condition.budget();
        ceiling = new DataCeiling(budget);
        hold = new DataHold(budget, clock);
        limit = configuration.number("maxmemory");
        this.limitMax = limitMax;
        policy = configuration.choice("maxmemory-policy");
        samples = configuration.number("maxmemory-samples");
        decayMinutes = configuration.number("lfu-decay-time");
        ignoredByReplicas = configuration.flag("replica-ignore-maxmemory");
        groups = new GroupGuard(keyspace, this::dataBytesMax, this::toleratesBlessed, configuration);
        removers = its -> new KeyRemover(this, keyspace, condition, clock, its, log, configuration);
        own = removers.apply(random);
        importMode = configuration.flag("import-mode");
        List.of(importMode, policy, samples, decayMinutes, limit).forEach(setting -> setting.onChange(this::configure));
        configuration.number("memory-limit").onChange(this::followBudget);
        configuration.text("memory-group").onChange(this::configure);
        try {
            configure();
        } catch (BadValueException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private void configure() throws BadValueException {
        EvictionPolicy evicts = importMode.value() ? EvictionPolicy.NOEVICTION : policy();
        eviction.configure(evicts, samples.intValue(), decayMinutes.intValue(), effectiveLimit());
        groups.define(evicts, samples.intValue(), decayMinutes.intValue(), effectiveLimit());
        ceiling.evicts(limit.value() > 0 && evicts != EvictionPolicy.NOEVICTION);
        tellWriters();
        version.incrementAndGet();
    }

    private void followBudget() {
        // in this order, so that the size is not that of a load which has just ended
        boolean applies = !condition.loading() && !condition.replica();
        ceiling.follow(takenBytes(), limit.value(), applies);
        hold.follow(takenBytes());
        tellWriters();
    }

    private synchronized void tellWriters() {
        long most = limit.value() > 0 ? effectiveLimit() : budget.limit().bytes();
        long open = most == 0 ? OPEN_BYTES_MAX : Math.min(OPEN_BYTES_MAX, most / OPEN_DIVISOR);
        if (open != openBytesMax) {
            openBytesMax = open;
            keyspace.compression().openBytesMax(open);
        }
        boolean limited = limit.value() > 0 || groups.limited() || ceiling.isNear();
        // each command reads the condition, so only a change is written
        if (limited != condition.memoryLimited()) {
            condition.memoryLimited(limited);
        }
    }

    /** Follows the budget. Housekeeping calls this, and so does each event loop after some writes. No lock is held. */
    public void review() {
        if (!budget.isLimited() && ceiling.bytes() == Long.MAX_VALUE) {
            return;
        }
        if (budget.recount().stops(MemoryConsumer.SPARE)) {
            for (int i = 0; i < FREEING_STEPS && keyspace.freeFlushed(); i++) {
                // housekeeping alone frees more slowly than clients write
            }
        }
        followBudget();
    }

    /**
     * Called after a start or a full sync. A load sizes each hash table for the average slot, so the tables can be larger than those of the
     * original. A full cache shrinks them instead of evicting keys.
     */
    public void afterLoad() {
        if (exceedsMaxmemory() && !evictsNothing()) {
            keyspace.trimTables(this::exceedsMaxmemory);
        }
    }

    /** Changes with each limit and policy. */
    public int version() {
        return version.get();
    }

    /** Creates the remover of an event loop, which has to close it. */
    public KeyRemover newRemover(RandomGenerator random) {
        return removers.apply(random);
    }

    /** The eviction of a node without memory groups. */
    GroupEviction eviction() {
        return eviction;
    }

    /** The limits of the memory groups. */
    public GroupGuard groups() {
        return groups;
    }

    /** The policy that is in force. */
    public EvictionPolicy policy() {
        for (EvictionPolicy each : EvictionPolicy.values()) {
            if (each.text().equals(policy.value())) {
                return each;
            }
        }
        throw new IllegalStateException("no eviction policy: " + policy.value());
    }

    /** Sets the counter of the client buffers that count towards {@code maxmemory}. */
    public void countClients(LongSupplier bytes) {
        clientBytes = bytes;
    }

    /** Sets what a thread does after it has evicted keys for a command. */
    public void afterEvictions(Runnable work) {
        afterEvictions = work;
    }

    void afterRemovals() {
        afterEvictions.run();
    }

    /** Adapts the limits of memory groups to the slots of this node. Called regularly. */
    public void followSlots() {
        groups.countSlots();
    }

    /**
     * How many bytes a write may add before it exceeds a limit; negative if one is exceeded. Takes no lock.
     *
     * @param written the numbers of the groups with keys that the write may change, as bits
     */
    public long freeBytes(long written) {
        long free = ceiling.isClosed() ? -1 : freeBelow(hold.bytes());
        for (long left = written; left != 0; left &= left - 1) {
            free = Math.min(free, groups.freeBytes(Long.numberOfTrailingZeros(left)));
        }
        return free;
    }

    /** As the method above, for the limit of the node at which it evicts keys. */
    long freeBytes() {
        return limit.value() == 0 ? Long.MAX_VALUE : freeBelow(hold.bytes());
    }

    /** The free bytes below {@code maxmemory} and the ceiling. */
    private long freeBelowBoth() {
        return freeBelow(Long.MAX_VALUE);
    }

    private long freeBelow(long furtherLimit) {
        long most = Math.min(Math.min(maxmemoryBytes(), ceiling.bytes()), furtherLimit);
        return most == Long.MAX_VALUE ? most : most - takenBytes();
    }

    /** Whether the node evicts keys without a write. The ceiling is no reason for this: an index may still grow after a start. */
    boolean exceedsMaxmemory() {
        return countsPlainBytes ? freeBytes() < 0
                : limit.value() > 0 && keyspace.usedMemory() + groups.unusedReserves() > maxmemoryBytes();
    }

    /** The unused parts of reserves count as used. */
    private long takenBytes() {
        return keyspace.usedMemory() + groups.unusedReserves() + expansionBytes();
    }

    /** The memory that compressed values may take without a check: as open values, or all of them after compression was turned off. */
    private long expansionBytes() {
        Compression compression = keyspace.compression();
        if (!compression.isOn()) {
            return compression.isWalking() ? compression.savedBytes() : 0;
        }
        if (countsPlainBytes) {
            return compression.savedBytes() + openBytesMax;
        }
        long unused = compression.unusedOpenBytes();
        // a full node that turns compression on has to save this memory first
        return compression.isWalking() ? Math.min(unused, compression.savedBytes()) : unused;
    }

    /** While this is on, a cache evicts keys until the others would fit without compression. */
    public void countPlainBytes(boolean on) {
        countsPlainBytes = on;
    }

    /** By how many bytes the stored data may grow; negative above the limit, and nearly the highest number without one. */
    public long headroomBytes() {
        return headroomBelow(maxmemoryBytes());
    }

    /** By how much the data would exceed the limit if they grew by so many bytes; 0 if they fit. A copy of a full node fits. */
    public long missingBytes(long growthBytes) {
        long tolerated = condition.isInactiveSite() ? effectiveLimit() / REPLICA_DIVISOR + MARKER_BYTES
                : condition.replica() ? effectiveLimit() / REPLICA_DIVISOR : 0;
        return Math.max(0, growthBytes - headroomBelow(limit.value() == 0 ? Long.MAX_VALUE : maxmemoryBytes() + tolerated));
    }

    private long headroomBelow(long maxmemory) {
        return Math.min(maxmemory, ceilingBytes()) - keyspace.usedMemory() - groups.unusedReserves();
    }

    /** A replica has no ceiling, and a new primary gets it only with the next review. This is the ceiling that they would have. */
    private long ceilingBytes() {
        long known = ceiling.bytes();
        return known == Long.MAX_VALUE ? budget.sizing().dataBytesMax() : known;
    }

    /** The figure for operators and tools. A replica reports what it could take as a primary. */
    public Headroom headroom() {
        long maxmemory = maxmemoryBytes();
        long ceilingBytes = ceilingBytes();
        if (Math.min(maxmemory, ceilingBytes) == Long.MAX_VALUE) {
            return Headroom.UNLIMITED;
        }
        boolean closed = ceiling.staysClosed();
        Headroom.Limit lowest = maxmemory <= ceilingBytes && !limit.isAuto() && !closed ? Headroom.Limit.MAXMEMORY
                : budget.limit().isAssigned() ? Headroom.Limit.MEMORY_LIMIT : Headroom.Limit.MACHINE;
        return new Headroom(closed ? 0 : Math.max(0, Math.min(maxmemory, ceilingBytes) - takenBytes()), lowest);
    }

    /** The step that gives the node more headroom, as a sentence without its full stop. */
    public String advice() {
        String step = headroom().limit() != Headroom.Limit.MAXMEMORY ? "Give the node more memory"
                : ceilingBytes() - effectiveLimit() < effectiveLimit() / RAISE_DIVISOR ? "Give the node more memory and a higher maxmemory"
                : "Raise maxmemory";
        return step + ", delete keys, or move slots to other primaries";
    }

    /**
     * The error for a write that would bring the node or a memory group too close to a limit at which keys are evicted; null if it fits.
     * A write that frees memory needs no margin. Takes no lock.
     *
     * @param written the numbers of the groups with keys that the write may change, as bits
     * @param builtBytes what the write has allocated so far. It counts for the node, but not yet for the groups
     */
    public @Nullable CommandException refusalWithoutEviction(long written, long bytes, long builtBytes) {
        boolean aboveReserve = written == 0;
        for (long left = written; left != 0; left &= left - 1) {
            int number = Long.numberOfTrailingZeros(left);
            if (groups.freeBytes(number) < withMargin(bytes + builtBytes, groups.limitBytes(number))) {
                return groups.eviction(number).full();
            }
            aboveReserve |= groups.aboveReserve(number) + bytes + builtBytes >= 0;
        }
        long dictionaryBytes = bytes > 0 && keyspace.compression().isOn() ? DICTIONARY_BYTES : 0;
        return aboveReserve && freeBytes() < withMargin(bytes, effectiveLimit()) + dictionaryBytes ? full() : null;
    }

    private static long withMargin(long bytes, long limitBytes) {
        return bytes <= 0 ? bytes : bytes + MARGIN_BYTES + limitBytes / MARGIN_DIVISOR;
    }

    /** Whether the policies allow evictions, here or on the primary, and the latest one has found keys. */
    public boolean canEvict() {
        return evictableBytes() > 0 && !(groups.active() ? groups.isExhausted() : eviction.isExhausted());
    }

    /** The error for a write for which no eviction makes room. It names the lower limit. */
    CommandException full() {
        return ceiling.bytes() < maxmemoryBytes() ? DataCeiling.REACHED : Errors.OUT_OF_MEMORY;
    }

    /** Whether writes are refused, whatever the policy says. */
    boolean refusesWithoutEviction() {
        return ceiling.staysClosed() || (limit.value() == 0 && freeBelowBoth() < 0);
    }

    /** Whether writes should wait, because the node is full and its buffers are about to give way. */
    public boolean stallsWrites() {
        return ceiling.stallsWrites();
    }

    /** As {@link KeyRemover#refusal}, for data that the node adds by itself. From any thread. */
    public @Nullable CommandException refusal() {
        // no event loop reviews the budget after such writes, and a standby may go on until the node is full
        budget.recount();
        if (!ceiling.isClosed() && (freeBelowBoth() >= 0 || toleratesCopy())) {
            return null;
        }
        ownTurn.lock();
        try {
            return own.refusal(0);
        } finally {
            ownTurn.unlock();
        }
    }

    /** Whether this node has the keys of another site, and exceeds the limit by no more than it may for them. */
    private boolean toleratesCopy() {
        return condition.paired() && keyspace.hasCopy()
                && keyspace.usedMemory() - dataBytesMax() <= effectiveLimit() / BLESSED_DIVISOR + MARKER_BYTES;
    }

    /**
     * Decides whether the dataset may grow by so many bytes. They fit now if they leave some memory for the writes of clients, and later if
     * this node is a cache that can hold them in the place of other keys.
     */
    public Grant request(long bytes) {
        if (bytes <= freeBelowBoth() - lowerLimit() / SPARE_DIVISOR && !ceiling.staysClosed()) {
            return Grant.NOW;
        }
        return isCache() && bytes < lowerLimit() ? Grant.LATER : Grant.NEVER;
    }

    /** Whether this node is a cache above its limit that may not evict at the moment. */
    public boolean postponesEviction() {
        return !mayEvict() && isCache() && freeBelowBoth() < 0;
    }

    /** The lower of {@code maxmemory} and the ceiling; the highest number if there is neither. */
    private long lowerLimit() {
        return Math.min(limit.value() == 0 ? Long.MAX_VALUE : effectiveLimit(), ceiling.bytes());
    }

    /** Whether a new key that takes so many bytes would exceed a limit at which this node evicts keys. Takes no lock. */
    public boolean wouldEvict(int database, MemorySegment key, long bytes) {
        return groups.active() ? groups.wouldEvict(database, key, bytes)
                : keyspace.usedMemory() + bytes > dataBytesMax() && !evictsNothing();
    }

    /** Lets housekeeping remove keys. Returns the result of the work, or true while another thread removes keys for the node. */
    public boolean tryRemoving(Predicate<KeyRemover> work) {
        if (!ownTurn.tryLock()) {
            return true;
        }
        try {
            return work.test(own);
        } finally {
            ownTurn.unlock();
        }
    }

    // ---- for claims ----

    /** Whether this node evicts keys when it is full. */
    public boolean isCache() {
        return !(condition.replica() && ignoredByReplicas.value()) && evictableBytes() > 0;
    }

    /** An upper bound of the bytes of the keys that may be evicted. */
    long evictableBytes() {
        if (limit.value() == 0 || importMode.value()) {
            return 0;
        }
        return groups.active() ? groups.evictableBytes() : evictsNothing() ? 0 : keyspace.usedMemory();
    }

    /** Lets writes evict as much as they add, for a while: see {@link DataHold}. */
    void holdData() {
        hold.renew(takenBytes());
    }

    /** Raises the {@link DataHold} if memory has become unused since the last review, so that a write evicts no key in vain. */
    void reviewHold() {
        if (hold.bytes() != Long.MAX_VALUE) {
            budget.recount();
            hold.follow(takenBytes());
        }
    }

    /** Ends the {@link DataHold}, because no key is left to evict. Returns whether only the hold was exceeded. */
    boolean endHold() {
        return hold.end() && freeBytes() >= 0;
    }

    /** Evicts keys for a moment, up to so many bytes. Returns false if no key may be evicted. */
    boolean evict(long bytes, LongPredicate spared) {
        boolean found = tryRemoving(remover -> remover.evict(bytes, spared));
        holdData();
        return found;
    }

    /** Reports the limits at which this primary refuses writes, or is about to. A cache that evicts keys has no problem. */
    public void report(ProblemReport report) {
        if (condition.replica()) {
            return;
        }
        groups.report(report);
        long most = lowerLimit();
        if (most == Long.MAX_VALUE) {
            return;
        }
        long free = freeBelowBoth();
        boolean refuses = refusesWithoutEviction()
                || (free < 0 && !toleratesCopy() && (groups.active() ? groups.isExhausted() : evictsNothing() || isExhausted()));
        if (refuses || (free < most / NEARLY_FULL_DIVISOR && !groups.active() && evictsNothing())) {
            String state = refuses ? "refuses writes, because its memory is full"
                    : "will soon refuse writes, because its memory is nearly full";
            String size = most == effectiveLimit() && !ceiling.isClosed() ? HumanBytes.of(most)
                    : (budget.limit().isAssigned() ? "memory-limit " : "the machine's ") + HumanBytes.of(budget.limit().bytes());
            report.addForOwnSlots(Problem.of(ProblemCode.MEMORY_FULL, refuses ? Effect.NO_WRITES : Effect.AT_RISK,
                    state + " (" + size + ")").fact("maxmemory", most).fact("used-bytes", most - free).advising(advice()));
        }
    }

    private boolean evictsNothing() {
        return limit.value() == 0 || importMode.value() || policy() == EvictionPolicy.NOEVICTION
                || (policy().onlyVolatile()
                        && IntStream.range(0, keyspace.databases()).allMatch(database -> keyspace.expiring(database) == 0));
    }

    private boolean isExhausted() {
        return eviction.isExhausted() && !(eviction.leftOnlyBlessed() && toleratesBlessed());
    }

    /** Whether the memory is so little above the limit that this is allowed for blessed keys. */
    boolean toleratesBlessed() {
        return keyspace.usedMemory() - dataBytesMax() <= effectiveLimit() / BLESSED_DIVISOR;
    }

    /** How many bytes the data may take before the node evicts keys; the highest number without {@code maxmemory}. */
    private long dataBytesMax() {
        return limit.value() == 0 ? Long.MAX_VALUE : Math.min(maxmemoryBytes(), ceiling.bytes());
    }

    /** The part of {@code maxmemory} that is left for the data; the highest number if it is not set. */
    private long maxmemoryBytes() {
        long most = effectiveLimit();
        return most == 0 ? Long.MAX_VALUE
                : most - (budget.limit().isAssigned() ? 0 : clientBytes.getAsLong()) - BYTES_MIN;
    }

    /**
     * The limit in bytes, 0 for none. A node that was started with a lower {@code maxmemory} may have too little room for a
     * higher one, so the limit is never more than that room.
     */
    long effectiveLimit() {
        return Math.min(limit.value(), limitMax);
    }

    /**
     * Whether this node may evict keys. It may not while writes are paused or a script is busy. A replica with
     * {@code replica-ignore-maxmemory} may not either: its primary evicts the keys. In {@code import-mode} the policy is noeviction (see
     * {@link #configure}), so that the node refuses writes instead. While it loads data, neither its files nor its replicas would
     * learn of an eviction.
     */
    boolean mayEvict() {
        return !condition.paused() && !condition.scriptsBusy() && !condition.loading()
                && !(condition.replica() && ignoredByReplicas.value());
    }

    @Override
    public void close() {
        own.close();
    }
}
