package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.GenerousWaits;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A replica of 0.3.0 may become the owner during a refill. Its RESTORE would leave the LIMIT and BLESS of a kept key. */
@Tag("soak")
@ExtendWith(GenerousWaits.class)
class RefillWithOlderReleaseTest {

    @Test
    void aRefillKeepsNoKeyWhileAReplicaRunsVersion03(@TempDir Path folder) throws IOException {
        TrialNode replica = new TrialNode(new Program("Granary", List.of(TestLauncher.ofVersion03(folder).toString())), NodePorts.next(),
                folder.resolve("replica"), List.of("--cluster-enabled", "yes"));
        try (TestNode source = TestNode.start("--repl-diskless-sync-delay", "0"); Connection writer = source.connect();
                EmbeddedCluster cluster = EmbeddedCluster.start(1, "--repl-diskless-sync-delay", "0");
                Connection runner = Connection.raw(cluster.node(0).port())) {
            replica.start();
            await().ignoreExceptions().until(() -> replica.ask("CLUSTER", "MEET", "127.0.0.1", cluster.node(0).port()).equals("OK"));
            await().ignoreExceptions().until(() -> replica.ask("CLUSTER", "REPLICATE", cluster.node(0).id().toString()).equals("OK"));
            await().until(() -> replica.ask("INFO", "replication").contains("master_link_status:up"));
            writer.ask("SET", "key", "old");
            assertThat(runner.cli("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port()))).isEqualTo("OK");
            await().until(() -> runner.cli("GET", "key").contains("old"));
            assertThat(replica.ask("INFO", "commandstats")).doesNotContain("cmdstat_unlink");

            // SWAPDB needs a new copy
            writer.ask("SWAPDB", "1", "0");
            writer.ask("SWAPDB", "1", "0");
            writer.ask("SET", "key", "new");

            await().until(() -> runner.cli("GET", "key").contains("new"));
            await().until(() -> replica.ask("INFO", "commandstats").contains("cmdstat_restore:calls=2"));
            assertThat(replica.ask("INFO", "commandstats")).contains("cmdstat_unlink");
        } finally {
            replica.kill();
        }
    }
}
