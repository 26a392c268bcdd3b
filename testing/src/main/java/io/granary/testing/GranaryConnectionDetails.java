package io.granary.testing;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;

/**
 * Connects an application with Spring Boot 4 to a {@link TestCluster}. A test with {@link GranaryTest} has such a bean. If a test starts
 * the cluster itself, this bean replaces the properties {@code spring.data.redis.*}:
 *
 * <pre>{@code
 * @Bean
 * DataRedisConnectionDetails redis(TestCluster cluster) {
 *     return new GranaryConnectionDetails(cluster);
 * }
 * }</pre>
 */
public final class GranaryConnectionDetails implements DataRedisConnectionDetails {

    private final TestCluster cluster;

    public GranaryConnectionDetails(TestCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public @Nullable String getPassword() {
        return cluster.password();
    }

    /** All nodes. The client asks one of them that runs for the others. */
    @Override
    public Cluster getCluster() {
        List<Node> nodes = cluster.addresses().stream()
                .map(address -> new Node(address.getAddress().getHostAddress(), address.getPort())).toList();
        return () -> nodes;
    }
}
