package io.granary.gossip.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import io.granary.gossip.Output;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A process that catches up finds several connections of one peer, and reads them in any order. */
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
}
