package io.granary.node.client;

import io.granary.slots.keyspace.Delivery;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows the replies to one client's pops, and tells their {@link Delivery records} whether they have arrived. It lasts as long as the
 * connection, which may outlive the session. Only the event loop of the connection uses this class.
 *
 * <p>A reply is <i>unsent</i> while it is in the event loop's buffer or withheld. Once it is <i>sent</i>, it has a place in the output, and
 * has arrived when the {@link Receipts} reach that place.
 *
 * <p>Further requests wait for the receipts in two cases. The records of the client take their share of the heap. Or a forwarded client
 * that waits for each reply has sent its next request: the report of its node has to come first, so that a failure repeats only one pop.
 */
public final class SessionDeliveries {

    /** A planned failover waits for the receipts, and Linux delays an acknowledgement for 40 to 200 ms. */
    private static final int LOOK_MS = 10;
    private static final int QUICK_LOOKS = 30;
    private static final int SLOW_LOOK_MS = 200;
    /** The connection for the reports may hang, although that of the client does not. */
    private static final int REPORT_LOOKS_MAX = QUICK_LOOKS + 3;
    private static final int CLOSE_DELAY_MS_MAX = 5000;

    private final ClientSession session;
    private final Receipts receipts;
    private final boolean forwarded;
    private final Queue<Delivery> unsent = new ArrayDeque<>();
    /** Unsent replies that leave with the next send. */
    private final Queue<Delivery> released = new ArrayDeque<>();
    private final Queue<Sent> sent = new ArrayDeque<>();
    /** The number of pops so far. */
    private long count;
    /** What the records in the three queues take of the heap. */
    private long heapBytes;
    private boolean exceedsShare;
    private boolean awaitsReport;
    /** When the client's latest request has arrived. */
    private long heardNanos;
    /** Whether the client has ever sent a request while it waited for a pop. */
    private boolean overlaps;
    private boolean inputEnded;
    private boolean scheduled;
    /** The looks since a reply has last arrived. */
    private int looks;
    private boolean delaysClose;
    private @Nullable Runnable close;

    /** @param end the bytes of the output up to the end of the reply's batch */
    private record Sent(Delivery record, long end) {}

    /** @param reported the receipts from the node that forwards the client; null if no node reports any */
    SessionDeliveries(ClientSession session, @Nullable Receipts reported) {
        this.session = session;
        SessionOutput output = session.output();
        forwarded = reported != null;
        receipts = reported != null ? reported : new SocketReceipts(session.channel(), output::writtenBytes, output::waitingBytes);
        heardNanos = nanos();
        if (session.hasClosedInput()) {
            inputEnded();
        }
        session.channel().closeFuture().addListener(_ -> closed());
    }

    private long nanos() {
        return session.registry().clock().nanos();
    }

    /** Adds a pop whose reply is written to the event loop's buffer now. */
    public void add(Delivery record) {
        unsent.add(record);
        count++;
        heapBytes += record.heapBytes();
        if (!session.isConnected()) {
            refused(count);
        } else if (heapBytes > record.shareBytes()) {
            exceedsShare = true;
            updateHold();
        }
    }

    /** As {@link #add}, for a client that was blocked. */
    public void addAfterWait(Delivery record) {
        if (count == 0) {
            // the time of its request is unknown
            heardNanos -= TimeUnit.MILLISECONDS.toNanos(SendQueue.SILENCE_MS);
        }
        add(record);
    }

    private void end(Delivery record, boolean delivered) {
        heapBytes -= record.heapBytes();
        record.end(delivered);
    }

    private void updateHold() {
        exceedsShare &= heapBytes > 0;
        awaitsReport &= !sent.isEmpty() && looks < REPORT_LOOKS_MAX;
        session.replies().awaitReceipts(exceedsShare || awaitsReport);
    }

    /** The number of the latest pop. */
    long latest() {
        return count;
    }

    /** Whether the event loop's buffer may have the reply to a pop. */
    boolean hasUnsent() {
        return !unsent.isEmpty();
    }

    /**
     * The replies up to that of a pop leave with the next send. Returns false if they have to be {@link #refused} instead, because a
     * planned change has stopped waiting for one of them.
     */
    boolean release(long number) {
        long pops = number - (count - unsent.size());
        if (pops <= 0) {
            return true;
        }
        long nowMs = session.registry().clock().unixMs();
        Iterator<Delivery> each = unsent.iterator();
        for (long i = 0; i < pops; i++) {
            if (!each.next().send(nowMs)) {
                return false;
            }
        }
        for (long i = 0; i < pops; i++) {
            released.add(unsent.remove());
        }
        if (!forwarded && SocketReceipts.needsSplit(nanos() - heardNanos)) {
            session.output().splitNext();
        }
        return true;
    }

    /** The unsent replies up to that of a pop were dropped, or replaced by errors. */
    void refused(long number) {
        while (!released.isEmpty()) {
            end(released.remove(), false);
        }
        while (count - unsent.size() < number) {
            end(unsent.remove(), false);
        }
        updateHold();
    }

    /** The released replies were passed to the connection, or else dropped. */
    void sent(boolean passed) {
        if (!passed) {
            refused(0);
            return;
        }
        while (!released.isEmpty()) {
            sent.add(new Sent(released.remove(), session.output().writtenBytes()));
        }
        if (!sent.isEmpty()) {
            receipts.flushed();
            schedule();
        }
    }

    /**
     * Requests have arrived, whose packets have acknowledged what the client had got by then. They do not prove a receipt, because another
     * thread of the client may have sent them.
     */
    void requestsCame() {
        heardNanos = nanos();
        overlaps |= !unsent.isEmpty() || session.suspension().blocked() != null;
        if (!sent.isEmpty() && (!forwarded || (!overlaps && sent.size() == 1))) {
            awaitsReport = receipts.look();
            settle();
        }
    }

    void inputEnded() {
        if (!inputEnded) {
            inputEnded = true;
            receipts.inputEnded();
            settle();
        }
    }

    /** The connection is about to be closed after an error. */
    void failed() {
        receipts.failed();
    }

    /**
     * Postpones the end of a connection whose client has closed its side, because only an open socket tells whether the client still reads.
     * Returns false if there is no need, or if it was postponed before.
     */
    boolean delaysClose(Runnable task) {
        receipts.flushed();
        if (!inputEnded || sent.isEmpty() || delaysClose || session.channel().eventLoop().isShuttingDown()) {
            return false;
        }
        delaysClose = true;
        close = task;
        session.channel().eventLoop().schedule(this::closeNow, CLOSE_DELAY_MS_MAX, TimeUnit.MILLISECONDS);
        return true;
    }

    private void closed() {
        refused(count);
        receipts.closed();
        settle();
    }

    private void schedule() {
        if (!scheduled && !session.channel().eventLoop().isShuttingDown()) {
            scheduled = true;
            Sent oldest = sent.peek();
            session.channel().eventLoop().schedule(
                    () -> session.guarded(() -> look(oldest)), looks < QUICK_LOOKS ? LOOK_MS : SLOW_LOOK_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** @param oldest the oldest reply when the look was scheduled. If that has arrived, the client's requests bring the receipts */
    private void look(@Nullable Sent oldest) {
        scheduled = false;
        settle();
        if (!sent.isEmpty() && (sent.peek() == oldest || sent.size() > 1)) {
            looks++;
            receipts.look();
            settle();
        }
        if (!sent.isEmpty()) {
            schedule();
        }
    }

    /** Ends the records whose outcome the receipts show. */
    public void settle() {
        while (!sent.isEmpty() && (sent.element().end() <= receipts.received() || receipts.isFinal())) {
            Sent oldest = sent.remove();
            end(oldest.record(), oldest.end() <= receipts.received());
            looks = 0;
        }
        updateHold();
        if (sent.isEmpty()) {
            closeNow();
        }
    }

    private void closeNow() {
        Runnable task = close;
        if (task != null) {
            close = null;
            task.run();
        }
    }
}
