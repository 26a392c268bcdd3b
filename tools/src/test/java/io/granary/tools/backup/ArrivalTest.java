package io.granary.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** How commands wait until all nodes have what was restored. */
@Tag("system")
class ArrivalTest {

    private static final int TIMEOUT_MS = 10_000;
    private static final int KEYS = 100;
    private static final Access ACCESS = Access.within(TIMEOUT_MS);

    private static Survey survey(EmbeddedCluster cluster) {
        return Survey.of(cluster.nodes().stream().map(node -> Address.parse(node.address())).toList(), ACCESS);
    }

    private static String keys(EmbeddedCluster cluster, int node) {
        try (Connection connection = Connection.open(Address.parse(cluster.node(node).address()), TIMEOUT_MS)) {
            return connection.text("DBSIZE");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Otherwise a long copy would leave no time for it. */
    @Simulated
    void theTimeForReplicasBeginsWhenACopyIsWritten(@TempDir Path folder) throws IOException {
        try (EmbeddedCluster source = EmbeddedCluster.start(1);
                EmbeddedCluster target = EmbeddedCluster.startWithReplicas(1, 1, "--repl-diskless-sync-delay", "0")) {
            Address from = Address.parse(source.node(0).address());
            try (Connection connection = Connection.open(from, TIMEOUT_MS)) {
                for (int i = 0; i < KEYS; i++) {
                    connection.call("SET", "key" + i, "value");
                }
            }
            ClusterCopy copy = new ClusterCopy(folder.resolve("copy"));
            copy.take(from, ACCESS);
            List<String> written = new ArrayList<>();
            List<String> problems = new ArrayList<>();
            copy.write(survey(target), ACCESS, () -> {
                written.add(keys(target, 0));
                return Deadline.inMs(TIMEOUT_MS);
            }, problems::add);
            assertThat(written).containsExactly(Integer.toString(KEYS));
            assertThat(problems).isEmpty();
            assertThat(keys(target, 1)).isEqualTo(Integer.toString(KEYS));
        }
    }

    /** A restoration can take hours, and the data is there. */
    @Simulated
    void aPrimaryThatHasFailedMeanwhileIsAProblemButNoError() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            Survey before = survey(cluster);
            cluster.node(1).stop();
            assertThat(new Arrival(ACCESS, Deadline.inMs(TIMEOUT_MS)).awaitKeys(before))
                    .singleElement().asString().contains(cluster.node(1).address());
        }
    }
}
