package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node of the last release exchanges compressed snapshots and slots with this version. */
@Tag("system")
class CodecsWithLastReleaseTest {

    /** The slot of the key {@code m}. */
    private static final String SLOT = "15627";

    @TempDir
    private Path folder;

    @Test
    void itIsTheTargetAndTheSourceOfAMigrationAndTheReplicaAndThePrimaryOfAFullSync() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        TrialNode old = new TrialNode(released, NodePorts.next(), folder.resolve("released"),
                List.of("--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0", "--cluster-allow-replica-migration", "no",
                        "--rdbcompression", "zstd", "--repl-compression", "zstd"));
        old.start();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--rdbcompression", "zstd", "--repl-compression", "zstd",
                "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes");
                Connection node = Connection.to(cluster.node(0).port())) {
            String any = cluster.node(0).address();
            String id = cluster.node(0).id().hex();
            await().until(old::answers);
            Run.expecting(0, "add-node", old.address().toString(), any);
            String oldId = old.ask("CLUSTER", "MYID");
            node.ask("SET", "m", "value");

            assertThat(node.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", oldId).text()).isEqualTo("OK");
            await().ignoreExceptions().until(() -> old.ask("GET", "m").equals("value"));
            await().ignoreExceptions().until(() -> old.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", id).equals("OK"));
            await().until(() -> old.ask("DBSIZE").equals("0") && node.ask("GET", "m").text().equals("value"));

            await().ignoreExceptions().until(() -> old.ask("CLUSTER", "REPLICATE", id).equals("OK"));
            await().until(() -> old.info("replication").text("master_link_status").equals("up"));
            Run.expecting(0, "failover", any, old.address().toString());
            assertThat(old.ask("GET", "m")).isEqualTo("value");

            // the answer to a PSYNC that is still under way would undo the change of the ID
            await().until(() -> node.ask("INFO", "replication").text().contains("master_link_status:up"));
            long syncs = old.info("stats").number("sync_full");
            node.ask("DEBUG", "CHANGE-REPL-ID");
            old.ask("CLIENT", "KILL", "TYPE", "replica");
            await().until(() -> old.info("stats").number("sync_full") > syncs
                    && node.ask("INFO", "replication").text().contains("master_link_status:up"));
            assertThat(node.ask("DBSIZE").text()).isEqualTo("1");
        } finally {
            old.kill();
        }
    }
}
