package io.granary.gossip.ownership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.OperatorRequest;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A node of the source's shard has missed a part of a move key by key. */
final class SourceShardTest {

    private static final int SLOT = 10;

    private final Neighbourhood hood = new Neighbourhood();
    private final List<Machine> primaries = hood.cluster(3);
    private final Machine source = primaries.get(0);
    private final Machine target = primaries.get(1);

    private static String tellMigrating(Machine replica, Machine to) {
        return replica.ask(new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotMigrating(SLOT, to.id().hex())));
    }

    @Test
    void aReplicaStoresAMoveToANodeThatItDoesNotKnowYet() {
        Machine replica = hood.replicaOf(source);
        Machine stranger = hood.machine();
        assertEquals("OK", tellMigrating(replica, stranger));
        replica.stop();
        replica.start();
        assertEquals(Set.of(SLOT), replica.view.migrating().keySet());

        hood.separate(replica, stranger);
        hood.meet(stranger, source);
        hood.pass(3000);
        assertEquals(stranger.port, replica.view.migratingTo(SLOT).knownPort());
    }

    @Test
    void aReplicaConfirmsNoMoveWhileItsDiskIsFull() {
        Machine replica = hood.replicaOf(source);
        replica.diskFull = true;
        assertTrue(tellMigrating(replica, target).startsWith("ERR error saving"));
        assertTrue(tellMigrating(replica, target).startsWith("ERR error saving"));
        replica.diskFull = false;
        hood.pass(2000);
        assertEquals("OK", tellMigrating(replica, target));
    }

    @Test
    void aReplicaEndsAMoveToANodeThatIsNoLongerAPrimary() {
        Machine replica = hood.replicaOf(source);
        Machine former = hood.replicaOf(target);
        tellMigrating(replica, former);
        replica.ask(new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotNode(SLOT, former.id().hex(), false)));
        assertNull(replica.view.migratingTo(SLOT));
    }

    @Test
    void aSourceWhoseClosedSlotsHaveLeftWithoutItFollowsTheTarget() {
        assertEquals("OK", source.ask(new OperatorRequest.SetSlotMigrating(SLOT, target.id().hex())));
        source.stop();
        assertEquals("OK", target.ask(new OperatorRequest.DelSlots(Neighbourhood.share(0, 3))));
        assertEquals("OK", target.ask(new OperatorRequest.AddSlots(Neighbourhood.share(0, 3))));
        target.ask(new OperatorRequest.BumpEpoch());
        hood.pass(1000);
        source.start();
        hood.pass(3000);
        assertEquals(target.id(), source.view.myself().primary());
    }
}
