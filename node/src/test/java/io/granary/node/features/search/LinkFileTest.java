package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A node finds the links between vectors in a file when it starts again. */
@Tag("system")
class LinkFileTest {

    private static final int VECTORS = 2500;
    private static final int DIMENSION = 8;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String TAKES_LINKS = "Search indexes take the links of their vectors";

    @TempDir
    private Path folder;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static byte[] vector(Random random) {
        ByteBuffer bytes = ByteBuffer.allocate(DIMENSION * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.hasRemaining()) {
            bytes.putFloat((float) random.nextGaussian());
        }
        return bytes.array();
    }

    private TestNode start(boolean clustered, String save) {
        TestNode node = TestNode.start("--dir", folder.toString(), "--save", save, "--cluster-enabled", clustered ? "yes" : "no");
        if (clustered) {
            try (Connection client = node.connect()) {
                client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                await().atMost(PATIENCE).until(() -> client.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
            }
        }
        return node;
    }

    private static void fill(Connection client) {
        Random random = new Random(1);
        assertThat(client.ask("FT.CREATE", "i", "SCHEMA", "v", "VECTOR", "HNSW", "6", "TYPE", "FLOAT32", "DIM", "" + DIMENSION,
                "DISTANCE_METRIC", "COSINE").text()).isEqualTo("OK");
        for (int i = 0; i < VECTORS; i++) {
            client.ask(List.of(bytes("HSET"), bytes("d:" + i), bytes("v"), vector(random)));
        }
    }

    private static List<String> nearest(Connection client) {
        List<Frame> found = client.ask(List.of(bytes("FT.SEARCH"), bytes("i"), bytes("*=>[KNN 5 @v $v]"), bytes("PARAMS"),
                bytes("2"), bytes("v"), vector(new Random(1)), bytes("NOCONTENT"), bytes("DIALECT"), bytes("2"))).items();
        return found.stream().skip(1).map(Frame::text).toList();
    }

    @Simulated
    void aRestartedNodeTakesTheLinksFromItsFile() {
        restart(false);
    }

    @Simulated
    void aRestartedNodeOfAClusterTakesTheLinksFromItsFile() {
        restart(true);
    }

    @Simulated
    void anIndexThatHasSkippedItsFirstScanHasItsKeysAfterARestart() {
        for (boolean clustered : new boolean[] {true, false}) {
            String name = "pans-" + clustered;
            try (TestNode node = start(clustered, "3600 1"); Connection client = node.connect()) {
                client.ask("FT.CREATE", name, "PREFIX", "1", name, "SKIPINITIALSCAN", "SCHEMA", "t", "TEXT");
                client.ask("HSET", name, "t", "iron");
                client.ask("SAVE");
            }
            try (TestNode node = start(clustered, "3600 1"); Connection client = node.connect()) {
                assertThat(client.ask("FT.SEARCH", name, "iron", "NOCONTENT").items()).map(Frame::text).containsExactly("1", name);
            }
        }
    }

    private void restart(boolean clustered) {
        Path file = folder.resolve(clustered ? "search-links-cluster" : "search-links");
        List<String> before;
        try (TestNode node = start(clustered, "3600 1"); Connection client = node.connect()) {
            fill(client);
            await().atMost(PATIENCE).pollInterval(Duration.ofSeconds(1)).until(() -> Files.exists(file));
            before = nearest(client);
            assertThat(before).hasSize(5).startsWith("d:0");
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
        }
        try (TestNode node = start(clustered, "3600 1"); Connection client = node.connect()) {
            assertThat(nearest(client)).isEqualTo(before);
            await().atMost(PATIENCE).until(() -> node.log().contains(TAKES_LINKS));
            assertThat(nearest(client)).isEqualTo(before);
        }
    }

    @Simulated
    void aDamagedFileIsReplaced() throws IOException {
        Path file = folder.resolve("search-links");
        Files.writeString(file, "damaged");
        try (TestNode node = start(false, "3600 1"); Connection client = node.connect()) {
            fill(client);
            await().atMost(PATIENCE).until(() -> Files.size(file) > VECTORS);
            assertThat(node.log()).contains("search-links is damaged").doesNotContain(TAKES_LINKS);
            assertThat(nearest(client)).hasSize(5).startsWith("d:0");
        }
    }
}
