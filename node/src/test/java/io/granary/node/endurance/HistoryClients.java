package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Feature;
import io.granary.node.endurance.feature.Features;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/** Clients that read and write at all members of a {@link DurableCluster}, and whose history has to be linearizable. */
final class HistoryClients {

    private static final int REST_MS_MAX = 300;

    private final DurableCluster cluster;
    private final Feature histories = Features.histories().getFirst();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Throwable> failures = new ArrayList<>();
    private volatile boolean over;

    HistoryClients(DurableCluster cluster) {
        this.cluster = cluster;
        histories.workers().forEach(worker -> threads.execute(() -> work(worker)));
    }

    private void work(Feature.Worker worker) {
        while (!over) {
            try (ClusterClient members = members()) {
                worker.work(members);
            } catch (IOException | RuntimeException | AssertionError failure) {
                failures.add(failure);
            }
            Pause.ms(1 + ThreadLocalRandom.current().nextInt(REST_MS_MAX));
        }
    }

    /** Stops the clients, and checks their history. */
    void check() throws IOException {
        cluster.await("the clients have worked", () -> !histories.needsMoreWork());
        over = true;
        threads.close();
        assertThat(failures).isEmpty();
        try (histories; ClusterClient members = members()) {
            histories.check(members);
        }
    }

    /** The clients take only the ports from this, and have connections of their own. */
    private ClusterClient members() {
        return new ClusterClient(cluster.running().stream().map(JvmNode::port).toList(), new HashSet<>(), 0, () -> true);
    }
}
