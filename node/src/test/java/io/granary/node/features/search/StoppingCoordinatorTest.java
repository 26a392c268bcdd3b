package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmServer;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A node that stops, as in an upgrade, closes the connection of a query over all shards like any other. Its cluster is not down. */
@Tag("system")
class StoppingCoordinatorTest {

    @TempDir
    Path folder;

    @Simulated
    void aSearchGetsNoError() throws IOException, InterruptedException {
        assertThat(replyWhileStopping("FT.SEARCH", "books", "*")).isEmpty();
    }

    @Simulated
    void aLabelQueryGetsNoError() throws IOException, InterruptedException {
        assertThat(replyWhileStopping("TS.QUERYINDEX", "town=oslo")).isEmpty();
    }

    /** The node ends its features, and then waits for the event loop of a slow command before it closes its connections. */
    private String replyWhileStopping(String... query) throws IOException, InterruptedException {
        try (JvmServer node = new JvmServer(folder, List.of("--cluster-enabled", "yes", "--enable-debug-command", "yes"))) {
            node.start();
            try (Connection client = Connection.raw(node.port()); Connection slow = Connection.raw(node.port())) {
                client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                await().until(() -> node.view().ok());
                assertThat(client.cli("FT.CREATE", "books", "SCHEMA", "title", "TEXT")).isEqualTo("OK");
                assertThat(client.ask(query).isError()).isFalse();

                assertThat(slow.request("DEBUG", "SLEEP", "2").isSilent(100)).isTrue();
                Thread stop = Thread.startVirtualThread(node::kill);
                assertThat(client.isSilent(500)).isTrue();
                String reply = client.request(query).rest();
                stop.join();
                return reply;
            }
        }
    }
}
