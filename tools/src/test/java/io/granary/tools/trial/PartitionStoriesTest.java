package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.trial.Partitions.Cut;
import io.granary.tools.trial.Partitions.Story;
import java.io.IOException;
import java.util.Collections;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A primary is cut off with its client from all other nodes of three shards of real processes. It may acknowledge as long
 * as its lease holds; what it acknowledges in that time has not reached its replica, and is lost if that one takes over, as
 * with asynchronous replication everywhere. What a replica has confirmed stays, and nothing is acknowledged later.
 */
class PartitionStoriesTest extends ThreeShards {

    /** A lease lasts 250 ms in this cluster. It counts from a ping before the cut, so a stall cannot prolong it. */
    private static final double LEASE_MS = 250;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        return TrialCluster.startApart(Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, SHORT_NODE_TIMEOUT_MS);
    }

    @ParameterizedTest
    @EnumSource(names = {"BOTH_WAYS", "DEAF"})
    void aPrimaryThatIsCutOffAcknowledgesNothingThatItsSuccessorLacks(Cut cut) throws IOException {
        Story story = Partitions.tell(cluster, cut);
        System.out.println(cut + " " + story);
        SoftAssertions.assertSoftly(softly -> {
            softly.assertThat(story.tookOver() || cut == Cut.DEAF).as("the replica keeps the slots").isTrue();
            softly.assertThat(story.stale()).as("acknowledged writes that were sent after the takeover").isZero();
            softly.assertThat(story.lastSentMs()).as("the last acknowledged write was sent within the lease").isLessThan(LEASE_MS);
            softly.assertThat(story.loss().promised()).as("writes that a replica has confirmed").isPositive();
            softly.assertThat(story.loss().broken()).as("of them, lost").isZero();
        });
    }

    @RepeatedTest(10)
    @Tag("soak")
    void allKindsOfCutsHappenAgainAndAgain() throws IOException {
        for (Cut cut : Cut.values()) {
            cluster.awaitSettled();
            aPrimaryThatIsCutOffAcknowledgesNothingThatItsSuccessorLacks(cut);
        }
        assertThat(cluster.primaries()).hasSize(NODES / 2);
    }
}
