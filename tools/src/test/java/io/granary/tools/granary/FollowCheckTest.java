package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.tier.EachOldServer;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.following.OldServer;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code follow} finds out about the old server before it copies the first key. */
class FollowCheckTest {

    private static EmbeddedCluster cluster;
    private static String any;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(2);
        any = cluster.node(0).address();
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void aTypeThatGranaryLacksIsNamedWithTheCommandThatLeavesItOut() throws IOException {
        try (FakeServer server = FakeServer.withModule()) {
            String old = server.address().toString();

            Run run = Run.expecting(1, "follow", old, any);

            assertThat(run.err()).contains("type graphdata: 1 key", "command graph.*: 7 calls",
                    "command pong: 1 call, which changed nothing",
                    "nothing was copied", "follow " + old + " " + any + " --leave-out 'graphdata,graph.*'");
            JsonNode facts = Run.expecting(1, "follow", old, any, "--dry-run", "--json").json();
            assertThat(facts.get("ok").asBoolean()).isFalse();
            assertThat(Run.texts(facts.get("lacks"), "name")).containsExactly("graphdata", "graph.*", "pong");
            assertThat(Run.expecting(0, "follow", old, any, "--leave-out", "graphdata,graph.*", "--dry-run").err())
                    .contains("pong").doesNotContain("nothing was copied");
        }
    }

    @Test
    @Tag("system")
    void keysOfATypeThatIsLeftOutAreNotCopied() throws IOException {
        try (FakeServer server = FakeServer.withModule()) {
            String old = server.address().toString();
            Run.expecting(0, "follow", old, any, "--leave-out", "GRAPHDATA,graph.*");
            List<String> keys = new ArrayList<>();
            for (EmbeddedNode node : cluster.nodes()) {
                try (Connection connection = Connection.open(Address.parse(node.address()), TIMEOUT_MS)) {
                    connection.call("KEYS", "*").items().forEach(key -> keys.add(key.text()));
                }
            }
            assertThat(keys).containsExactly("a");
            Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        }
    }

    /** As Redis always does, a server with the usual defaults replicates only the request that creates a filter. */
    @Test
    @Tag("system")
    void otherDefaultsForFiltersInTheClusterApplyOnlyWithTheOperatorsConsent() throws IOException {
        setFilterCapacity(500);
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection old = Connection.open(Address.parse(server.node(0).address()), TIMEOUT_MS);
                Connection node = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(Run.expecting(1, "follow", server.node(0).address(), any, "--dry-run").err())
                    .contains("bf-initial-size is '100' at the old server, and '500' at");
            Run.expecting(0, "follow", server.node(0).address(), any, "--leave-out", "settings");
            // the slot of this key belongs to the first node
            old.call("BF.ADD", "b", "item");
            await().until(() -> node.call("EXISTS", "b").text().equals("1"));
            assertThat(node.call("BF.INFO", "b", "CAPACITY").items().getFirst().text()).isEqualTo("500");
            Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        } finally {
            setFilterCapacity(100);
        }
    }

    private static void setFilterCapacity(int capacity) throws IOException {
        for (EmbeddedNode node : cluster.nodes()) {
            try (Connection connection = Connection.open(Address.parse(node.address()), TIMEOUT_MS)) {
                connection.call("CONFIG", "SET", "bf-initial-size", capacity);
            }
        }
    }

    @Test
    @Tag("system")
    void aCompactionRuleIsFollowedOnlyWithinOneSlot() throws IOException {
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no", "--ts-duplicate-policy", "sum");
                Connection old = Connection.open(Address.parse(server.node(0).address()), TIMEOUT_MS);
                Connection node = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            for (String request : List.of("TS.CREATE raw", "TS.CREATE other", "TS.CREATE sums LABELS kind sum",
                    "TS.CREATERULE raw sums AGGREGATION sum 10", "TS.ADD raw 1 5")) {
                old.call((Object[]) request.split(" "));
            }
            assertThat(Run.expecting(1, "follow", server.node(0).address(), any).err())
                    .contains("different slots: 1, such as raw -> sums", "ts-duplicate-policy is 'sum'");

            old.call("RENAME", "sums", "{raw}:sums");
            old.call("CONFIG", "SET", "ts-duplicate-policy", "block");
            Run.expecting(0, "follow", server.node(0).address(), any);
            old.call("TS.MADD", "raw", 2, 2, "other", 1, 1, "raw", 10, 1);
            Frame compacted = old.call("TS.MGET", "FILTER", "kind=sum");
            await().untilAsserted(() -> assertThat(node.call("TS.MGET", "FILTER", "kind=sum")).isEqualTo(compacted));
            Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        }
    }

    /** The user of the command may be unable to read keys. */
    @Test
    @Tag("system")
    void theNodesFindARuleAcrossSlotsInTheSnapshot() throws IOException {
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection old = Connection.open(Address.parse(server.node(0).address()), TIMEOUT_MS);
                Connection node = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            for (String request : List.of("TS.CREATE raw", "TS.CREATE sums", "TS.CREATERULE raw sums AGGREGATION sum 10")) {
                old.call((Object[]) request.split(" "));
            }
            node.call("CLUSTER", "FOLLOW", "START", Address.LOOPBACK, server.node(0).port());
            await().untilAsserted(() -> assertThat(node.text("CLUSTER", "FOLLOW", "STATUS"))
                    .contains("different slots: 1, such as raw -> sums", "--leave-out rules"));
            Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        }
    }

    /** The check looks only at some keys. */
    @Test
    @Tag("system")
    void aCopyThatFindsAnotherTypeNamesTheOptionThatLeavesItOut() throws IOException {
        try (FakeServer server = FakeServer.withModule(); Connection node = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            node.call("CLUSTER", "FOLLOW", "START", server.address().host(), server.address().port());
            await().untilAsserted(() -> assertThat(node.text("CLUSTER", "FOLLOW", "STATUS"))
                    .contains("module type graphdata at key 'cpu'", "--leave-out graphdata"));
            Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        }
    }

    @Test
    void aLaterVersionIsNamedWithTheWayToFindOutMore() throws IOException {
        try (FakeServer server = FakeServer.withScripts("9.0.1", "")) {
            assertThat(Run.expecting(0, "follow", server.address().toString(), any, "--dry-run").err())
                    .contains("version 9.0.1 of Redis", "granary check-rdb");
        }
    }

    @Test
    void aModuleWithoutCommandsIsNotMissed() throws IOException {
        try (FakeServer server = FakeServer.withScriptEngine()) {
            assertThat(Run.expecting(0, "follow", server.address().toString(), any, "--dry-run").err()).doesNotContain("modules");
        }
    }

    @Test
    void whatLiesBesideTheKeysIsNamedBeforeTheCopy() throws IOException {
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection client = Connection.open(Address.parse(server.node(0).address()), TIMEOUT_MS)) {
            client.call("FT.CREATE", "books", "SCHEMA", "title", "TEXT");
            client.call("ACL", "SETUSER", "shop");
            client.call("EVALSHA", client.text("SCRIPT", "LOAD", "return 1"), 0);

            assertThat(Run.expecting(0, "follow", server.node(0).address(), any, "--dry-run").err())
                    .contains("definitions: books.", "users are not copied: shop.", "cached scripts are not copied");
        }
    }

    /** The server has no search, so another command has the name of the one that lists indexes. */
    @EachOldServer
    @Tag("system")
    void whatLiesBesideTheKeysOfAnotherServerIsNamedByFollowAndImport(OldServer program, @TempDir Path folder) throws IOException {
        TrialNode server = program.start(folder, "--rename-command", "TIME", "FT._LIST");
        try {
            server.ask("ACL", "SETUSER", "shop");
            server.ask("SCRIPT", "LOAD", "return 1");
            server.ask("ACL", "SETUSER", "mover", "on", ">pw", "+info", "+psync", "+replconf", "+ping", "+client", "+config");
            String old = server.address().toString();

            assertThat(Run.expecting(0, "follow", old, any, "--dry-run").err()).contains(
                    "may lack these search indexes", "aliases, synonyms and dictionaries", "not copied: mover, shop.", "cached scripts");
            assertThat(Run.expecting(0, "follow", "redis://mover:pw@" + old, any, "--dry-run").err()).contains("may not run FT._LIST");
            assertThat(Run.expecting(0, "import", any, "--from", old, "--copy", "--leave-out", "indexes").err()).contains(
                    "aliases of search indexes and dictionaries are not copied", "not copied: mover, shop.", "cached scripts");
        } finally {
            server.kill();
        }
    }

    @Test
    @Tag("system")
    void aDryRunSaysWhatItHasCheckedAndWhetherTheDataFit() throws IOException {
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no");
                Connection client = Connection.open(Address.parse(server.node(0).address()), TIMEOUT_MS);
                Connection node = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            String old = server.node(0).address();
            client.call("SETRANGE", "large", 20 << 20, "end");
            assertThat(Run.expecting(0, "follow", old, any, "--dry-run").out())
                    .contains("Checked the old primaries " + old, "the types of 1 random key", "has no maxmemory", "Nothing was copied");
            long used = InfoText.parse(node.text("INFO", "memory")).number("used_memory");
            try {
                // the node gets half of the keys
                node.call("CONFIG", "SET", "maxmemory", used + (5 << 20));
                assertThat(Run.expecting(0, "follow", old, any, "--dry-run").err()).contains("may be too small", "Raise maxmemory");
                node.call("CONFIG", "SET", "maxmemory", used + (18 << 20));
                assertThat(Run.expecting(0, "follow", old, any, "--dry-run").err()).doesNotContain("too small");
                assertThat(Run.expecting(0, "follow", old, any, "--dry-run", "--standalone-server", "1").err()).contains("too small");
            } finally {
                node.call("CONFIG", "SET", "maxmemory", 0);
            }
        }
    }

    /** Servers before Redis 7 may send the scripts themselves, which the cluster cannot repeat. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "4.0.14 |     | always sends scripts instead of their changes",
        "6.2.14 | no  | CONFIG SET lua-replicate-commands yes",
        "6.2.14 | yes |",
        "7.0.15 |     |"})
    void aServerThatSendsScriptsIsToldWithTheNextStep(String version, @Nullable String setting, @Nullable String advice)
    throws IOException {
        try (FakeServer server = FakeServer.withScripts(version, setting == null ? "" : setting)) {
            String told = Run.expecting(0, "follow", server.address().toString(), any, "--dry-run").err();
            if (advice == null) {
                assertThat(told).doesNotContain("instead of their changes");
            } else {
                assertThat(told).contains(advice);
            }
        }
    }

    @EachOldServer
    @Tag("system")
    void aServerThatAcceptsNoReplicasCanBeImported(OldServer program, @TempDir Path folder) throws IOException {
        TrialNode server = program.start(folder, "--rename-command", "PSYNC", "", "--rename-command", "CONFIG", "");
        try {
            assertThat(Run.expecting(1, "follow", server.address().toString(), any).err())
                    .contains("accepts no replicas").contains("granary import").hasLineCount(1);
        } finally {
            server.kill();
        }
    }

    /** Redis 6 does not tell the rights of a user. There, the copy names the missing right. */
    @EachOldServer(except = "REDIS_6")
    @Tag("system")
    void aUserWithoutTheRightToReplicateIsRefused(OldServer program, @TempDir Path folder) throws IOException {
        TrialNode server = program.start(folder);
        try {
            server.ask("ACL", "SETUSER", "reader", "on", ">pw", "~*", "+@all", "-psync");
            assertThat(Run.expecting(1, "follow", "redis://reader:pw@" + server.address(), any).err()).contains("no permissions", "psync");
        } finally {
            server.kill();
        }
    }

    /** The rights that docs/operating/migrate-from-redis.md names. */
    @EachOldServer
    @Tag("system")
    void theRightsOfAReplicaAndOfAnOperatorAreEnough(OldServer program, @TempDir Path folder) throws IOException {
        TrialNode server = program.start(folder);
        try {
            server.ask("SET", "key", "value");
            server.ask("ACL", "SETUSER", "mover", "on", ">pw", "+psync", "+replconf", "+ping", "+info", "+client", "+config", "+multi",
                    "+exec", "+del", "+eval", "~granary:probe:*");
            assertThat(Run.expecting(0, "follow", "redis://mover:pw@" + server.address(), any, "--dry-run").err())
                    .contains("users are not copied, and cannot be compared")
                    .doesNotContain("does not allow", "would fail", "cannot check");
        } finally {
            server.kill();
        }
    }

    /** The further rights for a cluster. */
    @EachOldServer
    @Tag("system")
    void aClusterAlsoNeedsTheRightToReadItsSlots(OldServer program, @TempDir Path folder) throws IOException {
        TrialNode server = program.start(folder, "--cluster-enabled", "yes");
        try {
            server.addSlots(0, Slot.COUNT);
            await().until(() -> server.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
            server.ask("ACL", "SETUSER", "mover", "on", ">pw", "+psync", "+replconf", "+ping", "+info", "+client", "+config", "+multi",
                    "+exec", "~*", "+cluster", "+exists", "+dump", program == OldServer.REDIS_6 ? "+pttl" : "+pexpiretime", "+time",
                    "+del", "+eval");
            assertThat(Run.expecting(0, "follow", "redis://mover:pw@" + server.address(), any, "--dry-run").err())
                    .doesNotContain("does not allow", "would fail", "cannot check");
        } finally {
            server.kill();
        }
    }

    @EachOldServer
    @Tag("system")
    void databasesThatTheClusterLacksNeedTheStandaloneServer(OldServer program, @TempDir Path folder) throws IOException {
        TrialNode server = program.start(folder);
        try (Connection connection = Connection.open(server.address(), TIMEOUT_MS)) {
            connection.call("SELECT", 3);
            connection.call("SET", "key", "value");
            String old = server.address().toString();

            assertThat(Run.expecting(1, "follow", old, any, "--dry-run").err()).contains("database 3").contains("--standalone-server");
            assertThat(Run.expecting(0, "follow", old, any, "--dry-run", "--standalone-server", "2").err()).doesNotContain("database");
        } finally {
            server.kill();
        }
    }

    @EachOldServer
    @Tag("system")
    void aReplicaNamesItsPrimary(OldServer program, @TempDir Path folder) throws IOException {
        int port = NodePorts.next();
        TrialNode server = program.start(folder, "--replicaof", "127.0.0.1", Integer.toString(port));
        try {
            assertThat(Run.expecting(1, "follow", server.address().toString(), any).err()).contains("replica of 127.0.0.1:" + port);
        } finally {
            server.kill();
        }
    }
}
