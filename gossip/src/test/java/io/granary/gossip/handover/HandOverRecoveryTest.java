package io.granary.gossip.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.HandOvers;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver.Stage;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Hand-overs whose source or target is replaced between the grant and the answer. There are four primaries, and the first two have a
 * replica each.
 */
final class HandOverRecoveryTest {

    private static final String JOB = "ab".repeat(20);
    private static final SlotSet SLOTS = SlotSet.range(10, 19);

    private final Neighbourhood hood = new Neighbourhood();
    private Machine source;
    private Machine target;
    private Machine third;
    private Machine sourcesReplica;
    private Machine targetsReplica;
    private long epoch;

    @BeforeEach
    void grant() {
        List<Machine> machines = hood.cluster(4);
        source = machines.get(0);
        target = machines.get(1);
        third = machines.get(2);
        sourcesReplica = replica(source);
        targetsReplica = replica(target);
        epoch = Long.parseLong(target.ask(new OperatorRequest.PrepareClaim(JOB, SLOTS, source.id())));
        assertEquals("OK", source.ask(new OperatorRequest.GrantSlots(JOB, SLOTS, target.id(), epoch)));
    }

    private Machine replica(Machine primary) {
        Machine replica = hood.machine();
        hood.meet(replica, primary);
        hood.pass(1000);
        assertEquals("OK", replica.ask(new OperatorRequest.Replicate(primary.id().hex(), false)));
        replicate(replica, 0);
        hood.pass(1000);
        return replica;
    }

    private static void replicate(Machine replica, long silenceMs) {
        replica.give(new Input.Replicated(new ReplicationStatus(100, silenceMs, true, silenceMs < Long.MAX_VALUE)));
    }

    private String claim(Machine asked, Machine asking) {
        return asked.ask(new OperatorRequest.ClaimSlots(
                JOB, SLOTS, asking.id(), asking.view.myself().configEpoch(), epoch));
    }

    private void awaitElection(Machine replica, long silenceMs) {
        for (int i = 0; i < 100 && replica.view.myself().is(NodeFlag.REPLICA); i++) {
            replicate(replica, silenceMs);
            hood.pass(100);
        }
        assertTrue(replica.view.myself().isPrimary(), replica.log::toString);
        hood.pass(1000);
    }

    private void restartWithLess(Machine machine) {
        machine.start();
        machine.give(new Input.StartedBehind());
    }

    private void isEverywhere(Machine owner) {
        for (Machine machine : hood.machines) {
            if (machine.up) {
                assertEquals(owner.id(), machine.view.owner(15).id());
            }
        }
    }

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

    /** The source's replica has seen the target's claim. The target then gives the slots up, because it has lost the data. */
    @Test
    void theSuccessorOfTheSourceTakesBackWhatTheTargetGivesUp() {
        targetsReplica.stop();
        hood.pass(2000);
        hood.isolate(target, source, sourcesReplica);
        claim(target, source);
        hood.pass(300);
        assertEquals(target.id(), sourcesReplica.view.owner(15).id());
        target.stop();
        source.stop();
        hood.heal();
        restartWithLess(target);
        targetsReplica.start();
        targetsReplica.give(new Input.StartedBehind());
        targetsReplica.give(new Input.Replicated(new ReplicationStatus(0, Long.MAX_VALUE, false, false)));
        awaitElection(sourcesReplica, 0);
        assertEquals(JOB, sourcesReplica.view.handOvers().grants().getFirst().job());
        assertEquals(List.of(), sourcesReplica.dropped, "the data is nowhere else");
        assertTrue(claim(target, sourcesReplica).startsWith(HandOvers.NO_CLAIM), target.log::toString);
        sourcesReplica.ask(new OperatorRequest.RevokeGrant(JOB));
        hood.pass(2000);
        assertEquals("OK", sourcesReplica.answer.text());
        assertEquals(HandOvers.NONE, sourcesReplica.view.handOvers());
        isEverywhere(sourcesReplica);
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

    private void restartTargetsShardAndElectItsReplica() {
        hood.heal();
        restartWithLess(targetsReplica);
        replicate(targetsReplica, Long.MAX_VALUE);
        target.start();
        target.give(new Input.Replicated(new ReplicationStatus(50, 0, true, true)));
        target.give(new Input.StartedBehind());
        awaitElection(targetsReplica, Long.MAX_VALUE);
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

    @Test
    void aSuccessorOfTheTargetLeavesTheSlotsToASourceThatComesBackWithItsGrant() {
        sourcesReplica.stop();
        hood.pass(2000);
        claimBeforeTheTargetDies();
        targetsReplica.stop();
        electWithoutTheSource();
        assertTrue(claim(targetsReplica, source).startsWith(HandOvers.NO_CLAIM), targetsReplica.log::toString);
        source.ask(new OperatorRequest.RevokeGrant(JOB));
        hood.pass(3000);
        isEverywhere(source);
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

    /** Does what the driver of a source does with each grant in its view, if the successor of the target says no. */
    private void settleGrants(Machine holder) {
        for (HandOvers.Grant grant : holder.view.handOvers().grants()) {
            assertTrue(claim(targetsReplica, holder).startsWith(HandOvers.NO_CLAIM));
            holder.ask(new OperatorRequest.RevokeGrant(grant.job()));
        }
        hood.pass(3000);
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
        settleGrants(source);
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
        settleGrants(sourcesReplica);
        assertEquals(List.of(), targetsReplica.dropped, targetsReplica.log::toString);
        isEverywhere(targetsReplica);
    }

    /** Restarts a machine as if it had stored these claims. */
    private static void restartWith(Machine machine, OpenHandOver... claims) {
        machine.stop();
        NodesFile file = ((NodesFile.Loaded) NodesFile.load(machine.disk, null)).file();
        machine.disk = new NodesFile(
                file.nodes(), file.migrating(), file.importing(), file.currentEpoch(), file.lastVoteEpoch(), file.contested(),
                List.of(claims), file.abandoned(), file.grants(), file.arrivals(), file.newcomer())
                .text().getBytes(StandardCharsets.ISO_8859_1);
        machine.start();
    }

    @Test
    void aClaimThatHasWaitedLeavesOutASlotThatWasLostMeanwhile() {
        assertEquals("OK", claim(target, source));
        Machine fourth = hood.machines.get(3);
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
        assertEquals(List.of(15), target.dropped);
        assertEquals(HandOvers.NONE, target.view.handOvers());
        assertTrue(target.view.isMine(10));
        isEverywhere(third);
    }

    /** Release 0.1 has stored the claim with the epoch of the successor's first election, and the successor has won another one. */
    @Test
    void anInheritedClaimThatTheLastReleaseHasStoredIsNotDoubtful() {
        assertEquals("OK", claim(target, source));
        target.stop();
        awaitElection(targetsReplica, 0);
        long firstElection = targetsReplica.view.myself().configEpoch();
        third.ask(new OperatorRequest.BumpEpoch());
        hood.pass(1000);
        targetsReplica.ask(new OperatorRequest.BumpEpoch());
        hood.pass(1000);
        assertTrue(targetsReplica.view.myself().configEpoch() > firstElection);
        restartWith(targetsReplica, new OpenHandOver(Stage.CLAIM, JOB, SLOTS, source.id(), firstElection));
        hood.pass(3000);
        assertEquals("OK", claim(targetsReplica, source));
        isEverywhere(targetsReplica);
    }

    /** The source takes the slots back, while the successor of the target is down with its doubtful claim. */
    private void takeBackUnheard() {
        sourcesReplica.stop();
        hood.pass(2000);
        claimBeforeTheTargetDies();
        targetsReplica.stop();
        electWithoutTheSource();
        target.stop();
        targetsReplica.stop();
        assertEquals("OK", source.ask(new OperatorRequest.RevokeGrant(JOB)));
    }

    @Test
    void aSuccessorOfTheTargetLeavesTheSlotsToASourceThatHasTakenThemBack() {
        takeBackUnheard();
        targetsReplica.start();
        hood.pass(3000);
        assertEquals(HandOvers.NONE, targetsReplica.view.handOvers());
        isEverywhere(source);
    }

    @Test
    void aSuccessorOfTheTargetWaitsForAPrimaryThatMayHaveGotTheSlotsSince() {
        takeBackUnheard();
        String next = "cd".repeat(20);
        long nextEpoch = Long.parseLong(third.ask(new OperatorRequest.PrepareClaim(next, SLOTS, source.id())));
        assertEquals("OK", source.ask(new OperatorRequest.GrantSlots(next, SLOTS, third.id(), nextEpoch)));
        assertEquals("OK", third.ask(new OperatorRequest.ClaimSlots(next, SLOTS, source.id(), epoch + 1, nextEpoch)));
        assertEquals("OK", source.ask(new OperatorRequest.EndGrant(next)));
        third.stop();
        targetsReplica.start();
        hood.pass(3000);
        assertEquals(SLOTS, targetsReplica.view.handOvers().frozen());
        assertFalse(targetsReplica.sent.getLast().header().slots().intersects(SLOTS));
        third.start();
        hood.pass(3000);
        isEverywhere(third);
    }

    @Test
    void aSuccessorOfTheTargetThatHasNotTheDataLeavesTheSlotsToTheSource() {
        claimBeforeTheTargetDies();
        targetsReplica.stop();
        restartTargetsShardAndElectItsReplica();
        assertTrue(claim(targetsReplica, source).startsWith(HandOvers.NO_CLAIM));
        assertTrue(targetsReplica.logged("Slots 10-19 are left to " + source.id()), targetsReplica.log::toString);
        assertFalse(targetsReplica.view.isMine(15));
        assertEquals("OK", source.ask(new OperatorRequest.RevokeGrant(JOB)));
        isEverywhere(source);
        assertTrue(targetsReplica.view.isMine(5000));
    }
}
