package io.granary.testing;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

/** One shard with named voters replaces a killed primary. */
@Tag("system")
@GranaryTest(primaries = 1, replicasEach = 2, voters = true, directives = {"--cluster-node-timeout", "60000"})
class ThreeNodesTest {

    @Test
    void twoReplicasElectOneOfThem(TestCluster cluster) {
        survivesAKill(cluster, 2);
    }

    @Test
    void aWitnessElectsTheOnlyReplica() {
        try (TestCluster cluster = TestCluster.start(ClusterPlan.of(1, 1, "--cluster-node-timeout", "60000").withWitness())) {
            survivesAKill(cluster, 1);
        }
    }

    private static void survivesAKill(TestCluster cluster, int replicas) {
        assertThat(cluster.nodes()).hasSize(3);
        EmbeddedNode primary = cluster.primaryOf("job");
        try (Jedis client = new Jedis("127.0.0.1", primary.port(), TIMEOUT_MS)) {
            client.set("job", "waiting");
            assertThat(client.waitReplicas(replicas, 0)).isEqualTo(replicas);
        }

        cluster.kill(primary);
        cluster.awaitOk();

        try (Jedis client = new Jedis("127.0.0.1", cluster.primaryOf("job").port(), TIMEOUT_MS)) {
            assertThat(client.get("job")).isEqualTo("waiting");
        }
    }
}
