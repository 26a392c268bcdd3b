package io.granary.testing;

import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode.NodeFlag;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.RedisCommand;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.data.redis.autoconfigure.LettuceClientOptionsBuilderCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class RedisConfiguration {

    /** Otherwise requests that wait for a failed node keep waiting after a replica has taken its slots. */
    @Bean
    LettuceClientOptionsBuilderCustomizer leaveOutFailedNodes() {
        return options -> ((ClusterClientOptions.Builder) options)
                .nodeFilter(node -> !node.is(NodeFlag.FAIL) || !node.getSlots().isEmpty());
    }

    /** Otherwise a topology refresh waits for a crashed node until the application's requests have timed out. */
    @Bean
    LettuceClientOptionsBuilderCustomizer limitTopologyRefresh(@Value("${spring.data.redis.timeout}") Duration timeout) {
        return options -> options.timeoutOptions(TimeoutOptions.builder().timeoutSource(new TimeoutOptions.TimeoutSource() {
            @Override
            public long getTimeout(RedisCommand<?, ?, ?> command) {
                return command.getType() == CommandType.CLUSTER || command.getType() == CommandType.INFO ? 3_000 : timeout.toMillis();
            }
        }).build());
    }
}
