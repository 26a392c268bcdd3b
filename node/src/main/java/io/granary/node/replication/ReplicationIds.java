package io.granary.node.replication;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The replication IDs of a node's history. A replica that becomes a primary continues the history of its former primary under a new
 * ID. The part before that belongs to both IDs.
 *
 * <p>Redis remembers one former ID. If a shard changes its primary twice in a row, the other replicas then need a full sync, and a
 * continuous backup misses the time until its new snapshot. So this history remembers some more.
 *
 * @param id     the current replication ID, 40 hexadecimal digits
 * @param former the IDs before that, latest first
 * @param inherited the {@link #ancestors} that a snapshot has named. No replica continues with them, as in Redis
 */
public record ReplicationIds(String id, List<Former> former, String inherited) {

    private static final int FORMER_MAX = 8;
    private static final int ANCESTORS_MAX = 16;
    private static final Former NONE = new Former("0".repeat(40), -1);

    /**
     * A former replication ID.
     *
     * @param end the first offset that the ID does not cover
     */
    public record Former(String id, long end) {}

    /** A new history. */
    public static ReplicationIds of(String id) {
        return new ReplicationIds(id, List.of(), "");
    }

    /** The same history under another ID, beginning with the byte after {@code offset}. */
    public ReplicationIds renamed(String newId, long offset) {
        return new ReplicationIds(
                newId, Stream.concat(Stream.of(new Former(id, offset + 1)), former.stream()).limit(FORMER_MAX).toList(), inherited);
    }

    /** The IDs before the last {@link #renamed}. */
    ReplicationIds beforeRenaming() {
        return new ReplicationIds(previousId(), former.stream().skip(1).toList(), inherited);
    }

    /** The same history, whose data come from a snapshot that names these {@link #ancestors}. */
    public ReplicationIds inheriting(String ancestors) {
        return new ReplicationIds(id, former, ancestors);
    }

    /**
     * The latest former IDs, also from before a restart or a full sync: {@code ID=end,ID=end}. They tell a standby that its copy is no
     * better.
     */
    public String ancestors() {
        return Stream.concat(former.stream().map(each -> each.id() + "=" + each.end()), Stream.of(inherited.split(",")))
                .filter(each -> !each.isEmpty()).limit(ANCESTORS_MAX).collect(Collectors.joining(","));
    }

    /** The replication ID before the current one; 40 zeros for none. */
    public String previousId() {
        return previous().id();
    }

    /** The first offset that the previous ID does not cover; -1 for none. */
    public long previousEnd() {
        return previous().end();
    }

    private Former previous() {
        return former.isEmpty() ? NONE : former.getFirst();
    }

    /**
     * Whether a node with all of history {@code other} before {@code next} can continue with this history, because both are the
     * same up to there.
     */
    public boolean continues(String other, long next) {
        return other.equalsIgnoreCase(id) || next <= endOf(other);
    }

    /** Whether this history has all of history {@code other} before {@code next}, also if only a snapshot has named that ID. */
    public boolean includes(String other, long next) {
        return continues(other, next) || inheritedIds().anyMatch(each -> each.id().equals(other) && next <= each.end());
    }

    private Stream<Former> inheritedIds() {
        return Stream.of(inherited.split(",")).filter(each -> !each.isEmpty()).map(each -> each.split("="))
                .map(pair -> new Former(pair[0], Long.parseLong(pair[1])));
    }

    /** The current ID up to an offset and the {@link #ancestors}, latest first. */
    List<Former> lineage(long offset) {
        return Stream.concat(Stream.concat(Stream.of(new Former(id, offset + 1)), former.stream()), inheritedIds()).toList();
    }

    /** The IDs that this history has had after a former one, latest first; empty if it does not know that ID as a former one. */
    List<String> after(String other) {
        List<String> all = Stream.concat(Stream.of(id), Stream.of(ancestors().split("=[^,]*,?"))).toList();
        return all.subList(0, Math.max(0, all.indexOf(other)));
    }

    /** Whether the history has or had this ID, up to any offset. */
    public boolean knows(String other) {
        return other.equalsIgnoreCase(id) || endOf(other) >= 0;
    }

    /** The first offset that a former ID does not cover; -1 if the history never had this ID. */
    public long endOf(String other) {
        return former.stream().filter(each -> other.equalsIgnoreCase(each.id())).mapToLong(Former::end).findFirst().orElse(-1);
    }
}
