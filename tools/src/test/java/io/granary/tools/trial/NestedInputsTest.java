package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.persistence.rdb.FunctionsPayload;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each nested input at its limit. Event loops have large stacks. But searches run on other threads, too, and so do the documents, indexes
 * and libraries that a node saves, loads or receives. New processes need the most stack, because they interpret their code.
 */
@Tag("system")
class NestedInputsTest {

    private static final int TIMEOUT_MS = 60_000;

    private static final String DOCUMENT = "{\"t\":[\"x\"],\"n\":[0],\"a\":" + nested("{\"a\":", "1", "}", 126) + "}";
    private static final String EXPRESSION = nested("abs(0||1&&1==0+1*1^", "1", ")", 49);

    /** The longest chains that RE2/J follows when it parses, compiles and matches. Each is found in the text {@code x}. */
    private static final List<String> REGULAR_EXPRESSIONS = List.of(
            "^".repeat(10_000), nested("(", "x", ")", 4999), "(|)".repeat(3333), "(?:y?){1000}", "x{0,1000}".repeat(9),
            ".".repeat(4990) + "y|" + ".".repeat(4990) + "z|x");

    /** Filters that hold for each value. The last one descends as far as it may, and then matches the longest regular expression. */
    private static final List<String> FILTERS = List.of(
            "[?" + nested("(false||true&&", "true", ")", 127) + "]",
            "[?" + nested("false||true&&'x'==$.t[?", "true", "]", 127) + "]",
            "[?" + nested("$" + ".a".repeat(126) + "[?", "'x'=~'" + "(|)".repeat(3333) + "'", "]", 8) + "]");

    private static final String RECURSION = "local function f(n) if n == 0 then return 1 end return 1 * f(n - 1) end ";

    /** Expressions of Lua with the value 1, which a library may also calculate while it is loaded. */
    private static final List<String> LUA = List.of(
            "f(19000)", nested("(", "1", ")", 190), "#" + nested("{", "", "}", 190), "1" + "*f(0)".repeat(9900),
            nested("(function() return ", "1", " end)()", 60), "(function(t) t.t = t return #t" + ".t".repeat(990) + " end)({1})",
            "(('a'):rep(990):find(('a?'):rep(990)))");

    private static String nested(String before, String innermost, String after, int levels) {
        return before.repeat(levels) + innermost + after.repeat(levels);
    }

    @Test
    void processesAnswerThemAlsoAsReplicasAndAfterEachKindOfStart(@TempDir Path folder) throws IOException {
        Program launcher = Program.granary(TestDistribution.built().resolve("bin/granary-server"));
        try (TrialCluster cluster = TrialCluster.start(Collections.nCopies(2, launcher), NodePorts.next(2), folder, TIMEOUT_MS,
                "--appendonly", "yes", "--cluster-shared", "functions", "--cluster-replica-no-failover", "yes", "--rehearsal", "no",
                "--enable-debug-command", "yes")) {
            TrialNode primary = cluster.nodes().getFirst();
            TrialNode replica = cluster.replicaOf(primary);
            try (Connection client = connect(primary.address().port())) {
                store(client, client);
                search(client);
                calculate(client);
                assertThat(ask(client, "WAIT 1 0").text()).isEqualTo("1");
            }
            assertStored(replica);

            // The primary repeats the commands of its append-only file. The replica loads a snapshot.
            replica.ask("BGREWRITEAOF");
            await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> replica.info("persistence").number("aof_rewrite_in_progress") == 0);
            replica.stop();
            primary.stop();
            primary.start();
            replica.start();
            cluster.awaitRunning();
            cluster.awaitSettled();
            assertStored(primary);
            assertStored(replica);

            long fullSyncs = primary.info("stats").number("sync_full");
            primary.ask("DEBUG", "CHANGE-REPL-ID");
            primary.ask("CLIENT", "KILL", "TYPE", "replica");
            await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> primary.info("stats").number("sync_full") > fullSyncs);
            cluster.awaitSettled();
            assertStored(replica);
        }
    }

    /** The virtual threads of an application's JVM have the default stack. */
    @Test
    void embeddedNodesAnswerSearches() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2);
                Connection first = connect(cluster.node(0).port());
                Connection second = connect(cluster.node(1).port())) {
            store(first, second);
            search(first);
        }
    }

    /** Stores an index, a library, and a document at the owners of the first and the second half of the slots. */
    private static void store(Connection first, Connection second) {
        ask(first, "FT.CREATE i ON JSON FILTER " + EXPRESSION + " SCHEMA $.t" + FILTERS.get(0) + " AS t TEXT $.t" + FILTERS.get(1)
                + " AS g TAG $.n" + FILTERS.get(2) + " AS n NUMERIC");
        for (String key : List.of("{b}", "{a}")) {
            Connection owner = key.equals("{b}") ? first : second;
            ask(owner, "JSON.SET " + key + " $", DOCUMENT);
            ask(owner, "JSON.MERGE " + key + " $", DOCUMENT);
            FILTERS.forEach(filter -> ask(owner, "JSON.NUMINCRBY " + key, "$.n" + filter, "1"));
        }
        restoreLibrary(first, "#!lua name=deep\n" + RECURSION + "local all = {" + String.join(",", LUA) + "} "
                + "redis.register_function{function_name = 'all', callback = function() return all end, flags = {'no-writes'}}");
    }

    /** FUNCTION LOAD gives a library half a second, as in Redis, so its result would depend on the speed of the machine. */
    private static void restoreLibrary(Connection client, String code) {
        try (Arena arena = Arena.ofConfined()) {
            byte[] payload = FunctionsPayload.of(List.of(code.getBytes()), false, arena).toArray(ValueLayout.JAVA_BYTE);
            assertThat(client.ask(List.of("FUNCTION".getBytes(), "RESTORE".getBytes(), payload)).text()).isEqualTo("OK");
        }
    }

    private static void assertStored(TrialNode node) {
        try (Connection client = connect(node.address().port())) {
            ask(client, "READONLY");
            assertThat(ask(client, "JSON.GET {b}").text()).isEqualTo(DOCUMENT.replace("[0]", "[3]"));
            assertThat(ask(client, "FCALL_RO all 0").items()).map(Frame::text).hasSameSizeAs(LUA).containsOnly("1");
            await().atMost(Duration.ofMillis(TIMEOUT_MS)).untilAsserted(() ->
                    assertThat(ask(client, "FT.SEARCH i", "x @g:{x} @n:[3 3]", "NOCONTENT").items()).hasSize(3));
        }
    }

    private static void search(Connection client) {
        // each level of the first query makes three levels of its tree
        for (String query : List.of(nested("(@n:[9 9]|@n:[3 3] ", "x", ")=>{$weight:1}", 255), nested("-(-(", "--x", "))", 63),
                "x " + "~".repeat(255) + "x", nested("@t:(", "x", ")", 127), "y|".repeat(2000) + "x")) {
            for (String dialect : List.of("1", "2")) {
                assertThat(ask(client, "FT.SEARCH i", query, "NOCONTENT", "TIMEOUT", "0", "DIALECT", dialect).items()).hasSize(3);
                assertThat(ask(client, "FT.AGGREGATE i", query, "TIMEOUT", "0", "DIALECT", dialect).items()).hasSize(3);
                assertThat(ask(client, "FT.EXPLAIN i", query, "DIALECT", dialect).text()).contains("x");
            }
        }
        for (String filter : FILTERS) {
            assertThat(ask(client, "FT.SEARCH i * TIMEOUT 0 RETURN 3 $.n" + filter + " AS v").items().getLast().items())
                    .map(Frame::text).containsExactly("v", "3");
        }
        // the nodes run the steps before the first GROUPBY, and the client's node runs the others
        for (String steps : List.of(" APPLY " + EXPRESSION + " AS v", " APPLY 1" + "^1".repeat(30_000) + " AS v",
                " APPLY 1 AS v FILTER 1".repeat(10_000), " APPLY 1 AS v" + " SORTBY 1 @v GROUPBY 1 @v".repeat(31))) {
            assertThat(ask(client, "FT.AGGREGATE i * TIMEOUT 0" + steps + " GROUPBY 1 @v" + steps).items().getLast().items())
                    .map(Frame::text).containsExactly("v", "1");
        }
        assertThat(ask(client, "FT.AGGREGATE i * TIMEOUT 0 APPLY 1 AS v" + " GROUPBY 0 REDUCE COLLECT 3 FIELDS 1 @v AS v".repeat(127)
                + " GROUPBY 0 REDUCE COUNT_DISTINCT 1 @v AS v").items().getLast().items()).map(Frame::text).containsExactly("v", "1");
    }

    private static void calculate(Connection client) {
        for (String expression : REGULAR_EXPRESSIONS) {
            assertThat(ask(client, "FT.SEARCH i * TIMEOUT 0 RETURN 3 $.t[?@=~'" + expression + "'] AS v").items().getLast().items())
                    .map(Frame::text).containsExactly("v", "x");
        }
        assertThat(client.cli("JSON.GET", "{b}", "$.t[?@=~'((x{1000}){1000}){1000}']")).contains("a regular expression may have");
        assertThat(ask(client, "KEYS", "*?".repeat(1000)).items()).isEmpty();
        ask(client, "VADD {b}v VALUES 1 1 e SETATTR {\"a\":1}");
        assertThat(ask(client, "VSIM {b}v VALUES 1 1 FILTER", nested("(1*", ".a", ")", 16_000)).items()).hasSize(1);
        Stream.concat(LUA.stream(), Stream.of("#cjson.encode(cjson.decode('" + nested("[", "1", "]", 1000) + "')) - 2000"))
                .forEach(value -> assertThat(ask(client, "EVAL", RECURSION + "return " + value, "0").text()).isEqualTo("1"));
    }

    private static Connection connect(int port) {
        return Connection.raw(port).timeoutMs(TIMEOUT_MS);
    }

    /** Sends the words of a text and further arguments. The reply must be no error. */
    private static Frame ask(Connection client, String words, String... arguments) {
        String[] request = Stream.concat(Stream.of(words.split(" ")), Stream.of(arguments)).toArray(String[]::new);
        Frame reply = client.ask(request);
        assertThat(reply).as("%.100s", String.join(" ", request)).isNotInstanceOf(Frame.ErrorFrame.class);
        return reply;
    }
}
