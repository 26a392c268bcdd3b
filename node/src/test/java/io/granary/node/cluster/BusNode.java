package io.granary.node.cluster;

import io.granary.gossip.ClientAddress;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicaSettings;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.Configuration;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PeerNetwork;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.SocketMark;
import io.granary.node.network.SourceAddress;
import io.granary.node.pubsub.PubSub;
import io.granary.node.system.Clock;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.roster.TableMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/** A node that consists only of the gossip driver, with real sockets and files. It has no port for clients. */
final class BusNode implements AutoCloseable {

    private static final int UNUSED_PORT = 1;

    private final int busPort;
    private final NativeMemory memory = NativeMemory.reserve(0, MemoryOptions.TEST);
    private final GossipDriver driver;
    final AtomicReference<Throwable> broken = new AtomicReference<>();

    private BusNode(Path directory, int busPort, long nodeTimeoutMs, Clock clock) throws IOException {
        this.busPort = busPort;
        GossipSettings settings = settings(nodeTimeoutMs, UNUSED_PORT, busPort, false);
        driver = new GossipDriver(
                settings,
                directory.resolve("nodes.conf"),
                List.of(),
                new FileDisk(),
                new SplittableRandom(ThreadLocalRandom.current().nextLong()),
                clock,
                new SourceAddress(Configuration.initial()),
                PeerNetwork.DIRECT,
                new NodeTls(Configuration.initial(), clock, NodeLog.silent(), TestFaults.threads()),
                new PeerProtection(Configuration.initial().flag("protected-peers"), () -> false, PeerProtection::isPublic, () -> null,
                        _ -> false),
                new BusGuard(Configuration.initial(), () -> BusKeys.NONE, () -> null, clock, NodeLog.silent()),
                _ -> { },
                new UnfinishedDeletions(new FileDisk(), directory.resolve("nodes.conf"), NodeLog.silent()),
                broken::set,
                new PubSub(new TableMemory(memory, 1, 2)),
                NodeLog.silent(), TestFaults.threads());
    }

    /** Redis's defaults for all other settings. */
    static GossipSettings settings(long nodeTimeoutMs, int port, int busPort, boolean witness) {
        ReplicaSettings replicas = new ReplicaSettings(10, false, 1, true, 10_000, false, "", ReplicaPriority.DEFAULT, false, false);
        return new GossipSettings(
                nodeTimeoutMs, true, port, 0, busPort, false, false, "", "", "", "", "", replicas, ClientAddress.NONE, false, witness);
    }

    static BusNode start(Path directory, int busPort, long nodeTimeoutMs) throws IOException {
        return start(directory, busPort, nodeTimeoutMs, Clock.SYSTEM, new LoneReplication());
    }

    static BusNode start(Path directory, int busPort, long nodeTimeoutMs, Clock clock, ReplicationOrders replication)
            throws IOException {
        BusNode node = new BusNode(directory, busPort, nodeTimeoutMs, clock);
        node.driver.lock();
        node.driver.start(List.of(new BindAddress("127.0.0.1", false)), busPort,
                new SocketMark(Configuration.initial(), NodeLog.silent()), replication);
        return node;
    }

    int busPort() {
        return busPort;
    }

    GossipDriver driver() {
        return driver;
    }

    Output.Answer meet(int port, int otherBusPort) {
        return driver.ask(new OperatorRequest.Meet("127.0.0.1", port, otherBusPort));
    }

    Output.Answer addSlots(int first, int last) {
        return driver.ask(new OperatorRequest.AddSlots(IntStream.rangeClosed(first, last).toArray()));
    }

    NodeView myself() {
        return driver.view().myself();
    }

    /** Whether this number of nodes is known, none of them is suspected, and the cluster state is ok. */
    boolean isHealthyWith(int nodes) {
        return driver.view().ok() && driver.view().nodes().size() == nodes && driver.view().nodes().stream()
                .noneMatch(node -> node.is(NodeFlag.PFAIL) || node.is(NodeFlag.FAIL) || node.is(NodeFlag.HANDSHAKE));
    }

    @Override
    public void close() {
        driver.stop();
        memory.close();
    }
}
