package io.granary.tools.durability;

import static io.granary.tools.durability.ShippedCluster.CLUSTER_MODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmMachine;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * No shipped configuration loses an acknowledged write when any machines lose their power. The nodes run in the simulator, whose disks lose
 * unsynced data. Only their addresses, ports and directories differ from what is shipped. {@link CrashTest} covers real processes.
 */
@Tag("system")
class PowerFailureTest {

    private static final int RANDOM_FAILURES = 3;
    /** Enough for a failover with the default node timeout. */
    private static final int ABSENCE_MS = 30_000;

    private final Map<Integer, TrialNode> nodes = new TreeMap<>();

    @TempDir
    private Path folder;

    @BeforeAll
    static void recordConfigurations(@TempDir Path scratch) throws IOException, InterruptedException {
        ShippedConfiguration.recordAll(scratch);
    }

    @AfterEach
    void end() {
        nodes.values().forEach(TrialNode::kill);
    }

    @Simulated
    void aSingleServerLosesNothing() throws IOException {
        assertThat(lostWrites(List.of())).isEmpty();
    }

    @Simulated
    void aClusterOfPlainServersLosesNothing() throws IOException {
        assertThat(lostWrites(List.of(CLUSTER_MODE))).isEmpty();
    }

    @Simulated
    void theNodesOfUpLoseNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.UP.directives())).isEmpty();
    }

    @Simulated
    void theImageLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.IMAGE.directives())).isEmpty();
    }

    @Simulated
    void composeLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.COMPOSE.directives())).isEmpty();
    }

    @Simulated
    void composeWithThreeNodesLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.COMPOSE_THREE_NODES.directives())).isEmpty();
    }

    @Simulated
    void thePackageLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.PACKAGE.directives())).isEmpty();
    }

    @Simulated
    void theChartLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.CHART.directives())).isEmpty();
    }

    @Simulated
    void kustomizeLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.KUSTOMIZE.directives())).isEmpty();
    }

    @Simulated
    void kustomizeWithThreeNodesLosesNothing() throws IOException {
        assertThat(lostWrites(ShippedConfiguration.KUSTOMIZE_THREE_NODES.directives())).isEmpty();
    }

    @Simulated
    void theOracleFindsTheLossesOfAsynchronousReplication() throws IOException {
        assertThat(lostWrites(List.of(CLUSTER_MODE, List.of("cluster-promise", "off")))).isNotEmpty();
    }

    @Simulated
    void theOracleFindsTheLossesOfEverysec() throws IOException {
        assertThat(lostWrites(List.of(CLUSTER_MODE, List.of("appendfsync", "everysec")))).isNotEmpty();
    }

    private List<Integer> lostWrites(List<List<String>> directives) throws IOException {
        ShippedCluster.start(directives, folder, nodes);
        String password = ShippedCluster.password(directives).orElse(null);
        // each configuration gets other random failures
        long seed = Simulation.seed() + directives.size();
        try (DurabilityOracle oracle = new DurabilityOracle(List.copyOf(nodes.keySet()), password,
                port -> machine(port).kill(true), port -> machine(port).start(), ABSENCE_MS, seed)) {
            oracle.failRandomMachines();
            oracle.failIsolatedPrimary(port -> changeLinks(port, Host::cutTowards), port -> changeLinks(port, Host::healTowards));
            oracle.failAll();
            for (int i = 1; i < RANDOM_FAILURES; i++) {
                oracle.failRandomMachines();
            }
            return oracle.lostWrites();
        }
    }

    private JvmMachine machine(int port) {
        return (JvmMachine) nodes.get(port).machine();
    }

    private void changeLinks(int port, BiConsumer<Host, Host> change) {
        machine(port).host().bothWays(change, nodes.keySet().stream().filter(other -> other != port).map(other -> machine(other).host()));
    }
}
