package io.granary.node.client;

import io.granary.node.system.Uncaught;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Answers a request that is still arriving with an error, and ends the connection. Most clients read only when they have sent the whole
 * request. If the connection closed at once, they would see a reset instead of the error. So this handler drops the rest of the request.
 */
final class RefusedRequest extends ChannelInboundHandlerAdapter {

    /** How long the client may take to send the rest. */
    private static final int TIMEOUT_SECONDS = 10;

    private final String error;

    RefusedRequest(String error) {
        this.error = error;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.writeAndFlush(ByteBufUtil.writeAscii(context.alloc(), '-' + error + "\r\n")).addListener(_ -> {
            if (context.channel() instanceof DuplexChannel socket) {
                socket.shutdownOutput();
            }
        });
        context.executor().schedule(() -> context.close(), TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            context.close();
        }
    }

    @Override
    @SuppressWarnings("deprecation") // a broken connection is no event that an operator would act on
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        Uncaught.reportIfBug(cause);
        context.close();
    }
}
