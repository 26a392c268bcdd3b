package io.granary.node.features.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.SampleValues;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** UNDO FLUSHALL brings deleted keys back, as ordinary writes. */
@Timeout(180)
@Tag("system")
class FlushUndoTest {

    private static final int DATABASES = 3;

    @TempDir
    private Path folder;

    /** Starts a node that does not wait for further replicas before a full sync. */
    private static LiveServer startPrimary() {
        return TestNode.start("--repl-diskless-sync-delay", "0");
    }

    private static Map<String, Frame> status(Connection client) {
        Map<String, Frame> fields = new HashMap<>();
        List<Frame> reply = client.ask("UNDO", "STATUS").items();
        for (int i = 0; i < reply.size(); i += 2) {
            fields.put(reply.get(i).text(), reply.get(i + 1));
        }
        return fields;
    }

    private static long number(Connection client, String field) {
        return integer(status(client).get(field));
    }

    private static long integer(Frame reply) {
        return Long.parseLong(reply.text());
    }

    /** Undoes the flushes, and returns the number of keys that are back. */
    private static long undo(Connection client, String... options) {
        String[] request = Stream.concat(Stream.of("UNDO", "FLUSHALL"), Stream.of(options)).toArray(String[]::new);
        assertThat(client.ask(request).text()).isEqualTo("OK");
        await().until(() -> number(client, "running") == 0);
        assertThat(status(client).get("problem").text()).isEmpty();
        return number(client, "restored");
    }

    /** The digest of each key in all databases. */
    private static Map<String, String> values(Connection client) {
        Map<String, String> values = new TreeMap<>();
        for (int database = 0; database < DATABASES; database++) {
            client.ask("SELECT", Integer.toString(database));
            List<String> keys = client.ask("KEYS", "*").items().stream().map(Frame::text).toList();
            if (!keys.isEmpty()) {
                List<String> request = new ArrayList<>(List.of("DEBUG", "DIGEST-VALUE"));
                request.addAll(keys);
                List<Frame> digests = client.ask(request.toArray(String[]::new)).items();
                for (int i = 0; i < keys.size(); i++) {
                    values.put(database + ": " + keys.get(i), digests.get(i).text());
                }
            }
        }
        client.ask("SELECT", "0");
        return values;
    }

    /** Names the keys that differ. */
    private static void assertHas(Connection client, Map<String, String> expected) {
        Map<String, String> different = new TreeMap<>();
        Map<String, String> found = values(client);
        expected.forEach((key, digest) -> {
            if (!digest.equals(found.get(key))) {
                different.put(key, "was " + digest + ", is " + found.get(key));
            }
        });
        found.keySet().stream().filter(key -> !expected.containsKey(key)).forEach(key -> different.put(key, "is new"));
        assertThat(different).as("different keys, of %d", expected.size()).isEmpty();
    }

    private static void awaitInSync(Connection replica) {
        await().until(() -> replica.ask("INFO", "replication").text().contains("master_link_status:up"));
    }

    /** Keys of all types, large ones included. */
    private static void fill(Connection client) {
        SampleValues.fill(client, "sample:");
        for (int database = 0; database < DATABASES; database++) {
            client.ask("SELECT", Integer.toString(database));
            for (int i = 0; i < 500; i++) {
                client.ask("SET", "key:" + i, "value " + i, "PXAT", "4000000000000");
            }
        }
        client.ask("SELECT", "0");
    }

    @Test
    void allValuesComeBackAlsoAfterARestart() {
        String[] directives = {"--dir", folder.toString(), "--appendonly", "yes"};
        Map<String, String> before;
        try (LiveServer server = TestNode.start(directives); Connection client = server.connect()) {
            fill(client);
            before = values(client);
            long keys = integer(client.ask("DBSIZE")) + 1000;

            assertThat(client.ask("FLUSHALL").text()).isEqualTo("OK");
            assertThat(integer(client.ask("DBSIZE"))).isZero();

            assertThat(undo(client)).isEqualTo(keys);
            assertHas(client, before);
            assertThat(number(client, "deleted")).isZero();
            assertThat(number(client, "deleted_bytes")).isZero();
        }
        try (LiveServer server = TestNode.start(directives); Connection client = server.connect()) {
            assertHas(client, before);
        }
    }

    /** The file contains the flush, but not a mistake of the last minutes. */
    @Test
    void aNodeThatStartsHasNoDeletedKeys() {
        String[] directives = {"--dir", folder.toString(), "--appendonly", "yes"};
        try (LiveServer server = TestNode.start(directives); Connection client = server.connect()) {
            client.ask("EVAL", "for i = 1, 1000 do redis.call('SET', 'key:' .. i, 'value') end", "0");
            client.ask("FLUSHALL");
        }
        try (LiveServer server = TestNode.start(directives); Connection client = server.connect()) {
            await().until(() -> client.ask("PING").text().equals("PONG"));
            assertThat(undo(client)).isZero();
        }
    }

    /** Otherwise a replica that takes over could bring back keys that clients have deleted since. */
    @Test
    void replicasForgetTheDeletedKeysAfterAnUndo() {
        try (LiveServer server = startPrimary(); Connection client = server.connect();
                LiveServer copy = TestNode.start("--replicaof", "127.0.0.1 " + server.port()); Connection replica = copy.connect()) {
            awaitInSync(replica);
            client.ask("EVAL", "for i = 1, 1000 do redis.call('SET', 'key:' .. i, 'value') end", "0");
            client.ask("FLUSHALL");
            await().until(() -> number(replica, "deleted") > 0);
            undo(client);
            assertThat(integer(client.ask("DEL", "key:1"))).isEqualTo(1);

            await().until(() -> number(replica, "deleted") == 0);
            replica.ask("REPLICAOF", "NO", "ONE");
            assertThat(undo(replica)).isZero();
            assertThat(integer(replica.ask("EXISTS", "key:1"))).isZero();
        }
    }

    @Test
    void anUndoWithoutRestoreSaysWhatIsMissing() {
        try (LiveServer server = TestNode.start("--rename-command", "RESTORE", ""); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            client.ask("FLUSHALL");
            assertThat(client.ask("UNDO", "FLUSHALL").text()).contains("RESTORE, which rename-command has removed");
            assertThat(client.ask("UNDO", "FLUSHALL", "all").text()).contains("syntax error");
        }
    }

    @Test
    void replicasForgetTheDeletedKeysAlsoIfMemoryIsRemoved() {
        try (LiveServer server = TestNode.start("--rename-command", "MEMORY", "", "--repl-diskless-sync-delay", "0");
                Connection client = server.connect();
                LiveServer copy = TestNode.start("--rename-command", "MEMORY", "", "--replicaof", "127.0.0.1 " + server.port());
                Connection replica = copy.connect()) {
            awaitInSync(replica);
            client.ask("SET", "a", "1");
            client.ask("FLUSHALL");
            await().until(() -> number(replica, "deleted") > 0);
            undo(client);

            await().until(() -> number(replica, "deleted") == 0);
            assertThat(integer(client.ask("WAIT", "1", "30000"))).isEqualTo(1);
            assertThat(replica.ask("GET", "a").text()).isEqualTo("1");
            assertThat(client.ask("INFO", "stats").text()).contains("sync_full:1");
        }
    }

    /** The append-only file contains what the replicas were told. */
    @Test
    void theFileOfAnUndoCanBeReadAlsoIfMemoryIsRemoved() {
        String[] directives = {"--dir", folder.toString(), "--appendonly", "yes"};
        try (LiveServer server = TestNode.start(directives); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            client.ask("FLUSHALL");
            undo(client);
            client.ask("SET", "b", "2");
        }
        try (LiveServer server = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--rename-command", "MEMORY", "");
                Connection client = server.connect()) {
            await().untilAsserted(() -> assertThat(client.ask("MGET", "a", "b").toString()).contains("1").contains("2"));
        }
    }

    @Test
    void keysStayInTheirDatabaseWhileDatabasesAreSwapped() {
        int keys = 20_000;
        try (LiveServer server = TestNode.start(); Connection client = server.connect(); Connection operator = server.connect()) {
            for (int database = 0; database < 2; database++) {
                client.ask("SELECT", Integer.toString(database));
                client.ask("EVAL", "for i = 1, " + keys + " do redis.call('SET', 'key:' .. i, ARGV[1]) end", "0", "of " + database);
            }
            client.ask("FLUSHALL");
            operator.ask("UNDO", "FLUSHALL");
            while (number(operator, "running") == 1) {
                for (int i = 0; i < 50; i++) {
                    client.ask("SWAPDB", "0", "1");
                }
            }
            assertThat(number(operator, "restored")).isEqualTo(2L * keys);
            for (int database = 0; database < 2; database++) {
                client.ask("SELECT", Integer.toString(database));
                assertThat(client.ask("EVAL",
                        "local found = {} for i = 1, " + keys + " do found[redis.call('GET', 'key:' .. i)] = true end "
                        + "local count = 0 for _ in pairs(found) do count = count + 1 end return count", "0").text()).isEqualTo("1");
            }
        }
    }

    @ParameterizedTest
    @EitherServer
    void replicasGetTheKeysAsOrdinaryData(Kind kind) {
        try (LiveServer server = startPrimary(); Connection client = server.connect();
                LiveServer copy = kind.start("--replicaof", "127.0.0.1 " + server.port()); Connection replica = copy.connect()) {
            awaitInSync(replica);
            fill(client);
            Map<String, String> before = values(client);
            client.ask("FLUSHALL", "ASYNC");
            undo(client);

            assertThat(integer(client.ask("WAIT", "1", "30000"))).isEqualTo(1);
            assertHas(client, before);
            assertHas(replica, before);
        }
    }

    @Test
    void aReplicaThatHasTakenOverSinceBringsTheKeysBack() {
        try (LiveServer server = startPrimary(); Connection client = server.connect();
                LiveServer copy = TestNode.start("--replicaof", "127.0.0.1 " + server.port()); Connection replica = copy.connect()) {
            awaitInSync(replica);
            fill(client);
            Map<String, String> before = values(client);
            client.ask("FLUSHALL");
            assertThat(integer(client.ask("WAIT", "1", "30000"))).isEqualTo(1);
            assertThat(replica.ask("UNDO", "FLUSHALL").text()).contains("on a primary");
            replica.ask("REPLICAOF", "NO", "ONE");

            undo(replica);

            assertHas(replica, before);
        }
    }

    @Test
    void newerValuesWinAndExpiredKeysStayAway() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            client.ask("MSET", "a", "1", "b", "2", "c", "3");
            client.ask("SET", "soon", "x", "PX", "50");
            client.ask("FLUSHALL");
            client.ask("SET", "a", "new");
            client.ask("FLUSHDB");
            client.ask("SET", "b", "newer");
            await().until(() -> client.ask("SET", "tick", "x", "PX", "60", "NX").text().equals("OK"));
            await().until(() -> integer(client.ask("EXISTS", "tick")) == 0);

            assertThat(undo(client)).isEqualTo(2);

            assertThat(number(client, "written_since")).isEqualTo(2);
            assertThat(client.ask("MGET", "a", "b", "c").items().stream().map(Frame::text)).containsExactly("new", "newer", "3");
            assertThat(integer(client.ask("EXISTS", "soon"))).isZero();
        }
    }

    private static void run(Connection client, String... requests) {
        for (String request : requests) {
            assertThat(client.ask(request.split(" ")).isError()).as(request).isFalse();
        }
    }

    private static List<String> texts(Connection client, String request) {
        return client.ask(request.split(" ")).items().stream().map(Frame::text).toList();
    }

    /** The application creates a series and a stream again, without labels, rule and group. */
    private static void flushUnderAnApplication(Connection client) {
        run(client, "TS.CREATE cpu LABELS tenant acme", "TS.CREATE sums", "TS.CREATERULE cpu sums AGGREGATION sum 100", "TS.ADD cpu 1 5",
                "XGROUP CREATE alerts notify 0 MKSTREAM", "XADD alerts 1-1 text first", "LIMIT alerts MAXLEN 9",
                "BLESS SET alerts NO-EVICT", "SET same value", "FLUSHALL", "TS.ADD cpu 2 7", "XADD alerts 2-1 text next", "SET same value");
        assertThat(undo(client)).isEqualTo(1);
        assertThat(List.of(number(client, "written_since"), number(client, "conflicts"), number(client, "deleted")))
                .containsExactly(3L, 2L, 2L);
        assertThat(status(client).get("conflict_keys").text().split(" ")).containsExactlyInAnyOrder("\"cpu\"", "\"alerts\"");
        assertThat(texts(client, "GETLIMIT alerts")).isEmpty();
    }

    @Test
    void keysThatExistAgainAreKeptUntilTheyReplaceTheNewerOnes() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            flushUnderAnApplication(client);

            assertThat(undo(client, "REPLACE")).isEqualTo(2);

            run(client, "TS.ADD cpu 100 1");
            assertThat(texts(client, "TS.GET sums")).containsExactly("0", "5");
            assertThat(texts(client, "TS.QUERYINDEX tenant=acme")).containsExactly("cpu");
            assertThat(client.cli("XREADGROUP", "GROUP", "notify", "one", "STREAMS", "alerts", ">")).contains("first");
            assertThat(texts(client, "GETLIMIT alerts")).containsExactly("MAXLEN", "9");
            assertThat(texts(client, "BLESS GET alerts")).containsExactly("NO-EVICT");
            assertThat(number(client, "deleted_bytes")).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void copiesChangeLabelQueriesOnlyOnRequestAndNeverFeedLiveSeries(boolean withLabels) {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            flushUnderAnApplication(client);
            run(client, "SET old:alerts taken");

            undo(client, withLabels ? new String[] {"PREFIX", "old:", "WITHLABELS"} : new String[] {"PREFIX", "old:"});

            assertThat(texts(client, "TS.GET old:cpu")).containsExactly("1", "5");
            assertThat(texts(client, "TS.GET cpu")).containsExactly("2", "7");
            assertThat(texts(client, "TS.QUERYINDEX tenant=acme")).isEqualTo(withLabels ? List.of("old:cpu") : List.of());
            run(client, "TS.ADD old:cpu 100 1");
            assertThat(texts(client, "TS.GET sums")).isEmpty();
            assertThat(status(client).get("conflict_keys").text()).isEqualTo("\"alerts\"");

            undo(client, "PREFIX", "older:");
            assertThat(client.cli("XINFO", "GROUPS", "older:alerts")).contains("notify");
            assertThat(texts(client, "GETLIMIT older:alerts")).containsExactly("MAXLEN", "9");
            assertThat(number(client, "deleted_bytes")).isZero();
        }
    }

    /** A sample that closes a bucket would remove a rule whose destination is not back yet. */
    @Test
    void theSourceOfARuleComesBackAfterItsDestination() {
        int rules = 40;
        try (LiveServer server = TestNode.start("--notify-keyspace-events", "Eg"); Connection client = server.connect();
                Connection events = server.connect()) {
            for (int i = 0; i < rules; i++) {
                run(client, "TS.CREATE source" + i, "TS.CREATE sums" + i, "TS.CREATERULE source%d sums%<d AGGREGATION sum 10".formatted(i));
            }
            run(client, "FLUSHALL", "TS.CREATE sums0");
            events.ask("SUBSCRIBE", "__keyevent@0__:restore");

            assertThat(undo(client)).isEqualTo(2 * rules - 1);

            List<String> order = Stream.generate(() -> events.frame().items().getLast().text()).limit(2 * rules - 1).toList();
            assertThat(order.subList(0, rules - 1)).allMatch(key -> key.startsWith("sums"));
            assertThat(number(client, "conflicts")).isEqualTo(1);
        }
    }

    @Test
    void onlyTheLatestFlushReplacesKeys() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            run(client, "SET a 1", "FLUSHALL", "SET a 2", "FLUSHALL", "SET a 3");
            for (int i = 0; i < 2; i++) {
                undo(client, "REPLACE");
                assertThat(client.ask("GET", "a").text()).isEqualTo("2");
            }
            undo(client, "PREFIX", "old:");
            assertThat(client.ask("GET", "old:a").text()).isEqualTo("1");
        }
    }

    @Test
    void anEqualValueThatExpiresEarlierIsAConflict() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            run(client, "SET a 1", "SET b 1 EX 1000", "FLUSHALL", "SET a 1 EX 1000", "SET b 1 EX 2000");
            undo(client);
            assertThat(status(client).get("conflict_keys").text()).isEqualTo("\"a\"");
        }
    }

    @Test
    void aKeyWhoseLimitIsRefusedIsKeptAndTheOthersComeBack() {
        try (LiveServer server = TestNode.start("--rename-command", "LIMIT", "CAP"); Connection client = server.connect()) {
            run(client, "RPUSH jobs mail", "CAP jobs MAXLEN 9", "MSET a 1 b 2 c 3 d 4", "FLUSHALL", "UNDO FLUSHALL");
            await().until(() -> number(client, "running") == 0);

            assertThat(status(client).get("problem").text()).contains("\"jobs\" is back without its BLESS or LIMIT");
            assertThat(List.of(integer(client.ask("DBSIZE")), number(client, "deleted"))).containsExactly(5L, 1L);
        }
    }

    @Test
    void invalidOptionsAreRefused() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            assertThat(client.cli("UNDO", "FLUSHALL", "PREFIX")).contains("syntax error");
            assertThat(client.cli("UNDO", "FLUSHALL", "PREFIX", "")).contains("1 to 1024 bytes");
            assertThat(client.cli("UNDO", "FLUSHALL", "PREFIX", "old:", "REPLACE")).contains("cannot be combined");
            assertThat(client.cli("UNDO", "FLUSHALL", "WITHLABELS")).contains("needs PREFIX");
        }
    }

    /** A node at its limit accepts new data at once after FLUSHALL, and brings the keys back if they still fit. */
    @Test
    void theMemoryOfDeletedKeysIsFreeForNewOnes() {
        try (LiveServer server = TestNode.start("--maxmemory", "20mb"); Connection client = server.connect()) {
            String value = "x".repeat(100_000);
            int keys = 0;
            while (client.ask("SET", "old:" + keys, value).text().equals("OK")) {
                keys++;
            }
            assertThat(keys).isGreaterThan(100);
            client.ask("FLUSHALL");
            for (int i = 0; i < keys / 2; i++) {
                assertThat(client.ask("SET", "new:" + i, value).text()).isEqualTo("OK");
            }

            client.ask("UNDO", "FLUSHALL");
            await().until(() -> number(client, "running") == 0);

            assertThat(status(client).get("problem").text()).isEqualTo("the memory is full");
            assertThat(number(client, "restored")).isBetween(keys / 3L, keys * 2L / 3);
            assertThat(number(client, "restored") + number(client, "deleted")).isEqualTo(keys);
            client.ask("CONFIG", "SET", "maxmemory", "0");
            undo(client);
            assertThat(integer(client.ask("DBSIZE"))).isEqualTo(keys + keys / 2);
        }
    }

    @Test
    void theKeysAreGivenUpWhenTheirTimeIsOver() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            fill(client);
            client.ask("FLUSHALL");
            await().until(() -> number(client, "deleted") > 0);
            client.ask("CONFIG", "SET", "undo-flush-seconds", "1");
            await().until(() -> number(client, "deleted") == 0);
            assertThat(undo(client)).isZero();
            client.ask("CONFIG", "SET", "undo-flush-seconds", "0");
        }
    }

    /** The node is still counting the deleted keys when the undo begins. */
    @Test
    @Tag("seeded")
    void anUndoAtOnceBringsAllKeysBack() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            for (int i = 0; i < Tier.size(1, 3); i++) {
                client.ask("DEBUG", "POPULATE", "200000", "key", "10");
                client.ask("FLUSHALL");
                assertThat(undo(client)).isEqualTo(200_000);
            }
        }
    }

    @Test
    void searchIndexesComeBack() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            client.ask("FT.CREATE", "books", "PREFIX", "1", "book:", "SCHEMA", "title", "TEXT");
            for (int i = 0; i < 50; i++) {
                client.ask("HSET", "book:" + i, "title", i % 2 == 0 ? "river" : "tower");
            }
            client.ask("FLUSHALL");
            undo(client);
            await().untilAsserted(() -> assertThat(
                    integer(client.ask("FT.SEARCH", "books", "river", "LIMIT", "0", "0").items().getFirst())).isEqualTo(25));
        }
    }

    /** An application makes its index again as soon as it is missing. Then the definitions of the others come back beside it. */
    @Test
    void searchIndexesComeBackBesideNewOnes() {
        try (LiveServer server = TestNode.start(); Connection client = server.connect()) {
            client.ask("HSET", "book:1", "title", "river", "year", "1999");
            client.ask("FT.CREATE", "books", "PREFIX", "1", "book:", "SCHEMA", "title", "TEXT");
            client.ask("FT.CREATE", "years", "PREFIX", "1", "book:", "SCHEMA", "title", "TEXT");
            client.ask("FT.ALIASADD", "shelf", "books");
            client.ask("FLUSHALL");
            client.ask("FT.CREATE", "years", "PREFIX", "1", "book:", "SCHEMA", "year", "NUMERIC");

            undo(client);

            assertThat(client.ask("FT._LIST").items().stream().map(Frame::text)).containsExactlyInAnyOrder("books", "years");
            assertThat(client.ask("FT.SEARCH", "shelf", "river", "NOCONTENT").items().getLast().text()).isEqualTo("book:1");
            assertThat(client.ask("FT.SEARCH", "years", "@year:[1999 1999]", "NOCONTENT").items().getLast().text()).isEqualTo("book:1");
            assertThat(number(client, "conflicts")).isEqualTo(1);

            run(client, "FT.CREATE newest PREFIX 1 book: SCHEMA year NUMERIC");
            undo(client, "REPLACE");

            assertThat(texts(client, "FT._LIST")).containsExactlyInAnyOrder("books", "years", "newest");
            await().untilAsserted(() -> assertThat(texts(client, "FT.SEARCH years river NOCONTENT")).contains("book:1"));
            assertThat(number(client, "deleted")).isZero();
        }
    }
}
