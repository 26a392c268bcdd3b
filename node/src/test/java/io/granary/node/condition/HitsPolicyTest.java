package io.granary.node.condition;

import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;

/** The uses and idle times of {@code allkeys-hits} go with the keys. All keys are in slot 0, and about 150 fit. */
class HitsPolicyTest {

    private static final String POPULAR = "{06S}popular:";
    private static final int POPULAR_KEYS = 20;
    private static final String VALUE = "x".repeat(1000);
    private static final String[] GROUP = {"--memory-group", "cache pattern {06S}* limit 160kb policy allkeys-hits"};

    @Simulated
    @Tag("system")
    void aSlotMoveThereAndBackKeepsTheUses() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, GROUP)) {
            makePopular(cluster.node(0));
            move(cluster.node(0), cluster.node(1));
            move(cluster.node(1), cluster.node(0));

            requirePopular(cluster.node(0));
        }
    }

    @Simulated
    @Tag("system")
    void aRestartFromAnRdbKeepsTheUses() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, GROUP)) {
            EmbeddedNode node = cluster.node(0);
            makePopular(node);
            ask(node, "SAVE");
            node.stop();
            node.start();
            cluster.awaitOk();

            requirePopular(node);
        }
    }

    @Simulated
    @Tag("system")
    void aPromotedReplicaHasThePopularKeysAndLearnsTheirUses() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, GROUP)) {
            EmbeddedNode replica = cluster.node(1);
            makePopular(cluster.node(0));
            read(cluster.node(0), "{06S}before:", 250);
            ask(replica, "CLUSTER", "FAILOVER");
            await().until(() -> replica.view().myself().isPrimary() && cluster.node(0).isInSync());

            assertThat(makePopular(replica)).as("misses after the failover").isZero();
            requirePopular(replica);
            await().until(() -> ask(replica, "DBSIZE").equals(ask(cluster.node(0), "DBSIZE")));
        }
    }

    @Simulated
    void idleTimesOutlastTheChangeFromLruAndComeFromRestore() throws InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--maxmemory-policy", "allkeys-lru");
                Connection client = Connection.raw(cluster.node(0).port())) {
            client.ask("SET", "key", "1");
            Thread.sleep(3000);
            assertThat(client.cli("CONFIG", "SET", "maxmemory-policy", "volatile-hits")).isEqualTo("OK");
            assertThat(client.ask("OBJECT", "IDLETIME", "key").text()).isIn("3", "4");

            client.ask("EVAL", "redis.call('RESTORE', KEYS[1], 0, redis.call('DUMP', KEYS[1]), 'REPLACE', 'IDLETIME', 500)", "1", "key");
            assertThat(client.ask("OBJECT", "IDLETIME", "key").text()).isIn("500", "501");
            client.ask("GET", "key");
            assertThat(client.ask("OBJECT", "IDLETIME", "key").text()).isIn("0", "1");
            assertThat(client.cli("OBJECT", "FREQ", "key")).contains("An LFU maxmemory policy is not selected");
        }
    }

    private static void move(EmbeddedNode source, EmbeddedNode target) {
        await().until(() -> ask(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", target.id().hex()).equals("OK"));
        await().until(() -> ask(target, "EXISTS", POPULAR + 0).equals("1") && ask(source, "DBSIZE").equals("0"));
    }

    /** Returns the number of misses. */
    private static int makePopular(EmbeddedNode node) throws InterruptedException {
        int misses = 0;
        for (int round = 0; round < 4; round++) {
            misses += read(node, POPULAR, POPULAR_KEYS);
            Thread.sleep(2000);
        }
        return misses;
    }

    /** Without their uses, the popular keys would be the first that the scan evicts. */
    private static void requirePopular(EmbeddedNode node) throws InterruptedException {
        assertThat(Integer.parseInt(ask(node, "OBJECT", "IDLETIME", POPULAR + 0))).isBetween(2, 15);
        read(node, "{06S}scanned:", 250);

        assertThat(Integer.parseInt(ask(node, "DBSIZE"))).isLessThan(170);
        assertThat(read(node, POPULAR, POPULAR_KEYS)).as("misses after a scan").isZero();
    }

    /** Stores the keys that are missing, and returns their number. */
    private static int read(EmbeddedNode node, String prefix, int keys) throws InterruptedException {
        int misses = 0;
        try (Connection client = Connection.raw(node.port())) {
            for (int i = 0; i < keys; i++) {
                if (client.ask("STRLEN", prefix + i).text().equals("0")) {
                    assertThat(client.cli("SET", prefix + i, VALUE)).isEqualTo("OK");
                    misses++;
                }
                Thread.sleep(40);
            }
        }
        return misses;
    }
}
