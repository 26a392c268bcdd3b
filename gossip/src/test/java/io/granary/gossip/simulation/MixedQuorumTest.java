package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.OperatorRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The write quorum beside Redis. The invariant fails if a primary lacks an acknowledged write. */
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
}
