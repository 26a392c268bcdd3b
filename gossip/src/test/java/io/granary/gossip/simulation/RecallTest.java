package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node starts from an older copy of its nodes file, and the other nodes tell it what it has forgotten. */
final class RecallTest extends OnQuorumCluster {

    @Test
    void aTargetGetsItsSlotAndItsEpochBack() {
        start(3);
        assertThatATargetKeepsItsSlot(node(3), node(2));
    }

    @Test
    void aTargetGetsASlotBackThatHasArrivedWithoutANewEpoch() {
        start(3);
        assertThatATargetKeepsItsSlot(node(2), node(3));
    }

    @Test
    @Tag("system")
    void aTargetGetsItsFirstSlotBack() {
        start(3);
        SimulatedNode target = joinUnheard();
        simulation.network().heal();
        assertThatATargetKeepsItsSlot(node(2), target);
    }

    private void assertThatATargetKeepsItsSlot(SimulatedNode source, SimulatedNode target) {
        byte[] file = target.disk().content();
        int slot = moveOne(source, target);
        setBack(target, file);

        await(() -> accepts(target, slot));
        simulation.awaitAgreement(20_000);
    }

    /** The only voter that the source reaches at first has missed the move. */
    @Test
    @Tag("system")
    void aSourceAcceptsNoWriteToASlotThatItHasGivenAway() {
        start(3);
        SimulatedNode source = node(2);
        byte[] file = source.disk().content();
        cutOff(List.of(primary, replica));
        int slot = moveOne(source, node(3));
        node(3).pause();
        simulation.network().heal();
        setBack(source, file);
        simulation.timeline().in(NODE_TIMEOUT_MS * 9 / 10, node(3)::resume);

        assertThat(simulation.runUntil(() -> accepts(source, slot), 3 * NODE_TIMEOUT_MS)).isFalse();
        simulation.awaitAgreement(20_000);
    }

    @Test
    void aSourceTakesNoSlotBackFromAVoterThatHasMissedTheMove() {
        start(3);
        SimulatedNode source = node(2);
        cutOff(List.of(primary, replica));
        int slot = moveOne(source, node(3));
        simulation.run(100);
        node(3).pause();
        simulation.network().heal();
        setBack(source, source.disk().content());

        assertThat(simulation.runUntil(() -> source.view().isMine(slot), 3 * NODE_TIMEOUT_MS)).isFalse();
    }

    /** Only the third voter remembers the exclusion, and the replica does not reach it. */
    @Test
    @Tag("system")
    void aVoterElectsNoReplicaWhoseExclusionItHasForgotten() {
        start(5);
        byte[] file = node(2).disk().content();
        separate(List.of(primary), nodes(4, 5));
        excludeTheReplica();
        primary.kill(true);
        setBack(node(2), file);
        simulation.network().heal();
        separate(List.of(replica), List.of(node(3)));

        assertThatTheReplicaIsNotElected();
    }

    @Test
    void aPrimaryThatWasAReplicaInItsFileLeadsAgain() {
        start(3);
        byte[] file = replica.disk().content();
        simulation.ask(replica, new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED));
        await(() -> primary.replication().follows(replica));
        awaitWrite();
        setBack(replica, file);

        awaitWrite();
        simulation.awaitAgreement(20_000);
    }

    @Test
    void aNodeWithItsLastFileVotesAlthoughAnotherVoterStaysAway() {
        start(3);
        primary.kill(true);
        setBack(node(2), node(2).disk().content());

        await(() -> leads(replica));
    }

    /** The absent voter may know a later move. */
    @Test
    void aNodeThatHasFoundItsFileOldWaitsForAMemberOfEachMajority() {
        start(3);
        SimulatedNode target = node(2);
        byte[] file = target.disk().content();
        int slot = moveOne(node(3), target);
        simulation.run(100);
        node(3).pause();
        setBack(target, file);

        assertThat(simulation.runUntil(target::holdsLease, 5 * NODE_TIMEOUT_MS)).isFalse();
        node(3).resume();
        await(() -> accepts(target, slot));
    }

    private static boolean accepts(SimulatedNode node, int slot) {
        return HandOverKeepsWrites.serves(node, slot) && node.view().ok() && node.holdsLease();
    }

    private static void setBack(SimulatedNode node, byte[] file) {
        node.kill(false);
        node.disk().content(new String(file, StandardCharsets.UTF_8));
        node.start();
    }
}
