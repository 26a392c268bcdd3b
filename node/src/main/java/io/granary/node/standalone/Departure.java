package io.granary.node.standalone;

import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The end of a session at a node that no longer serves the standalone server, for a client that has come to another node.
 *
 * <pre>
 * this node                               the client's node
 *   | ... replies, mark -------------------->|  the client has all replies of this node
 *   |<---------------- ... requests, mark ---|  sends no more here
 *   | length state\n requests that did not run ->|  continues with them at the node that serves the server now
 * </pre>
 */
final class Departure extends ClosingHandler {

    /** After this time, the other node is regarded as gone. */
    private static final int PATIENCE_SECONDS = 10;

    private final byte[] mark;
    private final String state;
    private final ByteBuf requests;
    private final long bytesMax;
    private boolean sent;

    /**
     * @param requests that have not run
     * @param bytesMax the most that they may become
     */
    Departure(EndMark mark, String state, ByteBuf requests, long bytesMax) {
        this.mark = mark.bytes();
        this.state = state;
        this.requests = requests;
        this.bytesMax = bytesMax;
    }

    /** Sends the mark. */
    void begin(Channel channel) {
        channel.writeAndFlush(channel.alloc().buffer(mark.length).writeBytes(mark));
        ScheduledFuture<?> end = channel.eventLoop().schedule(() -> channel.close(), PATIENCE_SECONDS, TimeUnit.SECONDS);
        channel.closeFuture().addListener(_ -> end.cancel(false));
    }

    /** Whether the other node was given the state and the requests of the client. */
    boolean sent() {
        return sent;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (!sent && (long) requests.readableBytes() + bytes.readableBytes() <= bytesMax) {
            requests.writeBytes(bytes);
            if (endsWithMark()) {
                sent = true;
                requests.writerIndex(requests.writerIndex() - mark.length);
                byte[] head = (requests.readableBytes() + " " + state + "\n").getBytes(StandardCharsets.ISO_8859_1);
                context.write(context.alloc().buffer(head.length).writeBytes(head));
                context.writeAndFlush(requests.retain());
            }
        } else {
            context.close();
        }
        bytes.release();
    }

    /** The other node closes the connection when the client has arrived. The port of clients lets the other half stay open. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            context.close();
        }
        context.fireUserEventTriggered(event);
    }

    private boolean endsWithMark() {
        int length = requests.readableBytes();
        if (length < mark.length) {
            return false;
        }
        byte[] end = new byte[mark.length];
        requests.getBytes(requests.writerIndex() - mark.length, end);
        return Arrays.equals(end, mark);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        requests.release();
    }
}
