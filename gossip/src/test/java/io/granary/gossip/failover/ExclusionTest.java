package io.granary.gossip.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.gossip.state.KnownOwners;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When a primary may take the voters' answers as their consent to an exclusion. It already has an epoch without the silent replica. */
final class ExclusionTest {

    private static final long EPOCH = 50;
    private static final Output CONFIRMED = new Output.EpochConfirmed(EPOCH);

    private final Subject primary = Subject.fresh();
    private final List<Peer> voters = new ArrayList<>();
    private long sequence;

    @Test
    void oneAnswerOfAMajorityIsEnoughInASmallCluster() {
        start(2);
        wantExclusion();
        assertThat(primary.outputs).doesNotContain(CONFIRMED);

        confirm(0);
        assertThat(primary.outputs).contains(CONFIRMED);
    }

    /** The first voter may have been replaced before the second one has answered. */
    @Test
    void theSameMajorityOfFiveHasToAnswerTwice() {
        start(4);
        wantExclusion();

        confirm(0, 1);
        confirm(1, 2);
        assertThat(primary.outputs).doesNotContain(CONFIRMED);

        confirm(1, 2);
        assertThat(primary.outputs).contains(CONFIRMED);
    }

    /** In a large cluster, the fastest majority is hardly ever the same twice in a row. */
    @Test
    void theTwoAnswersOfAVoterNeedNotFollowEachOther() {
        start(4);
        wantExclusion();

        confirm(0, 1);
        confirm(2, 3);
        confirm(0, 3);
        assertThat(primary.outputs).contains(CONFIRMED);
    }

    @Test
    void aNodeOfAnEarlierReleasePreventsTheExclusionUntilItIsUpgraded() {
        start(2);
        Peer old = voters.get(1);
        speak(old, 0);
        wantExclusion();
        assertThat(primary.sent(BusMessage.Heartbeat.class)).noneMatch(ping -> ping.header().requireStamp().sure());
        assertThat(primary.gossip.hindrances().exclusion()).contains(old.id.hex(), "an earlier release");

        speak(old, BusHeader.TELLS_ALL_OWNERS);
        primary.pass(100);
        confirm(0);
        assertThat(primary.outputs).contains(CONFIRMED);
        assertThat(primary.gossip.hindrances().exclusion()).isEmpty();
    }

    @Test
    void aLargeClusterWhoseVotersDoNotCompareOwnersExcludesNoReplica() {
        start(2);
        for (int slot = 3; slot <= KnownOwners.ALL_TOLD_MOST; slot++) {
            addVoter(slot);
        }
        wantExclusion();

        assertThat(primary.sent(BusMessage.Heartbeat.class)).noneMatch(ping -> ping.header().requireStamp().sure());
        assertThat(primary.gossip.hindrances().exclusion()).contains("an earlier release");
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
        asker.stamp = new BusHeader.Stamp(1, ++sequence, 0, 0, false, false, true);

        asker.ping();
        assertThat(primary.sent(BusMessage.Heartbeat.class)).noneMatch(pong -> pong.header().requireStamp().sure());

        Output.Save save = primary.lastSave();
        assertThat(save.synced()).isTrue();
        assertThat(save.text()).containsPattern(asker.id.hex() + " .* " + asker.configEpoch + " connected");
        primary.give(new Input.Saved(save.generation()));
        assertThat(primary.sent(BusMessage.Heartbeat.class)).anyMatch(pong -> pong.header().requireStamp().sure());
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
        speak(voter, BusHeader.TELLS_ALL_OWNERS);
        voters.add(voter);
    }

    private void speak(Peer peer, int messageFlags) {
        peer.messageFlags = messageFlags;
        peer.stamp = new BusHeader.Stamp(1, ++sequence);
        peer.ping();
    }

    private void wantExclusion() {
        primary.outputs.clear();
        primary.give(new Input.Replicated(new ReplicationStatus(1, ReplicationStatus.NO_EPOCH, 0, true, true, null, EPOCH - 1)));
        primary.pass(100);
    }

    /** Some voters answer the last question. */
    private void confirm(int... indexes) {
        long question = primary.sent(BusMessage.Heartbeat.class).stream().map(ping -> ping.header().requireStamp())
                .filter(BusHeader.Stamp::sure).toList().getLast().sequence();
        for (int index : indexes) {
            Peer voter = voters.get(index);
            voter.stamp = new BusHeader.Stamp(1, ++sequence, question, 0, false, false, true);
            voter.pong();
        }
    }
}
