package io.granary.node.standalone;

import io.granary.node.pubsub.ForwardingBarrier;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.TimeUnit;

/**
 * This node's end of the owner's {@link ForwardingBarrier}. It echoes each probe after the requests that clients have sent to this node so
 * far. An owner of release 0.6.0 answers {@link #INTRODUCTION} with an error, and sends no probes.
 */
final class BarrierEcho extends ClosingHandler {

    /** Takes the place of the line that describes a client. See {@link Reception}. */
    static final String INTRODUCTION = "BARRIER";

    /** The event loop needs one poll to accept a connection, and another one to read its requests. */
    private static final int POLLS = 2;

    private final DialTurns turns;

    BarrierEcho(DialTurns turns) {
        this.turns = turns;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        while (bytes.isReadable()) {
            if (bytes.readByte() == ForwardingBarrier.PROBE) {
                echoAfter(POLLS, context);
            }
        }
        bytes.release();
    }

    /** Unlike an ordinary task, one that a task has scheduled runs only after the next poll. */
    private void echoAfter(int polls, ChannelHandlerContext context) {
        Runnable echo = () -> context.writeAndFlush(context.alloc().buffer(1).writeByte(ForwardingBarrier.PROBE));
        context.executor().schedule(polls > 0 ? () -> echoAfter(polls - 1, context) : () -> turns.afterCurrent(echo), 0, TimeUnit.SECONDS);
    }
}
