package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;

/**
 * A primary acknowledges a write while its replica is down, and loses its power just after a rewrite. So the first line of its new
 * incremental file is not on disk, and only the base file tells how much data it has. The replica must not replace it.
 */
@Tag("system")
class LatestFilesLeadTest {

    /** Belongs to the first shard. */
    private static final String KEY = "{b}";

    @Simulated
    void anRdbTellsTheOffsetIfTheIncrementalFileIsEmpty() throws IOException {
        requireLastWrite("yes", "base.rdb", 0);
    }

    @Simulated
    void aBaseOfCommandsTellsTheOffsetIfTheIncrementalFileIsTorn() throws IOException {
        requireLastWrite("no", "base.aof", 20);
    }

    private static void requireLastWrite(String preamble, String base, int bytesLeft) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--appendonly", "yes", "--appendfsync", "always",
                "--cluster-write-quorum", "majority", "--aof-use-rdb-preamble", preamble)) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(3);
            Path files = cluster.directory().resolve(primary.port() + "/appendonlydir");
            try (Connection client = Connection.to(primary.port())) {
                await().until(() -> client.ask("SET", KEY, "old").text().equals("OK"));
                await().until(() -> client.ask("WAITAOF", "1", "1", "100").items().getLast().text().equals("1"));
                replica.stop();
                await().until(() -> client.ask("SET", KEY, "new").text().equals("OK"));
                assertThat(client.ask("BGREWRITEAOF").text()).startsWith("Background");
                await().until(() -> client.ask("INFO", "persistence").text().contains("aof_rewrite_in_progress:0"));
            }
            primary.stop();
            assertThat(files.resolve("appendonly.aof.2." + base)).exists();
            Path increment = files.resolve("appendonly.aof.2.incr.aof");
            Files.write(increment, Arrays.copyOf(Files.readAllBytes(increment), bytesLeft));

            replica.start();
            primary.start();
            cluster.awaitOk();

            try (Connection client = Connection.to(primary.port())) {
                assertThat(client.ask("GET", KEY).text()).isEqualTo("new");
            }
        }
    }
}
