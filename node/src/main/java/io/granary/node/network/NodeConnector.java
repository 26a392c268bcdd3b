package io.granary.node.network;

import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.tls.NodeTls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections to the client ports of other nodes: through the {@link PeerNetwork}, from {@code bind-source-addr}, and encrypted if
 * the nodes use TLS. One of the event loops for clients serves each connection. A connection to a node of the cluster begins with a
 * {@link NodeLogin}, so the requests of the caller reach no other node.
 */
public final class NodeConnector {

    private static final int CONNECT_MS = 2000;
    private static final int LOGIN_MS = 5000;
    static final int OPEN_MS = CONNECT_MS + LOGIN_MS;

    private final Supplier<EventLoops> allLoops;
    private final SourceAddress source;
    private final PeerNetwork network;
    private final NodeTls tls;
    private final Configuration configuration;
    private final TakenAddresses taken = new TakenAddresses();
    private volatile BiConsumer<NodeView, NodeConnection.Refusal> refusals = (_, _) -> {};

    /** @param loops asked for when a connection is made */
    public NodeConnector(
            Supplier<EventLoops> loops, SourceAddress source, PeerNetwork network, NodeTls tls, Configuration configuration) {
        allLoops = loops;
        this.source = source;
        this.network = network;
        this.tls = tls;
        this.configuration = configuration;
    }

    public TakenAddresses takenAddresses() {
        return taken;
    }

    /** The listener hears of each node of the cluster that answers the login of a connection with an error. It must not wait. */
    public void onRefusal(BiConsumer<NodeView, NodeConnection.Refusal> listener) {
        refusals = listener;
    }

    /** The address of a node's port for clients. */
    private InetSocketAddress address(NodeView node) {
        return new InetSocketAddress(node.ip(), secures(node) ? node.tlsPort() : node.port());
    }

    /** Whether connections to a node are encrypted: as {@code tls-replication} says, or because the node has no port for plain text. */
    private boolean secures(NodeView node) {
        return tls.forReplication() || (node.port() == 0 && tls.certificates() != null);
    }

    /** Starts to connect. The handler receives the bytes of the connection and its end. */
    public ChannelFuture connect(InetSocketAddress address, int timeoutMs, ChannelHandler handler) {
        return connect(address, encryption(tls.forReplication()), timeoutMs, handler);
    }

    /** Encrypts connections to nodes; null if they are not encrypted. */
    private @Nullable Consumer<Channel> encryption(boolean secured) {
        return secured ? tls::dial : null;
    }

    private @Nullable Consumer<Channel> encryption(NodeView node) {
        return encryption(secures(node));
    }

    /**
     * Starts to connect to a node and to log in, on an event loop of the caller's choice. The handler may keep the buffers that it
     * receives. Only the TCP handshake has a timeout, to which the round trip to the node is added. The result fails with a
     * {@link NodeConnection.Refusal} if the node answers with an error.
     */
    public ChannelFuture connect(NodeView node, EventLoop loop, int timeoutMs, ChannelHandler handler) {
        return connect(node, Login.of(configuration), loop, timeoutMs, null, handler);
    }

    private ChannelFuture connect(
            NodeView node, Login login, EventLoop loop, int timeoutMs, @Nullable RecvByteBufAllocator buffers, ChannelHandler handler) {
        NodeLogin first = new NodeLogin(login, node.id());
        int connectMs = timeoutMs + node.roundTripMs();
        return first.after(connect(address(node), bootstrap(loop, encryption(node), connectMs, buffers, first, handler)), loop)
                .addListener(done -> {
                    taken.dialled(node, done.cause());
                    // openStranger leaves the login out on purpose
                    if (done.cause() instanceof NodeConnection.Refusal refusal && login.equals(Login.of(configuration))) {
                        refusals.accept(node, refusal);
                    }
                });
    }

    private ChannelFuture connect(InetSocketAddress address, @Nullable Consumer<Channel> encryption, int timeoutMs,
            ChannelHandler handler) {
        EventLoops loops = allLoops.get();
        EventLoop loop = loops.group().next();
        return connect(address, bootstrap(loop, encryption, timeoutMs, loops.buffers(loop, encryption != null, null), handler));
    }

    private ChannelFuture connect(InetSocketAddress address, Bootstrap connection) {
        return connect(connection, address, address.isUnresolved() ? null : source.towards(address.getAddress()));
    }

    /**
     * Starts to connect. If the process has too many open files, there is no socket, and the channel that Netty returns then can neither
     * be closed nor end. Callers rely on both, so they get a closed one.
     */
    static ChannelFuture connect(Bootstrap connection, InetSocketAddress address, @Nullable SocketAddress from) {
        ChannelFuture connecting = connection.connect(address, from);
        if (!(connecting.cause() instanceof ChannelException noSocket)) {
            return connecting;
        }
        EventLoop loop = connection.config().group().next();
        EmbeddedChannel closed = new EmbeddedChannel();
        ChannelPromise failed = new DefaultChannelPromise(closed, loop);
        // later, as for any other connection that fails
        loop.execute(() -> {
            closed.close();
            failed.setFailure(noSocket);
        });
        return failed;
    }

    /** @param buffers for the reads of the connection; null for new ones */
    private Bootstrap bootstrap(
            EventLoop loop, @Nullable Consumer<Channel> encryption, int timeoutMs, @Nullable RecvByteBufAllocator buffers,
            ChannelHandler... handlers) {
        EventLoops loops = allLoops.get();
        return new Bootstrap()
                .group(loop)
                .channel(loops.transport().socketChannel())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMs)
                .option(ChannelOption.ALLOCATOR, loops.allocator())
                .option(ChannelOption.RECVBUF_ALLOCATOR, buffers)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        network.opening(channel);
                        if (encryption != null) {
                            encryption.accept(channel);
                        }
                        channel.pipeline().addLast(handlers);
                    }
                });
    }

    /** Connects to a node and logs in. Not for an event loop. */
    public NodeConnection open(NodeView node) throws IOException {
        return open(node, 1);
    }

    /** As {@link #open(NodeView)}, with another login than that of this node unless it is null. */
    public NodeConnection openAs(NodeView node, @Nullable Login login) throws IOException {
        return login == null ? open(node) : begin(node, login, 1).connected(openMs(node));
    }

    /**
     * As {@link #open(NodeView)}, but with {@code requirepass} if there is no {@code masterauth}. For the two nodes of a key-by-key
     * migration, between which the operator's MIGRATE carries that password anyway.
     */
    public NodeConnection openWithAnyPassword(NodeView node) throws IOException {
        return openAs(node, Login.of(configuration).isEmpty() ? new Login("", configuration.text("requirepass").raw()) : null);
    }

    /** As {@link #open(NodeView)}. So many requests may be sent before the reply to the first one is taken. */
    public NodeConnection open(NodeView node, int atOnce) throws IOException {
        return begin(node, Login.of(configuration), atOnce).connected(openMs(node));
    }

    /** TCP, TLS and the login take up to four round trips. */
    private static int openMs(NodeView node) {
        return OPEN_MS + 4 * node.roundTripMs();
    }

    /** As {@link #open(NodeView)}, but does not wait. The first request waits for the login, and its reply reports a failure. */
    public NodeConnection begin(NodeView node) {
        return begin(node, Login.of(configuration), 1);
    }

    private NodeConnection begin(NodeView node, Login login, int atOnce) {
        EventLoops loops = allLoops.get();
        EventLoop loop = loops.group().next();
        return new NodeConnection(atOnce,
                replies -> connect(node, login, loop, CONNECT_MS, loops.buffers(loop, secures(node), null), replies));
    }

    /** Connects to the client port of a node whose ID is unknown, and logs in. Not for an event loop. */
    public NodeConnection open(InetSocketAddress address) throws IOException {
        return open(address, encryption(tls.forReplication()), CONNECT_MS).login(Login.of(configuration), LOGIN_MS);
    }

    /**
     * Connects to the client port of a seed and logs in. As on the bus, {@code tls-cluster} says whether the connection is encrypted. Not
     * for an event loop.
     */
    public NodeConnection openSeed(InetSocketAddress address, int patienceMs) throws IOException {
        return open(address, encryption(tls.forCluster()), patienceMs).login(Login.of(configuration), patienceMs);
    }

    /**
     * Connects to the client port of a node that may be a stranger, and sends it no password. Not for an event loop.
     *
     * @param checked whether the node has to tell its ID, which a node with a password does not
     */
    public NodeConnection openStranger(NodeView node, boolean checked) throws IOException {
        return checked ? begin(node, new Login("", ""), 1).connected(OPEN_MS) : open(address(node), encryption(node), CONNECT_MS);
    }

    /** Connects to a server that may belong to no cluster, and logs in there. Not for an event loop. */
    public NodeConnection openServer(InetSocketAddress address, boolean secured, Login login) throws IOException {
        return open(address, secured ? tls.towardsServer() : null, CONNECT_MS).login(login, LOGIN_MS);
    }

    /** Connects to a server that may belong to no cluster, and sends it nothing. Not for an event loop. */
    public ByteConnection openBytes(InetSocketAddress address, boolean secured) throws IOException {
        EventLoop loop = allLoops.get().group().next();
        Consumer<Channel> encryption = secured ? tls.towardsServer() : null;
        return new ByteConnection(received -> connect(address, bootstrap(loop, encryption, CONNECT_MS, null, received)));
    }

    /** Connects to the client port of a node and logs in. Not for an event loop. */
    public ByteConnection openBytes(NodeView node) throws IOException {
        return new ByteConnection(received -> connect(node, allLoops.get().group().next(), CONNECT_MS, received));
    }

    private NodeConnection open(InetSocketAddress address, @Nullable Consumer<Channel> encryption, int timeoutMs) throws IOException {
        return new NodeConnection(1, replies -> connect(address, encryption, timeoutMs, replies)).connected(timeoutMs + LOGIN_MS);
    }
}
