package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A simulated cluster with the strongest promises: a write quorum, linearizable reads and {@code appendfsync always}. It may lose an
 * acknowledged write only with two disks. It begins with up to three primaries, and a test adds the nodes that it needs.
 */
final class DurableCluster extends JvmCluster {

    /** The slot of the tag {b}, which belongs to {@link #p1} at first. */
    static final int SLOT = 3300;

    private static final int SHARDS = 3;
    private static final int WAIT_MS = 30_000;
    private static final int START_MS_MAX = 100;
    private static final int ELECTION_MS = 1000;
    private static final int SYNC_MS = 2000;

    final JvmNode p1;
    /** Null in a cluster with fewer shards, as is {@link #p3}. */
    final JvmNode p2;
    final JvmNode p3;

    private final List<String> directives;

    DurableCluster(int nodeTimeoutMs, String... further) {
        this(SHARDS, nodeTimeoutMs, further);
    }

    DurableCluster(int shards, int nodeTimeoutMs, String... further) {
        super(WAIT_MS);
        directives = Stream.concat(Stream.of("--appendonly", "yes", "--cluster-node-timeout", Integer.toString(nodeTimeoutMs),
                "--repl-backlog-size", "16kb", "--enable-debug-command", "yes", "--logfile", "log"), Stream.of(further)).toList();
        IntStream.rangeClosed(1, shards).forEach(number -> newNode("P" + number));
        form(shards);
        p1 = node(0);
        p2 = shards > 1 ? node(1) : null;
        p3 = shards > 2 ? node(2) : null;
    }

    /** Starts a node that is no member yet. */
    JvmNode newNode(String name, String... own) {
        JvmNode node = launch(name, Stream.concat(directives.stream(), Stream.of(own)).toArray(String[]::new));
        node.disk().noteSaves();
        Simulation.note(name + " has the port " + node.port() + " and the ID " + node.id().hex());
        return node;
    }

    /** Adds a primary without slots. */
    JvmNode newMember(String name, String... own) {
        JvmNode node = newNode(name, own);
        join(node);
        return node;
    }

    JvmNode newReplica(String name, JvmNode primary) {
        JvmNode node = newMember(name);
        follow(node, primary);
        return node;
    }

    /** The running primary of {@link #SLOT}. */
    JvmNode owner() {
        return owner(SLOT);
    }

    /** Begins to move {@link #SLOT}, and returns as soon as a node logs a text. */
    void moveUntil(JvmNode target, String text) {
        int index = Simulation.lines().size();
        assertThat(beginsMoveTo(target)).isTrue();
        Simulation.awaitLogged(text, index);
    }

    // ---- An operator repeats each of these until it returns true. ----

    /** Begins to move {@link #SLOT} to the shard of a node. */
    boolean beginsMoveTo(JvmNode target) {
        String slot = Integer.toString(SLOT);
        return running().stream().anyMatch(node -> node.isRunning() && node.view().isMine(SLOT)
                && node.accepts("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.primaryId()));
    }

    /** Moves {@link #SLOT} to the shard of a node, also if an earlier move has failed. */
    boolean movesTo(JvmNode target) {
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
    boolean stepsDown(JvmNode node, JvmNode successor) {
        boolean owner = running().stream().map(viewer -> viewer.view().owner(SLOT))
                .anyMatch(seen -> seen == null || seen.id().equals(node.id()));
        if (owner) {
            successor.ask("CLUSTER", "FAILOVER");
        }
        return !owner;
    }

    /** Makes all members forget a node. */
    boolean forgets(JvmNode node) {
        exclude(node);
        return running().stream().allMatch(other -> !other.isRunning() || other.view().node(node.id()) == null
                || other.accepts("CLUSTER", "FORGET", node.id().hex()));
    }

    // ---- faults ----

    /** Ends nodes at the same instant. */
    static void fail(List<JvmNode> nodes, boolean withoutPower) {
        sideBySide(nodes, node -> node.kill(withoutPower));
    }

    /** Cuts the power of nodes that have stopped syncing each write. They lose nothing, but their next processes cannot know that. */
    static void failUnsynced(List<JvmNode> nodes) {
        nodes.forEach(node -> assertThat(node.accepts("CONFIG", "SET", "appendfsync", "everysec")).isTrue());
        Pause.ms(SYNC_MS);
        fail(nodes, true);
    }

    /** Starts the nodes that are down, at almost the same time. */
    void startAllBut(List<JvmNode> late) {
        sideBySide(nodes().stream().filter(node -> !node.isRunning() && !late.contains(node)).toList(), node -> {
            Pause.ms(ThreadLocalRandom.current().nextInt(START_MS_MAX));
            node.start();
        });
    }

    /** Waits until the others suspect some nodes, and have had the time to replace them. A new process is slow to suspect. */
    void awaitAbsenceOf(List<JvmNode> absent) {
        await("all miss " + absent, () -> running().stream().flatMap(node -> absent.stream().map(other -> node.view().node(other.id())))
                .allMatch(seen -> seen == null || seen.is(NodeFlag.PFAIL) || seen.is(NodeFlag.FAIL)));
        Pause.ms(ELECTION_MS);
    }

    private static void sideBySide(List<JvmNode> nodes, Consumer<JvmNode> action) {
        for (Thread thread : nodes.stream().map(node -> Thread.startVirtualThread(() -> action.accept(node))).toList()) {
            try {
                thread.join();
            } catch (InterruptedException failure) {
                throw new IllegalStateException(failure);
            }
        }
    }

    /** A firewall rejects the connections between a node and some others. */
    static void reject(JvmNode node, List<JvmNode> others) {
        node.host().bothWays(Host::rejectTowards, others.stream().map(JvmNode::host));
    }

    /**
     * If one end of a copy of slots loses its power, the other end waits for {@code repl-timeout}. This delays only the next move of these
     * slots, but would cost an idle minute. Call this when all slots take writes again, so that it hides no stall of clients.
     */
    void shortenReplicationTimeout() {
        running().forEach(node -> node.ask("CONFIG", "SET", "repl-ping-replica-period", "1", "repl-timeout", "3"));
    }

    // ---- checks ----

    /** Waits until the cluster is whole, and each replica may replace its primary. */
    void awaitCountedReplicas() {
        awaitWhole();
        for (JvmNode node : members()) {
            String counted = "write_quorum_replicas:" + node.view().replicasOf(node.id()).size();
            await(node + " counts its replicas", () -> !node.view().myself().isPrimary()
                    || node.ask("INFO", "replication").contains(counted) || node.ask("INFO", "promise").contains("write_quorum:no"));
        }
    }

    /** The members must also agree on the layout, with no slot or vote in transit. Sends no request, so it takes no time. */
    @Override
    public boolean isWhole() {
        return members().stream().allMatch(node -> node.isWell() && isSettled(node.view()))
                && members().stream().map(node -> layout(node.view())).distinct().count() == 1;
    }

    private boolean isSettled(ClusterView view) {
        return view.settled() && view.handOvers().none() && view.nodes().size() == members().size()
                && !view.voters().list().isChanging() && view.nodes().stream().noneMatch(node -> node.is(NodeFlag.HANDSHAKE));
    }

    private static List<String> layout(ClusterView view) {
        List<String> facts = new ArrayList<>(view.nodes().stream().map(node -> node.id() + " follows " + node.primary()).sorted().toList());
        view.ranges().forEach(range -> facts.add(range.first() + "-" + range.last() + " " + range.owner().id()));
        facts.add(view.voters().list().toString());
        return facts;
    }

    void awaitEqualReplicas() {
        for (JvmNode replica : members()) {
            await(replica + " has the data of its primary", () -> members().stream()
                    .anyMatch(primary -> primary.id().hex().equals(replica.primaryId()) && haveSameData(primary, replica)));
        }
    }

    /** Two equal errors prove nothing. */
    private static boolean haveSameData(JvmNode one, JvmNode other) {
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
        fail(nodes(), false);
        nodes().forEach(node -> assertThat(node.leakedBytes()).as("bytes of buffers that %s has not released", node).isZero());
    }
}
