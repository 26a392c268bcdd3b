package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.OperatorRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The write quorum beside Redis and release 0.6. The invariant fails if a primary lacks an acknowledged write. */
final class MixedQuorumTest extends OnQuorumCluster {

    private void restartAs(Server server, SimulatedNode node) {
        node.kill(true);
        node.appearAs(server);
        node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(0, false, 1, false, 10_000, server != Server.REDIS, "")));
        node.start();
    }

    private void startWithRedisVoters() {
        start(3);
        nodes(2, 3).forEach(voter -> restartAs(Server.REDIS, voter));
        simulation.run(4 * NODE_TIMEOUT_MS);
        awaitWrite();
    }

    private InSyncRecord stored() {
        return primary.inSync().mandate().stored();
    }

    @Test
    void redisVotersElectAReplicaThatIsInSync() {
        startWithRedisVoters();
        primary.kill(true);

        await(() -> leads(replica));
        awaitWrite();
    }

    @Test
    void anIsolatedPrimaryDoesNotBlameItsReplica() {
        startWithRedisVoters();
        cutOff(List.of(primary));
        simulation.run(1500);
        assertThat(primary.inSync().unreachable()).isEmpty();
    }

    @Test
    @Tag("system")
    void redisVotersElectNoExcludedReplica() {
        startWithRedisVoters();
        excludeTheReplica();
        primary.kill(true);
        simulation.network().heal();

        assertThatTheReplicaIsNotElected();
    }

    @Test
    @Tag("system")
    void redisVotersElectAnExcludedReplicaThatHasCaughtUp() {
        startWithRedisVoters();
        excludeTheReplica();
        simulation.network().heal();
        await(() -> stored().set().contains(replica.id()));
        simulation.run(2 * NODE_TIMEOUT_MS);
        primary.kill(true);

        await(() -> leads(replica));
    }

    @Test
    void aVoterThatRestartsAsRedisElectsNoExcludedReplica() {
        start(3);
        simulation.run(NODE_TIMEOUT_MS);
        cutOff(List.of(node(3)));
        excludeTheReplica();
        primary.kill(true);
        restartAs(Server.REDIS, node(2));
        simulation.network().heal();

        assertThatTheReplicaIsNotElected();
    }

    @Test
    void aReplicaThatRestartsAsRedisLeavesTheShardsMembers() {
        start(3);
        restartAs(Server.REDIS, replica);

        await(() -> stored().members().size() == 1);
        awaitWrite();
    }

    @Test
    void aPrimaryThatRestartsAsRedisIsReplacedWithoutItsRecord() {
        start(3);
        simulation.remove(NoAcknowledgedWriteLost.class);
        excludeTheReplica();
        restartAs(Server.REDIS, primary);
        simulation.network().heal();
        await(() -> replica.inSync().latest() == null && replica.replication().follows(primary));
        simulation.run(2 * NODE_TIMEOUT_MS);
        primary.kill(true);

        await(() -> leads(replica));
    }

    @Test
    @Tag("system")
    void writesContinueWhileThePreviousReleaseVoidsEachTerm() {
        startWithRedisVoters();
        replica.appearAs(Server.PREVIOUS_RELEASE);
        simulation.run(2 * NODE_TIMEOUT_MS);
        long term = primary.replication().term();
        excludeTheReplica();
        simulation.network().heal();
        await(() -> stored().set().contains(replica.id()));
        awaitWrite();
        assertThat(primary.inSync().latest()).isNull();
        assertThat(primary.replication().term()).isEqualTo(term);

        replica.appearAs(Server.GRANARY);
        await(() -> replica.replication().counts());
        simulation.run(NODE_TIMEOUT_MS / 10);
        primary.kill(true);
        await(() -> leads(replica));
    }

    @Test
    void aReplicaThatHasMissedAFenceIsNotElectedWithItsRecord() {
        start(3);
        simulation.run(NODE_TIMEOUT_MS);
        cutOff(List.of(replica));
        primary.appearAs(Server.PREVIOUS_RELEASE);
        simulation.run(NODE_TIMEOUT_MS / 2);
        primary.kill(true);
        nodes(2, 3).forEach(voter -> restartAs(Server.GRANARY, voter));
        simulation.network().heal();

        assertThatTheReplicaIsNotElected();
        assertThat(replica.inSync().latest()).isNull();
    }

    @Test
    void aReplicaWithoutARecordTakesOverByOrder() {
        start(3);
        primary.appearAs(Server.PREVIOUS_RELEASE);
        await(() -> replica.inSync().latest() == null);

        simulation.ask(replica, new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED));
        await(() -> leads(replica));
        primary.appearAs(Server.GRANARY);
        awaitWrite();
    }

    @Test
    void anUpgradedPrimaryRevokesItsLoggedSetsBeforeItsFirstWrite() {
        start(3);
        long epoch = primary.view().myself().configEpoch();
        primary.kill(true);
        primary.disk().content(primary.disk().file().text().replaceAll("(insync=\\d+,\\w+),0,", "$1,1,").replaceAll(" crc32c \\S+", ""));
        primary.start();
        await(() -> stored() != null);

        assertThat(nodes(2, 3)).anyMatch(voter -> voter.view().node(primary.id()).configEpoch() > epoch);
        await(() -> !primary.disk().file().records().logged());
        awaitWrite();
    }
}
