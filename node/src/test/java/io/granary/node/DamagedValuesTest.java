package io.granary.node;

import static io.granary.node.ValueDamage.KEY;
import static io.granary.node.ValueDamage.TEXT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.CliText;
import io.granary.slots.SlotSet;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.kit.Connection;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.tree.Miscount;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A damaged value costs its key. */
class DamagedValuesTest {

    private static final String NAMED = "\"spoiled\" in database 0";
    private static final String ERROR = "ERR the value of the key \"spoiled\" is damaged. Remove it with DEL or SET";

    /** In {@code fill}, # stands for {@link ValueDamage#TEXT}, or for a long text. */
    private enum Sample {
        DOCUMENT(1, "JSON.MERGE spoiled $ {\"a\":1,\"#\":[1]}", "JSON.GET spoiled", "JSON.ARRAPPEND spoiled $..* 1"),
        LARGE_DOCUMENT(20, DOCUMENT),
        HASH(1, "HSET spoiled # value", "HGETALL spoiled", "HSET spoiled a b"),
        SET(1, "SADD spoiled #", "SMEMBERS spoiled", "SUNIONSTORE union spoiled"),
        SORTED_SET(1, "ZADD spoiled 1 #", "ZRANGE spoiled 0 -1 WITHSCORES", "ZPOPMIN spoiled"),
        LIST(1, "RPUSH spoiled # value", "LRANGE spoiled 0 -1", "LPOP spoiled"),
        LARGE_LIST(20, LIST),
        STREAM(20, "XADD spoiled * field #", "XRANGE spoiled - +", "XADD spoiled * a b");

        final int count;
        final String fill;
        final String read;
        final String write;

        Sample(int count, Sample small) {
            this(count, small.fill, small.read, small.write);
        }

        Sample(int count, String fill, String read, String write) {
            this.count = count;
            this.fill = fill;
            this.read = read;
            this.write = write;
        }
    }

    private static TestNode start(String... directives) {
        return TestNode.startExpiring(Stream.concat(Stream.of("--save", "", "--repl-diskless-sync-delay", "0"), Stream.of(directives))
                .toArray(String[]::new));
    }

    private static String ask(Connection client, String line) {
        return client.cli(line.split(" ", -1));
    }

    private static String problems(Connection client) {
        return ask(client, "PROBLEMS").replace("\\", "");
    }

    private static void fill(Connection client, Sample sample) {
        client.askAll(IntStream.range(0, sample.count)
                .mapToObj(i -> sample.fill.replace("#", i == sample.count / 2 ? TEXT : "e".repeat(600) + i))
                .map(line -> Stream.of(line.split(" ")).map(word -> word.getBytes(StandardCharsets.US_ASCII)).toList()).toList());
    }

    private static void spoil(TestNode node, Connection client, Sample sample) {
        fill(client, sample);
        ValueDamage.spoil(node);
    }

    @Test
    @Tag("system")
    void aReadGetsAnErrorAndTheKeyIsAProblemUntilItIsRemoved() {
        try (TestNode node = start(); Connection client = node.connect()) {
            for (Sample sample : Sample.values()) {
                for (String removal : List.of("DEL spoiled", "SET spoiled new", "RENAME healthy spoiled", "FLUSHALL")) {
                    fill(client, sample);
                    ask(client, "COPY spoiled healthy");
                    ValueDamage.spoil(node);
                    for (String request : List.of(sample.read, sample.read, sample.write, "DUMP spoiled")) {
                        assertThat(ask(client, request)).as(sample + ": " + request).endsWith(ERROR);
                    }
                    assertThat(problems(client)).contains("damaged-value", NAMED);
                    assertThat(ask(client, removal)).doesNotContain("error");
                    assertThat(problems(client)).as(sample + ": " + removal).doesNotContain("damaged-value");
                    ask(client, "DEL spoiled healthy");
                }
            }
        }
    }

    @Test
    void transactionsScriptsAndOtherReadersGoOn() {
        try (TestNode node = start(); Connection client = node.connect()) {
            spoil(node, client, Sample.DOCUMENT);
            Stream.of("MULTI", "INCR n", "JSON.GET spoiled", "INCR n").forEach(line -> ask(client, line));
            assertThat(ask(client, "EXEC")).containsSubsequence("(integer) 1", ERROR, "(integer) 2");
            for (String request : List.of("EVAL redis.call('INCR','n')redis.call('JSON.GET','spoiled') 0", "DEBUG DIGEST",
                    "JSON.MGET missing spoiled $", Sample.DOCUMENT.write)) {
                assertThat(ask(client, "JSON.SET spoiled $ {}")).isEqualTo("OK");
                spoil(node, client, Sample.DOCUMENT);
                assertThat(ask(client, request)).as(request).contains(ERROR);
            }
            ask(client, "RENAME spoiled aside");
            assertThat(problems(client)).contains("\"aside\"").doesNotContain(NAMED);
            assertThat(ask(client, "INCR n")).isEqualTo("(integer) 4");
        }
    }

    @Test
    @Tag("system")
    void aSearchNamesTheKeyAndAnIndexLeavesItOut() {
        try (TestNode node = start(); Connection client = node.connect()) {
            ask(client, "FT.CREATE early ON JSON SCHEMA $.a AS a NUMERIC");
            ask(client, "JSON.SET healthy $ {\"a\":1}");
            fill(client, Sample.DOCUMENT);
            assertThat(ask(client, "FT.SEARCH early *")).contains(KEY, "healthy");
            ValueDamage.spoil(node);
            assertThat(ask(client, "FT.SEARCH early *")).contains(ERROR);
            assertThat(ask(client, "FT.SEARCH early *")).contains("healthy");

            ask(client, "DEL spoiled");
            spoil(node, client, Sample.HASH);
            ask(client, "HSET other a 1");
            ask(client, "FT.CREATE late SCHEMA a NUMERIC");
            await().untilAsserted(() -> assertThat(problems(client)).contains(NAMED));
            await().untilAsserted(() -> assertThat(ask(client, "FT.SEARCH late *")).contains("other").doesNotContain(KEY));
        }
    }

    @Test
    void theExpiryOfFieldsPassesTheValueAndThatOfTheKeyRemovesIt() {
        try (TestNode node = start(); Connection client = node.connect()) {
            ask(client, "DEBUG SET-ACTIVE-EXPIRE 0");
            fill(client, Sample.HASH);
            ask(client, "HPEXPIRE spoiled 1 FIELDS 1 needle");
            ValueDamage.spoil(node);
            ask(client, "DEBUG SET-ACTIVE-EXPIRE 1");
            await().untilAsserted(() -> assertThat(problems(client)).contains(NAMED));
            ask(client, "PEXPIRE spoiled 1");
            await().untilAsserted(() -> assertThat(problems(client)).doesNotContain(NAMED));
        }
    }

    @Test
    void anUndoBringsAllOtherKeysBack() {
        try (TestNode node = start(); Connection client = node.connect()) {
            ask(client, "MSET a 1 b 2 c 3");
            spoil(node, client, Sample.DOCUMENT);
            ask(client, "FLUSHALL");
            assertThat(ask(client, "UNDO FLUSHALL")).isEqualTo("OK");
            await().untilAsserted(() -> assertThat(node.log()).contains("UNDO leaves out the key \"spoiled\""));
            await().untilAsserted(() -> assertThat(ask(client, "DBSIZE")).isEqualTo("(integer) 3"));
        }
    }

    @Test
    @Tag("system")
    void aSaveFinishesAndNamesTheKeyThatItLeavesOut() {
        try (TestNode node = start(); Connection client = node.connect()) {
            ask(client, "MSET a 1 b 2 c 3");
            for (Sample sample : Sample.values()) {
                spoil(node, client, sample);
                assertSavedWithoutTheKey(node, client);
            }
            IntStream.range(0, 20).forEach(i -> ask(client, "HSET spoiled field" + i + " " + "v".repeat(600)));
            ValueDamage.change(node, (store, record) -> Miscount.addElement(store.newTrees().head(store.head(record))));
            assertSavedWithoutTheKey(node, client);
        }
    }

    @Test
    @Tag("system")
    void aFrameThatCannotBeExpandedIsADamagedValue() {
        try (TestNode node = start("--compression", "yes"); Connection client = node.connect()) {
            ask(client, "MSET a 1 b 2 c 3");
            for (List<String> requests : List.of(
                    List.of("SET spoiled", "APPEND spoiled x", "RENAME spoiled a", "GET spoiled"),
                    List.of("HSET spoiled f", "HDEL spoiled f", "HGETALL spoiled"),
                    List.of("RPUSH spoiled " + "x".repeat(9000), "LRANGE spoiled 0 -1", "LPOP spoiled"),
                    List.of("RPUSH spoiled " + "x".repeat(9000), "LMOVE spoiled other LEFT LEFT"),
                    List.of("RPUSH spoiled " + "x".repeat(9000), "RPUSH spoiled x"),
                    List.of("XADD spoiled * f", "XADD spoiled * f x"),
                    List.of("XADD spoiled * f", "XRANGE spoiled - +", "DUMP spoiled"))) {
                ForcedCompression.apply(node.node(), SlotSet.ALL, "");
                ask(client, requests.getFirst() + " " + "x".repeat(1000));
                await().until(() -> node.node().keyspace().compression().openBytes() == 0);
                ValueDamage.spoilFrames(node);
                requests.stream().skip(1).forEach(request -> assertThat(ask(client, request)).as(request).endsWith(ERROR));
                assertSavedWithoutTheKey(node, client);
            }
        }
    }

    @Test
    @Tag("system")
    void aReplicaThatMeetsACorruptFrameInAWriteTakesAFullSync() {
        try (TestNode node = start("--compression", "yes"); Connection client = node.connect();
                TestNode other = start("--replicaof", "127.0.0.1", "" + node.port()); Connection replica = other.connect()) {
            await().until(() -> other.node().keyspace().compression().isOn());
            ask(client, "SET spoiled " + "x".repeat(1000));
            await().until(() -> ask(replica, "STRLEN spoiled").endsWith("1000"));
            ValueDamage.spoilFrames(other);
            ask(client, "APPEND spoiled y");
            await().untilAsserted(() -> assertThat(ask(replica, "STRLEN spoiled")).endsWith("1001"));
            assertThat(ask(replica, "GET spoiled")).isEqualTo(ask(client, "GET spoiled"));
            assertThat(ask(client, "INFO stats")).contains("sync_full:2");
        }
    }

    @Test
    void aSortThatMeetsACorruptFrameInAPatternGetsAnError() {
        try (TestNode node = start("--compression", "yes"); Connection client = node.connect()) {
            ForcedCompression.apply(node.node(), SlotSet.ALL, "");
            ask(client, "SET spoiled " + "x".repeat(1000));
            ask(client, "RPUSH names spoiled");
            ValueDamage.spoilFrames(node);
            assertThat(ask(client, "SORT names ALPHA GET * STORE sorted")).endsWith("one of the keys is damaged");
            assertThat(ask(client, "DBSIZE")).isEqualTo("(integer) 2");
        }
    }

    private static void assertSavedWithoutTheKey(TestNode node, Connection client) {
        int logged = node.log().length();
        assertThat(ask(client, "SAVE")).isEqualTo("OK");
        assertThat(problems(client)).contains(NAMED);
        assertThat(ask(client, "DEBUG RELOAD")).isEqualTo("OK");
        assertThat(node.log().substring(logged)).contains("A snapshot leaves out the key " + NAMED, "The RDB lacks the key " + NAMED);
        assertThat(ask(client, "DBSIZE")).isEqualTo("(integer) 3");
        assertThat(problems(client)).doesNotContain(NAMED);
    }

    @Test
    @Tag("system")
    void aFullSyncARewriteAndMigrateBringAllOtherKeys() {
        try (TestNode node = start("--aof-use-rdb-preamble", "no"); Connection client = node.connect();
                TestNode other = start(); Connection atOther = other.connect()) {
            spoil(node, client, Sample.LARGE_DOCUMENT);
            ask(client, "MSET a 1 b 2 c 3");
            assertThat(ask(client, "MIGRATE 127.0.0.1 " + other.port() + "  0 60000 KEYS spoiled a")).contains(ERROR);
            assertThat(ask(atOther, "KEYS *")).isEqualTo("1) \"a\"");

            ask(atOther, "REPLICAOF 127.0.0.1 " + node.port());
            await().untilAsserted(() -> assertThat(ask(atOther, "DBSIZE")).isEqualTo("(integer) 2"));
            assertThat(other.log()).contains("The RDB lacks the key " + NAMED);

            ask(client, "CONFIG SET appendonly yes");
            await().untilAsserted(() -> assertThat(node.log()).contains("AOF rewrite finished successfully"));
        }
    }

    @Test
    void aFaultOfTheAllocatorIsNotTakenForDamage() {
        try (NativeMemory memory = NativeMemory.reserve(1L << 26, MemoryOptions.TEST)) {
            assertThatThrownBy(() -> new Heap(memory).free(-1L << 40)).isInstanceOfSatisfying(RuntimeException.class,
                    fault -> assertThat(ValueCheck.isOfAllocator(fault)).isTrue());
        }
    }

    @Test
    @Tag("system")
    void aSlotMoveNamesTheKeyAndSucceedsWithoutIt() {
        try (TestNode source = start("--cluster-enabled", "yes"); Connection client = source.connect();
                TestNode target = start("--cluster-enabled", "yes"); Connection atTarget = target.connect()) {
            ask(client, "CLUSTER ADDSLOTSRANGE 0 16383");
            ask(client, "CLUSTER MEET 127.0.0.1 " + target.port());
            String id = atTarget.ask("CLUSTER", "MYID").text();
            await().until(() -> ask(client, "CLUSTER NODES").contains(id) && ask(atTarget, "CLUSTER INFO").contains("cluster_state:ok")
                    && ask(client, "SET {spoiled}other 1").equals("OK"));
            String move = "CLUSTER MIGRATESLOTS SLOTSRANGE %1$s %1$s NODE %2$s".formatted(client.ask("CLUSTER", "KEYSLOT", KEY).text(), id);
            for (Sample sample : List.of(Sample.DOCUMENT, Sample.LARGE_LIST)) {
                spoil(source, client, sample);
                int logged = source.log().length();
                await().untilAsserted(() -> assertThat(ask(client, move)).isEqualTo("OK"));
                await().untilAsserted(() -> assertThat(source.log().substring(logged)).contains("\"spoiled\" is damaged"));
                await().until(() -> atTarget.ask("CLUSTER", "GETSLOTMIGRATIONS").items().stream()
                        .allMatch(job -> CliText.of(job).contains("\"failed\"")));
                assertThat(ask(client, "DEL spoiled")).isEqualTo("(integer) 1");
            }
            await().untilAsserted(() -> assertThat(ask(client, move)).isEqualTo("OK"));
            await().untilAsserted(() -> assertThat(ask(atTarget, "GET {spoiled}other")).isEqualTo("\"1\""));
        }
    }
}
