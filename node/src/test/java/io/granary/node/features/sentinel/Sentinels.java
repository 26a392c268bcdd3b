package io.granary.node.features.sentinel;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.standalone.StandalonePorts;
import java.util.LinkedHashMap;
import java.util.Map;

/** The ports of a cluster whose nodes answer as Sentinels. Each node has other ports. */
record Sentinels(Map<EmbeddedNode, Integer> standalone, Map<EmbeddedNode, Integer> ports) {

    static Sentinels open(EmbeddedCluster cluster) {
        Sentinels sentinels = new Sentinels(new LinkedHashMap<>(), new LinkedHashMap<>());
        cluster.nodes().forEach(node -> sentinels.standalone.put(node, StandalonePorts.open(node)));
        cluster.nodes().forEach(node -> sentinels.ports.put(node, StandalonePorts.open(node, "sentinel-port")));
        return sentinels;
    }

    /** Opens {@code standalone-replica-port} at each node. */
    static Map<EmbeddedNode, Integer> openForReads(EmbeddedCluster cluster) {
        Map<EmbeddedNode, Integer> ports = new LinkedHashMap<>();
        cluster.nodes().forEach(node -> ports.put(node, StandalonePorts.open(node, "standalone-replica-port")));
        return ports;
    }
}
