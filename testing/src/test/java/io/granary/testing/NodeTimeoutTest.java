package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

/** Timeouts of twenty minutes that end within seconds. */
@GranaryTest(directives = {"--cluster-node-timeout", "1200000"})
@Tag("system")
class NodeTimeoutTest {

    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void aSilentPrimaryIsReplaced(TestCluster cluster) {
        EmbeddedNode primary = cluster.primaryOf("cart:42");
        EmbeddedNode replica = cluster.replicasOf(primary).getFirst();
        cluster.pause(primary);

        cluster.clock().advanceTimeouts(HOUR);
        cluster.awaitOk();

        assertThat(cluster.primaryOf("cart:42")).isSameAs(replica);
    }

    @Test
    void aBlockedClientGetsNothingAfterItsTimeout(TestCluster cluster) {
        EmbeddedNode primary = cluster.primaryOf("queue");
        CompletableFuture<List<String>> job = CompletableFuture.supplyAsync(() -> {
            try (Jedis worker = new Jedis("127.0.0.1", primary.port(), 60_000)) {
                return worker.blpop(1800, "queue");
            }
        });
        try (Jedis operator = new Jedis("127.0.0.1", primary.port())) {
            TestCluster.await(() -> operator.info("clients").contains("blocked_clients:1"), "no client is blocked");
        }

        cluster.clock().advanceTimeouts(HOUR);

        assertThat(job.orTimeout(30, TimeUnit.SECONDS).join()).isNull();
    }
}
