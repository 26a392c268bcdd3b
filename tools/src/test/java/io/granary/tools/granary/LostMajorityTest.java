package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.tools.cluster.NodeEntry;
import org.junit.jupiter.api.Tag;

/** With one of two primaries no replica can be elected, so the operator has to promote one. */
@Tag("system")
class LostMajorityTest extends EmbeddedStories {

    @Simulated
    void fixPromotesAReplicaAndNamesTheLoss() {
        cluster = EmbeddedCluster.startWithReplicas(2, 1, "--repl-diskless-sync-delay", "0");
        String any = cluster.node(0).address();
        String down = cluster.node(1).address();
        String replica = cluster.node(3).address();
        String id = cluster.node(1).id().hex().substring(0, NodeEntry.SHORT_ID);
        cluster.node(1).stop();

        String advice = Run.expecting(3, "fix", any, "--yes").err();

        String promotion = down + " (" + id + "); if it is lost for good, discard the writes that only it has: run granary fix " + any
                + " --fix-with-unreachable-primaries";
        assertThat(advice).contains(promotion);
        assertThat(Run.expecting(3, "status", any).firstLine()).endsWith(promotion);
        assertThat(Run.expecting(1, "failover", any, down, "--force", "--yes", "--timeout", "2").err())
                .contains("--takeover needs no votes");
        assertThat(Run.following(ExitCode.UNHEALTHY, promotion + " --yes").out())
                .contains("its replica " + replica + " takes over with 0 keys; writes that this replica lacks are lost");
        assertThat(Run.expecting(3, "status", any).firstLine()).startsWith("All slots are served; 1 node is down");
    }
}
