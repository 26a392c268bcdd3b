package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.gossip.Output;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One or two shards whose voters are named fail over by themselves, and lose no acknowledged write. */
@Tag("system")
final class NamedVotersTest extends OnQuorumCluster {

    private static final long PLEDGE_MS = 250;

    private void startThreeNodes() {
        start(1, 2);
        simulation.nameVoters(nodes(1, 3));
    }

    private SimulatedNode startWithWitness(int shards) {
        start(shards);
        SimulatedNode witness = joinWitness();
        simulation.nameVoters(List.of(primary, replica, witness));
        return witness;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 25, 50, 75})
    void aKilledPrimaryOfThreeNodesIsReplacedWithinHalfASecond(int afterMs) {
        startThreeNodes();
        simulation.run(afterMs);
        assertThatAFailoverTakesHalfASecond();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aWitnessElectsTheOnlyReplicaWithinHalfASecond(int shards) {
        startWithWitness(shards);
        assertThatAFailoverTakesHalfASecond();
    }

    private void assertThatAFailoverTakesHalfASecond() {
        primary.kill(false);
        long before = promise.acknowledged();
        assertThat(simulation.runUntil(() -> promise.acknowledged() > before, 500)).isTrue();
    }

    /** The primary begins to exclude one replica, and the other one reads nothing of that. */
    @Test
    void aPrimaryThatLosesItsLinksOneByOneIsReplaced() {
        startThreeNodes();
        simulation.run(NODE_TIMEOUT_MS);
        separate(List.of(primary), List.of(replica));
        simulation.run(NODE_TIMEOUT_MS * 6 / 10);
        node(3).replication().stuck(true);
        simulation.run(NODE_TIMEOUT_MS * 6 / 10);
        cutOff(List.of(primary));
        node(3).replication().stuck(false);
        assertThat(simulation.runUntil(() -> leads(node(3)), 2 * NODE_TIMEOUT_MS)).isTrue();
        awaitWrite();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 300, 400, 500})
    void aSlowElectionIsNotOvertakenByTheSibling(int saveMsMax) {
        startThreeNodes();
        List<String> log = new ArrayList<>();
        simulation.onLog((_, text) -> log.add(text));
        simulation.nodes().forEach(node -> node.disk().latency(saveMsMax));
        primary.kill(false);
        awaitWrite();
        assertThat(log).filteredOn(line -> line.startsWith("Starting a failover election")).hasSize(1);
    }

    /** The primary has its lease from the candidate alone. */
    @Test
    void aCandidateKeepsItsOwnPledgeAndGivesNoFurtherOne() {
        SimulatedNode witness = startWithWitness(1);
        separate(List.of(primary), List.of(witness));
        simulation.run(2 * PLEDGE_MS);
        replica.ask(new OperatorRequest.Failover(FailoverKind.FORCE), _ -> { });
        separate(List.of(primary), List.of(replica));
        assertThat(primary.holdsLease()).isTrue();
        await(() -> leads(replica));
        assertThat(primary.holdsLease()).isFalse();
    }

    @Test
    void aCandidateHasStoredItsOwnVoteWhenItAsksForOthers() {
        startWithWitness(1);
        List<NodesFile> files = new ArrayList<>();
        simulation.network().lose(message -> message instanceof BusMessage.FailoverAuthRequest && files.add(replica.disk().file()));
        replica.ask(new OperatorRequest.Failover(FailoverKind.FORCE), _ -> { });
        await(() -> !files.isEmpty());
        assertThat(files.getFirst().contested()).containsEntry(primary.id(), files.getFirst().lastVoteEpoch());
    }

    @Test
    void aPrimaryIsElectedAnewByItselfAndTheWitnessIfTheCandidateDies() {
        SimulatedNode witness = startWithWitness(1);
        simulation.network().lose(BusMessage.FailoverAuthAck.class::isInstance);
        replica.ask(new OperatorRequest.Failover(FailoverKind.FORCE), _ -> { });
        await(() -> witness.disk().file().contested().containsKey(primary.id()));
        replica.kill(true);
        simulation.network().lose(_ -> false);
        assertThat(primary.holdsLease()).isFalse();
        awaitWrite();
    }

    @Test
    void aPrimaryWithoutAVoteHasItsLeaseWhenItHandsOver() {
        start(1, 2);
        simulation.nameVoters(List.of(replica, node(3), joinWitness()));
        replica.ask(new OperatorRequest.Failover(FailoverKind.AGREED), _ -> { });
        await(primary.replication()::isPaused);
        assertThat(primary.holdsLease()).isTrue();
        await(() -> leads(replica));
    }

    @Test
    void theWitnessElectsNoExcludedReplica() {
        startWithWitness(1);
        excludeTheReplica();
        primary.kill(true);
        simulation.network().heal();
        assertThatTheReplicaIsNotElected();
    }

    @Test
    void aWitnessWithAnOlderFileWaitsForBothOthers() {
        SimulatedNode witness = startWithWitness(1);
        String file = witness.disk().file().text();
        excludeTheReplica();
        witness.kill(false);
        witness.disk().content(file);
        simulation.network().heal();
        separate(List.of(primary), List.of(replica));
        primary.pause();
        witness.start();
        simulation.timeline().in(NODE_TIMEOUT_MS * 9 / 10, primary::resume);
        assertThatTheReplicaIsNotElected();
    }

    @Test
    void aPrimaryThatStartsAgainDoesNotWaitForTheWitness() {
        startWithWitness(1).kill(true);
        primary.kill(true);
        primary.start();
        awaitWrite();
    }

    @Test
    void aWitnessTakesNoData() {
        SimulatedNode witness = startWithWitness(1);
        String id = witness.id().hex();
        assertThat(List.of(
                simulation.ask(witness, new OperatorRequest.AddSlots(new int[] {0})),
                simulation.ask(witness, new OperatorRequest.Replicate(primary.id().hex(), false)),
                simulation.ask(witness, new OperatorRequest.SetSlotImporting(0, primary.id().hex())),
                simulation.ask(witness, new OperatorRequest.SetSlotNode(0, id, false)),
                simulation.ask(witness, new OperatorRequest.PrepareClaim(id, SlotSet.of(0), primary.id())),
                simulation.ask(primary, new OperatorRequest.SetSlotMigrating(0, id)),
                simulation.ask(replica, new OperatorRequest.Replicate(id, false))))
                .extracting(Output.Answer::error).containsOnly("ERR Node " + id + " is a witness and takes no data (cluster-witness)");
    }

    @Test
    void aReplacedSourceStillKnowsItsGrant() {
        startWithWitness(2);
        String job = primary.id().hex();
        long epoch = primary.view().currentEpoch() + 1;
        assertThat(simulation.ask(primary, new OperatorRequest.GrantSlots(job, SlotSet.of(1), node(2).id(), epoch)).error()).isNull();
        separate(List.of(primary), List.of(replica));
        replica.ask(new OperatorRequest.Failover(FailoverKind.FORCE), _ -> { });
        await(() -> !leads(primary));
        simulation.run(100);
        assertThat(primary.disk().file().grants()).extracting(SlotGrant::job).containsExactly(job);
    }

    @Test
    void forgottenVotersLeaveEmptySeats() {
        startThreeNodes();
        for (SimulatedNode lost : nodes(2, 3)) {
            lost.kill(true);
            simulation.ask(primary, new OperatorRequest.Forget(lost.id().hex()));
        }
        simulation.run(PLEDGE_MS);
        assertNever(primary::holdsLease);
        assertThat(primary.view().downReason()).isEqualTo("only 1 of 3 voters can be reached");
    }

    @Test
    void aVoterThatIsResetTakesAnotherId() {
        SimulatedNode witness = startWithWitness(1);
        simulation.ask(witness, new OperatorRequest.Reset(false));
        assertThat(witness.view().myself().id()).isNotEqualTo(witness.id());
        assertThat(witness.disk().file().voters()).isEqualTo(StoredVoters.NONE);
    }

    @Test
    void aNodeOfRedisJoinsOnlyWhileTheOwnersVote() {
        startThreeNodes();
        ScriptedReplica redis = new ScriptedReplica(101, primary, simulation.network());
        OperatorRequest meet = new OperatorRequest.Meet(redis.ip(), 7000, redis.busPort());
        simulation.ask(primary, meet);
        assertNever(() -> primary.view().node(redis.id()) != null);
        simulation.nameVoters(List.of());
        simulation.ask(primary, meet);
        await(() -> primary.view().node(redis.id()) != null);
        assertThat(simulation.ask(primary, Voting.request(nodes(1, 3), false)).error()).contains(redis.id() + " runs Redis or Valkey");
    }

    @Test
    void aStrangerDoesNotBringItsOwnVoters() {
        start(1);
        simulation.start(1, NODE_TIMEOUT_MS);
        assertThat(simulation.ask(node(3), Voting.request(nodes(3, 3), false)).error()).isNull();
        simulation.meet(primary, node(3));
        simulation.meet(node(3), replica);
        assertNever(() -> list(primary).isNamed());
    }

    @Test
    void aNodeThatHasLeftDoesNotBringItsOwnVoters() {
        start(1);
        SimulatedNode left = join();
        // a repeated MEET would make it a member again
        simulation.run(NODE_TIMEOUT_MS);
        simulation.ask(left, new OperatorRequest.Reset(false));
        assertThat(simulation.ask(left, Voting.request(List.of(left), false)).error()).isNull();
        assertNever(() -> list(primary).isNamed());
    }

    @Test
    void aPrimaryIsElectedAnewIfOnlyItHasHeardThatTheCandidateGaveUp() {
        SimulatedNode witness = startWithWitness(1);
        simulation.network().lose(BusMessage.FailoverAuthAck.class::isInstance);
        replica.ask(new OperatorRequest.Failover(FailoverKind.FORCE), _ -> { });
        await(() -> witness.disk().file().contested().containsKey(primary.id()));
        separate(List.of(replica), List.of(witness));
        simulation.run(8 * NODE_TIMEOUT_MS);
        replica.kill(true);
        simulation.network().lose(_ -> false);
        simulation.run(NODE_TIMEOUT_MS);
        awaitWrite();
    }

    @Test
    void aSilentPrimaryIsReplacedSoonAfterTheNodeTimeout() {
        startThreeNodes();
        simulation.nodes().forEach(node -> node.reconfigure(Fixtures.withNodeTimeoutMs(node.settings(), 15_000)));
        simulation.run(8000);
        primary.kill(true);
        assertThat(simulation.runUntil(() -> leads(replica) || leads(node(3)), 15_600)).isTrue();
    }
}
