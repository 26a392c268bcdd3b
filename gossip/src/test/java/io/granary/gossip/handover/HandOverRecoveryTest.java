package io.granary.gossip.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.HandOvers;
import io.granary.gossip.Input;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hand-overs whose source or target is replaced between the grant and the answer. */
@Tag("system")
final class HandOverRecoveryTest extends GrantedSlots {

    private static boolean isWitness(Machine machine) {
        return new String(machine.disk, StandardCharsets.ISO_8859_1).contains(" grants ");
    }

    @Test
    void aGrantIsKnownToAllUntilItIsOver() {
        assertTrue(isWitness(third));
        claim(target, source);
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));
        hood.pass(3000);
        for (Machine machine : hood.machines) {
            assertFalse(isWitness(machine));
        }
    }

    @Test
    void theSuccessorOfTheSourceTakesBackWhatItHasWon() {
        source.stop();
        awaitElection(sourcesReplica, 0);
        assertTrue(sourcesReplica.logged("My predecessor may have granted slots 10-19"));
        assertEquals(HandOvers.NONE, sourcesReplica.view.handOvers());
        isEverywhere(sourcesReplica);
        assertEquals("ERR slot 10 is " + sourcesReplica.id() + "'s", claim(target, source));
    }

    private void claimBeforeTheTargetDies() {
        hood.isolate(target, targetsReplica);
        claim(target, source);
        assertEquals(target.id(), targetsReplica.view.owner(15).id());
        target.stop();
    }

    @Test
    void theSuccessorOfTheTargetGoesOnWithTheClaim() {
        claimBeforeTheTargetDies();
        hood.heal();
        awaitElection(targetsReplica, 0);
        assertEquals(HandOvers.NONE, targetsReplica.view.handOvers());
        isEverywhere(targetsReplica);
        assertEquals(JOB, source.view.handOvers().grants().getFirst().job(), "the keys stay until it says so");
        assertEquals("OK", claim(targetsReplica, source));
    }

    /** A successor of the target has such a nodes file if it was elected before it heard of the end of the grant. */
    @Test
    void aClaimFromBeforeACrashGoesOnIfTheSourceHasEndedItsGrant() {
        hood.isolate(target);
        claim(target, source);
        byte[] withClaim = target.disk;
        hood.heal();
        hood.pass(1000);
        assertEquals("OK", claim(target, source));
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));

        target.stop();
        target.disk = withClaim;
        target.start();
        replicate(target, 0);
        target.give(new Input.StartedBehind());
        hood.pass(3000);
        assertTrue(target.logged("it serves what it has"), target.log::toString);
        assertEquals(HandOvers.NONE, target.view.handOvers());
        isEverywhere(target);
    }

    /** The replica of the target starts again with the grant in its nodes file, and is elected while the source is down. */
    private void electWithoutTheSource() {
        source.stop();
        target.stop();
        restartTargetsShardAndElectItsReplica();
        assertEquals(List.of(), targetsReplica.dropped, targetsReplica.log::toString);
        source.start();
        hood.pass(3000);
    }

    @Test
    void aSuccessorOfTheTargetKeepsTheSlotsIfTheSourceHasEndedItsGrantUnheard() {
        sourcesReplica.stop();
        assertEquals("OK", claim(target, source));
        hood.pass(1000);
        targetsReplica.stop();
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));
        electWithoutTheSource();
        assertEquals(HandOvers.NONE, targetsReplica.view.handOvers());
        assertTrue(targetsReplica.view.isMine(15));
        isEverywhere(targetsReplica);
    }

    /** The source has got the answer of the target, and ends its grant only after the election. */
    @Test
    void aSuccessorOfTheTargetKeepsTheSlotsIfTheGrantThatItHasHeardEnds() {
        assertEquals("OK", claim(target, source));
        hood.pass(1000);
        targetsReplica.stop();
        target.stop();
        restartTargetsShardAndElectItsReplica();
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));
        hood.pass(3000);
        assertEquals(List.of(), targetsReplica.dropped, targetsReplica.log::toString);
        assertEquals(HandOvers.NONE, targetsReplica.view.handOvers());
        isEverywhere(targetsReplica);
    }

    @Test
    void aSourceThatHasEndedItsGrantWithoutHearingTheClaimDoesNotAskAgain() {
        sourcesReplica.stop();
        hood.isolate(source);
        assertEquals("OK", claim(target, source));
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));
        assertEquals(SLOTS, source.view.handOvers().frozen());
        assertEquals(SLOTS, source.view.handOvers().kept());
        source.stop();
        targetsReplica.stop();
        target.stop();
        restartTargetsShardAndElectItsReplica();
        source.start();
        hood.pass(3000);
        assertEquals(List.of(), targetsReplica.dropped, targetsReplica.log::toString);
        assertEquals(HandOvers.NONE, targetsReplica.view.handOvers());
        assertEquals(HandOvers.NONE, source.view.handOvers());
        isEverywhere(targetsReplica);
    }

    @Test
    void theSlotsStayWithTheTargetsShardIfBothShardsFailJustAfterTheMove() {
        assertEquals("OK", claim(target, source));
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));
        source.stop();
        hood.pass(300);
        sourcesReplica.paused = true;
        targetsReplica.stop();
        target.stop();
        restartTargetsShardAndElectItsReplica();
        sourcesReplica.paused = false;
        awaitElection(sourcesReplica, 0);
        settleGrants(sourcesReplica, targetsReplica);
        assertEquals(List.of(), targetsReplica.dropped, targetsReplica.log::toString);
        isEverywhere(targetsReplica);
    }

    @Test
    void aClaimThatHasWaitedLeavesOutASlotThatWasLostMeanwhile() {
        assertEquals("OK", claim(target, source));
        List.of(sourcesReplica, source, fourth).forEach(Machine::stop);
        restartWith(
                target,
                new OpenHandOver(Stage.CLAIM, "cd".repeat(20), SlotSet.of(5000), source.id(), epoch),
                new OpenHandOver(Stage.CLAIM, JOB, SLOTS, source.id(), epoch));
        assertEquals("OK", third.ask(new OperatorRequest.SetSlotNode(15, third.id().hex(), false)));
        hood.pass(800);
        assertEquals(third.id(), target.view.owner(15).id());
        assertTrue(target.view.handOvers().frozen().contains(5000));
        source.start();
        fourth.start();
        hood.pass(3000);
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(JOB)));
        assertEquals(List.of(15), target.dropped);
        assertEquals(HandOvers.NONE, target.view.handOvers());
        assertTrue(target.view.isMine(10));
        isEverywhere(third);
    }

    /** The source's replica has seen the claim. The target's replica was down then, and no voter has heard the claim. */
    @Test
    void theSuccessorOfTheSourceTakesBackWhatTheSuccessorOfTheTargetHasNotWon() {
        targetsReplica.stop();
        hood.pass(2000);
        hood.isolate(target, sourcesReplica);
        claim(target, source);
        hood.pass(300);
        assertEquals(target.id(), sourcesReplica.view.owner(15).id());
        target.stop();
        hood.heal();
        hood.separate(sourcesReplica, source, third, fourth, targetsReplica);
        targetsReplica.start();
        awaitElection(targetsReplica, 0);
        source.stop();
        hood.heal();
        awaitElection(sourcesReplica, 0);
        assertEquals(List.of(), sourcesReplica.dropped, "the data is nowhere else");
        settleGrants(sourcesReplica, targetsReplica);
        assertEquals(HandOvers.NONE, sourcesReplica.view.handOvers());
        isEverywhere(sourcesReplica);
    }

    @Test
    void theSuccessorsOfBothSidesCompleteTheMoveWithoutTheirPredecessors() {
        assertEquals("OK", claim(target, source));
        source.stop();
        awaitElection(sourcesReplica, 0);
        target.stop();
        awaitElection(targetsReplica, 0);
        assertEquals(HandOvers.NONE, targetsReplica.view.handOvers());
        settleGrants(sourcesReplica, targetsReplica);
        assertEquals(HandOvers.NONE, sourcesReplica.view.handOvers());
        isEverywhere(targetsReplica);
    }

    /** One voter has missed the end of a grant, whose epoch is greater than that of the open one. */
    @Test
    void theSuccessorOfTheSourceInheritsAnOpenGrantBesideOneThatIsOver() {
        settleGrants(source, target);
        Move over = grant("cd", SlotSet.range(20, 29), source, third);
        fourth.stop();
        settleGrants(source, third);
        Move open = grant("ef", SlotSet.range(30, 39), source, target);
        assertTrue(over.epoch() > open.epoch());
        assertEquals("OK", open.claimAt(target));
        source.stop();
        fourth.start();
        awaitElection(sourcesReplica, 0);
        assertEquals(over.slots().plus(open.slots()), sourcesReplica.view.handOvers().kept());
        assertFalse(sourcesReplica.dropped.contains(35));

        sourcesReplica.stop();
        sourcesReplica.start();
        hood.pass(3000);
        settleGrants(sourcesReplica, third, target);
        settleGrants(sourcesReplica, third, target);
        assertEquals(HandOvers.NONE, sourcesReplica.view.handOvers());
        assertTrue(sourcesReplica.dropped.contains(35));
    }

    @Test
    void aWaitingGrantIsOverIfOnlySomeOfItsSlotsAreHere() {
        settleGrants(source, target);
        Move open = grant("cd", SlotSet.of(20), source, third);
        restartWith(source, new OpenHandOver(Stage.GRANT, open.job(), open.slots(), third.id(), open.epoch()),
                new OpenHandOver(Stage.GRANT, JOB, SlotSet.range(19, 21), target.id(), epoch));
        hood.pass(3000);
        settleGrants(source, third);
        assertEquals(HandOvers.NONE, source.view.handOvers());
    }

    /** A successor of the source may inherit a grant that is long over. Both sides then wait for each other's answer. */
    @Test
    void aGrantThatIsOverDoesNotHoldUpTheAnswerToALaterOne() {
        settleGrants(source, target);
        Move back = grant("cd", SLOTS, target, source);
        restartWith(source, new OpenHandOver(Stage.GRANT, JOB, SLOTS, target.id(), epoch));
        hood.pass(3000);
        assertTrue(back.claimAt(source).startsWith(HandOvers.NO_CLAIM), source.answer::toString);
    }

    @Test
    void aReplicaThatWasDownLearnsOfTheFirstSlotsOfItsFailedPrimary() {
        settleGrants(source, target);
        Machine empty = member();
        Machine replica = replica(empty);
        replica.stop();
        hood.pass(2000);
        grant("cd", SLOTS, target, empty);
        settleGrants(target, empty);
        empty.stop();
        replica.start();
        awaitElection(replica, 0);
        isEverywhere(replica);
    }

    /** The source may still take the slots back, and its replica has the second copy of their keys. */
    @Test
    void theReplicaOfASourceThatGivesAwayAllItsSlotsStaysUntilTheEnd() {
        settleGrants(source, target);
        Move all = grant("cd", SlotSet.ALL.filter(source.view::isMine), source, third);
        hood.isolate(third, sourcesReplica);
        all.claimAt(third);
        hood.pass(300);
        assertEquals(source.id(), sourcesReplica.view.myself().primary());
        hood.heal();
        hood.pass(3000);
        settleGrants(source, third);
        assertEquals(third.id(), sourcesReplica.view.myself().primary());
    }
}
