package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.tier.Seeds;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * With {@code cluster-promise}, every elected replica has all acknowledged writes, whatever faults happen. After the
 * faults, every slot is served again.
 */
@Tag("seeded")
final class QuorumSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 5;
    private static final int SEEDS_IN_SOAK = 300;
    private static final int PRIMARIES = 3;
    private static final int TAKEOVERS = 8;
    private static final int ENDS = 16;
    /** A node publishes a new view at least this often. */
    private static final int VIEW_MS = 2000;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD, SEEDS_IN_SOAK);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void noElectedReplicaLacksAnAcknowledgedWrite(long seed) {
        Simulation simulation = new Simulation(seed);
        int replicas = 1 + simulation.random().nextInt(3);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(3);
        start(simulation, replicas, nodeTimeoutMs);
        Voting.begin(simulation);
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), PRIMARIES);
        promise.always();
        simulation.add(promise);
        Clients clients = new Clients(simulation, promise);
        clients.start();
        FailoverChaos chaos = new FailoverChaos(simulation, nodeTimeoutMs);
        chaos.neverForce();
        chaos.badWires();
        int steps = 10 + simulation.random().nextInt(30);
        for (int i = 0; i < steps; i++) {
            chaos.step();
        }
        chaos.mend();
        simulation.awaitAgreement(90_000 + 10 * nodeTimeoutMs);
        long before = promise.acknowledged();
        boolean goesOn = simulation.runUntil(() -> promise.acknowledged() > before + 100, 10_000);
        assertThat(goesOn).as("seed " + seed + ": writes are acknowledged again").isTrue();
        clients.stop();
    }

    /**
     * The nodes keep a part of their data on disk, or none. A replica takes over by order, and at any moment around that one process of
     * its shard ends. The remaining nodes have all acknowledged writes, and one of them leads.
     */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void oneProcessMayEndWhileAReplicaTakesOver(long seed) {
        Simulation simulation = new Simulation(seed);
        start(simulation, 1 + simulation.random().nextInt(2), 500L << simulation.random().nextInt(3));
        Voting.begin(simulation);
        simulation.nodes().forEach(node -> node.replication().durable(false));
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), PRIMARIES);
        promise.always();
        simulation.add(promise);
        Clients clients = new Clients(simulation, promise);
        clients.start();
        // the invariant has to see each primary before one ends, or it takes the restart for an election
        simulation.run(VIEW_MS);
        for (int i = 0; i < TAKEOVERS; i++) {
            awaitWhole(simulation);
            List<SimulatedNode> shard = promise.members(simulation.random().nextInt(PRIMARIES));
            shard.stream().filter(node -> !node.view().myself().isPrimary()).findAny().orElseThrow()
                    .ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED), _ -> { });
            simulation.run(simulation.random().nextLong(simulation.random().nextBoolean() ? 60 : 1000));
            SimulatedNode victim = shard.get(simulation.random().nextInt(shard.size()));
            if (simulation.random().nextBoolean()) {
                victim.replication().saveNothing();
            }
            victim.kill(false);
            simulation.run(simulation.random().nextLong(2000));
            victim.start();
        }
        awaitWhole(simulation);
        clients.stop();
    }

    /**
     * Processes end at any moment, even before a primary has counted its replica, and come back with a part of their data or none. What
     * no node has any more is lost, but every shard serves again.
     */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void noShardStaysDownWhateverItHasLost(long seed) {
        Simulation simulation = new Simulation(seed);
        start(simulation, 1 + simulation.random().nextInt(2), 500L << simulation.random().nextInt(3));
        Voting.begin(simulation);
        simulation.nodes().forEach(node -> node.replication().durable(false));
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), PRIMARIES);
        Clients clients = new Clients(simulation, promise);
        clients.start();
        for (int i = 0; i < ENDS; i++) {
            // mostly the same shard, so that its primary ends while a replica comes back
            List<SimulatedNode> shard = promise.members(simulation.random().nextInt(4) == 0 ? 1 : 0);
            SimulatedNode victim = shard.get(simulation.random().nextInt(shard.size()));
            if (victim.isAlive() && simulation.random().nextInt(4) == 0) {
                victim.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED), _ -> { });
            } else if (victim.isAlive()) {
                victim.kill(false);
            } else {
                victim.start();
            }
            simulation.run(simulation.random().nextLong(simulation.random().nextBoolean() ? 300 : 3000));
        }
        simulation.nodes().stream().filter(node -> !node.isAlive()).forEach(SimulatedNode::start);
        awaitWhole(simulation);
        clients.stop();
    }

    /** Waits until all nodes agree, each replica counts, and writes are acknowledged. */
    private static void awaitWhole(Simulation simulation) {
        simulation.awaitAgreement(90_000);
        boolean whole = simulation.runUntil(() -> simulation.nodes().stream()
                .allMatch(node -> node.view().myself().isPrimary() || counts(node)), 60_000);
        assertThat(whole).as("seed " + simulation.seed() + ": every replica counts").isTrue();
    }

    /** The primary has acknowledged writes without the replica since its restart. */
    @Test
    @Tag("system")
    void aRestartedReplicaIsNotElectedBeforeItHasCaughtUp() {
        Simulation simulation = new Simulation(1);
        start(simulation, 1, 1000);
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), PRIMARIES);
        promise.always();
        simulation.add(promise);
        SimulatedNode primary = simulation.nodes().getFirst();
        SimulatedNode replica = simulation.nodes().get(PRIMARIES);
        replica.replication().durable(false);
        replica.replication().saveNothing();
        Clients clients = new Clients(simulation, promise);
        clients.start();
        assertThat(simulation.runUntil(() -> counts(replica) && promise.acknowledged() > 100, 10_000)).isTrue();
        int known = replica.replication().writes().size();
        replica.kill(false);
        int before = primary.replication().writes().size();
        assertThat(simulation.runUntil(() -> primary.replication().writes().size() > before + 100, 10_000)).isTrue();
        replica.replication().limit(known);
        replica.start();
        assertThat(simulation.runUntil(() -> replica.replication().writes().size() == known, 10_000)).isTrue();
        primary.kill(false);
        assertThat(simulation.runUntil(() -> replica.view().myself().isPrimary(), 20_000)).isFalse();
        clients.stop();
    }

    private static boolean counts(SimulatedNode replica) {
        return replica.replication().counts();
    }

    /** Forms a cluster whose primaries wait for replicas before they acknowledge writes. */
    private static void start(Simulation simulation, int replicas, long nodeTimeoutMs) {
        simulation.start(PRIMARIES * (1 + replicas), nodeTimeoutMs);
        for (SimulatedNode node : simulation.nodes()) {
            node.clockRate(0.99 + simulation.random().nextDouble(0.02));
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(10, false, 1, false, 10_000, true, "")));
            // two failed processes may lose an acknowledged write, so the disks of these nodes keep all data
            node.replication().durable(true);
            node.replication().waitsForReplicas(new SimulatedQuorum(node, simulation));
        }
        simulation.formShards(PRIMARIES);
    }
}
