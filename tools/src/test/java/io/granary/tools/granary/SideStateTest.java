package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cases in which {@code restore}, {@code import} and {@code follow} could lose side state without a failure. */
@Tag("system")
class SideStateTest extends EmbeddedStories {

    private TestNode server;
    private Connection old;
    private Connection node;
    private String from;
    private String file;
    private String any;

    @BeforeEach
    void startServer(@TempDir Path folder) {
        server = TestNode.start("--dir", folder.toString(), "--appendonly", "no", "--repl-diskless-sync-delay", "0");
        old = server.connect();
        from = "127.0.0.1:" + server.port();
        file = folder.resolve("dump.rdb").toString();
    }

    @AfterEach
    void stopServer() {
        node.close();
        old.close();
        server.close();
    }

    private void use(EmbeddedCluster started) throws IOException {
        cluster = started;
        any = cluster.node(0).address();
        node = Connection.to(cluster.node(0).port());
    }

    private static void send(Connection receiver, String... requests) {
        for (String request : requests) {
            assertThat(receiver.ask(request.split(" ", -1)).isError()).as(request).isFalse();
        }
    }

    /** The source also refers to a destination that no longer exists. */
    private void saveRule() throws IOException {
        use(EmbeddedCluster.start(1));
        send(old, "TS.CREATE {m}raw", "TS.CREATE {m}sums", "TS.CREATE {m}gone", "TS.CREATERULE {m}raw {m}sums AGGREGATION sum 10",
                "TS.CREATERULE {m}raw {m}gone AGGREGATION max 10", "TS.ADD {m}raw 1 5", "DEL {m}gone", "SAVE");
    }

    private void assertRuleWorks() {
        send(node, "TS.ADD {m}raw 1000 1");
        assertThat(node.ask("TS.RANGE", "{m}sums", "0", "0").items()).singleElement()
                .satisfies(sample -> assertThat(sample.items().getLast().text()).isEqualTo("5"));
    }

    @Test
    void aSourceIsRestoredOnlyIfItsDestinationIsChosenOrPresent() throws IOException {
        saveRule();

        assertThat(Run.expecting(1, "restore", any, file, "--match", "*raw").err()).contains("{m}raw -> {m}sums", "--leave-out rules");
        assertThat(node.ask("DBSIZE").text()).isEqualTo("0");

        send(node, "TS.CREATE {m}sums");
        assertThat(Run.expecting(1, "restore", any, file, "--match", "*raw", "--replace").err()).contains("{m}raw -> {m}sums");

        Run.expecting(0, "restore", any, file, "--match", "*sums", "--replace");
        Run.expecting(0, "restore", any, file, "--match", "*raw", "--replace");
        assertRuleWorks();
    }

    /** Leaves the cluster in the state between the arrivals of the two keys. */
    private void restoreUpToTheDestination() throws IOException {
        saveRule();
        send(node, "ACL SETUSER narrow on >secret +@all ~{m}raw");
        assertThat(Run.expecting(1, "restore", any, file, "--user", "narrow", "--password", "secret").err())
                .contains("key '{m}sums' was refused: NOPERM");
    }

    @Test
    void noSampleReachesASourceBeforeItsDestinationHasArrived() throws IOException {
        restoreUpToTheDestination();
        send(node, "EVAL return(redis.call('EXISTS',KEYS[1])==1)and(redis.call('TS.ADD',KEYS[1],100,1)) 1 {m}raw");

        assertThat(Run.expecting(0, "restore", any, file).out()).contains("Restored 2 keys");
        assertRuleWorks();
    }

    @Test
    void aRuleThatTheClusterDoesNotShowIsAFailure() throws IOException {
        restoreUpToTheDestination();
        send(node, "TS.CREATE {m}sums");

        assertThat(Run.expecting(1, "restore", any, file).err()).contains("lacks compaction rules", "{m}raw -> {m}sums");
    }

    @Test
    void followChecksBlessAndLimitAndLeavesOutOnlyWhatIsRefused() throws IOException {
        use(EmbeddedCluster.start(1));
        send(old, "RPUSH feed a", "LIMIT feed MAXLEN 5", "BLESS SET feed NO-EVICT");
        send(node, "ACL SETUSER default -limit");

        assertThat(Run.expecting(1, "follow", from, any).err()).contains("'feed' would lose their LIMIT", "--leave-out limit\n");
        assertThat(node.ask("DBSIZE").text()).isEqualTo("0");

        Run.expecting(0, "follow", from, any, "--leave-out", "limit,bless");
        assertThat(node.ask("BLESS", "GET", "feed")).isEqualTo(old.ask("BLESS", "GET", "feed"));
    }

    @Test
    void followNeedsNoRightToReadAttributesThatTheClusterTakes() throws IOException {
        use(EmbeddedCluster.start(1));
        send(old, "ACL SETUSER default -getlimit -bless");

        Run.expecting(0, "follow", from, any, "--dry-run");
    }

    @Test
    void settingsAreComparedWithEachNode() throws IOException {
        use(EmbeddedCluster.startWithReplicas(1, 1, "--cluster-shared", "users"));
        send(old, "CONFIG SET ts-retention-policy 1000");
        send(node, "CONFIG SET ts-retention-policy 1000");

        assertThat(Run.expecting(1, "import", any, "--from", from).err()).contains("and '0' at " + cluster.node(1).address());

        tell(1, "CONFIG", "SET", "ts-retention-policy", 1000);
        Run.expecting(0, "import", any, "--from", from);
    }

    @Test
    void restoreLeavesOutAConflictingLibraryOnlyOnRequest() throws IOException {
        use(EmbeddedCluster.start(1));
        String library = "#!lua name=own\nredis.register_function('one', function() return %d end)";
        old.ask("FUNCTION", "LOAD", library.formatted(1));
        node.ask("FUNCTION", "LOAD", library.formatted(2));
        send(old, "SET a 1", "SAVE");

        assertThat(Run.expecting(1, "restore", any, file).err()).contains("--leave-out functions");
        assertThat(node.ask("DBSIZE").text()).isEqualTo("0");
        assertThat(Run.expecting(0, "restore", any, file, "--leave-out", "functions").err()).contains("left out: ", "already exists");
    }

    private static void load(Connection receiver, String library, String function, int result) {
        String code = "#!lua name=%s\nredis.register_function{function_name='%s', callback=function() return %d end, flags={'no-writes'}}"
                .formatted(library, function, result);
        assertThat(receiver.ask("FUNCTION", "LOAD", "REPLACE", code).text()).isEqualTo(library);
    }

    private String result(String function) {
        return node.ask("FCALL_RO", function, "0").text();
    }

    private void awaitEarlierWrites() {
        String count = old.ask("INCR", "marks").text();
        await().untilAsserted(() -> assertThat(node.ask("GET", "marks")).isEqualTo(Frame.Bulk.of(count)));
    }

    @Test
    void followNeverOverwritesALibraryOfTheCluster() throws IOException {
        use(EmbeddedCluster.start(1));
        load(old, "both", "one", 1);
        load(old, "further", "two", 2);
        load(node, "both", "one", 3);
        send(old, "SET a 1");

        assertThat(Run.expecting(1, "follow", from, any).err()).contains("with the name both", "--leave-out functions");
        Run.expecting(0, "follow", from, any, "--leave-out", "functions", "--dry-run");
        assertThat(node.ask("DBSIZE").text()).isEqualTo("0");
        assertThat(result("two")).contains("Function not found");

        assertThat(Run.expecting(0, "follow", from, any, "--leave-out", "functions").err()).contains("left out: ", "later changes");
        load(old, "both", "one", 4);
        awaitEarlierWrites();
        assertThat(List.of(result("one"), result("two"))).containsExactly("3", "2");

        Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        assertThat(Run.expecting(1, "follow", from, any).err()).contains("with the name both");
    }

    @Test
    void aRepeatedFollowUpdatesTheLibrariesOfItsSource() throws IOException {
        use(EmbeddedCluster.start(1));
        load(old, "both", "one", 1);
        load(node, "both", "one", 1);
        Run.expecting(0, "follow", from, any);
        Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        load(old, "both", "one", 2);

        assertThat(Run.expecting(0, "follow", from, any).err()).contains("replaces the library of functions both");
        assertThat(result("one")).isEqualTo("2");
    }

    @Test
    void aRepeatedFollowRefusesAFunctionThatHasMovedToAnotherLibrary() throws IOException {
        use(EmbeddedCluster.start(1));
        load(old, "first", "one", 1);
        Run.expecting(0, "follow", from, any);
        Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        load(old, "first", "two", 2);
        load(old, "second", "one", 3);

        assertThat(Run.expecting(1, "follow", from, any).err()).contains("has the function one in the library first");
    }

    @Test
    void followKeepsUpWithLibrariesThatNeedNotBeLeftOut() throws IOException {
        use(EmbeddedCluster.start(1));
        Run.expecting(0, "follow", from, any, "--leave-out", "functions");

        load(old, "later", "one", 1);
        awaitEarlierWrites();
        assertThat(result("one")).isEqualTo("1");
    }

    @Test
    void aFunctionNameInAnotherLibraryIsAConflict() throws IOException {
        use(EmbeddedCluster.start(1));
        load(old, "theirs", "one", 1);
        load(node, "ours", "one", 2);

        assertThat(Run.expecting(1, "follow", from, any).err()).contains("has the function one in the library ours");
    }

    @Test
    void followNeedsToListLibrariesOnlyIfTheClusterHasSome() throws IOException {
        use(EmbeddedCluster.start(1));
        send(old, "ACL SETUSER default -function|list", "ACL SETUSER narrow on >secret +@all ~granary:probe:*");
        String narrow = "redis://narrow:secret@" + from;
        Run.expecting(0, "follow", from, any, "--dry-run");

        load(node, "ours", "one", 2);

        assertThat(Run.expecting(1, "follow", from, any).err()).contains("NOPERM", "--leave-out functions");
        assertThat(Run.expecting(1, "follow", narrow, any).err()).contains("hides libraries", "--leave-out functions");
    }

    @Test
    void importStopsIfTheSourceHidesItsLibraries() throws IOException {
        use(EmbeddedCluster.start(1));
        send(old, "SET a 1", "ACL SETUSER default -function|list");

        assertThat(Run.expecting(1, "import", any, "--from", from).err()).contains("NOPERM", "--leave-out functions");
        assertThat(List.of(old.ask("DBSIZE").text(), node.ask("DBSIZE").text())).containsExactly("1", "0");

        assertThat(Run.expecting(0, "import", any, "--from", from, "--leave-out", "functions").err()).contains("left out: ");
        assertThat(node.ask("DBSIZE").text()).isEqualTo("1");
    }

    @Test
    void aSourceWithoutTheCommandHasNoLibraries() throws IOException {
        use(EmbeddedCluster.start(1));
        try (TestNode plain = TestNode.start("--rename-command", "FUNCTION", "")) {
            assertThat(Run.expecting(0, "import", any, "--from", "127.0.0.1:" + plain.port()).err()).doesNotContain("functions");
        }
    }

    /** Each connection that writes keys begins with CLIENT NO-KEY-EVICTION. */
    @Test
    void aCacheWithKeysGetsItsKeysOverOneConnection() throws IOException {
        use(EmbeddedCluster.start(1, "--maxmemory", "20mb", "--maxmemory-policy", "allkeys-lru"));
        old.ask("EVAL", "for i = 1, 20000 do redis.call('SET', i, i) end", "0");
        send(old, "SAVE");
        send(node, "SET present 1");

        Run.expecting(0, "restore", any, file, "--replace");

        assertThat(node.ask("INFO", "commandstats").text()).contains("cmdstat_client|no-key-eviction:calls=1,");
    }
}
