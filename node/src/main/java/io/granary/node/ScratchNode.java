package io.granary.node;

import io.granary.gossip.OperatorRequest;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PeerNetwork;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.system.Clock;
import io.granary.node.system.RandomNames;
import io.granary.slots.Slot;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A primary for the {@link WarmUp}, which shares only the JVM with the real node. It has no files, no log and no bus port. Its client
 * port is on the loopback interface and has a random password. A Unix socket would not do, because it has other code than TCP.
 */
final class ScratchNode implements AutoCloseable {

    private static final long READY_MS = 30_000;
    /** Little, because the real node must not run out of address space where the system limits it. */
    private static final long RESERVED_BYTES = 64 << 20;

    private final String password = new RandomNames(new SecureRandom()).get();
    private final InetSocketAddress address = freeAddress();
    private final Node node;

    /** The network of a node that has no peers. */
    private record NoPeers() implements PeerNetwork {

        @Override
        public void opening(Channel connection) {
            connection.close();
        }

        @Override
        public boolean acceptsLinks() {
            return false;
        }
    }

    /** Creates a node with the mode and the transport of another one. */
    ScratchNode(Configuration model) throws IOException {
        Configuration configuration = Configuration.of(
                "--cluster-enabled", model.flag("cluster-enabled").raw(), "--io-transport", model.choice("io-transport").raw(),
                "--bind", address.getAddress().getHostAddress(), "--port", Integer.toString(address.getPort()),
                "--requirepass", password, "--maxclients", "8", "--io-threads", "1", "--save", "", "--repl-diskless-sync-delay", "0",
                // the default of the bus port may be too high, which a node refuses
                "--cluster-port", "1",
                // a node removes old temporary files from its folder, so this must not be a folder for data
                "--dir", System.getProperty("java.home"));
        Surroundings nowhere = new Surroundings(Clock.SYSTEM, new NoDisk(), new NoPeers(), Surroundings.MACHINE.isPublic(), null);
        node = new Node(configuration, NodeLog.silent(), nowhere, new Shutdown(), RESERVED_BYTES);
    }

    private static InetSocketAddress freeAddress() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
        }
    }

    /** Starts the node, and waits until it serves all slots. */
    void start() throws StartFailure, InterruptedException {
        node.start();
        if (node.cluster().enabled()) {
            node.cluster().ask(new OperatorRequest.AddSlots(IntStream.range(0, Slot.COUNT).toArray()));
            node.cluster().await(view -> view.ok(), READY_MS);
        }
    }

    /** A new connection that has logged in. */
    ScratchClient connect() throws IOException {
        return new ScratchClient(address, password);
    }

    /** Lets the write lease end after some time. A primary with other primaries has such a limit, and this node would have none. */
    void leaseFor(long seconds) {
        if (node.cluster().enabled()) {
            node.services().lease().until(Clock.SYSTEM.nanos() + TimeUnit.SECONDS.toNanos(seconds));
        }
    }

    /** The end of the replication log. */
    long offset() {
        return node.replication().offset();
    }

    @Override
    public void close() {
        node.stop();
    }
}
