package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.tier.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * With exclusion, a primary goes on without a silent replica, and that replica is not elected without the writes.
 */
@Tag("seeded")
final class ExclusionSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 4;
    private static final int SEEDS_IN_SOAK = 300;
    private static final long NODE_TIMEOUT_MS = 2000;
    private static final long SILENT_MS = NODE_TIMEOUT_MS * 3 / 4;
    /** Longer than any wait of a candidate. */
    private static final long ELECTIONS_MS = 45_000;

    private Simulation simulation;
    private NoAcknowledgedWriteLost promise;
    private int primaries;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD, SEEDS_IN_SOAK);
    }

    /** Safety must not depend on the verdict that a replica is silent, so some primaries reach it far too early. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void noElectedReplicaLacksAnAcknowledgedWrite(long seed) {
        simulation = new Simulation(seed);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(3);
        boolean large = simulation.random().nextInt(3) == 0;
        int shards = simulation.playsManyPrimaries() ? Simulation.MANY_PRIMARIES : Voting.shards(simulation, large ? 5 : 3);
        start(shards, shards > 3 ? 1 : 1 + simulation.random().nextInt(3), nodeTimeoutMs, exclusionMs(nodeTimeoutMs));
        Voting.begin(simulation);
        survivesChaos(nodeTimeoutMs);
    }

    /** Each record then needs a config epoch. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void noElectedReplicaLacksAnAcknowledgedWriteBesideRedis(long seed) {
        simulation = new Simulation(seed);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(3);
        start(3, 1 + simulation.random().nextInt(2), nodeTimeoutMs, exclusionMs(nodeTimeoutMs));
        simulation.start(1, nodeTimeoutMs);
        SimulatedNode redis = simulation.nodes().getLast();
        redis.appearAs(Server.REDIS);
        simulation.meet(member(0, 0), redis);
        simulation.awaitAgreement(20_000);
        survivesChaos(nodeTimeoutMs);
    }

    /** A limit below the simulated replication lag would exclude each replica as soon as it has joined. */
    private long exclusionMs(long nodeTimeoutMs) {
        return simulation.random().nextLong(100, nodeTimeoutMs + 1);
    }

    private void survivesChaos(long nodeTimeoutMs) {
        FailoverChaos chaos = new FailoverChaos(simulation, nodeTimeoutMs);
        chaos.neverForce();
        chaos.badWires();
        for (int steps = 10 + simulation.random().nextInt(30); steps > 0; steps--) {
            if (simulation.random().nextInt(3) == 0) {
                List<SimulatedNode> shard = promise.members(simulation.random().nextInt(primaries));
                simulation.network().partition(shard.subList(0, 1), shard.subList(1, 2));
            }
            chaos.step();
        }
        chaos.mend();
        simulation.awaitAgreement(90_000 + 10 * nodeTimeoutMs);
        awaitCounted();
        assertThat(eachShardTakesAWrite(10_000)).as("seed %d: writes are acknowledged again", simulation.seed()).isTrue();
    }

    /** The machine has the primary of one shard and a replica of another. So an election and an exclusion need the same two voters. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void allShardsGoOnWithinTheNodeTimeoutAndASecondWhenAMachineIsLost(long seed) {
        start(seed, 1 + (int) (seed % 2));
        Voting.begin(simulation, List.of(member(0, 0), member(0, 1), member(1, 0)));
        cutOff(List.of(member(0, 0), member(1, 1)));
        simulation.run(NODE_TIMEOUT_MS / 2);

        assertThat(eachShardTakesAWrite(NODE_TIMEOUT_MS / 2 + 1000)).as("seed %d", seed).isTrue();

        simulation.network().heal();
        awaitCounted();
    }

    /** The replica has never heard of its exclusion, and its primary cannot tell it any more. */
    @Test
    @Tag("system")
    void anExcludedReplicaTakesOverOnlyByForce() {
        start(1, 1);
        SimulatedNode replica = exclude(member(0, 1));
        List<String> log = new ArrayList<>();
        simulation.onLog((node, text) -> log.add(node + " " + text));
        member(0, 0).kill(true);
        simulation.network().heal();

        assertThat(simulation.runUntil(() -> leads(replica), ELECTIONS_MS)).isFalse();
        assertThat(log).filteredOn(line -> line.startsWith(replica + " Currently unable")).isNotEmpty().allSatisfy(line -> assertThat(line)
                .contains("does not count me", "may lack writes that it has acknowledged"));

        promise.forgive(0);
        simulation.ask(replica, new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE));
        assertThat(simulation.runUntil(() -> leads(replica), 1000)).isTrue();
    }

    @Test
    @Tag("system")
    void anExcludedReplicaIsElectedAgainWhenItHasCaughtUp() {
        start(1, 1);
        SimulatedNode replica = exclude(member(0, 1));
        simulation.network().heal();
        awaitCounted();

        member(0, 0).kill(true);
        assertThat(simulation.runUntil(() -> leads(replica), 2 * NODE_TIMEOUT_MS)).isTrue();
    }

    /** Without the exclusion, the last replica would wait for the offset of the silent one. */
    @Test
    @Tag("system")
    void theOtherReplicaTakesOverAlone() {
        start(1, 2);
        exclude(member(0, 1));

        member(0, 0).kill(true);
        assertThat(simulation.runUntil(() -> leads(member(0, 2)), 2 * NODE_TIMEOUT_MS)).isTrue();
    }

    @Test
    @Tag("system")
    void anExcludedReplicaWaitsForItsSiblingIfThePrimaryHasLostItsData() {
        start(1, 2);
        SimulatedNode excluded = exclude(member(0, 1));
        SimulatedNode sibling = member(0, 2);
        restartEmpty(member(0, 0));
        simulation.network().heal();
        cutOff(List.of(sibling));

        assertThat(simulation.runUntil(() -> leads(excluded), ELECTIONS_MS)).isFalse();
        simulation.network().heal();
        assertThat(simulation.runUntil(() -> leads(sibling), ELECTIONS_MS)).isTrue();
    }

    /** The writes with one copy are lost with that copy. The replica has all earlier ones. */
    @Test
    @Tag("system")
    void anExcludedReplicaReplacesAPrimaryThatHasLostItsData() {
        start(1, 1);
        SimulatedNode replica = exclude(member(0, 1));
        promise.forgive(0);
        restartEmpty(member(0, 0));
        simulation.network().heal();

        assertThat(simulation.runUntil(() -> leads(replica), 2 * NODE_TIMEOUT_MS)).isTrue();
    }

    @Test
    void aPrimaryWithoutAMajorityExcludesNoReplica() {
        start(1, 1);
        SimulatedNode primary = member(0, 0);
        long epoch = primary.view().myself().configEpoch();
        cutOff(List.of(primary));

        assertThat(simulation.runUntil(() -> leads(member(0, 1)), 2 * NODE_TIMEOUT_MS)).isTrue();
        assertThat(primary.view().myself().configEpoch()).isEqualTo(epoch);
    }

    /** Cuts a replica of the first shard off until its primary has acknowledged writes without it. */
    private SimulatedNode exclude(SimulatedNode replica) {
        cutOff(List.of(replica));
        simulation.run(NODE_TIMEOUT_MS + 500);
        assertThat(eachShardTakesAWrite(500)).isTrue();
        return replica;
    }

    private void cutOff(List<SimulatedNode> machine) {
        simulation.network().partition(machine, simulation.nodes().stream().filter(node -> !machine.contains(node)).toList());
    }

    private static void restartEmpty(SimulatedNode node) {
        node.replication().durable(false);
        node.replication().saveNothing();
        node.kill(false);
        node.start();
    }

    private boolean eachShardTakesAWrite(long limitMs) {
        List<Integer> before = promise.acknowledgedByShard();
        return simulation.runUntil(() -> {
            List<Integer> now = promise.acknowledgedByShard();
            return IntStream.range(0, primaries).allMatch(shard -> now.get(shard) > before.get(shard));
        }, limitMs);
    }

    /** The first member of a shard is its first primary. */
    private SimulatedNode member(int shard, int index) {
        return promise.members(shard).get(index);
    }

    private static boolean leads(SimulatedNode node) {
        return node.view().myself().isPrimary();
    }

    /** Waits until each shard has one primary, whose stored set has all its replicas. */
    private void awaitCounted() {
        List<SimulatedNode> members = IntStream.range(0, primaries).mapToObj(promise::members).flatMap(List::stream).toList();
        boolean counted = simulation.runUntil(() -> members.stream().filter(node -> !leads(node) && node.inSync().isInSync(node.id())
                && members.stream().anyMatch(other -> node.inSync().latest().equals(other.inSync().mandate().stored())))
                .count() == members.size() - primaries, 60_000);
        assertThat(counted).as("seed %d: every replica counts", simulation.seed()).isTrue();
    }

    private void start(long seed, int replicas) {
        simulation = new Simulation(seed);
        start(3, replicas, NODE_TIMEOUT_MS, SILENT_MS);
        awaitCounted();
        assertThat(eachShardTakesAWrite(5000)).isTrue();
    }

    private void start(int shards, int replicas, long nodeTimeoutMs, long silentMs) {
        primaries = shards;
        simulation.start(shards * (1 + replicas), nodeTimeoutMs);
        for (SimulatedNode node : simulation.nodes()) {
            node.clockRate(0.99 + simulation.random().nextDouble(0.02));
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(10, false, 1, false, 10_000, true, "")));
            node.replication().durable(true);
            node.replication().waitsForReplicas(new SimulatedQuorum(node, simulation).excludingAfter(silentMs));
        }
        simulation.formShards(shards);
        promise = new NoAcknowledgedWriteLost(simulation.nodes(), shards);
        promise.always();
        simulation.add(promise);
        new Clients(simulation, promise).start();
    }
}
