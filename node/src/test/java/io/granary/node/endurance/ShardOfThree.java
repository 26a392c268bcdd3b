package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One simulated shard of three nodes, its voters, and the faults of its network. */
final class ShardOfThree implements AutoCloseable {
    static final int NODE_TIMEOUT_MS = 2000;
    private static final int SEEDS = 3;

    enum Voters {
        /** The three nodes vote. They form and repair the shard from their seeds, as the containers do. */
        NAMED,
        /** The primary and two further primaries with one slot each vote. An operator forms and repairs the shard. */
        OWNERS
    }

    private final Voters voters;
    private final Path folders;
    private final List<String> directives;
    private final int replicas;
    private final List<SimulatedServer> nodes = new ArrayList<>();
    private final List<SimulatedServer> otherOwners = new ArrayList<>();
    private final Map<SimulatedServer, List<String>> addresses = new HashMap<>();
    private int moves;
    private long stalledUntilMs;

    /** With one replica, the third seed is a witness. */
    ShardOfThree(Path folders, Voters voters, int replicas, String... further) throws IOException {
        this.voters = voters;
        this.folders = folders;
        this.replicas = replicas;
        directives = Stream.concat(Stream.of("--cluster-enabled", "yes", "--cluster-node-timeout", Integer.toString(NODE_TIMEOUT_MS),
                "--cluster-promise", "on", "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                "--repl-diskless-sync-delay", "0", "--rdbcompression", "no",
                "--min-replicas-to-write", voters == Voters.OWNERS && replicas > 1 ? "1" : "0"), Stream.of(further)).toList();
        for (int i = 0; i < SEEDS; i++) {
            addMachine(i > replicas);
        }
        while (voters == Voters.OWNERS && otherOwners.size() < 2) {
            otherOwners.add(new SimulatedServer(folders, directives));
        }
    }

    void form() {
        startAll();
        if (voters == Voters.OWNERS) {
            order(nodes.getFirst(), "CLUSTER", "ADDSLOTSRANGE", "0", "16381");
            for (int i = 0; i < otherOwners.size(); i++) {
                order(otherOwners.get(i), "CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
                order(otherOwners.get(i), "CLUSTER", "ADDSLOTS", Integer.toString(16_382 + i));
                order(nodes.getFirst(), "CLUSTER", "MEET", "127.0.0.1", Integer.toString(otherOwners.get(i).port()));
            }
        }
        awaitRecovery();
    }

    private static void order(SimulatedServer node, String... command) {
        assertThat(OneRequest.tryAsk(node.port(), command)).isEqualTo("OK");
    }

    Voters voters() {
        return voters;
    }

    SimulatedServer addMachine(boolean witness) throws IOException {
        nodes.add(new SimulatedServer(folders, Stream.concat(directives.stream(),
                Stream.of("--machine-name", "m" + nodes.size(), "--cluster-witness", witness ? "yes" : "no")).toList()));
        return nodes.getLast();
    }

    List<SimulatedServer> nodes() {
        return List.copyOf(nodes);
    }

    /** The nodes of all shards. */
    List<SimulatedServer> cluster() {
        return Stream.concat(nodes.stream(), otherOwners.stream()).toList();
    }

    List<SimulatedServer> running() {
        return nodes.stream().filter(SimulatedServer::isRunning).toList();
    }

    void start(SimulatedServer node) {
        String seeds = nodes.stream().limit(SEEDS).map(SimulatedServer::address).collect(Collectors.joining(","));
        Stream<String> formation = voters == Voters.OWNERS ? Stream.empty() : Stream.of("--cluster-seed-nodes", seeds,
                "--cluster-init-primaries", "1", "--cluster-init-replicas", Integer.toString(replicas),
                "--cluster-init-voters", Integer.toString(SEEDS));
        node.startWith(Stream.concat(formation, addresses.getOrDefault(node, List.of()).stream()).toArray(String[]::new));
    }

    void startAll() {
        cluster().stream().filter(node -> !node.isRunning()).forEach(this::start);
    }

    /** The next process of the node has another IP address. The simulator routes by port, so the bus gets another port, too. */
    void move(SimulatedServer node) {
        moves++;
        addresses.put(node, List.of("--cluster-announce-ip", "127.0.1." + moves, "--cluster-port", Integer.toString(NodePorts.next())));
    }

    void cutOff(SimulatedServer node) {
        Simulation.note(node.port() + " is cut off");
        node.host().bothWays(Host::cutTowards, cluster().stream().map(SimulatedServer::host));
    }

    void heal() {
        Simulation.note("the network heals");
        cluster().forEach(one -> cluster().forEach(other -> one.host().healTowards(other.host())));
    }

    /** Drops all packets of a node for a while. Its old connections then need as long again, because TCP doubles its timeouts. */
    void flap(SimulatedServer node, long ms) {
        node.host().stallConnections(2 * ms);
        stalledUntilMs = Math.max(stalledUntilMs, nowMs() + (2 * ms));
        cutOff(node);
        Pause.ms(ms);
        heal();
    }

    /** How long the last flap still delays some connections. */
    long stalledMs() {
        return Math.max(0, stalledUntilMs - nowMs());
    }

    private static long nowMs() {
        return Duration.ofNanos(Simulation.nowNanos()).toMillis();
    }

    /** Waits until all nodes know only each other, have their votes, and are in sync. */
    void awaitRecovery() {
        await("the shard recovers").atMost(Duration.ofSeconds(40)).pollInterval(Duration.ofMillis(250)).until(() -> {
            List<NodeId> ids = cluster().stream().map(node -> node.view().myself().id()).toList();
            if (voters == Voters.OWNERS) {
                nodes.stream().filter(node -> node.view().isMine(0) && node.view().ok()).findFirst()
                        .ifPresent(primary -> replaceMembers(primary.view().myself().id(), ids));
            }
            return cluster().stream().map(SimulatedServer::view).allMatch(view -> view.ok()
                            && view.nodes().stream().map(NodeView::id).collect(Collectors.toSet()).equals(Set.copyOf(ids))
                            && !view.voters().list().isChanging() && (voters == Voters.OWNERS || view.voters().ids().containsAll(ids)))
                    && nodes.stream().filter(ShardOfThree::isInSync).count() == replicas;
        });
    }

    /** Takes the next step of {@code add-node} and {@code del-node}. A node may refuse it for now. */
    private void replaceMembers(NodeId primary, List<NodeId> present) {
        for (SimulatedServer node : cluster()) {
            ClusterView view = node.view();
            if (view.nodes().size() == 1) {
                order(node, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(otherOwners.getFirst().port()));
            } else if (nodes.contains(node) && view.myself().isPrimary() && !view.isMine(0)) {
                OneRequest.tryAsk(node.port(), "CLUSTER", "REPLICATE", primary.toString());
            }
            view.nodes().stream().filter(known -> !present.contains(known.id()) && !known.flags().contains(NodeFlag.HANDSHAKE))
                    .forEach(lost -> OneRequest.tryAsk(node.port(), "CLUSTER", "FORGET", lost.id().toString()));
        }
    }

    /** Whether the node is a replica that may replace its primary. */
    static boolean isInSync(SimulatedServer node) {
        String info = OneRequest.tryAsk(node.port(), "INFO", "replication", "promise");
        return info.contains("master_link_status:up") && (info.contains("write_quorum_counted:1") || info.contains("write_quorum:no"));
    }

    @Override
    public void close() {
        cluster().forEach(SimulatedServer::close);
    }
}
