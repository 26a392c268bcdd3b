package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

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

    /** Adds a Redis replica to the first shard of a cluster with strong consistency. */
    private SimulatedNode joinRedisReplica() {
        simulation.nodes().stream().filter(node -> node.server() == Server.GRANARY)
                .forEach(node -> node.reconfigure(Fixtures.withPromise(node.settings())));
        simulation.start(1, NODE_TIMEOUT_MS);
        SimulatedNode redis = simulation.nodes().getLast();
        redis.appearAs(Server.REDIS);
        simulation.meet(primary, redis);
        await(() -> simulation.nodes().stream().allMatch(node -> node.sees(redis) != null && redis.sees(node) != null));
        simulation.ask(redis, new OperatorRequest.Replicate(primary.id().hex(), false));
        await(() -> redis.replication().follows(primary));
        simulation.run(2 * NODE_TIMEOUT_MS);
        awaitWrite();
        return redis;
    }

    private void letLag(SimulatedNode node) {
        node.replication().stuck(true);
        simulation.run(100);
        awaitWrite();
    }

    private static boolean isVoteRequestOfGranary(BusMessage message) {
        return message instanceof BusMessage.FailoverAuthRequest && message.header().stamp() != null;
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
    void aRedisReplicaIsNotElectedWhileAReplicaInSyncCanTakeOver() {
        start(3);
        SimulatedNode redis = joinRedisReplica();
        letLag(redis);
        simulation.network().lose(MixedQuorumTest::isVoteRequestOfGranary);
        primary.kill(true);
        assertThat(simulation.runUntil(() -> leads(redis), 8 * NODE_TIMEOUT_MS)).as("Redis leads").isFalse();

        simulation.network().lose(_ -> false);
        await(() -> leads(replica));
        awaitWrite();
    }

    /** The restarted replica cannot prove that it has all writes, so the shard waits for its primary. */
    @Test
    void aRedisReplicaIsNotElectedWithLessDataThanARestartedReplica() {
        start(3);
        SimulatedNode redis = joinRedisReplica();
        letLag(redis);
        replica.kill(true);
        primary.kill(true);
        replica.start();
        assertThat(simulation.runUntil(() -> leads(redis), 8 * NODE_TIMEOUT_MS)).as("Redis leads").isFalse();

        primary.start();
        awaitWrite();
    }

    @Test
    void redisVotersElectTheReplicaInSyncAlthoughARedisReplicaIsAhead() {
        startWithRedisVoters();
        SimulatedNode redis = joinRedisReplica();
        putAhead(redis);
        // the simulated Redis would campaign at once, but a real one waits for half a second
        simulation.network().lose(message -> message instanceof BusMessage.FailoverAuthRequest && message.header().stamp() == null);
        primary.kill(true);
        await(() -> replica.sees(primary).is(NodeFlag.FAIL));

        assertThat(simulation.runUntil(() -> leads(replica), 500)).as("the replica leads").isTrue();
    }

    /** The Redis replica gets writes that the replica in sync lacks, and that are therefore not acknowledged. */
    private void putAhead(SimulatedNode redis) {
        replica.replication().stuck(true);
        await(() -> redis.replication().offset() > replica.replication().offset() + 1);
    }

    @ParameterizedTest
    @EnumSource
    void aRedisReplicaIsElectedIfNoOtherReplicaCanTakeOver(Absence absence) {
        start(3);
        SimulatedNode redis = joinRedisReplica();
        switch (absence) {
            case CRASHED -> replica.kill(true);
            case EXCLUDED -> {
                excludeTheReplica();
                replica.replication().stuck(true);
                simulation.network().heal();
            }
            case EMPTY -> {
                replica.replication().syncs(false);
                replica.replication().saveNothing();
                replica.replication().stuck(true);
                replica.kill(true);
                replica.start();
            }
            case NO_FAILOVER -> replica.reconfigure(
                    Fixtures.withReplicas(replica.settings(), Fixtures.replicas(0, true, 1, false, 10_000, true, "")));
        }
        primary.kill(true);
        simulation.remove(NoAcknowledgedWriteLost.class);

        await(() -> leads(redis));
    }

    enum Absence { CRASHED, EXCLUDED, EMPTY, NO_FAILOVER }

    /** The primary yields to the Redis replica, and the replica in sync yields to the primary. */
    @Test
    void aRedisReplicaThatIsAheadOfAllReplacesARestartedPrimary() {
        start(3);
        SimulatedNode redis = joinRedisReplica();
        putAhead(redis);
        primary.replication().syncs(false);
        primary.replication().save();
        long savedOffset = primary.replication().offset();
        await(() -> primary.sees(redis).offset() > savedOffset);
        primary.kill(true);
        primary.start();

        await(() -> leads(redis));
    }

    @ParameterizedTest
    @EnumSource
    void aRedisReplicaTakesOverInAManualFailover(OperatorRequest.FailoverKind kind) {
        start(3);
        SimulatedNode redis = joinRedisReplica();
        if (kind != OperatorRequest.FailoverKind.AGREED) {
            simulation.remove(NoAcknowledgedWriteLost.class);
        }
        simulation.ask(redis, new OperatorRequest.Failover(kind));

        await(() -> leads(redis) && primary.replication().follows(redis) && replica.replication().follows(redis));
    }

    @Test
    void aPrimaryWithOnlyARedisReplicaAcknowledgesWritesAfterARestart() {
        startWithRedisVoters();
        restartAs(Server.REDIS, replica);
        await(() -> stored().members().size() == 1);
        primary.reconfigure(Fixtures.withPromise(primary.settings()));
        awaitWrite();
        primary.kill(true);
        // after the partition, some nodes connect to the primary before it reaches them
        nodes(2, 4).forEach(node -> simulation.network().reject(node, List.of(primary)));
        primary.start();
        simulation.run(300);
        simulation.network().heal();

        awaitWrite();
    }

    /** Redis 6 drops a heartbeat with extensions. */
    @Test
    void aRestartedPrimarySendsRedisNoExtensions() {
        start(3);
        SimulatedNode redis = joinRedisReplica();
        List<PingExtension> sent = new ArrayList<>();
        simulation.add(new Invariant() {
            @Override
            public void does(SimulatedNode node, Output output, long nowMs) {
                if (output instanceof Output.Send(long link, BusMessage.Heartbeat heartbeat)
                        && simulation.network().peer(node, link) == redis) {
                    sent.addAll(heartbeat.extensions());
                }
            }
        });
        primary.kill(true);
        primary.start();
        awaitWrite();

        assertThat(sent).isEmpty();
    }
}
