package io.granary.node.client;

import io.granary.node.system.Clock;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;

/**
 * The write lease: until when this node may acknowledge writes, and the clients that wait for a renewal.
 *
 * <p>If the lease has expired, a new write waits before it runs. Replies to writes that ran before the expiry are withheld.
 * Both continue when the cluster renews the lease, which takes one round trip to a majority of primaries. Both get an error if
 * this node becomes a replica, or if they have waited for a whole node timeout. The errors differ, because clients repeat a request by
 * themselves that has not run ({@link Unconfirmed}). The lease uses the monotonic clock, which also advances while the process is
 * stopped. Without a cluster the lease never expires.
 *
 * <p>In a planned failover the new primary has all writes of this node, but this node may not know it yet. Then the withheld replies wait
 * until the new primary continues the log of this node from its end, which proves it.
 */
public final class WriteLease {

    /** The error for a request that has not run, after a wait for the lease has timed out. */
    public static final CommandException REFUSAL = new CommandException("CLUSTERDOWN The cluster is down");

    /** A term that never was: its replies are refused. */
    public static final int INVALID_TERM = -3;

    private static final int NO_TERM = -1;
    private static final int NEVER = -2;

    private final Clock clock;
    private final List<ClientSession> waiting = new ArrayList<>();
    private volatile boolean limited;
    private volatile long untilNanos;
    private volatile boolean leads;
    /** Whether the wait for the lease has timed out. A renewal resets this. */
    private volatile boolean abandoned;
    /** Counts how often this node has lost its role as primary, or its data. Replies from an earlier term are never sent. */
    private volatile int term;
    /** The term that has ended with a planned failover whose outcome is open. */
    private volatile int handedOverTerm = NO_TERM;
    /** The term whose writes the new primary has. */
    private volatile int keptTerm = NO_TERM;
    /** The last term whose data other data have replaced. */
    private volatile int replacedTerm = NEVER;
    private long waitingSinceNanos;
    /** Whether a confirmed reply was sent since the last look. Event loops set this without a lock: a late look does no harm. */
    private boolean used;
    /** Whether the cluster does not renew the lease because no client writes. */
    private volatile boolean resting;
    private Runnable onLoss = () -> { };
    private volatile Runnable onNeeded = () -> { };

    public WriteLease(Clock clock) {
        this.clock = clock;
    }

    /** What becomes of replies that wait. */
    public enum Verdict { SEND, WAIT, REFUSE }

    // ---- what event loops ask ----

    /** Whether writes may be acknowledged at the given time, which must be recent. */
    public boolean holds(long nanos) {
        return !limited || untilNanos - nanos > 0;
    }

    /**
     * Whether writes may be acknowledged now, for work without a client. If the lease rests, this call renews it, which takes one round
     * trip.
     */
    public boolean request() {
        boolean holds = holds(clock.nanos());
        if (!holds) {
            wake();
        }
        return holds;
    }

    /** Makes the cluster renew the lease, if it rests. */
    void wake() {
        if (resting) {
            onNeeded.run();
        }
    }

    /** As {@link #holds}, for a reply that has to be confirmed. */
    boolean covers(long nanos) {
        if (!used) {
            used = true;
        }
        return holds(nanos);
    }

    /** Whether the next write gets the lease after one round trip. Then the lease may have ended although all is well. */
    public boolean resting() {
        return resting;
    }

    /**
     * The remaining time of the lease in nanoseconds. It is negative after the lease has expired, and the largest number if the
     * lease has no limit.
     */
    public long remainingNanos() {
        return limited ? untilNanos - clock.nanos() : Long.MAX_VALUE;
    }

    /** Whether the wait for the lease has timed out. */
    public boolean abandoned() {
        return abandoned;
    }

    /** Whether clients need the lease, and it does not hold. */
    public boolean isMissed() {
        return !holds(clock.nanos()) && (abandoned || !resting);
    }

    /** Whether the cluster renews the lease of this term, or tries to. It does not for a replica, or for a primary that is behind. */
    public boolean leads() {
        return leads;
    }

    public int term() {
        return term;
    }

    /** Whether the term has ended with a planned failover, and the new primary has all its writes. */
    boolean isKept(int ended) {
        return ended == keptTerm;
    }

    /** Whether other data have replaced those of the term. The replication log begins anew then, so an offset of the term means nothing. */
    boolean isReplaced(int ended) {
        return ended <= replacedTerm;
    }

    /** The error that replaces the reply to a write. */
    String refusal() {
        return limited ? Unconfirmed.WITHOUT_LEASE : Unconfirmed.REPLACED;
    }

    /** Decides on replies that were withheld in a term. Replies that outlast timeouts are refused only after the end of their term. */
    Verdict verdict(int withheldIn, boolean outlastTimeouts) {
        if (isKept(withheldIn)) {
            return Verdict.SEND;
        }
        if ((abandoned && !outlastTimeouts) || (withheldIn != term && withheldIn != handedOverTerm)) {
            return Verdict.REFUSE;
        }
        if (withheldIn == handedOverTerm) {
            return Verdict.WAIT;
        }
        return holds(clock.nanos()) ? Verdict.SEND : Verdict.WAIT;
    }

    /** Lets the client wait for {@link Suspension#leaseChanged}; false if the lease holds again. */
    public boolean suspends(ClientSession session) {
        return suspends(session, false);
    }

    /** As {@link #suspends(ClientSession)}, for a read that has not run. Also false if this node no longer {@link #leads}. */
    public boolean suspendsRead(ClientSession session) {
        return suspends(session, true);
    }

    private boolean suspends(ClientSession session, boolean read) {
        if (!suspend(session, read)) {
            return false;
        }
        wake();
        return true;
    }

    private synchronized boolean suspend(ClientSession session, boolean read) {
        long now = clock.nanos();
        if (holds(now) || (read && !leads)) {
            return false;
        }
        if (waiting.isEmpty()) {
            waitingSinceNanos = now;
        }
        session.suspension().suspend();
        waiting.add(session);
        return true;
    }

    // ---- what the cluster tells ----

    /** Sets the listener for clients that have begun to wait for a lease that rests. */
    public void onNeeded(Runnable told) {
        onNeeded = told;
    }

    /** Whether clients have written since the last call, or wait for the lease. Only one thread may call this. */
    public boolean takeUse() {
        boolean was = used;
        used = false;
        return was || isAwaited();
    }

    private synchronized boolean isAwaited() {
        return !waiting.isEmpty();
    }

    /** Notes whether the cluster lets the lease end because no client writes. */
    public void resting(boolean on) {
        resting = on;
    }

    /** Sets the end of the lease, which may already have passed. */
    public void until(long nanos) {
        untilNanos = nanos;
        limited = true;
        leads = true;
        if (nanos - clock.nanos() > 0) {
            abandoned = false;
            handedOverTerm = NO_TERM;
            wakeAll();
        }
    }

    /** Removes the limit: this node is the only one that could confirm its lease. */
    public void unlimited() {
        limited = false;
        leads = true;
        abandoned = false;
        wakeAll();
    }

    /** As {@link #lost}, in a planned failover. The writes that are still withheld are acknowledged if the new primary has them. */
    public void handedOver() {
        if (handedOverTerm == NO_TERM) {
            handedOverTerm = term;
        }
        end();
    }

    /** This node has found out whether its new primary has all its writes. */
    public void settled(boolean kept) {
        int ended = handedOverTerm;
        if (ended != NO_TERM) {
            if (kept) {
                keptTerm = ended;
            }
            handedOverTerm = NO_TERM;
            wakeAll();
            onLoss.run();
        }
    }

    /** Ends the lease because this node is no longer a primary. It never acknowledges the writes that are still withheld. */
    public void lost() {
        handedOverTerm = NO_TERM;
        end();
    }

    private void end() {
        // the term first: a thread that no longer finds the role finds the new term
        term = term + 1;
        leads = false;
        untilNanos = clock.nanos();
        limited = true;
        wakeAll();
        onLoss.run();
    }

    /** The data of another node have replaced those of this one, with all writes whose replies are still withheld. */
    void dataReplaced() {
        replacedTerm = term;
        term = term + 1;
        wakeAll();
        onLoss.run();
    }

    /** Refuses all waiting clients if the first of them has waited longer than the given time. Called regularly. */
    public void tick(long timeoutNanos) {
        if (hasWaited(timeoutNanos)) {
            abandoned = true;
            wakeAll();
            onLoss.run();
        }
    }

    /** Sets the listener for a lost lease or a timed-out wait. */
    void onLoss(Runnable listener) {
        onLoss = listener;
    }

    private synchronized boolean hasWaited(long timeoutNanos) {
        // A client that has sent QUIT still waits for its replies.
        waiting.removeIf(each -> !each.channel().isActive());
        return !waiting.isEmpty() && clock.nanos() - waitingSinceNanos > timeoutNanos;
    }

    private synchronized void wakeAll() {
        waiting.forEach(each -> each.suspension().leaseChanged());
        waiting.clear();
    }
}
