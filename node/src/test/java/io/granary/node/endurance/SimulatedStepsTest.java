package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Features;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.command.SlotCall;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Nodes keep their promises in every moment. The seed decides the settings, the features, the faults, and how all threads run. */
class SimulatedStepsTest {

    @Simulated
    void theChecksOfKeysAndLocksAreOn() {
        assertThat(SlotCall.class.desiredAssertionStatus()).isTrue();
    }

    @Simulated
    @Tag("system")
    void aNodeKeepsItsPromises(@TempDir Path folder) {
        Plays.simulateNode(folder);
    }

    @Simulated
    @Tag("system")
    void aClusterKeepsItsPromises(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_FILES, Features::few);
        Situations.count();
    }

    /** With the default settings, with files, and with a quorum; also while nodes join, leave and lose their disks. */
    @Simulated(seeds = 2)
    @Tag("system")
    void aClusterKeepsItsPromisesInProduction(@TempDir Path folder) throws IOException {
        Plays.simulateProduction(folder);
        Situations.count();
        Situations.countOfProduction();
    }

    @Simulated
    @Tag("soak")
    void aClusterKeepsItsWritesWhileNodesChange(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_CHANGING_NODES, _ -> Features.histories());
    }

    @Simulated
    @Tag("soak")
    @Tag("scale")
    void aClusterOfThirtyPrimariesKeepsItsPromises(@TempDir Path folder) throws IOException {
        Plays.simulateManyPrimaries(folder);
    }

    /** The mix for long runs. It gives most of the time to the plays that find most. */
    @Simulated
    @Tag("soak")
    void anyPlay(@TempDir Path folder) throws IOException {
        switch (Math.floorMod(Simulation.seed(), 10)) {
            case 0, 5 -> aNodeKeepsItsPromises(folder);
            case 3 -> aClusterKeepsItsPromises(folder);
            case 6 -> theRepliesOfAClusterAreLinearizable(folder);
            default -> aClusterKeepsItsPromisesInProduction(folder);
        }
    }

    @Simulated
    @Tag("soak")
    void aClusterServesItsClientsDuringPlannedChanges(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.PLANNED, Features::few);
    }

    @Simulated
    @Tag("system")
    void aClusterThatTurnsItsFilesOffKeepsItsPromises(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITHOUT_FILES, Features::few);
    }

    /** Reads are linearizable only with the directive. Odd seeds enable it, so that CI always checks them. */
    @Simulated
    @Tag("system")
    void theRepliesOfAClusterAreLinearizable(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_FILES, _ -> Features.histories());
    }

    @Simulated
    @Tag("soak")
    void aClusterThatFollowsAServerRepeatsEachChangeOnce(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_FILES, _ -> Features.following());
    }

    @Simulated
    @Tag("system")
    void aClusterThatTakesOverFromAServerLosesNoWrite(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_FILES, _ -> Features.takingOver());
    }

    @Simulated
    @Tag("system")
    void aClusterKeepsItsWritesWhileNodesRunOutOfMemory(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_FILES, _ -> Features.shortOfMemory());
    }

    @Simulated
    @Tag("system")
    void aClusterKeepsTheKeysOfAnUndo(@TempDir Path folder) throws IOException {
        Plays.simulateCluster(folder, Course.WITH_FILES, _ -> Features.undoing());
    }
}
