package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.trial.Partitions.Cut;
import io.granary.tools.trial.Partitions.Story;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/**
 * A primary is cut off with its client from all other nodes of three shards. It may acknowledge as long
 * as its lease holds; what it acknowledges in that time has not reached its replica, and is lost if that one takes over, as
 * with asynchronous replication everywhere. What a replica has confirmed stays, and nothing is acknowledged later.
 */
class PartitionStoriesTest extends ThreeShards {

    /** A lease lasts 250 ms in this cluster. It counts from a ping before the cut, so a stall cannot prolong it. */
    private static final double LEASE_MS = 250;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        List<Program> programs = Collections.nCopies(NODES, granary);
        return Simulation.isRunning() ? TrialCluster.start(programs, NodePorts.next(NODES), folder, SHORT_NODE_TIMEOUT_MS)
                : TrialCluster.startApart(programs, NodePorts.next(NODES), folder, SHORT_NODE_TIMEOUT_MS);
    }

    @Test
    void aPrimaryThatIsCutOffAcknowledgesNothingThatItsSuccessorLacks() throws IOException {
        survives(cluster.network(), Cut.BOTH_WAYS);
    }

    @Simulated
    void theSameHoldsForEachKindOfCut() throws IOException {
        for (Cut cut : List.of(Cut.DEAF, Cut.UNHEARD, Cut.LATE)) {
            survives(new SimulatedCables(cluster), cut);
        }
        assertThat(cluster.primaries()).hasSize(NODES / 2);
    }

    private void survives(Cables cables, Cut cut) throws IOException {
        Story story = Partitions.tell(cluster, cables, cut);
        System.out.println(cut + " " + story);
        SoftAssertions.assertSoftly(softly -> {
            softly.assertThat(story.tookOver() || cut == Cut.DEAF).as("the replica keeps the slots").isTrue();
            softly.assertThat(story.stale()).as("acknowledged writes that were sent after the takeover").isZero();
            softly.assertThat(story.lastSentMs()).as("the last acknowledged write was sent within the lease").isLessThan(LEASE_MS);
            softly.assertThat(story.loss().promised()).as("writes that a replica has confirmed").isPositive();
            softly.assertThat(story.loss().broken()).as("of them, lost").isZero();
        });
    }
}
