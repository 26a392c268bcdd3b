package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Input;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Elections in a shard whose primary waits for a majority before it acknowledges writes. The subject is one of its replicas. */
final class CompletenessCheckTest {

    private static final long EPOCH = 7;
    private static final NodeId UNKNOWN = new NodeId("e".repeat(40));

    private final Subject subject = Subject.fresh();
    private final Peer primary = new Peer(subject, 'a');
    private final Peer second = new Peer(subject, 'b');
    private final Peer third = new Peer(subject, 'c');
    private final Peer sibling = new Peer(subject, 'd');
    private Set<NodeId> members = Set.of(primary.id, me(), sibling.id);
    private long floor = 10;
    private long sequence;

    /** Three primaries. The subject and {@code sibling} are replicas of the first one. */
    @BeforeEach
    void form() {
        primary.slots = SlotSet.range(0, 5000);
        second.slots = SlotSet.range(5001, 10000);
        third.slots = SlotSet.range(10001, 16383);
        long epoch = EPOCH;
        for (Peer peer : List.of(primary, second, third)) {
            peer.configEpoch = epoch++;
            peer.currentEpoch = 10;
            stamp(peer, 0);
            peer.ping();
        }
        assertEquals("OK", subject.ask(new OperatorRequest.Replicate(primary.id.hex(), false)));
        sibling.primary = primary.id;
        sibling.slots = primary.slots;
        sibling.configEpoch = primary.configEpoch;
        sibling.currentEpoch = 10;
        sibling.offset = 50;
        stamp(sibling, 0);
        sibling.ping();
        subject.give(new Input.Reconfigured(Fixtures.onPort(7000, 1000,
                Fixtures.replicas(10, false, 1, true, 10_000, true, ""))));
    }

    private void stamp(Peer peer, long answered) {
        peer.messageFlags = BusHeader.KEEPS_RECORDS;
        peer.stamp = Fixtures.stamp(peer.busPort, ++sequence, answered, 0, false, false, false);
    }

    /** The subject is intact, and learns that the set has the primary and these replicas. */
    private void replicated(NodeId... replicas) {
        subject.give(new Input.Replicated(new ReplicationStatus(100, EPOCH, 0, true, true)));
        Set<NodeId> set = Stream.concat(Stream.of(primary.id), Stream.of(replicas)).collect(Collectors.toSet());
        InSyncRecord record = new InSyncRecord(shard(), EPOCH, 1, members, set, new LogPosition(EPOCH, floor));
        stamp(primary, 1);
        primary.heartbeat(primary.ourLink, MessageType.PONG, List.of(), List.of(record, copy(100, Intact.YES)));
        answers(50, 0, Intact.YES);
    }

    private String shard() {
        return subject.view.myself().shard();
    }

    private PingExtension copy(long offset, Intact intact) {
        return new PingExtension.Copy(shard(), new LogPosition(EPOCH, offset), intact);
    }

    private NodeId me() {
        return subject.gossip.myself();
    }

    /** The primary fails, and both voters vote for the subject if it asks them. */
    private void isElected() {
        subject.outputs.clear();
        stamp(second, 0);
        second.send(second.link, new BusMessage.Fail(second.header(), primary.id));
        subject.pass(200);
        List<BusMessage.FailoverAuthRequest> requests = subject.sent(BusMessage.FailoverAuthRequest.class);
        for (Peer voter : requests.isEmpty() ? List.<Peer>of() : List.of(second, third)) {
            voter.currentEpoch = requests.getLast().header().currentEpoch();
            stamp(voter, 0);
            voter.send(voter.link, new BusMessage.FailoverAuthAck(voter.header()));
        }
    }

    private boolean leads() {
        return subject.view.myself().isPrimary();
    }

    /** The sequence number of the last ping to the sibling; 0 if there was none since the outputs were cleared. */
    private long asked() {
        return subject.outputs.stream().filter(output -> output instanceof Output.Send(long link, BusMessage.Heartbeat ping)
                        && link == sibling.ourLink && ping.type() == MessageType.PING)
                .mapToLong(output -> ((Output.Send) output).message().header().stamp().sequence()).max().orElse(0);
    }

    private void answers(long offset, long ping, Intact intact) {
        sibling.offset = offset;
        stamp(sibling, ping);
        sibling.heartbeat(sibling.ourLink, MessageType.PONG, List.of(), List.of(copy(offset, intact)));
    }

    @Test
    void theOnlyReplicaThatCountsHasAllAcknowledgedWrites() {
        replicated(me());
        isElected();
        assertTrue(leads());
    }

    @Test
    void oneOfTwoLeadsWhenTheOtherHasSaidBehindTheVotesThatItHasNoMore() {
        replicated(me(), sibling.id);
        subject.outputs.clear();
        isElected();
        assertFalse(leads());
        long before = asked();
        subject.outputs.clear();
        subject.pass(100);
        answers(100, before, Intact.YES);
        assertTrue(leads());
    }

    @Test
    void anAnswerFromBeforeTheVotesDoesNotCount() {
        replicated(me(), sibling.id);
        subject.outputs.clear();
        subject.pass(1000);
        long early = asked();
        assertTrue(early > 0);
        isElected();
        answers(100, early, Intact.YES);
        assertFalse(leads());
    }

    @Test
    void aReplicaThatHasLessThanAnotherDoesNotLead() {
        replicated(me(), sibling.id);
        isElected();
        answers(101, asked(), Intact.YES);
        assertFalse(leads());
    }

    @Test
    void theWordOfAReplicaThatHasStartedAgainDoesNotCount() {
        replicated(me(), sibling.id);
        isElected();
        answers(0, asked(), Intact.NO);
        assertFalse(leads());
    }

    @Test
    void aReplicaThatDoesNotCountDoesNotStand() {
        replicated();
        isElected();
        assertTrue(subject.sent(BusMessage.FailoverAuthRequest.class).isEmpty());
    }

    @Test
    void aReplicaThatDoesNotCountLeadsWhenItsPrimaryHasLostMoreThanItLacks() {
        replicated();
        primaryIsBehind(0);
        isElected();
        assertFalse(leads(), "the sibling may have counted since");
        answers(50, asked(), Intact.NO);
        assertFalse(leads(), "the primary may have served since");
        primaryIsBehind(asked());
        assertTrue(leads());
    }

    @Test
    void aCandidateWaitsForAnUnknownMemberThatItsPrimaryNames() {
        members = Set.of(primary.id, me(), sibling.id, UNKNOWN);
        standsWhileItsPrimaryNamesAnUnknownNode();
        assertFalse(leads());
    }

    @Test
    void aCandidateDoesNotWaitForAnUnknownNodeThatIsNoMember() {
        standsWhileItsPrimaryNamesAnUnknownNode();
        assertTrue(leads());
    }

    /** Below the floor, only the replies of all members prove anything. */
    private void standsWhileItsPrimaryNamesAnUnknownNode() {
        floor = 200;
        replicated();
        primaryIsBehind(0);
        isElected();
        primary.heartbeat(primary.link, MessageType.PONG, List.of(), List.of(new PingExtension.ShardMember(UNKNOWN)));
        answers(50, asked(), Intact.NO);
        primaryIsBehind(asked());
    }

    private void primaryIsBehind(long ping) {
        primary.stamp = Fixtures.stamp(primary.busPort, ++sequence, ping, 0, false, true, false);
        primary.heartbeat(primary.ourLink, MessageType.PONG, List.of(), List.of(copy(0, Intact.NO)));
    }

    @Test
    void aReplicaThatDoesNotCountLeavesTheLeadToOneThatDoes() {
        replicated(sibling.id);
        primaryIsBehind(0);
        isElected();
        primaryIsBehind(asked());
        answers(101, asked(), Intact.YES);
        assertFalse(leads());
    }

    /** The sibling is silent, and the primary has lost its data. */
    private void isAloneWithAPrimaryThatIsBehind() {
        replicated(me(), sibling.id);
        primaryIsBehind(0);
        isElected();
        primaryIsBehind(asked());
        assertFalse(leads());
    }

    /**
     * Some seconds pass, and the voters vote in each election. The host of the sibling refuses connections if {@code ended} is set.
     * Returns what the subject has logged.
     */
    private String keepsAsking(boolean ended, int seconds) {
        StringBuilder logged = new StringBuilder();
        subject.give(new Input.LinkDown(sibling.ourLink, false));
        for (int i = 0; i < 5 * seconds && !leads(); i++) {
            subject.pass(200);
            for (Peer voter : List.of(second, third)) {
                stamp(voter, 0);
                voter.pong();
            }
            List<Output> outputs = List.copyOf(subject.outputs);
            subject.outputs.clear();
            for (Output output : outputs) {
                if (output instanceof Output.Log(Output.Level _, String text)) {
                    logged.append(text).append('\n');
                } else if (ended && output instanceof Output.Connect(long link, String _, int port) && port == sibling.busPort) {
                    subject.give(new Input.LinkDown(link, true));
                } else if (output instanceof Output.Send(long _, BusMessage.FailoverAuthRequest request)) {
                    for (Peer voter : List.of(second, third)) {
                        voter.currentEpoch = request.header().currentEpoch();
                        stamp(voter, 0);
                        voter.send(voter.link, new BusMessage.FailoverAuthAck(voter.header()));
                    }
                }
            }
        }
        return logged.toString();
    }

    @Test
    void aReplicaThatIsCutOffMayHaveMore() {
        isAloneWithAPrimaryThatIsBehind();
        String logged = keepsAsking(false, 20);
        assertFalse(leads());
        assertTrue(logged.contains("Replica " + sibling.id.hex() + " may have writes that I lack"), logged);
    }

    /** It may come back with more data in its files. */
    @Test
    @Tag("system")
    void aReplicaWhoseHostRefusesConnectionsMayHaveMore() {
        isAloneWithAPrimaryThatIsBehind();
        keepsAsking(true, 40);
        assertFalse(leads());
    }

    /** The log of the subject names this command. */
    @Test
    void anOperatorGivesUpASilentReplica() {
        replicated(me(), sibling.id);
        isElected();
        assertTrue(keepsAsking(false, 20).contains("may have writes that I lack"));
        assertFalse(leads());
        assertEquals("OK", subject.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE)));
        assertTrue(keepsAsking(false, 1).contains("FORCE discards the acknowledged writes after my offset 100"));
        assertTrue(leads());
    }

    @Test
    void aReplicaWithoutARecordLeadsWhenAllNodesHaveAnsweredWithNoMore() {
        subject.give(new Input.Replicated(new ReplicationStatus(100, EPOCH, 0, true, true)));
        primaryIsBehind(0);
        isElected();
        primaryIsBehind(asked());
        answers(101, asked(), Intact.NO);
        assertFalse(leads());
        answers(100, asked(), Intact.NO);
        assertTrue(leads());
    }

    @Test
    void aReplicaWithoutARecordStandsOnlyWithoutAQuorum() {
        subject.give(new Input.Replicated(new ReplicationStatus(100, 0, true, true)));
        isElected();
        assertTrue(subject.sent(BusMessage.FailoverAuthRequest.class).isEmpty());
        subject.give(new Input.Reconfigured(Fixtures.onPort(7000, 1000)));
        subject.pass(200);
        assertFalse(subject.sent(BusMessage.FailoverAuthRequest.class).isEmpty());
    }
}
