package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The order and the scans of collections follow the directives of the encodings as in Redis 8, below and above 8 KB. */
@Tag("seeded")
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OrderAndScansTest {

    private RedisServer server;
    private TestNode node;
    private Connection redis;
    private Connection granary;

    @BeforeAll
    void start() throws IOException {
        server = NewerServer.REDIS.start();
        node = TestNode.start("--enable-debug-command", "yes", "--save", "");
        redis = server.connection();
        granary = Connection.to(node.port());
    }

    @AfterAll
    void stop() {
        granary.close();
        node.close();
        server.close();
    }

    @BeforeEach
    void reset() {
        same("FLUSHALL", "CONFIG SET hash-max-listpack-value 64 set-max-intset-entries 1100");
    }

    private void same(String... requests) {
        List<List<byte[]>> split = List.of(requests).stream().map(CommandLine::split).toList();
        List<Frame> expected = redis.askAll(split);
        List<Frame> replies = granary.askAll(split);
        IntStream.range(0, requests.length).forEach(i -> assertThat(replies.get(i)).as(requests[i]).isEqualTo(expected.get(i)));
    }

    private void same(int times, IntFunction<String> request) {
        same(IntStream.range(0, times).mapToObj(request).toArray(String[]::new));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HSET k %064d %<064d | 512  | HSCAN k 0 COUNT 1; HGETALL k; HRANDFIELD k 999
            SADD k %064d        | 128  | SSCAN k 0 COUNT 1; SMEMBERS k; SORT k BY nosort DESC LIMIT 2 5; SORT k BY w* ALPHA
            SADD k %d000000000  | 1100 | SSCAN k 0 COUNT 1; SORT k BY nosort; SINTERSTORE d k k; SMEMBERS d; SUNIONSTORE d k; SMEMBERS d
            SADD k %d           | 20   | SORT k BY nosort STORE d; LRANGE d 0 -1; EVAL "return redis.call('SORT','k','BY','x')" 0
            ZADD k 0 %064d      | 128  | ZSCAN k 0 COUNT 1; ZUNIONSTORE d 1 k WEIGHTS -1; ZRANGE d 0 1 WITHSCORES
            """)
    void withinTheLimitsAValueHasItsOrderAndOneScanReturnsIt(String addition, int size, String reads) {
        same(size, i -> addition.formatted(size - i));
        same(reads.split("; "));
        same("DEBUG RELOAD", "OBJECT ENCODING k");
        same(reads.split("; "));
        assertThat(granary.ask("RESTORE", "k", "0", redis.ask("DUMP", "k").text(), "REPLACE").text()).isEqualTo("OK");
        same(reads.split("; "));
    }

    @ParameterizedTest
    @CsvSource({"HSET k %d 1, 513, HSCAN", "SADD k m%d, 129, SSCAN", "SADD k %d, 1101, SSCAN", "ZADD k 1 m%d, 129, ZSCAN"})
    void beyondTheLimitsAScanTakesStepsAndGoesOnWhileTheValueGrows(String addition, int size, String scan) {
        same(size, i -> addition.formatted(i));
        for (Connection each : List.of(redis, granary)) {
            List<Frame> whole = each.ask(scan, "k", "0", "COUNT", "9999").items();
            assertThat(whole.getFirst().text()).isEqualTo("0");
            List<Frame> found = new ArrayList<>();
            String cursor = "0";
            int calls = 0;
            do {
                List<Frame> page = each.ask(scan, "k", cursor).items();
                cursor = page.getFirst().text();
                found.addAll(page.getLast().items());
                if (++calls == 3) {
                    assertThat(found).hasSizeBetween(30, whole.getLast().items().size() - 1);
                    each.askAll(IntStream.range(0, 1000).mapToObj(i -> CommandLine.split(addition.formatted(100_000 + i))).toList());
                }
            } while (!cursor.equals("0") && calls < 9999);
            assertThat(calls).isBetween(4, 999);
            assertThat(whole.getLast().items()).allMatch(new HashSet<>(found)::contains);
        }
    }

    @Test
    void aLoadedValueGetsTheEncodingOfThePresentLimits() {
        same(200, i -> "HSET hash %d %<0400d".formatted(i));
        same(1000, i -> "SADD set %d000000000".formatted(i + 1));
        same("CONFIG SET hash-max-listpack-value 400 set-max-intset-entries 512", "DEBUG RELOAD");
        same("OBJECT ENCODING hash", "HLEN hash", "OBJECT ENCODING set");
        same("CONFIG SET set-max-intset-entries 1000", "DEBUG RELOAD", "OBJECT ENCODING set", "SSCAN set 0");
    }

    @Test
    void noListpackOfGranaryExceedsOneMegabyte() {
        same("CONFIG SET hash-max-listpack-value 100000");
        same(10, i -> "HSET k %d %<0100000d".formatted(i));
        same("OBJECT ENCODING k", "HKEYS k", "HSET k last " + "x".repeat(100_000), "HGET k 3", "HLEN k");
        assertThat(granary.ask("OBJECT", "ENCODING", "k").text()).isEqualTo("hashtable");
    }

    /** Only a listpack of Redis has definite answers if the scores contradict the order of the members. */
    @ParameterizedTest
    @CsvSource({"5, false", "128, false", "100, true", "200, true", "1000, true"})
    void rangesOfMembersWithDifferentScores(int size, boolean rising) {
        Random random = new Random(Seeds.first());
        IntFunction<String> member = (size == 128 ? "%064d" : "%05d")::formatted;
        same(size, i -> "ZADD k " + (rising ? i / 3 : random.nextInt(size)) + " " + member.apply(i));
        IntFunction<String> bound = kind -> "[([([(-+".charAt(kind) + (kind < 6 ? member.apply(random.nextInt(size)) : "");
        for (String request : List.of("ZLEXCOUNT k %s %s", "ZRANGEBYLEX k %s %s LIMIT 0 9", "ZREVRANGEBYLEX k %s %s LIMIT 0 9",
                "ZREMRANGEBYLEX k %s %s")) {
            same(100, _ -> request.formatted(bound.apply(random.nextInt(8)), bound.apply(random.nextInt(8))));
        }
    }
}
