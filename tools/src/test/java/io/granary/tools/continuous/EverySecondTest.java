package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Feature;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Clients write in all shards during a continuous backup, while slots move and a primary stops. No second is missing. */
@Tag("system")
class EverySecondTest {

    private static final int PRIMARIES = 3;
    private static final int REST_MS = 20;
    private static final int REPLY_MS_MAX = 30_000;

    @Simulated
    void hasTheConfirmedWritesOfItsTime(@TempDir Path folder) throws IOException {
        ContinuousBackups backup = new ContinuousBackups(folder, List.of());
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(PRIMARIES, 1);
                ClusterClient client = new ClusterClient(cluster.nodes().stream().map(EmbeddedNode::port).toList(), new HashSet<>(),
                        REPLY_MS_MAX, () -> false)) {
            backup.begin(client);
            CompletableFuture<Void> changes = CompletableFuture.runAsync(() -> change(cluster));
            while (!changes.isDone()) {
                write(backup.workers(), client);
            }
            changes.join();
            backup.check(client);
        }
        assertThat(backup.news()).noneMatch(line -> line.contains("cannot be restored"));
    }

    private static void change(EmbeddedCluster cluster) {
        Pause.ms(1000);
        Run.expecting(0, "reshard", cluster.node(1).address(), "--from", cluster.node(1).id().hex(), "--to", cluster.node(2).id().hex(),
                "--slots", "3000", "--yes");
        Pause.ms(1000);
        cluster.node(0).stop();
        await().until(() -> cluster.node(PRIMARIES).view().myself().isPrimary());
        Pause.ms(1000);
    }

    private static void write(List<Feature.Worker> writers, ClusterClient client) {
        for (Feature.Worker writer : writers) {
            try {
                writer.work(client);
            } catch (IOException _) {
                // the primary has stopped, and the write may have run or not
            }
        }
        Pause.ms(REST_MS);
    }
}
