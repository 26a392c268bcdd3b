package io.granary.node.cluster;

import io.granary.gossip.NodeId;
import io.granary.node.cluster.BusHandshake.Admitted;
import io.granary.node.cluster.BusHandshake.Refused;
import io.granary.node.config.BusSecrets;
import io.granary.node.log.Complaints;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Passes the bytes of a connection to its {@link BusLink} only after the {@link BusHandshake}, if either end requires one. Used only on the
 * bus thread.
 *
 * <p>An outbound link is up only after the handshake. An inbound link is announced at once, so that the limits for unknown peers apply to
 * it. A failed authentication closes a link like any broken connection. It never looks like a refused connection, because the other process
 * is running.
 */
final class LinkGate extends ChannelInboundHandlerAdapter {

    /** How long a refused peer may take to read the reply. */
    private static final int REFUSED_MS = 1_000;

    private enum State { BEFORE_FIRST_BYTE, IN_HANDSHAKE, OPEN, CLOSED }

    private final BusGuard guard;
    /** Null for an inbound link. */
    private final @Nullable String target;
    private final Complaints complaints;
    private State state = State.BEFORE_FIRST_BYTE;
    private @Nullable BusHandshake handshake;
    private @Nullable Admitted admitted;

    LinkGate(BusGuard guard, @Nullable String target, Complaints complaints) {
        this.guard = guard;
        this.target = target;
        this.complaints = complaints;
    }

    /** Whether the peer may send messages with this ID. */
    boolean allows(NodeId sender) {
        return admitted == null || admitted.peer().equals(sender);
    }

    /** Whether the link has proven a secret that the directive currently accepts. */
    boolean isCurrent() {
        BusSecrets now = guard.secrets();
        List<String> proven = admitted == null ? List.of() : admitted.common();
        return proven.isEmpty() ? now.optional() : proven.stream().anyMatch(now.secrets()::contains);
    }

    /** Called when this node closes the link, or could not connect. */
    void close() {
        if (state == State.BEFORE_FIRST_BYTE) {
            noMismatch();
        }
        state = State.CLOSED;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        if (target != null && state != State.CLOSED && guard.usesHandshake(target)) {
            startHandshake(context);
        } else {
            context.fireChannelActive();
        }
    }

    private void startHandshake(ChannelHandlerContext context) {
        handshake = new BusHandshake(target != null, guard.myself(), guard.secrets(), bytes -> send(context, bytes));
    }

    private static void send(ChannelHandlerContext context, byte[] bytes) {
        context.writeAndFlush(Unpooled.wrappedBuffer(bytes), context.voidPromise());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            if (state == State.BEFORE_FIRST_BYTE && in.isReadable()) {
                begin(context, in);
            }
            if (state == State.IN_HANDSHAKE && handshake != null) {
                switch (handshake.read(in)) {
                    case Admitted peer -> admit(context, peer);
                    case Refused(String reason) -> refuse(context, reason);
                    case null -> { }
                }
            }
            if (state == State.OPEN) {
                context.fireChannelRead(in.retain());
            }
        } finally {
            in.release();
        }
    }

    private void begin(ChannelHandlerContext context, ByteBuf first) {
        if (target == null && BusHandshake.begins(first)) {
            startHandshake(context);
        }
        if (handshake != null) {
            state = State.IN_HANDSHAKE;
        } else if (!guard.secrets().optional()) {
            send(context, (BusGuard.DENIAL + "\r\n").getBytes(StandardCharsets.US_ASCII));
            refuse(context, "it has not proven the secret");
        } else if (isDenial(first)) {
            refuse(context, BusGuard.DEMANDED);
        } else {
            state = State.OPEN;
            noMismatch();
        }
    }

    private static boolean isDenial(ByteBuf first) {
        int length = Math.min(first.readableBytes(), BusGuard.DENIAL.length());
        return first.toString(first.readerIndex(), length, StandardCharsets.US_ASCII).equals(BusGuard.DENIAL);
    }

    private void admit(ChannelHandlerContext context, Admitted peer) {
        admitted = peer;
        state = State.OPEN;
        noMismatch();
        if (target != null) {
            context.fireChannelActive();
        }
    }

    private void noMismatch() {
        if (target != null) {
            guard.noMismatch(target);
        }
    }

    private void refuse(ChannelHandlerContext context, String reason) {
        state = State.CLOSED;
        complaints.add("No " + BusSecrets.DIRECTIVE + " in common with " + context.channel().remoteAddress() + ": " + reason);
        if (target == null) {
            context.executor().schedule(() -> context.close(), REFUSED_MS, TimeUnit.MILLISECONDS);
        } else {
            guard.mismatch(target, reason);
            context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (target != null && handshake != null && state == State.BEFORE_FIRST_BYTE) {
            guard.unanswered(target);
        }
        state = State.CLOSED;
        context.fireChannelInactive();
    }
}
