package io.granary.tools.cluster;

import io.granary.node.config.MemoryGroupList;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps a command that puts keys into primaries from filling them. A full cache accepts each key and evicts another one, so its replies tell
 * nothing. The command therefore asks three times:
 *
 * <ol>
 *   <li>before its first step, with an estimate of all keys: {@link #requireRoom(Demand, boolean)};
 *   <li>before each batch, if the keys pass through the tool, because the estimate may be wrong and clients go on writing: {@link
 *       #requireRoom(Demand, Address, Connection)};
 *   <li>at its end: {@link #evictions}.
 * </ol>
 *
 * <p>Several threads may use a check.
 */
public final class MemoryCheck {

    private static final String NO_ROOM = "the keys do not fit into the memory of their targets";

    private final Survey cluster;
    private final Access access;
    private final boolean refuses;
    private final String alternative;

    /** The limits of the targets at the beginning. */
    private final Map<Address, List<MemoryLimit>> limits = new HashMap<>();

    private final Map<Address, List<MemoryGroup>> groups = new HashMap<>();

    private MemoryCheck(Survey cluster, List<NodeReport> targets, Access access, boolean refuses, String alternative) {
        this.cluster = cluster;
        this.access = access;
        this.refuses = refuses;
        this.alternative = alternative;
        targets.forEach(target -> limits.put(target.address(), MemoryLimit.of(target)));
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
            groups.put(target, MemoryGroupList.of(Replies.setting(connection.call("CONFIG", "GET", "memory-group"))));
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
                        group.clusterWide())));
            }
        }
    }

    /** Whether the check can refuse keys. Otherwise a command need not measure them. */
    public boolean applies() {
        return limits.keySet().stream().anyMatch(this::appliesTo);
    }

    public boolean appliesTo(Address target) {
        return refuses && before(target).stream().anyMatch(limit -> limit.limitBytes() > 0);
    }

    private List<MemoryLimit> before(Address target) {
        return limits.getOrDefault(target, List.of());
    }

    public Demand newDemand() {
        return new Demand(groups);
    }

    /**
     * Requires room for all keys of a command that has not begun.
     *
     * @param mayBePresent whether the keys may only replace those that the targets have
     */
    public void requireRoom(Demand all, boolean mayBePresent) throws IOException {
        List<String> lacks = new ArrayList<>();
        for (NodeReport primary : cluster.primaries()) {
            for (MemoryLimit limit : before(primary.address())) {
                limit.lack(all.bytesFor(limit) - (mayBePresent ? limit.usedBytes() : 0), cluster).ifPresent(lacks::add);
            }
        }
        requireNone(lacks, NO_ROOM + "; nothing was changed");
    }

    /** Requires that a target has room for a batch now, and has evicted no keys so far. */
    public void requireRoom(Demand batch, Address target, Connection connection) throws IOException {
        if (appliesTo(target)) {
            List<MemoryLimit> now = MemoryLimit.of(target, InfoText.parse(connection.text("INFO")));
            List<String> lacks = new ArrayList<>(evictions(now));
            now.forEach(limit -> limit.lack(batch.bytesFor(limit), cluster).ifPresent(lacks::add));
            requireNone(lacks, NO_ROOM + "; the same command continues when there is room");
        }
    }

    private void requireNone(List<String> lacks, String refusal) throws IOException {
        if (refuses && !lacks.isEmpty()) {
            throw new IOException(refusal + ". " + alternative + "\n" + String.join("\n", lacks));
        }
    }

    /** A text for each target that has evicted keys since the check was made. */
    public List<String> evictions() {
        List<Address> limited = cluster.primaries().stream().map(NodeReport::address)
                .filter(target -> before(target).stream().anyMatch(limit -> limit.limitBytes() > 0)).toList();
        return Survey.of(limited, access).answering().stream().flatMap(target -> evictions(MemoryLimit.of(target)).stream()).toList();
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

    /** A cache that was full at the beginning gets no keys from the command, and evicts for its own clients. */
    private boolean evictsAnyway(MemoryLimit now) {
        List<List<MemoryLimit>> nodes = now.clusterWide()
                ? cluster.primaries().stream().map(MemoryLimit::of).toList() : List.of(before(now.node()));
        return refuses && nodes.stream().flatMap(ofNode -> now.in(ofNode).stream()).anyMatch(limit -> limit.freeBytes() <= 0);
    }

    /** Requires that no target has evicted keys. */
    public void requireNoEvictions() throws IOException {
        List<String> evictions = evictions();
        if (!evictions.isEmpty()) {
            throw new IOException("keys are lost: " + String.join("; ", evictions));
        }
    }
}
