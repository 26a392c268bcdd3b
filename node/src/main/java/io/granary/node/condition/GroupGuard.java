package io.granary.node.condition;

import io.granary.node.changes.ImplicitDeletes;
import io.granary.node.changes.UnitLog;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.MemoryGroupList;
import io.granary.node.config.TextSetting;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Eviction;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.slots.keyspace.MemoryGroups;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the memory groups within their limits, and all of them together within {@code maxmemory}.
 *
 * <p>A write pays for its own group: if the group is above its limit, the write first evicts keys of this group, for half a millisecond
 * at most. If {@code maxmemory} is exceeded, it evicts keys of the group that is furthest above its reserve. A write to a group below
 * its reserve always has room, because the unused part of each reserve counts as used. So a full cache delays only its own clients.
 */
public final class GroupGuard {

    /** How long evictions may delay a command. The next one continues them, and so does housekeeping. */
    private static final long SLICE_NANOS = 500_000;

    /** One group gives up at most this much before the next look at which group is the largest. */
    private static final long STEP_BYTES = 256 << 10;

    private final Keyspace keyspace;
    private final MemoryGroups groups;
    private final Clock clock;
    private final BooleanSupplier mayEvict;
    private final LongSupplier dataBytesMax;
    private final BooleanSupplier toleratesBlessed;
    private final TextSetting setting;
    private final ReentrantLock nodeTurn = new ReentrantLock();

    private final IntFunction<GroupEviction> newEviction;

    /** By the number of the group. A number keeps its object when another group gets it. Empty until there are groups. */
    private volatile List<GroupEviction> evictions = List.of();

    private volatile ClusterShare share = ClusterShare.WHOLE;
    private volatile @Nullable IntPredicate slotsOfNode;

    private volatile EvictionPolicy policyOfNode = EvictionPolicy.NOEVICTION;

    /** The sum of all reserves on this node. */
    private volatile long reservedBytes;

    /**
     * Creates the guard of a node.
     *
     * @param mayEvict whether this node may evict keys at the moment
     * @param dataBytesMax how many bytes all keys may take because of {@code maxmemory}; the highest number if there is no limit
     * @param toleratesBlessed whether blessed keys may exceed this number by as much as now
     */
    GroupGuard(
            Keyspace keyspace, Clock clock, RandomGenerator random, BooleanSupplier mayEvict, LongSupplier dataBytesMax,
            BooleanSupplier toleratesBlessed, UnitLog log, Configuration configuration) {
        this.keyspace = keyspace;
        this.groups = keyspace.groups();
        this.clock = clock;
        this.mayEvict = mayEvict;
        this.dataBytesMax = dataBytesMax;
        this.toleratesBlessed = toleratesBlessed;
        BooleanSetting lazily = configuration.flag("lazyfree-lazy-eviction");
        newEviction = number -> new GroupEviction(
                Eviction.ofGroup(keyspace, number, mayEvict, () -> !isOverLimit(number) && toleratesBlessed.getAsBoolean()), random,
                new ImplicitDeletes(log, lazily));
        setting = configuration.text("memory-group");
    }

    /** Takes over the groups of the configuration. */
    void define(EvictionPolicy ofNode, int samples, int decayMinutes) throws BadValueException {
        List<MemoryGroup> defined = MemoryGroupList.of(setting.raw());
        if (evictions.isEmpty() && !defined.isEmpty()) {
            evictions = IntStream.range(0, MemoryGroups.NUMBERS).mapToObj(newEviction).toList();
        }
        try {
            groups.define(defined);
        } catch (IllegalStateException tooEarly) {
            throw new BadValueException("Try again in a moment: " + tooEarly.getMessage());
        }
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = groups.withNumber(number);
            if (group != null) {
                evictions.get(number).configure(group.name(), group.policy(ofNode), samples, decayMinutes);
            }
        }
        policyOfNode = ofNode;
        sumUpReserves();
    }

    private void sumUpReserves() {
        reservedBytes = groups.defined().stream().mapToLong(this::reserveBytes).sum();
    }

    /** Sets the function that tells whether a slot belongs to this node, or to its primary. Only a node in a cluster has one. */
    public void slots(IntPredicate ofNode) {
        slotsOfNode = ofNode;
    }

    /**
     * Counts the slots again, because they decide which part of the limits of the whole cluster this node has. A slot that has just
     * moved away counts until its keys are deleted. Otherwise the node would evict other keys to make room for them.
     */
    void countSlots() {
        IntPredicate ofNode = slotsOfNode;
        if (ofNode == null || groups.defined().stream().noneMatch(MemoryGroup::clusterWide)) {
            return;
        }
        int count = 0;
        for (int slot = 0; slot < keyspace.slots(); slot++) {
            count += ofNode.test(slot) || keyspace.sizeOfSlot(slot) > 0 ? 1 : 0;
        }
        if (count != share.slots()) {
            share = new ClusterShare(count, keyspace.numbers().countAtServer(0));
            sumUpReserves();
        }
    }

    /** Whether there are groups. */
    public boolean active() {
        return groups.active();
    }

    /** The policy for the keys of a database whose names match no pattern but {@code *}. */
    public EvictionPolicy policy(int database) {
        return groups.policy(database, MemorySegment.NULL, 0, 0, policyOfNode);
    }

    /** Whether any group has a limit. */
    boolean limited() {
        return groups.defined().stream().anyMatch(group -> group.limitBytes() > 0);
    }

    /** The limit of a group on this node in bytes; 0 for no limit. */
    private long limitBytes(MemoryGroup group) {
        return group.limitBytes() == 0 ? 0 : Math.max(1, share.of(group, group.limitBytes()));
    }

    private long reserveBytes(MemoryGroup group) {
        return share.of(group, group.reserveBytes());
    }

    /** All groups in their order, and the default group at the end. There are none if no group is defined. */
    public List<GroupFigures> figures() {
        List<GroupFigures> figures = new ArrayList<>();
        for (MemoryGroup group : groups.defined()) {
            if (!group.name().equals(MemoryGroup.DEFAULT)) {
                add(groups.numberOf(group), figures);
            }
        }
        if (groups.active()) {
            add(MemoryGroups.DEFAULT, figures);
        }
        return figures;
    }

    private void add(int number, List<GroupFigures> figures) {
        MemoryGroup group = groups.withNumber(number);
        // CONFIG SET may have removed the group meanwhile.
        if (group != null) {
            figures.add(new GroupFigures(group.name(), groups.keys(number), groups.bytes(number), limitBytes(group),
                    reserveBytes(group), group.clusterWide(), group.policy(policyOfNode), groups.evicted(number),
                    evictions.get(number).refused()));
        }
    }

    /** Whether some keys still count for the group that they belonged to before the groups changed. */
    public boolean isRegrouping() {
        return groups.active() && keyspace.isRegrouping();
    }

    /** Counts evicted keys and refused writes from 0 on again: CONFIG RESETSTAT. */
    public void resetCounts() {
        groups.resetEvicted();
        evictions.forEach(GroupEviction::resetRefused);
    }

    // ---- limits ----

    private boolean isOverLimit(int number) {
        MemoryGroup group = groups.withNumber(number);
        return group != null && group.limitBytes() > 0 && groups.bytes(number) > limitBytes(group);
    }

    /** The bytes of a group above its reserve. */
    private long excess(int number) {
        MemoryGroup group = groups.withNumber(number);
        return group == null ? 0 : groups.bytes(number) - reserveBytes(group);
    }

    /** Whether all keys, with the unused parts of all reserves, take more than {@code maxmemory} allows. */
    private boolean isNodeFull() {
        long most = dataBytesMax.getAsLong();
        if (most == Long.MAX_VALUE) {
            return false;
        }
        long used = keyspace.usedMemory();
        return used + reservedBytes > most && used + unusedReserves() > most;
    }

    /** As {@link MemoryGuard#wouldEvict}. */
    boolean wouldEvict(int database, MemorySegment key, long bytes) {
        int number = groups.of(database, key, 0, (int) key.byteSize());
        MemoryGroup group = groups.withNumber(number);
        if (group != null && group.limitBytes() > 0 && groups.bytes(number) + bytes > limitBytes(group) && evicts(group)) {
            return true;
        }
        // the bytes that a reserve has left are counted already
        long further = Math.clamp(excess(number) + bytes, 0, bytes);
        return keyspace.usedMemory() + unusedReserves() + further > dataBytesMax.getAsLong()
                && (policyOfNode != EvictionPolicy.NOEVICTION || groups.defined().stream().anyMatch(this::evicts));
    }

    private boolean evicts(MemoryGroup group) {
        return group.policy(policyOfNode) != EvictionPolicy.NOEVICTION;
    }

    long unusedReserves() {
        long sum = 0;
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = groups.withNumber(number);
            if (group != null && group.reserveBytes() > 0) {
                sum += Math.max(0, -excess(number));
            }
        }
        return sum;
    }

    /** Reports the groups that refuse writes because of their own limits. Writes to other groups go on. */
    void report(ProblemReport report) {
        for (MemoryGroup group : groups.defined()) {
            int number = groups.numberOf(group);
            if (isOverLimit(number) && evictions.get(number).isExhausted()) {
                report.add(Problem.of(ProblemCode.GROUP_FULL, Effect.AT_RISK, "refuses writes to the memory group " + group.name()
                        + ", because it is full (" + HumanBytes.of(limitBytes(group)) + ")").fact("group", group.name()));
            }
        }
    }

    /** Whether no group above its reserve has a key that may be evicted. */
    boolean isExhausted() {
        return IntStream.range(MemoryGroups.DEFAULT, MemoryGroups.NUMBERS)
                .allMatch(number -> excess(number) <= 0 || evictions.get(number).isExhausted())
                && !(toleratesBlessed.getAsBoolean() && leftOnlyBlessed());
    }

    /** Whether {@link #refusal} would allow a write without an eviction. The caller may hold locks. */
    public boolean hasRoom(long written) {
        for (long left = written; left != 0; left &= left - 1) {
            if (isOverLimit(Long.numberOfTrailingZeros(left))) {
                return false;
            }
        }
        return !isNodeFull();
    }

    // ---- evictions ----

    /**
     * Makes room for a write if its groups or the node are full. No lock of a slot is held.
     *
     * @param written the numbers of the groups with keys that the write may change, as bits
     * @return the error for the write, or null if it may run
     */
    public @Nullable CommandException refusal(long written, long nowMs) {
        if (!mayEvict.getAsBoolean()) {
            return null;
        }
        boolean aboveReserve = written == 0;
        for (long left = written; left != 0; left &= left - 1) {
            int number = Long.numberOfTrailingZeros(left);
            if (isOverLimit(number) && !evict(number, nowMs)) {
                return evictions.get(number).full();
            }
            aboveReserve |= excess(number) >= 0;
        }
        return aboveReserve && !roomLeft(nowMs) ? Errors.OUT_OF_MEMORY : null;
    }

    /** Counts a write that gets the error of {@link #refusal}. A script may get this error, too, and then not write at all. */
    public void countRefused(CommandException error) {
        evictions.stream().filter(each -> each.full() == error).forEach(GroupEviction::countRefused);
    }

    /** Whether the node has room for more data, or evictions are about to make it. Evicts keys for a moment if needed. */
    boolean roomLeft(long nowMs) {
        return !isNodeFull() || !mayEvict.getAsBoolean() || evictForNode(nowMs)
                || toleratesBlessed.getAsBoolean() && leftOnlyBlessed();
    }

    /** Whether blessed keys were left in a group that {@link #evictForNode} has searched in vain. */
    private boolean leftOnlyBlessed() {
        return IntStream.range(MemoryGroups.DEFAULT, MemoryGroups.NUMBERS)
                .anyMatch(number -> excess(number) > 0 && evictions.get(number).leftOnlyBlessed());
    }

    /** Evicts keys for a moment if any limit is exceeded. Returns whether there is more to evict. */
    boolean evict(long nowMs) {
        boolean more = false;
        if (mayEvict.getAsBoolean()) {
            for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
                more |= isOverLimit(number) && evict(number, nowMs) && isOverLimit(number);
            }
            more |= isNodeFull() && evictForNode(nowMs) && isNodeFull();
        }
        return more;
    }

    /** Evicts keys of a group that is over its limit. Returns false if no key may be evicted. */
    private boolean evict(int number, long nowMs) {
        return evictions.get(number).makeRoom(() -> isOverLimit(number), nowMs, deadline());
    }

    /** Evicts keys of the groups that are furthest above their reserve. Returns false if no key may be evicted. */
    private boolean evictForNode(long nowMs) {
        nodeTurn.lock();
        try {
            BooleanSupplier outOfTime = deadline();
            long exhausted = 0;
            while (isNodeFull() && !outOfTime.getAsBoolean()) {
                int number = largest(exhausted);
                if (number == 0) {
                    return false;
                }
                long enough = groups.bytes(number) - Math.min(STEP_BYTES, excess(number));
                if (!evictions.get(number).makeRoom(
                        () -> isNodeFull() && groups.bytes(number) > enough, nowMs, outOfTime)) {
                    exhausted |= 1L << number;
                }
            }
            return true;
        } finally {
            nodeTurn.unlock();
        }
    }

    /** The group that is furthest above its reserve; 0 if there is none. */
    private int largest(long exhausted) {
        int largest = 0;
        long most = 0;
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            long excess = (exhausted >>> number & 1) == 0 ? excess(number) : 0;
            if (excess > most) {
                most = excess;
                largest = number;
            }
        }
        return largest;
    }

    private BooleanSupplier deadline() {
        long end = clock.nanos() + SLICE_NANOS;
        return () -> clock.nanos() - end >= 0;
    }
}
