package io.granary.node.network;

import io.granary.node.client.ClientRegistry;
import io.granary.node.log.NodeLog;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Handles a new connection before its event loop knows of it. The connection gets its ID here, so that IDs ascend in the order
 * of connecting. It is also counted here: if an event loop is busy for long, its waiting connections could otherwise use up all
 * file descriptors of the process.
 */
final class Acceptance extends ChannelInboundHandlerAdapter {

    /**
     * The number of connections beyond {@code maxclients} that may wait for an event loop to refuse them with an error. Further
     * connections are closed without an error.
     */
    private static final int WAITING_MAX = 1024;

    private static final long PAUSE_MS = 1_000;

    private final ClientRegistry registry;
    private final YoungConnections young;
    private final AttributeKey<Long> id;
    private final NodeLog log;
    private final boolean readsAtOnce;

    /**
     * Creates the handler.
     *
     * @param readsAtOnce whether the event loop may read from a new connection from the moment at which it knows it. Otherwise it is
     *     told to read later, which costs one more system call
     */
    Acceptance(ClientRegistry registry, YoungConnections young, AttributeKey<Long> id, NodeLog log, boolean readsAtOnce) {
        this.registry = registry;
        this.young = young;
        this.id = id;
        this.log = log;
        this.readsAtOnce = readsAtOnce;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        Channel client = (Channel) message;
        if (!registry.opened(WAITING_MAX)) {
            client.unsafe().closeForcibly();
            return;
        }
        AtomicInteger cohort = young.opened();
        client.closeFuture().addListener(_ -> {
            cohort.decrementAndGet();
            registry.closed();
        });
        client.attr(id).set(registry.nextId());
        if (readsAtOnce) {
            client.unsafe().beginRead();
        }
        context.fireChannelRead(message);
    }

    /**
     * Pauses the listener after an error, most likely because the process has no file descriptors left. New clients wait in the
     * system's queue meanwhile.
     */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        log.warning("Accepting client connection: " + SocketReason.of(cause));
        Channel listening = context.channel();
        listening.config().setAutoRead(false);
        listening.eventLoop().schedule(() -> listening.config().setAutoRead(true), PAUSE_MS, TimeUnit.MILLISECONDS);
    }
}
