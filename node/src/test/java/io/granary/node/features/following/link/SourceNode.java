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
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A node without cluster mode for a cluster to follow. */
record SourceNode(TestNode node) implements AutoCloseable {

    private static final Duration LONG = Duration.ofSeconds(90);

    static SourceNode start(String... directives) {
        return new SourceNode(TestNode.start(
                Stream.concat(Stream.of("--repl-diskless-sync-delay", "0"), Stream.of(directives)).toArray(String[]::new)));
    }

    static String status(EmbeddedNode node) {
        return OneRequest.ask(node, "CLUSTER", "FOLLOW", "STATUS");
    }

    /** Uses a new connection, because a take-over ends the old ones. */
    Frame ask(String... request) {
        return OneRequest.reply(node.port(), request);
    }

    /** A field of INFO. */
    long number(String name) {
        return Long.parseLong(UpstreamServers.parseInfo(ask("INFO").text()).get(name));
    }

    void followWith(EmbeddedCluster cluster) {
        assertThat(OneRequest.ask(cluster.node(0), "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(node.port())))
                .isEqualTo("OK");
    }

    /** Waits until the copy is complete, and the primaries have the present values of this node. They need {@code DEBUG}. */
    void awaitEqual(EmbeddedCluster cluster) {
        Map<String, String> expected = digests(node.port());
        await().atMost(LONG).pollInterval(Duration.ofMillis(200)).untilAsserted(() -> {
            Map<String, String> found = new TreeMap<>();
            for (EmbeddedNode primary : cluster.nodes().stream().filter(each -> each.view().myself().isPrimary()).toList()) {
                assertThat(status(primary)).contains("\"phase\":\"following\"");
                found.putAll(digests(primary.port()));
            }
            assertThat(found).isEqualTo(expected);
        });
    }

    private static Map<String, String> digests(int port) {
        try (Connection connection = Connection.to(port)) {
            return SampleValues.digests(connection);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
