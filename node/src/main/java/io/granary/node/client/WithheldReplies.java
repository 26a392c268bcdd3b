package io.granary.node.client;

import io.granary.node.metrics.LoopStatistics;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replies to one batch of a client's requests, which are sent or refused together. They are withheld until they are confirmed, until
 * the file has the changes that they show, or only because earlier replies are.
 */
final class WithheldReplies {

    private static final int COPIED_BYTES_MAX = 16 * 1024;

    /** The replies to most writes have a few bytes. An array costs less than a pooled buffer, and this many cannot fill the heap. */
    private static final int HEAP_BYTES_MAX = 128;
    private static final byte[] NONE = {};

    private final ClientSession session;
    private final boolean waits;
    private final int term;
    private final long offset;
    private final int replies;
    private final boolean confirms;
    private final boolean onlyFlushes;
    private final boolean hadLease;
    private final boolean repeatable;
    private final boolean beganTransaction;
    private final boolean answersEach;
    /** The first replies, if they are short. The chunks follow them. */
    private byte[] head = NONE;
    private final List<ByteBuf> chunks = new ArrayList<>();
    private long bytes;
    private long latestPop;

    /** The client's next replies. Only {@link WithheldQueue} uses this field. */
    @Nullable WithheldReplies next;
    /** Only {@link ReplyQueue} uses this field. */
    boolean queued;

    /** @param batch the requests that have just run; null for bytes that only wait for earlier replies */
    WithheldReplies(ClientSession session, @Nullable ReplyBatch batch) {
        this.session = session;
        waits = batch != null;
        term = batch == null ? Suspension.NO_WRITE : batch.term();
        offset = batch == null ? 0 : batch.loggedTo();
        replies = batch == null ? 0 : batch.count();
        confirms = batch != null && batch.needsConfirmation();
        onlyFlushes = batch != null && batch.confirmsOnlyFlushes();
        hadLease = batch != null && batch.hadLease();
        repeatable = batch != null && batch.isRepeatable();
        beganTransaction = session.transaction().open();
        answersEach = session.replyMode() == ReplyMode.ON;
    }

    ClientSession session() {
        return session;
    }

    /** Whether they wait for the log or the lease, and not only for earlier replies. */
    boolean needVerdict() {
        return waits;
    }

    /** The term of the lease in which their requests ran. */
    int term() {
        return term;
    }

    boolean needConfirmation() {
        return confirms;
    }

    /** Whether each reply that needs a confirmation acknowledges a flush. */
    boolean confirmOnlyFlushes() {
        return onlyFlushes;
    }

    /** Whether the lease was valid after their requests had arrived. */
    boolean hadLease() {
        return hadLease;
    }

    /** Whether the client may send their requests again: these have certainly changed nothing, and would not be queued after MULTI. */
    boolean areRepeatable() {
        return repeatable && !beganTransaction && !session.transaction().open();
    }

    /** Whether the client expected a reply to each request, so that it can tell which request an error belongs to. */
    boolean answerEachRequest() {
        return answersEach;
    }

    /**
     * Whether they wait for as long as they can still be confirmed, because they or later replies belong to writes. A client of the
     * standalone port knows no error that says that a write has run, and the reply may be the only copy of a job.
     */
    boolean outlastTimeouts() {
        return session.standalone() && session.withheld().hasEffects();
    }

    /** The end of the last change in the replication log that the replies acknowledge or show. */
    long offset() {
        return offset;
    }

    long bytes() {
        return bytes;
    }

    /** The {@linkplain SessionDeliveries#latest number} of the client's last pop that these or earlier replies answer; 0 for none. */
    long latestPop() {
        return latestPop;
    }

    /** Lets the replies to the pops among these leave. Returns false if one was revoked. */
    boolean releasePops() {
        return latestPop == 0 || session.deliveries().release(latestPop);
    }

    /** Takes over replies from their buffer. */
    void take(ReplyBuffer buffer) {
        SessionDeliveries pops = session.deliveriesIfAny();
        latestPop = pops == null ? 0 : pops.latest();
        bytes += buffer.size();
        if (bytes == buffer.size() && bytes <= HEAP_BYTES_MAX) {
            head = buffer.takeBytes();
        } else {
            buffer.drain(this::take);
            buffer.reuse();
        }
    }

    /** Copies short replies, so that the large buffer can be reused at once. */
    private void take(ByteBuf chunk) {
        if (chunk.readableBytes() > COPIED_BYTES_MAX) {
            chunks.add(chunk);
        } else {
            append(chunk);
            chunk.release();
        }
    }

    /** Copies a push. */
    void copy(ByteBuf push) {
        bytes += push.readableBytes();
        append(push);
    }

    /** Many short pieces share a chunk, because each chunk has an object on the heap. */
    private void append(ByteBuf piece) {
        int length = piece.readableBytes();
        if (chunks.isEmpty() || chunks.getLast().readableBytes() + length > COPIED_BYTES_MAX) {
            chunks.add(session.allocator().directBuffer(length));
        }
        chunks.getLast().writeBytes(piece, piece.readerIndex(), length);
    }

    /** The first bytes, which {@link #sendChunks} omits. */
    byte[] head() {
        return head;
    }

    boolean haveChunks() {
        return !chunks.isEmpty();
    }

    /** Hands the further bytes over. */
    void sendChunks(Consumer<ByteBuf> taker) {
        chunks.forEach(taker);
        chunks.clear();
    }

    /** Writes an error in the place of each reply, and counts it. */
    void refuse(ReplyWriter writer, String error, LoopStatistics statistics) {
        release();
        for (int i = 0; i < replies; i++) {
            writer.error(error);
            statistics.error(error);
        }
    }

    void release() {
        chunks.forEach(ByteBuf::release);
        chunks.clear();
    }
}
