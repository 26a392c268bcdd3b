package io.granary.node.client;

import io.granary.node.system.Clock;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Releases the replies to writes, and those that show them. A reply is <em>confirmed</em> when the replication log is safe up to the
 * write, and this primary's lease is valid after that. The append-only file makes the log safe, and with {@code cluster-promise} the
 * replicas do, too. Each of them reports its offset, and the reply waits for the lowest one. The order of the two checks matters: what a
 * replica acknowledges after the end of the lease may be missing at the successor.
 *
 * <p>A waiting reply occupies no thread. When a further part of the log is safe, each event loop is woken at most once for all
 * its replies.
 */
public final class ReplyGate {

    private final WriteLease lease;
    private final BooleanSupplier hasNoSuccessor;
    private final List<ReplyQueue> queues = new CopyOnWriteArrayList<>();
    /**
     * The offset up to which the log is safe in the file; the next field is the same for replicas. The largest number means
     * that nothing is required.
     */
    private volatile long inFile = Long.MAX_VALUE;
    /** The log after this offset does not belong in the file. */
    private volatile long endOfFile = Long.MAX_VALUE;
    private volatile long atReplicas = Long.MAX_VALUE;
    /** Whether replies that only show changes wait for the file, too. */
    private volatile boolean readsWait;
    private volatile Runnable onWaiting = () -> { };
    private volatile Runnable onWaitingForReplicas = () -> { };
    /** The error for clients while the append-only file cannot be written; null while it can. */
    private volatile @Nullable String fileFailure;
    /** Whether too few replicas can be reached for {@code cluster-promise}. */
    private volatile boolean lacksReplicas;

    /** @param hasNoSuccessor whether this node knows no replica that could replace it */
    public ReplyGate(WriteLease lease, BooleanSupplier hasNoSuccessor) {
        this.lease = lease;
        this.hasNoSuccessor = hasNoSuccessor;
        lease.onLoss(this::wake);
    }

    /** The decision on replies. */
    public sealed interface Verdict {

        /** They are sent. */
        record Send() implements Verdict {}

        /** They wait. */
        record Wait() implements Verdict {}

        /** Each reply is replaced by this error. The writes may or may not survive. */
        record Refuse(String error) implements Verdict {}
    }

    // ---- for event loops ----

    /** Creates the queue for the waiting replies of one event loop. */
    ReplyQueue queue() {
        ReplyQueue queue = new ReplyQueue(this);
        queues.add(queue);
        return queue;
    }

    /**
     * Whether replies may be sent now.
     *
     * @param term the term of the lease in which the requests ran
     * @param offset the end of the last of their changes in the log
     */
    boolean open(int term, long offset, Clock clock) {
        boolean safe = isSafe(offset);
        return lease.covers(clock.nanos()) && term == lease.term() && safe;
    }

    /** Whether the log is as safe as configured up to an offset. */
    public boolean isSafe(long offset) {
        return isInFile(offset) && offset <= atReplicas;
    }

    /**
     * Whether the log is as safe as configured up to an offset, for work without a client whose end others rely on. If it is not, this call
     * hurries what makes it safe: the append-only file is written otherwise only when clients wait for it, or ten times a second. From any
     * thread that holds no lock.
     */
    public boolean makeSafe(long offset) {
        if (!isSafe(offset)) {
            waiting();
        }
        return isSafe(offset);
    }

    /** The offset up to which the log is as safe as configured; the largest number if nothing is required. */
    public long safeOffset() {
        return Math.min(inFile, atReplicas);
    }

    /** Whether replicas have to confirm writes, and have not confirmed anything yet. */
    public boolean awaitsFirstReplica() {
        return atReplicas == 0;
    }

    /** Whether the append-only file has the log up to an offset, or need not have it. */
    boolean isInFile(long offset) {
        return offset <= inFile || offset > endOfFile;
    }

    /**
     * Whether replies to reads have to wait until the file has the changes that they show. Otherwise a client could learn a value
     * that a crash takes back.
     */
    boolean readsWait() {
        return readsWait;
    }

    /** As {@link #isSettled}, for replies that wait only for the file. While the file cannot be written, reads are served as before. */
    boolean isSettledForReads(int term, long offset) {
        return !readsWait || isInFile(offset) || lease.isReplaced(term);
    }

    /**
     * Whether a client can stop waiting for the log up to an offset: the log is safe there, or cannot become safe at present, or does not
     * reach there any more because its data were replaced. Or the end of the term has decided on the replies.
     */
    boolean isSettled(int term, long offset) {
        return isSafe(offset) || lease.isReplaced(term) || !(verdict(term, offset) instanceof Verdict.Wait);
    }

    /**
     * Returns the error for clients if the log cannot become safe up to an offset at present; null if it is safe or can become
     * so.
     */
    private @Nullable String reason(long offset) {
        String file = fileFailure;
        return file != null && !isInFile(offset) ? file
                : offset > atReplicas && lacksReplicas ? Unconfirmed.WITHOUT_REPLICAS : null;
    }

    /** Decides on withheld replies. See {@link #open}. */
    public Verdict verdict(int term, long offset) {
        return verdict(term, offset, false);
    }

    private Verdict verdict(int term, long offset, boolean outlastTimeouts) {
        boolean safe = isSafe(offset);
        WriteLease.Verdict leased = lease.verdict(term, outlastTimeouts);
        if (leased == WriteLease.Verdict.REFUSE) {
            return new Verdict.Refuse(lease.refusal());
        }
        if (safe || (lease.isKept(term) && (isInFile(offset) || lease.isReplaced(term)))) {
            return leased == WriteLease.Verdict.SEND ? new Verdict.Send() : new Verdict.Wait();
        }
        String reason = outlastTimeouts ? null : reason(offset);
        return reason == null ? new Verdict.Wait() : new Verdict.Refuse(reason);
    }

    /** Whether the lease is valid now. For {@code renewIfIdle}, see {@link WriteLease#request}. */
    public boolean hasLease(boolean renewIfIdle) {
        return renewIfIdle ? lease.request() : lease.remainingNanos() > 0;
    }

    /** Whether the lease of a term is valid now. */
    boolean holdsLease(int term) {
        return lease.remainingNanos() > 0 && term == lease.term();
    }

    /**
     * As {@link #verdict(int, long)}. A planned failover confirms only replies whose requests had arrived while the lease was valid.
     * Otherwise the successor may have been elected before, while this node was stalled, and have acknowledged other writes.
     *
     * <p>A flush that cannot be confirmed succeeds if its wait for the lease times out and no replica is left whose election would undo it.
     * An operator could not otherwise empty the last node of a cluster.
     */
    Verdict verdict(WithheldReplies replies) {
        if (!replies.needConfirmation()) {
            return !replies.needVerdict() || isSettledForReads(replies.term(), replies.offset()) ? new Verdict.Send() : new Verdict.Wait();
        }
        Verdict verdict = verdict(replies.term(), replies.offset(), replies.outlastTimeouts());
        if (verdict instanceof Verdict.Refuse && replies.confirmOnlyFlushes() && replies.term() == lease.term()
                && !holdsLease(replies.term()) && isInFile(replies.offset())) {
            return !lease.abandoned() ? new Verdict.Wait() : hasNoSuccessor.getAsBoolean() ? new Verdict.Send() : verdict;
        }
        return !replies.hadLease() && lease.isKept(replies.term()) ? new Verdict.Refuse(Unconfirmed.WITHOUT_LEASE) : verdict;
    }

    /** The offset up to which the log must be safe before the replies can be sent; 0 if the file alone may release them. */
    long neededOffset(WithheldReplies replies) {
        return replies.needConfirmation() && replies.term() == lease.term() ? replies.offset() : 0;
    }

    /** Whether replies that need the log up to an offset may be sent or refused now. */
    boolean mayDecide(long offset) {
        return isSafe(offset) || lacksReplicas || fileFailure != null;
    }

    /** Lets the client wait for the lease, in whose term its requests have run; false if replies do not need it any more. */
    boolean awaitsLease(ClientSession session, WithheldReplies replies) {
        if (lease.verdict(replies.term(), replies.outlastTimeouts()) != WriteLease.Verdict.WAIT || !lease.suspends(session)) {
            return false;
        }
        if (lease.verdict(replies.term(), replies.outlastTimeouts()) != WriteLease.Verdict.WAIT) {
            // since a moment ago, when this client did not wait yet
            session.suspension().leaseChanged();
        }
        return true;
    }

    /**
     * Reports that replies wait for the log. Called once for all commands that an event loop has run in one go, on that event
     * loop.
     */
    void waiting() {
        lease.wake();
        // in this order: the replicas work while the file is written, and one fsync also covers the question to them
        onWaitingForReplicas.run();
        onWaiting.run();
    }

    /** Whether any reply waits for the log. A client that is gone still counts in the first call. From any thread. */
    public boolean withholdsAny() {
        wake();
        return !queues.stream().allMatch(ReplyQueue::isEmpty);
    }

    /** How often a client has begun to wait until the log is safe for a confirmed reply, since the start. From any thread. */
    public long waits() {
        long sum = 0;
        for (ReplyQueue queue : queues) {
            sum += queue.waits();
        }
        return sum;
    }

    // ---- reports of the file and the replicas ----

    /**
     * Sets the listener of the append-only file. It is called on an event loop when replies wait there, once for all commands
     * that the event loop has run in one go.
     */
    public void onWaiting(Runnable listener) {
        onWaiting = listener;
    }

    /** As {@link #onWaiting}, for replies that wait for replicas. */
    public void onWaitingForReplicas(Runnable listener) {
        onWaitingForReplicas = listener;
    }

    /**
     * The append-only file holds the log up to {@code offset}; the largest number if nothing has to be in a file.
     *
     * @param end where the file ends, because it is being turned off; the largest number if it does not end
     * @param forReads whether replies to reads wait, too
     */
    public void inFile(long offset, long end, boolean forReads) {
        inFile = offset;
        endOfFile = end;
        readsWait = forReads;
        wakeIfDue();
    }

    /** Other data have replaced those of this node, and the log begins anew. The locks of all slots are held. */
    public void dataReplaced() {
        lease.dataReplaced();
    }

    /** Enough replicas have the log up to this offset; the largest number if none need have it. */
    public void atReplicas(long offset) {
        atReplicas = offset;
        wakeIfDue();
    }

    /** Sets whether the required replicas cannot be reached. Replies that wait for them then become an error. */
    public void lacksReplicas(boolean on) {
        lacksReplicas = on;
        wake();
    }

    /**
     * Sets why the append-only file cannot be written, so that an error replaces the waiting replies. Null means that it can be written
     * again.
     */
    public void fileFailure(@Nullable String reason) {
        fileFailure = reason == null ? null : Unconfirmed.unwritten(reason);
        wake();
    }

    private void wakeIfDue() {
        for (ReplyQueue queue : queues) {
            queue.wakeIfDue();
        }
    }

    private void wake() {
        for (ReplyQueue queue : queues) {
            queue.wake();
        }
    }
}
