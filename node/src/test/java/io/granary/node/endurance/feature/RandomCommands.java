package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Commands whose effect depends on the time or on chance, on keys and fields that soon expire. The client checks little: the comparisons
 * of replicas and files show whether the effects were repeated exactly.
 */
final class RandomCommands implements ProductionFeature {

    private static final int KEYS_PER_TYPE = 3;
    private static final int TTL_MS_MAX = 1500;
    private static final Duration EXPIRED = Duration.ofSeconds(20);
    /** %1$s begins the key, %2$d is a small number, and %3$d a time to live. */
    private static final List<String> REQUESTS = List.of(
            "SET %1$sstring %2$d PX %3$d", "INCRBYFLOAT %1$sstring 0.1", "INCRBYFLOAT %1$sstring %2$d", "GETEX %1$sstring PX %3$d",
            "PEXPIRE %1$sstring %3$d GT", "PERSIST %1$sstring", "SET %1$sstring %2$d NX", "GET %1$sstring", "COPY %1$sstring %1$scopy",
            "RPUSH %1$slist %2$d %3$d", "LPOP %1$slist", "PEXPIRE %1$slist %3$d", "SORT %1$slist STORE %1$ssorted",
            "SADD %1$sset a%2$d b%2$d c%2$d", "SPOP %1$sset", "SPOP %1$sset 2", "PEXPIRE %1$sset %3$d",
            "HINCRBYFLOAT %1$shash f%2$d 0.1", "HPEXPIRE %1$shash %3$d FIELDS 1 f%2$d", "HSETEX %1$shash PX %3$d FIELDS 1 f%2$d 1",
            "HGETALL %1$shash", "ZINCRBY %1$szset %3$d m%2$d", "ZPOPMIN %1$szset", "PEXPIRE %1$szset %3$d",
            "XADD %1$sstream MAXLEN ~ 5 * field %2$d", "PFADD %1$shll %3$d",
            "HINCRBY %1$shash n%2$d 1", "HGETEX %1$shash PX %3$d FIELDS 2 n%2$d f%2$d", "HPERSIST %1$shash FIELDS 1 f%2$d",
            "SPEXPIRE %1$sset %3$d MEMBERS 1 a%2$d", "SUNIONSTORE %1$sunion %1$sset", "ZPEXPIRE %1$szset %3$d MEMBERS 1 m%2$d",
            "ZUNIONSTORE %1$szunion 1 %1$szset",
            "EVAL redis.call('RPUSH',KEYS[1],redis.call('TIME')[2]) 1 %1$slist");

    private final Load load;

    RandomCommands(Load load) {
        this.load = load;
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::send, this::send);
    }

    private void send(ClusterClient client) throws IOException {
        String prefix = load.anyTag() + "random:" + Load.random(KEYS_PER_TYPE);
        String[] request = words(Load.any(REQUESTS), prefix, Load.random(5), 1 + Load.random(TTL_MS_MAX));
        Frame reply = client.askFor(prefix, request);
        assertThat(reply.isError()).as("%s gets %s", List.of(request), reply).isFalse();
    }

    /** The primaries delete all expired keys by themselves. */
    @Override
    public void check(ClusterClient client) throws IOException {
        for (String tag : load.tags()) {
            client.askFor(tag, "EXISTS", tag);
            int port = client.lastOwnerOf(tag);
            String slot = Integer.toString(ClusterClient.slotOf(tag));
            await().pollInSameThread().pollDelay(Duration.ZERO).atMost(EXPIRED).untilAsserted(() -> {
                int stored = Integer.parseInt(client.askNode(port, "CLUSTER", "COUNTKEYSINSLOT", slot).text());
                assertThat(client.askNode(port, "KEYS", tag + "*").items()).as("the keys of %s that have not expired", tag).hasSize(stored);
            });
        }
    }
}
