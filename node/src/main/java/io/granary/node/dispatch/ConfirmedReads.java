package io.granary.node.dispatch;

import io.granary.node.changes.UnitLog;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyBatch;
import io.granary.node.client.ReplyGate;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.NodeCondition;
import io.granary.node.routing.Router;
import io.granary.node.system.Clock;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Lets a reply wait for the changes that it shows, as the reply to a write waits for its own change. With {@code cluster-promise} this
 * applies to writes, which read before they change anything, and to reads at a primary.
 *
 * <p>THE RULE. A request waits only for the lease before it runs. After it has run, {@link BatchReads} notes where the last change of its
 * keys ends in the replication log. If the request may have read other keys ({@link OwnKeys}), the last change of its slot counts, or of
 * all slots. The {@link ReplyGate} sends the reply when the log is safe up to there, and the lease is valid after that, in the term in
 * which the request began.
 *
 * <p>NO FAILOVER TAKES THE REPLY BACK. A change is in the log before its slot is unlocked, so the offset covers all that the request has
 * seen, also an expiry or an eviction. Enough replicas had this part before the lease ended, so every replica that is elected has it. A
 * primary does not know which changes are safe when it is promoted, starts or gets a quorum. Then the end of its log counts for all slots.
 *
 * <p>THE REPLY IS CURRENT. Another node can acknowledge a write to the slot in two ways. It is elected: the valid lease shows that this had
 * not happened when the request ran. Or this node hands over, to a replica or to the target of a move. Before that it pauses or holds its
 * writes, and linearizable reads wait with them ({@code Execution.recheck}). A read that has passed this check had arrived before the
 * hand-over. So the last state of this node was current at some time between the request and its reply. The successor of a planned
 * failover confirms the replies that still wait, but only if the lease was valid after their requests had arrived.
 *
 * <p>REFUSALS. Replies that cannot be confirmed are replaced together. They become TRYAGAIN only if none of their requests had an effect
 * ({@link Unit#isRepeatable}), and UNCONFIRMED otherwise.
 *
 * <p>THE EXCEPTION. With {@code cluster-allow-reads-when-down}, a read that would get CLUSTERDOWN is served without a confirmation.
 */
public final class ConfirmedReads {

    private static final long WITHOUT_LOCKS = CommandFlag.READONLY.bit() | CommandFlag.FAST.bit() | CommandFlag.WHOLE_KEYSPACE.bit();
    private static final long POLL_NANOS = 100_000;

    private final UnitLog log;
    private final WriteLease lease;
    private final ReplyGate gate;
    private final NodeCondition condition;
    private final Clock clock;
    private final BooleanSupplier allowsStaleReads;

    /** @param allowsStaleReads whether the cluster is down, and {@code cluster-allow-reads-when-down} is set */
    ConfirmedReads(UnitLog log, WriteLease lease, ReplyGate gate, NodeCondition condition, Clock clock, BooleanSupplier allowsStaleReads) {
        this.allowsStaleReads = allowsStaleReads;
        this.log = log;
        this.lease = lease;
        this.gate = gate;
        this.condition = condition;
        this.clock = clock;
    }

    /** Whether the replies to writes, or those to reads, wait until what they show is confirmed. */
    public boolean applies(boolean write) {
        return write ? condition.linearizable() : areLinearizable();
    }

    /** Whether reads need the lease and the confirmation of what they show now. */
    public boolean areLinearizable() {
        return condition.linearizable() && !allowsStaleReads.getAsBoolean();
    }

    /** Whether a command would see changes that are not in the log yet, as DBSIZE does. A linearizable read takes all locks for it. */
    static boolean readsWithoutLocks(Command<?> command) {
        return (command.flagBits() & WITHOUT_LOCKS) == WITHOUT_LOCKS;
    }

    /** The term for a request that begins now. */
    public int term() {
        return lease.term();
    }

    /** The end of the last change of a slot, or of any slot for {@link Router#NO_KEYS}. */
    public long endOf(int slot) {
        if (log.active()) {
            return log.endOf(slot);
        }
        // A primary has no log before its first replica connects. That replica has all data when it acknowledges the first byte.
        return gate.awaitsFirstReplica() && !condition.replica() ? 1 : 0;
    }

    /**
     * Notes what a reply shows that does not come from a command of a batch: a late reply, or a redirect. On the client's event loop, while
     * the reply is written.
     *
     * @param write whether the request is a write
     * @param term the term in which the request began
     * @param end as {@link #endOf} has returned it after the request had read its data
     */
    public void shows(ClientSession session, boolean write, int term, long end) {
        session.answers().read(end);
        if (applies(write)) {
            confirm(session.answers(), term, end);
        }
    }

    /** Lets the replies wait for the log up to {@code end}, and for the lease in this term. */
    void confirm(ReplyBatch answers, int term, long end) {
        if (lease.leads() || term != lease.term()) {
            answers.confirm(term, end);
        } else if (!condition.replica()) {
            // a primary that has started without its data, or is about to become a replica
            answers.confirm(WriteLease.INVALID_TERM, end);
        }
    }

    /** As {@link #await(int, long)}, with a timeout. */
    public boolean await(int term, long timeout, TimeUnit unit) {
        return await(term, clock.nanos() + unit.toNanos(timeout));
    }

    /** Whether the log is safe up to its present end, regardless of the lease. See {@link ReplyGate#makeSafe}. */
    public boolean makeLogSafe() {
        return gate.makeSafe(endOf(Router.NO_KEYS));
    }

    /**
     * Waits until all that this primary has read since the beginning of a term is confirmed. Returns false if it cannot be confirmed, or if
     * the time is over. Not for an event loop.
     */
    public boolean await(int term, long endNanos) {
        long end = endOf(Router.NO_KEYS);
        while (lease.leads() && clock.nanos() - endNanos < 0 && !Thread.currentThread().isInterrupted()) {
            gate.makeSafe(end);
            lease.request();
            ReplyGate.Verdict verdict = gate.verdict(term, end);
            if (!(verdict instanceof ReplyGate.Verdict.Wait)) {
                return verdict instanceof ReplyGate.Verdict.Send && term == lease.term();
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return false;
    }
}
