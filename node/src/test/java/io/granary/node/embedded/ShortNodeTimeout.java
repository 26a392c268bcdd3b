package io.granary.node.embedded;

import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Lets the nodes of a cluster detect a failure within a second, until it is closed. Before and after, they have the default timeout. So a
 * busy machine causes no failover while the cluster forms, or while the test checks the data.
 */
public final class ShortNodeTimeout implements AutoCloseable {

    private final List<EmbeddedNode> nodes;

    /** No node may be paused now, or when this is closed. */
    public ShortNodeTimeout(EmbeddedCluster cluster) {
        nodes = cluster.nodes();
        set("1000");
    }

    private void set(String ms) {
        nodes.stream().filter(EmbeddedNode::isRunning).forEach(node -> {
            try (Connection operator = Connection.to(node.port())) {
                operator.configure("cluster-node-timeout", ms);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Override
    public void close() {
        set("15000");
    }
}
