package io.granary.node.cluster;

import static io.granary.node.kit.OneRequest.ask;
import static io.granary.node.kit.OneRequest.cli;
import static io.granary.node.kit.OneRequest.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.commands.StagedRestore;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.NodeUser;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.StandalonePorts;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each feature works with exactly its rules, and a node names those that are missing. {@code LoadBalancerTest},
 * {@code ClusterFormationTest} and {@code SafeShutdownTest} cover the other features.
 */
class NodePermissionTest {

    /** The first of two primaries owns the slot of this tag, and the second one that of {@code {a}}. */
    private static final String TAG = "{b}";
    private static final String SLOT = "3300";
    private static final List<String> RULES_OF_REDIS = List.of("+psync", "+replconf", "+ping");

    private interface Use {
        void run(EmbeddedCluster cluster) throws Exception;
    }

    /** Starts two shards, uses a feature, and checks that no node has denied or missed anything. */
    private static void with(NodePermission feature, int replicas, Use use, String... directives) throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, replicas, NodeUser.allowing(feature, directives))) {
            use.run(cluster);
            for (EmbeddedNode node : cluster.nodes().stream().filter(EmbeddedNode::isRunning).toList()) {
                assertThat(cli(node, "ACL", "LOG")).isEqualTo("(empty array)");
                assertThat(complaints(node)).noneMatch(cause -> cause.contains(feature.feature()));
            }
        }
    }

    private static List<String> complaints(EmbeddedNode node) {
        return Reported.by(node.port()).stream().filter(problem -> problem.code().equals(ProblemCode.NODE_PERMISSIONS.label()))
                .map(Reported::cause).toList();
    }

    private static void accept(EmbeddedNode node, String request) {
        assertThat(cli(node, request.split(" "))).as(request).doesNotContain("(error)");
    }

    private static void moveSlot(EmbeddedCluster cluster) {
        accept(cluster.node(0), "CLUSTER MIGRATESLOTS SLOTSRANGE " + SLOT + " " + SLOT + " NODE " + cluster.node(1).id().hex());
        await().until(() -> cluster.nodes().stream()
                .allMatch(node -> node.view().owner(Integer.parseInt(SLOT)).id().equals(cluster.node(1).id())));
    }

    @Test
    void theSetupGuideHasTheSameRules() throws IOException {
        String guide = Files.readString(Path.of("../docs/operating/setup.md")).replace("\\|", "|");
        assertThat(guide).contains(Stream.of(NodePermission.values())
                .map(each -> "| " + each.feature() + " | `" + String.join(" ", NodePermission.rules(List.of(each))) + "` |\n")
                .collect(Collectors.joining("", "|---|---|\n", "\n")));
        assertThat(guide).contains(NodePermission.rules(List.of(NodePermission.values())).stream()
                .map(rule -> rule.startsWith("+cluster|") ? "+cluster" : rule).distinct()
                .collect(Collectors.joining(" ", "| nodes (`masteruser`, `masterauth`) | `", "` |")));
    }

    @Simulated
    @Tag("system")
    void replicationAndSharedState() throws Exception {
        with(NodePermission.SHARED_STATE, 1, cluster -> {
            accept(cluster.node(0), "SET " + TAG + " 1");
            accept(cluster.node(0), "ACL SETUSER shop on");
            await().until(() -> ask(cluster.node(2), "DBSIZE").equals("1") && cli(cluster.node(3), "ACL", "USERS").contains("shop"));
        });
    }

    @Simulated
    @Tag("system")
    void spreadingPrimaries() throws Exception {
        with(NodePermission.SPREADING, 1, cluster -> await().until(() -> cluster.nodes().stream()
                .anyMatch(node -> ask(node, "INFO", "commandstats").contains("cluster|spread"))), "--cluster-spread-primaries", "yes");
    }

    @Simulated
    @Tag("system")
    void anAtomicSlotMigration() throws Exception {
        with(NodePermission.SLOT_MIGRATION, 1, cluster -> {
            accept(cluster.node(0), "SET " + TAG + " value");
            moveSlot(cluster);
            assertThat(ask(cluster.node(1), "GET", TAG)).isEqualTo("value");
        });
    }

    @Simulated
    @Tag("system")
    void theEndOfAKeyByKeyMigration() throws Exception {
        with(NodePermission.KEY_MIGRATION, 0, cluster -> {
            accept(cluster.node(1), "CLUSTER SETSLOT " + SLOT + " IMPORTING " + cluster.node(0).id().hex());
            accept(cluster.node(0), "CLUSTER SETSLOT " + SLOT + " MIGRATING " + cluster.node(1).id().hex());
            accept(cluster.node(0), "CLUSTER SETSLOT " + SLOT + " STABLE");
            await().until(() -> cluster.node(1).view().importing().isEmpty() && cluster.node(0).view().migrating().isEmpty());
        });
    }

    @Simulated
    @Tag("system")
    void forwardingAndItsReceipts() throws Exception {
        with(NodePermission.FORWARDING, 0, cluster -> {
            StandalonePorts.open(cluster.node(0));
            try (Connection worker = Connection.to(StandalonePorts.open(cluster.node(1)))) {
                assertThat(worker.ask("RPUSH", "jobs", "first", "second").text()).isEqualTo("2");
                assertThat(worker.cli("BLPOP", "jobs", "0")).contains("first");
                assertThat(worker.cli("BLPOP", "jobs", "0")).contains("second");
            }
        });
    }

    @Simulated
    @Tag("system")
    void aFailoverAtTheSentinelPort() throws Exception {
        with(NodePermission.SENTINEL, 1, cluster -> {
            accept(cluster.node(0), "ACL SETUSER " + NodeUser.NAME + " +cluster|standalone");
            cluster.nodes().forEach(StandalonePorts::open);
            int sentinel = StandalonePorts.open(cluster.node(1), "sentinel-port");
            await().until(() -> cli(sentinel, "SENTINEL", "FAILOVER", "mymaster").equals("OK"));
            await().until(() -> cluster.node(2).view().myself().isPrimary());
        });
    }

    @Simulated
    @Tag("system")
    void labelQueries() throws Exception {
        with(NodePermission.LABEL_QUERIES, 0, cluster -> {
            accept(cluster.node(0), "TS.ADD {b} 1 20 LABELS kind heat");
            accept(cluster.node(1), "TS.ADD {a} 1 20 LABELS kind heat");
            assertThat(reply(cluster.node(0).port(), "TS.MRANGE", "-", "+", "FILTER", "kind=heat").items()).hasSize(2);
        });
    }

    @Simulated
    @Tag("system")
    void clusterWideIndexes() throws Exception {
        with(NodePermission.SEARCH, 0, cluster -> {
            accept(cluster.node(0), "FT.CREATE books SCHEMA town TAG");
            accept(cluster.node(1), "HSET {a} town oslo");
            assertThat(cli(cluster.node(0), "FT.SEARCH", "books", "@town:{oslo}")).contains("{a}");
            accept(cluster.node(0), "FT.DROPINDEX books DD");
            await().until(() -> ask(cluster.node(1), "EXISTS", "{a}").equals("0"));
        });
    }

    @Simulated
    @Tag("system")
    void functionsOnAReplica() throws Exception {
        with(NodePermission.FUNCTIONS, 1, cluster -> {
            assertThat(ask(cluster.node(2), "FUNCTION", "LOAD", library())).isEqualTo("lib");
            assertThat(cli(cluster.node(2), "FUNCTION", "RESTORE", "damaged")).contains("payload");
            accept(cluster.node(2), "FUNCTION DELETE lib");
            accept(cluster.node(2), "FUNCTION FLUSH");
        });
    }

    private static String library() {
        return "#!lua name=lib\nredis.register_function('one', function() return 1 end)";
    }

    @Simulated
    @Tag("system")
    void followingAndATakeOver() throws Exception {
        try (EmbeddedCluster old = EmbeddedCluster.unformed(1, "--cluster-enabled", "no")) {
            with(NodePermission.FOLLOWING, 0, cluster -> {
                accept(old.node(0), "MSET {a} 1 {b} 2");
                assertThat(ask(old.node(0), "FUNCTION", "LOAD", library())).isEqualTo("lib");
                accept(cluster.node(0), "CLUSTER FOLLOW START 127.0.0.1 " + old.node(0).port());
                await().until(() -> ask(cluster.node(1), "EXISTS", "{a}").equals("1") && ask(cluster.node(0), "EXISTS", TAG).equals("1"));
                await().until(() -> ask(cluster.node(0), "CLUSTER", "FOLLOW", "STATUS").contains("\"phase\":\"ended\"")
                        || ask(cluster.node(0), "CLUSTER", "FOLLOW", "TAKEOVER").equals("OK"));
                await().until(() -> ask(cluster.node(1), "INCR", "{a}").equals("2"));
                assertThat(cli(cluster.node(1), "FUNCTION", "LIST")).contains("lib");
            });
        }
    }

    @Simulated
    @Tag("system")
    void anUndoAfterASlotMigration() throws Exception {
        with(NodePermission.UNDO, 0, cluster -> {
            accept(cluster.node(0), "ACL SETUSER " + NodeUser.NAME + " +cluster|syncslots");
            await().until(() -> cli(cluster.node(1), "ACL", "GETUSER", NodeUser.NAME).contains("syncslots"));
            accept(cluster.node(0), "SET {b}small value");
            accept(cluster.node(0), "FLUSHALL");
            moveSlot(cluster);
            accept(cluster.node(0), "UNDO FLUSHALL MOVED");
            await().until(() -> ask(cluster.node(1), "EXISTS", "{b}small").equals("1"));

            // the steps with which it stores a large compressed value
            try (Connection node = Connection.to(cluster.node(1).port())) {
                node.ask("AUTH", NodeUser.NAME, NodeUser.PASSWORD);
                byte[] payload = ((Frame.Bulk) reply(cluster.node(1).port(), "DUMP", "{b}small")).bytes();
                for (long expiryMs : new long[] {-1, Long.MAX_VALUE / 2}) {
                    assertThat(StagedRestore.run((TAG + expiryMs).getBytes(StandardCharsets.US_ASCII), "undo",
                            (key, receiver) -> receiver.accept(RestoreParts.request("RESTORE", key, 0, payload)), expiryMs, false,
                            request -> node.ask(request.stream().map(word -> word.toArray(ValueLayout.JAVA_BYTE)).toList())).text())
                            .isEqualTo("1");
                }
            }
        });
    }

    @Simulated
    @Tag("system")
    void theRulesOfRedisRaiseNoAlarmUntilAnotherFeatureIsUsed() throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                2, 1, NodeUser.withRules(RULES_OF_REDIS, "--cluster-shared", "", "--cluster-promise", "off"))) {
            Thread.sleep(5 * NodeUserCheck.PERIOD_MS);
            assertThat(cluster.nodes()).flatMap(NodePermissionTest::complaints).isEmpty();

            accept(cluster.node(0), "TS.ADD {b} 1 20 LABELS kind heat");
            assertThat(Reported.await(() -> Reported.by(cluster.node(0).port()), ProblemCode.NODE_PERMISSIONS, Effect.AT_RISK).cause())
                    .isEqualTo("does not allow the nodes' user 'nodes' +cluster|series %R~* (for label queries)");
            accept(cluster.node(0), "ACL SETUSER nodes +cluster|series (+get %R~*)");
            assertThat(complaints(cluster.node(0))).as("keys and command are in different selectors").hasSize(1);
            accept(cluster.node(0), "ACL SETUSER nodes %R~*");
            assertThat(complaints(cluster.node(0))).isEmpty();

            ask(cluster.node(0), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", cluster.node(1).id().hex());
            await().untilAsserted(() -> assertThat(complaints(cluster.node(1)))
                    .containsExactly("does not allow the nodes' user 'nodes' +cluster|syncslots (for atomic slot migration)"));
        }
    }
}
