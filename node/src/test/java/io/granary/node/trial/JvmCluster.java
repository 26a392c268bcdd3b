package io.granary.node.trial;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNetwork;
import io.granary.node.network.PeerProtection;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Testbed} in this JVM, whose disks and network can fail. Clients reach all nodes despite any cut. In a simulation, each node
 * has its own host.
 */
public class JvmCluster extends Testbed<JvmNode> {

    private static final int WAIT_MS = 3 * TIMEOUT_MS;

    private final Set<Integer> ports = ConcurrentHashMap.newKeySet();
    /** Connects the nodes if they have no hosts. */
    private final EmbeddedNetwork network = new EmbeddedNetwork(ports);
    private boolean hasHosts = Simulation.isRunning();
    private @Nullable EmbeddedCluster embedded;

    protected JvmCluster(int waitMs) {
        super(waitMs);
    }

    /** Starts and forms a cluster. */
    public static JvmCluster start(ClusterPlan plan) {
        return start(plan, (_, disk) -> disk);
    }

    /** @param seen gets the port and the disk of a node, and returns the disk as the node sees it */
    public static JvmCluster start(ClusterPlan plan, BiFunction<Integer, TrialDisk, Disk> seen) {
        JvmCluster cluster = new JvmCluster(WAIT_MS);
        cluster.launch(plan, seen);
        return cluster;
    }

    /** Starts all nodes on the host of the caller, with its clock. Their links to the servers on other ports can be cut as well. */
    public static JvmCluster startOnOneHost(ClusterPlan plan, Integer... otherPorts) {
        JvmCluster cluster = new JvmCluster(WAIT_MS);
        cluster.hasHosts = false;
        cluster.ports.addAll(List.of(otherPorts));
        cluster.launch(plan, (_, disk) -> disk);
        return cluster;
    }

    protected final void launch(ClusterPlan plan, BiFunction<Integer, TrialDisk, Disk> seen) {
        embedded = launch(EmbeddedCluster::start, plan, Object::toString, seen);
    }

    /** Starts a node that is not a member yet, on a host with this name. The simulation deletes its files. */
    protected final JvmNode launch(String name, String... directives) {
        launch(EmbeddedCluster::unformed, ClusterPlan.of(1, 0, directives), _ -> name, (_, disk) -> disk);
        JvmNode node = nodes().getLast();
        exclude(node);
        return node;
    }

    private EmbeddedCluster launch(Function<ClusterPlan, EmbeddedCluster> start, ClusterPlan plan, Function<Integer, String> names,
            BiFunction<Integer, TrialDisk, Disk> seen) {
        Map<Integer, TrialDisk> disks = new TreeMap<>();
        Map<Integer, Host> hosts = new TreeMap<>();
        try {
            EmbeddedCluster started = start.apply(plan.in(port -> {
                Disk disk = seen.apply(port, disks.computeIfAbsent(port, _ -> new TrialDisk()));
                if (!hasHosts) {
                    ports.add(port);
                    return new Surroundings(Clock.SYSTEM, disk, network.of(port), PeerProtection::isPublic, null);
                }
                // the node starts on this thread, directly after this call
                hosts.computeIfAbsent(port, _ -> Simulation.newHost(names.apply(port))).enter();
                return Surroundings.MACHINE.with(disk);
            }));
            started.nodes().forEach(
                    node -> include(new JvmNode(node, started.directory(), hosts.get(node.port()), disks.get(node.port()))));
            return started;
        } finally {
            if (hasHosts) {
                Simulation.outside().enter();
            }
        }
    }

    public final EmbeddedCluster embedded() {
        return Objects.requireNonNull(embedded, "the cluster was not started from a plan");
    }

    /** Kills the owner of a slot, and restarts it when a replica has taken over. */
    public final void failOver(int slot) {
        JvmNode owner = owner(slot);
        owner.kill();
        await("a replica replaces " + owner, () -> !shardOfSlot(slot).isEmpty());
        owner.start();
        embedded().awaitOk();
    }

    // ---- A shard is a list of ports as its primary sees it, the primary first. It is empty if the primary is down. ----

    public final List<Integer> shardOfSlot(int slot) {
        return viewsOfPrimaries().filter(view -> view.isMine(slot)).map(JvmCluster::shard).findFirst().orElse(List.of());
    }

    public final List<Integer> shardOfNode(int port) {
        return viewsOfPrimaries().map(JvmCluster::shard).filter(shard -> shard.contains(port)).findFirst().orElse(List.of());
    }

    public final Stream<ClusterView> viewsOfPrimaries() {
        return nodes().stream().filter(JvmNode::isRunning).map(JvmNode::view).filter(view -> view.myself().isPrimary());
    }

    private static List<Integer> shard(ClusterView ofPrimary) {
        NodeView primary = ofPrimary.myself();
        return Stream.concat(Stream.of(primary), ofPrimary.replicasOf(primary.id()).stream()).map(NodeView::knownPort).toList();
    }

    // ---- the network ----

    /** Holds back the bytes from one port to another. This does not affect connections that another process has opened. */
    public final void cutOneWay(int from, int to) {
        if (!hasHosts) {
            network.cutOneWay(from, to);
        } else {
            at(from).host().cutTowards(at(to).host());
        }
    }

    public final void cut(Member one, Member other) {
        cutOneWay(one.port(), other.port());
        cutOneWay(other.port(), one.port());
    }

    /** Cuts the links between a group and all other nodes. */
    public final void isolate(JvmNode... group) {
        List<JvmNode> inside = List.of(group);
        nodes().stream().filter(other -> !inside.contains(other)).forEach(other -> inside.forEach(node -> cut(node, other)));
    }

    /** Repairs both directions. */
    public final void heal(int one, int other) {
        if (!hasHosts) {
            network.heal(one, other);
        } else {
            at(one).host().healTowards(at(other).host());
            at(other).host().healTowards(at(one).host());
        }
    }

    /** Repairs all links of a node to the others. */
    public final void heal(JvmNode node) {
        nodes().forEach(other -> heal(node.port(), other.port()));
    }

    /** Repairs the links within a group. */
    public final void heal(List<JvmNode> group) {
        group.forEach(one -> group.forEach(other -> heal(one.port(), other.port())));
    }

    public final void heal() {
        network.heal();
        heal(nodes());
    }

    @Override
    public void close() {
        super.close();
        if (embedded != null) {
            embedded.close();
        }
    }
}
