package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A source of a cluster in which no client writes. */
@Tag("system")
final class IdleClusterTest {

    /** The write lease of a primary rests when no client has written for five seconds, but the changes for the source need it. */
    @Test
    void aSourceThatComesBackGetsTheLastChanges(@TempDir Path folder) {
        try (WebService service = new WebService();
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        3, SourceFile.in(folder, "source changes change:* " + service.url() + "{1} write behind"))) {
            NodeId owner = cluster.node(0).view().owner(Slot.of("change:late".getBytes(StandardCharsets.US_ASCII))).id();
            int port = cluster.nodes().stream().filter(node -> node.id().equals(owner))
                    .mapToInt(EmbeddedNode::port).findFirst().orElseThrow();
            service.status(503);
            try (Connection client = Connection.raw(port)) {
                assertThat(client.cli("SET", "change:late", "7")).isEqualTo("OK");
                await().until(() -> client.cli("INFO", "lease").contains("write_lease_remaining_ms:0"));
            }
            service.status(0);
            await().until(() -> "7".equals(service.rows().get("late")));
        }
    }
}
