package io.granary.node.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;

/**
 * Makes an encrypted connection look like a plain one to the handlers after it. They see the connection as open after the
 * handshake, and every failure as an IOException.
 */
final class SecuredConnection extends ChannelInboundHandlerAdapter {

    private final Runnable secured;
    private final Consumer<Throwable> refused;
    private boolean open;

    /**
     * @param secured runs after the handshake, before the later handlers see the connection
     * @param refused receives the reason if the handshake fails
     */
    SecuredConnection(Runnable secured, Consumer<Throwable> refused) {
        this.secured = secured;
        this.refused = refused;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        // The later handlers have to wait for the handshake.
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && !open) {
            if (handshake.isSuccess()) {
                open = true;
                secured.run();
                context.fireChannelActive();
            } else {
                // Netty reports a closed connection without a message
                refused.accept(handshake.cause() instanceof ClosedChannelException closed
                        ? new IOException("the connection was closed during the handshake", closed) : handshake.cause());
            }
        } else if (event == ChannelInputShutdownEvent.INSTANCE) {
            context.fireUserEventTriggered(event);
        }
    }

    @Override
    @SuppressWarnings("deprecation") // as for the handlers behind it
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        Throwable cause = failure instanceof DecoderException && failure.getCause() instanceof SSLException why ? why : failure;
        context.fireExceptionCaught(cause);
    }
}
