package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Feature;
import io.granary.node.kit.WriteHistory;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A client whose script appends the number of each write to two keys of one slot. It knows for each second which writes must be in the
 * data, and which may be.
 */
final class NumberedWrites implements Feature.Worker {

    private static final String SCRIPT = "redis.call('APPEND', KEYS[1], ARGV[1]) return redis.call('APPEND', KEYS[2], ARGV[1])";

    private final String key;
    private final String copy;
    private final InstantSource clock;
    /** The index is the number of the write. */
    private final List<Long> sentMs = new ArrayList<>();
    private final Map<Integer, Long> confirmedMs = new HashMap<>();
    private final WriteHistory<Integer> history = new WriteHistory<>();

    /** @param clock that of the machine with the backup */
    NumberedWrites(String key, InstantSource clock) {
        this.key = key;
        this.copy = "{" + key + "}copy";
        this.clock = clock;
    }

    @Override
    public void work(ClusterClient client) throws IOException {
        int number = sentMs.size();
        sentMs.add(nowMs());
        history.send(number);
        if (!client.askFor(key, "EVAL", SCRIPT, "2", key, copy, number + " ").isError()) {
            confirmedMs.put(number, nowMs());
            history.acknowledge(number);
        }
    }

    /** {@code millis()} would round the time and the offset of the clock apart. */
    private long nowMs() {
        return clock.instant().toEpochMilli();
    }

    /** When the cluster has last confirmed a write. */
    long lastConfirmedMs() {
        assertThat(confirmedMs).as("the confirmed writes to %s", key).isNotEmpty();
        return confirmedMs.values().stream().mapToLong(ms -> ms).max().orElseThrow();
    }

    /** Checks the data of a second: each write that was confirmed before it is there once, but none that was sent later. */
    void assertRight(Moment second, Map<String, String> data) {
        long atMs = second.at() * 1000;
        String place = "%s at %s, %d ms late".formatted(key, Instant.ofEpochMilli(atMs), second.lateMs());
        List<Integer> found = Stream.of(data.getOrDefault(key, "").split(" ")).filter(word -> !word.isEmpty())
                .map(Integer::valueOf).toList();
        assertThat(history.only(number -> sentMs.get(number) <= atMs + second.lateMs())
                .requiring(ack -> confirmedMs.get(ack.write()) < atMs).checkList(found)).as(place).isEmpty();
        assertThat(data.get(copy)).as("the copy of %s", place).isEqualTo(data.get(key));
    }
}
