package io.granary.node.client;

import io.granary.slots.keyspace.Delivery;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows the replies to one client's pops, and tells their {@link Delivery records} whether they have arrived. It lasts as long as the
 * connection, which may outlive the session. Only the event loop of the connection uses this class.
 *
 * <p>A reply is <i>unsent</i> while it is in the event loop's buffer or withheld. Once it is <i>sent</i>, it has a place in the output, and
 * has arrived when the {@link Receipts} reach that place.
 */
public final class SessionDeliveries {

    /** A planned failover waits for the receipts, and Linux delays an acknowledgement for 40 to 200 ms. */
    private static final int LOOK_MS = 10;
    private static final int QUICK_LOOKS = 30;
    private static final int SLOW_LOOK_MS = 200;
    private static final int CLOSE_DELAY_MS_MAX = 5000;

    private final ClientSession session;
    private final Receipts receipts;
    private final boolean forwarded;
    private final Queue<Delivery> unsent = new ArrayDeque<>();
    private final Queue<Sent> sent = new ArrayDeque<>();
    /** The number of pops so far. */
    private long count;
    /** The first so many pops have their replies in the event loop's buffer, or further. */
    private long released;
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
        if (session.hasClosedInput()) {
            inputEnded();
        }
        session.channel().closeFuture().addListener(_ -> closed());
    }

    /** Adds a pop whose reply is written to the event loop's buffer now. */
    public void add(Delivery record) {
        unsent.add(record);
        count++;
        if (!session.isConnected()) {
            refused(count);
        }
    }

    /** The number of the latest pop. */
    long latest() {
        return count;
    }

    /** Whether the event loop's buffer may have the reply to a pop. */
    boolean hasUnsent() {
        return !unsent.isEmpty();
    }

    /** The replies up to that of a pop leave with the next send. */
    void release(long number) {
        released = Math.max(released, number);
    }

    /** The unsent replies up to that of a pop were dropped, or replaced by errors. */
    void refused(long number) {
        while (count - unsent.size() < number) {
            unsent.remove().end(false);
        }
    }

    /** The released replies were passed to the connection, or else dropped. */
    void sent(boolean passed) {
        if (!passed) {
            refused(released);
            return;
        }
        long nowMs = count - unsent.size() < released ? session.registry().clock().unixMs() : 0;
        while (count - unsent.size() < released) {
            Delivery record = unsent.remove();
            record.sent(nowMs);
            sent.add(new Sent(record, session.output().writtenBytes()));
        }
        if (!sent.isEmpty()) {
            receipts.flushed();
            schedule();
        }
    }

    /**
     * Requests have arrived. Their packets have acknowledged the earlier replies. A forwarding node hides that, but a client that waits for
     * each reply has got it when it sends again.
     */
    void requestsCame() {
        overlaps |= !unsent.isEmpty() || session.suspension().blocked() != null;
        if (sent.isEmpty()) {
            return;
        }
        if (!forwarded) {
            receipts.look();
            settle();
        } else if (!overlaps && sent.size() == 1 && session.outputBytes() == 0) {
            sent.remove().record().end(true);
            looks = 0;
        }
    }

    void inputEnded() {
        if (!inputEnded) {
            inputEnded = true;
            receipts.inputEnded();
            settle();
        }
    }

    /** The connection is about to be closed. */
    void flushed() {
        receipts.flushed();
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
            oldest.record().end(oldest.end() <= receipts.received());
            looks = 0;
        }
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
