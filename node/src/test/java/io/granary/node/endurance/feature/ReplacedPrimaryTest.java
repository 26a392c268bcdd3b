package io.granary.node.endurance.feature;

import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.endurance.history.Anomaly;
import io.granary.node.endurance.history.Linearizability;
import io.granary.node.endurance.history.Operation;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;

/**
 * The checker of histories at real nodes. Clients read at a primary that has lost its replica, and again after the replica has replaced
 * it. The primary has a long node timeout, so it never notices that it is cut off.
 */
@Tag("system")
class ReplacedPrimaryTest {

    /** Both keys belong to the first shard. */
    private static final String STALE = "{b}stale";
    private static final String VANISHING = "{b}vanishing";
    private static final Duration SURE = Duration.ofSeconds(30);
    /** For requests that get no reply. */
    private static final Duration BRIEF = Duration.ofMillis(500);

    private final List<Operation> history = new ArrayList<>();

    @Simulated
    void withoutStrongConsistencyOneReadIsStaleAndOneWriteVanishes() throws IOException {
        assertThat(anomalies("off", SURE)).extracting(Anomaly::key, Anomaly::kind)
                .containsExactly(tuple(STALE, Anomaly.Kind.STALE_VALUE), tuple(VANISHING, Anomaly.Kind.STALE_VALUE));
    }

    @Simulated
    void withStrongConsistencyTheSameStepsShowNoAnomaly() throws IOException {
        assertThat(anomalies("on", BRIEF)).isEmpty();
    }

    private List<Anomaly> anomalies(String promise, Duration readTimeout) throws IOException {
        ClusterPlan plan = ClusterPlan.of(3, 1, "--cluster-promise", promise, "--cluster-shared", "", "--cluster-node-timeout", "600000");
        try (JvmCluster cluster = JvmCluster.startOnOneHost(plan); Witness client = new Witness("client", SURE);
                Witness writer = new Witness("writer", BRIEF); Witness reader = new Witness("reader", readTimeout)) {
            JvmNode primary = cluster.node(0);
            JvmNode replica = cluster.node(3);
            boolean strong = promise.equals("on");
            await().until(() -> !strong || ask(primary.port(), "INFO", "replication").contains("write_quorum_replicas:1"));
            assertThat(send(client, primary, CheckedRequest.set(STALE, "old"))).isTrue();
            await().until(() -> ask(replica.port(), "INFO", "keyspace").contains("keys=1,"));

            cluster.cut(primary, replica);
            // the event loop of the replica has applied the cut when it answers
            ask(replica.port(), "PING");
            assertThat(send(writer, primary, CheckedRequest.set(VANISHING, "unconfirmed"))).isEqualTo(!strong);
            await().until(() -> ask(primary.port(), "INFO", "keyspace").contains("keys=2,"));
            send(reader, primary, CheckedRequest.get(VANISHING));

            for (JvmNode other : cluster.nodes().subList(1, cluster.nodes().size())) {
                cluster.cut(primary, other);
                assertThat(ask(other.port(), "CONFIG", "SET", "cluster-node-timeout", "2000")).isEqualTo("OK");
            }
            await().until(() -> replica.view().myself().isPrimary());
            await().pollInSameThread().until(() -> send(client, replica, CheckedRequest.set(STALE, "new " + history.size())));
            await().pollInSameThread().until(() -> send(client, replica, CheckedRequest.get(VANISHING)));
            send(reader, primary, CheckedRequest.get(STALE));
        }
        return Linearizability.anomalies(history);
    }

    /** Returns whether the request is done. */
    private boolean send(Witness witness, JvmNode node, CheckedRequest request) {
        history.add(witness.send(node.port(), request).operation());
        return history.getLast().outcome() == Operation.Outcome.DONE;
    }
}
