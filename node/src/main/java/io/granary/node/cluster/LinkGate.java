package io.granary.node.cluster;

import io.granary.gossip.NodeId;
import io.granary.gossip.wire.BusFrame;
import io.granary.node.cluster.BusHandshake.Admitted;
import io.granary.node.cluster.BusHandshake.Refused;
import io.granary.node.cluster.BusKeys.Proof;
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
 *
 * <p>An inbound link that {@link BusGuard#admits} rejects is held for a moment before it is refused. Two nodes connect to each other at
 * almost the same time, and the outbound link may be about to show that the peer is exempt from the proof.
 */
final class LinkGate extends ChannelInboundHandlerAdapter {

    /** How long a refused peer may take to read the reply. */
    private static final int REFUSED_MS = 1_000;
    private static final int HOLD_POLL_MS = 20;
    private static final int HOLD_POLLS = 50;

    private enum State { BEFORE_FIRST_BYTE, IN_HANDSHAKE, BEFORE_FIRST_REPLY, HELD, OPEN, CLOSED }

    private final BusGuard guard;
    /** Null for an inbound link. */
    private final @Nullable String target;
    private final @Nullable Runnable redial;
    private final Complaints complaints;
    private State state = State.BEFORE_FIRST_BYTE;
    /** The keys of this node when the link began; null before. */
    private @Nullable BusKeys keys;
    private @Nullable BusHandshake handshake;
    private List<String> provenSecrets = List.of();
    private List<String> provenKeys = List.of();
    /** The only ID with which the peer may send messages; null if it may use any. */
    private @Nullable NodeId peer;
    private @Nullable ByteBuf held;
    private boolean heard;

    private LinkGate(BusGuard guard, @Nullable String target, @Nullable Runnable redial, Complaints complaints) {
        this.guard = guard;
        this.target = target;
        this.redial = redial;
        this.complaints = complaints;
    }

    static LinkGate inbound(BusGuard guard, Complaints complaints) {
        return new LinkGate(guard, null, null, complaints);
    }

    /** @param redial replaces the link by one without a handshake, for a peer that does not know it; null for that second link */
    static LinkGate outbound(BusGuard guard, String target, @Nullable Runnable redial, Complaints complaints) {
        return new LinkGate(guard, target, redial, complaints);
    }

    /** Called for each message. Returns whether the peer may send it with this ID. */
    boolean onMessage(NodeId sender) {
        if (target != null && handshake == null && !heard) {
            heard = true;
            guard.identified(sender, target, Proof.NONE);
        }
        return peer == null || peer.equals(sender);
    }

    private Proof proof() {
        return provenSecrets.isEmpty() ? guard.keys().proofOf(provenKeys) : Proof.CURRENT;
    }

    /** Whether the link need not be opened again, after a change of the secrets or passwords. */
    boolean isCurrent() {
        BusSecrets now = guard.secrets();
        if (!provenSecrets.isEmpty()) {
            return provenSecrets.stream().anyMatch(now.secrets()::contains);
        }
        return now.optional() && (keys == null || proof() != Proof.NONE
                || (keys.proofOf(provenKeys) == Proof.NONE && !guard.keys().exceeds(keys)));
    }

    /** Called when this node closes the link, or could not connect. */
    void close() {
        if (state == State.BEFORE_FIRST_BYTE && target != null) {
            guard.noMismatch(target);
        }
        state = State.CLOSED;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        if (target != null && state != State.CLOSED) {
            keys = guard.refreshKeys();
            if (redial != null && (!guard.secrets().secrets().isEmpty() || !keys.offered().isEmpty())) {
                startHandshake(context, keys);
                return;
            }
        }
        context.fireChannelActive();
    }

    private void startHandshake(ChannelHandlerContext context, BusKeys own) {
        handshake = new BusHandshake(target != null, guard.myself(), guard.secrets(), own.offered(), bytes -> send(context, bytes));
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
                    case Admitted admitted -> endHandshake(context, admitted);
                    case Refused(String reason) -> refuseSecret(context, reason);
                    case null -> { }
                }
            }
            if (state == State.BEFORE_FIRST_REPLY && target != null && in.isReadable()) {
                firstReply(context, target, in);
            }
            if (state == State.OPEN) {
                context.fireChannelRead(in.retain());
            } else if (state == State.HELD && held != null) {
                held.writeBytes(in);
                peer = peer != null ? peer : BusFrame.sender(held.nioBuffer());
                context.channel().config().setAutoRead(held.readableBytes() < BusFrame.SENDER_END);
                releaseIfAdmitted(context);
            }
        } finally {
            in.release();
        }
    }

    private void begin(ChannelHandlerContext context, ByteBuf first) {
        boolean hello = BusHandshake.begins(first);
        if (target == null) {
            keys = guard.refreshKeys();
            if (hello) {
                startHandshake(context, keys);
            }
        }
        boolean optional = guard.secrets().optional();
        if (handshake != null && !hello && optional) {
            // an error instead of the hello, which the link without a handshake will get, too
            context.close();
        } else if (handshake != null) {
            state = State.IN_HANDSHAKE;
        } else if (!optional) {
            deny(context, BusGuard.DENIAL);
            refuseSecret(context, "it has not proven the secret");
        } else {
            screen(context);
        }
    }

    private void endHandshake(ChannelHandlerContext context, Admitted admitted) {
        peer = admitted.peer();
        provenSecrets = admitted.secrets();
        provenKeys = admitted.keys();
        screen(context);
        if (target != null) {
            // not only with its first message: the peer may hold this link until this node has exempted it, too
            guard.identified(admitted.peer(), target, proof());
            context.fireChannelActive();
        }
    }

    /** Decides on a link that {@code cluster-bus-secret} permits. This node dials only members, and addresses that it was told to meet. */
    private void screen(ChannelHandlerContext context) {
        if (target != null) {
            state = State.BEFORE_FIRST_REPLY;
        } else if (guard.admits(peer, proof())) {
            state = State.OPEN;
        } else {
            state = State.HELD;
            held = Unpooled.buffer();
            poll(context, HOLD_POLLS);
        }
    }

    private void poll(ChannelHandlerContext context, int left) {
        context.executor().schedule(() -> {
            releaseIfAdmitted(context);
            if (state == State.HELD && left > 1) {
                poll(context, left - 1);
            } else if (state == State.HELD) {
                context.channel().config().setAutoRead(true);
                deny(context, BusGuard.PASSWORD_DENIAL);
                refuse(context, guard.refusal(context.channel().remoteAddress(), peer));
            }
        }, HOLD_POLL_MS, TimeUnit.MILLISECONDS);
    }

    private void releaseIfAdmitted(ChannelHandlerContext context) {
        ByteBuf bytes = held;
        if (state == State.HELD && bytes != null && guard.admits(peer, proof())) {
            state = State.OPEN;
            held = null;
            context.fireChannelRead(bytes);
            context.channel().config().setAutoRead(true);
        }
    }

    private void firstReply(ChannelHandlerContext context, String dialled, ByteBuf reply) {
        int length = Math.min(reply.readableBytes(), BusGuard.PASSWORD_DENIAL.length());
        String text = reply.toString(reply.readerIndex(), length, StandardCharsets.US_ASCII);
        if (text.equals(BusGuard.PASSWORD_DENIAL)) {
            refuse(context, guard.denied(dialled));
        } else if (text.startsWith(BusGuard.DENIAL)) {
            refuseSecret(context, BusGuard.DEMANDED);
        } else {
            state = State.OPEN;
            guard.accepted(dialled);
        }
    }

    private static void deny(ChannelHandlerContext context, String denial) {
        send(context, (denial + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    private void refuseSecret(ChannelHandlerContext context, String reason) {
        if (target != null) {
            guard.mismatch(target, reason);
        }
        refuse(context, "No " + BusSecrets.DIRECTIVE + " in common with " + context.channel().remoteAddress() + ": " + reason);
    }

    private void refuse(ChannelHandlerContext context, String complaint) {
        state = State.CLOSED;
        complaints.add(complaint);
        if (target == null) {
            context.executor().schedule(() -> context.close(), REFUSED_MS, TimeUnit.MILLISECONDS);
        } else {
            context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        boolean unanswered = handshake != null && state == State.BEFORE_FIRST_BYTE;
        state = State.CLOSED;
        if (held != null) {
            held.release();
            held = null;
        }
        if (unanswered && redial != null && guard.secrets().optional()) {
            // Redis and Valkey close the link. So does a process that is just ending, and the next attempt then shows that at once.
            redial.run();
            return;
        }
        if (unanswered && target != null) {
            guard.mismatch(target, "it does not answer the handshake, which only Granary knows");
        }
        context.fireChannelInactive();
    }
}
