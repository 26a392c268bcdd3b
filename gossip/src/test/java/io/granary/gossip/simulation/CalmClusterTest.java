package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.NodeFlag;
import io.granary.slots.tier.Tier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An idle cluster hardly works, and yet notices everything as soon as a busy one. n4 to n6 replicate n1 to n3. */
@Tag("either")
final class CalmClusterTest {

    private static final long NODE_TIMEOUT_MS = 10_000;

    /** Each node is pinged within half a node timeout, and its answer is awaited for a whole one. The rest is for ticks and votes. */
    private static final long SILENCE_NOTICED_MS = NODE_TIMEOUT_MS * 3 / 2 + 2000;

    private Simulation simulation;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Tier.current() == Tier.VERIFY ? 1 : 8);
    }

    private void startCalm(long seed) {
        simulation = new Simulation(seed);
        simulation.start(6, NODE_TIMEOUT_MS);
        simulation.formShards(3);
        Voting.begin(simulation, List.of(simulation.node(1), simulation.node(4), simulation.node(5)));
        within(30_000, () -> simulation.nodes().stream().allMatch(SimulatedNode::isCalm));
    }

    private void within(long ms, BooleanSupplier condition) {
        assertThat(simulation.runUntil(condition, ms)).as("seed " + simulation.seed() + " within " + ms + " ms").isTrue();
    }

    private boolean replicaLeads() {
        return simulation.node(4).view().isMine(0) && simulation.node(2).view().owner(0).id().equals(simulation.node(4).id());
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void aNodeSendsHardlyMoreThanAPingASecond(long seed) {
        startCalm(seed);
        long before = simulation.network().messages();
        simulation.run(10_000);
        assertThat(simulation.network().messages() - before).isLessThan(6 * 10 * 2 * 3 / 2);
        assertThat(simulation.nodes()).allMatch(SimulatedNode::isCalm);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void aDeadPrimaryIsReplacedWithinASecond(long seed) {
        startCalm(seed);
        simulation.node(1).kill(false);
        within(1000, this::replicaLeads);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void aSilentPrimaryIsReplacedWhenThePingsAreOverdue(long seed) {
        startCalm(seed);
        simulation.node(1).kill(true);
        within(SILENCE_NOTICED_MS, this::replicaLeads);
        assertThat(simulation.node(2).sees(simulation.node(1)).is(NodeFlag.FAIL)).isTrue();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theFirstWriteGetsTheLeaseAfterARoundTrip(long seed) {
        startCalm(seed);
        SimulatedNode primary = simulation.node(1);
        // each of the rare pings gets a pledge, too
        within(5000, primary::leaseIsOver);
        assertThat(primary.holdsLease()).isFalse();
        within(20, primary::holdsLease);
    }

    /** The last tick may be longer ago than the new timeout, which does not mean that the process stood still. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void aPrimaryServesOnWhileItsNodeTimeoutBecomesShorter(long seed) {
        startCalm(seed);
        SimulatedNode primary = simulation.node(1);
        simulation.run(100 * seed);
        primary.reconfigure(Fixtures.withNodeTimeoutMs(primary.settings(), 300));
        List<Boolean> served = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            simulation.run(10);
            served.add(primary.view().ok());
        }
        assertThat(served).as("seed " + seed).doesNotContain(false);
    }
}
