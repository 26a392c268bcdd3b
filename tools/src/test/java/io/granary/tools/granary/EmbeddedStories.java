package io.granary.tools.granary;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;

/** Stories of a verb on an embedded cluster, which each of them starts, and whose nodes can be told something themselves. */
abstract class EmbeddedStories {

    private static final int TIMEOUT_MS = 60_000;

    EmbeddedCluster cluster;

    @AfterEach
    final void stop() {
        cluster.close();
    }

    final String tell(int node, Object... words) throws IOException {
        try (Connection connection = Connection.open(Address.parse(cluster.node(node).address()), TIMEOUT_MS)) {
            return connection.text(words);
        }
    }

    final String id(int node) {
        return cluster.node(node).id().hex();
    }
}
