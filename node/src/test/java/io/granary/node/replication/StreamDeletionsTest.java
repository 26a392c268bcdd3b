package io.granary.node.replication;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.NewerServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** XDELEX, XACKDEL and their options in XADD and XTRIM have the same effects on replicas that know them and on replicas that do not. */
@Tag("system")
class StreamDeletionsTest {

    private static final int SEEDS = Integer.getInteger("granary.seeds", 200);
    private static final long FIRST_SEED = Long.getLong("granary.seed", 1);
    private static final int REQUESTS_MAX = 40;
    private static final int FIRST_ENTRIES = 12;
    private static final int MANY = 30_000;

    @AutoClose
    private final Peer primary = Peer.start(Kind.GRANARY, "--stream-node-max-entries", "3");
    @AutoClose
    private final Peer valkey = Peer.start(NewerServer.VALKEY);
    @AutoClose
    private final Peer redis7 = Peer.start(Kind.REDIS);
    @AutoClose
    private final Peer redis8 = Peer.start(Kind.REDIS_8);
    @AutoClose
    private final Peer granary = Peer.start(Kind.GRANARY);
    private final List<Peer> replicas = List.of(valkey, redis7, redis8, granary);

    @BeforeEach
    void connectTheReplicas() {
        replicas.forEach(replica -> replica.follow(primary.port()));
        replicas.forEach(Peer::awaitLink);
    }

    @Test
    @Tag("seeded")
    void randomDeletionsReachEachReplica() {
        try (Peer alone = Peer.start(Kind.GRANARY, "--stream-node-max-entries", "3")) {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                List<String> requests = requests(seed);
                assertThat(replies(primary, requests)).as("seed %d: %s", seed, requests).isEqualTo(replies(alone, requests));
            }
        }
        awaitReplicas();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            assertSameStream("s" + seed, "seed %d: %s".formatted(seed, requests(seed)));
        }
    }

    @Test
    void oneRequestMayDeleteManyEntries() {
        String ids = IntStream.rangeClosed(2, MANY / 2).mapToObj(Integer::toString).collect(joining(" "));
        replies(primary, IntStream.rangeClosed(1, MANY).mapToObj(i -> "XADD s " + i + " a 1").toList());
        replies(primary, List.of("XGROUP CREATE s g $", "XCLAIM s g c 0 1 " + ids + " FORCE JUSTID",
                "XACKDEL s g DELREF IDS " + (MANY / 2 - 1) + " " + ids, "XTRIM s MAXLEN 2 ACKED"));

        assertThat(primary.text("XLEN", "s")).isEqualTo("2");
        awaitReplicas();
        assertSameStream("s", "the stream");
    }

    private void awaitReplicas() {
        replicas.forEach(replica -> replica.awaitSame(primary));
        assertThat(primary.count("sync_full")).isEqualTo(replicas.size());
    }

    private void assertSameStream(String key, String description) {
        List<Frame> expected = primary.ask("XINFO", "STREAM", key, "FULL", "COUNT", "0").items();
        for (Peer replica : replicas) {
            assertThat(fields(replica.ask("XINFO", "STREAM", key, "FULL", "COUNT", "0").items()))
                    .as("replica %d, %s", replicas.indexOf(replica), description).isEqualTo(fields(expected));
        }
    }

    /** The fields of a stream, a group or a consumer in XINFO STREAM FULL that do not depend on the server. */
    private static List<String> fields(List<Frame> info) {
        List<String> fields = new ArrayList<>();
        for (int i = 0; i < info.size(); i += 2) {
            String name = info.get(i).text();
            if (name.matches("groups|consumers")) {
                info.get(i + 1).items().forEach(each -> fields.addAll(fields(each.items())));
            } else if (name.matches("length|.*-id|entries.*|name|pending")) {
                fields.add(name + " " + CliText.of(info.get(i + 1)));
            }
        }
        return fields;
    }

    private static List<String> replies(Peer server, List<String> requests) {
        return server.connection().askAll(requests.stream().map(CommandLine::split).toList()).stream().map(CliText::of).toList();
    }

    /** Requests for a stream of its own. They end by asking for the lag of its groups. */
    private static List<String> requests(long seed) {
        Random random = new Random(seed);
        List<String> requests = new ArrayList<>();
        IntStream.rangeClosed(1, FIRST_ENTRIES).forEach(i -> requests.add("XADD %s " + i + " a " + i));
        for (String group : List.of("g", "h")) {
            requests.add("XGROUP CREATE %s " + group + " " + any(random, "0", "0", "$"));
            requests.add("XREADGROUP GROUP " + group + " c COUNT " + random.nextInt(FIRST_ENTRIES / 2, FIRST_ENTRIES) + " STREAMS %s >");
            requests.add("XACK %s " + group + " " + ids(random, FIRST_ENTRIES, FIRST_ENTRIES));
        }
        IntStream.rangeClosed(1, random.nextInt(1, REQUESTS_MAX)).forEach(i -> requests.add(request(random, FIRST_ENTRIES + i)));
        requests.add("XINFO GROUPS %s");
        return requests.stream().map(request -> request.formatted("s" + seed)).toList();
    }

    private static String request(Random random, int nextId) {
        String group = any(random, "g", "h");
        String references = any(random, "KEEPREF", "DELREF", "ACKED", "ACKED");
        String ids = ids(random, 4, nextId);
        String threshold = Integer.toString(random.nextInt(nextId));
        String trim = any(random, "MAXLEN ", "MINID ")
                + any(random, threshold, "= " + threshold, "~ " + threshold, "~ " + threshold + " LIMIT 4");
        return any(random,
                "XADD %s " + references + " " + any(random, "", "NOMKSTREAM ", trim + " ", trim + " ") + nextId
                        + any(random, "", "-*") + " a 1",
                "XTRIM %s " + trim + " " + references,
                "XDELEX %s " + any(random, "", references + " ") + "IDS 4 " + ids,
                "XACKDEL %s " + group + " " + any(random, "", references + " ") + "IDS 4 " + ids,
                "XREADGROUP GROUP " + group + any(random, " c", " d") + " COUNT 3 STREAMS %s >",
                "XACK %s " + group + " " + ids,
                "XACK %s " + group + " " + ids);
    }

    private static String ids(Random random, int count, int bound) {
        return random.ints(count, 1, bound).mapToObj(Integer::toString).collect(joining(" "));
    }

    private static String any(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
