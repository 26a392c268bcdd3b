package io.granary.node.pubsub;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.node.system.ClosingHandler;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Keeps PUBLISH at a standalone server from overtaking a SUBSCRIBE that another node is still forwarding.
 *
 * <p>BACKGROUND. Django's channels_redis sends SUBSCRIBE on one connection and PUBLISH on another, without waiting for the first reply. A
 * single redis-server receives them in this order. Here the SUBSCRIBE may take the longer route.
 *
 * <p>BEHAVIOR. Each forwarding node keeps a connection on which it echoes {@link #PROBE} after it has forwarded all earlier requests. A
 * message without a subscriber is published after two round trips: an echo can overtake a request that has left just before it on another
 * connection. A client that keeps publishing to empty channels gets only one barrier per second. Scripts and transactions get none.
 *
 * <p>Only the event loop of the server uses this class.
 */
public final class ForwardingBarrier {

    /** No reply line contains this byte. */
    public static final byte PROBE = 5;

    /** After this time, a node is not probed again until it has answered. */
    private static final int TIMEOUT_MS = 500;

    /** After so many barriers in a row without a subscriber, a client gets one per {@link #INTERVAL_MS}. */
    private static final int MISSES_MAX = 8;
    private static final int INTERVAL_MS = 1000;

    private final PubSub pubsub;
    private final List<Forwarder> forwarders = new ArrayList<>();
    private final AttributeKey<Misses> misses = AttributeKey.valueOf(ForwardingBarrier.class, "misses");

    private record Misses(int count, long latestMs) {}

    private record Probe(Publication publication, boolean isLast) {}

    ForwardingBarrier(PubSub pubsub) {
        this.pubsub = pubsub;
    }

    /** Takes the connection on which a node echoes probes. */
    public void add(Channel channel) {
        Forwarder forwarder = new Forwarder(channel);
        channel.pipeline().addLast(forwarder);
        forwarders.add(forwarder);
    }

    /** Whether a message of this client needs a barrier if it has no subscriber. */
    boolean appliesTo(ClientSession publisher, long nowMs) {
        // the message is published together with the reply
        if (forwarders.isEmpty() || publisher.replyMode() != ReplyMode.ON) {
            return false;
        }
        Misses earlier = publisher.channel().attr(misses).get();
        return earlier == null || earlier.count() < MISSES_MAX || nowMs - earlier.latestMs() >= INTERVAL_MS;
    }

    /**
     * Blocks the client, and publishes its message after the barrier. Returns false if no node can be probed.
     *
     * @param replicated whether the replicas get the message at once
     */
    boolean await(ClientSession publisher, Message message, boolean replicated, long nowMs) {
        List<Forwarder> responsive = forwarders.stream().filter(each -> each.isResponsive(nowMs)).toList();
        if (responsive.isEmpty() || message.isShared()) {
            return false;
        }
        Publication publication = new Publication(publisher, message, replicated, nowMs, responsive.size());
        publication.client = publisher.suspension().block(TIMEOUT_MS, publication);
        responsive.forEach(each -> each.send(new Probe(publication, false)));
        return true;
    }

    /** The connection of a forwarding node, with the messages whose probes it has not echoed. */
    private final class Forwarder extends ClosingHandler {

        private final Channel channel;
        private final Queue<Probe> probed = new ArrayDeque<>();

        Forwarder(Channel channel) {
            this.channel = channel;
        }

        boolean isResponsive(long nowMs) {
            Probe oldest = probed.peek();
            return oldest == null || nowMs - oldest.publication().begunMs < TIMEOUT_MS;
        }

        void send(Probe probe) {
            probed.add(probe);
            channel.writeAndFlush(channel.alloc().buffer(1).writeByte(PROBE), channel.voidPromise());
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf echoes = (ByteBuf) message;
            int count = echoes.readableBytes();
            echoes.release();
            echoed(count);
        }

        private void echoed(int count) {
            for (int i = 0; i < count && !probed.isEmpty(); i++) {
                Probe probe = probed.remove();
                if (probe.isLast() || !channel.isActive()) {
                    probe.publication().echoed();
                } else {
                    send(new Probe(probe.publication(), true));
                }
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            forwarders.remove(this);
            echoed(probed.size());
        }

        /** The port of clients lets the other half of a connection stay open. */
        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event == ChannelInputShutdownEvent.INSTANCE) {
                context.close();
            }
        }
    }

    /** A message at the barrier, and the client that has published it. */
    private final class Publication implements BlockedCommand {

        private final ClientSession publisher;
        private final Message message;
        private final boolean replicated;
        private final long begunMs;
        private int missingEchoes;
        private @Nullable BlockedClient client;

        Publication(ClientSession publisher, Message message, boolean replicated, long begunMs, int missingEchoes) {
            this.publisher = publisher;
            this.message = message;
            this.replicated = replicated;
            this.begunMs = begunMs;
            this.missingEchoes = missingEchoes;
        }

        /** The answer is a task of the event loop, so it follows the requests that have arrived together with the echo. */
        void echoed() {
            if (--missingEchoes == 0) {
                Objects.requireNonNull(client).answer(this::publish);
            }
        }

        private void publish(ReplyWriter reply) {
            int receivers = pubsub.publish(message);
            Misses earlier = publisher.channel().attr(misses).get();
            int count = earlier == null ? 1 : Math.min(MISSES_MAX, earlier.count() + 1);
            publisher.channel().attr(misses).set(receivers > 0 ? null : new Misses(count, begunMs));
            reply.integer(receivers);
        }

        @Override
        public void timedOut(ReplyWriter reply) {
            publish(reply);
        }

        @Override
        public byte @Nullable [] withdraw() {
            if (replicated) {
                // the next owner would send the message to the replicas again
                return null;
            }
            String word = message.kind() == TopicKind.SHARD_CHANNEL ? "SPUBLISH" : "PUBLISH";
            return RequestEncoder.encode(word.getBytes(StandardCharsets.US_ASCII), message.channel().bytes(), message.copied());
        }
    }
}
