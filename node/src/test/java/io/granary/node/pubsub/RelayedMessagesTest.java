package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.util.List;

/** Frequent messages reach the subscribers of other nodes completely and in their order. */
class RelayedMessagesTest {

    private static final int MESSAGES = 3 * RelayQueue.ROUNDS_BEFORE_TRIAL;

    /** Most texts are short. Some are shared, and some are sent in pieces. */
    private static String text(int number) {
        return number + "t".repeat(number % 100 == 0 ? 70_000 : number % 50 == 0 ? Message.COPIED_BYTES_MAX : number % 7);
    }

    @Simulated
    void alsoFromTwoEventLoopsOfANodeThatThenStops() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--io-threads", "2");
                Connection one = Connection.raw(cluster.node(0).port()); Connection other = Connection.raw(cluster.node(0).port());
                Connection subscriber = Connection.raw(cluster.node(1).port())) {
            subscriber.cli("SUBSCRIBE", "news");
            subscriber.cli("SSUBSCRIBE", "news");
            for (int i = 0; i < MESSAGES; i++) {
                List.of(one, other).get(i % 2).cli(i % 5 == 0 ? "SPUBLISH" : "PUBLISH", "news", text(i));
            }
            cluster.node(0).stop();

            for (int i = 0; i < MESSAGES; i++) {
                assertThat(subscriber.frame().items()).map(item -> item.text())
                        .containsExactly(i % 5 == 0 ? "smessage" : "message", "news", text(i));
            }
        }
    }
}
