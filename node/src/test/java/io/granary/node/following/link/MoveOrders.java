package io.granary.node.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.transcript.Connection;
import java.io.IOException;
import java.time.Duration;

/** Moves slots of a cluster that follows a server. */
final class MoveOrders {

    private MoveOrders() {}

    /** Moves the slots from 0 to {@code last}. Returns when both nodes know of it, so the slots can move back. */
    static void move(EmbeddedNode source, EmbeddedNode target, int last, Duration patience) throws IOException {
        String[] order = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", Integer.toString(last), "NODE", target.id().hex()};
        try (Connection owner = Connection.to(source.port())) {
            // right after a move, the other nodes may not know the owner yet
            await().atMost(patience).untilAsserted(() -> assertThat(owner.ask(order).text()).isEqualTo("OK"));
            await().atMost(patience).untilAsserted(() -> {
                String latest = owner.ask("CLUSTER", "GETSLOTMIGRATIONS").items().getFirst().toString();
                if (latest.contains("failed")) {
                    // writes wait for the target for a second at most; on a busy machine the owner may give up
                    System.out.println("ordered again: " + latest);
                    owner.ask(order);
                }
                assertThat(latest).contains("success");
            });
        }
        await().atMost(patience).until(() -> target.view().isMine(0));
    }
}
