package io.granary.node.standalone;

import io.granary.gossip.NodeId;
import io.granary.node.config.Latin1;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The connection of a {@link Join} to the owner of the standalone server. On the event loop of the join. */
final class Upstream extends ClosingHandler {

    private static final int LINE_BYTES_MAX = 32 * 1024;

    /** Errors of a node that may serve the client soon, or that is no longer the owner. */
    private static final List<String> PASSING =
            List.of("TRYAGAIN", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "READONLY", "BUSY", "MOVED");

    private final Join join;
    private final NodeId node;
    private final EndMark end;
    private final StringBuilder line = new StringBuilder();
    private @Nullable Channel channel;
    private @Nullable Runnable onDialled;
    private boolean prepared;
    private boolean declined;
    private boolean joined;
    /** What the owner gives back, after it has ended the replies; null before. */
    private @Nullable ReturnedClient left;

    /**
     * @param end the mark with which the owner ends the replies
     * @param onDialled runs when the owner serves the client, or does not
     */
    Upstream(Join join, NodeId node, EndMark end, Runnable onDialled) {
        this.join = join;
        this.node = node;
        this.end = end;
        this.onDialled = onDialled;
    }

    /** Creates the handler of a connection that was prepared. */
    Upstream(Join join, NodeId node, EndMark end, Channel prepared) {
        this(join, node, end, () -> { });
        channel = prepared;
        this.prepared = true;
    }

    /**
     * Whether the owner takes requests before it has said that it serves the client. An owner that gives the client back takes none, but
     * the event loop may still read some from the client.
     */
    boolean takesEarly() {
        return prepared && !joined;
    }

    NodeId node() {
        return node;
    }

    EndMark mark() {
        return end;
    }

    void channel(Channel connecting) {
        channel = connecting;
    }

    Channel channel() {
        return Objects.requireNonNull(channel, "not connected");
    }

    /** Whether the owner serves the client. */
    boolean joined() {
        return joined && left == null;
    }

    /** Whether the owner has begun to give the client back. */
    boolean givesBack() {
        return left != null;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        while (!joined && bytes.isReadable()) {
            char next = (char) bytes.readUnsignedByte();
            if (next == '\n') {
                String reply = line.toString().strip();
                line.setLength(0);
                answered(context, reply);
            } else if (line.length() < LINE_BYTES_MAX) {
                line.append(next);
            }
        }
        if (left != null) {
            takeBack(bytes, left);
        } else if (joined && bytes.isReadable()) {
            ByteBuf replies = end.pass(bytes);
            if (replies != null) {
                join.reply(replies);
            }
            if (end.found()) {
                left = new ReturnedClient(context.alloc().directBuffer(), join.returnedBytesMax());
                join.pause();
                // The last replies may have filled the client's buffer, so that this connection was not to be read until the client goes
                // on.
                context.channel().config().setAutoRead(true);
                context.writeAndFlush(context.alloc().buffer(end.bytes().length).writeBytes(end.bytes()));
            }
        } else {
            bytes.release();
        }
    }

    private void takeBack(ByteBuf bytes, ReturnedClient client) {
        boolean valid = client.take(bytes);
        bytes.release();
        if (!valid) {
            channel().close();
        } else if (client.isComplete()) {
            join.givenBack(this, client.state(), client.requests().retain());
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (left != null) {
            left.requests().release();
        }
    }

    /** The owner serves the client, or the connection has ended. */
    void dialled() {
        Runnable told = onDialled;
        onDialled = null;
        if (told != null) {
            told.run();
        }
    }

    /** Whether a node will give this error again. */
    static boolean isLasting(String error) {
        return PASSING.stream().noneMatch(error::startsWith);
    }

    /** Whether the owner has answered that it does not serve the client. So no request has run there. */
    boolean declined() {
        return declined;
    }

    private void answered(ChannelHandlerContext context, String reply) {
        if (reply.startsWith("-")) {
            declined = true;
            String reason = Latin1.toUtf8(reply.substring(1));
            if (!isLasting(reason)) {
                context.close();
            } else {
                join.refused(this, reason);
            }
        } else {
            joined = true;
            join.joined(this);
            dialled();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (joined) {
            join.flush();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (joined()) {
            join.read(context.channel().isWritable());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        ByteBuf rest = joined() ? end.rest() : null;
        if (rest != null) {
            join.reply(rest);
        }
        join.lost(this);
    }

    /** Tells the owner that the client sends no more. The owner answers what it has got, and closes the connection. */
    void finish() {
        Channel owner = channel();
        // not in the listener itself, which runs while the connection still walks through what it has written
        owner.writeAndFlush(owner.alloc().buffer(0))
                .addListener(_ -> owner.eventLoop().execute(() -> ((DuplexChannel) owner).shutdownOutput()));
    }

    /** Closes the connection. What the client has sent before still reaches the owner, if it reads. */
    void end() {
        if (channel != null) {
            join.closeSoon(channel);
        }
    }

    /** Closes the connection to a node that is no longer the owner, and may not read any more. */
    void abandon() {
        if (channel != null) {
            channel.close();
        }
    }
}
