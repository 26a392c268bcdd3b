package io.granary.node.client;

import io.granary.resp.ReplyBuffer;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The withheld replies of one client, in the order of its requests. The client's further requests run meanwhile, as those of a pipeline do,
 * until the queue is full. So callers that share a connection do not wait for each other's round trips. Each batch gets a verdict of its
 * own when it is the first one. Only the event loop of the connection uses this class, except where a method says otherwise.
 */
final class WithheldQueue {

    /** Further requests wait while more bytes of replies than this are withheld. */
    private static final long REPLY_BYTES_MAX = ClientSession.TIGHT_REPLY_BYTES;

    /** The same for the part of the log that the replies span. The log keeps it in memory until the file and the replicas have it. */
    private static final long LOG_BYTES_MAX = 1024 * 1024;

    private final ClientSession session;
    private final ReplyBatch answers;
    private volatile @Nullable WithheldReplies first;
    private @Nullable WithheldReplies last;
    /** The last batch whose requests may have changed anything. */
    private @Nullable WithheldReplies lastWithEffects;
    private volatile long bytes;
    private long highestOffset;

    WithheldQueue(ClientSession session, ReplyBatch answers) {
        this.session = session;
        this.answers = answers;
    }

    /** From any thread. */
    boolean isEmpty() {
        return first == null;
    }

    boolean beginsWith(WithheldReplies replies) {
        return first == replies;
    }

    /** Whether a request that has not got its reply may have changed anything. */
    boolean hasEffects() {
        return lastWithEffects != null;
    }

    /** From any thread. */
    long bytes() {
        return bytes;
    }

    /** The memory of long withheld replies. Without a budget they do not count, because they would evict keys. From any thread. */
    long countedBytes() {
        long now = bytes;
        return now > ClientSession.FREE_REPLY_BYTES && session.registry().hasBudget() ? now : 0;
    }

    /**
     * Keeps the replies that were just written.
     *
     * @param needVerdict whether the gate has to release them; otherwise they wait only for the earlier ones
     */
    void add(ReplyBuffer replies, boolean needVerdict) {
        WithheldReplies batch = needVerdict ? append(new WithheldReplies(session, answers)) : tail();
        bytes = bytes + replies.size();
        batch.take(replies);
        lastWithEffects = answers.isRepeatable() ? lastWithEffects : batch;
        highestOffset = Math.max(highestOffset, batch.offset());
        applyLimits();
        if (batch == first) {
            await(batch);
        } else if (needVerdict) {
            answers.queue().hurry(session.channel().eventLoop());
        }
    }

    /** Copies a push, which must not overtake the replies. The queue must not be empty. */
    void add(ByteBuf push) {
        bytes = bytes + push.readableBytes();
        tail().copy(push);
    }

    /** The last batch if it waits only for earlier ones, or else a new one. */
    private WithheldReplies tail() {
        return last != null && !last.needVerdict() ? last : append(new WithheldReplies(session, null));
    }

    private WithheldReplies append(WithheldReplies batch) {
        if (last == null) {
            first = batch;
        } else {
            last.next = batch;
        }
        last = batch;
        answers.queue().countBatches(1);
        return batch;
    }

    private void removeFirst(WithheldReplies batch) {
        first = batch.next;
        batch.next = null;
        bytes = bytes - batch.bytes();
        answers.queue().countBatches(-1);
        lastWithEffects = batch == lastWithEffects ? null : lastWithEffects;
        if (batch == last) {
            last = null;
            highestOffset = 0;
        }
    }

    private void applyLimits() {
        WithheldReplies oldest = first;
        session.suspension().awaitWithheld(oldest != null && (bytes > REPLY_BYTES_MAX
                || highestOffset - oldest.offset() > LOG_BYTES_MAX || answers.queue().isCrowded()));
    }

    /** Waits for what the first replies need: a valid lease, or a log that is safe up to their last write. */
    private void await(WithheldReplies replies) {
        if (!replies.needConfirmation() || !answers.gate().awaitsLease(session, replies)) {
            answers.queue().add(replies);
        }
    }

    /** Sends or refuses the replies that need not wait any longer, and resumes the client. The event loop's reply buffer must be empty. */
    void release() {
        WithheldReplies batch = first;
        for (; batch != null; batch = first) {
            ReplyGate.Verdict verdict = answers.gate().verdict(batch);
            if (verdict instanceof ReplyGate.Verdict.Wait) {
                break;
            }
            removeFirst(batch);
            if (session.dropsReplies()) {
                batch.release();
            } else if (verdict instanceof ReplyGate.Verdict.Refuse(String error)) {
                refuse(batch, error);
            } else if (!batch.releasePops()) {
                refuse(batch, Unconfirmed.REVOKED_POP);
            } else {
                session.replies().stage(batch);
            }
        }
        session.replies().sendStaged();
        applyLimits();
        if (batch != null && batch == first) {
            await(batch);
        }
        if (session.closing()) {
            session.flush();
        } else {
            session.resume();
        }
    }

    /**
     * Replaces each reply by the error. If the client has turned off some replies, it could not tell which requests the errors belong to,
     * so its connection is closed instead. The connection of a client of the standalone server is also closed: to this client, the server
     * has failed. So is that of a reader with a cache, which may miss an invalidation; but it first learns the outcome of later writes.
     */
    private void refuse(WithheldReplies refused, String error) {
        SessionDeliveries pops = session.deliveriesIfAny();
        if (pops != null) {
            session.replies().sendStaged();
            pops.refused(refused.latestPop());
        }
        boolean repeatable = refused.areRepeatable();
        boolean cached = repeatable && session.tracking() != null;
        if (!refused.needVerdict() || !refused.answerEachRequest() || session.standalone() || (cached && !hasEffects())) {
            refused.release();
            session.replies().sendStaged();
            session.abort();
            return;
        }
        long errors = session.writer().errors();
        refused.refuse(session.writer(), repeatable ? Unconfirmed.READ : error, session.statistics());
        session.user().usage().addErrors(session.writer().errors() - errors);
        if (cached) {
            session.closeAfterReply();
        }
    }

    /** Drops the replies, because the connection is closed. */
    void clear() {
        for (WithheldReplies batch = first; batch != null; batch = first) {
            removeFirst(batch);
            batch.release();
        }
        applyLimits();
    }
}
