package io.granary.tools.durability;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmMachine;
import io.granary.tools.cluster.LocalCluster;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.SimulatedMachine;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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

    private static final int FIRST_PORT = 7001;
    /** The distance between the further ports of a node. */
    private static final int PORT_DISTANCE = 100;
    private static final int RANDOM_FAILURES = 3;
    /** Enough for a failover with the default node timeout. */
    private static final int ABSENCE_MS = 30_000;
    private static final List<String> CLUSTER_MODE = List.of("cluster-enabled", "yes");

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
        start(directives);
        String password = values("requirepass", directives).map(List::getFirst).orElse(null);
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

    /** Nodes with seed nodes form their cluster by themselves. */
    private void start(List<List<String>> directives) throws IOException {
        Optional<Integer> seeds = values("cluster-seed-nodes", directives).map(words -> String.join(",", words).split(",").length);
        boolean clustered = directives.contains(CLUSTER_MODE);
        List<Integer> ports = IntStream.range(FIRST_PORT, FIRST_PORT + seeds.orElse(clustered ? LocalCluster.NODES : 1)).boxed().toList();
        List<String> addresses = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        for (int port : ports) {
            TrialNode node = new TrialNode(
                    SimulatedMachine.GRANARY, port, folder.resolve(Integer.toString(port)), arguments(directives, port, addresses));
            nodes.put(port, node);
            node.start();
        }
        if (clustered && seeds.isEmpty()) {
            Run.expecting(0, Stream.concat(Stream.of("create", "--yes", "--replicas", "1"), addresses.stream()).toArray(String[]::new));
        }
    }

    /** The directives as arguments, with the addresses of a simulated node. */
    private static List<String> arguments(List<List<String>> directives, int port, List<String> addresses) {
        List<String> arguments = new ArrayList<>();
        int furtherPort = port;
        for (List<String> words : directives) {
            List<String> values = new ArrayList<>(words.subList(1, words.size()));
            switch (words.getFirst()) {
                case "bind", "port", "dir", "logfile" -> {
                    continue;
                }
                case "standalone-port", "sentinel-port", "metrics-port" -> {
                    for (int i = 0; i < values.size(); i++) {
                        furtherPort += PORT_DISTANCE;
                        values.set(i, Integer.toString(furtherPort));
                    }
                }
                case "cluster-seed-nodes" -> values = addresses;
                case "metrics-bind" -> values = List.of("127.0.0.1");
                // Kubernetes replaces these variables
                default -> values.replaceAll(value -> value.replace("$(POD_IP)", "127.0.0.1").replace("$(ZONE)", "")
                        .replaceAll("\\$\\((POD|MACHINE|NAMESPACE)\\)", "name" + port));
            }
            arguments.add("--" + words.getFirst());
            arguments.addAll(values);
        }
        return arguments;
    }

    private static Optional<List<String>> values(String name, List<List<String>> directives) {
        return directives.stream().filter(words -> words.getFirst().equals(name)).findFirst().map(words -> words.subList(1, words.size()));
    }
}
