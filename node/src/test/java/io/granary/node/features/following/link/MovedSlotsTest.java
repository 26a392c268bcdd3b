package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.features.following.SlotMoves;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** A slot moves at the followed cluster, so the link of its new owner copies it. */
@Tag("system")
final class MovedSlotsTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    /** DUMP is STRLEN at the source, so it fails for a list while its transaction runs. */
    @Simulated
    void anErrorOfDumpIsNoMissingKey() throws IOException {
        String key = new SlotTags().of(0);
        try (EmbeddedCluster source = EmbeddedCluster.start(2, "--rename-command", "DUMP", "", "--rename-command", "STRLEN", "DUMP");
                EmbeddedCluster target = EmbeddedCluster.start(1);
                Connection owner = Connection.to(source.node(0).port()); Connection node = Connection.to(target.node(0).port())) {
            owner.ask("RPUSH", key, "value");
            node.ask("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.node(0).port()));
            await().atMost(LONG).until(() -> node.ask("EXISTS", key).text().equals("1"));

            SlotMoves.move(source.node(0), source.node(1), 0, 0);

            await().atMost(LONG).untilAsserted(
                    () -> assertThat(node.ask("CLUSTER", "FOLLOW", "STATUS").text()).contains("the source answers DUMP with '-WRONGTYPE"));
            // neither the deletions of the former owner nor the copy that cannot end have removed the key
            assertThat(node.ask("EXISTS", key).text()).isEqualTo("1");
        }
    }
}
