package io.granary.node.network;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Tells a peer why its connection is refused, and closes it. */
public final class RefusedConnection extends ChannelInboundHandlerAdapter {

    private final String error;
    private final int timeoutMs;

    /**
     * @param error an error in RESP, without the line end
     * @param timeoutMs how long the peer may take to read the error. If the connection closed at once, a peer that sends first
     *     would see a reset instead of the error
     */
    public RefusedConnection(String error, int timeoutMs) {
        this.error = error;
        this.timeoutMs = timeoutMs;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        context.writeAndFlush(Unpooled.wrappedBuffer((error + "\r\n").getBytes(StandardCharsets.ISO_8859_1)))
                .addListener(_ -> context.executor().schedule(() -> context.close(), timeoutMs, TimeUnit.MILLISECONDS));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ReferenceCountUtil.release(message);
    }
}
