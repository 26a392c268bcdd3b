package io.granary.node.client;

import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Ends the connection of a client that may still be sending. Most clients read only when they have sent their requests. If the connection
 * closed at once, they would see a reset instead of the last replies. So this handler closes only its own side, and drops what still
 * arrives.
 */
public final class LingeringClose extends ClosingHandler {

    /** How long the client may take to send the rest, or to read more of its replies. */
    private static final int TIMEOUT_SECONDS = 10;

    private final String lastReply;
    private volatile boolean allSent;
    private boolean inputEnded;

    /** Creates the handler. {@code lastReply} has the format of the protocol, and is empty for none. */
    public LingeringClose(String lastReply) {
        this.lastReply = lastReply;
    }

    /** Whether a connection is closed, or its socket has taken the last reply. From any thread. */
    public static boolean isOver(Channel channel) {
        LingeringClose close = channel.pipeline().get(LingeringClose.class);
        return !channel.isActive() || (close != null && close.allSent);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        // not in the listener itself, which runs while the connection still walks through what it has written
        context.writeAndFlush(ByteBufUtil.writeAscii(context.alloc(), lastReply))
                .addListener(_ -> context.executor().execute(() -> endOutput(context)));
        context.channel().config().setAutoRead(true);
        closeLater(context);
    }

    private void endOutput(ChannelHandlerContext context) {
        allSent = true;
        SslHandler tls = context.pipeline().get(SslHandler.class);
        if (inputEnded) {
            context.close();
        } else if (context.channel() instanceof DuplexChannel socket) {
            (tls == null ? context.newSucceededFuture() : tls.closeOutbound())
                    .addListener(_ -> context.executor().execute(socket::shutdownOutput));
        }
    }

    private static void closeLater(ChannelHandlerContext context) {
        long before = waitingBytes(context);
        Future<?> timer = context.executor().schedule(() -> {
            if (waitingBytes(context) < before) {
                closeLater(context);
            } else {
                context.close();
            }
        }, TIMEOUT_SECONDS, TimeUnit.SECONDS);
        context.channel().closeFuture().addListener(_ -> timer.cancel(false));
    }

    private static long waitingBytes(ChannelHandlerContext context) {
        ChannelOutboundBuffer waiting = context.channel().unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            inputEnded = true;
            if (allSent) {
                context.close();
            }
        }
    }
}
