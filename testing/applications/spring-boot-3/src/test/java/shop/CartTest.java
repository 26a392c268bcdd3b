package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.testing.GranaryTest;
import io.granary.testing.TestCluster;
import io.lettuce.core.RedisURI;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode.NodeFlag;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.RedisCommand;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@GranaryTest
class CartTest {

    /** By default, Lettuce keeps asking a failed node. */
    static final ClusterClientOptions OPTIONS = ClusterClientOptions.builder()
            .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder().enablePeriodicRefresh(Duration.ofSeconds(1)).build())
            .nodeFilter(node -> !node.is(NodeFlag.FAIL) || !node.getSlots().isEmpty())
            .timeoutOptions(TimeoutOptions.builder().timeoutSource(new Timeouts()).build())
            .build();

    /** A topology refresh must stop waiting for a killed node before the application's commands do. */
    static class Timeouts extends TimeoutOptions.TimeoutSource {

        @Override
        public long getTimeout(RedisCommand<?, ?, ?> command) {
            return command.getType() == CommandType.CLUSTER || command.getType() == CommandType.INFO ? 3_000 : 60_000;
        }
    }

    record Cart(RedisAdvancedClusterCommands<String, String> redis, String key) {

        void add(String item) {
            redis.rpush(key, item);
        }

        List<String> items() {
            return redis.lrange(key, 0, -1);
        }
    }

    @Test
    void theCartSurvivesTheDeathOfItsPrimary(TestCluster cluster, URI address) {
        try (RedisClusterClient client = RedisClusterClient.create(RedisURI.create(address))) {
            client.setOptions(OPTIONS);
            Cart cart = new Cart(client.connect().sync(), "cart:42");
            cart.add("book");

            cluster.kill(cluster.primaryOf("cart:42"));

            assertThat(cart.items()).containsExactly("book");
        }
    }
}
