package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class MemoryGroupStatusTest {

    @Test
    void statusShowsTheGroupsOfAllPrimariesTogether() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--memory-group", "cache pattern c:* limit 3mb policy allkeys-lru")) {
            String any = cluster.node(0).address();
            // Each node gets the command, and only the owner of the slot runs it.
            Run.of("call", any, "SET", "c:1", "x");
            Run.of("call", any, "SET", "c:2", "x");
            assertThat(Run.expecting(0, "status", any).out())
                    .containsPattern("memory group +keys +memory +limit +policy +evicted +refused\n")
                    .containsPattern("cache +2 +32B +6\\.00M +allkeys-lru +0 +0\n")
                    .containsPattern("default +0 +0B +- +noeviction +0 +0\n");
            JsonNode node = Run.expecting(0, "status", any, "--json").json().get("nodes").get(0);
            assertThat(node.get("memoryGroups").get("cache").get("limit").asLong()).isEqualTo(3 << 20);
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            assertThat(Run.expecting(0, "status", cluster.node(0).address()).out()).doesNotContain("memory group");
        }
    }
}
