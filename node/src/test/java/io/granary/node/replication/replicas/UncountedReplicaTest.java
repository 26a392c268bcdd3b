package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.online;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** A replica that {@code cluster-promise} does not count, such as a redis-server. */
class UncountedReplicaTest {

    private static final int WRITES = 21;
    /** A primary checks its replicas every 100 ms. The replica must get writes much faster than that. */
    private static final long MEDIAN_MS_MAX = 10;

    @Simulated
    void itGetsEachWriteAtOnce() {
        try (LiveServer node = Primaries.start(Kind.GRANARY, "--cluster-enabled", "yes");
                Connection client = node.connect()) {
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.ask("SET", "key", "first").text().equals("OK"));
            try (TestReplica replica = online(node)) {
                long[] nanos = new long[WRITES];
                for (int i = 0; i < WRITES; i++) {
                    String value = "value" + i;
                    long began = System.nanoTime();
                    client.ask("SET", "key", value);
                    String line = replica.line();
                    while (!line.equals(value)) {
                        line = replica.line();
                    }
                    nanos[i] = System.nanoTime() - began;
                }
                Arrays.sort(nanos);
                assertThat(TimeUnit.NANOSECONDS.toMillis(nanos[WRITES / 2])).isLessThan(MEDIAN_MS_MAX);
            }
        }
    }
}
