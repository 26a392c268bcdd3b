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

/** A node loses its power just after a rewrite, and with it the first lines of its new incremental file. */
@Tag("system")
class TornIncrementTest {

    private static final int FIRST_LINE_BYTES = 77;

    @Simulated
    void anRdbTellsTheDatabaseOfTheStream() throws IOException {
        requireDatabase("yes", 0);
        requireDatabase("yes", FIRST_LINE_BYTES + 1);
    }

    @Simulated
    void aBaseOfCommandsTellsTheDatabaseOfTheStream() throws IOException {
        requireDatabase("no", FIRST_LINE_BYTES + 1);
    }

    /** The second file is that of a further rewrite, which has not ended. */
    @Simulated
    void filesWithoutChangesMayBothBeTorn() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--appendonly", "yes")) {
            EmbeddedNode node = cluster.node(0);
            try (Connection client = Connection.to(node.port())) {
                assertThat(client.ask("SET", "key", "value").text()).isEqualTo("OK");
            }
            rewrite(node);
            node.stop();
            Path files = cluster.directory().resolve(node.port() + "/appendonlydir");
            Files.writeString(files.resolve("appendonly.aof.manifest"), """
                    file appendonly.aof.2.base.rdb seq 2 type b
                    file appendonly.aof.2.incr.aof seq 2 type i
                    file appendonly.aof.3.incr.aof seq 3 type i
                    """);
            Files.writeString(files.resolve("appendonly.aof.2.incr.aof"), "#HISTO");
            Files.writeString(files.resolve("appendonly.aof.3.incr.aof"), "#HIS");

            node.start();
            cluster.awaitOk();

            try (Connection client = Connection.to(node.port())) {
                assertThat(client.ask("GET", "key").text()).isEqualTo("value");
            }
        }
    }

    /** The stream of a primary does not repeat the SELECT that its replica has lost. So the base file has to tell the database. */
    private static void requireDatabase(String preamble, int bytesLeft) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--appendonly", "yes", "--cluster-databases", "8",
                "--aof-use-rdb-preamble", preamble); Connection client = Connection.to(cluster.node(0).port())) {
            EmbeddedNode replica = cluster.node(1);
            for (String database : new String[] {"5", "3"}) {
                assertThat(client.ask("SELECT", database).text()).isEqualTo("OK");
                assertThat(client.ask("SET", "key", "old").text()).isEqualTo("OK");
            }
            assertThat(client.ask("WAIT", "1", "5000").text()).isEqualTo("1");
            rewrite(replica);
            replica.stop();
            Path files = cluster.directory().resolve(replica.port() + "/appendonlydir");
            Path increment = files.resolve(Files.readAllLines(files.resolve("appendonly.aof.manifest")).getLast().split(" ", -1)[1]);
            Files.write(increment, Arrays.copyOf(Files.readAllBytes(increment), bytesLeft));
            assertThat(client.ask("SET", "key", "new").text()).isEqualTo("OK");

            // the second start reads what the first one has appended
            for (int i = 0; i < 2; i++) {
                replica.start();
                assertThat(client.ask("WAIT", "1", "5000").text()).isEqualTo("1");
                try (Connection reader = Connection.to(replica.port())) {
                    reader.ask("READONLY");
                    reader.ask("SELECT", "3");
                    assertThat(reader.ask("GET", "key").text()).isEqualTo("new");
                    await().until(() -> client.ask("WAITAOF", "0", "1", "100").items().getLast().text().equals("1"));
                }
                replica.stop();
            }
            assertThat(client.ask("INFO", "stats").text()).contains("sync_full:1\r");
        }
    }

    private static void rewrite(EmbeddedNode node) throws IOException {
        try (Connection client = Connection.to(node.port())) {
            await().until(() -> client.ask("INFO", "persistence").text().matches("(?s).*rewrite_in_progress:0.*rewrite_scheduled:0.*"));
            assertThat(client.ask("BGREWRITEAOF").text()).contains("started");
            await().until(() -> client.ask("INFO", "persistence").text().contains("aof_rewrite_in_progress:0"));
        }
    }
}
