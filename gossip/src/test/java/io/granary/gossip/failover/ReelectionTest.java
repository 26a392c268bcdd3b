package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.Input;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReelectionTest {

    private final Neighbourhood hood = new Neighbourhood();

    /** The voters await the reply of a dead node of the shard. The primary has joined later, and does not know that node's shard. */
    @Test
    void aPrimaryIsReelectedIfOnlyTheVotersStillContestIt() {
        List<Machine> primaries = hood.cluster(3);
        Machine voter = primaries.get(1);
        Machine otherVoter = primaries.get(2);
        Machine replica = hood.replicaOf(primaries.getFirst());
        primaries.getFirst().stop();
        promote(replica);
        Machine primary = hood.replicaOf(replica);
        promote(primary);

        hood.separate(primary, voter, otherVoter, replica);
        hood.separate(replica, otherVoter);
        long epoch = voter.view.currentEpoch() + 1;
        force(replica);
        hood.pass(500);
        assertTrue(voter.logged("granted to " + replica.id() + " for epoch " + epoch), voter.log::toString);
        replica.stop();
        hood.heal();
        replica.start();
        hood.separate(primary, otherVoter);
        hood.pass(5000);
        assertTrue(primary.logged("starting a re-election"), primary.log::toString);
        assertTrue(primary.view.myself().configEpoch() < epoch, "its own vote does not count, because it may have been replaced");

        hood.heal();
        hood.pass(5000);

        assertTrue(primary.view.myself().isPrimary());
        assertTrue(primary.view.myself().configEpoch() > epoch, primary.log::toString);
    }

    private void promote(Machine replica) {
        force(replica);
        hood.pass(3000);
        assertTrue(replica.view.myself().isPrimary(), replica.log::toString);
    }

    private static void force(Machine replica) {
        replica.give(new Input.Replicated(new ReplicationStatus(100, 0, true, true)));
        assertEquals("OK", replica.ask(new OperatorRequest.Failover(FailoverKind.FORCE)));
    }
}
