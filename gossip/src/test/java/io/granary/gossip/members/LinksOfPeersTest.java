package io.granary.gossip.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.Output;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which connections a node keeps when it or its peer has stalled. */
final class LinksOfPeersTest {

    @Test
    void anAbandonedConnectionThatIsReadLateDoesNotReplaceTheNewOne() {
        Subject subject = Subject.fresh();
        Peer peer = new Peer(subject, 'a');
        long abandoned = peer.link;
        peer.reconnect();
        peer.ping();
        subject.outputs.clear();
        peer.heartbeat(abandoned, MessageType.PING, List.of(), List.of());
        assertThat(subject.outputs).filteredOn(Output.Close.class::isInstance).containsExactly(new Output.Close(abandoned));
        peer.ping();
        assertThat(subject.sent(BusMessage.Heartbeat.class)).hasSize(1);
    }

    @Test
    void anUnansweredLinkIsReplacedWhenTheStalledPeerConnects() {
        Subject subject = Subject.fresh();
        Peer peer = new Peer(subject, 'a');
        unansweredConnections(subject, 18_000);
        assertThat(unansweredConnections(subject, 2000)).isZero();
        peer.reconnect();
        peer.ping();
        assertThat(unansweredConnections(subject, 300)).isOne();
    }

    @Test
    void anOverloadedPeerThatConnectsAgainAndAgainGetsFewConnections() {
        Subject subject = Subject.fresh();
        Peer peer = new Peer(subject, 'a');
        unansweredConnections(subject, 20_000);
        int connections = 0;
        for (int second = 0; second < 30; second++) {
            peer.reconnect();
            peer.ping();
            connections += unansweredConnections(subject, 1000);
        }
        // two in 17 node timeouts
        assertThat(connections).isLessThanOrEqualTo(4);
    }

    /** Lets time pass while the peer's host accepts connections. Returns their number. */
    private static int unansweredConnections(Subject subject, long ms) {
        int connections = 0;
        for (long passed = 0; passed < ms; passed += 100) {
            subject.outputs.clear();
            subject.pass(100);
            for (Output output : List.copyOf(subject.outputs)) {
                if (output instanceof Output.Connect connect) {
                    subject.give(new Input.LinkUp(connect.link(), "10.0.0.5"));
                    connections++;
                }
            }
        }
        return connections;
    }
}
