package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Which of two replicas takes over, if one has had a full sync or has too little memory. */
@Tag("system")
class BestReplicaTest {

    private static final int KEYS = 20;

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode best;
    private JvmNode other;

    private void start(String... directives) {
        cluster = new DurableCluster(1000, directives);
        primary = cluster.p1;
        best = cluster.newReplica("R1", primary);
        other = cluster.newReplica("R2", primary);
        cluster.awaitCountedReplicas();
    }

    private void write(int valueBytes) {
        for (int i = 0; i < KEYS; i++) {
            String key = "{b}" + i;
            cluster.await("P1 takes a write", () -> primary.accepts("SET", key, "x".repeat(valueBytes)));
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void oldFilesStillCountAfterACrashBeforeTheNewOnesExist() {
        start();
        cluster.await("P1 takes a write", () -> primary.accepts("SET", "{b}0", "early"));
        Pause.ms(1000);
        other.kill();
        write(100);
        assertThat(best.accepts("CONFIG", "SET", "rdb-key-save-delay", "100000")).isTrue();
        int index = Simulation.lines().size();
        LoadingReplicaTest.forceFullSync(primary);
        Simulation.awaitLogged("Finished with success", index);

        best.kill();
        primary.loseData();
        cluster.startAllBut(List.of());

        cluster.awaitWhole();
        assertThat(best.ask("DBSIZE")).isEqualTo(Integer.toString(KEYS));
    }

    @Simulated
    void aReplicaThatWouldEvictLetsItsSiblingGoFirst() {
        start("--appendonly", "no", "--maxmemory-policy", "allkeys-lru");
        assertThat(other.accepts("CONFIG", "SET", "replica-priority", "1", "maxmemory", "1mb")).isTrue();
        write(100_000);
        Pause.ms(3000);

        primary.kill();

        cluster.await("a replica leads", () -> best.view().isMine(DurableCluster.SLOT) || other.view().isMine(DurableCluster.SLOT));
        assertThat(best.view().isMine(DurableCluster.SLOT)).isTrue();
        assertThat(best.ask("DBSIZE")).isEqualTo(Integer.toString(KEYS));
    }
}
