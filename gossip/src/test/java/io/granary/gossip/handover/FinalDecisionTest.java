package io.granary.gossip.handover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.HandOvers;
import io.granary.gossip.Input;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.slots.SlotSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A claim that a majority has stored is never taken back, and a claim that may still lose takes no writes. */
@Tag("system")
final class FinalDecisionTest extends GrantedSlots {

    @Test
    void aSuccessorOfTheTargetThatHasCrashedKeepsTheSlots() {
        assertEquals("OK", claim(target, source));
        target.stop();
        targetsReplica.stop();
        restartTargetsShardAndElectItsReplica();
        assertEquals("OK", claim(targetsReplica, source));
        assertEquals(List.of(), targetsReplica.dropped);
        isEverywhere(targetsReplica);
    }

    @Test
    void aTargetThatHasCrashedGoesOnWithItsClaim() {
        hood.isolate(target, targetsReplica, third);
        assertNull(claim(target, source));
        target.stop();
        hood.heal();
        target.start();
        replicate(target, 0);
        target.give(new Input.StartedBehind());
        hood.pass(3000);
        assertEquals("OK", claim(target, source));
        assertEquals(List.of(), target.dropped);
        isEverywhere(target);
    }

    /** A voter takes a message without the slots for the end of the claim. */
    @Test
    void aNodeThatStartsWithAnOpenClaimNamesItsSlotsInEachMessage() {
        assertEquals("OK", claim(target, source));
        targetsReplica.paused = true;
        target.sent.clear();
        restartWith(target, new OpenHandOver(Stage.CLAIM, JOB, SLOTS, source.id(), epoch));
        hood.pass(500);
        assertThat(target.sent).isNotEmpty().allMatch(message -> message.header().slots().containsAll(SLOTS));
    }

    /** A source that has given all its slots away becomes a replica of the target. Its grant may still be in some files. */
    @Test
    void aFormerSourceThatReplacesItsTargetInheritsNoGrant() {
        target.stop();
        restartWith(targetsReplica, List.of(new SlotGrant(targetsReplica.id(), "cd".repeat(20), target.id(), 1, SlotSet.of(5000))));

        awaitElection(targetsReplica, 0);
        hood.pass(3000);

        assertThat(targetsReplica.view.isMine(5000)).isTrue();
        assertThat(targetsReplica.log).noneMatch(line -> line.contains("may have granted"));
        assertThat(targetsReplica.view.handOvers().frozen()).isEqualTo(SlotSet.EMPTY);
    }

    @Test
    void aSuccessorOfTheTargetWithAFullDiskKeepsTheSlots() {
        assertEquals("OK", claim(target, source));
        target.stop();
        winWithAFullDisk(targetsReplica);
        targetsReplica.diskFull = false;
        hood.pass(3000);
        assertEquals("OK", claim(targetsReplica, source));
        isEverywhere(targetsReplica);
    }

    /** The replica tells no node that it has won before its disk has room again. */
    private void winWithAFullDisk(Machine replica) {
        third.paused = true;
        fourth.paused = true;
        assertEquals("OK", replica.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE)));
        replica.diskFull = true;
        third.paused = false;
        fourth.paused = false;
        hood.pass(600);
        assertTrue(replica.logged("Failover election won"), replica.log::toString);
    }

    @Test
    void aClaimThatLosesOneSlotKeepsTheOthers() {
        assertEquals("OK", claim(target, source));
        List.of(sourcesReplica, source, fourth).forEach(Machine::stop);
        restartWith(target, new OpenHandOver(Stage.CLAIM, JOB, SLOTS, source.id(), epoch));
        assertEquals("OK", third.ask(new OperatorRequest.SetSlotNode(15, third.id().hex(), false)));
        hood.pass(800);
        fourth.start();
        hood.pass(3000);
        assertEquals(List.of(), target.dropped);
        assertEquals(SlotSet.EMPTY, target.view.handOvers().frozen());
        assertTrue(target.view.isMine(10));
    }

    /** The voters hear of the source's successor only from the source. */
    @Test
    void theTargetIsNotSureIfASuccessorOfTheSourceHasWonTheSlots() {
        hood.separate(sourcesReplica, target);
        winWithAFullDisk(sourcesReplica);
        hood.separate(sourcesReplica, third, fourth, targetsReplica);
        assertNull(claim(target, source));
        sourcesReplica.diskFull = false;
        hood.pass(2000);
        assertEquals(sourcesReplica.id(), source.view.myself().primary());
        assertThat(target.answer.error()).startsWith(HandOvers.NO_CLAIM);
    }

    /** The target's replica may still be elected with the slots, and would have got the deletions. */
    @Test
    void aTargetThatLosesItsClaimKeepsTheKeysUntilTheSourcesSuccessorIsSure() {
        hood.separate(sourcesReplica, target);
        winWithAFullDisk(sourcesReplica);
        assertNull(claim(target, source));
        hood.isolate(sourcesReplica, source, target);
        hood.join(sourcesReplica, target);
        sourcesReplica.diskFull = false;
        hood.pass(3000);
        assertThat(target.answer.error()).startsWith(HandOvers.NO_CLAIM);
        target.stop();
        target.start();
        assertEquals(SLOTS, target.view.handOvers().kept());
        assertEquals(List.of(), target.dropped);

        hood.heal();
        hood.pass(5000);
        isEverywhere(sourcesReplica);
        assertThat(target.dropped).contains(15);
        assertEquals(SlotSet.EMPTY, target.view.handOvers().kept());
    }

    @Test
    void theSourceGrantsNothingToATargetThatMayHaveBeenReplaced() {
        settleGrants(source, target);
        String next = "cd".repeat(20);
        long nextEpoch = Long.parseLong(target.ask(new OperatorRequest.PrepareClaim(next, SlotSet.of(20), source.id())));
        hood.isolate(target);
        awaitElection(targetsReplica, 0);
        assertEquals("ERR the target may have been replaced",
                source.ask(new OperatorRequest.GrantSlots(next, SlotSet.of(20), target.id(), nextEpoch)));
    }

    @Test
    void aPredecessorOfTheTargetDoesNotSayNo() {
        hood.isolate(target);
        awaitElection(targetsReplica, 0);
        Move later = grant("cd", SlotSet.of(9000), third, targetsReplica);
        assertEquals("OK", later.claimAt(targetsReplica));
        assertThat(later.claimAt(target)).startsWith("ERR");
    }

    /** The target has become the replica of a primary with a lower epoch. */
    @Test
    void aPrimaryThatAMajorityConfirmsMaySayNoInTheTargetsPlace() {
        Move later = grant("cd", SlotSet.of(9000), third, member());
        assertThat(later.claimAt(target)).startsWith("ERR");
        assertThat(later.claimAt(target)).startsWith(HandOvers.NO_CLAIM);
    }

    @Test
    void theTargetGrantsNoSlotsOfWhichItIsNotSure() {
        hood.isolate(target, targetsReplica, third);
        assertNull(claim(target, source));
        String next = "cd".repeat(20);
        long nextEpoch = Long.parseLong(third.ask(new OperatorRequest.PrepareClaim(next, SLOTS, target.id())));
        assertEquals("ERR the slots are between two owners",
                target.ask(new OperatorRequest.GrantSlots(next, SLOTS, third.id(), nextEpoch)));
    }

    /** The first source and its replica are down, and miss both moves. The last voter knows no node that claims the slots. */
    private void leaveALaterMoveOpen() {
        source.stop();
        sourcesReplica.stop();
        assertEquals("OK", claim(target, source));
        Move later = grant("cd", SLOTS, target, third);
        hood.isolate(third, target);
        assertNull(later.claimAt(third));
        third.stop();
        hood.heal();
        hood.pass(2000);
    }

    @Test
    void anEarlierOwnerDoesNotGetSlotsWhoseLaterMoveIsOpen() {
        leaveALaterMoveOpen();
        hood.separate(source, target);
        source.start();
        hood.pass(2000);
        assertEquals(target.id(), fourth.view.owner(15).id());
    }

    @Test
    void theReplicaOfAnEarlierOwnerGetsNoVoteForSlotsWhoseLaterMoveIsOpen() {
        leaveALaterMoveOpen();
        // both know the later claim, and would tell it
        hood.separate(sourcesReplica, target);
        hood.separate(sourcesReplica, targetsReplica);
        sourcesReplica.start();
        replicate(sourcesReplica, 0);
        hood.pass(1000);
        assertEquals("OK", sourcesReplica.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE)));
        hood.pass(1000);
        assertTrue(fourth.logged("slot 10 is being handed over"), fourth.log::toString);
    }

    /** The new voter may be the only one in a later majority that has the claim. */
    @Test
    void aNewVoterLearnsOfTheClaimFromItsVoters() {
        Machine thirdsReplica = replica(third);
        hood.separate(thirdsReplica, target, targetsReplica);
        assertEquals("OK", claim(target, source));
        settleGrants(source, target);
        assertEquals("OK", thirdsReplica.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE)));
        awaitElection(thirdsReplica, 0);
        assertEquals(target.id(), thirdsReplica.view.owner(15).id());
    }

    /** The source has announced a grant to a target with a great epoch, but has then given the slots to another one. */
    @Test
    void aGrantThatWasNeverMadeTakesNoSlotsFromTheirOwner() {
        settleGrants(source, target);
        restartWith(source, new OpenHandOver(Stage.GRANT, JOB, SLOTS, fourth.id(), fourth.view.myself().configEpoch()));
        hood.pass(3000);
        source.ask(new OperatorRequest.RevokeGrant(JOB));
        hood.pass(1000);
        isEverywhere(target);
    }
}
