package io.granary.node.standalone;

import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.dispatch.Dispatcher;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Stands before a session that another node has begun, until the session has the client's subscriptions and open transaction. The requests
 * for them come first and run again without replies, because the client has these. All later requests go to the session, beginning with
 * the one in which the client was blocked.
 */
final class Resumption extends ChannelInboundHandlerAdapter {

    private final ClientSession session;
    private final Dispatcher dispatcher;
    private final Runnable complete;
    private final int answered;
    private @Nullable ByteBuf requests;
    private boolean leaves;

    /** @param complete runs when the session has what the client had at the other node, before any later request */
    Resumption(ClientSession session, SessionState state, Dispatcher dispatcher, Runnable complete) {
        this.session = session;
        this.dispatcher = dispatcher;
        this.complete = complete;
        answered = state.answeredBytes();
    }

    /** The session is to continue at the next node, which is possible as soon as it is complete. */
    void leave() {
        leaves = true;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (session.closing()) {
            read.release();
            return;
        }
        ByteBuf all = requests == null ? context.alloc().directBuffer(read.readableBytes()) : requests;
        // the event loop may read the next bytes into the same buffer
        all.writeBytes(read);
        read.release();
        requests = all;
        if (all.readableBytes() < answered) {
            return;
        }
        requests = null;
        MemorySegment segment = MemorySegment.ofBuffer(all.nioBuffer(all.readerIndex(), answered));
        if (dispatcher.repeat(session, segment, answered)) {
            all.skipBytes(answered);
            complete.run();
            session.relocation().sendMessages();
            LoopBuffers.passOn(context, all);
        } else {
            session.close();
        }
        all.release();
        if (context.channel().isActive()) {
            context.pipeline().remove(this);
            if (leaves) {
                session.relocation().begin();
            }
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (requests != null) {
            requests.release();
            requests = null;
        }
    }
}
