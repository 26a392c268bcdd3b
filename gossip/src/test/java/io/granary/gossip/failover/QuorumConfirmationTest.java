package io.granary.gossip.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When the answers of the voters confirm a decision of a primary. Here the decision is an in-sync record. */
final class QuorumConfirmationTest {

    private static final long EPOCH = 50;

    private final Subject primary = Subject.fresh();
    private final List<Peer> voters = new ArrayList<>();
    private long sequence;

    @Test
    void oneAnswerOfAMajorityIsEnoughInASmallCluster() {
        start(2);
        propose();
        assertThat(isStored()).isFalse();

        confirm(0);
        assertThat(isStored()).isTrue();
    }

    /** The first voter may have been replaced before the second one has answered. */
    @Test
    void theSameMajorityOfFiveHasToAnswerTwice() {
        start(4);
        propose();

        confirm(0, 1);
        confirm(1, 2);
        assertThat(isStored()).isFalse();

        confirm(1, 2);
        assertThat(isStored()).isTrue();
    }

    /** In a large cluster, the fastest majority is hardly ever the same twice in a row. */
    @Test
    void theTwoAnswersOfAVoterNeedNotFollowEachOther() {
        start(4);
        propose();

        confirm(0, 1);
        confirm(2, 3);
        confirm(0, 3);
        assertThat(isStored()).isTrue();
    }

    /** Here the subject is a voter. A crash after an earlier answer would let it vote for the excluded replica. */
    @Test
    void aVoterConfirmsAnEpochOnlyWhenItIsOnDisk() {
        start(2);
        primary.pass(600);
        primary.savesAtOnce = false;
        primary.outputs.clear();
        Peer asker = voters.getFirst();
        asker.configEpoch = EPOCH + 1;
        asker.currentEpoch = EPOCH + 1;
        asker.stamp = Fixtures.stamp(1, ++sequence, 0, 0, false, false, true);

        asker.ping();
        assertThat(primary.sent(BusMessage.Heartbeat.class)).noneMatch(pong -> pong.header().requireStamp().confirmation());

        Output.Save save = primary.lastSave();
        assertThat(save.synced()).isTrue();
        assertThat(save.text()).containsPattern(asker.id.hex() + " .* " + asker.configEpoch + " connected");
        primary.give(new Input.Saved(save.generation()));
        assertThat(primary.sent(BusMessage.Heartbeat.class)).anyMatch(pong -> pong.header().requireStamp().confirmation());
    }

    private void start(int others) {
        primary.ask(new OperatorRequest.SetConfigEpoch(EPOCH));
        primary.ask(new OperatorRequest.AddSlots(new int[] {0}));
        IntStream.rangeClosed(1, others).forEach(this::addVoter);
    }

    private void addVoter(int slot) {
        Peer voter = new Peer(primary, slot);
        voter.slots = SlotSet.of(IntStream.of(slot));
        voter.configEpoch = slot;
        voter.currentEpoch = EPOCH;
        voter.messageFlags = BusHeader.KEEPS_RECORDS;
        voter.stamp = Fixtures.stamp(1, ++sequence);
        voter.ping();
        voters.add(voter);
    }

    private void propose() {
        primary.give(new Input.Reconfigured(Fixtures.onPort(7000, 1000,
                Fixtures.replicas(10, false, 1, true, 10_000, true, ""))));
        primary.outputs.clear();
        primary.give(new Input.Replicated(new ReplicationStatus(1, 0, true, true)));
        Set<NodeId> alone = Set.of(primary.gossip.myself());
        primary.give(new Input.Proposed(new InSyncRecord(primary.view.myself().shard(), 0, 1, alone, alone, LogPosition.NONE)));
    }

    private boolean isStored() {
        return primary.outputs.stream()
                .anyMatch(output -> output instanceof Output.InSyncChanged(InSyncState state) && state.mandate().stored() != null);
    }

    /** Some voters answer the last question. */
    private void confirm(int... indexes) {
        long question = primary.sent(BusMessage.Heartbeat.class).stream().map(ping -> ping.header().requireStamp())
                .filter(BusHeader.Stamp::confirmation).toList().getLast().sequence();
        for (int index : indexes) {
            Peer voter = voters.get(index);
            voter.stamp = Fixtures.stamp(1, ++sequence, question, 0, false, false, true);
            voter.pong();
        }
    }
}
