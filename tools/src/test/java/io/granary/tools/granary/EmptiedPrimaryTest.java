package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Address;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A primary that gives its last slot away becomes a replica, and answers LOADING while it gets the data of its primary. */
@Tag("system")
class EmptiedPrimaryTest extends EmbeddedStories {

    private static final int KEYS = 600;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(3, "--repl-diskless-sync-delay", "0", "--repl-diskless-load", "disabled",
                "--loading-process-events-interval-bytes", "1024", "--key-load-delay", "5000");
    }

    @Simulated
    void itIsEmptiedAndStaysSo() throws IOException {
        String any = cluster.node(1).address();
        Keys keys = Keys.write(Address.parse(any), KEYS);
        String[] words = {"rebalance", any, "--weight", cluster.node(0).address() + "=0"};

        assertThat(Run.expecting(0, words).out()).contains("Moved: 5,461 slots");
        cluster.awaitOk();

        assertThat(tell(0, "CLUSTER", "NODES")).contains("myself,slave");
        assertThat(Run.expecting(0, words).out()).contains("Nothing to move");
        keys.assertIntact();
    }

    @Simulated
    void itIsRemovedAndResetAlthoughItLoads() throws IOException {
        removeWhileItLoads(true);
    }

    @Simulated
    void itIsAlsoRemovedIfTheOperatorNamesNoOtherNode() throws IOException {
        removeWhileItLoads(false);
    }

    private void removeWhileItLoads(boolean namesAnother) throws IOException {
        String any = cluster.node(1).address();
        String emptied = cluster.node(0).address();
        Keys keys = Keys.write(Address.parse(any), KEYS);
        Run.expecting(0, "rebalance", any, "--weight", emptied + "=0");
        await().until(() -> tell(0, "INFO", "persistence").contains("\nloading:1"));

        Run removed = namesAnother ? Run.expecting(0, "del-node", any, emptied, "--json") : Run.expecting(0, "del-node", emptied, "--json");

        assertThat(removed.json().path("reset").asBoolean()).isTrue();
        assertThat(tell(0, "CLUSTER", "NODES").lines()).hasSize(1);
        assertThat(tell(0, "DBSIZE")).isEqualTo("0");
        keys.assertIntact();
    }
}
