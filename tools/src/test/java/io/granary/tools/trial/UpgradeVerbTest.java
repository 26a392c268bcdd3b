package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * {@code granary upgrade} restarts a cluster while clients write. With {@code -Dgranary.released}, the nodes run the last release first;
 * otherwise the present version restarts with itself.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class UpgradeVerbTest extends ClusterStories {

    private static final int NODES = 6;
    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final int CLIENTS = 2;
    private static final int KEYS = 50;
    private static final long PACE_NS = 1_000_000;
    /** A node may need long to start on a busy machine. */
    private static final String PATIENCE_SECONDS = "240";
    private static final Pattern CONTINUATION = Pattern.compile("--since (\\S+)");

    private Program present;
    private String any;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        present = granary;
        Program former = System.getProperty("granary.released") == null ? granary
                : new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        return TrialCluster.start(Collections.nCopies(NODES, former), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS);
    }

    @Override
    protected void prepare() {
        any = cluster.nodes().getFirst().address().toString();
    }

    @Test
    @Order(1)
    void itBeginsOnlyIfClientsAreServedMeanwhile() throws IOException {
        for (TrialNode node : cluster.nodes()) {
            node.ask("CONFIG", "SET", "min-replicas-to-write", 1);
        }
        try (Operator operator = new Operator(cluster, present, folder.resolve("operator"))) {
            assertThat(Run.expecting(3, "upgrade", any, "--run", operator.script() + " {node}").err())
                    .contains("min-replicas-to-write 1").contains("or set min-replicas-to-write 0").contains("No node was restarted");
            assertThat(operator.restarts()).isEmpty();
        } finally {
            for (TrialNode node : cluster.nodes()) {
                node.ask("CONFIG", "SET", "min-replicas-to-write", 0);
            }
        }
    }

    @Test
    @Order(2)
    void itNoticesACommandThatRestartsNothing() {
        assertThat(Run.expecting(3, "upgrade", any, "--run", ": {node}", "--timeout", "2").err())
                .contains("has not restarted: its process is the same as before");
        assertThat(Run.expecting(2, "upgrade", any, "--run", "restart {host}").err()).contains("several nodes have the same command");
    }

    /** After three restarts, a node is stopped, but does not start. The second run begins with this node. */
    @Test
    @Order(3)
    void itContinuesWhereItStoppedAndLosesNoWrite() throws IOException {
        List<Address> nodes = cluster.nodes().stream().map(TrialNode::address).toList();
        try (Operator operator = new Operator(cluster, present, folder.resolve("operator"));
                CheckedLoad load = CheckedLoad.start(nodes, _ -> true, CLIENTS, KEYS, PACE_NS)) {
            String command = operator.script() + " {node}";
            operator.failAfter(3);
            load.watch(true);

            Run stopped = Run.expecting(1, "upgrade", any, "--run", command, "--timeout", PATIENCE_SECONDS);
            assertThat(stopped.err()).contains("has failed with exit code 7");
            Matcher next = CONTINUATION.matcher(stopped.err());
            assertThat(next.find()).as(stopped.err()).isTrue();
            assertThat(operator.restarts()).hasSize(3);
            JsonNode done = Run.expecting(0, "upgrade", any, "--run", command, "--since", next.group(1), "--json",
                    "--timeout", PATIENCE_SECONDS).json();

            double longestMs = load.longestMs();
            load.watch(true);
            Run.expecting(0, "failover", any, any, "--timeout", PATIENCE_SECONDS);
            System.out.printf("the longest wait of a client: %.0f ms, and %.0f ms in a planned failover%n", longestMs, load.longestMs());
            load.stop();
            assertThat(load.faults()).isEmpty();
            assertThat(operator.faults()).isEmpty();
            assertThat(operator.restarts()).doesNotHaveDuplicates().containsExactlyInAnyOrder(Operator.addresses(cluster));
            assertThat(done.get("restarts")).hasSize(3);
            cluster.awaitSettled();
            assertThat(Run.expecting(0, "check", any).out()).contains("The cluster is ok");
        }
    }
}
