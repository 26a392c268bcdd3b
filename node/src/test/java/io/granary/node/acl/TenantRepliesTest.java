package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.Command;
import io.granary.slots.command.Reach;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which names a user with patterns gets, and which shared state it may change. {@link TenantIsolationTest} checks all commands. */
class TenantRepliesTest {

    private TestNode node;
    private Connection operator;
    private Connection client;

    @BeforeEach
    void start() {
        node = TestNode.start("--notify-keyspace-events", "KEASTIV");
        operator = node.connect();
        client = node.connect();
        ask(operator, "MSET a:1 1 a:2 2 b:1 3 c:1 4");
    }

    @AfterEach
    void stop() {
        client.close();
        operator.close();
        node.close();
    }

    private static Frame ask(Connection connection, String request) {
        return connection.ask(request.split(" "));
    }

    private Frame ask(String request) {
        return ask(client, request);
    }

    private void login(String rules) {
        assertThat(ask(operator, "ACL SETUSER ann reset on >pw " + rules).text()).isEqualTo("OK");
        assertThat(ask("AUTH ann pw").text()).isEqualTo("OK");
    }

    private static List<String> texts(Frame array) {
        return array.items().stream().map(Frame::text).sorted().toList();
    }

    private List<String> keys() {
        return texts(ask("KEYS *"));
    }

    @Test
    void aUserListsAndCountsItsReadableKeys() {
        login("+@all ~a:* %R~b:* %W~c:*");
        assertThat(keys()).containsExactly("a:1", "a:2", "b:1");
        assertThat(texts(ask("SCAN 0 COUNT 1000 MATCH *1").items().getLast())).containsExactly("a:1", "b:1");
        assertThat(texts(client.ask("EVAL", "return redis.call('KEYS', '*')", "0"))).isEqualTo(keys());
        assertThat(ask("DBSIZE").text()).isEqualTo("3");
        assertThat(ask("INFO keyspace").text()).contains("db0:keys=0,");
        assertThat(client.cli("MEMORY", "STATS")).doesNotContain("db.0");
    }

    @Test
    void selectorsAndRolesCountIfTheyAllowTheRequestOrACommandOnKeys() {
        ask(operator, "ACL SETROLE reader ~b:* +get");
        login("+keys +select ~a:1 role=reader (~* +info) (~c:* +get db=1)");
        assertThat(keys()).containsExactly("a:1", "b:1");
        ask(operator, "SWAPDB 0 1");
        ask("SELECT 1");
        assertThat(keys()).containsExactly("a:1", "b:1", "c:1");
    }

    @Test
    void aFewKeysAmongManyAreFoundInSteps() {
        ask(operator, "DEBUG POPULATE 30000");
        login("+@all ~b:*");
        assertThat(ask("DBSIZE").text()).isEqualTo("1");
        assertThat(ask("RANDOMKEY").text()).isEqualTo("b:1");
        assertThat(client.cli("EVAL", "return redis.call('DBSIZE')", "0")).isEqualTo("(integer) 1");
        login("+@all ~key:*");
        assertThat(ask("DBSIZE").text()).isEqualTo("30000");
        login("+@all ~none:*");
        assertThat(client.cli("RANDOMKEY")).isEqualTo("(nil)");
    }

    @Test
    void theCommandsOfAClusterSkipForeignKeys() {
        try (TestNode clustered = TestNode.start("--cluster-enabled", "yes"); Connection tenant = clustered.connect()) {
            ask(tenant, "CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> !ask(tenant, "MSET a:{t}1 1 a:{t}2 2 b:{t}1 3").isError());
            ask(tenant, "ACL SETUSER ann on >pw +@all ~a:*");
            ask(tenant, "AUTH ann pw");
            int slot = ClusterConnection.slotOf("t");
            assertThat(texts(ask(tenant, "CLUSTER GETKEYSINSLOT " + slot + " 2"))).containsExactly("a:{t}1", "a:{t}2");
            assertThat(texts(ask(tenant, "CLUSTERSCAN 0-{t}-0").items().getLast())).containsExactly("a:{t}1", "a:{t}2");
            assertThat(ask(tenant, "CLUSTER COUNTKEYSINSLOT " + slot).text()).isEqualTo("2");
            assertThat(ask(tenant, "DBSIZE").text()).isEqualTo("2");
            assertThat(ask(tenant, "CLUSTER SLOT-STATS SLOTSRANGE 0 1").text()).startsWith("NOPERM");
        }
    }

    @Test
    void aSlotWithManyKeysIsFilteredInSteps() {
        try (TestNode clustered = TestNode.start("--cluster-enabled", "yes"); Connection tenant = clustered.connect()) {
            ask(tenant, "CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> !ask(tenant, "MSET a:{t}1 1 a:{t}2 2").isError());
            ask(tenant, "DEBUG POPULATE 30000 b:{t}");
            ask(tenant, "ACL SETUSER ann on >pw +@all ~a:*");
            ask(tenant, "ACL SETUSER bob on >pw +@all ~b:*");
            int slot = ClusterConnection.slotOf("t");
            ask(tenant, "AUTH ann pw");
            assertThat(texts(ask(tenant, "CLUSTER GETKEYSINSLOT " + slot + " 10"))).containsExactly("a:{t}1", "a:{t}2");
            assertThat(texts(ask(tenant, "CLUSTER GETKEYSINSLOT " + slot + " 0"))).isEmpty();
            assertThat(ask(tenant, "CLUSTER COUNTKEYSINSLOT " + slot).text()).isEqualTo("2");
            ask(tenant, "AUTH bob pw");
            assertThat(texts(ask(tenant, "CLUSTER GETKEYSINSLOT " + slot + " 20000")).stream().distinct().count()).isEqualTo(20_000);
            assertThat(ask(tenant, "CLUSTER COUNTKEYSINSLOT " + slot).text()).isEqualTo("30000");
        }
    }

    @Test
    void aSlotInTransitDoesNotLookEmptyWhileItHasForeignKeys() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2); Connection owner = Connection.to(cluster.node(0).port());
                Connection tool = Connection.to(cluster.node(0).port())) {
            int slot = ClusterConnection.slotOf("b");
            ask(owner, "MSET app:{b} 1 other:{b} 2");
            ask(owner, "ACL SETUSER tool on >pw +@all +@admin ~app:*");
            ask(tool, "AUTH tool pw");
            String list = "CLUSTER GETKEYSINSLOT " + slot + " 10";
            assertThat(texts(ask(tool, list))).containsExactly("app:{b}");
            assertThat(ask(tool, "CLUSTER SETSLOT " + slot + " MIGRATING " + cluster.node(1).id().hex()).text()).isEqualTo("OK");
            assertThat(tool.cli(list.split(" "))).contains("NOPERM").doesNotContain("other:");
            assertThat(owner.cli("ACL", "LOG")).contains("\"tool\"");
            assertThat(ask(owner, "DEL other:{b}").text()).isEqualTo("1");
            assertThat(texts(ask(tool, list))).containsExactly("app:{b}");
        }
    }

    @Test
    void aSlotInTransitShowsNoKeyOfAForbiddenDatabase() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-databases", "2");
                Connection client = Connection.to(cluster.node(0).port())) {
            int slot = ClusterConnection.slotOf("b");
            Stream.of("SELECT 1", "SET other:{b} 1", "SELECT 0", "ACL SETUSER ann on >pw +@all ~* db=0",
                            "CLUSTER SETSLOT " + slot + " MIGRATING " + cluster.node(1).id().hex(), "AUTH ann pw")
                    .forEach(request -> assertThat(ask(client, request).text()).isEqualTo("OK"));
            assertThat(client.cli("CLUSTER", "GETKEYSINSLOT", Integer.toString(slot), "10")).contains("NOPERM");
        }
    }

    @Test
    void aSelectorWithoutKeysDoesNotMakeATenantAnOperator() {
        ask(operator, "ACL SETROLE acme ~a:* +@read");
        ask(operator, "ACL SETROLE connects +@connection");
        for (String rules : List.of("+@all role=acme", "~a:* +get (+@all &a:*)", "~a:* +get role=connects")) {
            login(rules);
            for (String request : List.of("CLIENT LIST", "CLIENT KILL ID 999", "MONITOR", "PSYNC ? -1", "ACL SETUSER ann ~*")) {
                assertThat(ask(operator, "ACL DRYRUN ann " + request).text()).as("%s: %s", rules, request).contains("no permissions");
            }
        }
        login("+@all role=acme");
        assertThat(ask("DBSIZE").text()).isEqualTo("2");
        login("~a:* +get (+client|list)");
        assertThat(ask("CLIENT LIST").isError()).isFalse();
        login("+@connection role=connects");
        assertThat(ask("CLIENT LIST").isError()).isFalse();
    }

    @Test
    void monitorsAndSentinelClientsAskForTheRoleAndTheLastSave() {
        for (String rules : List.of("+@all", "+@admin", "+@all ~a:*")) {
            login(rules);
            assertThat(Stream.of("ROLE", "LASTSAVE").map(this::ask)).as(rules).noneMatch(Frame::isError);
        }
    }

    /** A command that declares no reach is refused to all clients with patterns, and to monitoring agents. */
    @Test
    void onlyTheDocumentedCommandsAreShared() {
        try (TestNode clustered = TestNode.start("--cluster-enabled", "yes")) {
            assertThat(Stream.of(node, clustered).flatMap(each -> each.node().table().all().stream())
                    .filter(command -> command.reach() == Reach.SHARED).map(Command::name))
                    .containsOnly("FUNCTION FLUSH", "SCRIPT FLUSH", "SCRIPT SHOW", "MEMORY PURGE");
        }
    }

    @Test
    void valuesNeedTheCommandAndTheKeysInOneSelector() {
        Stream.of("FT.CREATE theirs PREFIX 1 b: SCHEMA t TAG", "FT.DICTADD b:words secret", "TS.ADD b:series 1 2 LABELS site oslo")
                .forEach(request -> assertThat(ask(operator, request).isError()).as(request).isFalse());
        operator.ask("FUNCTION", "LOAD", "#!lua name=b\nredis.register_function('b_f', function() return 'secret' end)");
        login("~a:* %W~b:* +@all (~b:* +hset)");
        for (String request : List.of("FT.CREATE spy PREFIX 1 b: SCHEMA t TAG", "FT.SEARCH theirs *", "FT.DICTDUMP b:words",
                "TS.CREATERULE b:series a:copy AGGREGATION sum 1")) {
            assertThat(client.cli(request.split(" "))).as(request).contains("NOPERM");
        }
        for (String request : List.of("TS.MGET FILTER site=oslo", "TS.QUERYLABELS VALUES site", "FUNCTION LIST WITHCODE")) {
            assertThat(ask(request).items()).as(request).isEmpty();
        }
        assertThat(ask("FUNCTION DUMP").text()).doesNotContain("name=b");
        assertThat(texts(ask("FT._LIST"))).containsExactly("theirs");
        assertThat(ask("FUNCTION LIST").items()).hasSize(1);
    }

    @Test
    void aMonitoringUserGetsTheFiguresOfAllKeysButNoName() {
        login("+info +dbsize +keys +slowlog|get +latency +client|list");
        assertThat(ask("INFO keyspace").text()).contains("db0:keys=4");
        assertThat(ask("DBSIZE").text()).isEqualTo("4");
        assertThat(keys()).isEmpty();
        assertThat(Stream.of("SLOWLOG GET", "LATENCY LATEST", "CLIENT LIST").map(this::ask)).noneMatch(Frame::isError);
    }

    @Test
    void aUserThatMayReplicateGetsTheFiguresOfAllKeys() {
        login("+psync +replconf +info ~granary:probe:*");
        assertThat(ask("INFO keyspace").text()).contains("db0:keys=4");
    }

    @Test
    void statisticsShowOnlyTheOwnMemoryGroupAndLimits() {
        operator.configure("memory-group", "mine pattern a:cache:* limit 1mb");
        operator.configure("memory-group", "theirs pattern b:* limit 1mb");
        operator.configure("user-limit", "ann clients 10");
        operator.configure("user-limit", "bob clients 10");
        login("+@all ~a:*");
        assertThat(client.cli("MEMORY", "GROUPS")).contains("mine").doesNotContain("theirs", "default");
        assertThat(ask("INFO").text()).contains("memory_group_mine", "user_limit_ann").doesNotContain("theirs", "bob");
    }

    @Test
    void sharedStateNeedsARuleThatNamesTheCommand() {
        login("+@all ~a:*");
        for (String request : List.of(
                "FLUSHALL", "FLUSHDB", "SWAPDB 0 1", "SCRIPT FLUSH", "SCRIPT SHOW x", "MEMORY PURGE", "SLOWLOG GET", "MONITOR")) {
            assertThat(ask(request).text()).as(request).startsWith("NOPERM User ann has no permissions to run");
        }
        assertThat(operator.cli("ACL", "LOG")).contains("flushall", "script|flush");
        assertThat(client.cli("EVAL", "return redis.call('FLUSHDB')", "0")).contains("ACL failure in script");
        login("+@all ~a:* +script +flushdb +slowlog");
        assertThat(ask("SCRIPT FLUSH").isError()).isTrue();
        assertThat(Stream.of("FLUSHDB", "SLOWLOG GET").map(this::ask)).noneMatch(Frame::isError);
        login("+@all ~a:* +@admin +script|flush");
        assertThat(Stream.of("SCRIPT FLUSH", "CLIENT LIST").map(this::ask)).noneMatch(Frame::isError);
    }

    @Test
    void theOwnerOfADatabaseFlushesItButNotTheScripts() {
        login("+@all -@admin ~* db=1");
        ask("SELECT 1");
        assertThat(ask("INFO keyspace").text()).doesNotContain("db0");
        assertThat(ask("FLUSHDB").text()).isEqualTo("OK");
        assertThat(ask("SCRIPT FLUSH").text()).startsWith("NOPERM");
    }

    @Test
    void aCommandWithoutKeysThatDeclaresNothingIsShared() {
        assertThat(Command.of("NEW", "", _ -> { }).reach()).isEqualTo(Reach.SHARED);
    }

    @Test
    void reportsOnSubscriptionsSkipForeignChannelsAndKeys() {
        login("+@all ~a:* &a:* &__keyspace@0__:*");
        operator.resp3(true);
        Stream.of("SUBSCRIBE a:news", "SUBSCRIBE b:news", "SUBSCRIBE __keyspace@0__:b:1", "PSUBSCRIBE a:*", "PSUBSCRIBE b:*",
                "SSUBSCRIBE a:shard", "SSUBSCRIBE b:shard").forEach(request -> ask(operator, request));
        assertThat(texts(ask("PUBSUB CHANNELS"))).containsExactly("a:news");
        assertThat(texts(ask("PUBSUB SHARDCHANNELS"))).containsExactly("a:shard");
        assertThat(ask("PUBSUB NUMSUB a:news b:news").items()).map(Frame::text).containsExactly("a:news", "1", "b:news", "0");
        assertThat(ask("PUBSUB NUMPAT").text()).isEqualTo("1");
    }

    @Test
    void notificationsOfEachKindNameOnlyReadableKeys() {
        login("+@all ~a:* &*");
        ask("PSUBSCRIBE __*");
        Stream.of("HSET b:hash a:field 1", "SET b:" + "x".repeat(20_000) + " 1", "HSET a:hash f 1", "PUBLISH __end 1")
                .forEach(request -> ask(operator, request));
        assertThat(Stream.generate(() -> client.frame().items().get(2).text()).takeWhile(channel -> !channel.equals("__end")).toList())
                .containsExactlyInAnyOrder("__keyspace@0__:a:hash", "__keyevent@0__:hset", "__subkeyspace@0__:a:hash",
                        "__subkeyevent@0__:hset", "__subkeyspaceitem@0__:a:hash\nf", "__subkeyspaceevent@0__:hset|a:hash");
    }

    @Test
    void broadcastsNameOnlyReadableKeysOfAllowedDatabases() {
        login("+@all ~a:* db=0");
        client.resp3(true);
        ask("CLIENT TRACKING ON BCAST");
        Stream.of("MULTI", "SET b:1 1", "SET a:1 1", "SELECT 1", "SET a:1 1", "SET a:2 1", "EXEC")
                .forEach(request -> ask(operator, request));
        assertThat(texts(client.frame().items().getLast())).containsExactly("a:1");
    }

    @Test
    void aTenantRedirectsInvalidationsOnlyToItsOwnConnections() {
        login("+@all ~a:*");
        assertThat(ask("CLIENT TRACKING ON REDIRECT " + ask(operator, "CLIENT ID").text()).text()).startsWith("NOPERM");
        assertThat(operator.cli("ACL", "LOG")).contains("client|tracking");
        ask(operator, "AUTH ann pw");
        assertThat(ask("CLIENT TRACKING ON REDIRECT " + ask(operator, "CLIENT ID").text()).text()).isEqualTo("OK");
    }
}
