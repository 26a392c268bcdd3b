package io.granary.testing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lettuce.core.resource.NettyCustomizer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Drops the requests of Lettuce to one node. To the client, the node has received them and not answered yet. */
final class UnansweredRequests implements NettyCustomizer {

    private final CompletableFuture<Boolean> dropping = new CompletableFuture<>();
    private volatile int port;

    /** Begins with the next CLUSTER NODES to this port, which completes the future. */
    Future<Boolean> fromNextTopologyRefresh(int nodePort) {
        port = nodePort;
        return dropping;
    }

    @Override
    public void afterChannelInitialized(Channel channel) {
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                if (message instanceof ByteBuf request && drops(channel, request)) {
                    request.release();
                    promise.setSuccess();
                } else {
                    context.write(message, promise);
                }
            }
        });
    }

    private boolean drops(Channel channel, ByteBuf request) {
        if (!(channel.remoteAddress() instanceof InetSocketAddress node) || node.getPort() != port) {
            return false;
        }
        if (request.toString(US_ASCII).contains("NODES")) {
            dropping.complete(true);
        }
        return dropping.isDone();
    }
}
