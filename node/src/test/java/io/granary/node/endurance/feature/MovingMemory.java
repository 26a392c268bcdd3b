package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compaction changes no data. In its plays, all nodes compact as soon as they can free a slab, so it also meets the other features. Its
 * client wastes memory: it adds many members to a sorted set, and removes nine of ten.
 */
final class MovingMemory implements Feature {

    private static final String KEY = "moving-memory";
    private static final int MEMBERS = 400;
    private static final int KEPT_SHARE = 10;
    /** The members of so many transactions stay. */
    private static final int KEPT_TURNS = 20;

    private final Progress turn = new Progress("the turn of the sorted set");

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
        Stream<String> added = IntStream.range(0, MEMBERS).boxed().flatMap(i -> Stream.of(Long.toString(number), member(number, i)));
        Stream<String> removed = IntStream.range(0, MEMBERS).filter(i -> i % KEPT_SHARE != 0).mapToObj(i -> member(number, i));
        client.transaction(0, KEY,
                Stream.concat(Stream.of("ZADD", KEY), added).toArray(String[]::new),
                Stream.concat(Stream.of("ZREM", KEY), removed).toArray(String[]::new),
                new String[] {"ZREMRANGEBYSCORE", KEY, "-inf", Long.toString(number - KEPT_TURNS)});
        turn.confirm();
        Pause.ms(50);
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        long last = Long.parseLong(client.ask("ZRANGE", KEY, "-1", "-1", "WITHSCORES").items().getLast().text());
        turn.check(last);
        for (int i = 0; i < MEMBERS; i += KEPT_SHARE) {
            assertThat(client.ask("ZSCORE", KEY, member(last, i)).text()).isEqualTo(Long.toString(last));
        }
        assertThat(client.ask("ZCOUNT", KEY, Long.toString(last), "+inf").text()).isEqualTo(Integer.toString(MEMBERS / KEPT_SHARE));
    }
}
