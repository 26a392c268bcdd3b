package io.granary.node.features.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;

/** Moves slots as an operator does. The owner gives a move up if its target is silent for a second, and the operator orders it again. */
public final class SlotMoves {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int ORDERS_MAX = 5;

    private SlotMoves() {}

    /** Returns when both nodes know that the slots have moved. */
    public static void move(EmbeddedNode owner, EmbeddedNode target, int first, int last) throws IOException {
        String[] order = {
            "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(first), Integer.toString(last), "NODE", target.id().hex()};
        try (Connection operator = Connection.to(owner.port())) {
            String job = "";
            for (int orders = 0; orders < ORDERS_MAX && !job.contains("success"); orders++) {
                // right after another move, the nodes may not agree on the owner yet
                await().atMost(TIMEOUT).untilAsserted(() -> assertThat(operator.ask(order).text()).isEqualTo("OK"));
                job = await().atMost(TIMEOUT).until(
                        () -> operator.ask("CLUSTER", "GETSLOTMIGRATIONS").items().getFirst().toString(),
                        latest -> latest.contains("success") || latest.contains("failed"));
            }
            assertThat(job).contains("success");
        }
        await().atMost(TIMEOUT).until(() -> target.view().isMine(first));
    }
}
