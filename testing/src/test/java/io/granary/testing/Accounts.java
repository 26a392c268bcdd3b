package io.granary.testing;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisDataException;

/** The examples for Jedis of docs/operating/clients.md. */
final class Accounts implements AutoCloseable {

    private final RedisClusterClient redis;

    Accounts(Set<HostAndPort> nodes) {
        redis = RedisClusterClient.builder().nodes(nodes)
                .maxAttempts(30).maxTotalRetriesDuration(Duration.ofSeconds(30))
                .topologyRefreshPeriod(Duration.ofSeconds(1))
                .clientConfig(DefaultJedisClientConfig.builder().socketTimeoutMillis(10_000).build())
                .build();
    }

    static final String DEPOSIT_ONCE = """
            if redis.call('SET', KEYS[1], 'done', 'NX', 'EX', 86400) then
                redis.call('INCRBY', KEYS[2], ARGV[1])
            end""";
    static final List<String> TEMPORARY = List.of("UNCONFIRMED", "TRYAGAIN", "CLUSTERDOWN", "NOREPLICAS", "LOADING");

    void deposit(String account, String paymentId, long cents) throws InterruptedException {
        String prefix = "shop:{" + account + "}";
        List<String> keys = List.of(prefix + ":payment:" + paymentId, prefix + ":balance");
        for (int attempt = 1; ; attempt++) {
            try {
                redis.eval(DEPOSIT_ONCE, keys, List.of(Long.toString(cents)));
                return;
            } catch (JedisDataException error) {
                if (attempt == 100 || TEMPORARY.stream().noneMatch(String.valueOf(error.getMessage())::startsWith)) {
                    throw error;
                }
                Thread.sleep(200);
            }
        }
    }

    String balance(String account) {
        return redis.get("shop:{" + account + "}:balance");
    }

    @Override
    public void close() {
        redis.close();
    }
}
