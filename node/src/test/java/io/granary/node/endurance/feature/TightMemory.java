package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;

/** The other features keep their promises on nodes with about three times the memory of their data and gaps. */
final class TightMemory implements ProductionFeature {

    private static final long LIMIT_BYTES = 16 << 20;

    @Override
    public List<String> directives() {
        return List.of("--memory-limit", Long.toString(LIMIT_BYTES));
    }

    @Override
    public List<Worker> workers() {
        return List.of();
    }

    /** After the faults, no buffer is left that fills the node. */
    @Override
    public void check(ClusterClient client) throws IOException {
        for (int port : client.ports()) {
            assertThat(client.askNode(port, "INFO", "memory").text()).as("node %d", port).containsPattern("memory_pressure:[01]");
        }
    }
}
