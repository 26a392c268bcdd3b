package io.granary.node.trial;

import io.granary.gossip.ClusterNodesLine;
import io.granary.node.endurance.feature.Pause;
import io.granary.slots.Slot;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster of a test: forms it, finds its nodes by their roles, and waits for it. A subclass launches the nodes and provides their
 * network: {@link JvmCluster} in this JVM, and {@code TrialCluster} in {@code tools} as processes of any server.
 */
public abstract class Testbed<N extends Member> implements AutoCloseable {

    private static final int POLL_MS_MAX = 100;

    private final int waitMs;
    private final List<N> nodes = new CopyOnWriteArrayList<>();
    private final List<N> outsiders = new CopyOnWriteArrayList<>();

    protected Testbed(int waitMs) {
        this.waitMs = waitMs;
    }

    /** All nodes in the order of their launch, including those that are down or not members. */
    public final List<N> nodes() {
        return List.copyOf(nodes);
    }

    public final N node(int index) {
        return nodes.get(index);
    }

    public final N at(int port) {
        return nodes.stream().filter(node -> node.port() == port).findFirst().orElseThrow();
    }

    public final List<N> members() {
        return nodes.stream().filter(this::isMember).toList();
    }

    public final boolean isMember(N node) {
        return !outsiders.contains(node);
    }

    /** The members that run. */
    public final List<N> running() {
        return members().stream().filter(Member::isRunning).toList();
    }

    // ---- formation ----

    /** Counts a node as a member, without telling any node. */
    public final void include(N node) {
        if (!nodes.contains(node)) {
            nodes.add(node);
        }
        outsiders.removeAll(List.of(node));
    }

    /** Stops counting a node as a member, without telling any node. */
    public final void exclude(N node) {
        outsiders.add(node);
    }

    /** Makes the first nodes primaries with equal shares of the slots, and the others their replicas in the same order. */
    public final void form(int shards) {
        nodes.forEach(this::exclude);
        for (int i = 0; i < nodes.size(); i++) {
            node(i).order("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
            if (i < shards) {
                node(i).addSlots(Slot.COUNT * i / shards, Slot.COUNT * (i + 1) / shards);
            }
            join(node(i));
        }
        for (int i = shards; i < nodes.size(); i++) {
            follow(node(i), node(i % shards));
        }
    }

    public final void join(N node) {
        await(node + " joins", () -> joins(node));
    }

    public final void follow(N node, N primary) {
        await(node + " follows " + primary, () -> follows(node, primary));
    }

    /** Introduces a node to the running members. Repeat this until it returns true. */
    public final boolean joins(N node) {
        include(node);
        List<N> strangers = running().stream().filter(other -> !knows(other, node) || !knows(node, other)).toList();
        strangers.forEach(other -> meets(node, other));
        return strangers.isEmpty();
    }

    /** Makes a node a replica in the shard of another one. Repeat this until it returns true. */
    public final boolean follows(N node, N other) {
        String primary = other.primaryId();
        return !primary.isEmpty() && (node.primaryId().equals(primary) || node.accepts("CLUSTER", "REPLICATE", primary));
    }

    /** Begins a handshake through the announced ports, which may belong to proxies. */
    protected static boolean meets(Member node, Member other) {
        return other.trySelf().filter(line ->
                node.accepts("CLUSTER", "MEET", "127.0.0.1", Integer.toString(line.port()), Integer.toString(line.busPort()))).isPresent();
    }

    private static boolean knows(Member viewer, Member other) {
        return other.trySelf().filter(wanted -> viewer.knownNodes().stream().anyMatch(line -> line.id().equals(wanted.id()))).isPresent();
    }

    // ---- roles, as each running member reports its own ----

    /** The primaries with slots. */
    public final List<N> primaries() {
        return reporting(line -> line.is("master") && !line.slots().isEmpty()).toList();
    }

    public final N owner(int slot) {
        return first("owns slot " + slot, line -> line.slots().stream().anyMatch(range -> range.contains(slot)));
    }

    /** The primary of a node's shard, which may be the node itself. */
    public final N ownerOf(N node) {
        String id = node.primaryId();
        return first("is the primary of " + node, line -> line.id().equals(id));
    }

    public final N replicaOf(N primary) {
        String id = primary.self().id();
        return first("follows " + primary, line -> line.primaryId().equals(id));
    }

    private N first(String what, Predicate<ClusterNodesLine> role) {
        return reporting(role).findFirst().orElseThrow(() -> new AssertionError("No node " + what + describe()));
    }

    private Stream<N> reporting(Predicate<ClusterNodesLine> role) {
        return running().stream().filter(node -> role.test(node.self()));
    }

    // ---- agreement ----

    /** The nodes that must know each other. A subclass may add some of another type. */
    protected List<? extends Member> expected() {
        return members();
    }

    /** Whether all members serve, know exactly each other, suspect none, and are in sync with their primaries. */
    public boolean isWhole() {
        return expected().stream().allMatch(node -> {
            List<ClusterNodesLine> known = node.knownNodes();
            boolean replica = known.stream().anyMatch(line -> line.is("myself") && line.is("slave"));
            return known.size() == expected().size() && known.stream().noneMatch(line -> line.is("fail", "fail?", "handshake"))
                    && node.tryAsk("CLUSTER", "INFO").contains("cluster_state:ok")
                    && node.tryAsk("INFO", "replication").contains(replica ? "master_link_status:up" : "role:master");
        });
    }

    public final void awaitWhole() {
        await("the cluster is whole", this::isWhole);
    }

    /** Polls until a condition holds. After the timeout, fails with the state of each member. */
    public final void await(String what, BooleanSupplier condition) {
        if (!Pause.until(condition, waitMs, attempt -> Pause.ms(Math.min(attempt + 1, POLL_MS_MAX)))) {
            throw new AssertionError("Not true after " + waitMs + " ms: " + what + describe());
        }
    }

    public final String describe() {
        return expected().stream().map(node -> "\n---- " + node + "\n" + node.describe()).collect(Collectors.joining());
    }

    @Override
    public void close() {
        nodes.forEach(Member::kill);
    }
}
