package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A simulated cluster with the strongest promises: a write quorum, linearizable reads and {@code appendfsync always}. It may lose an
 * acknowledged write only with two disks. It begins with up to three primaries, and a test adds the nodes that it needs.
 */
final class DurableCluster implements AutoCloseable {

    /** The slot of the tag {b}, which belongs to {@link #p1} at first. */
    static final int SLOT = 3300;

    private static final int SHARDS = 3;
    private static final int WAIT_MS = 30_000;
    private static final int POLL_MS_MAX = 100;
    private static final int START_MS_MAX = 100;
    private static final int ELECTION_MS = 1000;

    final DurableNode p1;
    /** Null in a cluster with fewer shards, as is {@link #p3}. */
    final DurableNode p2;
    final DurableNode p3;

    private final List<String> directives;
    private final List<DurableNode> all = new ArrayList<>();
    private final List<DurableNode> members = new ArrayList<>();

    DurableCluster(int nodeTimeoutMs, String... further) {
        this(SHARDS, nodeTimeoutMs, further);
    }

    DurableCluster(int shards, int nodeTimeoutMs, String... further) {
        directives = Stream.concat(Stream.of("--appendonly", "yes", "--appendfsync", "always", "--cluster-write-quorum", "majority",
                "--cluster-linearizable-reads", "yes", "--cluster-node-timeout", Integer.toString(nodeTimeoutMs),
                "--repl-backlog-size", "16kb", "--enable-debug-command", "yes", "--logfile", "log"), Stream.of(further)).toList();
        p1 = newPrimary(0, shards);
        p2 = shards > 1 ? newPrimary(1, shards) : null;
        p3 = shards > 2 ? newPrimary(2, shards) : null;
    }

    private DurableNode newPrimary(int index, int shards) {
        DurableNode node = newNode("P" + (index + 1));
        assertThat(node.ask("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(index + 1))).isEqualTo("OK");
        assertThat(node.ask("CLUSTER", "ADDSLOTSRANGE", Integer.toString(Slot.COUNT * index / shards),
                Integer.toString(Slot.COUNT * (index + 1) / shards - 1))).isEqualTo("OK");
        join(node);
        return node;
    }

    /** Starts a node that is no member yet. */
    DurableNode newNode(String name, String... own) {
        DurableNode node = new DurableNode(name, Stream.concat(directives.stream(), Stream.of(own)).toList());
        Simulation.note(name + " has the port " + node.port() + " and the ID " + node.id().hex());
        all.add(node);
        return node;
    }

    /** Adds a primary without slots. */
    DurableNode newMember(String name, String... own) {
        DurableNode node = newNode(name, own);
        join(node);
        return node;
    }

    DurableNode newReplica(String name, DurableNode primary) {
        DurableNode node = newMember(name);
        await(name + " follows " + primary, () -> follows(node, primary));
        return node;
    }

    private void join(DurableNode node) {
        await(node + " joins", () -> joins(node));
    }

    /** All nodes, also those that are down or no members. */
    List<DurableNode> nodes() {
        return List.copyOf(all);
    }

    boolean isMember(DurableNode node) {
        return members.contains(node);
    }

    List<DurableNode> running() {
        return members.stream().filter(DurableNode::isRunning).toList();
    }

    /** The running primary of {@link #SLOT}. */
    DurableNode owner() {
        return running().stream().filter(node -> node.view().isMine(SLOT)).findFirst().orElseThrow();
    }

    /** Begins to move {@link #SLOT}, and returns as soon as a node logs a text. */
    void moveUntil(DurableNode target, String text) {
        int index = Simulation.lines().size();
        assertThat(beginsMoveTo(target)).isTrue();
        awaitLogged(text, index);
    }

    /** Returns as soon as a node has logged a text, in the line with this index or a later one. */
    static void awaitLogged(String text, int from) {
        int index = from;
        do {
            assertThat(Simulation.awaitLine(index, WAIT_MS)).as("a node logs '%s'", text).isTrue();
        } while (!Simulation.lines().get(index++).text().contains(text));
    }

    // ---- An operator repeats each of these until it returns true. ----

    /** Introduces a node to the members that do not know it. */
    boolean joins(DurableNode node) {
        if (!members.contains(node)) {
            members.add(node);
        }
        List<DurableNode> strangers = running().stream().filter(other -> !knows(other, node) || !knows(node, other)).toList();
        strangers.forEach(other -> node.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port())));
        return strangers.isEmpty();
    }

    /** Makes a node a replica in the shard of another one. */
    boolean follows(DurableNode node, DurableNode other) {
        String primary = primaryOf(other);
        return primaryOf(node).equals(primary) || node.accepts("CLUSTER", "REPLICATE", primary);
    }

    /** Begins to move {@link #SLOT} to the shard of a node. */
    boolean beginsMoveTo(DurableNode target) {
        String slot = Integer.toString(SLOT);
        return running().stream().anyMatch(node -> node.isRunning() && node.view().isMine(SLOT)
                && node.accepts("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", primaryOf(target)));
    }

    /** Moves {@link #SLOT} to the shard of a node, also if an earlier move has failed. */
    boolean movesTo(DurableNode target) {
        if (!isWhole()) {
            return false;
        }
        boolean arrived = target.view().isOfMyShard(SLOT);
        if (!arrived) {
            beginsMoveTo(target);
        }
        return arrived;
    }

    /** If a node has been elected, makes another node of its shard the primary. */
    boolean stepsDown(DurableNode node, DurableNode successor) {
        boolean owner = running().stream().map(viewer -> viewer.view().owner(SLOT))
                .anyMatch(seen -> seen == null || seen.id().equals(node.id()));
        if (owner) {
            successor.ask("CLUSTER", "FAILOVER");
        }
        return !owner;
    }

    /** Makes all members forget a node. */
    boolean forgets(DurableNode node) {
        members.remove(node);
        return running().stream().allMatch(other -> !knows(other, node) || other.accepts("CLUSTER", "FORGET", node.id().hex()));
    }

    private static boolean knows(DurableNode viewer, DurableNode known) {
        return viewer.isRunning() && viewer.view().node(known.id()) != null;
    }

    /** The ID of the node, or of the node that it follows; an empty text if the node is down. */
    private static String primaryOf(DurableNode node) {
        if (!node.isRunning()) {
            return "";
        }
        NodeView myself = node.view().myself();
        return (myself.primary() == null ? myself.id() : myself.primary()).hex();
    }

    // ---- faults ----

    /** Ends nodes at the same instant. */
    static void fail(List<DurableNode> nodes, boolean withoutPower) {
        sideBySide(nodes, node -> node.kill(withoutPower));
    }

    /** Starts the nodes that are down, at almost the same time. */
    void startAllBut(List<DurableNode> late) {
        sideBySide(all.stream().filter(node -> !node.isRunning() && !late.contains(node)).toList(), node -> {
            Pause.ms(ThreadLocalRandom.current().nextInt(START_MS_MAX));
            node.start();
        });
    }

    /** Waits until the others suspect some nodes, and have had the time to replace them. A new process is slow to suspect. */
    void awaitAbsenceOf(List<DurableNode> absent) {
        await("all miss " + absent, () -> running().stream().flatMap(node -> absent.stream().map(other -> node.view().node(other.id())))
                .allMatch(seen -> seen == null || isSuspected(seen)));
        Pause.ms(ELECTION_MS);
    }

    private static boolean isSuspected(NodeView node) {
        return node.is(NodeFlag.PFAIL) || node.is(NodeFlag.FAIL);
    }

    private static void sideBySide(List<DurableNode> nodes, Consumer<DurableNode> action) {
        for (Thread thread : nodes.stream().map(node -> Thread.startVirtualThread(() -> action.accept(node))).toList()) {
            try {
                thread.join();
            } catch (InterruptedException failure) {
                throw new IllegalStateException(failure);
            }
        }
    }

    /** Cuts the links between some nodes and all others, as if their machine had lost its network. */
    void cutOffMachine(DurableNode... machine) {
        List<DurableNode> inside = List.of(machine);
        for (DurableNode node : inside) {
            node.host().bothWays(Host::cutTowards, all.stream().filter(other -> !inside.contains(other)).map(DurableNode::host));
        }
    }

    /** A firewall rejects the connections between a node and some others. */
    static void reject(DurableNode node, List<DurableNode> others) {
        node.host().bothWays(Host::rejectTowards, others.stream().map(DurableNode::host));
    }

    /** Repairs the links between some nodes. */
    void connect(List<DurableNode> group) {
        group.forEach(one -> group.stream().filter(other -> other != one).forEach(other -> one.host().healTowards(other.host())));
    }

    /** Cuts or repairs all links of a node to other nodes. */
    void cutOff(DurableNode node, boolean cut) {
        node.host().bothWays(cut ? Host::cutTowards : Host::healTowards, all.stream().map(DurableNode::host));
    }

    /**
     * If one end of a copy of slots loses its power, the other end waits for {@code repl-timeout}. This delays only the next move of these
     * slots, but would cost an idle minute. Call this when all slots take writes again, so that it hides no stall of clients.
     */
    void shortenReplicationTimeout() {
        running().forEach(node -> node.ask("CONFIG", "SET", "repl-ping-replica-period", "1", "repl-timeout", "3"));
    }

    // ---- checks ----

    /** Polls until a condition holds. */
    void await(String what, BooleanSupplier condition) {
        if (!Pause.until(condition, WAIT_MS, attempt -> Pause.ms(Math.min(attempt + 1, POLL_MS_MAX)))) {
            throw new AssertionError("Not true after " + WAIT_MS + " ms: " + what + running().stream()
                    .map(node -> "\n" + node + ": " + node.view().handOvers() + "\n" + node.ask("CLUSTER", "NODES"))
                    .collect(Collectors.joining()));
        }
    }

    /** Waits until the cluster is whole, and each replica may replace its primary. */
    void awaitCountedReplicas() {
        await("the cluster is whole", this::isWhole);
        for (DurableNode node : members) {
            String counted = "write_quorum_replicas:" + node.view().replicasOf(node.id()).size();
            await(node + " counts its replicas", () -> !node.view().myself().isPrimary()
                    || node.ask("INFO", "replication").contains(counted) || node.ask("INFO", "promise").contains("write_quorum:no"));
        }
    }

    /** Whether all members run, serve, are in sync and agree with each other, and neither a slot nor a vote is on its way. */
    boolean isWhole() {
        return members.stream().allMatch(node -> node.isRunning() && node.isInSync() && isSettled(node.view()))
                && members.stream().map(node -> layout(node.view())).distinct().count() == 1;
    }

    private boolean isSettled(ClusterView view) {
        return view.ok() && view.settled() && view.handOvers().none() && view.nodes().size() == members.size()
                && !view.voters().list().isChanging()
                && view.nodes().stream().noneMatch(node -> node.is(NodeFlag.HANDSHAKE) || isSuspected(node));
    }

    private static List<String> layout(ClusterView view) {
        List<String> facts = new ArrayList<>(view.nodes().stream().map(node -> node.id() + " follows " + node.primary()).sorted().toList());
        view.ranges().forEach(range -> facts.add(range.first() + "-" + range.last() + " " + range.owner().id()));
        facts.add(view.voters().list().toString());
        return facts;
    }

    void awaitEqualReplicas() {
        for (DurableNode replica : members) {
            await(replica + " has the data of its primary", () -> members.stream()
                    .anyMatch(primary -> primary.id().hex().equals(primaryOf(replica)) && haveSameData(primary, replica)));
        }
    }

    /** Two equal errors prove nothing. */
    private static boolean haveSameData(DurableNode one, DurableNode other) {
        if (one == other) {
            return true;
        }
        String digest = one.ask("DEBUG", "DIGEST");
        return digest.matches("\\p{XDigit}{40}") && digest.equals(other.ask("DEBUG", "DIGEST"));
    }

    /** Only the message of an internal fault has a stack trace. */
    static void requireNoLoggedFault() {
        assertThat(Simulation.lines()).filteredOn(line -> line.text().contains("\tat ")).as("logged faults").isEmpty();
    }

    /** Ends all nodes. */
    void requireNoLeakedBuffers() {
        fail(all, false);
        all.forEach(node -> assertThat(node.leakedBytes()).as("bytes of buffers that %s has not released", node).isZero());
    }

    /** Frees the memory of the nodes. */
    @Override
    public void close() {
        fail(all, false);
    }
}
