package io.granary.node.embedded;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.process.StartFailure;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.slots.Slot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster of real nodes in this JVM, formed and ready, on free ports of the loopback interface:
 *
 * <pre>{@code
 * try (EmbeddedCluster cluster = EmbeddedCluster.start(3)) {
 *     JedisCluster client = new JedisCluster(new HostAndPort("127.0.0.1", cluster.node(0).port()));
 * }
 * }</pre>
 *
 * Closing it stops the nodes and removes their files.
 */
public final class EmbeddedCluster implements AutoCloseable {

    static final String HOST = "127.0.0.1";

    private static final int PORT_TRIES = 20;

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String NOT_OK = "not all nodes of the cluster serve";
    private static final long POLL_NANOS = 5_000_000;

    private final Path directory;
    private final List<EmbeddedNode> nodes = new ArrayList<>();

    private EmbeddedCluster(Path directory) {
        this.directory = directory;
    }

    /**
     * Starts a number of nodes and forms a cluster. Returns when all of them serve clients.
     *
     * @param directives further arguments for every node, as on the command line: {@code "--maxmemory", "100mb"}. With
     *     {@code "--tls-cluster", "yes"} the nodes accept only TLS. With {@code "--logfile", "log"} each node writes its log
     *     below {@link #directory}
     */
    public static EmbeddedCluster start(int nodes, String... directives) {
        return start(ClusterPlan.of(nodes, 0, directives));
    }

    /**
     * Like {@link #start}, with replicas. The first nodes are the primaries. Then follows the first replica of each primary, in
     * the same order, then the second replica of each, and so on.
     */
    public static EmbeddedCluster startWithReplicas(int primaries, int replicasEach, String... directives) {
        return start(ClusterPlan.of(primaries, replicasEach, directives));
    }

    /** Starts the cluster of a plan: on given ports, for example. The order of the nodes is that of {@link #startWithReplicas}. */
    public static EmbeddedCluster start(ClusterPlan plan) {
        EmbeddedCluster cluster = unformed(plan);
        try {
            cluster.form(plan);
        } catch (RuntimeException failure) {
            cluster.close();
            throw failure;
        }
        return cluster;
    }

    /** Starts nodes that do not know each other and own no slots, for tests that form the cluster themselves. */
    public static EmbeddedCluster unformed(int nodes, String... directives) {
        return unformed(ClusterPlan.of(nodes, 0, directives));
    }

    /** As the other method, for the nodes of a plan. */
    public static EmbeddedCluster unformed(ClusterPlan plan) {
        if (System.getProperty("os.name").startsWith("Windows")) {
            throw new UnsupportedOperationException("On Windows, Granary needs WSL 2: run this program there, with a JDK for Linux");
        }
        EmbeddedCluster cluster = new EmbeddedCluster(temporaryDirectory());
        try {
            for (int i = 0; i < plan.nodes(); i++) {
                if (plan.firstPort() == 0) {
                    cluster.add(plan);
                } else {
                    cluster.add(plan, plan.firstPort() + i);
                }
            }
        } catch (RuntimeException failure) {
            cluster.close();
            throw failure;
        }
        return cluster;
    }

    private static Path temporaryDirectory() {
        try {
            return Files.createTempDirectory("granary-embedded");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Starts a node on a free port. If another process takes the port first, the node gets another one. */
    private void add(ClusterPlan plan) {
        StartFailure last = null;
        for (int i = 0; i < PORT_TRIES; i++) {
            try {
                start(plan, NodePorts.next());
                return;
            } catch (StartFailure failure) {
                last = failure;
            }
        }
        throw new IllegalStateException("no node could be started", last);
    }

    /** Starts a node on this port. */
    private void add(ClusterPlan plan, int port) {
        try {
            start(plan, port);
        } catch (StartFailure failure) {
            throw new IllegalStateException("no node can start on port " + port + ": " + failure.getMessage(), failure);
        }
    }

    private void start(ClusterPlan plan, int port) throws StartFailure {
        List<String> directives = new ArrayList<>(plan.directives());
        if (plan.isWitness(nodes.size())) {
            directives.addAll(List.of("--cluster-witness", "yes"));
        }
        EmbeddedNode node = new EmbeddedNode(port, directoryOf(port), directives, plan.surroundings().apply(port));
        node.startOrFail();
        nodes.add(node);
    }

    private Path directoryOf(int port) {
        try {
            return PrivateFiles.createDirectories(directory.resolve(Integer.toString(port)));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Gives every primary its share of the slots, makes the nodes meet, appoints replicas and voters, and waits until all serve. */
    private void form(ClusterPlan plan) {
        int primaries = plan.primaries();
        for (int i = 0; i < primaries; i++) {
            int first = Slot.COUNT * i / primaries;
            int end = Slot.COUNT * (i + 1) / primaries;
            nodes.get(i).takeSlots(IntStream.range(first, end).toArray(), i + 1L);
        }
        meetStrangers();
        await(() -> {
            // on a busy machine, a handshake may expire
            meetStrangers();
            return isOk();
        }, NOT_OK);
        for (int i = primaries; i < nodes.size() && !plan.isWitness(i); i++) {
            nodes.get(i).replicate(nodes.get(i % primaries));
        }
        if (plan.voting() != Voting.OWNERS) {
            List<EmbeddedNode> voters = List.of(node(0), node(1), plan.voting() == Voting.WITNESS ? nodes.getLast() : node(2));
            await(() -> node(0).nameVoters(voters) && nodes.stream().map(node -> node.view().voters().list())
                    .allMatch(list -> list.isNamed() && !list.isChanging()), "not all nodes know the voters");
        }
        awaitOk();
        await(() -> nodes.stream().allMatch(EmbeddedNode::hasAgreed), "not all nodes have the same shared state");
    }

    /** Lets the first node meet the nodes that it does not know, unless it is doing so. */
    private void meetStrangers() {
        ClusterView view = nodes.getFirst().view();
        if (view.nodes().size() < nodes.size()) {
            nodes.stream().filter(other -> view.node(other.id()) == null).forEach(nodes.getFirst()::meet);
        }
    }

    /** Waits until every node runs, knows all others and serves clients, and all replicas are in sync and can be elected. */
    public void awaitOk() {
        await(this::isOk, NOT_OK);
        await(() -> nodes.stream().allMatch(this::canTakeOver), "not all replicas can take over");
    }

    /** True for a node that is no replica. */
    private boolean canTakeOver(EmbeddedNode node) {
        NodeId primary = node.view().myself().primary();
        return nodes.stream().filter(other -> other.id().equals(primary)).noneMatch(node::awaitsWriteQuorumOf);
    }

    private boolean isOk() {
        return nodes.stream().allMatch(node -> node.isRunning() && node.isContentWith(nodes.size()));
    }

    private static void await(BooleanSupplier condition, String otherwise) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException(otherwise + " after " + PATIENCE);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** All nodes, running or not. */
    public List<EmbeddedNode> nodes() {
        return List.copyOf(nodes);
    }

    /** The node with this index, from 0. */
    public EmbeddedNode node(int index) {
        return nodes.get(index);
    }

    /** Where the nodes' files are, a directory for each port. */
    public Path directory() {
        return directory;
    }

    @Override
    public void close() {
        nodes.forEach(EmbeddedNode::stop);
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).forEach(file -> {
                try {
                    Files.deleteIfExists(file);
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            });
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
