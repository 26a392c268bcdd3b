package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.OneRequest;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A node without cluster mode for a cluster to follow. */
record SourceNode(TestNode node, Connection client) implements AutoCloseable {

    private static final Duration LONG = Duration.ofSeconds(90);

    static SourceNode start(String... directives) {
        TestNode node = TestNode.start(
                Stream.concat(Stream.of("--repl-diskless-sync-delay", "0"), Stream.of(directives)).toArray(String[]::new));
        return new SourceNode(node, node.connect());
    }

    static String status(EmbeddedNode node) {
        return OneRequest.ask(node, "CLUSTER", "FOLLOW", "STATUS");
    }

    Frame ask(String... request) {
        return client.ask(request);
    }

    /** A field of INFO. */
    long number(String name) {
        return Long.parseLong(UpstreamServers.facts(ask("INFO").text()).get(name));
    }

    void followWith(EmbeddedCluster cluster) {
        assertThat(OneRequest.ask(cluster.node(0), "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(node.port())))
                .isEqualTo("OK");
    }

    /** Waits until the copy is complete, and the primaries have the present values of this node. They need {@code DEBUG}. */
    void awaitEqual(EmbeddedCluster cluster) {
        Map<String, String> expected = SampleValues.digests(client);
        await().atMost(LONG).pollInterval(Duration.ofMillis(200)).untilAsserted(() -> {
            Map<String, String> found = new TreeMap<>();
            for (EmbeddedNode primary : cluster.nodes().stream().filter(each -> each.view().myself().isPrimary()).toList()) {
                assertThat(status(primary)).contains("\"phase\":\"following\"");
                try (Connection connection = Connection.to(primary.port())) {
                    found.putAll(SampleValues.digests(connection));
                }
            }
            assertThat(found).isEqualTo(expected);
        });
    }

    @Override
    public void close() {
        client.close();
        node.close();
    }
}
