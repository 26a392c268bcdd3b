package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Compaction changes no data. In its plays, all nodes compact as soon as they can free a slab, so it also meets the other features. Its
 * client wastes memory: it adds many members to a sorted set, and removes nine of ten. The others get an expiry.
 */
final class MovingMemory implements ProductionFeature {

    private static final String KEY = "moving-memory";
    private static final int MEMBERS = 400;
    private static final int KEPT_SHARE = 10;
    /** The members of so many transactions stay. */
    private static final int KEPT_TURNS = 20;
    private static final long FAR_UNIX_SECONDS = 4_000_000_000L;

    private final Progress turn = new Progress("the turn of the sorted set");
    private final Safety safety;

    MovingMemory(Safety safety) {
        this.safety = safety;
    }

    @Override
    public List<String> directives() {
        return List.of("--active-defrag-ignore-bytes", "1", "--active-defrag-threshold-lower", "0", "--active-defrag-cycle-max", "5",
                "--active-defrag-max-scan-fields", "10");
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::waste);
    }

    private static String member(long number, int index) {
        return "%d:%03d:%s".formatted(number, index, "m".repeat(100));
    }

    private void waste(ClusterClient client) throws IOException {
        long number = turn.next();
        String added = IntStream.range(0, MEMBERS).mapToObj(i -> (i % KEPT_SHARE == 0 ? number : 0) + " " + member(number, i))
                .collect(Collectors.joining(" "));
        List<String> kept = kept(number);
        client.transaction(0, KEY, words("ZADD %s %s", KEY, added),
                words("ZEXPIREAT %s %d MEMBERS %d %s", KEY, FAR_UNIX_SECONDS, kept.size(), String.join(" ", kept)),
                words("ZREMRANGEBYSCORE %s 0 %d", KEY, Math.max(0, number - KEPT_TURNS)));
        if (safety.covers(client, KEY)) {
            turn.confirm();
        }
        Pause.ms(50);
    }

    private static List<String> kept(long number) {
        return IntStream.iterate(0, i -> i < MEMBERS, i -> i + KEPT_SHARE).mapToObj(i -> member(number, i)).toList();
    }

    /** Without a quorum, all turns may be lost. */
    @Override
    public void check(ClusterClient client) throws IOException {
        List<Frame> newest = client.ask("ZRANGE", KEY, "-1", "-1", "WITHSCORES").items();
        long last = newest.isEmpty() ? 0 : Long.parseLong(newest.getLast().text());
        assertThat(last).as(turn.name()).isBetween(turn.confirmed(), turn.sent());
        List<String> kept = last == 0 ? List.of() : kept(last);
        for (String member : kept) {
            assertThat(client.ask("ZSCORE", KEY, member).text()).isEqualTo(Long.toString(last));
        }
        assertThat(client.ask("ZCOUNT", KEY, Long.toString(last), "+inf").text()).isEqualTo(Integer.toString(kept.size()));
    }
}
