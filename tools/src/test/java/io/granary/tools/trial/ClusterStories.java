package io.granary.tools.trial;

import io.granary.node.simulation.Simulation;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stories of a cluster. All stories in real time share one cluster of real processes, which starts before the first of them and ends after
 * the last. Each play of a simulated story gets a simulated cluster of its own.
 */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ClusterStories {

    /** Long, so that a busy machine causes no failover. Our nodes notice a killed process without the timeout. */
    protected static final int NODE_TIMEOUT_MS = 15_000;
    /** For stories that need the timeout: a node is silent, or redis-server has to notice a killed one. */
    protected static final int SHORT_NODE_TIMEOUT_MS = 2000;

    protected Path folder;
    protected TrialCluster cluster;

    /** Starts the nodes, of ours or of others. */
    protected abstract TrialCluster start(Program granary) throws IOException;

    /** What is to be done once with the nodes before the first story. */
    protected void prepare() throws IOException {}

    @BeforeAll
    final void useFolder(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path files) {
        folder = files;
    }

    @BeforeEach
    final void form() throws IOException {
        if (cluster != null) {
            return;
        }
        if (Simulation.isRunning()) {
            folder = Files.createTempDirectory("nodes");
        }
        cluster = start(Simulation.isRunning() ? SimulatedMachine.GRANARY : Program.granary(TestLauncher.writeTo(folder)));
        prepare();
    }

    @AfterEach
    final void endPlay() {
        if (Simulation.isRunning()) {
            end();
        }
    }

    @AfterAll
    final void end() {
        if (cluster != null) {
            cluster.close();
        }
    }
}
