package io.granary.node.standalone;

import io.granary.node.client.LoopBuffers;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * A connection that another node has prepared for a client who may come to it later. The other node then sends one line that describes the
 * client, and the client's requests right behind it:
 *
 * <pre>
 * address encrypted mark [USER name | STATE state]\n requests
 * </pre>
 *
 * The answer is OK or an error. After an error, the requests are dropped.
 */
final class Reception extends ClosingHandler {

    private static final int LINE_BYTES_MAX = 32 * 1024;

    /** How long the other node may take to close the connection after an error. */
    private static final int END_SECONDS = 10;

    private final Host host;
    private final StringBuilder line = new StringBuilder();
    private boolean refused;

    Reception(Host host) {
        this.host = host;
    }

    /** Makes the connection the session of the client. */
    @FunctionalInterface
    interface Host {

        /** Returns the error for the other node; empty if the client has a session, which is the last handler of the connection now. */
        String receive(String client);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            while (!refused && bytes.isReadable()) {
                char next = (char) bytes.readUnsignedByte();
                if (next == '\n') {
                    receive(context, bytes);
                    return;
                }
                if (line.length() == LINE_BYTES_MAX) {
                    context.close();
                    return;
                }
                line.append(next);
            }
        } finally {
            bytes.release();
        }
    }

    private void receive(ChannelHandlerContext context, ByteBuf requests) {
        String error = host.receive(line.toString());
        refused = !error.isEmpty();
        context.writeAndFlush(ByteBufUtil.writeUtf8(context.alloc(), refused ? "-" + error + "\r\n" : "+OK\r\n"));
        if (refused) {
            // Not at once: the system would drop the error, because requests may still arrive.
            ScheduledFuture<?> end = context.executor().schedule(() -> context.close(), END_SECONDS, TimeUnit.SECONDS);
            context.channel().closeFuture().addListener(_ -> end.cancel(false));
            return;
        }
        LoopBuffers.passOn(context, requests);
        if (context.channel().isActive()) {
            context.pipeline().remove(this);
        }
    }

    /** The port of clients lets the other half of a connection stay open. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            context.close();
        }
        context.fireUserEventTriggered(event);
    }
}
