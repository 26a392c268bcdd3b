package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands that ask the voters neither bring a replaced primary back, nor stop its successor for good. */
final class OnePrimaryForEachShardTest extends OnQuorumCluster {

    @Test
    void aPrimaryThatReachesAMajorityBumpsItsEpoch() {
        start(3);
        assertThat(simulation.ask(primary, new OperatorRequest.BumpEpoch()).text()).isEqualTo("BUMPED 5");
    }

    @Test
    void aReplacedPrimaryDoesNotBumpItsEpoch() {
        start(3);
        cutOff(List.of(primary));
        await(() -> leads(replica));
        awaitWrite();

        assertThat(simulation.ask(primary, new OperatorRequest.BumpEpoch()).text()).isEqualTo("STILL 1");
        simulation.network().heal();
        await(() -> primary.replication().follows(replica));
    }

    /** Only the sibling knows of the last slot of the old primary, and is elected for it beside the successor. */
    @Test
    @Tag("system")
    void aSecondPrimaryOfAShardBeginsAShardOfItsOwn() {
        start(5);
        SimulatedNode old = node(2);
        SimulatedNode successor = joinAsReplicaOf(old);
        SimulatedNode sibling = joinAsReplicaOf(old);
        int[] last = {slotsOf(old).getLast()};
        simulation.ask(old, new OperatorRequest.DelSlots(last));
        simulation.run(2 * NODE_TIMEOUT_MS);
        successor.pause();
        cutOff(List.of(old, sibling));
        simulation.ask(old, new OperatorRequest.AddSlots(last));
        simulation.run(2 * NODE_TIMEOUT_MS);
        old.kill(false);
        successor.resume();
        force(successor);
        // with the former record, the sibling would need no order
        await(() -> successor.inSync().mandate().stored() != null);
        simulation.network().heal();
        simulation.run(6 * NODE_TIMEOUT_MS);
        force(sibling);

        await(() -> !successor.holdsLease());
        await(() -> successor.holdsLease() && sibling.holdsLease());
        assertThat(slotsOf(sibling)).containsExactly(last[0]);
        assertThat(sibling.view().myself().shard()).isNotEqualTo(successor.view().myself().shard());
    }

    private SimulatedNode joinAsReplicaOf(SimulatedNode leader) {
        SimulatedNode joined = joinUnheard();
        simulation.network().heal();
        simulation.ask(joined, new OperatorRequest.Replicate(leader.id().hex(), false));
        simulation.awaitAgreement(20_000);
        return joined;
    }

    private void force(SimulatedNode candidate) {
        simulation.ask(candidate, new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE));
        await(() -> leads(candidate));
    }
}
