package io.granary.testing;

import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode.NodeFlag;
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
}
