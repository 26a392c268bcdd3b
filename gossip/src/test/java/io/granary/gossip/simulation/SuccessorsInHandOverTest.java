package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.OperatorRequest;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A source or a target is replaced during a hand-over, and the nodes of its shard disagree about the owner of the slot or about their
 * leader. The shard must end with one primary, and the slot with one owner that has all its writes.
 */
@Tag("system")
final class SuccessorsInHandOverTest extends OnHandOverCluster {

    @Test
    void theSiblingFollowsASuccessorThatCountsAsFailed() {
        killTheTargetWhenOnlyTheSiblingKnowsItsClaim();
        await(() -> others(successor).allMatch(node -> knowsOwner(node, OF_TARGET, successor)));
        simulation.run(50);
        successor.pause();
        await(() -> others(successor).allMatch(node -> node.sees(successor).is(NodeFlag.FAIL)));
        sibling.resume();
        simulation.run(6 * NODE_TIMEOUT_MS);
        successor.resume();

        assertThatTheClusterSettles();
    }

    @Test
    void theSiblingFollowsASuccessorThatNoVoterHasHeardOf() {
        killTheTargetWhenOnlyTheSiblingKnowsItsClaim();
        cutOffFromAllButTheSibling(successor);
        simulation.run(50);
        sibling.resume();
        simulation.run(6 * NODE_TIMEOUT_MS);
        assertThat(knowsOwner(source, OF_TARGET, successor)).isFalse();

        assertThatTheClusterSettles();
    }

    /**
     * The sibling keeps the keys and the grant. It replaces the successor later, and takes the slot back when the target's shard says no.
     */
    @Test
    void theSiblingFollowsASuccessorThatHasLeftAGrantedSlotToTheTarget() {
        killBothSidesWhenOnlyTheSuccessorKnowsTheClaim();
        successor.pause();
        sibling.resume();
        await(() -> sibling.view().myself().isPrimary());
        assertThat(sibling.view().isMine(OF_SOURCE)).as("the sibling has replaced the successor, and not the source").isTrue();
        successor.resume();
        replicasOf(target).forEach(SimulatedNode::resume);

        awaitWrites(sibling);
    }

    /** The source never answers as a bystander, so only an election ends the contest of the successor. */
    @Test
    void aContestedSuccessorTakesAGrantedSlotBackWhileTheSourceStaysDown() {
        killBothSidesWhenOnlyTheSuccessorKnowsTheClaim();
        successor.pause();
        sibling.resume();
        await(() -> successor.id().equals(sibling.view().myself().primary()));
        simulation.network().cut(simulation.node(SHARDS), sibling);
        simulation.run(4 * NODE_TIMEOUT_MS);
        simulation.network().heal();
        successor.resume();
        replicasOf(target).forEach(SimulatedNode::resume);

        awaitWrites(successor);
    }

    /** The vote of the source's successor comes too late to count, but it tells of the claim. */
    @Test
    void aSuccessorOfTheTargetSaysNoIfItHearsTheClaimAfterItsElection() {
        killBothSidesWhenOnlyTheSuccessorKnowsTheClaim();
        SimulatedNode ofTarget = replicasOf(target).getFirst();
        // a new voter delays its votes
        simulation.run(2 * NODE_TIMEOUT_MS);
        successor.pause();
        ofTarget.resume();
        await(() -> ofTarget.view().isMine(OF_TARGET));
        simulation.network().cut(ofTarget, successor);
        successor.resume();
        await(() -> knowsOwner(ofTarget, MOVED, target));
        simulation.network().heal();

        awaitWrites(successor);
    }

    /** The voters tell the sibling of a primary with a later epoch, but not that this node has left the shard. */
    @Test
    void theSiblingDoesNotTakeANodeThatHasLeftTheShardForASuccessor() {
        SimulatedNode leaver = replicasOf(source).getFirst();
        sibling = replicasOf(source).getLast();
        simulation.network().partition(List.of(leaver), List.of(sibling));
        beginNewShard(leaver, OF_TARGET);
        moves.begin(source, target, IntStream.range(0, OF_TARGET).boxed().toList());
        await(() -> !source.view().handOvers().grants().isEmpty());
        source.kill(false);

        await(() -> !source.id().equals(sibling.view().myself().primary()));
        assertThat(sibling.view().myself().primary()).as("the primary of the only running node with the shard's data").isNull();
        assertThat(knowsOwner(sibling, OF_TARGET, leaver)).isTrue();
        assertThat(sibling.sees(leaver).shard()).isEqualTo(sibling.view().myself().shard());
        awaitWrites(sibling);
    }

    /** The voters tell the source of the owners of all slots, because it has missed two new primaries. */
    @Test
    void aSourceOfAllItsSlotsDoesNotTakeANodeThatHasLeftTheShardForASuccessor() {
        SimulatedNode leaver = replicasOf(source).getFirst();
        SimulatedNode other = replicasOf(target).getFirst();
        simulation.network().partition(List.of(leaver, other), List.of(source));
        beginNewShard(other, OF_TARGET + 1);
        beginNewShard(leaver, OF_TARGET);
        await(() -> knowsOwner(source, OF_TARGET, leaver));
        assertThat(source.sees(leaver).shard()).isEqualTo(source.view().myself().shard());

        moves.begin(source, target, IntStream.range(0, OF_TARGET).boxed().toList());
        await(() -> !source.view().myself().isPrimary());
        assertThat(source.view().myself().primary()).as("the new primary of the source").isEqualTo(target.id());
        awaitWrites(target);
    }

    /** The contested source claims the slot after a no. Its successor must win against this claim. */
    @Test
    void aSuccessorTakesAGrantedSlotBackFromASourceThatHasClaimedItAndDied() {
        successor = replicasOf(source).getFirst();
        replicasOf(source).getLast().kill(false);
        killTheTargetWhenOnlyOneNodeKnowsItsClaim(successor);
        source.pause();
        pauseUnheardAfterItsElection(successor);
        source.resume();
        simulation.run(3 * NODE_TIMEOUT_MS);
        long epoch = source.view().myself().configEpoch();
        replicasOf(target).forEach(SimulatedNode::resume);
        await(() -> simulation.node(SHARDS).sees(source).configEpoch() > epoch);
        simulation.run(100);
        source.kill(false);
        simulation.network().heal();
        successor.resume();

        awaitWrites(successor);
    }

    /** The first successor has won the slot, but no voter has heard of it. That does not end the grant for the second one. */
    @Test
    void aSecondSuccessorOfTheSourceKeepsTheKeysWhenItHearsTheClaimOfTheFirst() {
        successor = replicasOf(source).getFirst();
        sibling = replicasOf(source).getLast();
        killTheTargetWhenOnlyOneNodeKnowsItsClaim(sibling);
        sibling.pause();
        source.kill(false);
        pauseUnheardAfterItsElection(successor);
        assertThat(successor.view().isMine(MOVED)).isTrue();
        sibling.resume();
        await(() -> knowsOwner(simulation.node(SHARDS), OF_SOURCE, sibling));
        simulation.network().heal();
        // the first successor gives up its claim as soon as it hears of the second one
        simulation.nodes().forEach(node -> simulation.network().cut(node, successor));
        successor.resume();
        await(() -> knowsOwner(sibling, MOVED, successor));
        simulation.network().heal();
        simulation.run(4 * NODE_TIMEOUT_MS);
        replicasOf(target).forEach(SimulatedNode::resume);

        awaitWrites(sibling);
    }

    /** The successor has given away all slots that it has inherited. So the target loses none to it, and hears of it only from voters. */
    @Test
    void aReplacedTargetIsNotElectedAnewBesideItsSuccessor() {
        successor = replicasOf(target).getFirst();
        sibling = replicasOf(target).getLast();
        moveUntilTheTargetClaims();
        isolate(target);
        simulation.network().partition(List.of(source), List.of(successor, sibling));
        sibling.pause();
        await(() -> successor.view().isMine(OF_TARGET));
        simulation.run(3 * NODE_TIMEOUT_MS);
        SimulatedNode third = simulation.node(3);
        move(third, successor, List.of(OF_THIRD));
        move(successor, third, IntStream.range(OF_TARGET, OF_THIRD).boxed().toList());
        simulation.network().heal();
        simulation.network().partition(List.of(target), List.of(successor, sibling));
        simulation.network().partition(List.of(source), List.of(target, successor, sibling));
        simulation.run(12 * NODE_TIMEOUT_MS);
        assertThat(clients.isWritable(target, MOVED)).as("the replaced target accepts writes").isFalse();

        simulation.network().heal();
        sibling.resume();
        awaitWrites(source);
        await(() -> successor.id().equals(target.view().myself().primary()));
    }

    /** The first successor of the target has won the slot, but no voter has heard of it. The second one says no. */
    @Test
    void aSourceKeepsTheSlotWhenAnUnheardSuccessorOfTheTargetReturns() {
        // otherwise the source takes the slot back in the epoch of the third primary, and gets a greater one by the collision
        simulation.ask(target, new OperatorRequest.BumpEpoch());
        simulation.run(100);
        killTheTargetWhenOnlyItsSuccessorKnowsItsClaim();
        killUnheardAfterItHasWonTheSlot(successor);
        sibling.resume();

        assertThatTheOwnerOutlastsTheReturnOf(successor, source);
    }

    /** The first successor of the source has won the slot, but no voter has heard of it. The second one leaves the slot to the target. */
    @Test
    void aTargetKeepsTheSlotWhenAnUnheardSuccessorOfTheSourceReturns() {
        successor = replicasOf(source).getFirst();
        sibling = replicasOf(source).getLast();
        moveUntilTheTargetClaims();
        target.pause();
        replicasOf(target).forEach(SimulatedNode::pause);
        sibling.pause();
        source.kill(false);
        killUnheardAfterItHasWonTheSlot(successor);
        target.resume();
        await(() -> knowsOwner(simulation.node(SHARDS), MOVED, target));
        sibling.resume();
        await(() -> sibling.view().isMine(OF_SOURCE));
        replicasOf(target).forEach(SimulatedNode::resume);

        assertThatTheOwnerOutlastsTheReturnOf(successor, target);
    }

    /** The target waits for a silent replica before it tells its claim. Meanwhile it is elected anew, and dies unheard. */
    @Test
    void aSourceKeepsTheSlotWhenATargetReturnsThatHasNeverToldItsClaim() {
        sibling = replicasOf(target).getLast();
        SimulatedNode candidate = replicasOf(target).getFirst();
        simulation.ask(target, new OperatorRequest.BumpEpoch());
        simulation.nodes().forEach(node -> node.reconfigure(Fixtures.withNodeTimeoutMs(node.settings(), 10 * NODE_TIMEOUT_MS)));
        simulation.run(100);
        moveUntilTheTargetClaims();
        simulation.network().partition(List.of(target), replicasOf(target));
        sibling.pause();
        Set<SimulatedNode> voters = watchVoters();
        candidate.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE), _ -> { });
        await(() -> !voters.isEmpty());
        candidate.kill(false);
        long epoch = target.view().myself().configEpoch();
        await(() -> target.view().myself().configEpoch() > epoch);
        simulation.run(50);
        target.kill(false);
        simulation.network().heal();
        sibling.resume();
        candidate.start();

        assertThatTheOwnerOutlastsTheReturnOf(target, source);
    }

    /** The target has missed the first election. A voter tells it of the second winner, which has not won the moved slot. */
    @Test
    void aTargetFollowsTheSuccessorOfItsSuccessor() {
        successor = replicasOf(target).getFirst();
        sibling = replicasOf(target).getLast();
        moveUntilTheTargetClaims();
        simulation.nodes().forEach(node -> simulation.network().cut(target, node));
        simulation.network().partition(List.of(target), List.of(successor));
        target.pause();
        sibling.pause();
        await(() -> successor.view().isMine(OF_TARGET));
        beHeardOnlyBy(successor, sibling);
        simulation.run(50);
        successor.kill(false);
        sibling.resume();
        await(() -> sibling.view().isMine(OF_TARGET));
        simulation.network().heal();
        SimulatedNode voter = simulation.node(SHARDS);
        beHeardOnlyBy(sibling, voter);
        await(() -> knowsOwner(voter, OF_TARGET, sibling));
        sibling.pause();
        target.resume();
        simulation.run(6 * NODE_TIMEOUT_MS);
        sibling.resume();

        assertThatTheClusterSettles();
    }

    /** One voter tells the sibling of the successor. The other voters would elect the sibling for the moved slot. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSiblingDoesNotStandWhenAVoterHasToldItOfTheSuccessor(boolean restarts) {
        successor = replicasOf(target).getFirst();
        sibling = replicasOf(target).getLast();
        moveUntilTheTargetClaims();
        beHeardOnlyBy(target, sibling);
        simulation.network().partition(List.of(sibling), promise.shardOf(source));
        simulation.network().partition(List.of(sibling), List.of(successor));
        await(() -> knowsOwner(sibling, MOVED, target));
        target.kill(false);
        sibling.pause();
        await(() -> successor.view().isMine(OF_TARGET));
        SimulatedNode voter = simulation.node(SHARDS);
        beHeardOnlyBy(successor, voter);
        await(() -> knowsOwner(voter, OF_TARGET, successor));
        successor.pause();
        simulation.network().heal();
        simulation.network().partition(List.of(sibling), List.of(successor));
        sibling.resume();
        if (restarts) {
            await(() -> knowsOwner(sibling, OF_TARGET, successor));
            simulation.run(50);
            sibling.kill(false);
            sibling.start();
            assertThat(knowsOwner(sibling, OF_TARGET, successor)).isTrue();
        }
        simulation.run(6 * NODE_TIMEOUT_MS);
        successor.resume();

        assertThatTheClusterSettles();
    }
}
