package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Writer;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.trial.Trials.Takeover;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Collections;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three shards with strong consistency: every acknowledged write outlives its primary. */
class QuorumStoriesTest extends ClusterStories {

    private static final int NODES = 6;
    private static final int SHORT_MS = 300;
    private static final int TIMEOUT_MS = 20_000;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        return TrialCluster.start(Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS);
    }

    @BeforeEach
    void settle() throws IOException {
        cluster.awaitSettled();
        // a replica that has just connected does not count yet, and may not be elected
        for (TrialNode primary : cluster.primaries()) {
            assertThat(Deadline.inSeconds(TIMEOUT_MS / 1000).await(() -> primary.info("replication").number("write_quorum_replicas") == 1))
                    .as("%s has a quorum", primary).isTrue();
        }
    }

    @Test
    void noAcknowledgedWriteIsLostWithItsPrimary() throws IOException {
        Takeover story = Trials.kill(cluster);
        System.out.println(story);
        assertThat(story.loss().acknowledged()).isPositive();
        assertThat(story.loss().lost()).isZero();
    }

    /** The old primary has no further change in its log, so it goes on with the new one at once, and has all that this acknowledges. */
    @Simulated
    void aNewPrimaryThatEndsLosesNothingAlthoughSlotsArrived() throws IOException {
        killNewPrimary(300);
    }

    @Simulated
    @Tag("soak")
    void aNewPrimaryEndsAtOnce() throws IOException {
        killNewPrimary(ThreadLocalRandom.current().nextInt(50));
    }

    private void killNewPrimary(int livedMs) throws IOException {
        TrialNode old = cluster.primaries().getFirst();
        TrialNode source = cluster.primaries().getLast();
        TrialNode replica = cluster.replicaOf(old);
        int slot = Integer.parseInt(source.ask("CLUSTER", "KEYSLOT", TrialCluster.tagOf(source)));
        long partialSyncs = partialSyncs(replica);
        try (Writer writer = Trials.startWriter(TrialCluster.tagOf(old), cluster, old)) {
            assertThat(Deadline.inSeconds(TIMEOUT_MS / 1000).await(() -> writer.count() > 100)).isTrue();
            source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", old.ask("CLUSTER", "MYID"));
            Trials.handOver(replica);
            if (livedMs > 100) {
                assertThat(Deadline.inSeconds(TIMEOUT_MS / 1000).await(() -> partialSyncs(replica) > partialSyncs))
                        .as("the old primary needs no full sync").isTrue();
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(livedMs));
            replica.kill();
            replica.start();
            cluster.awaitSettled();
            int before = writer.count();
            assertThat(Deadline.inSeconds(TIMEOUT_MS / 1000).await(() -> writer.count() > before + 100)).isTrue();
            writer.stop();
            assertThat(Loss.of(writer, cluster.ownerOf(old)).lost()).isZero();
        }
    }

    private static long partialSyncs(TrialNode node) throws IOException {
        return Long.parseLong(node.info("stats").text("sync_partial_ok"));
    }

    @Simulated
    void aWriteWaitsForTheReplicaThatMayBeElected() throws IOException {
        TrialNode primary = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(primary);
        String key = TrialCluster.tagOf(primary) + ":waits";
        replica.pause();
        try (Connection first = Connection.open(primary.address(), SHORT_MS)) {
            assertThatThrownBy(() -> first.call("SET", key, "1")).isInstanceOf(SocketTimeoutException.class);
        } finally {
            replica.resume();
        }
        try (Connection second = Connection.open(primary.address(), TIMEOUT_MS)) {
            assertThat(second.call("SET", key, "2").text()).isEqualTo("OK");
        }
    }

    @Simulated
    void aReplicaWhoseProcessHasEndedIsNotWaitedFor() throws IOException {
        TrialNode primary = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(primary);
        String key = TrialCluster.tagOf(primary) + ":alone";
        replica.kill();
        try (Connection client = Connection.open(primary.address(), TIMEOUT_MS)) {
            assertThat(client.call("SET", key, "1").text()).isEqualTo("OK");
        } finally {
            replica.start();
        }
    }

    @Simulated
    void jobsOfTheStandaloneServerRunOnceAlthoughItsOwnerIsKilled() throws IOException {
        new JobQueueTrial(cluster).kill(2);
    }
}
