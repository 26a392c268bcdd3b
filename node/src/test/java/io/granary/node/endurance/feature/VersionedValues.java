package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Small and large values of each type are never damaged, whichever writes are lost.
 *
 * <p>Each value has a version in a second key. A transaction with WATCH raises the version, and makes a change that depends only on the
 * version. So a version has the same value on each node and in each history. The clients remember what they have seen first, and compare
 * it with what they see later. Most changes are not idempotent, and no change hides an earlier one for long.
 */
final class VersionedValues implements ProductionFeature {

    private static final Pattern SNAPSHOT = Pattern.compile("Starting BGSAVE|rewriting started|saving started|-> snapshotting");
    private static final int SNAPSHOT_WAIT_MS = 500;
    private static final int CHANGES_PER_SNAPSHOT = 6;
    private static final int REFUSALS_MAX = 3;
    /** After so many versions, the value is deleted and begins anew. */
    private static final int VERSIONS_PER_LIFE = 30;
    /** An element is removed so many versions after it was added. */
    private static final int KEPT_ELEMENTS = 5;
    /** With their padding, these elements exceed the size from which a value is a tree. */
    private static final int ELEMENTS_OF_LARGE = 160;
    private static final String PADDING = "p".repeat(56);
    private static final long FAR_UNIX_MS = 4_000_000_000_000L;

    private final Load load;
    private final List<Value> values = new ArrayList<>();
    /** The clients often change this one at the same time. */
    private Value contested;

    private enum Change { DONE, OVERTAKEN, REFUSED }

    /** In the requests, %1$s is the key, %2$d the version, %3$s a new element, and %4$s an old one. */
    private enum Type {
        STRING("GET %s", "APPEND %1$s %3$s", "APPEND %1$s %2$d,"),
        LIST("LRANGE %s 0 -1", "RPUSH %1$s %3$s", "RPUSH %1$s %3$s", "LREM %1$s 1 %4$s", "LMOVE %1$s %1$s LEFT RIGHT"),
        HASH("HGETALL %s", "HSET %1$s %3$s", "HSET %1$s %3$s %2$d", "HDEL %1$s %4$s", "HINCRBY %1$s sum %2$d"),
        SET("SMEMBERS %s", "SADD %1$s %3$s", "SADD %1$s %3$s", "SREM %1$s %4$s"),
        SORTED_SET("ZRANGE %s 0 -1 WITHSCORES", "ZADD %1$s %3$s", "ZADD %1$s %2$d %3$s", "ZREM %1$s %4$s", "ZINCRBY %1$s %2$d sum"),
        STREAM("XRANGE %s - +", "XADD %1$s 0-1 %3$s", "XADD %1$s %2$d-2 element %3$s", "XTRIM %1$s MAXLEN 20");

        private final String read;
        private final String fill;
        @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable list
        private final List<String> changes;

        Type(String read, String fill, String... changes) {
            this.read = read;
            this.fill = fill;
            this.changes = List.of(changes);
        }

        /** Has the key, the time and the element as arguments; null if elements cannot expire. */
        String expireElement() {
            return switch (this) {
                case HASH -> "HPEXPIREAT %s %d FIELDS 1 %s";
                case SET -> "SPEXPIREAT %s %d MEMBERS 1 %s";
                case SORTED_SET -> "ZPEXPIREAT %s %d MEMBERS 1 %s";
                case STRING, LIST, STREAM -> null;
            };
        }

        /** The arguments that make a value large. */
        String filling() {
            return IntStream.range(0, ELEMENTS_OF_LARGE).mapToObj(i -> switch (this) {
                case HASH, STREAM -> i + PADDING + " " + i;
                case SORTED_SET -> i + " " + i + PADDING;
                case STRING, LIST, SET -> i + PADDING;
            }).collect(Collectors.joining(this == STRING ? "" : " "));
        }
    }

    VersionedValues(Load load) {
        this.load = load;
        for (String tag : load.tags()) {
            for (Type type : Type.values()) {
                values.add(new Value(tag + "small-" + type, type, false));
                values.add(new Value(tag + "large-" + type, type, true));
            }
        }
        contested = values.getFirst();
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        for (Value value : values) {
            value.change(client);
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::compete, this::compete, this::changeDuringSnapshot);
    }

    private void compete(ClusterClient client) throws IOException {
        contested = Load.random(2) == 0 ? contested : any();
        contested.change(client);
    }

    /** Waits for the beginning of a snapshot, and changes the values of a slot while the snapshot may not have reached them. */
    private void changeDuringSnapshot(ClusterClient client) throws IOException {
        int next = Simulation.lines().size();
        while (Simulation.awaitLine(next, SNAPSHOT_WAIT_MS)) {
            if (SNAPSHOT.matcher(Simulation.lines().get(next++).text()).find()) {
                String tag = load.anyTag();
                List<Value> ofSlot = new ArrayList<>(values.stream().filter(value -> value.key.startsWith(tag)).toList());
                Collections.shuffle(ofSlot, ThreadLocalRandom.current());
                for (Value value : ofSlot.subList(0, CHANGES_PER_SNAPSHOT)) {
                    value.change(client);
                }
                return;
            }
        }
    }

    /** A large value costs more time. */
    private Value any() {
        Value value = Load.any(values);
        return value.large ? Load.any(values) : value;
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (Value value : values) {
            // the pause of a failover that has failed may end with a refusal, as clients expect
            Change change = value.change(client);
            for (int attempt = 0; change == Change.REFUSED && attempt < REFUSALS_MAX; attempt++) {
                Pause.afterAttempt(attempt);
                change = value.change(client);
            }
            assertThat(change).as("the change of %s without a competitor", value.key).isEqualTo(Change.DONE);
        }
    }

    private final class Value {

        private final String key;
        private final Type type;
        private final boolean large;
        /** What clients have seen of each version. */
        private final Map<Long, String> seen = new HashMap<>();
        private final Set<Long> safeVersions = new HashSet<>();
        private long newestSafe;

        Value(String key, Type type, boolean large) {
            this.key = key;
            this.type = type;
            this.large = large;
        }

        Change change(ClusterClient client) throws IOException {
            String versionKey = key + ":version";
            long least = newestSafe;
            long version = client.watch(versionKey) instanceof Frame.Bulk number ? Long.parseLong(number.text()) : 0;
            List<String[]> reads = List.of(words(type.read, key), words("PEXPIRETIME %s", key));
            List<String[]> requests = Stream.of(reads, changes(version), List.<String[]>of(words("INCR %s", versionKey)), reads)
                    .flatMap(List::stream).toList();
            List<Frame> replies = client.transactionIfUnchanged(versionKey, requests);
            if (replies == null || replies.isEmpty()) {
                return replies == null ? Change.REFUSED : Change.OVERTAKEN;
            }
            assertThat(replies).as("the replies for version %d of %s", version, key).noneMatch(Frame::isError);
            assertThat(replies.get(replies.size() - reads.size() - 1).text()).as("the next version of %s, which was watched", key)
                    .isEqualTo(Long.toString(version + 1));
            assertThat(version).as("the version of %s", key).isGreaterThanOrEqualTo(least);
            compare(version, replies.subList(0, reads.size()));
            compare(version + 1, replies.subList(replies.size() - reads.size(), replies.size()));
            if (load.safety().covers(client, key)) {
                assertThat(safeVersions.add(version + 1)).as("version %d of %s is made once", version + 1, key).isTrue();
                newestSafe = Math.max(newestSafe, version + 1);
            }
            return Change.DONE;
        }

        private List<String[]> changes(long version) {
            List<String[]> changes = new ArrayList<>();
            if (version % VERSIONS_PER_LIFE == 0) {
                changes.add(words("DEL %s", key));
                if (large) {
                    changes.add(words(type.fill, key, version, type.filling()));
                }
            }
            type.changes.forEach(change -> changes.add(words(change, key, version, element(version), element(version - KEPT_ELEMENTS))));
            if (type.expireElement() != null && !load.evicts()) {
                changes.add(words(type.expireElement(), key, FAR_UNIX_MS + version, element(version)));
            }
            if (version % 3 == 1 && !load.evicts()) {
                changes.add(version % 2 == 0 ? words("PERSIST %s", key) : words("PEXPIREAT %s %d", key, FAR_UNIX_MS + version));
            }
            return changes;
        }

        private static String element(long version) {
            return "e" + version + "x".repeat(Math.floorMod(7 * version, 40));
        }

        private void compare(long version, List<Frame> replies) {
            Stream<String> parts = texts(replies.getFirst());
            String now = (type == Type.HASH || type == Type.SET ? parts.sorted() : parts).collect(Collectors.joining(" "))
                    + " expires at " + replies.getLast().text();
            String first = seen.putIfAbsent(version, now);
            if (first != null && !first.equals(now)) {
                assertThat(now.replace(PADDING, "")).as("version %d of %s", version, key).isEqualTo(first.replace(PADDING, ""));
                throw new AssertionError("the padding in version " + version + " of " + key + " differs");
            }
        }

        private static Stream<String> texts(Frame reply) {
            return switch (reply) {
                case Frame.Array array -> array.items().stream().flatMap(Value::texts);
                case Frame.Null _ -> Stream.of();
                default -> Stream.of(reply.text());
            };
        }
    }
}
