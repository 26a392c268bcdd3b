package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.slots.Slot;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A third of the primaries of a large cluster fails at once. Only these have replicas, because each node costs the simulation much time.
 */
@Tag("system")
final class ManyFailuresTest {

    private static final long NODE_TIMEOUT_MS = 15_000;
    private static final long STEP_MS = 20;

    private final Simulation simulation = new Simulation(Long.getLong("granary.seed", 1));
    private final Set<String> elections = new HashSet<>();
    private boolean clientsWrite;
    private long suspectedMs = -1;
    private long failedMs = -1;

    @Test
    void aThirdOf45SilentPrimariesOfAnIdleClusterIsReplacedWithinTwoSeconds() {
        start(45);
        assertThat(replaceAThird(45, true)).isLessThanOrEqualTo(2000);
    }

    @Test
    @Tag("soak")
    void aThirdOf45KilledPrimariesIsReplacedWithinTwoSeconds() {
        start(45);
        write();
        assertThat(replaceAThird(45, false)).isLessThanOrEqualTo(2000);
    }

    @Test
    @Tag("soak")
    void aThirdOf150SilentPrimariesIsReplacedWithinThreeSeconds() {
        start(150);
        write();
        assertThat(replaceAThird(150, true)).isLessThanOrEqualTo(3000);
    }

    @Test
    @Tag("soak")
    void aThirdOf150KilledPrimariesIsReplacedWithinThreeSeconds() {
        start(150);
        write();
        assertThat(replaceAThird(150, false)).isLessThanOrEqualTo(3000);
    }

    @Test
    @Tag("soak")
    void aThirdOf150SilentPrimariesOfAnIdleClusterIsReplacedWithinThreeSeconds() {
        start(150);
        assertThat(replaceAThird(150, true)).isLessThanOrEqualTo(3000);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void aThirdOf500SilentPrimariesIsReplacedWithinFiveSeconds() {
        start(500);
        write();
        assertThat(replaceAThird(500, true)).isLessThanOrEqualTo(5000);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void aThirdOf500KilledPrimariesIsReplacedWithinFiveSeconds() {
        start(500);
        write();
        assertThat(replaceAThird(500, false)).isLessThanOrEqualTo(5000);
    }

    /** Starts the nodes from files that describe the cluster, which is much less work than to let them meet. */
    private void start(int primaries) {
        simulation.network().carryUnencoded();
        simulation.start(primaries + primaries / 3, NODE_TIMEOUT_MS);
        simulation.nodes().forEach(node -> node.kill(false));
        String lines = simulation.nodes().stream().map(node -> line(node, primaries)).collect(Collectors.joining());
        for (SimulatedNode node : simulation.nodes()) {
            String own = line(node, primaries);
            String marked = own.replaceFirst(" (master|slave) ", " myself,$1 ");
            node.disk().content(lines.replace(own, marked) + "vars currentEpoch " + primaries + " lastVoteEpoch 0\n");
            node.replication().durable(true);
            node.start();
        }
        simulation.awaitAgreement(60_000);
        // new voters delay their votes for 20 ms for each primary, and a lease rests after five seconds
        simulation.run(Math.max(6000, 20L * primaries));
    }

    private static String line(SimulatedNode node, int primaries) {
        int number = node.number();
        int primary = number > primaries ? 3 * (number - primaries) : number;
        NodeId shard = SimulatedNode.idOf(primary);
        String start = node.id() + " " + node.ip() + ":" + node.port() + "@" + node.busPort() + ",,shard-id=" + shard;
        String slots = Slot.COUNT * (number - 1) / primaries + "-" + (Slot.COUNT * number / primaries - 1);
        return number == primary
                ? start + " master - 0 0 " + primary + " connected " + slots + "\n"
                : start + " slave " + shard + " 0 0 " + primary + " connected\n";
    }

    /** Clients write from now on. So the primaries hold pledges when they fail, which delays their replacement. */
    private void write() {
        clientsWrite = true;
        pass(500 + simulation.random().nextInt(500));
    }

    private void pass(long ms) {
        if (clientsWrite) {
            simulation.nodes().stream().filter(SimulatedNode::isAlive).forEach(SimulatedNode::holdsLease);
        }
        simulation.run(ms);
    }

    /** Returns the milliseconds from the first suspicion of any node until all nodes know all successors. */
    private long replaceAThird(int primaries, boolean silent) {
        List<SimulatedNode> victims = IntStream.rangeClosed(1, primaries / 3).mapToObj(i -> simulation.node(3 * i)).toList();
        Set<NodeId> dead = victims.stream().map(SimulatedNode::id).collect(Collectors.toSet());
        simulation.add(new Observer());
        victims.forEach(victim -> victim.kill(silent));
        List<SimulatedNode> living = simulation.nodes().stream().filter(SimulatedNode::isAlive).toList();
        long endMs = simulation.elapsedMs() + 3 * NODE_TIMEOUT_MS;
        while (!living.stream().allMatch(node -> knowsSuccessors(node.view(), dead)) && simulation.elapsedMs() < endMs) {
            pass(STEP_MS);
        }
        long tookMs = simulation.elapsedMs() - suspectedMs;
        System.out.printf("seed %d, %d of %d primaries %s: first FAIL %d ms and all replaced %d ms after the first suspicion, in %d "
                + "elections%n",
                simulation.seed(), dead.size(), primaries, silent ? "silent" : "killed", failedMs - suspectedMs, tookMs, elections.size());
        return tookMs;
    }

    private static boolean knowsSuccessors(ClusterView view, Set<NodeId> dead) {
        return view.ok() && view.ranges().stream().noneMatch(range -> dead.contains(range.owner().id()));
    }

    /** Notes the first suspicion, the first FAIL and the elections. */
    private final class Observer implements Invariant {

        @Override
        public void does(SimulatedNode node, Output output, long nowMs) {
            if (output instanceof Output.Send(long _, BusMessage.FailoverAuthRequest request)) {
                elections.add(node + " " + request.header().currentEpoch());
            } else if (failedMs < 0 && output instanceof Output.Send(long _, BusMessage.Fail _)) {
                failedMs = simulation.elapsedMs();
            }
        }

        @Override
        public void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {
            if (suspectedMs < 0 && view.nodes().stream().anyMatch(other -> other.is(NodeFlag.PFAIL))) {
                suspectedMs = simulation.elapsedMs();
            }
        }
    }
}
