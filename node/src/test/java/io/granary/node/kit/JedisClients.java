package io.granary.node.kit;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;

import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.Set;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;

/** Clients of Jedis for a port of this machine. They wait for a reply as long as a {@link Connection}; the default is only two seconds. */
public final class JedisClients {

    private static final Duration RETRIES = Duration.ofSeconds(30);

    private JedisClients() {}

    public static DefaultJedisClientConfig.Builder config() {
        return DefaultJedisClientConfig.builder().timeoutMillis(TIMEOUT_MS);
    }

    public static Jedis connection(int port) {
        return new Jedis(new HostAndPort("127.0.0.1", port), config().serverDefaultProtocol().build());
    }

    public static RedisClient ofNode(int port) {
        return RedisClient.builder().hostAndPort(new HostAndPort("127.0.0.1", port)).clientConfig(config().build()).build();
    }

    /** Before its last attempt, Jedis sleeps for a random part of the time for all attempts. By default, that is five timeouts. */
    public static RedisClusterClient ofCluster(int port) {
        return RedisClusterClient.builder().nodes(Set.of(new HostAndPort("127.0.0.1", port)))
                .maxTotalRetriesDuration(RETRIES).clientConfig(config().build()).build();
    }
}
