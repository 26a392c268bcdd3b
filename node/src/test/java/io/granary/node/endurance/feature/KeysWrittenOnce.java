package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A key that is written once keeps its value and its expiry, and a deleted one does not return. No later write hides a loss. The old keys
 * are so large that a snapshot needs several steps for them, and the deletions leave gaps for compaction.
 */
final class KeysWrittenOnce implements ProductionFeature {

    private static final int OLD_KEYS = 100;
    private static final int OLD_BYTES = 1000;
    private static final long HOUR_MS = 3_600_000;
    private static final int WRITES_PER_DELETION = 4;
    private static final int WRITES_PER_EXPIRY = 4;
    /** %1$s is the key, %2$s its value, and %3$d and %4$d its time to live in milliseconds and seconds. */
    private static final List<List<String>> WRITES_WITH_EXPIRY = List.of(
            List.of("SET %1$s %2$s PX %3$d"), List.of("SETEX %1$s %4$d %2$s"), List.of("SET %1$s %2$s", "GETEX %1$s EX %4$d"),
            List.of("SET %1$s %2$s", "PEXPIRE %1$s %3$d"), List.of("SET %1$s %2$s", "EXPIRE %1$s %4$d"));

    private final Load load;
    private final List<Key> keys = new ArrayList<>();

    /** What the cluster has to have of a key. */
    private enum State { PRESENT, ABSENT, EITHER }

    private static final class Key {

        final String name;
        final String value;
        State state = State.EITHER;
        /** Whether a client has begun to delete the key. */
        boolean deleted;
        /** The bounds for PEXPIRETIME. */
        long earliestMs = -1;
        long latestMs = -1;

        Key(String name, int bytes) {
            this.name = name;
            value = name + "v".repeat(bytes);
        }
    }

    KeysWrittenOnce(Load load) {
        this.load = load;
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        for (String tag : load.tags()) {
            List<Key> old = IntStream.range(0, OLD_KEYS).mapToObj(i -> new Key(tag + "old:" + i, OLD_BYTES)).toList();
            String[] request = Stream.concat(Stream.of("MSET"), old.stream().flatMap(key -> Stream.of(key.name, key.value)))
                    .toArray(String[]::new);
            assertThat(client.ask(request).text()).isEqualTo("OK");
            boolean safe = load.safety().awaitCover(client, tag);
            old.forEach(key -> key.state = safe ? State.PRESENT : State.EITHER);
            keys.addAll(old);
        }
    }

    @Override
    public List<Worker> workers() {
        return load.safety() == Safety.ACKNOWLEDGED ? List.of(this::change, this::touchNewest) : List.of(this::change);
    }

    private void change(ClusterClient client) throws IOException {
        if (Load.random(WRITES_PER_DELETION) == 0) {
            delete(client, Load.any(keys));
        } else {
            write(client);
        }
    }

    /** A write that changes nothing promises the value that it shows, also if the writer of that value has no reply yet. */
    private void touchNewest(ClusterClient client) throws IOException {
        Key key = keys.getLast();
        if (key.state == State.EITHER && client.ask("GETEX", key.name) instanceof Frame.Bulk && !key.deleted) {
            key.state = State.PRESENT;
        }
    }

    private void write(ClusterClient client) throws IOException {
        Key key = new Key(load.anyTag() + "once:" + keys.size(), Load.random(100));
        keys.add(key);
        boolean expires = !load.evicts() && Load.random(WRITES_PER_EXPIRY) == 0;
        if (expires) {
            key.earliestMs = System.currentTimeMillis() + HOUR_MS - Load.SKEW_MS;
            key.latestMs = Long.MAX_VALUE;
        }
        if (!expires) {
            assertThat(client.ask("SET", key.name, key.value).text()).isEqualTo("OK");
        } else {
            client.transaction(0, key.name, Load.any(WRITES_WITH_EXPIRY).stream()
                    .map(request -> words(request, key.name, key.value, HOUR_MS, HOUR_MS / 1000)).toArray(String[][]::new));
            key.latestMs = System.currentTimeMillis() + HOUR_MS + Load.SKEW_MS;
        }
        key.state = load.safety().covers(client, key.name) ? State.PRESENT : State.EITHER;
    }

    /** Leaves a key alone whose SET may still be on its way. */
    private void delete(ClusterClient client, Key key) throws IOException {
        if (key.state == State.PRESENT) {
            key.state = State.EITHER;
            key.deleted = true;
            assertThat(client.ask("GETDEL", key.name)).as("the value of %s", key.name).isEqualTo(Frame.Bulk.of(key.value));
            key.state = load.safety().covers(client, key.name) ? State.ABSENT : State.EITHER;
        }
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (String tag : load.tags()) {
            List<Key> ofTag = keys.stream().filter(key -> key.name.startsWith(tag)).toList();
            List<Frame> replies = client.transaction(0, tag, ofTag.stream()
                    .flatMap(key -> Stream.of(words("GET %s", key.name), words("PEXPIRETIME %s", key.name)))
                    .toArray(String[][]::new));
            for (int i = 0; i < ofTag.size(); i++) {
                Key key = ofTag.get(i);
                if (replies.get(2 * i) instanceof Frame.Bulk value) {
                    assertThat(key.state).as("%s exists", key.name).isNotEqualTo(State.ABSENT);
                    assertThat(value.text()).isEqualTo(key.value);
                    assertThat(Long.parseLong(replies.get(2 * i + 1).text())).as("the expiry of %s", key.name)
                            .isBetween(key.earliestMs, key.latestMs);
                } else {
                    assertThat(key.state).as("%s is missing", key.name).isNotEqualTo(State.PRESENT);
                }
            }
        }
    }
}
