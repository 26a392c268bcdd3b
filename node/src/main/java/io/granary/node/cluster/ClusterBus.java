package io.granary.node.cluster;

import io.granary.gossip.NodeId;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.Complaints;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PeerNetwork;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.RefusedConnection;
import io.granary.node.network.SocketMark;
import io.granary.node.network.SourceAddress;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.RefusedAddress;
import io.granary.node.process.StartFailure;
import io.granary.node.system.IpAddress;
import io.granary.node.tls.NodeTls;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of the cluster bus, on one thread of their own: a listener, the links that peers have made, and those that
 * this node makes. It moves frames and knows nothing of their content.
 *
 * <p>Links that this node makes have the positive numbers that the machine gave them; accepted links have negative numbers.
 * A peer that does not identify itself as a node of the cluster may send only short frames. There are at most {@link
 * #UNKNOWN_LINKS_MAX} such links at once; a new one replaces the oldest.
 */
final class ClusterBus {

    /** The most accepted links at once whose peer is not known as a node of the cluster. */
    static final int UNKNOWN_LINKS_MAX = 256;

    private static final int REFUSED_MS = 1_000;

    /** Gets all events of the links, on the bus thread. */
    interface Listener {

        void accepted(BusLink link);

        void connected(BusLink link);

        /** The link is closed; {@code refused} if no process listens at the other end. */
        void lost(BusLink link, boolean refused);

        /** Bytes arrive from a peer that was not a node of the cluster when it last gave its ID. It may be one by now. */
        void strangerSends(BusLink link, NodeId peer);

        void received(BusLink link, byte[] frame);

        /** A frame with a published message has arrived. The bus releases the frame afterwards. */
        void published(BusLink link, ByteBuf frame);

        /** Whether this node needs a published message. Only the message's channel has arrived so far. */
        boolean wants(ByteBuf beginning, int frameLength);
    }

    private final EventLoop thread;
    private final BusTransport transport;
    private final Listener listener;
    private final SourceAddress source;
    private final PeerNetwork network;
    private final NodeTls tls;
    private final PeerProtection protection;
    private final BusGuard guard;
    private final Complaints complaints;
    private final NodeLog log;
    private final NodeThreads threads;
    private final Map<Long, BusLink> links = new HashMap<>();
    private final Set<BusLink> unknown = new LinkedHashSet<>();
    private final Set<BusLink> unflushed = new LinkedHashSet<>();
    private final List<Channel> listeners = new ArrayList<>();
    private long lastAccepted;
    private long sendLimitBytes;
    private volatile int linkCount;
    private final AtomicLong sendLimitExceeded = new AtomicLong();

    ClusterBus(Listener listener, SourceAddress source, PeerNetwork network, NodeTls tls, PeerProtection protection, BusGuard guard,
            Complaints complaints, NodeLog log, NodeThreads threads) {
        this.threads = threads;
        this.transport = BusTransport.best(threads.forEventLoops("bus"));
        this.thread = transport.group().next();
        thread.execute(ThreadPriority.PROMPT::take);
        this.listener = listener;
        this.source = source;
        this.network = network;
        this.tls = tls;
        this.protection = protection;
        this.guard = guard;
        this.complaints = complaints;
        this.log = log;
    }

    /** The bus thread. Call all methods on it, except the constructor, {@link #bind} and {@link #stop}. */
    EventLoop thread() {
        return thread;
    }

    /** Runs a task on the bus thread, unless that has ended. From any thread. */
    void execute(Runnable task) {
        NodeThreads.executeOrDrop(thread, task);
    }

    /** Opens the listening sockets. Peers have to wait until {@link #letIn}. The operator reads the message of a failure. */
    void bind(List<BindAddress> addresses, int port, SocketMark mark) throws IOException {
        // all of IPv6 first: that socket takes IPv4 as well, and leaves no room for one that takes IPv4 alone
        List<BindAddress> ordered = new ArrayList<>(addresses);
        ordered.sort(Comparator.comparing(address -> !address.host().equals("::*")));
        boolean boundToAll = false;
        for (BindAddress address : ordered) {
            boolean covered = boundToAll && address.host().equals("*");
            if (!covered) {
                boundToAll |= listen(address, port) && address.host().equals("::*");
            }
        }
        if (listeners.isEmpty()) {
            throw new BindException("No bind address is configured, but it is required for the Cluster bus.");
        }
        listeners.forEach(mark::apply);
        guard.start(listeners.stream().allMatch(each -> ((InetSocketAddress) each.localAddress()).getAddress().isLoopbackAddress()),
                this::dropOutdated);
    }

    /** Closes the links that have not proven what the secret or the password demands now. Members connect again. From any thread. */
    private void dropOutdated() {
        execute(() -> links.values().stream().filter(link -> !link.gate().isCurrent()).toList().forEach(link -> drop(link, false)));
    }

    private boolean listen(BindAddress address, int port) throws IOException {
        ChannelFuture bound = new ServerBootstrap()
                .group(transport.group())
                .channel(transport.server())
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.SO_BACKLOG, 511)
                .option(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WriteBufferWaterMark.DEFAULT)
                .childHandler(acceptor())
                .bind(address.socketHost(), port)
                .awaitUninterruptibly();
        if (bound.isSuccess()) {
            listeners.add(bound.channel());
            return true;
        }
        try {
            RefusedAddress.skip(address, port, "cluster", bound.cause(), log);
            return false;
        } catch (StartFailure failure) {
            log.warning(failure.lines().getFirst());
            throw new BindException(failure.lines().getLast());
        }
    }

    /** Starts to accept peers. Peers that have already connected come first. */
    void letIn() {
        listeners.forEach(each -> each.config().setAutoRead(true));
    }

    private ChannelHandler acceptor() {
        return new ChannelInitializer<SocketChannel>() {
            @Override
            protected void initChannel(SocketChannel channel) {
                boolean authenticated = tls.forCluster() || !guard.secrets().optional();
                String objection = protection.againstLink(channel.remoteAddress().getAddress(), authenticated);
                if (objection != null) {
                    complaints.add("Link of the Cluster bus from " + channel.remoteAddress() + " refused: " + objection);
                    channel.pipeline().addLast(new RefusedConnection("-" + objection, REFUSED_MS));
                    return;
                }
                // numbers are given out and links kept on the bus's thread, which this is
                BusLink link = new BusLink(ClusterBus.this, listener, --lastAccepted, true, LinkGate.inbound(guard, complaints));
                links.put(link.number(), link);
                linkCount = links.size();
                if (tls.forCluster()) {
                    tls.acceptPeer(channel, cause -> complaints.add("Error accepting cluster node connection from "
                            + channel.remoteAddress() + ": " + cause.getMessage()));
                }
                channel.pipeline().addLast(link.gate(), link);
            }
        };
    }

    /** Connects to a peer. The listener is told the result. A host name is resolved on another thread, because that may take long. */
    void connect(long number, String host, int port, int timeoutMs) {
        connect(number, host, port, timeoutMs, () -> connect(number, host, port, timeoutMs, null));
    }

    /** @param redial see {@link LinkGate#outbound} */
    private void connect(long number, String host, int port, int timeoutMs, @Nullable Runnable redial) {
        BusLink link =
                new BusLink(this, listener, number, false, LinkGate.outbound(guard, BusGuard.target(host, port), redial, complaints));
        links.put(number, link);
        linkCount = links.size();
        InetAddress address = IpAddress.parse(host);
        if (address != null) {
            dial(link, new InetSocketAddress(address, port), timeoutMs);
        } else {
            threads.startVirtual("bus-lookup", () -> {
                InetSocketAddress found = new InetSocketAddress(host, port);
                thread().execute(() -> dial(link, found, timeoutMs));
            });
        }
    }

    private void dial(BusLink link, InetSocketAddress address, int timeoutMs) {
        if (address.isUnresolved()) {
            lost(link, false);
            return;
        }
        if (links.get(link.number()) != link) {
            // closed in the meantime
            return;
        }
        new Bootstrap()
                .group(transport.group())
                .channel(transport.socket())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMs)
                .handler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        network.opening(channel);
                        if (tls.forCluster()) {
                            tls.dial(channel);
                        }
                        channel.pipeline().addLast(link.gate(), link);
                    }
                })
                .connect(address, source.towards(address.getAddress()))
                .addListener((ChannelFuture dialled) -> {
                    if (!dialled.isSuccess()) {
                        lost(link, isRefusal(dialled.cause()));
                    }
                });
    }

    private static boolean isRefusal(Throwable cause) {
        return cause instanceof ConnectException
                && !(cause instanceof ConnectTimeoutException)
                && cause.getMessage() != null
                && cause.getMessage().contains("refused");
    }

    /**
     * Sends a frame, or does nothing if the link is closed. If the peer reads so slowly that more bytes than the limit wait, the
     * link is closed.
     *
     * @return whether the frame is on its way
     */
    boolean send(long number, byte[] frame) {
        BusLink link = links.get(number);
        if (link == null || !link.isUp()) {
            return false;
        }
        link.write(frame);
        unflushed.add(link);
        if (sendLimitBytes > 0 && link.pendingBytes() > sendLimitBytes) {
            sendLimitExceeded.incrementAndGet();
            log.warning("Freeing outbound cluster link to node " + link.peer()
                    + " after exceeding memory limit (used memory: " + link.pendingBytes() + ")");
            drop(link, false);
            return false;
        }
        return true;
    }

    /** Queues a published message, which other links share. Returns false if the message is dropped because too many bytes wait. */
    boolean addMessage(long number, ByteBuf frame) {
        BusLink link = links.get(number);
        return link == null || !link.isUp() || link.messages().add(frame);
    }

    /** Sends the published messages that wait for a link, as far as its socket accepts them. */
    void sendMessages(long number) {
        BusLink link = links.get(number);
        if (link != null && link.isUp()) {
            link.sendMessages();
        }
    }

    /** Flushes all links on which frames were sent. */
    void flush() {
        unflushed.forEach(link -> {
            if (link.isUp()) {
                link.flush();
            }
        });
        unflushed.clear();
    }

    /** Closes a link that the gossip machine no longer needs. */
    void close(long number) {
        BusLink link = links.remove(number);
        linkCount = links.size();
        if (link != null) {
            unknown.remove(link);
            link.close();
        }
    }

    /** {@code cluster-link-sendbuf-limit}: 0 for none. */
    void sendLimit(long bytes) {
        sendLimitBytes = bytes;
    }

    /** How many links were closed because their peer read too slowly. From any thread. */
    long sendLimitExceeded() {
        return sendLimitExceeded.get();
    }

    /** From any thread. */
    int linkCount() {
        return linkCount;
    }

    Collection<BusLink> links() {
        return links.values();
    }

    /** Stores which node is at the other end of a link. */
    void identify(BusLink link, NodeId peer, boolean known) {
        link.peer(peer, known);
        if (known) {
            unknown.remove(link);
            if (link.inbound() && !link.closed()) {
                dropOlder(link, peer);
            }
        } else if (link.inbound() && links.containsKey(link.number())) {
            unknown.add(link);
        }
    }

    /**
     * Keeps only the newest link from a peer, because the published messages of an older one would arrive out of order. The gossip machine
     * does this, too, but it does not know a link on which only such messages have come since the peer became a member.
     */
    private void dropOlder(BusLink link, NodeId peer) {
        links.values().stream().filter(other -> other != link && other.inbound() && peer.equals(other.peer())).toList()
                // the numbers of accepted links fall
                .forEach(other -> drop(other.number() > link.number() ? other : link, false));
    }

    void opened(BusLink link) {
        if (!link.inbound()) {
            listener.connected(link);
            return;
        }
        unknown.add(link);
        if (unknown.size() > UNKNOWN_LINKS_MAX) {
            drop(unknown.iterator().next(), false);
        }
        listener.accepted(link);
    }

    void nonsense(BusLink link, String reason) {
        complaints.add("Bad message length or signature received on the Cluster bus from " + link.peerIp() + ": " + reason);
        drop(link, false);
    }

    void lost(BusLink link, boolean refused) {
        if (!link.closed()) {
            drop(link, refused);
        }
    }

    private void drop(BusLink link, boolean refused) {
        close(link.number());
        listener.lost(link, refused);
    }

    boolean isStopped() {
        return transport.group().isShuttingDown();
    }

    /** Closes everything and ends the thread. */
    void stop() {
        listeners.forEach(channel -> channel.close().awaitUninterruptibly());
        // Netty may end an event loop without closing its channels if the loop has no quiet period.
        CompletableFuture.runAsync(() -> links.values().forEach(BusLink::close), thread).join();
        transport.group().shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
