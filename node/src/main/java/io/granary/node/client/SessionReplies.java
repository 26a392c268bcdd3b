package io.granary.node.client;

import io.granary.resp.ReplyBuffer;

/**
 * Passes the replies of one client from the event loop's reply buffer to its {@link SessionOutput}. It withholds unconfirmed replies,
 * enforces the output buffer limit, and applies backpressure. Only the event loop of the connection uses this class.
 */
public final class SessionReplies {

    /** The socket has to take the replies, because memory is low. */
    private static final int DRAINING = 1;
    /** The replies to pops have to arrive. */
    private static final int RECEIPTS = 2;

    private final ClientSession session;
    private final SessionOutput output;
    private final LoopBuffers buffers;
    /** Why further requests wait. Unlike a {@link Suspension}, these reasons do not keep the session from reading. */
    private int holds;

    SessionReplies(ClientSession session, SessionOutput output, LoopBuffers buffers) {
        this.session = session;
        this.output = output;
        this.buffers = buffers;
    }

    /**
     * Sends or withholds the content of the event loop's reply buffer.
     *
     * @param mayWait whether short replies may be sent together with those of other clients ({@link GatheredReplies})
     */
    void flush(boolean mayWait) {
        Suspension suspension = session.suspension();
        SessionDeliveries pops = session.deliveriesIfAny();
        ReplyBuffer replies = buffers.replies();
        session.contribution().countState();
        if (session.lastRequests().disconnected()) {
            replies.rewind(0);
        }
        long size = replies.size();
        boolean needVerdict = size > 0 && session.answers().mustWait();
        if (needVerdict || (size > 0 && suspension.withholds())) {
            session.withheld().add(replies, needVerdict);
            session.contribution().countState();
            session.answers().clear();
            return;
        }
        session.answers().clear();
        if (size > 0 && pops != null && pops.hasUnsent()) {
            if (!pops.release(pops.latest())) {
                session.abort();
            }
            deliver(false);
        } else if (size > 0) {
            deliver(mayWait);
        }
    }

    private void deliver(boolean mayWait) {
        ReplyBuffer replies = buffers.replies();
        long size = replies.size();
        if (admits(size)) {
            output.send(replies, mayWait);
            sent(size);
        } else {
            replies.rewind(0);
            dropped();
        }
        replies.reuse();
    }

    /** Whether the client gets so many further bytes of replies, which then count as sent. */
    private boolean admits(long size) {
        if (session.follower() != null) {
            disconnectReplica();
        } else {
            closeIfOverLimit(size > ClientSession.FREE_REPLY_BYTES ? size : 0, false);
        }
        if (session.dropsReplies()) {
            return false;
        }
        session.countSent(size);
        return true;
    }

    /** A replica would read replies as a part of the replication log. */
    private void disconnectReplica() {
        if (buffers.replies().beginsWithError()) {
            session.registry().replicaErred(session, buffers.writer().lastError());
        }
        session.registry().replicaExpectsReply(session);
        session.abort();
    }

    /** Collects replies that were withheld in the event loop's reply buffer, so that those of many batches leave together. */
    void stage(WithheldReplies replies) {
        session.active();
        buffers.writer().raw(replies.head());
        if (replies.haveChunks()) {
            long size = buffers.replies().size() + replies.bytes() - replies.head().length;
            session.contribution().countState();
            if (admits(size)) {
                output.send(buffers.replies(), replies);
                sent(size);
            } else {
                replies.release();
                buffers.replies().rewind(0);
                dropped();
            }
        }
    }

    /** Sends the collected replies. */
    void sendStaged() {
        if (buffers.replies().size() > 0) {
            session.contribution().countState();
            deliver(false);
        }
    }

    private void dropped() {
        SessionDeliveries pops = session.deliveriesIfAny();
        if (pops != null) {
            pops.sent(false);
        }
    }

    /** A client that is {@link #DRAINING} may still send requests, because some clients read only after a whole pipeline. */
    private void sent(long bytes) {
        SessionDeliveries pops = session.deliveriesIfAny();
        if (pops != null) {
            pops.sent(true);
        }
        checkSockets(bytes);
        long waiting = session.contribution().countOutput();
        if (Math.max(bytes, waiting) > ClientSession.TIGHT_REPLY_BYTES && (holds & DRAINING) == 0 && session.follower() == null
                && session.registry().isLowOnMemory()) {
            output.limitSocket();
            awaitSocket();
        }
    }

    /** Called after a flush. One turn of an event loop can fill the sockets of many clients, so housekeeping would come too late. */
    void checkSockets(long sentBytes) {
        if (buffers.sent(sentBytes)) {
            session.registry().evictForSockets();
        }
    }

    private void awaitSocket() {
        if (output.waitingBytes() > 0) {
            holds |= DRAINING;
            output.whenSent(() -> session.onLoop(() -> {
                holds &= ~DRAINING;
                session.resume();
            }));
        }
    }

    /** Lets further requests wait for the {@link SessionDeliveries}, or resumes them. */
    void awaitReceipts(boolean on) {
        if (on) {
            holds |= RECEIPTS;
        } else if ((holds & RECEIPTS) != 0) {
            holds &= ~RECEIPTS;
            if (!session.channel().eventLoop().isShuttingDown()) {
                session.onLoop(session::resume);
            }
        }
    }

    /** Whether so few replies wait that further requests may run. */
    boolean takesReplies() {
        return holds == 0 && session.channel().isWritable();
    }

    /**
     * Closes the connection if the waiting output and {@code added} more bytes exceed the output buffer limit. Returns whether the client
     * gets no more replies.
     *
     * @param refusable whether the reply ends with an error when the process has no memory for it, so that the client can stay
     */
    public boolean closeIfOverLimit(long added, boolean refusable) {
        if (!session.closing() && session.follower() == null
                && session.registry().outputTooMuch(session, output.waitingBytes() + added, refusable)) {
            session.abort();
        }
        return session.closing();
    }
}
