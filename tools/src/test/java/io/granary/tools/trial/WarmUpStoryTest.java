package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Planned changes bring a new process no clients before its rehearsal has ended. The log of the node shows the order. */
class WarmUpStoryTest extends ClusterStories {

    private static final String ENDED = "The JIT warm-up has ended";
    /** A node may need long to start on a busy machine. */
    private static final String PATIENCE_SECONDS = "240";

    private Program rehearsing;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        rehearsing = new Program("granary", List.of("env", "GRANARY_REHEARSAL=yes", granary.words().getFirst()));
        return TrialCluster.start(List.of(granary, granary), NodePorts.next(2), folder, NODE_TIMEOUT_MS);
    }

    @Test
    void anUpgradeAndARebalanceWaitForTheWarmUp() throws IOException {
        TrialNode replica = cluster.nodes().getLast();
        String any = replica.address().toString();
        try (Operator operator = new Operator(cluster, rehearsing, folder.resolve("operator"))) {
            // the second restart would only take time
            operator.failAfter(1);
            assertThat(Run.expecting(1, "upgrade", any, "--run", operator.script() + " {node}", "--same-version",
                    "--timeout", PATIENCE_SECONDS).out()).contains("Waiting for the JIT warm-up of " + any);
        }
        assertThat(Files.readString(replica.log())).containsSubsequence(ENDED, "Manual failover user request accepted");

        TrialNode added = cluster.nodes().getFirst();
        replica.ask("CLUSTER", "FORGET", TrialCluster.view(replica).stream().filter(node -> !node.myself()).findAny().orElseThrow().id());
        Files.delete(added.folder().resolve("nodes.conf"));
        added.startAs(rehearsing);
        cluster.awaitRunning();
        Run.expecting(0, "add-node", added.address().toString(), any, "--timeout", PATIENCE_SECONDS);
        Run.expecting(0, "rebalance", any, "--use-empty-primaries", "--yes", "--timeout", PATIENCE_SECONDS);
        assertThat(Files.readString(added.log())).containsSubsequence(ENDED, "New slot import job created");
    }
}
