package io.granary.gossip.ownership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An operator moves a slot with CLUSTER SETSLOT, and its source fails at the end of the move. There are five primaries, one of them
 * with a replica.
 */
final class UnconfirmedClaimsTest {

    private static final int SLOT = 10;

    private final Neighbourhood hood = new Neighbourhood();
    private Machine source;
    private Machine target;
    private Machine replica;
    private Machine third;

    @BeforeEach
    void formACluster() {
        List<Machine> machines = hood.cluster(5);
        source = machines.get(0);
        target = machines.get(1);
        third = machines.get(2);
        replica = hood.replicaOf(source);
        open();
    }

    private void open() {
        OperatorRequest.SetSlot migrating = new OperatorRequest.SetSlotMigrating(SLOT, target.id().hex());
        assertEquals("OK", target.ask(new OperatorRequest.SetSlotImporting(SLOT, source.id().hex())));
        replica.ask(new OperatorRequest.FromPrimary(migrating));
        assertEquals("OK", source.ask(migrating));
    }

    private String close(Machine machine) {
        return machine.ask(new OperatorRequest.SetSlotNode(SLOT, target.id().hex(), false));
    }

    private Machine ownerSeenBy(Machine machine) {
        NodeId owner = machine.view.owner(SLOT).id();
        return hood.machines.stream().filter(each -> each.id().equals(owner)).findFirst().orElseThrow();
    }

    private void elect() {
        source.stop();
        for (int i = 0; i < 50 && replica.view.myself().is(NodeFlag.REPLICA); i++) {
            replica.give(new Input.Replicated(new ReplicationStatus(100, 0, true, true)));
            hood.pass(100);
        }
        assertTrue(replica.view.myself().isPrimary(), replica.log::toString);
    }

    /** The source's replica wins an election before any other node has received the target's claim. */
    @Test
    @Tag("system")
    void aSlotThatTheSourcesSuccessorTakesBackIsOpenAgainAndKeepsItsKeys() {
        hood.isolate(target);
        close(target);
        assertEquals(target, ownerSeenBy(target));
        elect();
        hood.heal();
        hood.pass(3000);
        for (Machine each : List.of(target, replica, third)) {
            assertEquals(replica, ownerSeenBy(each));
        }
        assertEquals(List.of(), target.dropped, "all keys are here");
        assertEquals(replica.id(), target.view.importingFrom(SLOT).id());
        assertEquals(target.id(), replica.view.migratingTo(SLOT).id());

        assertEquals("OK", close(target));
        assertEquals("OK", close(replica));
        hood.pass(1000);
        assertEquals(target, ownerSeenBy(third));
        assertTrue(target.view.settled() && replica.view.settled());
    }

    /** The target's process ends before any other node has received its claim. */
    @Test
    @Tag("system")
    void aSlotThatHasJustComeKeepsItsKeysOverARestart() {
        hood.isolate(target);
        close(target);
        target.stop();
        target.start();
        elect();
        hood.heal();
        hood.pass(3000);
        assertEquals(replica, ownerSeenBy(target));
        assertEquals(List.of(), target.dropped, "all keys are here");
        assertEquals(replica.id(), target.view.importingFrom(SLOT).id());
        assertEquals(target.id(), replica.view.migratingTo(SLOT).id());
    }

    /** The source's successor claims all slots at once, in an epoch that differs from the target's. */
    @Test
    @Tag("system")
    void aSlotThatIsTakenBackAmongManyOthersKeepsItsKeys() {
        hood.isolate(target);
        close(target);
        third.ask(new OperatorRequest.BumpEpoch());
        hood.pass(1000);
        elect();
        hood.heal();
        hood.pass(3000);
        assertTrue(replica.view.myself().configEpoch() > target.view.myself().configEpoch());
        assertEquals(replica, ownerSeenBy(target));
        assertEquals(List.of(), target.dropped, "all keys are here");
        assertEquals(replica.id(), target.view.importingFrom(SLOT).id());
    }

    /** Otherwise the replica would delete the keys if it replaced the target. */
    @Test
    @Tag("system")
    void aReplicaOfTheTargetReopensTheSlotAfterALongPartition() {
        Machine listener = hood.replicaOf(target);
        hood.isolate(target, listener);
        listener.ask(new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotImporting(SLOT, source.id().hex())));
        listener.ask(new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotNode(SLOT, target.id().hex(), false)));
        close(target);
        elect();
        hood.pass(3 * Neighbourhood.NODE_TIMEOUT_MS);
        hood.heal();
        hood.pass(3000);
        assertEquals(replica, ownerSeenBy(listener));
        assertEquals(replica.id(), listener.view.importingFrom(SLOT).id());
    }

    /** The source would give the slot up, and no node would claim it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("system")
    void aReplicaPassesNoClaimOnThatItsPrimaryHasOnlyAnnounced(boolean restart) {
        Machine listener = hood.replicaOf(target);
        target.paused = true;
        listener.ask(new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotImporting(SLOT, source.id().hex())));
        listener.ask(new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotNode(SLOT, target.id().hex(), false)));
        if (restart) {
            listener.stop();
            listener.start();
        }
        hood.pass(700);
        target.paused = false;
        hood.pass(3000);
        hood.machines.forEach(each -> assertEquals(source, ownerSeenBy(each)));
        assertEquals(source.id(), listener.view.importingFrom(SLOT).id());
    }

    /** The claim has reached only the target's replica, and not the target's disk. */
    @Test
    @Tag("system")
    void aClaimThatTheTargetTakesUpAgainKeepsItsKeys() {
        Machine listener = hood.replicaOf(target);
        hood.isolate(target, listener);
        byte[] file = target.disk;
        close(target);
        hood.pass(300);
        target.disk = file;
        for (Machine each : List.of(target, listener)) {
            each.stop();
            each.settings = Fixtures.withReplicas(each.settings, Fixtures.replicas(0, true, 1, false, 10_000, true, ""));
        }
        listener.start();
        target.start();
        hood.pass(1000);
        assertEquals(target, ownerSeenBy(target));
        third.ask(new OperatorRequest.BumpEpoch());
        elect();
        hood.heal();
        hood.pass(3000);
        assertEquals(replica, ownerSeenBy(target));
        assertEquals(List.of(), target.dropped, "all keys are here");
        assertEquals(replica.id(), target.view.importingFrom(SLOT).id());
    }

    @Test
    void aSlotThatAMajorityKnowsOfStaysWhenTheSourceDies() {
        close(target);
        hood.pass(300);
        elect();
        hood.pass(1000);
        assertEquals(target, ownerSeenBy(replica));
        assertFalse(target.logged("not known"));
    }

    @Test
    void aSlotThatIsMovedBackAtOnceIsNotImportedAgain() {
        close(target);
        close(source);
        target.ask(new OperatorRequest.SetSlotMigrating(SLOT, source.id().hex()));
        source.ask(new OperatorRequest.SetSlotImporting(SLOT, target.id().hex()));
        source.ask(new OperatorRequest.SetSlotNode(SLOT, source.id().hex(), false));
        hood.pass(1000);
        assertEquals(source, ownerSeenBy(target));
        assertNull(target.view.importingFrom(SLOT));
        assertEquals(List.of(), target.dropped, "the keys of a migrating slot leave only by MIGRATE");
    }

    /** The source has not received the target's claim, and takes a new epoch meanwhile. */
    @Test
    @Tag("system")
    void aSourceWithANewerEpochGetsTheSlotBackWithoutItsKeys() {
        hood.isolate(target);
        close(target);
        source.ask(new OperatorRequest.BumpEpoch());
        third.ask(new OperatorRequest.BumpEpoch());
        source.ask(new OperatorRequest.BumpEpoch());
        hood.heal();
        hood.pass(3000);
        assertEquals(source, ownerSeenBy(target));
        assertEquals(source.id(), target.view.importingFrom(SLOT).id());
        assertEquals(List.of(), target.dropped);
    }
}
