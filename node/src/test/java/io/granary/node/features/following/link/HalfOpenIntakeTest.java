package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** A followed server that loses its power closes no connection. The cluster has to find that out. */
@Tag("system")
final class HalfOpenIntakeTest {

    /** Much less than repl-timeout. */
    private static final Duration SOON = Duration.ofSeconds(10);

    /** A slow BGSAVE delays the answer to PSYNC. */
    @Simulated
    void theClusterConnectsAgainIfItsSourceHasLostItsPowerDuringTheHandshake() {
        Host machine = Simulation.newHost("source");
        machine.enter();
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no")) {
            Simulation.outside().enter();
            EmbeddedNode source = server.node(0);
            OneRequest.ask(source, "SET", "key", "value");
            OneRequest.ask(source, "CONFIG", "SET", "rdb-key-save-delay", "3000000");
            try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
                OneRequest.ask(source, "BGSAVE");
                OneRequest.ask(cluster.node(0), "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port()));
                await().until(() -> OneRequest.ask(source, "INFO", "stats").contains("sync_full:1"));
                assertThat(OneRequest.ask(source, "INFO", "persistence")).contains("rdb_bgsave_in_progress:1");

                machine.kill(true, source::stop);
                machine.run(source::start);

                await().atMost(SOON).until(() -> SourceNode.status(cluster.node(0)).contains("\"phase\":\"following\""));
            }
        }
    }
}
