package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/**
 * Workers wait at the standalone server, and the node that passes them on loses its power. No end of their connections reaches the owner,
 * which must not give them the next jobs.
 */
@Tag("system")
class VanishedClientTest {

    private static final int NODE_TIMEOUT_MS = 5000;
    private static final List<String> WAITS = List.of(
            "BLPOP list 0", "BRPOP list 0", "BLMOVE list taken LEFT LEFT 0", "BLMPOP 0 1 list LEFT", "BZPOPMIN set 0", "BZMPOP 0 1 set MAX",
            "XREADGROUP GROUP workers one BLOCK 0 NOACK STREAMS stream >");

    private final List<Connection> workers = new ArrayList<>();
    private JvmCluster cluster;
    private JvmNode entrance;
    /** A client at the owner. */
    private Connection producer;

    @BeforeEach
    void start() {
        cluster = JvmCluster.start(ClusterPlan.of(3, 1, "--cluster-node-timeout", Integer.toString(NODE_TIMEOUT_MS), "--logfile", "log"));
        entrance = cluster.nodes().getLast();
        producer = Connection.raw(openPort(cluster.node(0)));
        assertThat(producer.cli("XGROUP", "CREATE", "stream", "workers", "$", "MKSTREAM")).isEqualTo("OK");
        int port = openPort(entrance);
        // the first workers come before the node has prepared connections, and the others use these
        for (String wait : WAITS) {
            workers.add(Connection.raw(port).request(wait.split(" ")));
            Pause.ms(workers.size() < 2 ? 0 : 200);
        }
        await().untilAsserted(() -> assertThat(producer.cli("INFO", "clients")).contains("blocked_clients:" + WAITS.size()));
    }

    @AfterEach
    void stop() {
        workers.forEach(Connection::close);
        producer.close();
        cluster.close();
    }

    @Simulated
    void theClientsOfANodeThatStaysAwayGetNoJob() {
        entrance.kill(true);
        Pause.ms(2 * NODE_TIMEOUT_MS);
        assertThatJobsStay();
    }

    @Simulated
    void theClientsOfANodeThatIsBackBeforeItsFailureIsKnownGetNoJob() {
        entrance.kill(true);
        Pause.ms(1500);
        entrance.start();
        Pause.ms(500);
        assertThatJobsStay();
    }

    @Simulated
    void theClientsOfOtherNodesGoOnWaiting() {
        JvmNode other = cluster.node(4);
        other.kill(true);
        Pause.ms(2 * NODE_TIMEOUT_MS);
        other.start();
        Pause.ms(2000);
        assertThat(producer.cli("RPUSH", "list", "job")).isEqualTo("(integer) 1");
        assertThat(producer.cli("INFO", "clients")).contains("blocked_clients:" + (WAITS.size() - 1));
    }

    private static int openPort(JvmNode node) {
        int port = NodePorts.next();
        assertThat(node.ask("CONFIG", "SET", "standalone-port", Integer.toString(port))).isEqualTo("OK");
        return port;
    }

    private void assertThatJobsStay() {
        producer.cli("RPUSH", "list", "job");
        producer.cli("ZADD", "set", "1", "job");
        producer.cli("XADD", "stream", "*", "name", "job");
        assertThat(List.of(
                producer.cli("LPOP", "list"), producer.cli("ZPOPMIN", "set"),
                producer.cli("XREADGROUP", "GROUP", "workers", "two", "STREAMS", "stream", ">"))).allMatch(reply -> reply.contains("job"));
    }
}
