package io.granary.tools.trial;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;

import io.granary.gossip.ClusterNodesLine;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.trial.Testbed;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.kit.Connection;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodeEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A {@link Testbed} of real or simulated processes of any server, on consecutive ports. */
public final class TrialCluster extends Testbed<TrialNode> {

    private static final int WAIT_MS = 3 * TIMEOUT_MS;
    private static final int BUS_DISTANCE = 10_000;

    /** Null if the nodes connect directly. */
    private final @Nullable Network network;

    private TrialCluster(@Nullable Network network) {
        super(WAIT_MS);
        this.network = network;
    }

    /**
     * Starts one node for each program and makes them a cluster: the first half of them become primaries with equal shares
     * of the slots, the others their replicas in the same order.
     *
     * @param programs an even number
     * @param firstPort of the first node; the others follow
     * @param folder for the nodes' files
     */
    public static TrialCluster start(List<Program> programs, int firstPort, Path folder, long nodeTimeoutMs, String... directives)
            throws IOException {
        return new TrialCluster(null).start(programs, firstPort, folder, directives(nodeTimeoutMs, directives), true);
    }

    /** As {@link #start}, with a {@link #network} between the nodes that can be cut. */
    public static TrialCluster startApart(List<Program> programs, int firstPort, Path folder, long nodeTimeoutMs, String... directives)
            throws IOException {
        return new TrialCluster(new Network()).start(programs, firstPort, folder, directives(nodeTimeoutMs, directives), true);
    }

    /** Starts nodes that do not know each other. */
    public static TrialCluster startUnformed(List<Program> programs, int firstPort, Path folder, long nodeTimeoutMs, String... directives)
            throws IOException {
        return new TrialCluster(null).start(programs, firstPort, folder, directives(nodeTimeoutMs, directives), false);
    }

    /** As {@link #startUnformed}, but the nodes keep the default persistence of their program. */
    static TrialCluster startUnformedWithDefaults(List<Program> programs, int firstPort, Path folder, String... directives)
            throws IOException {
        List<String> all = new ArrayList<>(List.of("--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(directives));
        return new TrialCluster(null).start(programs, firstPort, folder, all, false);
    }

    /** As {@link #startUnformed}, with a {@link #network} between the nodes that can be cut. */
    static TrialCluster startUnformedApart(List<Program> programs, int firstPort, Path folder, long nodeTimeoutMs, String... directives)
            throws IOException {
        return new TrialCluster(new Network()).start(programs, firstPort, folder, directives(nodeTimeoutMs, directives), false);
    }

    private TrialCluster start(List<Program> programs, int firstPort, Path folder, List<String> directives, boolean formed)
            throws IOException {
        try {
            launch(programs, firstPort, folder, directives);
            if (formed) {
                form(programs.size() / 2);
                awaitSettled();
            }
            return this;
        } catch (IOException | RuntimeException | AssertionError failure) {
            close();
            throw failure;
        }
    }

    private static List<String> directives(long nodeTimeoutMs, String... more) {
        List<String> all = new ArrayList<>(List.of(
                "--cluster-enabled", "yes", "--cluster-node-timeout", Long.toString(nodeTimeoutMs), "--save", "",
                "--appendonly", "no", "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(more));
        return all;
    }

    private void launch(List<Program> programs, int firstPort, Path folder, List<String> directives) throws IOException {
        for (int i = 0; i < programs.size(); i++) {
            int port = firstPort + i;
            List<String> own = new ArrayList<>(directives);
            if (network != null) {
                own.addAll(List.of("--cluster-announce-port", Integer.toString(network.open(i, port)),
                        "--cluster-announce-bus-port", Integer.toString(network.open(i, port + BUS_DISTANCE))));
            }
            include(new TrialNode(programs.get(i), port, folder.resolve(Integer.toString(port)), own));
            node(i).start();
        }
        awaitRunning();
        for (int i = 0; network != null && i < programs.size(); i++) {
            ClusterNodesLine announced = node(i).self();
            network.introduce(i, announced.id());
            network.introduce(i, Integer.toString(announced.port()));
            network.introduce(i, Integer.toString(node(i).port()));
        }
    }

    /** The simulated network between the nodes; null if the nodes connect directly. */
    public @Nullable Network network() {
        return network;
    }

    public void awaitRunning() {
        await("all nodes answer", () -> nodes().stream().allMatch(TrialNode::answers));
    }

    public List<Address> addresses() {
        return nodes().stream().map(TrialNode::address).toList();
    }

    /** A client of the cluster that has these nodes. It logs in as the default user. */
    static ClusterConnection<Address> client(List<Address> addresses, Access access) {
        return new ClusterConnection<>(addresses, redirection -> Address.parse(redirection.split(" ")[2]),
                node -> Connection.over(access.connect(node)).timeoutMs(access.timeoutMs()),
                _ -> access.password() == null ? List.of() : List.of("AUTH", access.password()));
    }

    static void require(boolean held, String otherwise) throws IOException {
        if (!held) {
            throw new IOException(otherwise);
        }
    }

    /** Waits until the cluster is whole, and each primary has exactly one replica, which is online. */
    public void awaitSettled() {
        await("the cluster settles", () -> nodes().stream().map(node -> node.tryAsk("INFO", "replication")).allMatch(info ->
                info.contains("role:slave") || (info.contains("connected_slaves:1\r") && info.contains("state=online"))) && isWhole());
    }

    /** The cluster as a node sees it. */
    public static List<NodeEntry> view(TrialNode node) throws IOException {
        return NodeEntry.parseAll(node.ask("CLUSTER", "NODES"));
    }

    /** A hash tag, with its braces, whose slot the primary owns. */
    public static String tagOf(TrialNode primary) throws IOException {
        List<SlotRange> slots = primary.self().slots();
        require(!slots.isEmpty(), primary + " owns no slot");
        return firstTag(slot -> slots.stream().anyMatch(range -> slot >= range.first() && slot <= range.last()));
    }

    static String tagOf(int slot) {
        return firstTag(each -> each == slot);
    }

    private static String firstTag(IntPredicate slots) {
        return IntStream.range(0, Slot.COUNT * 20).mapToObj(i -> "{" + i + "}").filter(tag -> slots.test(ClusterConnection.slotOf(tag)))
                .findFirst().orElseThrow();
    }

    @Override
    public void close() {
        super.close();
        if (network != null) {
            network.close();
        }
    }
}
