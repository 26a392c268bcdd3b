package io.granary.tools.durability;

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
import java.util.stream.IntStream;

/** Starts simulated nodes with the directives of a {@link ShippedConfiguration}. Only their addresses, ports and directories differ. */
final class ShippedCluster {

    static final int FIRST_PORT = 7001;
    static final List<String> CLUSTER_MODE = List.of("cluster-enabled", "yes");

    /** The distance between the further ports of a node. */
    private static final int PORT_DISTANCE = 100;

    private ShippedCluster() {}

    /**
     * Nodes with seed nodes form their cluster by themselves.
     *
     * @param nodes gets the nodes by their ports; the caller ends them
     */
    static void start(List<List<String>> directives, Path folder, Map<Integer, TrialNode> nodes) throws IOException {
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
            List<String> create = new ArrayList<>(List.of("create", "--yes", "--replicas", "1"));
            create.addAll(addresses);
            password(directives).ifPresent(password -> create.addAll(List.of("-a", password)));
            Run.expecting(0, create.toArray(String[]::new));
        }
    }

    static Optional<String> password(List<List<String>> directives) {
        return values("requirepass", directives).map(List::getFirst);
    }

    /** The directives as arguments, with the addresses of a simulated node. */
    static List<String> arguments(List<List<String>> directives, int port, List<String> addresses) {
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
