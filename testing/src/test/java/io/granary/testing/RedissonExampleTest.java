package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** An application with Redisson: what happens to a lock whose holder works longer than its lease. */
@GranaryTest(replicasEach = 0)
@Tag("system")
class RedissonExampleTest {

    @Test
    void aLockIsFreeAfterItsLeaseEvenIfItsHolderStillWorks(TestCluster cluster, URI address) throws InterruptedException {
        RedissonClient first = Redisson.create(config(address));
        RedissonClient second = Redisson.create(config(address));
        try {
            RLock held = first.getLock("invoice:7");
            held.lock(10, TimeUnit.MINUTES);
            assertThat(second.getLock("invoice:7").tryLock()).isFalse();

            cluster.clock().advance(Duration.ofMinutes(10));

            RLock taken = second.getLock("invoice:7");
            assertThat(taken.tryLock(10, TimeUnit.SECONDS)).isTrue();
            assertThat(held.isHeldByCurrentThread()).isFalse();
        } finally {
            first.shutdown();
            second.shutdown();
        }
    }

    private static Config config(URI address) {
        Config config = new Config();
        config.useClusterServers().addNodeAddress(address.toString());
        return config;
    }
}
