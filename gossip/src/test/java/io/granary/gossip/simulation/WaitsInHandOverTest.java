package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A hand-over waits for a single dead node. The wait ends without a lost write when that node returns or is forgotten. */
@Tag("system")
final class WaitsInHandOverTest extends OnHandOverCluster {

    enum Remedy { START, FORGET }

    @ParameterizedTest
    @EnumSource
    void aContestedSourceWaitsForTheReplicaThatHasGotVotes(Remedy remedy) {
        SimulatedNode candidate = replicasOf(source).getFirst();
        moves.begin(source, target, List.of(MOVED));
        await(() -> !source.view().handOvers().grants().isEmpty());
        simulation.network().partition(List.of(source), List.of(target));
        Set<SimulatedNode> voters = watchVoters();
        candidate.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE), _ -> { });
        await(() -> !voters.isEmpty());
        candidate.kill(false);
        simulation.run(NODE_TIMEOUT_MS / 2);
        simulation.network().heal();

        endTheWaitFor(candidate, remedy);
        await(() -> isWritable(OF_SOURCE));
    }

    @ParameterizedTest
    @EnumSource
    void aSourceWaitsForASuccessorOfTheTargetThatOnlyItHasHeard(Remedy remedy) {
        killTheTargetWhenOnlyItsSuccessorKnowsItsClaim();
        await(() -> successor.view().isMine(MOVED));
        simulation.network().heal();
        beHeardOnlyBy(successor, source);
        replicasOf(source).forEach(SimulatedNode::pause);
        await(() -> knowsOwner(source, MOVED, successor));
        successor.kill(false);
        source.pause();
        sibling.resume();
        await(() -> sibling.view().isMine(OF_TARGET));
        assertThat(sibling.view().isMine(MOVED)).isFalse();
        simulation.network().heal();
        source.resume();
        replicasOf(source).forEach(SimulatedNode::resume);

        endTheWaitFor(successor, remedy);
    }

    private void endTheWaitFor(SimulatedNode dead, Remedy remedy) {
        assertThat(simulation.runUntil(() -> isWritable(MOVED), 10 * NODE_TIMEOUT_MS)).as("the slot accepts writes too early").isFalse();
        switch (remedy) {
            case START -> dead.start();
            case FORGET -> simulation.nodes().stream().filter(SimulatedNode::isAlive)
                    .forEach(node -> simulation.ask(node, new OperatorRequest.Forget(dead.id().hex())));
        }
        await(() -> isWritable(MOVED));
        simulation.run(4 * NODE_TIMEOUT_MS);
        assertThat(simulation.nodes()).filteredOn(node -> clients.isWritable(node, MOVED)).singleElement().satisfies(this::awaitWrites);
    }

    private boolean isWritable(int slot) {
        return simulation.nodes().stream().anyMatch(node -> clients.isWritable(node, slot) && node.holdsLease());
    }
}
