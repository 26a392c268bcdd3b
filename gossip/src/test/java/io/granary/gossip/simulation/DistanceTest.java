package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.gossip.Output;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The lease and the elections of a cluster whose nodes are far apart. Node 1 is a primary, and node 4 its replica. */
final class DistanceTest {

    private static final long NODE_TIMEOUT_MS = 15_000;
    private static final int SHARDS = 3;

    private final Simulation simulation = new Simulation(1);
    private SimulatedNode primary;
    private SimulatedNode replica;

    private void start(int nodes) {
        simulation.network().carryUnencoded();
        simulation.start(nodes, NODE_TIMEOUT_MS);
        simulation.nodes().forEach(node -> node.replication().durable(true));
        simulation.formShards(SHARDS);
        primary = simulation.node(1);
        replica = simulation.node(1 + SHARDS);
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), SHARDS);
        simulation.add(promise);
        new Clients(simulation, promise).start();
    }

    private void setRoundTrip(long ms) {
        simulation.nodes().forEach(from -> simulation.nodes().forEach(to -> simulation.network().distance(from, to, ms / 2)));
    }

    /** Moves the nodes apart, and gives them the time to measure that. */
    private void spread(long roundTripMs) {
        setRoundTrip(roundTripMs);
        simulation.run(NODE_TIMEOUT_MS + 2 * roundTripMs);
    }

    private static boolean serves(SimulatedNode node) {
        return node.view().myself().isPrimary() && node.view().ok() && node.holdsLease();
    }

    private void await(BooleanSupplier condition, long limitMs) {
        assertThat(simulation.runUntil(condition, limitMs)).as("reached within %d ms", limitMs).isTrue();
    }

    private void assertThatTheLeaseHasNoGap(SimulatedNode node) {
        assertThat(simulation.runUntil(() -> !serves(node), NODE_TIMEOUT_MS)).as("the lease has a gap").isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {60, 130, 200, 300, 1000, 7000})
    void theLeaseResumesFourRoundTripsAfterTheDistanceHasGrown(long roundTripMs) {
        start(SHARDS + 1);
        setRoundTrip(roundTripMs);
        simulation.run(4 * roundTripMs + 500);

        assertThatTheLeaseHasNoGap(primary);
    }

    @Test
    void theLeaseSurvivesJitterAndADelayInOneDirection() {
        start(SHARDS + 1);
        simulation.nodes().forEach(node -> simulation.network().distance(node, primary, 600));
        simulation.network().faults(new SimulatedNetwork.Faults(300, 0, 0, 0));
        simulation.run(5000);

        assertThatTheLeaseHasNoGap(primary);
    }

    @Test
    void aDistantVoterTakesOverFromANearOneWithoutAGap() {
        start(SHARDS + 1);
        simulation.network().distance(primary, simulation.node(3), 1000);
        simulation.run(5000);
        simulation.node(2).pause();

        assertThat(simulation.runUntil(() -> !serves(primary), NODE_TIMEOUT_MS / 2)).isFalse();
    }

    /** The primary has three replicas. */
    @ParameterizedTest
    @CsvSource({"300, false", "1000, false", "4000, false", "300, true", "1000, true", "4000, true"})
    @Tag("system")
    void oneElectionReplacesAFailedPrimary(long roundTripMs, boolean silently) {
        start(4 * SHARDS);
        spread(roundTripMs);
        long epoch = primary.view().currentEpoch();
        List<SimulatedNode> replicas = List.of(replica, simulation.node(7), simulation.node(10));
        primary.kill(silently);

        await(() -> replicas.stream().anyMatch(DistanceTest::serves), (silently ? NODE_TIMEOUT_MS : 0) + 9 * roundTripMs + 500);
        assertThat(simulation.node(2).view().currentEpoch()).isEqualTo(epoch + 1);
        assertThatTheLeaseHasNoGap(replicas.stream().filter(DistanceTest::serves).findAny().orElseThrow());
    }

    @ParameterizedTest
    @CsvSource({"300, AGREED", "1000, AGREED", "6000, AGREED", "300, FORCE", "1000, FORCE", "6000, FORCE"})
    void aManualFailoverCompletes(long roundTripMs, FailoverKind kind) {
        start(SHARDS + 1);
        spread(roundTripMs);
        assertThat(simulation.ask(replica, new OperatorRequest.Failover(kind)).error()).isNull();

        await(() -> serves(replica), 7 * roundTripMs + 500);
        simulation.awaitAgreement(NODE_TIMEOUT_MS);
    }

    @ParameterizedTest
    @ValueSource(longs = {300, 1000, 6000})
    void aPrimaryIsReelectedIfItsCandidateCrashes(long roundTripMs) {
        start(SHARDS + 1);
        spread(roundTripMs);
        simulation.ask(replica, new OperatorRequest.Failover(FailoverKind.FORCE));
        await(() -> simulation.node(2).disk().file().lastVoteEpoch() > 0, 4 * roundTripMs + 500);
        replica.kill(true);
        await(() -> !serves(primary), roundTripMs);

        await(() -> serves(primary), 6 * roundTripMs + 1500);
    }

    @ParameterizedTest
    @ValueSource(longs = {300, 1000, 6000})
    void theVotersChange(long roundTripMs) {
        start(SHARDS + 1);
        spread(roundTripMs);
        simulation.nameVoters(simulation.nodes().subList(1, SHARDS + 1));
        simulation.run(2 * roundTripMs);

        assertThatTheLeaseHasNoGap(primary);
    }

    /** Only the primary is far away. The invariant fails if its replica is elected while it holds the pledge of the restarted voter. */
    @Test
    void aRestartedVoterKeepsTheLongPledgeOfItsPreviousProcess() {
        startWithADistantPrimary();
        SimulatedNode voter = simulation.node(2);
        voter.kill(false);
        isolateThePrimary();
        voter.start();

        forceAFailover();
    }

    @Test
    void theSuccessorOfAVoterKeepsItsLongPledge() {
        startWithADistantPrimary();
        SimulatedNode successor = simulation.node(2 + SHARDS);
        isolateThePrimary();
        simulation.ask(successor, new OperatorRequest.Failover(FailoverKind.AGREED));
        await(() -> serves(successor), 1000);

        forceAFailover();
    }

    /** The lease of the primary then rests on node 2 alone, whose pledges last nine seconds. */
    private void startWithADistantPrimary() {
        start(SHARDS + 2);
        simulation.network().distance(primary, simulation.node(2), 3000);
        simulation.run(NODE_TIMEOUT_MS);
        simulation.network().partition(List.of(primary), List.of(simulation.node(3)));
        simulation.run(1000);
    }

    private void isolateThePrimary() {
        simulation.network().partition(List.of(primary), simulation.nodes());
    }

    private void forceAFailover() {
        assertThat(serves(primary)).isTrue();
        for (int i = 0; i < 10 && !serves(replica); i++) {
            simulation.ask(replica, new OperatorRequest.Failover(FailoverKind.FORCE));
            simulation.run(2000);
        }
        assertThat(serves(replica)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aLocalClusterFailsOverInHalfASecondAfterAPause(int paused) {
        start(SHARDS + 1);
        awaitAPingOfThePrimary();
        simulation.node(paused).pause();
        simulation.run(3000);
        simulation.node(paused).resume();
        simulation.run(150);

        assertThatACrashCostsHalfASecond();
    }

    private void awaitAPingOfThePrimary() {
        boolean[] sent = {false};
        simulation.add(new Invariant() {
            @Override
            public void does(SimulatedNode node, Output output, long nowMs) {
                sent[0] |= node == primary && output instanceof Output.Send(long link, BusMessage message)
                        && message.type() == MessageType.PING && simulation.network().peer(node, link) == simulation.node(2);
            }
        });
        await(() -> sent[0], 1000);
    }

    @Test
    void aLocalClusterFailsOverInHalfASecondSoonAfterAVoterHasRestarted() {
        start(SHARDS + 1);
        simulation.node(2).kill(false);
        simulation.node(2).start();
        simulation.run(600);

        assertThatACrashCostsHalfASecond();
    }

    @Test
    void aClusterFailsOverInHalfASecondWhenItIsLocalAgain() {
        start(SHARDS + 1);
        spread(1000);
        setRoundTrip(0);
        simulation.run(5000);

        assertThatACrashCostsHalfASecond();
    }

    private void assertThatACrashCostsHalfASecond() {
        primary.kill(false);
        await(() -> serves(replica), 500);
    }

    /** The second primary never tells the new voter when its pledges expire. */
    @Test
    void aNodeThatHasTakenOverVotesAgainstASilentPrimaryAtOnce() {
        start(2 * SHARDS);
        simulation.remove(NoAcknowledgedWriteLost.class);
        primary.kill(true);
        simulation.node(2).kill(true);
        simulation.run(2 * NODE_TIMEOUT_MS);

        simulation.ask(replica, new OperatorRequest.Failover(FailoverKind.TAKEOVER));
        simulation.run(1000);
        simulation.ask(simulation.node(2 + SHARDS), new OperatorRequest.Failover(FailoverKind.FORCE));

        await(() -> simulation.node(2 + SHARDS).view().myself().isPrimary(), 2000);
    }
}
