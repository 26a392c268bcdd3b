package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** The target of a move is late while writes wait for it. The source lets them go on, keeps the copy, and tries again. */
@Tag("system")
class LateHandOverTest {

    private DurableCluster cluster;
    private KeyWriters writers;

    @BeforeEach
    void letWritesGoOnAfterTheEndOfTheData() throws IOException {
        cluster = new DurableCluster(3000);
        cluster.newReplica("R1", cluster.p1);
        cluster.newReplica("R2", cluster.p2);
        cluster.awaitCountedReplicas();
        writers = new KeyWriters(cluster);
        writers.trickle();
        assertThat(cluster.p1.accepts("SET", "{b}late", "old")).isTrue();
        cluster.moveUntil(cluster.p2, "-> failover-paused");
        cluster.p2.host().cutTowards(cluster.p1.host());
        Simulation.awaitLogged("tries again", 0);
        assertThat(cluster.p1.accepts("SET", "{b}late", "new")).isTrue();
        cluster.p2.host().healTowards(cluster.p1.host());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void theSameMoveBringsTheLaterWrites() throws IOException {
        Simulation.awaitLogged("State: success", 0);
        requireAllWrites();
    }

    /** The target may still be ready, with data that are no longer complete. */
    @Simulated(seeds = 3)
    void noWriteIsLostIfEitherSideFailsMeanwhile() throws IOException {
        if (ThreadLocalRandom.current().nextBoolean()) {
            Simulation.awaitLogged("-> failover-paused", Simulation.lines().size());
            Pause.ms(ThreadLocalRandom.current().nextInt(20));
        }
        List<JvmNode> failed = List.of(List.of(cluster.p1), List.of(cluster.p2), List.of(cluster.p1, cluster.p2))
                .get(Math.floorMod(Simulation.seed(), 3));
        DurableCluster.fail(failed, false);
        cluster.awaitAbsenceOf(failed);
        cluster.startAllBut(List.of());
        requireAllWrites();
    }

    private void requireAllWrites() throws IOException {
        writers.checkWholeCluster();
        assertThat(cluster.running()).filteredOn(node -> node.view().isMine(DurableCluster.SLOT)).singleElement()
                .satisfies(owner -> assertThat(owner.ask("GET", "{b}late")).isEqualTo("new"));
    }
}
