package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.Writer;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.trial.Trials.Handover;
import io.granary.tools.trial.Trials.Stale;
import io.granary.tools.trial.Trials.Takeover;
import java.io.IOException;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three shards under writing clients. Each story leaves the cluster settled. The stories check the promises, and
 * {@code tools/bench/failover} measures the times.
 */
class ShardStoriesTest extends ThreeShards {

    private static final int STALE_WRITES = 500;
    private static final int KEYS = 500;
    private static final int JOBS = 200;
    private static final int LEAST_WRITE_BYTES = 30;

    private static void tell(Record story) {
        System.out.println(story);
    }

    private interface Trial<T> {
        T run() throws IOException;
    }

    private <T> T withShortNodeTimeout(Trial<T> trial) throws IOException {
        setNodeTimeout(SHORT_NODE_TIMEOUT_MS);
        try {
            return trial.run();
        } finally {
            setNodeTimeout(NODE_TIMEOUT_MS);
        }
    }

    private void setNodeTimeout(int timeoutMs) throws IOException {
        for (TrialNode node : cluster.nodes()) {
            node.ask("CONFIG", "SET", "cluster-node-timeout", timeoutMs);
        }
    }

    @Test
    void aPrimaryIsKilledAndItsReplicaTakesOver() throws IOException {
        TrialNode victim = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(victim);
        survives(Trials.kill(cluster, victim));
        assertThat(cluster.ownerOf(victim)).isSameAs(replica);
        assertThat(replica.info("replication").number("connected_slaves")).isEqualTo(1);
    }

    @Simulated
    @Tag("soak")
    void aPrimaryStandsStillAndItsReplicaTakesOver() throws IOException {
        TrialNode victim = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(victim);
        survives(withShortNodeTimeout(() -> Trials.pause(cluster)));
        assertThat(cluster.ownerOf(victim)).isSameAs(replica);
    }

    @Simulated
    @Tag("soak")
    void workersDoEachJobOnceAlthoughAPrimaryIsKilled() throws IOException {
        TrialNode victim = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(victim);
        try (Writer producer = QueueWorkers.startProducer(cluster); QueueWorkers workers = new QueueWorkers(cluster, Simulation.seed())) {
            await().until(() -> workers.begun().size() > JOBS);
            victim.kill();
            await().until(() -> replica.info("replication").text("role").equals("master"));
            // no job of the shard is confirmed before it has a replica again
            victim.start();
            cluster.awaitSettled();
            int before = workers.begun().size();
            await().until(() -> workers.begun().size() > before + JOBS);
            producer.stop();
            await().untilAsserted(() -> assertThat(producer.replicated().checkExactlyOnce(workers.begun())).isEmpty());
        }
    }

    private static void survives(Takeover story) {
        tell(story);
        SoftAssertions.assertSoftly(softly -> {
            softly.assertThat(story.loss().promised()).as("writes that a replica has confirmed").isPositive();
            softly.assertThat(story.loss().broken()).as("of them, lost").isZero();
            softly.assertThat(story.othersDown()).as("CLUSTERDOWN from another shard").isZero();
        });
    }

    @Simulated
    void aPausedPrimaryAcknowledgesNothingAfterItWasReplaced() throws IOException {
        Stale story = withShortNodeTimeout(() -> Trials.stale(cluster, STALE_WRITES));
        tell(story);
        assertThat(story).isEqualTo(new Stale(STALE_WRITES, 0, 0));
    }

    @Simulated
    void aShardIsHandedOverUnderLoad() throws IOException {
        TrialNode primary = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(primary);
        Handover story = Trials.handover(cluster, primary);
        tell(story);
        assertThat(story.loss().lost()).isZero();
        assertThat(cluster.ownerOf(primary)).isSameAs(replica);
    }

    @Simulated
    void aPrimaryThatComesBackWithoutItsDataYieldsToItsReplica() throws IOException {
        assertThat(Crashes.forgetful(cluster, KEYS)).isEqualTo(KEYS);
    }

    @Simulated
    void aPrimaryThatComesBackWithAnOldFileYieldsToItsReplica() throws IOException {
        assertThat(Crashes.outdated(cluster, KEYS)).isEqualTo(KEYS);
    }

    @Simulated
    void allNodesAreRestartedWithTheirFiles() throws IOException {
        assertThat(Crashes.everything(cluster, KEYS)).isZero();
    }

    @Simulated
    @Tag("soak")
    void allNodesCrashAndComeBackWithTheirFiles() throws IOException {
        assertThat(Crashes.powerFailure(cluster, KEYS)).isZero();
    }

    /** Real processes get real signals. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("soak")
    void oneNodeAfterTheOtherIsRestartedAndHandsOverBefore(boolean keepsFiles) throws IOException {
        assertThat(Restarts.rolling(cluster, keepsFiles)).hasSize(NODES / 2).allSatisfy(shard -> {
            tell(shard);
            assertThat(shard.loss().promised()).isPositive();
            assertThat(shard.loss().lost()).isZero();
        });
    }

    /** What it has is of other slots, and more; its new primary lets it wait for the rest. */
    @Simulated
    void aReplicaThatComesFromAnotherShardTakesOverWithTheDataOfThisOne() throws IOException {
        TrialNode primary = cluster.primaries().getFirst();
        TrialNode former = cluster.primaries().getLast();
        TrialNode stranger = cluster.replicaOf(former);
        TrialNode partner = cluster.replicaOf(primary);
        String tag = TrialCluster.tagOf(primary);
        Crashes.write(primary, tag, KEYS);
        Crashes.write(former, TrialCluster.tagOf(former), KEYS + (int) offset(primary) / LEAST_WRITE_BYTES);
        assertThat(offset(stranger)).isGreaterThan(offset(primary));
        primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 2);
        assertThat(stranger.ask("CLUSTER", "REPLICATE", primary.ask("CLUSTER", "MYID"))).isEqualTo("OK");
        assertThat(stranger.ask("CLUSTER", "FAILOVER")).isEqualTo("OK");
        await().until(() -> cluster.ownerOf(primary) == stranger);
        assertThat(partner.ask("CLUSTER", "REPLICATE", former.ask("CLUSTER", "MYID"))).isEqualTo("OK");
        cluster.awaitSettled();
        assertThat(Crashes.count(stranger, tag, KEYS)).isEqualTo(KEYS);
    }

    private static long offset(TrialNode node) throws IOException {
        return node.info("replication").number("master_repl_offset");
    }

    @Simulated
    @Tag("soak")
    void everythingHappensToOneCluster() throws IOException {
        survives(Trials.kill(cluster));
        aPrimaryStandsStillAndItsReplicaTakesOver();
        aPausedPrimaryAcknowledgesNothingAfterItWasReplaced();
        aShardIsHandedOverUnderLoad();
        aPrimaryThatComesBackWithoutItsDataYieldsToItsReplica();
        aPrimaryThatComesBackWithAnOldFileYieldsToItsReplica();
        allNodesCrashAndComeBackWithTheirFiles();
        allNodesAreRestartedWithTheirFiles();
        oneNodeAfterTheOtherIsRestartedAndHandsOverBefore(true);
        oneNodeAfterTheOtherIsRestartedAndHandsOverBefore(false);
    }
}
