package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** PUBLISH does not overtake a forwarded SUBSCRIBE, and waits for no subscriber that does not exist. */
@Tag("system")
class ForwardingBarrierTest {

    @Simulated
    void aSubscriberAtAnotherNodeGetsAMessageThatWasSentAfterItsRequest() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2);
                Connection publisher = Connection.raw(StandalonePorts.open(cluster.node(0)))) {
            int elsewhere = openForwardingPort(cluster);
            for (int i = 0; i < 30; i++) {
                try (Connection subscriber = Connection.raw(elsewhere)) {
                    subscriber.request("SUBSCRIBE", "room" + i);
                    assertThat(publisher.cli("PUBLISH", "room" + i, "hello")).isEqualTo("(integer) 1");
                }
            }
        }
    }

    @Simulated
    void messagesToEmptyChannelsAreFastEvenIfAForwardingNodeHangs() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3)) {
            int atOwner = StandalonePorts.open(cluster.node(0));
            openForwardingPort(cluster);
            assertThat(publishOnNewConnections(atOwner, 1)).isLessThan(Duration.ofMillis(40));
            cluster.node(1).pause();
            assertThat(publishOnNewConnections(atOwner, 20)).isLessThan(Duration.ofSeconds(1));
            cluster.node(1).resume();
        }
    }

    /** Returns when the node has prepared its connections. */
    private static int openForwardingPort(EmbeddedCluster cluster) {
        int port = StandalonePorts.open(cluster.node(1));
        try (Connection client = Connection.raw(port)) {
            assertThat(client.cli("BLPOP", "nothing", "0.1")).isEqualTo("(nil)");
        }
        return port;
    }

    private static Duration publishOnNewConnections(int port, int count) {
        long begun = System.nanoTime();
        for (int i = 0; i < count; i++) {
            try (Connection publisher = Connection.raw(port)) {
                assertThat(publisher.cli("PUBLISH", "user" + i, "hello")).isEqualTo("(integer) 0");
            }
        }
        return Duration.ofNanos(System.nanoTime() - begun);
    }
}
