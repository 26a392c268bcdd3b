package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.snapshot.FileMark;
import io.granary.persistence.disk.FileDisk;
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

    /** The directive is off again after the restart, and the snapshot is older than the replica's. */
    @Simulated
    void aNodeReportsTheOffsetOfTheFileThatItLoads() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--appendonly", "no", "--appendfsync", "always",
                "--cluster-shared", "", "--save", "3600 1")) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(3);
            try (Connection client = Connection.to(primary.port()); Connection ofReplica = Connection.to(replica.port())) {
                await().until(() -> client.ask("SAVE").text().equals("OK"));
                client.configure("appendonly", "yes");
                await().until(() -> client.ask("SET", KEY, "old").text().equals("OK"));
                await().until(() -> ofReplica.ask("DBSIZE").text().equals("1") && ofReplica.ask("SAVE").text().equals("OK"));
                replica.stop();
                await().until(() -> client.ask("SET", KEY, "new").text().equals("OK"));
                await().until(() -> client.ask("WAITAOF", "1", "0", "100").items().getFirst().text().equals("1"));
            }
            primary.stop();

            replica.start();
            primary.start();
            cluster.awaitOk();

            try (Connection client = Connection.to(primary.port())) {
                assertThat(client.ask("GET", KEY).text()).isEqualTo("new");
            }
        }
    }

    @Simulated
    void aStaleAppendOnlyFileOfAnEarlierReleaseDoesNotReplaceTheReplica() throws IOException {
        requireWriteAfterTheAppendOnlyFile(false);
    }

    @Simulated
    void anAppendOnlyFileThatIsOffIsNotComplete() throws IOException {
        requireWriteAfterTheAppendOnlyFile(true);
    }

    /** Release 0.7.0 leaves the mark of an orderly shutdown beside an append-only file that is off. */
    private static void requireWriteAfterTheAppendOnlyFile(boolean hasOrderMark) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--appendonly", "no", "--appendfsync", "always",
                "--cluster-shared", "", "--save", "3600 1")) {
            EmbeddedNode primary = cluster.node(0);
            Path files = cluster.directory().resolve(String.valueOf(primary.port()));
            try (Connection client = Connection.to(primary.port())) {
                client.configure("appendonly", "yes");
                await().until(() -> client.ask("SET", KEY, "old").text().equals("OK"));
                await().until(() -> client.ask("WAITAOF", "1", "0", "100").items().getFirst().text().equals("1"));
                client.configure("appendonly", "no");
                assertThat(client.ask("SET", KEY, "new").text()).isEqualTo("OK");
                await().until(() -> client.ask("WAIT", "1", "100").text().equals("1"));
            }
            primary.stop();
            Path increment = files.resolve("appendonlydir/appendonly.aof.1.incr.aof");
            FileMark.complete(new FileDisk(), () -> increment).set(Files.size(increment), null);
            if (!hasOrderMark) {
                Files.delete(files.resolve("appendonlydir.order"));
            }

            primary.start();
            cluster.awaitOk();

            try (Connection client = Connection.to(primary.port())) {
                client.ask("READONLY");
                await().untilAsserted(() -> assertThat(client.ask("GET", KEY).text()).isEqualTo("new"));
            }
        }
    }

    private static void requireLastWrite(String preamble, String base, int bytesLeft) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--appendonly", "yes", "--appendfsync", "always",
                "--aof-use-rdb-preamble", preamble)) {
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
