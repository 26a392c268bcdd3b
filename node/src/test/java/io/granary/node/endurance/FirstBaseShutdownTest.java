package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A node gets SIGTERM while its append-only file does not have all data yet. */
@Tag("system")
class FirstBaseShutdownTest {

    private DurableCluster cluster;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(1000, "--rdb-key-save-delay", "500000");
        cluster.await("P1 takes a write", () -> cluster.p1.accepts("MSET", "{b}1", "x", "{b}2", "x"));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private JvmNode replicaAfterItsFullSync() {
        JvmNode replica = cluster.newReplica("R1", cluster.p1);
        Simulation.awaitLogged("Finished with success", 0);
        return replica;
    }

    @Simulated
    void aReplicaEndsWhenTheFileIsComplete() {
        replicaAfterItsFullSync().terminate();

        cluster.p1.loseData();
        requireKeysAfterRestart();
    }

    @Simulated
    void aPrimaryEndsWhenTheFileIsComplete() {
        assertThat(cluster.p1.accepts("CONFIG", "SET", "appendonly", "no")).isTrue();
        Pause.ms(1000);
        assertThat(cluster.p1.accepts("CONFIG", "SET", "appendonly", "yes")).isTrue();

        cluster.p1.terminate();

        Simulation.awaitLogged("The shutdown waits for it", 0);
        requireKeysAfterRestart();
    }

    @Simulated
    void aNodeStaysUpIfItCannotWriteTheFile() {
        JvmNode replica = replicaAfterItsFullSync();
        replica.disk().full(true);

        assertThatThrownBy(replica::terminate).hasMessageContaining("refuses to shut down");
    }

    @Simulated
    void aNodeStaysUpIfItCannotOpenTheFolder() throws IOException {
        assertThat(cluster.p1.accepts("CONFIG", "SET", "appendonly", "no")).isTrue();
        Pause.ms(1000);
        Files.writeString(cluster.p1.folder().resolve("appendonlydir/appendonly.aof.manifest"), "no manifest\n");
        assertThat(cluster.p1.accepts("CONFIG", "SET", "appendonly", "yes")).isTrue();

        assertThatThrownBy(cluster.p1::terminate).hasMessageContaining("refuses to shut down");
    }

    private void requireKeysAfterRestart() {
        cluster.startAllBut(List.of());
        cluster.awaitWhole();
        assertThat(cluster.p1.ask("DBSIZE")).isEqualTo("2");
    }
}
