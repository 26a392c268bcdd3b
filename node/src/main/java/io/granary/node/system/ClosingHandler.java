package io.granary.node.system;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/** A handler that closes its connection after a failure. */
public abstract class ClosingHandler extends ChannelInboundHandlerAdapter {

    @Override
    @SuppressWarnings("deprecation") // a broken connection is no event that an operator would act on
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        Uncaught.reportIfBug(cause);
        failed();
        context.close();
    }

    /** Called before the connection is closed, while its socket can still be queried. */
    protected void failed() {
        // most handlers have nothing to ask
    }
}
