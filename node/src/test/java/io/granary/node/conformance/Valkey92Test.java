package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.Configuration;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Directives and commands of Valkey 9.2 and Redis 8.12. The expectations are from their documentation and source code. */
class Valkey92Test {

    @Test
    void aNodeStartsWithTheirDirectivesAndNamesThoseWithoutEffect() throws Exception {
        String arguments = "--forkless-infrastructure-enabled yes --forkless-policy require-fork --repl-throttling-enabled no"
                + " --cluster-replica-priority 10 --cluster-replica-no-failover if-empty --priority-subnets 10.0.0.0/8,::1"
                + " --maxclients-reserved 8 --maxmemory-scripts 5% --hotkeys-top-k 16 --tls-alt-cert-file a.crt --tls-groups X25519"
                + " --stream-stats yes --json-auto-create-deep-paths yes";
        assertThat(Configuration.of(arguments.split(" ")).withoutEffect()).containsExactly("forkless-infrastructure-enabled",
                "forkless-policy", "repl-throttling-enabled", "tls-alt-cert-file", "stream-stats", "json-auto-create-deep-paths");
        try (TestNode node = TestNode.start(arguments.split(" ")); Connection client = node.connect()) {
            assertThat(client.cli("CONFIG", "GET", "cluster-replica-no-failover")).contains("if-empty");
        }
    }

    @Test
    void configInfoDescribesDirectives() {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            assertThat(words(client, "timeout")).isEqualTo("name timeout type numeric flags (empty array) range 0 2147483647");
            assertThat(words(client, "SLAVEOF")).isEqualTo("name slaveof type special flags immutable multi-arg alias alias replicaof");
            assertThat(words(client, "appendfs*")).isEqualTo("name appendfsync type enum flags (empty array) values everysec always no");
            assertThat(words(client, "requirepass")).isEqualTo("name requirepass type string flags sensitive");
            assertThat(words(client, "unknown")).isEqualTo("(empty array)");
        }
    }

    private static String words(Connection client, String pattern) {
        return client.cli("CONFIG", "INFO", pattern).replaceAll("\\d+\\) |\"", "").replaceAll("\\s+", " ").strip();
    }

    @Test
    void reservedConnectionsAreOnlyForPrioritySubnets() {
        try (TestNode node = TestNode.start(); Connection admin = node.connect()) {
            admin.ask("CONFIG", "SET", "maxclients", "10", "maxclients-reserved", "9", "priority-subnets", "127.0.0.2");
            try (Connection ordinary = Connection.raw(node)) {
                assertThat(ordinary.rest()).contains("max number of clients reached");
            }
            admin.ask("CONFIG", "SET", "priority-subnets", "::1, 127.0.0.0/8");
            try (Connection preferred = Connection.raw(node)) {
                assertThat(preferred.cli("PING")).isEqualTo("PONG");
            }
            assertThat(admin.cli("CONFIG", "SET", "priority-subnets", "127.0.0.1/99")).contains("Invalid IP address or CIDR subnet");
        }
    }

    @Test
    void maxmemoryScriptsEvictsOnlyScriptsOfEval() {
        try (TestNode node = TestNode.start("--maxmemory", "100mb"); Connection client = node.connect()) {
            String loaded = client.ask("SCRIPT", "LOAD", "return 0").text();
            for (int i = 1; i <= 30; i++) {
                client.ask("EVAL", "return " + i + " --" + "x".repeat(5000), "0");
            }
            assertThat(client.cli("INFO", "memory")).contains("number_of_cached_scripts:31");
            client.ask("CONFIG", "SET", "maxmemory-scripts", "1%");
            assertThat(client.cli("INFO", "memory")).contains("number_of_cached_scripts:24");
            client.ask("CONFIG", "SET", "maxmemory-scripts", "1");
            assertThat(client.cli("EVAL", "return 7", "0") + client.cli("EVALSHA", loaded, "0")).isEqualTo("(integer) 7(integer) 0");
            assertThat(client.cli("INFO", "memory")).containsPattern("number_of_cached_scripts:1\\D");
        }
    }

    @Test
    @Tag("system")
    void hotKeysAreTrackedWithoutASession() {
        try (TestNode node = TestNode.start("--hotkeys-top-k", "4", "--hotkeys-sampling-percentage", "100");
                Connection client = node.connect()) {
            client.ask("SELECT", "3");
            await().untilAsserted(() -> {
                client.ask("GET", "hot");
                assertThat(client.cli("HOTKEYS", "GET")).containsSubsequence("key", "hot", "db", "(integer) 3", "qps");
            });
            client.ask("HOTKEYS", "RESET");
            assertThat(client.cli("HOTKEYS", "GET")).isEqualTo("(empty array)");
        }
    }

    @Test
    @Tag("system")
    void theReplicaPriorityOfValkeyReachesTheOtherNodes() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--cluster-replica-priority", "10")) {
            await().until(() -> Objects.requireNonNull(cluster.node(0).view().node(cluster.node(1).id())).priority() == 110);
        }
    }

    @Test
    @Tag("system")
    void aMigrationUsesTheLoginOfItsOption() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--user", "mover", "on", ">secret", "+@all", "~*");
                Connection source = Connection.to(cluster.node(0).port()); Connection target = Connection.to(cluster.node(1).port())) {
            String request = "CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE " + cluster.node(1).id().hex();
            source.ask("CONFIG", "SET", "slowlog-log-slower-than", "0");
            source.ask("SET", "{06S}key", "value");
            target.ask("ACL", "SETUSER", "default", "-cluster|syncslots");
            assertThat(source.cli((request + " AUTH mover").split(" "))).contains("syntax error");

            assertThat(source.cli((request + " AUTH mover secret").split(" "))).isEqualTo("OK");

            await().until(() -> target.cli("GET", "{06S}key").contains("value"));
            assertThat(source.cli("SLOWLOG", "GET", "100")).contains("(redacted)").doesNotContain("secret");
        }
    }

    @Test
    void trimSlotsDeletesTheKeysOfSlotsWithoutAnOwner() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes", "--cluster-require-full-coverage", "no");
                Connection client = Connection.raw(node)) {
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.cli("SET", "{06S}key", "value").equals("OK"));
            client.ask("SET", "other", "value");
            assertThat(client.cli("TRIMSLOTS", "RANGES", "1", "0", "1")).isEqualTo("(error) ERR the slot 0 is served by this node");
            assertThat(client.cli("TRIMSLOTS", "RANGES", "2", "0", "1")).isEqualTo("(error) ERR invalid number of ranges");
            client.ask("CLUSTER", "DELSLOTS", "0", "1");
            assertThat(client.cli("DBSIZE")).isEqualTo("(integer) 2");

            assertThat(client.cli("TRIMSLOTS", "RANGES", "1", "0", "1")).isEqualTo("OK");
            assertThat(client.cli("DBSIZE")).isEqualTo("(integer) 1");
        }
    }
}
