package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RCountMin;
import org.redisson.api.RCuckooFilter;
import org.redisson.api.RLock;
import org.redisson.api.RTDigest;
import org.redisson.api.RTopK;
import org.redisson.api.RedissonClient;
import org.redisson.api.countmin.CountMinInitArgs;
import org.redisson.config.Config;

/** An application with Redisson. */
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

    @Test
    void itsProbabilisticObjectsWork(URI address) {
        RedissonClient client = Redisson.create(config(address));
        try {
            RCuckooFilter<String> sessions = client.getCuckooFilter("sessions");
            sessions.init(1000);
            assertThat(List.of(sessions.add("ann"), sessions.addIfAbsent("ann"), sessions.add("bob"), sessions.remove("ann")))
                    .containsExactly(true, false, true, true);
            assertThat(sessions.exists(List.of("ann", "bob"))).containsExactly("bob");
            assertThat(sessions.getInfo().getNumberOfInsertedItems()).isEqualTo(1);

            RCountMin<String> views = client.getCountMin("views");
            views.init(CountMinInitArgs.dimensions(100, 3));
            assertThat(views.add("/home", 3)).isEqualTo(3);
            assertThat(views.count("/home")).isEqualTo(3);
            assertThat(views.getInfo().getWidth()).isEqualTo(100);

            // The encoding of these items has zero bytes.
            RTopK<Double> prices = client.getTopK("prices");
            prices.init(2);
            prices.add(List.of(1.5, 2.0, 2.0));
            assertThat(prices.incrementBy(8.0, 5)).isEqualTo(1.5);
            assertThat(prices.listWithCount()).isEqualTo(Map.of(8.0, 5L, 2.0, 2L));
            assertThat(prices.getInfo().getDecay()).isEqualTo(0.9);

            RTDigest latency = client.getTDigest("{latency}:all");
            RTDigest today = client.getTDigest("{latency}:today");
            today.create();
            today.add(12, 15, 11, 240, 14);
            latency.mergeWith(today.getName());
            assertThat(latency.quantile(0.5, 0.99)).containsExactly(14.0, 240.0);
            assertThat(latency.byRank(0, 9)).containsExactly(11.0, Double.POSITIVE_INFINITY);
            assertThat(latency.getInfo().getObservations()).isEqualTo(5);
        } finally {
            client.shutdown();
        }
    }

    private static Config config(URI address) {
        Config config = new Config();
        config.useClusterServers().addNodeAddress(address.toString());
        return config;
    }
}
