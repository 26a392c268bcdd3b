package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * With {@code cluster-promise zones}, a whole zone may lose its processes and their data at any moment, and no acknowledged write is
 * lost. The other zones go on if they have most primaries. The even seeds also have exclusion.
 */
@Tag("seeded")
@Tag("system")
final class ZoneSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 2;
    private static final int SEEDS_IN_SOAK = 240;
    private static final int PRIMARIES = 3;
    private static final List<String> ZONES = List.of("a", "b", "c");
    private static final int LOSSES = Tier.size(2, 8);
    private static final int LEAST_AWAY_MS = 100;
    /** A node publishes a new view at least this often. */
    private static final int VIEW_MS = 2000;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD, SEEDS_IN_SOAK);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noAcknowledgedWriteIsLostWithAZone(long seed) {
        Simulation simulation = new Simulation(seed);
        start(simulation, 1 + simulation.random().nextInt(3), 500L << simulation.random().nextInt(3), false);
        NoAcknowledgedWriteLost promise = promise(simulation);
        Clients clients = new Clients(simulation, promise);
        clients.start();
        // the invariant has to see each primary before one ends
        simulation.run(VIEW_MS);
        for (int i = 0; i < LOSSES; i++) {
            awaitWhole(simulation);
            if (simulation.random().nextBoolean()) {
                failOver(simulation, promise.members(simulation.random().nextInt(PRIMARIES)));
            }
            simulation.run(simulation.random().nextLong(simulation.random().nextBoolean() ? 60 : 1000));
            String lost = ZONES.get(simulation.random().nextInt(ZONES.size()));
            List<SimulatedNode> victims = simulation.nodes().stream().filter(node -> zone(node).equals(lost)).toList();
            boolean power = simulation.random().nextBoolean();
            victims.forEach(node -> {
                node.replication().saveNothing();
                node.kill(power);
            });
            simulation.run(LEAST_AWAY_MS + simulation.random().nextLong(10_000));
            victims.forEach(SimulatedNode::start);
        }
        awaitWhole(simulation);
        clients.stop();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noElectedReplicaLacksAnAcknowledgedWrite(long seed) {
        Simulation simulation = new Simulation(seed);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(3);
        start(simulation, 1 + simulation.random().nextInt(3), nodeTimeoutMs, true);
        NoAcknowledgedWriteLost promise = promise(simulation);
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

    private static void failOver(Simulation simulation, List<SimulatedNode> shard) {
        List<SimulatedNode> replicas = shard.stream().filter(node -> !node.view().myself().isPrimary()).toList();
        replicas.get(simulation.random().nextInt(replicas.size()))
                .ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED), _ -> { });
    }

    private static NoAcknowledgedWriteLost promise(Simulation simulation) {
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), PRIMARIES);
        promise.always();
        promise.acrossZones();
        simulation.add(promise);
        return promise;
    }

    private static String zone(SimulatedNode node) {
        return node.settings().zone();
    }

    /** Waits until all nodes agree, and each replica counts that is in another zone than its primary. */
    private static void awaitWhole(Simulation simulation) {
        simulation.awaitAgreement(90_000);
        boolean whole = simulation.runUntil(() -> simulation.nodes().stream().allMatch(node -> {
            NodeView me = node.view().myself();
            return me.isPrimary() || counts(node) != node.view().node(me.primary()).zone().equals(me.zone());
        }), 60_000);
        assertThat(whole).as("seed " + simulation.seed() + ": every replica in another zone counts").isTrue();
    }

    private static boolean counts(SimulatedNode replica) {
        return replica.replication().counts();
    }

    /** Forms a cluster in which the nodes of each shard are in two zones at least. */
    private static void start(Simulation simulation, int replicas, long nodeTimeoutMs, boolean durable) {
        simulation.start(PRIMARIES * (1 + replicas), nodeTimeoutMs);
        // the first replica of a shard may be in the zone of the primary if there is another one
        int inOneZone = replicas > 1 ? 1 + simulation.random().nextInt(2) : 1;
        for (int i = 0; i < simulation.nodes().size(); i++) {
            SimulatedNode node = simulation.nodes().get(i);
            node.clockRate(0.99 + simulation.random().nextDouble(0.02));
            GossipSettings inZone = Fixtures.withZone(node.settings(), ZONES.get((i + i / PRIMARIES / inOneZone) % ZONES.size()));
            node.reconfigure(Fixtures.withReplicas(inZone, Fixtures.replicas(10, false, 1, false, 10_000, true, "")));
            node.replication().durable(durable);
            SimulatedQuorum quorum = new SimulatedQuorum(node, simulation).ofOtherZones();
            node.replication().waitsForReplicas(simulation.seed() % 2 == 0 ? quorum.excludingAfter(nodeTimeoutMs * 3 / 4) : quorum);
        }
        simulation.formShards(PRIMARIES);
        Voting.begin(simulation);
    }
}
