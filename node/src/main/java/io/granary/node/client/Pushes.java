package io.granary.node.client;

import io.granary.resp.ReplyWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Sends a client messages that are not replies. The sender does not wait for the client's socket. Messages wait on the heap for
 * the client's event loop. Their size is limited: a client that does not read is disconnected. No message overtakes a
 * withheld reply.
 */
public final class Pushes {

    private static final int PENDING_BYTES_MAX = 16 * 1024 * 1024;

    private static final int LONG_BYTES = 256 * 1024;

    /** The memory that each message needs beside its bytes. */
    private static final int OVERHEAD_BYTES = 128;

    private final ClientSession session;
    private final AtomicInteger pendingBytes = new AtomicInteger();
    private boolean unflushed;
    private long unflushedBytes;

    Pushes(ClientSession session) {
        this.session = session;
    }

    /**
     * Sends a message, from any thread. If a client's own command causes the message, it goes between the client's replies, but
     * not into the reply of EXEC. Every other message is sent by a separate task, because the caller may hold locks.
     */
    void send(byte[] bytes) {
        if (session.closing()) {
            return;
        }
        if (session.writesReplies()) {
            session.writer().raw(bytes);
            return;
        }
        int cost = bytes.length + OVERHEAD_BYTES;
        if (pendingBytes.addAndGet(cost) <= PENDING_BYTES_MAX) {
            session.channel().eventLoop().execute(() -> {
                pendingBytes.addAndGet(-cost);
                sendNow(bytes);
            });
        } else {
            pendingBytes.addAndGet(-cost);
            tooSlow();
        }
    }

    private void sendNow(byte[] bytes) {
        if (session.closing()) {
            return;
        }
        ChannelHandlerContext context = session.context();
        if (!context.channel().isWritable() || session.withheld().bytes() > ClientSession.PENDING_REPLY_BYTES_MAX) {
            tooSlow();
            return;
        }
        if (!session.withheld().isEmpty()) {
            session.withheld().add(Unpooled.wrappedBuffer(bytes));
            return;
        }
        session.active();
        ByteBuf copy = context.alloc().directBuffer(bytes.length).writeBytes(bytes);
        session.output().send(copy);
        session.replies().checkSockets(bytes.length);
        session.contribution().countOutput();
    }

    /**
     * Writes a message that several clients receive, without flushing it. On the client's event loop. Returns true for the
     * first message since the last {@link #flush}; the caller then has to call {@link #flush} later.
     *
     * @param last see {@link SessionOutput#write}
     */
    public boolean write(ByteBuf message, boolean last) {
        if (session.closing()) {
            return false;
        }
        if (session.withheld().isEmpty()) {
            session.countSent(message.readableBytes());
            session.output().write(message, last);
            unflushedBytes += message.readableBytes();
        } else {
            session.withheld().add(message);
        }
        boolean first = !unflushed;
        unflushed = true;
        return first;
    }

    /** Writes and sends a push. On the client's event loop, while the client runs no request. */
    public void write(Consumer<ReplyWriter> push) {
        if (!session.closing()) {
            session.active();
            session.writer().resp3(session.resp3());
            push.accept(session.writer());
            session.flush();
        }
    }

    /** Writes a push between the client's replies if this thread is writing them outside of EXEC. Returns false otherwise. */
    public boolean insert(Consumer<ReplyWriter> push) {
        boolean possible = session.writesReplies();
        if (possible) {
            push.accept(session.writer());
        }
        return possible;
    }

    /** Sends the written messages. Closes the client if it then exceeds {@code client-output-buffer-limit}. */
    public void flush() {
        unflushed = false;
        if (!session.closing()) {
            session.active();
            session.contribution().countState();
            session.context().flush();
            session.contribution().countOutput();
            session.replies().closeIfOverLimit(session.withheld().bytes(), false);
            session.replies().checkSockets(unflushedBytes);
            unflushedBytes = 0;
        }
    }

    /** Whether the unsent output is so long that it should be flushed before more is written. */
    public boolean isLong() {
        return session.outputBytes() > LONG_BYTES;
    }

    /** Closes a client that does not read its messages. Several threads may notice this, but the log gets one line. */
    public synchronized void tooSlow() {
        if (!session.closing()) {
            session.registry().outputTooLong(session);
            session.close();
        }
    }
}
