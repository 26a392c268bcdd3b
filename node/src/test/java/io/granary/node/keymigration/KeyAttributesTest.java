package io.granary.node.keymigration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** MIGRATE passes on what BLESS and LIMIT have set for a key. */
class KeyAttributesTest {

    private static final String BOTH = "1) \"NO-EVICT\"; 1) \"MAXLEN\"\n2) (integer) 2";
    private static final String NEITHER = "(empty array); (empty array)";

    private static void create(Connection node, String key) {
        assertThat(node.cli("RPUSH", key, "a", "b")).isEqualTo("(integer) 2");
        node.cli("BLESS", "SET", key, "NO-EVICT");
        node.cli("LIMIT", key, "MAXLEN", "2");
        assertThat(attributes(node, key)).isEqualTo(BOTH);
    }

    private static String attributes(Connection node, String key) {
        return node.cli("BLESS", "GET", key) + "; " + node.cli("GETLIMIT", key);
    }

    private static String migrate(Connection node, int port, String arguments) {
        return node.cli(("MIGRATE 127.0.0.1 " + port + "  0 20000 " + arguments).split(" ", -1));
    }

    @Test
    void onlyTheKeysThatHaveArrivedGetThem() {
        try (TestNode source = TestNode.start(); TestNode target = TestNode.start();
                Connection here = source.connect(); Connection there = target.connect()) {
            create(here, "taken");
            create(here, "free");
            here.cli("RPUSH", "plain", "a");
            there.cli("RPUSH", "taken", "x", "y", "z");

            assertThat(migrate(here, target.port(), "KEYS taken free plain")).contains("BUSYKEY");

            assertThat(attributes(there, "free")).isEqualTo(BOTH);
            assertThat(attributes(there, "plain")).isEqualTo(NEITHER);
            assertThat(attributes(there, "taken")).isEqualTo(NEITHER);
            assertThat(here.cli("KEYS", "*")).isEqualTo("1) \"taken\"");
        }
    }

    @Test
    void aKeyStaysIfTheTargetRefusesThem() {
        try (TestNode source = TestNode.start(); TestNode target = TestNode.start();
                Connection here = source.connect(); Connection there = target.connect()) {
            create(here, "key");
            there.cli("ACL", "SETUSER", "mover", "on", ">moving", "~*", "+@all", "-bless");

            assertThat(migrate(here, target.port(), "AUTH2 mover moving KEYS key")).contains("Target instance replied with error: NOPERM");
            assertThat(attributes(here, "key")).isEqualTo(BOTH);

            there.cli("ACL", "SETUSER", "mover", "+bless");
            assertThat(migrate(here, target.port(), "REPLACE AUTH2 mover moving KEYS key")).isEqualTo("OK");
            assertThat(attributes(there, "key")).isEqualTo(BOTH);
            assertThat(here.cli("EXISTS", "key")).isEqualTo("(integer) 0");
        }
    }

    @Test
    @Tag("system")
    void theyReachANodeThatImportsTheSlot() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1);
                Connection here = Connection.to(cluster.node(0).port()); Connection there = Connection.to(cluster.node(1).port())) {
            create(here, "{b}");
            String slot = here.ask("CLUSTER", "KEYSLOT", "{b}").text();
            String importer = cluster.node(1).id().hex();
            assertThat(there.cli("CLUSTER", "SETSLOT", slot, "IMPORTING", cluster.node(0).id().hex())).isEqualTo("OK");
            assertThat(here.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", importer)).isEqualTo("OK");

            assertThat(migrate(here, cluster.node(1).port(), "KEYS {b}")).isEqualTo("OK");

            assertThat(there.cli("CLUSTER", "SETSLOT", slot, "NODE", importer)).isEqualTo("OK");
            assertThat(attributes(there, "{b}")).isEqualTo(BOTH);
        }
    }

    @ParameterizedTest
    @EnumSource(NewerServer.class)
    @Tag("system")
    void aTargetWithoutTheseCommandsGetsOnlyKeysWithoutThem(NewerServer program) {
        try (TestNode source = TestNode.start(); LiveServer target = LiveServer.start(program);
                Connection here = source.connect(); Connection there = target.connect()) {
            create(here, "key");
            here.cli("SET", "plain", "value");

            assertThat(migrate(here, target.port(), "KEYS key plain")).contains("\"key\" stays here", "LIMIT key NONE");
            assertThat(there.cli("KEYS", "*")).isEqualTo("1) \"plain\"");
            assertThat(attributes(here, "key")).isEqualTo(BOTH);

            here.cli("BLESS", "CLEAR", "key", "NO-EVICT");
            here.cli("LIMIT", "key", "NONE");
            assertThat(migrate(here, target.port(), "KEYS key")).isEqualTo("OK");
            assertThat(there.cli("LLEN", "key")).isEqualTo("(integer) 2");
            assertThat(here.cli("EXISTS", "key")).isEqualTo("(integer) 0");
        }
    }

    @Test
    @Tag("system")
    void aTargetWhoseReplicaRunsRedisDoesNotGetTheKey() {
        try (TestNode source = TestNode.start(); TestNode target = TestNode.start("--repl-diskless-sync-delay", "0");
                LiveServer replica = LiveServer.Kind.REDIS_8.start(); Connection redis = replica.connect();
                Connection here = source.connect(); Connection there = target.connect()) {
            redis.cli("REPLICAOF", "127.0.0.1", Integer.toString(target.port()));
            await().until(() -> redis.cli("INFO", "replication").contains("master_link_status:up"));
            create(here, "key");

            assertThat(migrate(here, target.port(), "KEYS key")).contains("stays here");

            assertThat(there.cli("EXISTS", "key")).isEqualTo("(integer) 0");
            assertThat(attributes(here, "key")).isEqualTo(BOTH);
        }
    }
}
