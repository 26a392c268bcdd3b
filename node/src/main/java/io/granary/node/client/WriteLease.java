package io.granary.node.client;

import io.granary.node.system.Clock;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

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
    /** Written under the monitor: the bus thread, the link to the primary and its loader all change it. */
    private volatile State state = new State(false, 0, false, false, new Terms(0, NO_TERM, NO_TERM, NEVER));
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

    /** @param abandoned whether the wait for the lease has timed out; a renewal resets this */
    private record State(boolean limited, long untilNanos, boolean leads, boolean abandoned, Terms terms) {

        boolean holds(long nanos) {
            return !limited || untilNanos - nanos > 0;
        }

        State with(Terms next) {
            return new State(limited, untilNanos, leads, abandoned, next);
        }
    }

    /**
     * @param current counts how often this node has lost its role as primary, or its data; replies from an earlier term are never sent
     * @param handedOver the term that has ended with a planned failover whose outcome is open
     * @param kept the term whose writes the new primary has
     * @param replaced the last term whose data other data have replaced
     */
    private record Terms(int current, int handedOver, int kept, int replaced) {

        Terms ended(boolean inHandOver) {
            return new Terms(current + 1, !inHandOver ? NO_TERM : handedOver == NO_TERM ? current : handedOver, kept, replaced);
        }

        Terms settled(boolean keepsWrites) {
            return new Terms(current, NO_TERM, keepsWrites ? handedOver : kept, replaced);
        }

        Terms withOtherData() {
            return new Terms(current + 1, handedOver, kept, current);
        }
    }

    // ---- what event loops ask ----

    /** Whether writes may be acknowledged at the given time, which must be recent. */
    public boolean holds(long nanos) {
        return state.holds(nanos);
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
        State now = state;
        return now.limited ? now.untilNanos - clock.nanos() : Long.MAX_VALUE;
    }

    /** Whether the wait for the lease has timed out. */
    public boolean abandoned() {
        return state.abandoned;
    }

    /** Whether this node is a primary that refuses its clients, because their wait for the lease has timed out. */
    public boolean isOverdue() {
        State now = state;
        return now.abandoned && now.leads;
    }

    /** Whether clients need the lease, and it does not hold. */
    public boolean isMissed() {
        long nanos = clock.nanos();
        State now = state;
        return !now.holds(nanos) && (now.abandoned || !resting);
    }

    /** Whether the cluster renews the lease of this term, or tries to. It does not for a replica, or for a primary that is behind. */
    public boolean leads() {
        return state.leads;
    }

    public int term() {
        return state.terms.current;
    }

    /** Whether the term has ended with a planned failover, and the new primary has all its writes. */
    boolean isKept(int ended) {
        return ended == state.terms.kept;
    }

    /** Whether other data have replaced those of the term. The replication log begins anew then, so an offset of the term means nothing. */
    boolean isReplaced(int ended) {
        return ended <= state.terms.replaced;
    }

    /** The error that replaces the reply to a write. */
    String refusal() {
        return state.limited ? Unconfirmed.WITHOUT_LEASE : Unconfirmed.REPLACED;
    }

    /** Decides on replies that were withheld in a term. Replies that outlast timeouts are refused only after the end of their term. */
    Verdict verdict(int withheldIn, boolean outlastTimeouts) {
        State now = state;
        Terms terms = now.terms;
        if (withheldIn == terms.kept) {
            return Verdict.SEND;
        }
        if ((now.abandoned && !outlastTimeouts) || (withheldIn != terms.current && withheldIn != terms.handedOver)) {
            return Verdict.REFUSE;
        }
        return withheldIn != terms.handedOver && now.holds(clock.nanos()) ? Verdict.SEND : Verdict.WAIT;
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
        if (holds(now) || (read && !leads())) {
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

    /** Whether clients have written since the last call, or wait or are refused for lack of the lease. Only one thread may call this. */
    public boolean takeUse() {
        boolean was = used;
        used = false;
        return was || isAwaited() || isOverdue();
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
        boolean valid = nanos - clock.nanos() > 0;
        synchronized (this) {
            State before = state;
            state = new State(true, nanos, true, before.abandoned && !valid, valid ? before.terms.settled(false) : before.terms);
            if (valid) {
                wakeAll();
            }
        }
    }

    /** Removes the limit: this node is the only one that could confirm its lease. */
    public synchronized void unlimited() {
        state = new State(false, 0, true, false, state.terms);
        wakeAll();
    }

    /** As {@link #lost}, in a planned failover. The writes that are still withheld are acknowledged if the new primary has them. */
    public void handedOver() {
        end(true);
    }

    /** This node has found out whether its new primary has all its writes. */
    public void settled(boolean kept) {
        decideOnReplies(now -> now.terms.handedOver == NO_TERM ? now : now.with(now.terms.settled(kept)));
    }

    /** Ends the lease because this node is no longer a primary. It never acknowledges the writes that are still withheld. */
    public void lost() {
        end(false);
    }

    private void end(boolean inHandOver) {
        long nanos = clock.nanos();
        decideOnReplies(now -> new State(true, nanos, false, now.abandoned, now.terms.ended(inHandOver)));
    }

    /** The data of another node have replaced those of this one, with all writes whose replies are still withheld. */
    void dataReplaced() {
        decideOnReplies(now -> now.with(now.terms.withOtherData()));
    }

    /** Refuses all waiting clients if the first of them has waited longer than the given time. Called regularly. */
    public void tick(long timeoutNanos) {
        decideOnReplies(now -> hasWaited(timeoutNanos) ? new State(now.limited, now.untilNanos, now.leads, true, now.terms) : now);
    }

    /** Makes a change that may decide on withheld replies, and wakes their clients. A change that returns its argument does nothing. */
    private void decideOnReplies(UnaryOperator<State> change) {
        synchronized (this) {
            State next = change.apply(state);
            if (next == state) {
                return;
            }
            state = next;
            wakeAll();
        }
        onLoss.run();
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
