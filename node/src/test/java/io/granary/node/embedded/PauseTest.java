package io.granary.node.embedded;

import io.granary.node.kit.JedisClients;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** A node can be paused at any time, whatever its clients ask for. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
class PauseTest {

    private static final int CLIENTS = 3;
    private static final int PAUSES_LEAST = 300;
    private static final int REQUESTS_LEAST = 300;

    /** The event loop of these clients waits for the thread of the bus. */
    @Test
    void aNodeWhoseClientsAskTheBusCanBePaused() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            EmbeddedNode node = cluster.node(0);
            AtomicInteger answered = new AtomicInteger();
            for (int i = 0; i < CLIENTS; i++) {
                Thread.ofPlatform().daemon().start(() -> ask(node.port(), answered));
            }
            for (int i = 0; i < PAUSES_LEAST || answered.get() < REQUESTS_LEAST; i++) {
                node.pause();
                node.resume();
            }
        }
    }

    private static void ask(int port, AtomicInteger answered) {
        try (Jedis client = JedisClients.connection(port)) {
            while (true) {
                client.sendCommand(Protocol.Command.CLUSTER, "SAVECONFIG");
                answered.incrementAndGet();
            }
        } catch (JedisConnectionException _) {
            // the test is over
        }
    }
}
