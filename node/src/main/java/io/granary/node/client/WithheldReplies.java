package io.granary.node.client;

import io.granary.node.metrics.LoopStatistics;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Replies of one client that are withheld, until they are confirmed, or until the file has the changes that they show. */
final class WithheldReplies {

    private static final int COPIED_BYTES_MAX = 16 * 1024;

    /** The replies to most writes have a few bytes. An array costs less than a pooled buffer, and this many cannot fill the heap. */
    private static final int HEAP_BYTES_MAX = 128;
    private static final byte[] NONE = {};

    private final int term;
    private final boolean standalone;
    /** The replies of the first batch, if they are short. The chunks follow them. */
    private byte[] head = NONE;
    private final List<ByteBuf> chunks = new ArrayList<>();
    private int replies;
    private boolean confirms;
    private boolean onlyFlushes = true;
    private boolean hadLease;
    private boolean repeatable = true;
    private long offset;
    private long bytes;

    /**
     * @param term the lease's
     * @param standalone whether they go to a client of the standalone port
     */
    WithheldReplies(int term, boolean standalone) {
        this.standalone = standalone;
        this.term = term;
    }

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

    /** Whether their requests have certainly changed nothing. */
    boolean areRepeatable() {
        return repeatable;
    }

    /**
     * Whether they wait for as long as their writes can still be confirmed. A client of the standalone port knows no error that says that
     * a write has run, and the reply may be the only copy of a job.
     */
    boolean outlastTimeouts() {
        return standalone && !repeatable;
    }

    /** The end of the last change in the replication log that the replies acknowledge or show. */
    long offset() {
        return offset;
    }

    /** The length of all replies that were taken. From any thread. */
    long bytes() {
        return bytes;
    }

    /** Takes over the replies of a batch from their buffer. */
    void take(ReplyBuffer buffer, ByteBufAllocator allocator, ReplyBatch batch) {
        offset = Math.max(offset, batch.loggedTo());
        confirms |= batch.needsConfirmation();
        onlyFlushes &= batch.confirmsOnlyFlushes();
        hadLease |= batch.hadLease();
        repeatable &= batch.isRepeatable();
        bytes += buffer.size();
        if (bytes == buffer.size() && bytes <= HEAP_BYTES_MAX) {
            head = buffer.takeBytes();
        } else {
            buffer.drain(chunk -> chunks.add(right(chunk, allocator)));
            buffer.reuse();
        }
        replies += batch.count();
    }

    /** Copies a short reply into a buffer of its size, so that the large buffer can be reused at once. */
    private static ByteBuf right(ByteBuf chunk, ByteBufAllocator allocator) {
        int length = chunk.readableBytes();
        if (length > COPIED_BYTES_MAX) {
            return chunk;
        }
        ByteBuf copy = allocator.directBuffer(length, length).writeBytes(chunk);
        chunk.release();
        return copy;
    }

    /** The first bytes, which {@link #sendChunks} omits. */
    byte[] head() {
        return head;
    }

    /** Hands the further bytes over. Returns whether there were any. */
    boolean sendChunks(Consumer<ByteBuf> taker) {
        boolean any = !chunks.isEmpty();
        chunks.forEach(taker);
        chunks.clear();
        return any;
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
