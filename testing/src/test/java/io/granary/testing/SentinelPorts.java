package io.granary.testing;

import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import java.util.List;
import redis.clients.jedis.Jedis;

/** The ports at which nodes serve Sentinel clients, in the order of the nodes. */
record SentinelPorts(List<Integer> standalone, List<Integer> sentinels) {

    /** Returns when the nodes know each other's ports. */
    static SentinelPorts open(List<EmbeddedNode> nodes) {
        SentinelPorts ports = new SentinelPorts(open(nodes, "standalone-port"), open(nodes, "sentinel-port"));
        for (int port : ports.sentinels) {
            try (Jedis sentinel = connect(port)) {
                await().until(() -> sentinel.sentinelSentinels("mymaster").size() == nodes.size() - 1);
            }
        }
        return ports;
    }

    /** Sets a directive to a free port at each node. */
    static List<Integer> open(List<EmbeddedNode> nodes, String directive) {
        return nodes.stream().map(node -> {
            int port = NodePorts.next();
            set(node, directive, port);
            return port;
        }).toList();
    }

    static void set(EmbeddedNode node, String directive, int port) {
        try (Jedis operator = connect(node.port())) {
            operator.configSet(directive, Integer.toString(port));
        }
    }

    private static Jedis connect(int port) {
        return new Jedis("127.0.0.1", port, 60_000);
    }
}
