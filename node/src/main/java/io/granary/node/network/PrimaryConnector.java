package io.granary.node.network;

import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.client.InputBuffer;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.replay.AppliedStream;
import io.granary.node.replay.ParallelMetrics;
import io.granary.node.replay.ParallelStream;
import io.granary.node.replay.StreamApplication;
import io.granary.node.replay.StreamFollower;
import io.granary.node.replay.StreamWorkers;
import io.granary.node.system.Clock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.net.InetSocketAddress;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Connects this node to its primary. One of the event loops for clients serves the connection. */
public final class PrimaryConnector {

    private final Supplier<EventLoops> allLoops;
    private final ClientRegistry registry;
    private final NodeConnector nodes;
    private final Clock clock;
    private final LongSetting parallelBytes;
    private final ParallelMetrics parallelMetrics = new ParallelMetrics();

    /** @param loops asked for when a connection is made */
    public PrimaryConnector(
            Supplier<EventLoops> loops, ClientRegistry registry, NodeConnector nodes, Clock clock, Configuration configuration) {
        parallelBytes = configuration.number("parallel-apply-bytes");
        allLoops = loops;
        this.registry = registry;
        this.nodes = nodes;
        this.clock = clock;
    }

    /** Starts to connect. The handler receives the bytes of the connection and its end. */
    public ChannelFuture connect(InetSocketAddress address, int timeoutMs, ChannelHandler handler) {
        return nodes.connect(address, timeoutMs, handler);
    }

    /**
     * Starts to apply the stream from a connection. Called on the connection's event loop. The handler still receives the
     * bytes. From now on the connection also appears as a client: CLIENT LIST shows it, and CLIENT KILL can close it.
     */
    public PrimarySession follow(Channel channel, StreamFollower follower) {
        EventLoops.Loop loop = allLoops.get().of(channel.eventLoop());
        ClientProfile profile = ClientProfile.of(channel, clock.unixMs());
        ClientSession session = new ClientSession(
                registry.nextId(), registry, loop.dispatcher(), loop.buffers(), profile, true);
        channel.pipeline().addLast(session);
        session.followPrimary();
        registry.addPrimary(session);
        PrimarySession primary = receiver(session, stream(session, follower));
        loop.buffers().useRoom(channel.config(), primary);
        return primary;
    }

    private PrimarySession receiver(ClientSession session, AppliedStream stream) {
        EventLoops.Loop loop = allLoops.get().of(session.channel().eventLoop());
        return new PrimarySession(
                session, loop.buffers(), new InputBuffer(session.channel().alloc()), stream, loop.dispatcher().services().spills());
    }

    /** In cluster mode, other event loops help to apply the stream. */
    private AppliedStream stream(ClientSession session, StreamFollower follower) {
        EventLoops loops = allLoops.get();
        Dispatcher own = loops.dispatcher(session.channel().eventLoop());
        StreamApplication serial = new StreamApplication(own, session, follower);
        if (!own.services().keyspace().clustered()) {
            return serial;
        }
        StreamWorkers workers = new StreamWorkers(serial.worker());
        for (EventExecutor other : loops.group()) {
            if (!other.inEventLoop() && workers.count() < StreamWorkers.COUNT_MAX) {
                workers.add(other, new StreamApplication(loops.dispatcher((EventLoop) other), session, follower).worker());
            }
        }
        return workers.count() == 1 ? serial
                : new ParallelStream(own.services(), session, follower, serial, workers, parallelBytes::value, parallelMetrics);
    }

    public ParallelMetrics parallelMetrics() {
        return parallelMetrics;
    }

    /**
     * Waits until every event loop has finished its current work. Then all commands that were allowed before this call have
     * ended. Must not be called on an event loop.
     *
     * @return false if that took too long
     */
    public boolean awaitRound(long timeoutMs) throws InterruptedException {
        EventLoops loops = allLoops.get();
        CountDownLatch left = new CountDownLatch(loops.count());
        loops.each(left::countDown);
        return left.await(timeoutMs, TimeUnit.MILLISECONDS);
    }

    /**
     * Applies everything that a client sends from now on as a stream, because the client is another node. Called on the
     * client's event loop, after all its earlier requests have run.
     *
     * @param compressed whether the stream comes from a {@link ConnectionCompressor}
     */
    public void takeOver(ClientSession session, StreamSource source, boolean compressed) {
        Dispatcher own = allLoops.get().dispatcher(session.channel().eventLoop());
        takeOver(session, source, new StreamApplication(own, session, source), compressed);
    }

    /** As the other method, for a stream that is not one of changes alone. */
    public void takeOver(ClientSession session, StreamReceiver source, AppliedStream applied) {
        takeOver(session, source, applied, false);
    }

    private void takeOver(ClientSession session, StreamReceiver source, AppliedStream applied, boolean compressed) {
        Channel channel = session.channel();
        session.followPrimary();
        PrimarySession stream = receiver(session, applied);
        channel.pipeline().addBefore(channel.pipeline().context(session).name(), null, new StreamInlet(stream, source, compressed));
    }
}
