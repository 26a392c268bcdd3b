package io.granary.node.standalone;

import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.network.NodeConnection;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connections to the owner of a standalone server that wait for the next clients of this node. So the first request of a new client
 * reaches the owner about as fast as those of the other clients. Two further ones carry the {@link BarrierEcho} and the
 * {@link ReceiptReports}. Only the event loop of the server uses this class.
 */
final class PreparedConnections {

    /** How many wait. If more clients come at the same time, the others wait for new connections. */
    private static final int COUNT = 8;

    /** After a client has taken a connection, both nodes first serve this client, and then prepare others, unless half are gone. */
    private static final int REST_MS = 10;

    /** After this time, an owner that does not know these connections is asked again: it may have been updated. */
    private static final long OLD_OWNER_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Without the {@link ReceiptReports}, the owner repeats pops. So their connection is dialled again at the entrance's next look. */
    private static final long REPORTS_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final StandaloneEntrance entrance;
    private final Deque<Waiting> ready = new ArrayDeque<>();
    private @Nullable NodeId owner;
    private @Nullable Channel barrier;
    private @Nullable Channel reports;
    private int dialling;
    private volatile boolean incomplete;
    private boolean refilling;
    private boolean refused;
    private long refusedNanos;

    PreparedConnections(StandaloneEntrance entrance) {
        this.entrance = entrance;
    }

    /** Takes a connection to the owner; null if none is ready. The caller adds its own handler. */
    @Nullable Channel take(NodeView to) {
        look(to);
        Waiting taken = ready.poll();
        while (taken != null && !taken.channel().isActive()) {
            taken = ready.poll();
        }
        if (taken == null) {
            return null;
        }
        Channel channel = taken.channel();
        channel.pipeline().remove(taken);
        if (ready.size() < COUNT / 2) {
            channel.eventLoop().execute(() -> look(entrance.owner()));
        } else if (!refilling) {
            refilling = true;
            channel.eventLoop().schedule(this::refill, REST_MS, TimeUnit.MILLISECONDS);
        }
        return channel;
    }

    private void refill() {
        refilling = false;
        look(entrance.owner());
    }

    /** Prepares connections to the present owner, and ends those to others. */
    void look(@Nullable NodeView now) {
        NodeId id = now == null ? null : now.id();
        if (id == null || !id.equals(owner)) {
            owner = id;
            refused = false;
            // each removes itself from the queue when it is closed
            List.copyOf(ready).forEach(each -> each.channel().close());
            if (barrier != null) {
                barrier.close();
            }
            if (reports != null) {
                reports.close();
            }
        }
        boolean old = refused && entrance.nanos() - refusedNanos < OLD_OWNER_NANOS;
        incomplete = old;
        if (now != null && (!old || (reports == null && entrance.nanos() - refusedNanos >= REPORTS_RETRY_NANOS))) {
            // counted before: a connection that fails at once, as on an event loop that ends, is not tried again now
            int missing = (old ? 0 : COUNT - ready.size()) + (barrier == null ? 1 : 0) + (reports == null ? 1 : 0) - dialling;
            for (int i = 0; i < missing; i++) {
                dial(now);
            }
        }
    }

    /** Whether some are missing, although nobody has taken them. From any thread. */
    boolean incomplete() {
        return incomplete;
    }

    private void dial(NodeView to) {
        dialling++;
        Waiting next = new Waiting(to.id());
        ChannelFuture connecting = entrance.connect(to, next);
        next.channel = connecting.channel();
        next.channel().closeFuture().addListener(_ -> next.ended());
        connecting.addListener((ChannelFutureListener) done -> {
            if (done.isSuccess()) {
                byte[] request = entrance.preparation();
                done.channel().writeAndFlush(done.channel().alloc().buffer(request.length).writeBytes(request));
            } else if (done.cause() instanceof NodeConnection.Refusal refusal) {
                refused(refusal.text());
            }
        });
    }

    private void refused(String error) {
        if (Upstream.isLasting(error)) {
            refused = true;
            refusedNanos = entrance.nanos();
        }
    }

    /** One of the connections. It is ready when the owner has answered the request with OK. */
    private final class Waiting extends ClosingHandler {

        private static final int LINE_BYTES_MAX = 1024;

        private final NodeId node;
        private final StringBuilder line = new StringBuilder();
        private @Nullable Channel channel;
        private boolean dialled;

        Waiting(NodeId node) {
            this.node = node;
        }

        Channel channel() {
            return Objects.requireNonNull(channel, "not connected");
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            while (bytes.isReadable()) {
                char next = (char) bytes.readUnsignedByte();
                if (next == '\n') {
                    answered(context, line.toString());
                    line.setLength(0);
                } else if (line.length() < LINE_BYTES_MAX) {
                    line.append(next);
                }
            }
            bytes.release();
        }

        private void answered(ChannelHandlerContext context, String reply) {
            if (reply.startsWith("-")) {
                refused(reply.substring(1));
            }
            if (!reply.startsWith("+") || !node.equals(owner)) {
                context.close();
            } else if (barrier == null) {
                dialled();
                barrier = context.channel();
                context.writeAndFlush(ByteBufUtil.writeAscii(context.alloc(), BarrierEcho.INTRODUCTION + "\n"));
                context.pipeline().replace(this, null, new BarrierEcho(entrance));
            } else if (reports == null) {
                dialled();
                reports = context.channel();
                ReceiptLines.send(reports, ReceiptReports.INTRODUCTION + entrance.myId().hex());
                context.pipeline().replace(this, null, entrance.reports().answers());
            } else {
                dialled();
                ready.add(this);
            }
        }

        private void dialled() {
            if (!dialled) {
                dialled = true;
                dialling--;
            }
        }

        void ended() {
            dialled();
            ready.remove(this);
            if (barrier == channel) {
                barrier = null;
            }
            if (reports == channel) {
                reports = null;
            }
            incomplete = true;
        }
    }
}
