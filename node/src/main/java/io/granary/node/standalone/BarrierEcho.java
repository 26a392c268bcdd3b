package io.granary.node.standalone;

import io.granary.node.pubsub.ForwardingBarrier;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.TimeUnit;

/**
 * This node's end of the owner's {@link ForwardingBarrier}. It echoes each probe after the requests that clients have sent to this node so
 * far.
 */
final class BarrierEcho extends ClosingHandler {

    /** Takes the place of the line that describes a client. See {@link Reception}. */
    static final String INTRODUCTION = "BARRIER";

    private final StandaloneEntrance entrance;

    BarrierEcho(StandaloneEntrance entrance) {
        this.entrance = entrance;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        Runnable echo = () -> context.writeAndFlush(context.alloc().buffer(1).writeByte(ForwardingBarrier.PROBE));
        try {
            while (bytes.isReadable()) {
                if (bytes.readByte() == ForwardingBarrier.PROBE) {
                    // one poll accepts a new connection, and another one reads its requests
                    afterPoll(entrance.acceptor(), () -> afterPoll(context.executor(), () -> entrance.turns().afterCurrent(echo)));
                }
            }
        } finally {
            bytes.release();
        }
    }

    /** Unlike an ordinary task, one that a task has scheduled runs only after the next poll. */
    private static void afterPoll(EventExecutor loop, Runnable task) {
        loop.execute(() -> loop.schedule(task, 0, TimeUnit.SECONDS));
    }
}
