package io.granary.tools.cluster;

import io.granary.node.config.MemoryGroupList;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;

/**
 * Tells whether the keys of a command fit into their primaries: before its first step from an estimate ({@link #requireRoom}), and at its
 * end from the counters of evictions ({@link #evictions}). In between, the primaries decide themselves ({@link TargetMemory}).
 *
 * <p>Keys that fit must not be refused, also if they fill a node. So the estimate is a low one. Several threads may use a check.
 */
public final class MemoryCheck {

    private static final String NO_ROOM = "the keys do not fit into the memory of their targets";
    private static final String CONTINUES = "; the same command continues when there is room";

    /** The memory for the marker that a standby has in each slot, with its place in a table. */
    private static final long MARKER_BYTES = 160;

    private final Survey cluster;
    private final Access access;
    private final boolean refuses;
    private final String alternative;

    /** The limits of the targets at the beginning. */
    private final Map<Address, List<MemoryLimit>> limits = new HashMap<>();

    private final Map<Address, List<MemoryGroup>> groups = new HashMap<>();

    /** The limits, as they were at the beginning, towards which keys of the command count. */
    private final Set<MemoryLimit> filled = ConcurrentHashMap.newKeySet();

    private final Set<Address> compressing = new HashSet<>();

    private MemoryCheck(Survey cluster, List<NodeReport> targets, Access access, boolean refuses, String alternative) {
        this.cluster = cluster;
        this.access = access;
        this.refuses = refuses;
        this.alternative = alternative;
        targets.forEach(target -> limits.put(target.address(), MemoryLimit.of(target)));
        targets.stream().filter(target -> target.info().number("compression_enabled") > 0)
                .forEach(target -> compressing.add(target.address()));
    }

    /** @param alternative a sentence that says what the operator can do instead of raising a limit */
    public static MemoryCheck of(Survey cluster, List<NodeReport> targets, Access access, String alternative) throws IOException {
        MemoryCheck check = new MemoryCheck(cluster, targets, access, true, alternative);
        for (NodeReport target : targets) {
            if (MemoryLimit.of(target).stream().skip(1).anyMatch(group -> group.limitBytes() > 0)) {
                check.readGroups(target.address());
            }
        }
        return check;
    }

    /** A check that refuses nothing, and only counts evictions. */
    public static MemoryCheck allowingAll(Survey cluster, Access access) {
        return new MemoryCheck(cluster, cluster.primaries(), access, false, "");
    }

    private void readGroups(Address target) throws IOException {
        try (Connection connection = Connection.open(target, access)) {
            groups.put(target, MemoryGroupList.of(connection.setting("memory-group")));
        } catch (ErrorReply _) {
            // without CONFIG, the group of a key is unknown, and only the evictions show a full group
        }
    }

    /**
     * Adds the memory groups that targets without groups get after the keys. Call this before the check is used.
     *
     * @param definitions a value of {@code memory-group}
     */
    public void expectGroups(String definitions) {
        List<MemoryGroup> expected = MemoryGroupList.of(definitions);
        for (NodeReport primary : cluster.primaries()) {
            List<MemoryLimit> ofNode = limits.get(primary.address());
            if (ofNode != null && ofNode.size() == 1 && primary.isGranary() && !expected.isEmpty()) {
                groups.put(primary.address(), expected);
                expected.forEach(group -> ofNode.add(new MemoryLimit(primary.address(), group.name(), 0,
                        group.clusterWide() ? group.limitBytes() * primary.slots().size() / Slot.COUNT : group.limitBytes(), true, 0,
                        group.clusterWide(), 0)));
            }
        }
    }

    /** Notes that all targets get {@code compression yes} before the keys. Call this before the check is used. */
    public void expectCompression() {
        compressing.addAll(limits.keySet());
    }

    public boolean anyCompresses() {
        return !compressing.isEmpty();
    }

    public boolean compresses(Address target) {
        return compressing.contains(target);
    }

    /** Whether the check can refuse keys. Otherwise a command need not measure them. */
    public boolean applies() {
        return limits.keySet().stream().anyMatch(this::appliesTo);
    }

    public boolean appliesTo(Address target) {
        return refuses && forNewKeys(target).stream().anyMatch(limit -> limit.limitBytes() > 0);
    }

    private List<MemoryLimit> before(Address target) {
        return limits.getOrDefault(target, List.of());
    }

    private List<MemoryLimit> forNewKeys(Address target) {
        return cluster.find(target).map(node -> before(target).stream().map(limit -> limit.forNewKeys(node.info())).toList())
                .orElse(before(target));
    }

    public Demand newDemand() {
        return new Demand(groups);
    }

    /** Whether a target had keys at the beginning. Otherwise it can evict only keys of the command. */
    public boolean hadKeys(Address target) {
        return cluster.find(target).filter(node -> node.keys() == 0)
                .map(node -> StandaloneReport.of(node.info()).stream().anyMatch(server -> server.keys() > 0)).orElse(true);
    }

    /**
     * Whether keys that arrive over several connections at once could make a target evict its other keys. Each of them may fit on its own,
     * because CLIENT NO-KEY-EVICTION reserves no memory.
     */
    public boolean needsOneWriter(Address target) {
        return refuses && hadKeys(target) && forNewKeys(target).stream().anyMatch(limit -> limit.limitBytes() > 0 && limit.evicts());
    }

    /**
     * Requires room for all keys of a command that has not begun.
     *
     * @param certain the share of the demand that the keys take at least
     * @param mayBePresent whether the keys may only replace those that the targets have
     */
    public void requireRoom(Demand all, double certain, boolean mayBePresent) throws IOException {
        requireRoom(all, limit -> roomBytes(limit, mayBePresent) / certain);
    }

    /** Estimates the share of their uncompressed size that keys take at least at a target that compresses. This takes seconds. */
    public interface CompressedShare {
        double estimate() throws IOException;
    }

    /** As the other method, for uncompressed sizes. It asks for the estimate only if the keys do not fit without compression. */
    public void requireRoom(Demand all, double certain, CompressedShare compressed, boolean mayBePresent) throws IOException {
        boolean needed = compressing.stream().filter(this::appliesTo).flatMap(target -> forNewKeys(target).stream())
                .anyMatch(limit -> limit.limitBytes() > 0 && all.bytesFor(limit) * certain > roomBytes(limit, mayBePresent));
        double share = needed ? Math.min(certain, compressed.estimate()) : certain;
        requireRoom(all, limit -> roomBytes(limit, mayBePresent) / (compresses(limit.node()) ? share : certain));
    }

    private static long roomBytes(MemoryLimit limit, boolean mayBePresent) {
        return Math.max(0, mayBePresent ? limit.limitBytes() : limit.bytesUntilLimit());
    }

    private void requireRoom(Demand all, ToDoubleFunction<MemoryLimit> roomBytes) throws IOException {
        List<String> lacks = new ArrayList<>();
        for (NodeReport primary : cluster.primaries()) {
            noteFilled(primary.address(), all);
            for (MemoryLimit limit : forNewKeys(primary.address())) {
                if (limit.limitBytes() > 0 && all.bytesFor(limit) > roomBytes.applyAsDouble(limit)) {
                    lacks.add(limit.lack(all.bytesFor(limit), cluster));
                }
            }
        }
        requireNone(lacks, NO_ROOM + "; nothing was changed");
    }

    private void noteFilled(Address target, Demand demand) {
        before(target).stream().filter(limit -> demand.bytesFor(limit) > 0).forEach(filled::add);
    }

    /**
     * Requires that no target is above a limit at which it evicts keys.
     *
     * @param standby whether the markers of the slots may exceed {@code maxmemory}, because the active site has filled it without them
     */
    public void requireNoExcess(boolean standby) throws IOException {
        requireNone(cluster.primaries().stream().flatMap(primary -> before(primary.address()).stream()
                        .map(limit -> limit.without(standby ? MARKER_BYTES * primary.slots().size() : 0)))
                .flatMap(limit -> limit.excess(cluster).stream()).toList(), NO_ROOM + "; nothing was changed");
    }

    /**
     * Makes a target refuse the keys of a connection that do not fit. No reply may be outstanding.
     *
     * @return what the sender of the keys asks before each batch, and after a refusal
     */
    public TargetMemory guard(Address target, Connection connection) throws IOException {
        if (!appliesTo(target)) {
            return TargetMemory.unguarded(connection);
        }
        boolean refusesItself = TargetMemory.forbidEviction(connection);
        // otherwise any of its limits may evict keys for the command
        filled.addAll(refusesItself ? before(target).subList(0, 1) : before(target));
        return new TargetMemory(connection, new TargetMemory.Guard(this, target, refusesItself));
    }

    /** Requires that a target which cannot refuse keys has evicted none so far, and is not close to evicting for so many bytes. */
    void requireDistance(Address target, InfoText info, long bytes) throws IOException {
        List<MemoryLimit> now = MemoryLimit.of(target, info);
        requireNone(evictions(now), NO_ROOM + CONTINUES);
        // the keys may belong to any memory group
        requireNone(now.stream().filter(limit -> limit.evicts() && bytes > limit.bytesUntilFull()).map(limit -> limit.lack(bytes, cluster))
                .toList(), NO_ROOM + CONTINUES);
    }

    /** The failure of a command whose key a target has refused with this error. */
    IOException refusal(Address target, InfoText info, String error) {
        List<MemoryLimit> now = MemoryLimit.of(target, info);
        MemoryLimit limit = now.stream().filter(group -> !group.isOfNode() && error.endsWith(" Memory group: " + group.group()))
                .findFirst().orElse(now.getFirst().forNewKeys(info));
        boolean isAtLimit = limit.limitBytes() > 0 && error.startsWith("OOM command not allowed");
        return refusal(List.of(isAtLimit ? limit.reached(cluster) : target + " answers: " + error), NO_ROOM + CONTINUES);
    }

    private IOException refusal(List<String> lacks, String refusal) {
        return new IOException(refusal + ". " + alternative + "\n" + String.join("\n", lacks));
    }

    private void requireNone(List<String> lacks, String refusal) throws IOException {
        if (refuses && !lacks.isEmpty()) {
            throw refusal(lacks, refusal);
        }
    }

    /** A text for each target that has evicted keys since the check was made, or is about to evict keys of the command. */
    public List<String> evictions() {
        List<Address> limited = cluster.primaries().stream().map(NodeReport::address)
                .filter(target -> before(target).stream().anyMatch(limit -> limit.limitBytes() > 0)).toList();
        List<String> texts = new ArrayList<>();
        for (NodeReport target : Survey.of(limited, access).answering()) {
            List<MemoryLimit> now = MemoryLimit.of(target);
            List<String> evictions = evictions(now);
            texts.addAll(evictions.isEmpty()
                    ? now.stream().filter(this::isFilled).flatMap(limit -> limit.excess(cluster).stream()).toList() : evictions);
        }
        return texts;
    }

    private List<String> evictions(List<MemoryLimit> now) {
        MemoryLimit whole = now.getFirst();
        long keys = evictedSince(whole) - now.stream().filter(this::evictsAnyway).mapToLong(this::evictedSince).sum();
        return keys <= 0 ? List.of() : List.of(whole.node() + " has evicted " + keys + (keys == 1 ? " key" : " keys")
                + " meanwhile, because its memory was full");
    }

    private long evictedSince(MemoryLimit now) {
        return Math.max(0, now.evictedKeys() - now.in(before(now.node())).map(MemoryLimit::evictedKeys).orElse(0L));
    }

    private boolean isFilled(MemoryLimit now) {
        return now.in(before(now.node())).filter(filled::contains).isPresent();
    }

    /** A cache that was full at the beginning, and gets no keys from the command, evicts for its own clients. */
    private boolean evictsAnyway(MemoryLimit now) {
        List<List<MemoryLimit>> nodes = now.clusterWide()
                ? cluster.primaries().stream().map(MemoryLimit::of).toList() : List.of(before(now.node()));
        return refuses && !isFilled(now)
                && nodes.stream().flatMap(ofNode -> now.in(ofNode).stream()).anyMatch(limit -> limit.bytesUntilFull() <= 0);
    }

    /** Requires that no target has evicted keys. */
    public void requireNoEvictions() throws IOException {
        List<String> evictions = evictions();
        if (!evictions.isEmpty()) {
            throw new IOException("keys are lost: " + String.join("; ", evictions));
        }
    }
}
