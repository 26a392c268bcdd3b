package io.granary.node.endurance;

import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One simulated shard of three voters that form it from their seeds, as the containers do, and the faults of its machines. */
final class SeededShard implements AutoCloseable {
    static final int NODE_TIMEOUT_MS = 2000;
    private static final int SEEDS = 3;

    private final Path folders;
    private final List<String> directives;
    private final int replicas;
    private final List<SimulatedServer> nodes = new ArrayList<>();
    private final Map<SimulatedServer, List<String>> addresses = new HashMap<>();
    private int moves;

    /** With one replica, the third seed is a witness. */
    SeededShard(Path folders, int replicas, String... further) throws IOException {
        this.folders = folders;
        this.replicas = replicas;
        directives = Stream.concat(Stream.of("--cluster-enabled", "yes", "--cluster-node-timeout", Integer.toString(NODE_TIMEOUT_MS),
                "--cluster-promise", "on", "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                "--repl-diskless-sync-delay", "0", "--cluster-init-primaries", "1", "--cluster-init-replicas", Integer.toString(replicas),
                "--cluster-init-voters", Integer.toString(SEEDS)), Stream.of(further)).toList();
        for (int i = 0; i < SEEDS; i++) {
            addMachine(i > replicas);
        }
    }

    SimulatedServer addMachine(boolean witness) throws IOException {
        nodes.add(new SimulatedServer(folders, Stream.concat(directives.stream(),
                Stream.of("--machine-name", "m" + nodes.size(), "--cluster-witness", witness ? "yes" : "no")).toList()));
        return nodes.getLast();
    }

    List<SimulatedServer> nodes() {
        return List.copyOf(nodes);
    }

    List<SimulatedServer> running() {
        return nodes.stream().filter(SimulatedServer::isRunning).toList();
    }

    void start(SimulatedServer node) {
        String seeds = nodes.stream().limit(SEEDS).map(SimulatedServer::address).collect(Collectors.joining(","));
        node.startWith(Stream.concat(Stream.of("--cluster-seed-nodes", seeds), addresses.getOrDefault(node, List.of()).stream())
                .toArray(String[]::new));
    }

    void startAll() {
        nodes.stream().filter(node -> !node.isRunning()).forEach(this::start);
    }

    /** The next process of the node has another IP address. The simulator routes by port, so the bus gets another port, too. */
    void move(SimulatedServer node) {
        moves++;
        addresses.put(node, List.of("--cluster-announce-ip", "127.0.1." + moves, "--cluster-port", Integer.toString(NodePorts.next())));
    }

    void cutOff(SimulatedServer node) {
        Simulation.note(node.port() + " is cut off");
        nodes.stream().filter(other -> other != node).forEach(other -> {
            node.host().cutTowards(other.host());
            other.host().cutTowards(node.host());
        });
    }

    void heal() {
        Simulation.note("the network heals");
        nodes.forEach(one -> nodes.forEach(other -> one.host().healTowards(other.host())));
    }

    /** Drops all packets of a node for a while. Its old connections then need as long again, because TCP doubles its timeouts. */
    void flap(SimulatedServer node, long ms) {
        node.host().stallConnections(2 * ms);
        cutOff(node);
        Pause.ms(ms);
        heal();
    }

    /** Waits until all nodes know only each other, vote, and are in sync. */
    void awaitRecovery() {
        await("the shard recovers").atMost(Duration.ofSeconds(40)).pollInterval(Duration.ofMillis(250)).until(() -> {
            List<NodeId> ids = nodes.stream().map(node -> node.view().myself().id()).toList();
            return nodes.stream().map(SimulatedServer::view).allMatch(view -> view.ok() && view.nodes().size() == ids.size()
                            && !view.voters().list().isChanging() && view.voters().ids().containsAll(ids))
                    && nodes.stream().filter(SeededShard::isInSync).count() == replicas;
        });
    }

    /** Whether the node is a replica that may replace its primary. */
    static boolean isInSync(SimulatedServer node) {
        String info = PlayCluster.ask(node.port(), "INFO", "replication", "promise");
        return info.contains("master_link_status:up") && (info.contains("write_quorum_counted:1") || info.contains("write_quorum:no"));
    }

    @Override
    public void close() {
        nodes.forEach(SimulatedServer::close);
    }
}
