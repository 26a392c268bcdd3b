package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.node.system.Clock;
import io.granary.slots.kit.Connection;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** An internal fault while a replica connects to its primary never leaves the replica waiting without a word. */
class AttemptFaultsTest {

    /** A clock that throws something once, on the thread that connects to primaries. */
    private static final class FaultyClock implements Clock {

        private volatile @Nullable Throwable next;

        @Override
        public long unixMs() {
            return SYSTEM.unixMs();
        }

        @Override
        public long nanos() {
            if (next != null && Thread.currentThread().getName().equals("replication")) {
                Throwable fault = next;
                next = null;
                FaultyClock.<RuntimeException>raise(fault);
            }
            return SYSTEM.nanos();
        }

        @SuppressWarnings("unchecked")
        private static <T extends Throwable> void raise(Throwable fault) throws T {
            throw (T) fault;
        }
    }

    private final FaultyClock clock = new FaultyClock();

    @Test
    void anErrorEndsTheNode() {
        try (Peer primary = Peer.start(Kind.GRANARY); TestNode node = TestNode.startAt(clock); Connection client = node.connect()) {
            clock.next = new NoSuchMethodError("of another version");
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            await().until(() -> node.log().contains("internal fault in the connection to the primary; what is in memory may be wrong now"));
            assertThat(node.log()).contains("of another version");
        }
    }

    @Test
    void afterAnotherFaultTheNextAttemptFollows() {
        try (Peer primary = Peer.start(Kind.GRANARY); TestNode node = TestNode.startAt(clock); Connection client = node.connect()) {
            clock.next = new IllegalArgumentException("once");
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            await().until(() -> client.ask("INFO", "replication").text().contains("master_link_status:up"));
            assertThat(node.log()).contains("internal fault in the connection to the primary; this node goes on");
        }
    }
}
