package io.granary.node.condition;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.config.MemoryGroupList;
import io.granary.node.config.TextSetting;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.HumanBytes;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.slots.keyspace.MemoryGroups;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The limits and reserves of the memory groups on this node. A {@link KeyRemover} enforces them.
 *
 * <p>A write pays for its own group: if the group is above its limit, the write first evicts keys of this group, for half a millisecond
 * at most. If {@code maxmemory} is exceeded, it evicts keys of the group that is furthest above its reserve. A write to a group below
 * its reserve always has room, because the unused part of each reserve counts as used. So a full cache delays only its own clients.
 */
public final class GroupGuard {

    private final Keyspace keyspace;
    private final MemoryGroups groups;
    private final LongSupplier dataBytesMax;
    private final BooleanSupplier toleratesBlessed;
    private final TextSetting setting;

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
     * @param dataBytesMax how many bytes all keys may take because of {@code maxmemory}; the highest number if there is no limit
     * @param toleratesBlessed whether blessed keys may exceed this number by as much as now
     */
    GroupGuard(Keyspace keyspace, LongSupplier dataBytesMax, BooleanSupplier toleratesBlessed, Configuration configuration) {
        this.keyspace = keyspace;
        this.groups = keyspace.groups();
        this.dataBytesMax = dataBytesMax;
        this.toleratesBlessed = toleratesBlessed;
        setting = configuration.text("memory-group");
    }

    /** Takes over the groups of the configuration. */
    void define(EvictionPolicy ofNode, int samples, int decayMinutes, long nodeLimitBytes) throws BadValueException {
        List<MemoryGroup> defined = MemoryGroupList.of(setting.raw());
        if (evictions.isEmpty() && !defined.isEmpty()) {
            evictions = IntStream.range(0, MemoryGroups.NUMBERS).mapToObj(_ -> new GroupEviction()).toList();
        }
        try {
            groups.define(defined);
        } catch (IllegalStateException tooEarly) {
            throw new BadValueException("Try again in a moment: " + tooEarly.getMessage());
        }
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = groups.withNumber(number);
            if (group != null) {
                evictions.get(number).name(group.name());
                evictions.get(number).configure(
                        group.policy(ofNode), samples, decayMinutes, group.limitBytes() > 0 ? limitBytes(group) : nodeLimitBytes);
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
        return figures(_ -> true);
    }

    /** As {@link #figures()}, for some of the groups. */
    public List<GroupFigures> figures(Predicate<MemoryGroup> wanted) {
        List<GroupFigures> figures = new ArrayList<>();
        for (MemoryGroup group : groups.defined()) {
            if (!group.name().equals(MemoryGroup.DEFAULT)) {
                add(groups.numberOf(group), wanted, figures);
            }
        }
        if (groups.active()) {
            add(MemoryGroups.DEFAULT, wanted, figures);
        }
        return figures;
    }

    private void add(int number, Predicate<MemoryGroup> wanted, List<GroupFigures> figures) {
        MemoryGroup group = groups.withNumber(number);
        // CONFIG SET may have removed the group meanwhile.
        if (group != null && wanted.test(group)) {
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

    /** As {@link #limitBytes(MemoryGroup)}, by the number of the group. */
    long limitBytes(int number) {
        MemoryGroup group = groups.withNumber(number);
        return group == null ? 0 : limitBytes(group);
    }

    /** How many bytes a group is below its limit; negative above it, and the highest number without a limit. */
    long freeBytes(int number) {
        long limit = limitBytes(number);
        return limit == 0 ? Long.MAX_VALUE : limit - groups.bytes(number);
    }

    /** The bytes of a group above its reserve. */
    long aboveReserve(int number) {
        MemoryGroup group = groups.withNumber(number);
        return group == null ? 0 : groups.bytes(number) - reserveBytes(group);
    }

    /** As {@link MemoryGuard#wouldEvict}. */
    boolean wouldEvict(int database, MemorySegment key, long bytes) {
        int number = groups.of(database, key, 0, (int) key.byteSize());
        MemoryGroup group = groups.withNumber(number);
        if (group != null && group.limitBytes() > 0 && groups.bytes(number) + bytes > limitBytes(group) && evicts(group)) {
            return true;
        }
        // the bytes that a reserve has left are counted already
        long further = Math.clamp(aboveReserve(number) + bytes, 0, bytes);
        return keyspace.usedMemory() + unusedReserves() + further > dataBytesMax.getAsLong()
                && (policyOfNode != EvictionPolicy.NOEVICTION || groups.defined().stream().anyMatch(this::evicts));
    }

    private boolean evicts(MemoryGroup group) {
        return group.policy(policyOfNode) != EvictionPolicy.NOEVICTION;
    }

    /** The bytes of the groups with an eviction policy, beyond their reserves. */
    long evictableBytes() {
        long sum = 0;
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = groups.withNumber(number);
            sum += group != null && evicts(group) ? Math.max(0, aboveReserve(number)) : 0;
        }
        return sum;
    }

    long unusedReserves() {
        if (reservedBytes == 0) {
            return 0;
        }
        long sum = 0;
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = groups.withNumber(number);
            if (group != null && group.reserveBytes() > 0) {
                sum += Math.max(0, -aboveReserve(number));
            }
        }
        return sum;
    }

    /** Reports the groups that refuse writes because of their own limits. Writes to other groups go on. */
    void report(ProblemReport report) {
        for (MemoryGroup group : groups.defined()) {
            int number = groups.numberOf(group);
            if (freeBytes(number) < 0 && evictions.get(number).isExhausted()) {
                report.add(Problem.of(ProblemCode.GROUP_FULL, Effect.AT_RISK, "refuses writes to the memory group " + group.name()
                        + ", because it is full (" + HumanBytes.of(limitBytes(group)) + ")").fact("group", group.name()));
            }
        }
    }

    /** Whether no group above its reserve has a key that may be evicted. */
    boolean isExhausted() {
        return IntStream.range(MemoryGroups.DEFAULT, MemoryGroups.NUMBERS)
                .allMatch(number -> aboveReserve(number) <= 0 || evictions.get(number).isExhausted())
                && !(toleratesBlessed.getAsBoolean() && leftOnlyBlessed());
    }

    // ---- evictions ----

    GroupEviction eviction(int number) {
        return evictions.get(number);
    }

    /** Counts a write that gets the error of a full group. A script may get this error, too, and then not write at all. */
    public void countRefused(CommandException error) {
        evictions.stream().filter(each -> each.full() == error).forEach(GroupEviction::countRefused);
    }

    /** Whether blessed keys were left in a group that an eviction has searched in vain. */
    private boolean leftOnlyBlessed() {
        return IntStream.range(MemoryGroups.DEFAULT, MemoryGroups.NUMBERS)
                .anyMatch(number -> aboveReserve(number) > 0 && evictions.get(number).leftOnlyBlessed());
    }

    /** The group that is furthest above its reserve, apart from those with a bit in {@code exhausted}; 0 if there is none. */
    int largest(long exhausted) {
        int largest = 0;
        long most = 0;
        for (int number = MemoryGroups.DEFAULT; number < MemoryGroups.NUMBERS; number++) {
            long excess = (exhausted >>> number & 1) == 0 ? aboveReserve(number) : 0;
            if (excess > most) {
                most = excess;
                largest = number;
            }
        }
        return largest;
    }
}
