package io.granary.tools.cluster;

import com.google.common.collect.Lists;
import io.granary.node.config.MemoryGroupList;
import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Keeps a command that puts keys into primaries from filling them. A full cache accepts each key and evicts another one, so its replies
 * tell nothing. The command therefore asks three times:
 *
 * <ol>
 *   <li>before its first step, with an estimate of all keys: {@link #requireRoom};
 *   <li>before each batch, if the keys pass through the tool, because the estimate may be wrong and clients go on writing:
 *       {@link #fitting};
 *   <li>at its end: {@link #evictions}.
 * </ol>
 *
 * <p>Keys that fit must not be refused, also if they fill a node. So the first estimate is a low one, and the batches come close to the
 * limit.
 *
 * <p>Several threads may use a check.
 */
public final class MemoryCheck {

    private static final String NO_ROOM = "the keys do not fit into the memory of their targets";
    private static final String CONTINUES = "; the same command continues when there is room";

    /** The buffers of a request count towards {@code maxmemory}, too. They take up to this multiple of its keys, within these bounds. */
    private static final int BUFFER_FACTOR = 4;
    private static final long BUFFER_BYTES_MIN = 32 << 10;
    private static final long BUFFER_BYTES_MAX = 1 << 20;
    /** A nearly full target is asked for so many sizes at once, because a longer pipeline would need a larger buffer. */
    private static final int SIZES_AT_ONCE = 64;

    /** A key is taken to replace itself unless its estimate is higher than this multiple of the present key. */
    private static final int SAME_KEY_FACTOR = 2;

    /** The memory for the marker that a standby has in each slot, with its place in a table. */
    private static final long MARKER_BYTES = 160;
    /** A full target that compresses gets so long to begin a training, and so long to make room with the new dictionary. */
    private static final int TRAINING_BEGIN_SECONDS = 5;
    private static final int TRAINING_END_SECONDS = 300;
    /** Such a target keeps up to this part of its limit free for the values that clients are editing. */
    private static final int OPEN_DIVISOR = 128;
    /** It also needs room for its next dictionary, which counts as data before it has saved any. */
    private static final long DICTIONARY_BYTES = 256 << 10;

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
    private final Map<Address, Object> turns = new ConcurrentHashMap<>();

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
                        group.clusterWide())));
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
        return refuses && before(target).stream().anyMatch(limit -> limit.limitBytes() > 0);
    }

    private List<MemoryLimit> before(Address target) {
        return limits.getOrDefault(target, List.of());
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
        boolean needed = compressing.stream().filter(this::appliesTo).flatMap(target -> before(target).stream())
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
            for (MemoryLimit limit : before(primary.address())) {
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

    /** A thread holds this monitor from {@link #fitting} until the target has the keys. Otherwise several threads would share one room. */
    public Object turn(Address target) {
        return turns.computeIfAbsent(target, _ -> new Object());
    }

    /**
     * How many of the first keys of a batch a target can take now.
     *
     * @param sizes about how much memory each key will take
     * @param connection to the target, with the database of the keys
     * @throws IOException if not even one key fits, or the target has evicted keys
     */
    public int fitting(List<byte[]> keys, List<Long> sizes, int database, Address target, Connection connection) throws IOException {
        Demand batch = demand(keys, sizes, database, target);
        noteFilled(target, batch);
        List<MemoryLimit> now = requireNoEvictions(target, connection);
        if (lacks(batch, now).isEmpty()) {
            return keys.size();
        }
        List<Long> growth = growth(keys, sizes, connection);
        for (int count = keys.size(); ; count /= 2) {
            Demand some = demand(keys.subList(0, count), growth, database, target);
            List<String> lacks = lacks(some, now);
            if (count == 1 && !lacks.isEmpty() && compresses(target) && fitsAfterTraining(some, target, connection)) {
                return count;
            }
            if (lacks.isEmpty() || count == 1) {
                requireNone(lacks, NO_ROOM + CONTINUES);
                return count;
            }
        }
    }

    /** Keys can arrive faster than a target trains its dictionary. */
    private boolean fitsAfterTraining(Demand batch, Address target, Connection connection) throws IOException {
        Deadline.Condition fits = () -> lacks(batch, requireNoEvictions(target, connection)).isEmpty();
        Deadline end = Deadline.inSeconds(TRAINING_END_SECONDS);
        for (boolean trained = true; trained && !end.passed(); ) {
            // asked first, so that the check also follows a training that ends meanwhile
            trained = trains(connection);
            if (Deadline.inSeconds(TRAINING_BEGIN_SECONDS).await(fits)) {
                return true;
            }
            trained |= trains(connection);
        }
        return false;
    }

    private static boolean trains(Connection target) throws IOException {
        return "1".equals(Replies.texts(target.call("COMPRESSION", "STATUS")).get("running"));
    }

    private Demand demand(List<byte[]> keys, List<Long> sizes, int database, Address target) {
        Demand demand = newDemand();
        for (int i = 0; i < keys.size(); i++) {
            demand.add(target, database, keys.get(i), sizes.get(i));
        }
        return demand;
    }

    private List<String> lacks(Demand batch, List<MemoryLimit> now) {
        return now.stream().filter(limit -> {
            long bytes = batch.bytesFor(limit);
            long freeBytes = limit.bytesUntilLimit() - (compresses(limit.node()) ? reserveForCompression(limit) : 0);
            return bytes > 0 && bytes + Math.clamp(BUFFER_FACTOR * bytes, BUFFER_BYTES_MIN, BUFFER_BYTES_MAX) > freeBytes;
        }).map(limit -> limit.lack(batch.bytesFor(limit), cluster)).toList();
    }

    private static long reserveForCompression(MemoryLimit limit) {
        return (limit.limitBytes() / OPEN_DIVISOR) + (limit.isOfNode() ? DICTIONARY_BYTES : 0);
    }

    /** The sizes without those of the keys that the target has with the same names. */
    private static List<Long> growth(List<byte[]> keys, List<Long> sizes, Connection target) throws IOException {
        List<Frame> replies = new ArrayList<>();
        for (List<byte[]> some : Lists.partition(keys, SIZES_AT_ONCE)) {
            replies.addAll(target.callAll(some.stream().map(key -> new Object[] {"MEMORY", "USAGE", key}).toList()));
        }
        return IntStream.range(0, keys.size()).mapToObj(i -> {
            long present = replies.get(i) instanceof IntegerFrame(long bytes) ? bytes : 0;
            return sizes.get(i) <= SAME_KEY_FACTOR * present ? 0 : sizes.get(i) - present;
        }).toList();
    }

    /** Requires that a target has evicted no keys so far. Returns its present limits. */
    private List<MemoryLimit> requireNoEvictions(Address target, Connection connection) throws IOException {
        List<MemoryLimit> now = MemoryLimit.of(target, InfoText.parse(connection.text("INFO")));
        requireNone(evictions(now), NO_ROOM + CONTINUES);
        return now;
    }

    private void requireNone(List<String> lacks, String refusal) throws IOException {
        if (refuses && !lacks.isEmpty()) {
            throw new IOException(refusal + ". " + alternative + "\n" + String.join("\n", lacks));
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
