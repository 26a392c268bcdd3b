package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.InSyncState;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.StoredRecords;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of stored in-sync sets that need several nodes. The invariant fails if a primary lacks an acknowledged write. */
final class InSyncSetTest extends OnQuorumCluster {

    private SimulatedNode third;

    private void startThreeMembers() {
        start(1, 2);
        third = node(3);
        simulation.nameVoters(simulation.nodes());
        awaitStored(3);
    }

    private void awaitStored(int size) {
        await(() -> {
            InSyncState.Mandate mandate = primary.inSync().mandate();
            return mandate.stored() != null && mandate.stored().set().size() == size;
        });
        simulation.run(NODE_TIMEOUT_MS / 2);
    }

    private void leaveBehind(SimulatedNode lagging) {
        lagging.replication().stuck(true);
        simulation.run(NODE_TIMEOUT_MS / 4);
        awaitWrite();
    }

    private void assertNoWrite() {
        long before = promise.acknowledged();
        assertThat(simulation.runUntil(() -> promise.acknowledged() > before, 6 * NODE_TIMEOUT_MS)).as("acknowledges").isFalse();
    }

    private static void restart(SimulatedNode node) {
        node.kill(true);
        node.start();
    }

    private StoredRecords onDisk(SimulatedNode node) {
        return node.disk().file().records();
    }

    @Test
    void theReplicaThatIsAheadWinsAfterAPowerCut() {
        startThreeMembers();
        leaveBehind(replica);
        primary.kill(true);
        replica.replication().stuck(false);
        restart(replica);
        restart(third);

        awaitWrite();
        assertThat(leads(third)).isTrue();
    }

    /** The dead replica may have entries of the old term that the others lack. */
    @Test
    @Tag("system")
    void aRestartedPrimaryWritesInANewTerm() {
        startThreeMembers();
        long term = primary.replication().term();
        third.kill(true);
        restart(primary);
        restart(replica);

        awaitWrite();
        assertThat(leads(primary)).isTrue();
        assertThat(primary.replication().term()).isGreaterThan(term);
    }

    @Test
    void threeNodesThatAreTheVotersKeepTwoCopies() {
        startThreeMembers();
        third.kill(false);
        awaitStored(2);
        replica.replication().stuck(true);
        simulation.run(NODE_TIMEOUT_MS / 4);

        assertNoWrite();
    }

    @Test
    void aSecondRestartDoesNotHideALoss() {
        startThreeMembers();
        third.replication().save();
        leaveBehind(replica);
        primary.kill(true);
        third.replication().syncs(false);
        restart(third);
        simulation.run(NODE_TIMEOUT_MS);
        third.replication().syncs(true);
        restart(third);

        assertThatTheReplicaIsNotElected();
        assertThat(leads(third)).isFalse();
    }

    @Test
    void aForgottenNodeStillCountsInTheStoredSet() {
        start(1, 2);
        third = node(3);
        simulation.nameVoters(List.of(replica));
        awaitStored(3);
        leaveBehind(replica);
        primary.kill(true);
        third.kill(true);
        simulation.ask(replica, new OperatorRequest.Forget(third.id().hex()));
        assertThatTheReplicaIsNotElected();
    }

    @Test
    void aForcedFailoverLetsTheLastMemberServe() {
        start(1, 2);
        simulation.nameVoters(List.of(replica));
        awaitStored(3);
        primary.kill(true);
        node(3).kill(true);
        promise.forgive(0);

        simulation.ask(replica, new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE));
        awaitWrite();
    }

    @Test
    void theFilesOfOneOfTwoMembersCount() {
        start(3);
        awaitStored(2);
        primary.kill(true);
        restart(replica);

        await(() -> leads(replica));
        awaitWrite();
    }

    @Test
    void aRestartedPrimaryCountsAloneOnlyUnderItsOwnRecord() {
        start(1, 2);
        awaitStored(3);
        simulation.remove(NoAcknowledgedWriteLost.class);
        nodes(1, 3).forEach(node -> node.kill(true));
        String file = primary.disk().file().text();
        assertThat(onDisk(primary).author()).isTrue();

        primary.disk().content(file.replaceAll("(insync=\\d+,\\w+),6,", "$1,2,").replaceAll(" crc32c \\S+", ""));
        primary.start();
        assertThat(simulation.runUntil(() -> primary.inSync().mandate().leads(), 8 * NODE_TIMEOUT_MS)).as("leads").isFalse();

        primary.kill(true);
        primary.disk().content(file);
        primary.start();
        await(() -> primary.inSync().mandate().leads());
    }

    @Test
    void theOnlyNodeOfASetServesAfterARestart() {
        start(3);
        excludeTheReplica();
        restart(primary);

        awaitWrite();
    }

    @Test
    void theOldSetEndsOnlyWhenTheVotersHaveSavedTheNewOne() {
        start(3);
        awaitStored(2);
        nodes(2, 3).forEach(voter -> voter.disk().full(true));
        replica.kill(false);
        simulation.run(NODE_TIMEOUT_MS / 4);
        assertNoWrite();

        node(2).disk().full(false);
        awaitWrite();
    }

    /** The replica wins an election, begins its term, and restarts from a nodes file that shows it as a replica. */
    private void winAndForget() {
        replica.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED), _ -> { });
        await(() -> primary.replication().isPaused());
        replica.disk().full(true);
        await(() -> leads(replica));
        replica.kill(true);
        replica.disk().full(false);
        replica.replication().stuck(true);
        replica.start();
    }

    /** Otherwise its log would outrank all writes that the old primary acknowledges from then on. */
    @Test
    @Tag("system")
    void aWinnerThatForgetsItsElectionEndsTheTermOfItsPrimary() {
        startThreeMembers();
        winAndForget();
        await(() -> !primary.replication().isPaused());

        awaitWrite();
        assertThat(primary.replication().term()).isGreaterThan(replica.replication().term());
    }

    /** Each majority includes the primary. It waits for the later term, and is contested since its first vote. */
    @ParameterizedTest
    @CsvSource({"1, 2", "2, 1"})
    @Tag("system")
    void aRestartedPrimaryVotesAgainForAWinnerThatHasForgottenItsElection(int shards, int replicas) {
        start(shards, replicas);
        awaitStored(1 + replicas);
        winAndForget();
        restart(primary);
        replica.replication().stuck(false);

        await(() -> leads(replica));
        awaitWrite();
    }

    @Test
    @Tag("system")
    void aRestartedPrimaryVotesForNoOtherReplicaWhileTheWinnerIsDown() {
        start(1, 2);
        awaitStored(3);
        third = node(3);
        winAndForget();
        replica.kill(true);
        restart(primary);

        third.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE), _ -> { });
        long votedEpoch = primary.disk().file().lastVoteEpoch();
        assertNever(() -> leads(third) || primary.disk().file().lastVoteEpoch() > votedEpoch);
    }

    @Test
    void aClusterThatGetsTheWriteQuorumAfterARestartStoresRecordsBesideADeadMember() {
        simulation.start(5, NODE_TIMEOUT_MS);
        simulation.formShards(3);
        node(5).kill(false);
        simulation.run(3 * NODE_TIMEOUT_MS);
        nodes(1, 4).forEach(node -> node.kill(false));
        primary = node(1);
        for (SimulatedNode node : nodes(1, 4)) {
            node.replication().waitsForReplicas(new SimulatedQuorum(node, simulation).excludingAfter(NODE_TIMEOUT_MS));
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(0, false, 1, false, 10_000, true, "")));
            node.start();
        }
        awaitStored(2);
        primary.kill(true);

        await(() -> leads(node(4)));
    }

    @Test
    void aNodesFileWithoutRecordsVoidsThem() {
        startThreeMembers();
        long term = primary.inSync().latest().term();
        third.kill(true);
        third.disk().content(third.disk().file().text().replaceAll(" newcomer insync=\\S+| crc32c \\S+", ""));
        third.start();

        await(() -> onDisk(primary).fence() > term);
        awaitStored(3);
        assertThat(primary.inSync().latest().term()).isGreaterThan(term);
    }

    @Test
    void aPrimaryAcknowledgesWritesAloneAfterASoftReset() {
        start(1);
        awaitStored(2);
        replica.kill(true);
        simulation.remove(NoAcknowledgedWriteLost.class);
        simulation.ask(primary, new OperatorRequest.Reset(false));
        simulation.run(NODE_TIMEOUT_MS);

        assertThat(primary.replication().isSafe(primary.replication().writes().size())).isTrue();
    }

    @Test
    void aVoterThatHasMissedTheBeginningOfTheWriteQuorumVoidsNoRecord() {
        simulation.start(3, NODE_TIMEOUT_MS);
        simulation.formShards(1);
        simulation.nameVoters(simulation.nodes());
        primary = node(1);
        node(3).kill(false);
        for (SimulatedNode node : nodes(1, 2)) {
            node.replication().waitsForReplicas(new SimulatedQuorum(node, simulation).excludingAfter(NODE_TIMEOUT_MS));
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(0, false, 1, false, 10_000, true, "")));
        }
        awaitStored(2);
        primary.kill(true);
        node(3).start();

        await(() -> leads(node(2)));
    }

    @Test
    void theEndOfTheWriteQuorumClosesTheRecord() {
        start(3);
        awaitStored(2);
        simulation.nodes().forEach(node ->
                node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(0, false, 1, false, 10_000))));
        simulation.run(NODE_TIMEOUT_MS);
        primary.kill(true);
        restart(replica);

        await(() -> leads(replica));
    }
}
