package io.granary.node.features.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.OneRequest;
import io.granary.node.standalone.StandalonePorts;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The ports of a cluster whose nodes answer as Sentinels. Each node has other ports. */
record Sentinels(Map<EmbeddedNode, Integer> standalone, Map<EmbeddedNode, Integer> ports) {

    static Sentinels open(EmbeddedCluster cluster) {
        Sentinels sentinels = new Sentinels(new LinkedHashMap<>(), new LinkedHashMap<>());
        cluster.nodes().forEach(node -> sentinels.standalone.put(node, StandalonePorts.open(node)));
        cluster.nodes().forEach(node -> sentinels.ports.put(node, StandalonePorts.open(node, "sentinel-port")));
        return sentinels;
    }

    /** Lets all nodes vote. */
    static void nameVoters(EmbeddedCluster cluster) {
        Stream<String> ids = cluster.nodes().stream().map(node -> node.id().hex());
        String[] request = Stream.concat(Stream.of("CLUSTER", "VOTERS", "SET"), ids).toArray(String[]::new);
        await().untilAsserted(() -> assertThat(OneRequest.cli(cluster.node(0).port(), request)).isEqualTo("OK"));
    }

    /** Starts a node again, with its ports. */
    void restart(EmbeddedNode node) {
        node.start();
        await().untilAsserted(() -> assertThat(OneRequest.cli(node.port(), "CONFIG", "SET",
                "standalone-port", String.valueOf(standalone.get(node)), "sentinel-port", String.valueOf(ports.get(node))))
                .isEqualTo("OK"));
    }

    /** Opens {@code standalone-replica-port} at each node. */
    static Map<EmbeddedNode, Integer> openForReads(EmbeddedCluster cluster) {
        Map<EmbeddedNode, Integer> ports = new LinkedHashMap<>();
        cluster.nodes().forEach(node -> ports.put(node, StandalonePorts.open(node, "standalone-replica-port")));
        return ports;
    }
}
