package io.granary.tools.trial;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static io.granary.tools.trial.RealSentinels.NAME;
import static io.granary.tools.trial.TrialCluster.require;

import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A primary and two replicas whose clients ask Sentinels: three nodes of Granary that vote, or another server with three Sentinel
 * processes. It uses nine ports: those of the nodes, of the Sentinels, and of Granary's standalone server.
 */
final class WatchedServer implements AutoCloseable {

    static final int NODES = 3;
    private static final int ASK_MS = 10_000;

    private final int firstPort;
    private final Path folder;
    private final int timeoutMs;
    private final boolean apart;
    private final List<TrialNode> nodes = new ArrayList<>();
    /** Where the clients of each node connect without the {@link #network}. */
    private final List<Address> servers = new ArrayList<>();
    /** The port that the Sentinels name for each node. */
    private final List<Integer> named = new ArrayList<>();
    private final RealSentinels processes = new RealSentinels();
    private @Nullable Network network;
    private @Nullable TrialCluster cluster;

    /**
     * @param timeoutMs after which a silent primary is down
     * @param apart whether a node can be cut off
     */
    WatchedServer(int firstPort, Path folder, int timeoutMs, boolean apart) {
        this.firstPort = firstPort;
        this.folder = folder;
        this.timeoutMs = timeoutMs;
        this.apart = apart;
    }

    void startWithSentinels(Program program) throws IOException {
        network = apart ? new Network() : null;
        for (int i = 0; i < NODES; i++) {
            named.add(network == null ? firstPort + i : network.open(i, firstPort + i));
            TrialNode node = new TrialNode(program, firstPort + i, folder.resolve("server-" + i),
                    List.of("--save", "", "--repl-diskless-sync-delay", "0", "--replica-announce-port", named.getLast().toString()));
            nodes.add(node);
            servers.add(node.address());
            node.start();
            await(node + " does not answer", node::answers);
            if (i > 0) {
                node.ask("REPLICAOF", Address.LOOPBACK, named.getFirst());
            }
        }
        await("the replicas are not in sync", () -> hasReplicas(0));
        // with the default, Sentinels would wait for six minutes after a tie
        processes.start(program, sentinel(0).port(), folder, Address.local(named.getFirst()),
                "down-after-milliseconds " + timeoutMs, "failover-timeout " + 2 * timeoutMs);
    }

    void startWithVoters(Program granary, String... directives) throws IOException {
        List<Program> programs = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            named.add(firstPort + 2 * NODES + i);
            servers.add(Address.local(named.getLast()));
            programs.add(new Program(granary.name(), Stream.concat(granary.words().stream(), Stream.of(
                    "--standalone-port", named.getLast().toString(), "--sentinel-port", Integer.toString(sentinel(i).port()))).toList()));
        }
        cluster = apart ? TrialCluster.startUnformedApart(programs, firstPort, folder, timeoutMs, directives)
                : TrialCluster.startUnformed(programs, firstPort, folder, timeoutMs, directives);
        nodes.addAll(cluster.nodes());
        network = cluster.network();
        cluster.form(1);
        List<String> naming = Stream.concat(Stream.of("CLUSTER", "VOTERS", "SET"), nodes.stream().map(node -> node.self().id())).toList();
        await("the voters cannot be named", () -> nodes.getFirst().ask(naming.toArray()).equals("OK"));
    }

    List<TrialNode> nodes() {
        return nodes;
    }

    /** Only after {@link #startWithVoters}. */
    TrialCluster cluster() {
        return Objects.requireNonNull(cluster);
    }

    int timeoutMs() {
        return timeoutMs;
    }

    Address server(int node) {
        return servers.get(node);
    }

    Address sentinel(int node) {
        return Address.local(firstPort + NODES + node);
    }

    /** The node that a Sentinel names as the primary; -1 for another port. */
    int primary(Connection sentinel) throws IOException {
        return named.indexOf(Integer.parseInt(sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME).items().getLast().text()));
    }

    /** Waits until all Sentinels name a primary with two replicas, and could replace it. Returns it. */
    int awaitSettled() throws IOException {
        for (int i = 0; i < NODES; i++) {
            Address address = sentinel(i);
            await("the Sentinel " + address + " does not settle", () -> {
                try (Connection sentinel = Connection.open(address, ASK_MS)) {
                    int primary = primary(sentinel);
                    return primary >= 0 && hasReplicas(primary) && sentinel.text("SENTINEL", "CKQUORUM", NAME).startsWith("OK " + NODES);
                }
            });
        }
        processes.awaitReplicas(NODES - 1);
        try (Connection sentinel = Connection.open(sentinel(0), ASK_MS)) {
            return primary(sentinel);
        }
    }

    void awaitPrimaryOtherThan(int node) throws IOException {
        await("no replica takes over", () -> {
            try (Connection sentinel = Connection.open(sentinel((node + 1) % NODES), ASK_MS)) {
                int primary = primary(sentinel);
                return primary >= 0 && primary != node && nodes.get(primary).info("replication").text("role").equals("master");
            }
        });
    }

    /** A further primary that has lost its last slot may have become a third replica. */
    private boolean hasReplicas(int node) throws IOException {
        InfoText info = nodes.get(node).info("replication");
        return IntStream.range(0, NODES - 1).allMatch(replica -> info.text("slave" + replica).contains("state=online"))
                && (!info.fields().containsKey("write_quorum_replicas") || info.number("write_quorum_replicas") >= NODES - 1);
    }

    /** Separates a node from the other nodes and from the Sentinel processes, which the network does not recognize. */
    void cutOff(int node) {
        List<Integer> others = IntStream.range(Network.STRANGER, NODES).filter(other -> other != node).boxed().toList();
        Network cables = Objects.requireNonNull(network);
        cables.cut(List.of(node), others);
        cables.cut(others, List.of(node));
    }

    void heal() {
        Objects.requireNonNull(network).heal();
    }

    /** Waits for a condition whose requests may fail meanwhile. */
    static void await(String otherwise, Deadline.Condition condition) throws IOException {
        Deadline deadline = Deadline.inMs(TIMEOUT_MS);
        require(deadline.await(() -> {
            try {
                return condition.holds();
            } catch (IOException failure) {
                require(!deadline.passed(), otherwise + ": " + failure.getMessage());
                return false;
            }
        }), otherwise);
    }

    @Override
    public void close() {
        processes.close();
        nodes.forEach(TrialNode::kill);
        if (network != null) {
            network.close();
        }
    }
}
