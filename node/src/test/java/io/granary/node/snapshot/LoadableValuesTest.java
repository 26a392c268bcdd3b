package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No command makes a value that a snapshot leaves out, or that the loader refuses. The arguments are the extreme ones. */
@Tag("system")
@Tag("seeded")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LoadableValuesTest {

    private static final long SEED = Long.getLong("granary.seed", 1);
    private static final int STEPS_OF_KEY = 40;
    private static final String DEEP = "[".repeat(126) + "]".repeat(126);
    private static final Map<String, List<String>> ARGUMENTS = Map.of(
            "%n", List.of("0", "1", "2", "3", "-1", "-2", "4294967295", "9223372036854775807", "-9223372036854775808"),
            "%s", List.of("0", "1", "1", "2", "3", "100"),
            "%f", List.of("0", "-0", "1", "0.5", "0.999999999999", "1e-300", "5e-324", "1.7e308", "-1.7e308", "3e38", "inf", "-inf", "nan"),
            "%t", List.of("", "a", "b", "c", "7", "07", "-0", "\u00ff", "x".repeat(9000)),
            "%i", Stream.concat(IntStream.range(0, 9).mapToObj(i -> i + "-1"), Stream.of("18446744073709551615-1")).toList(),
            "%e", List.of("4000000000000", "70368744177663", "281474976710655", "9223372036854775807"),
            "%p", List.of("$", "$.a", "$.a.a", "$..a", "$..*", "$[0]", "$.a[0][0]", "$.\u00ff", "$[\"\u00ff\"]", "$[\"\\ud800\"]"),
            "%j", List.of("{}", "{\"a\":{\"a\":[]}}", "{\"a\":[[[]]]}", "[1.5,2.5]", "1e308", "18446744073709551615", "\"\\ud800\"",
                    "\"\\u0000\"", "{\"a\":1,\"a\":null}", DEEP, "{\"a\":" + DEEP + "}"));

    @AutoClose
    private final TestNode node = TestNode.start("--save", "", "--stream-node-max-entries", "3");

    @ParameterizedTest
    @ValueSource(strings = {
        "XADD k %i f %t|XADD k %i %t v|XDEL k %i %i|XSETID k 9-9 MAXDELETEDID 0-1|XSETID k %i|XSETID k %i ENTRIESADDED %n|XTRIM k MINID %i",
        "XADD k %i f v|XGROUP CREATE k g 0 MKSTREAM ENTRIESREAD %n|XREADGROUP GROUP g %t STREAMS k >|XGROUP SETID k g %i|XDEL k %i"
                + "|XCLAIM k g %t 0 %i FORCE RETRYCOUNT %n TIME %n|XNACK k g FAIL IDS 1 %i FORCE|XGROUP DELCONSUMER k g %t"
                + "|XIDMPRECORD k %t %t %i|XCFGSET k IDMP-MAXSIZE %n",
        "JSON.SET k $ %j|JSON.SET k %p %j|JSON.MERGE k %p %j|JSON.ARRAPPEND k %p %j|JSON.ARRINSERT k %p 0 %j|JSON.MSET k %p %j k %p %j"
                + "|JSON.NUMINCRBY k %p %f|JSON.NUMMULTBY k %p %f|JSON.STRAPPEND k %p %j",
        "HSET k %t %t|HPEXPIREAT k %e FIELDS 1 %t|HPERSIST k FIELDS 1 %t|HINCRBYFLOAT k %t %f|HDEL k %t",
        "SADD k %t|SADD k %n|SPEXPIREAT k %e MEMBERS 1 %t|SPERSIST k MEMBERS 1 %t|SREM k %t|SUNIONSTORE k k",
        "ZADD k %f %t|ZINCRBY k %f %t|ZUNIONSTORE k 2 k k WEIGHTS %f %f|ZPEXPIREAT k %e MEMBERS 1 %t|ZREM k %t",
        "ARSET k %n %t|ARINSERT k %f|ARSEEK k %n|ARDEL k %n|ARRING k %s %t",
        "BF.RESERVE k %f %s EXPANSION %s|BF.INSERT k CAPACITY %s ERROR %f EXPANSION %s ITEMS %t %n %f %i",
        "CF.RESERVE k %s BUCKETSIZE %s MAXITERATIONS %s EXPANSION %s|CF.INSERT k NOCREATE ITEMS %t %n|CF.DEL k %t",
        "CMS.INITBYDIM k %s %s|CMS.INCRBY k %t %n|CMS.MERGE k 2 k k WEIGHTS %n %n",
        "TOPK.RESERVE k %s %s %s %f|TOPK.ADD k %t %t|TOPK.INCRBY k %t %s",
        "TDIGEST.CREATE k COMPRESSION %s|TDIGEST.ADD k %f %f|TDIGEST.MERGE k 15 k k k k k k k k k k k k k k k",
        "TS.CREATE k RETENTION %s IGNORE %s %f LABELS %t %t|TS.ADD k %s %f|TS.INCRBY k %f TIMESTAMP %s|TS.DEL k %s %s",
        "VADD k VALUES 2 %f %f %t|VADD k VALUES 2 %f 1 %t NOQUANT|VREM k %t|VSETATTR k %t %j"})
    void eachValueCanBeDumpedAndRestored(String commands) {
        List<String> templates = List.of(commands.split("\\|"));
        SplittableRandom random = new SplittableRandom(SEED);
        List<String> history = new ArrayList<>();
        int restored = 0;
        try (Connection client = node.connect()) {
            for (int step = 0; step < Tier.size(400, 3000); step++) {
                if (step % STEPS_OF_KEY == 0) {
                    client.ask("DEL", "k");
                    history.clear();
                }
                String[] request = Stream.of(pick(templates, random).split(" "))
                        .map(word -> pick(ARGUMENTS.getOrDefault(word, List.of(word)), random)).toArray(String[]::new);
                if (client.ask(request) instanceof Frame.ErrorFrame || client.ask("EXISTS", "k").text().equals("0")) {
                    continue;
                }
                history.add(String.join(" ", request).replace("x".repeat(9000), "x..."));
                assertThat(client.cli("RESTORE", "copy", "0", client.ask("DUMP", "k").text(), "REPLACE"))
                        .as("seed %d: %s", SEED, history).isEqualTo("OK");
                restored++;
            }
        }
        assertThat(restored).as("seed %d", SEED).isPositive();
    }

    private static String pick(List<String> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** The deleted entry lies at each place of a node, and the later ones in the same node or in the next. */
    @Test
    void aStreamWhoseLastIdWasSetBackHasAllItsEntries() {
        try (Connection client = node.connect()) {
            for (int before = 1; before <= 7; before++) {
                client.ask("DEL", "s");
                IntStream.rangeClosed(1, before).forEach(i -> client.ask("XADD", "s", i + "-0", "f" + i % 2, "v"));
                for (String line : List.of("XADD s 99 f v", "XDEL s 99", "XSETID s 99 MAXDELETEDID 0-1", "XSETID s 8", "XADD s 9 f v",
                        "XADD s 10 f v")) {
                    assertThat(client.cli(line.split(" "))).doesNotContain("error");
                    assertThat(client.cli("RESTORE", "copy", "0", client.ask("DUMP", "s").text(), "REPLACE")).isEqualTo("OK");
                }
                assertThat(client.ask("XRANGE", "s", "-", "20").items()).hasSize(before + 2);
                assertThat(client.ask("XRANGE", "copy", "-", "20")).isEqualTo(client.ask("XRANGE", "s", "-", "20"));
            }
        }
    }

    @Test
    void aDocumentGetsNoNameThatIsNotUtf8() {
        try (Connection client = node.connect()) {
            client.ask("JSON.SET", "d", "$", "{}");
            assertThat(client.cli("JSON.SET", "d", "$[\"\u00ff\"]", "1")).contains("Couldn't parse as UTF-8 string");
            assertThat(client.cli("JSON.SET", "d", "$[\"\u00c3\u00a9\"]", "1")).isEqualTo("OK");
        }
    }
}
