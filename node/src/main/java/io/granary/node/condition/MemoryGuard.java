package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.changes.ImplicitDeletes;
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
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.slots.keyspace.Eviction;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Keeps the data and the buffers of clients below {@code maxmemory}. It evicts keys as the policy says, or refuses commands
 * that would add data.
 *
 * <p>As in Redis 8.12, blessed keys may take more: if the policy finds no other keys, writes go on until the memory is a quarter above
 * {@code maxmemory}.
 */
public final class MemoryGuard {

    /**
     * How old the sum of all client buffers may be, in milliseconds. There may be thousands of clients, so the sum is not
     * computed for each command.
     */
    private static final long SAMPLE_MS = 10;

    /** How long evictions may delay a command. The next command continues them, and so does housekeeping. */
    private static final long SLICE_NANOS = 500_000;

    /** The memory of a node without data, at least. As in Redis, a limit of a few bytes allows no writes. */
    private static final long BYTES_MIN = 1024;

    /** The part of {@code maxmemory} by which blessed keys may exceed it. */
    private static final long BLESSED_DIVISOR = 4;

    /** The part of {@code maxmemory} that {@link #hasRoomFor} leaves to the writes of clients. */
    private static final long SPARE_DIVISOR = 32;

    /** The part of {@code maxmemory} that the next write may need. */
    private static final long NEARLY_FULL_DIVISOR = 100;

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Clock clock;
    private final Eviction eviction;
    private final RandomGenerator random;
    private final ImplicitDeletes removals;
    private final LongSetting limit;
    private final long limitMax;
    private final ChoiceSetting policy;
    private final LongSetting samples;
    private final LongSetting decayMinutes;
    private final BooleanSetting ignoredByReplicas;
    private final BooleanSetting importMode;
    private final GroupGuard groups;
    private volatile LongSupplier clients = () -> 0;
    private volatile Runnable afterEvictions = () -> { };
    private volatile long clientBytes;
    /** Whether the last eviction has ended because it found no key. */
    private volatile boolean exhausted;
    @GuardedBy("this")
    private long sampledMs;

    /** @param limitMax the highest {@code maxmemory} that there is room for, in bytes */
    public MemoryGuard(
            Keyspace keyspace, long limitMax, Clock clock, RandomGenerator random, NodeCondition condition, UnitLog log,
            Configuration configuration) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.clock = clock;
        this.eviction = new Eviction(keyspace, this::mayEvict, this::toleratesBlessed);
        this.random = random;
        removals = new ImplicitDeletes(log, configuration.flag("lazyfree-lazy-eviction"));
        limit = configuration.number("maxmemory");
        this.limitMax = limitMax;
        policy = configuration.choice("maxmemory-policy");
        samples = configuration.number("maxmemory-samples");
        decayMinutes = configuration.number("lfu-decay-time");
        ignoredByReplicas = configuration.flag("replica-ignore-maxmemory");
        groups = new GroupGuard(keyspace, clock, random, this::mayEvict, this::dataBytesMax, this::toleratesBlessed, log, configuration);
        importMode = configuration.flag("import-mode");
        List.of(importMode, policy, samples, decayMinutes, limit).forEach(setting -> setting.onChange(this::configure));
        configuration.text("memory-group").onChange(this::configure);
        try {
            configure();
        } catch (BadValueException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Applies the settings. This must not take the monitor: an evicting thread holds it and may wait for locks that a
     * transaction with CONFIG SET holds.
     */
    private void configure() throws BadValueException {
        EvictionPolicy evicts = importMode.value() ? EvictionPolicy.NOEVICTION : policy();
        eviction.configure(evicts, samples.intValue(), decayMinutes.intValue());
        groups.define(evicts, samples.intValue(), decayMinutes.intValue());
        condition.memoryLimited(limit.value() > 0 || groups.limited());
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

    /** Sets the function that adds up the buffers of clients. As in Redis, they count towards the limit. */
    public void countClients(LongSupplier bytes) {
        clients = bytes;
    }

    /** Sets what a thread does after it has evicted keys for a command. */
    public void afterEvictions(Runnable work) {
        afterEvictions = work;
    }

    /** Adds up the buffers of all clients again. Called regularly, because it is too expensive for each command. */
    public void sampleClients() {
        clientBytes = limit.value() == 0 ? 0 : clients.getAsLong();
    }

    /** Adapts the limits of memory groups to the slots of this node. Called regularly. */
    public void followSlots() {
        groups.countSlots();
    }

    /**
     * Whether the node is below its limit, or evictions are about to bring it there. Evicts keys for a moment if needed. No
     * lock of a slot is held.
     */
    public boolean roomLeft(long nowMs) {
        if (groups.active()) {
            return groups.roomLeft(nowMs);
        }
        if (!exceeded()) {
            return true;
        }
        boolean room = makeRoom(nowMs) || eviction.leftOnlyBlessed() && toleratesBlessed();
        afterEvictions.run();
        return room;
    }

    /** Whether a node without memory groups is below its limit. This method neither evicts nor waits, so the caller may hold locks. */
    public boolean hasRoom() {
        return !exceeded();
    }

    /** Whether so many further bytes fit without an eviction, and leave some room for the writes of clients. */
    public boolean hasRoomFor(long bytes) {
        long most = effectiveLimit();
        return most == 0 || keyspace.usedMemory() + groups.unusedReserves() + bytes <= dataBytesMax() - most / SPARE_DIVISOR;
    }

    /** Whether a new key that takes so many bytes would exceed a limit at which this node evicts keys. Takes no lock. */
    public boolean wouldEvict(int database, MemorySegment key, long bytes) {
        return groups.active() ? groups.wouldEvict(database, key, bytes) : keyspace.usedMemory() + bytes > dataBytesMax() && !evictsNothing();
    }

    private boolean makeRoom(long nowMs) {
        synchronized (this) {
            if (nowMs - sampledMs >= SAMPLE_MS || nowMs < sampledMs) {
                // The sum may still include clients that have left meanwhile. They must cause no eviction.
                sampledMs = nowMs;
                sampleClients();
            }
            long most = dataBytesMax();
            long end = clock.nanos() + SLICE_NANOS;
            boolean room = eviction.makeRoom(most, nowMs, random, () -> clock.nanos() - end >= 0, removals);
            exhausted = !room;
            return room;
        }
    }

    /** Evicts keys for a moment if the limit is exceeded; returns whether there is more to evict. */
    public boolean evict(long nowMs) {
        return groups.active() ? groups.evict(nowMs) : exceeded() && makeRoom(nowMs) && exceeded();
    }

    /** Reports the limits at which this primary refuses writes, or is about to. A cache that evicts keys has no problem. */
    public void report(ProblemReport report) {
        if (condition.replica()) {
            return;
        }
        groups.report(report);
        long most = effectiveLimit();
        if (most == 0) {
            return;
        }
        long free = dataBytesMax() - keyspace.usedMemory() - (groups.active() ? groups.unusedReserves() : 0);
        boolean refuses = free < 0 && (groups.active() ? groups.isExhausted() : evictsNothing() || isExhausted());
        if (refuses || free < most / NEARLY_FULL_DIVISOR && !groups.active() && evictsNothing()) {
            String state = refuses ? "refuses writes, because its memory is full" : "will soon refuse writes, because its memory is nearly full";
            report.addForOwnSlots(Problem.of(ProblemCode.MEMORY_FULL, refuses ? Effect.NO_WRITES : Effect.AT_RISK,
                    state + " (" + HumanBytes.of(most) + ")").fact("maxmemory", most).fact("used-bytes", most - free));
        }
    }

    private boolean evictsNothing() {
        return importMode.value() || policy() == EvictionPolicy.NOEVICTION
                || policy().onlyVolatile() && IntStream.range(0, keyspace.databases()).allMatch(database -> keyspace.expiring(database) == 0);
    }

    private boolean isExhausted() {
        return exhausted && !(eviction.leftOnlyBlessed() && toleratesBlessed());
    }

    private boolean exceeded() {
        return keyspace.usedMemory() > dataBytesMax() && mayEvict();
    }

    /** Whether the memory is so little above the limit that this is allowed for blessed keys. */
    private boolean toleratesBlessed() {
        return keyspace.usedMemory() - dataBytesMax() <= effectiveLimit() / BLESSED_DIVISOR;
    }

    /** How many bytes the data may take beside the buffers of clients; the highest number if there is no limit. */
    private long dataBytesMax() {
        long most = effectiveLimit();
        return most == 0 ? Long.MAX_VALUE : most - clientBytes - BYTES_MIN;
    }

    /**
     * The limit in bytes, 0 for none. A node that was started with a lower {@code maxmemory} may have too little room for a
     * higher one, so the limit is never more than that room.
     */
    private long effectiveLimit() {
        return Math.min(limit.value(), limitMax);
    }

    /**
     * Whether this node may evict keys. It may not while writes are paused or a script is busy. A replica with
     * {@code replica-ignore-maxmemory} may not either: its primary evicts the keys. In {@code import-mode} the policy is noeviction (see
     * {@link #configure}), so that the node refuses writes instead.
     */
    private boolean mayEvict() {
        return !condition.paused() && !condition.scriptsBusy() && !(condition.replica() && ignoredByReplicas.value());
    }
}
