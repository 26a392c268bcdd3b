package io.granary.gossip.ownership;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.Input;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A slot migrates key by key between two of five primaries. The target has a replica. */
@Tag("system")
final class ReclaimsTest {

    private static final int SLOT = 10;
    private static final int SETTLE_MS = 6000;

    private final Neighbourhood hood = new Neighbourhood();
    private final List<Machine> primaries = hood.cluster(5);
    private final Machine source = primaries.get(0);
    private final Machine third = primaries.get(1);
    private final Machine target = primaries.get(4);
    private final Machine heir = hood.replicaOf(target);

    private void open(Machine from, Machine to) {
        assertEquals("OK", tell(to, new OperatorRequest.SetSlotImporting(SLOT, from.id().hex())));
        assertEquals("OK", tell(from, new OperatorRequest.SetSlotMigrating(SLOT, to.id().hex())));
    }

    private String tell(Machine primary, OperatorRequest.SetSlot request) {
        hood.machines.stream().filter(each -> primary.id().equals(each.view.myself().primary()))
                .forEach(replica -> replica.ask(new OperatorRequest.FromPrimary(request)));
        return primary.ask(request);
    }

    /** The replicas of the target miss the request. */
    private void close(Machine from, Machine to) {
        OperatorRequest.SetSlot request = new OperatorRequest.SetSlotNode(SLOT, to.id().hex(), false);
        assertEquals("OK", to.ask(request));
        assertEquals("OK", tell(from, request));
    }

    private void elect(Machine replica) {
        for (int i = 0; i < 80 && !replica.view.myself().isPrimary(); i++) {
            replica.give(new Input.Replicated(new ReplicationStatus(100, 0, true, true)));
            hood.pass(100);
        }
        assertTrue(replica.view.myself().isPrimary(), replica.log::toString);
    }

    /** Lets time pass. Each primary tries to reclaim its open slots, as a node does. */
    private void settle() {
        for (int ms = 0; ms < SETTLE_MS; ms += 500) {
            hood.pass(500);
            for (Machine each : hood.machines) {
                NodeView holder = each.view.migratingTo(SLOT);
                if (each.up && holder != null) {
                    each.ask(new OperatorRequest.Reclaim(SLOT, holder.id().hex()));
                }
            }
        }
    }

    private void yieldInAMinority(Machine... minority) {
        open(source, target);
        hood.isolate(minority);
        close(source, target);
        elect(heir);
    }

    private void assertOwner(Machine owner) {
        for (Machine each : hood.machines) {
            NodeView seen = each.view.owner(SLOT);
            assertTrue(!each.up || (seen != null && seen.id().equals(owner.id())), () -> each.port + " sees " + seen);
        }
    }

    private void assertOpenAgain(Machine owner, Machine holder) {
        settle();
        assertOwner(owner);
        assertEquals(holder.id(), requireNonNull(owner.view.migratingTo(SLOT)).id());
        assertEquals(owner.id(), requireNonNull(holder.view.importingFrom(SLOT)).id());
        assertEquals(List.of(), holder.dropped);
    }

    @Test
    void aSourceReclaimsTheSlotOfATargetThatHasSteppedDown() {
        yieldInAMinority(source, target);
        hood.heal();
        assertOpenAgain(source, heir);
    }

    @Test
    void aSourceReclaimsTheSlotOfAReplacedTargetThatStaysDown() {
        yieldInAMinority(source, target);
        target.stop();
        hood.heal();
        assertOpenAgain(source, heir);
        target.start();
        assertOpenAgain(source, heir);
    }

    @Test
    void aSourceReclaimsTheSlotAfterARestart() {
        yieldInAMinority(source, target);
        source.stop();
        hood.heal();
        hood.pass(500);
        source.start();
        assertOpenAgain(source, heir);
    }

    @Test
    void theSuccessorOfASourceReclaimsTheSlot() {
        Machine successor = hood.replicaOf(source);
        yieldInAMinority(source, successor, target);
        source.stop();
        hood.heal();
        elect(successor);
        assertOpenAgain(successor, heir);
    }

    @Test
    void aSourceReclaimsTheSlotIfAStaleClaimArrivesAfterTheFailover() {
        open(source, target);
        hood.isolate(target);
        target.ask(new OperatorRequest.SetSlotNode(SLOT, target.id().hex(), false));
        elect(heir);
        hood.heal();
        assertOpenAgain(source, heir);
    }

    @Test
    void aSourceReclaimsASlotThatItsTargetNeverClaims() {
        open(source, target);
        source.ask(new OperatorRequest.SetSlotNode(SLOT, target.id().hex(), false));
        assertOpenAgain(source, target);
    }

    @Test
    void theSuccessorOfATargetClaimsTheSlotIfTheSourceHasJoinedItsShard() {
        Machine small = hood.machine();
        hood.meet(small, source);
        hood.pass(1000);
        open(source, small);
        close(source, small);
        target.ask(new OperatorRequest.BumpEpoch());
        settle();
        open(small, target);
        hood.isolate(small, target);
        close(small, target);
        assertEquals(target.id(), small.view.myself().primary());
        elect(heir);
        hood.heal();
        settle();
        assertOwner(heir);
        assertTrue(heir.view.settled());
        assertEquals(List.of(), heir.dropped);
    }

    @Test
    void aSlotStaysUnassignedAfterDelslotsAtTheTargetAndItsFailover() {
        open(source, target);
        close(source, target);
        assertEquals("OK", target.ask(new OperatorRequest.DelSlots(new int[] {SLOT})));
        hood.pass(1000);
        target.stop();
        elect(heir);
        settle();
        assertFalse(source.view.isMine(SLOT));
        assertNull(source.view.migratingTo(SLOT));
    }

    @Test
    void aSlotStaysUnassignedAfterDelslotsAtTheSource() {
        yieldInAMinority(source, target);
        assertEquals("OK", source.ask(new OperatorRequest.DelSlots(new int[] {SLOT})));
        hood.heal();
        settle();
        assertFalse(source.view.isMine(SLOT));
    }

    /** The source cannot tell this from a target that has never received SETSLOT NODE. */
    @Test
    void aSlotIsReopenedWithItsKeysIfTheTargetDeletesItBeforeTheSourceHasSeenItsClaim() {
        open(source, target);
        hood.separate(source, target);
        close(source, target);
        assertEquals("OK", target.ask(new OperatorRequest.DelSlots(new int[] {SLOT})));
        hood.heal();
        assertReopenedWithoutLoss(source, target);
    }

    /** As in Redis, DELSLOTS is not replicated. */
    @Test
    void theSuccessorOfASourceReopensASlotThatOnlyItsPredecessorHasDeleted() {
        Machine successor = hood.replicaOf(source);
        yieldInAMinority(source, successor, target);
        assertEquals("OK", source.ask(new OperatorRequest.DelSlots(new int[] {SLOT})));
        source.stop();
        hood.heal();
        elect(successor);
        assertReopenedWithoutLoss(successor, heir);
    }

    private void assertReopenedWithoutLoss(Machine owner, Machine holder) {
        settle();
        assertTrue(owner.view.isMine(SLOT));
        assertEquals(holder.id(), requireNonNull(owner.view.migratingTo(SLOT)).id());
        assertEquals(List.of(), holder.dropped);
    }

    /** The successor of the target does not claim the slot, for a good reason. The new owner would delete its keys. */
    @Test
    void aSourceThatHasMissedTheNextMigrationReclaimsNothing() {
        open(source, target);
        close(source, target);
        hood.pass(200);
        hood.isolate(source);
        open(target, third);
        close(target, third);
        hood.pass(3000);
        target.stop();
        elect(heir);
        hood.heal();
        hood.separate(source, third);
        settle();
        hood.heal();
        settle();
        assertOwner(third);
        assertEquals(List.of(), third.dropped);
    }

    /** The slot may have moved on to that primary. */
    @Test
    void aSourceWaitsForAPrimaryWithoutSlotsUntilItHasFailed() {
        Machine added = hood.machine();
        hood.meet(added, source);
        hood.pass(3000);
        yieldInAMinority(source, target);
        hood.heal();
        hood.separate(source, added);
        settle();
        assertFalse(source.view.isMine(SLOT));

        added.stop();
        assertOpenAgain(source, heir);
    }

    @Test
    void aSourceForgetsTheSlotOnceItsTargetHasBeenHealthyForAWhile() {
        open(source, target);
        close(source, target);
        assertTrue(new String(source.disk, StandardCharsets.ISO_8859_1).contains(" arrivals "));
        settle();
        assertFalse(new String(source.disk, StandardCharsets.ISO_8859_1).contains(" arrivals "));
        assertOwner(target);
    }
}
