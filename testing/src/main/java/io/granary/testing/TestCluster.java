package io.granary.testing;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.Surroundings;
import io.granary.node.condition.ClientRules;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNetwork;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.SocketClient;
import io.granary.resp.Frame;
import io.granary.resp.ProtocolException;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A cluster for the test of an application: real nodes in this JVM, faults on demand, and a clock that the test moves.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(3, 1)) {
 *     cluster.kill(cluster.primaryOf("cart:42"));
 *     cluster.clock().advance(Duration.ofMinutes(30));
 *     cluster.awaitOk();
 * }
 * }</pre>
 *
 * <p>To clients, each fault looks as it does in a deployed cluster. A killed node has lost its memory. Its replicas have each write
 * that it had acknowledged, unless the cluster runs with {@code "--cluster-promise", "off"}.
 */
public final class TestCluster implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_NANOS = 5_000_000;
    /** The target of a failed move needs a moment to remove the data that it got. */
    private static final long RETRY_NANOS = 100_000_000;

    /** Short, so that the others notice a silent node soon. A killed node is noticed at once. */
    private static final String NODE_TIMEOUT_MS = "2000";

    private final TestClock clock;
    private final Map<Integer, TestDisk> disks = new ConcurrentHashMap<>();
    private final EmbeddedNetwork network = new EmbeddedNetwork(disks.keySet());
    private final Set<EmbeddedNode> paused = ConcurrentHashMap.newKeySet();
    private final Map<String, CommandRule> rules = new ConcurrentHashMap<>();
    private final ClusterPlan plan;
    private final EmbeddedCluster cluster;
    private long seed = System.nanoTime();
    private @Nullable Chaos chaos;

    private TestCluster(ClusterPlan wanted) {
        plan = wanted.in(this::surroundings);
        clock = new TestClock(nodeTimeout(wanted.directives()));
        cluster = EmbeddedCluster.start(plan);
    }

    private Surroundings surroundings(int port) {
        TestDisk disk = disks.computeIfAbsent(port, _ -> new TestDisk());
        return new Surroundings(clock.forNodes(), disk, network.of(port), PeerProtection::isPublic, this::decide);
    }

    /**
     * Starts a cluster on free ports. Returns when it serves clients.
     *
     * @param directives further arguments for every node, as on the command line: {@code "--maxmemory", "100mb"}
     */
    public static TestCluster start(int primaries, int replicasEach, String... directives) {
        return start(ClusterPlan.of(primaries, replicasEach, directives));
    }

    /** Starts the cluster of a plan: on given ports, for example. Its nodes get the clock, the disks and the network of the test. */
    public static TestCluster start(ClusterPlan plan) {
        List<String> given = plan.directives();
        String[] directives = given.contains("--cluster-node-timeout") ? given.toArray(String[]::new)
                : concat(given, "--cluster-node-timeout", NODE_TIMEOUT_MS);
        return new TestCluster(new ClusterPlan(
                plan.primaries(), plan.replicasEach(), plan.firstPort(), List.of(directives), plan.surroundings(), plan.voting()));
    }

    static TestCluster start(GranaryTest wanted) {
        ClusterPlan plan = ClusterPlan.of(wanted.primaries(), wanted.replicasEach(), wanted.directives());
        return start(wanted.witness() ? plan.withWitness() : wanted.voters() ? plan.withVoters() : plan);
    }

    private static Duration nodeTimeout(List<String> directives) {
        return Duration.ofMillis(Long.parseLong(directives.get(directives.lastIndexOf("--cluster-node-timeout") + 1)));
    }

    private static String[] concat(List<String> first, String... second) {
        String[] all = first.toArray(new String[first.size() + second.length]);
        System.arraycopy(second, 0, all, first.size(), second.length);
        return all;
    }

    // ---- the nodes ----

    /** The cluster without faults. */
    public EmbeddedCluster cluster() {
        return cluster;
    }

    /** All nodes, running or not. The first ones were started as primaries, the others as replicas. A witness is the last. */
    public List<EmbeddedNode> nodes() {
        return cluster.nodes();
    }

    /** The addresses of all nodes, for the configuration of a client. */
    public List<InetSocketAddress> addresses() {
        return nodes().stream().map(node -> new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port())).toList();
    }

    /** The primary that serves a key. Waits if the cluster has no such primary at the moment. */
    public EmbeddedNode primaryOf(String key) {
        return primaryOf(Slot.of(key.getBytes(StandardCharsets.UTF_8)));
    }

    private EmbeddedNode primaryOf(int slot) {
        await(() -> ownerOf(slot) != null, "no running node owns slot " + slot);
        return Objects.requireNonNull(ownerOf(slot));
    }

    boolean hasReplicas() {
        return plan.replicasEach() > 0;
    }

    int shards() {
        return plan.primaries();
    }

    /** The primary that has the first of the slots that a shard had at the start. */
    EmbeddedNode primaryOfShard(int shard) {
        return primaryOf(Slot.COUNT * shard / plan.primaries());
    }

    int lastSlotOf(EmbeddedNode primary) {
        ClusterView view = primary.view();
        return view.ranges().stream().filter(range -> range.owner().id().equals(primary.id())).toList().getLast().last();
    }

    /** The running replicas of a node, which may be none. */
    public List<EmbeddedNode> replicasOf(EmbeddedNode primary) {
        List<Integer> ports = primary.view().replicasOf(primary.id()).stream().map(NodeView::port).toList();
        return serving().stream().filter(node -> ports.contains(node.port())).toList();
    }

    /** Of two nodes that claim a slot, the one with the higher config epoch is right. */
    private @Nullable EmbeddedNode ownerOf(int slot) {
        return serving().stream().filter(node -> node.view().isMine(slot) && node.view().myself().isPrimary())
                .max(Comparator.comparingLong(node -> node.view().myself().configEpoch())).orElse(null);
    }

    private List<EmbeddedNode> serving() {
        return nodes().stream().filter(node -> node.isRunning() && !paused.contains(node)).toList();
    }

    // ---- faults ----

    /** Ends a node as SIGKILL does. Its data in memory are lost. {@link #restart} starts it again. */
    public void kill(EmbeddedNode node) {
        paused.remove(node);
        node.stop();
    }

    /** Starts a killed node again, with its files and its port. It joins the cluster as a replica if another node has replaced it. */
    public void restart(EmbeddedNode node) {
        node.start();
    }

    /** Makes a node silent, as SIGSTOP does. Its sockets stay open, but the node does not answer. */
    public void pause(EmbeddedNode node) {
        node.pause();
        paused.add(node);
    }

    /** Ends the pause of a node. */
    public void resume(EmbeddedNode node) {
        paused.remove(node);
        node.resume();
    }

    /** Cuts the network between two nodes. Clients still reach both. */
    public void cut(EmbeddedNode one, EmbeddedNode other) {
        network.cut(one.port(), other.port());
    }

    /** Cuts the network between a node and all others. Clients still reach it. */
    public void isolate(EmbeddedNode node) {
        nodes().stream().filter(other -> other != node).forEach(other -> cut(node, other));
    }

    /** Repairs the network between all nodes. */
    public void heal() {
        network.heal();
    }

    /** Fills the disk of a node. What the node writes from now on fails, until {@link #clearDisk}. */
    public void fillDisk(EmbeddedNode node) {
        disk(node).fill();
    }

    /** Makes room on the disk of a node. */
    public void clearDisk(EmbeddedNode node) {
        disk(node).empty();
    }

    private TestDisk disk(EmbeddedNode node) {
        return Objects.requireNonNull(disks.get(node.port()));
    }

    /** Moves the slot of a key, with all its keys, to another primary. Returns when clients are redirected to it. */
    public void moveSlotOf(String key, EmbeddedNode target) {
        moveSlot(Slot.of(key.getBytes(StandardCharsets.UTF_8)), target);
    }

    /** A source gives up a move if the target is silent for a second, as on a busy machine. Then the move begins again. */
    void moveSlot(int slot, EmbeddedNode target) {
        EmbeddedNode source = primaryOf(slot);
        if (source == target) {
            return;
        }
        String number = Integer.toString(slot);
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        BooleanSupplier moved = () -> target.view().isMine(slot) && !source.view().isMine(slot);
        String otherwise = "slot " + slot + " has not moved to " + target;
        while (true) {
            order(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", number, number, "NODE", target.id().hex());
            await(() -> moved.getAsBoolean() || failureOfLastMove(source, slot) != null, otherwise);
            if (moved.getAsBoolean()) {
                return;
            }
            if (System.nanoTime() - endNanos > 0) {
                throw new IllegalStateException(otherwise + ": " + failureOfLastMove(source, slot));
            }
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    /** Why the last move of a slot away from a node has failed; null if it has not. The node lists the newest move first. */
    private @Nullable String failureOfLastMove(EmbeddedNode source, int slot) {
        for (Frame job : order(source, "CLUSTER", "GETSLOTMIGRATIONS").items()) {
            Map<String, Frame> fields = new HashMap<>();
            for (int i = 0; i < job.items().size(); i += 2) {
                fields.put(job.items().get(i).text(), job.items().get(i + 1));
            }
            UnaryOperator<String> field = name -> Objects.requireNonNull(fields.get(name)).text();
            if (field.apply("slot_ranges").equals(slot + "-" + slot)) {
                return field.apply("state").equals("failed") ? field.apply("message") : null;
            }
        }
        return null;
    }

    /** Makes a replica the primary of its shard, without losing a write. Returns when it is the primary. */
    public void failover(EmbeddedNode replica) {
        order(replica, "CLUSTER", "FAILOVER");
        await(() -> replica.view().myself().isPrimary(), replica + " has not become a primary");
    }

    /** The password for clients; null if they need none. */
    @Nullable String password() {
        int name = plan.directives().lastIndexOf("--requirepass");
        return name < 0 ? null : plan.directives().get(name + 1);
    }

    /** Deletes all keys. */
    public void flush() {
        serving().stream().filter(node -> node.view().myself().isPrimary()).forEach(node -> order(node, "FLUSHALL"));
    }

    private Frame order(EmbeddedNode node, String... command) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port());
        try (SocketClient client = SocketClient.open(address, null, TIMEOUT.toMillis())) {
            String password = password();
            if (password != null) {
                ask(node, client, "AUTH", password);
            }
            return ask(node, client, command);
        } catch (IOException failure) {
            throw new UncheckedIOException("node " + node + " cannot be asked", failure);
        }
    }

    private static Frame ask(EmbeddedNode node, SocketClient client, String... command) throws IOException {
        client.sendEncoded(RequestEncoder.encode(command));
        try {
            Frame reply = client.frame();
            if (reply.isError()) {
                throw new IllegalStateException("node " + node + " refuses " + String.join(" ", command) + ": " + reply.text());
            }
            return reply;
        } catch (ProtocolException wrong) {
            throw new IOException("node " + node + " does not speak RESP on its port; is it encrypted?", wrong);
        }
    }

    /** The rule for a command, such as {@code "SET"} or {@code "CLIENT SETNAME"}. It applies to the clients of all nodes. */
    public CommandRule on(String command) {
        return rules.computeIfAbsent(command.strip().toLowerCase(Locale.ROOT).replace(' ', '|'), _ -> new CommandRule());
    }

    private ClientRules.@Nullable Decision decide(String command, Object client) {
        CommandRule rule = rules.get(command);
        return rule == null ? null : rule.decide(client);
    }

    // ---- time ----

    /** The clock of all nodes. */
    public TestClock clock() {
        return clock;
    }

    // ---- faults by chance ----

    /** Sets the seed for {@link #chaos}. The same seed gives the same faults in the same order. */
    public TestCluster seed(long value) {
        seed = value;
        return this;
    }

    /**
     * Starts to cause faults, one after the other, and returns at once. At the end all nodes run again, and the network is whole.
     * {@link Chaos#await} waits for that.
     */
    public Chaos chaos(Duration time) {
        if (chaos != null) {
            chaos.await();
        }
        chaos = new Chaos(this, seed, time);
        return chaos;
    }

    // ---- the end of faults ----

    /**
     * Waits until clients can use every slot: each has a running primary that serves it, and the running replicas are in sync.
     * With a write quorum, they also count for it, so that they can be elected. Nodes that the test has killed or paused may stay so.
     */
    public void awaitOk() {
        await(this::isOk, "not all slots are served");
    }

    private boolean isOk() {
        List<EmbeddedNode> nodes = serving();
        return !nodes.isEmpty() && nodes.stream().allMatch(node -> {
            ClusterView view = node.view();
            return view.ok() && node.isInSync() && view.ranges().stream().allMatch(range -> isUndisputed(range, nodes));
        }) && nodes.stream().allMatch(node -> node.view().myself().isPrimary() || canTakeOver(node, nodes));
    }

    /** Whether the owner runs, and no other node claims the range. Just after a failover, the former primary still does. */
    private static boolean isUndisputed(ClusterView.OwnedRange range, List<EmbeddedNode> nodes) {
        return nodes.stream().filter(node -> node.view().isMine(range.first())).map(EmbeddedNode::port).toList()
                .equals(List.of(range.owner().port()));
    }

    /** A replica with a full disk may not count for as long as the test leaves it so. */
    private boolean canTakeOver(EmbeddedNode replica, List<EmbeddedNode> nodes) {
        return disk(replica).isFull() || nodes.stream().filter(node -> node.id().equals(replica.view().myself().primary()))
                .allMatch(primary -> primary.view().myself().isPrimary() && !replica.awaitsWriteQuorumOf(primary));
    }

    /** Waits until all nodes run, know each other and serve. */
    void awaitAllOk() {
        cluster.awaitOk();
    }

    /** Ends all faults and rules: starts, resumes and reconnects all nodes, clears their disks, and waits until they serve. */
    public void repair() {
        if (chaos != null) {
            chaos.close();
            chaos = null;
        }
        heal();
        rules.clear();
        disks.values().forEach(TestDisk::empty);
        List.copyOf(paused).forEach(this::resume);
        nodes().stream().filter(node -> !node.isRunning()).forEach(this::restart);
        cluster.awaitOk();
        // a replication link can survive a cut, so the replicas may look healthy before they have acknowledged anything
        await(() -> isOk() && nodes().stream().noneMatch(node -> node.awaitsReplicas() || node.awaitsDisk()),
                "not all primaries accept writes");
    }

    /** Waits for a condition. */
    static void await(BooleanSupplier condition, String otherwise) {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                throw new IllegalStateException(otherwise + " after " + TIMEOUT.toSeconds() + " seconds");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Ends all nodes and deletes their files. */
    @Override
    public void close() {
        if (chaos != null) {
            chaos.close();
        }
        network.heal();
        cluster.close();
    }
}
