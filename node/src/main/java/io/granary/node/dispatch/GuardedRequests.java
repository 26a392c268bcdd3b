package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.node.process.MemoryBudget;
import io.granary.node.spool.Spills;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.HeldLongException;

/**
 * Runs the requests of clients that are not plain, and requests that may have to wait or be refused.
 * {@link Admission} decides on the request. This class also handles replies that the client has turned off.
 */
final class GuardedRequests {

    private final Dispatcher dispatcher;
    private final Admission admission;
    private final Refusals refusals;
    private final BatchTime time;
    private final KeptLocks kept;
    private final ReplyWriter reply;
    private final ReplyBuffer replies;
    private final Spills spills;

    GuardedRequests(
            Dispatcher dispatcher, Admission admission, Refusals refusals, BatchTime time, KeptLocks kept, ReplyWriter reply,
            ReplyBuffer replies, Spills spills) {
        this.dispatcher = dispatcher;
        this.admission = admission;
        this.refusals = refusals;
        this.time = time;
        this.kept = kept;
        this.reply = reply;
        this.replies = replies;
        this.spills = spills;
    }

    /** Runs, queues or refuses a unit; returns false if it has to wait. */
    boolean run(ClientSession session, Unit unit, boolean leased) {
        if (CommandTraits.isExec(unit.command())) {
            unit.runs(session.transaction().queue());
        }
        boolean clear = admission.isClearForAny(session, unit, leased);
        if (!clear) {
            kept.release();
            if (unit.isUnknown() && Refusals.speaksHttp(unit.request())) {
                refusals.cutOff(session);
                return true;
            }
            dispatcher.exemptReadingScripts(unit);
        }
        long mark = replies.mark();
        boolean replying = session.replyMode() == ReplyMode.ON;
        if (session.replyMode() == ReplyMode.SKIP_NEXT) {
            session.replyMode(ReplyMode.SKIP_THIS);
        }
        boolean wasAsking = session.asking();
        session.profile().called(unit.command());
        if (!decided(session, unit, clear)) {
            if (session.replyMode() == ReplyMode.SKIP_THIS) {
                session.replyMode(ReplyMode.SKIP_NEXT);
            }
            return false;
        }
        if (session.continuesRequest()) {
            session.continueRequest(0);
        }
        // The reply of a command that turns replies on (CLIENT REPLY ON, RESET) is the first that the client gets.
        if (!replying && session.replyMode() != ReplyMode.ON) {
            replies.rewind(mark);
        }
        if (session.replyMode() == ReplyMode.SKIP_THIS) {
            session.replyMode(ReplyMode.ON);
        }
        session.commandEnded(unit.command(), reply);
        // ASKING applies to the next command, or to the whole transaction that the next command begins.
        if (wasAsking && !session.transaction().open() && (unit.isUnknown() || !unit.command().name().equals("ASKING"))) {
            session.asking(false);
        }
        unit.request().trim();
        return true;
    }

    /** Carries out the decision on a unit. Returns false if the unit has to wait. */
    private boolean decided(ClientSession session, Unit unit, boolean clear) {
        try {
            return carriedOut(
                    session, unit, clear ? Admission.accept(session, unit.command()) : admission.decide(session, unit));
        } catch (HeldLongException busy) {
            dispatcher.refuse(session, unit, new CommandException(String.valueOf(busy.getMessage())));
            return true;
        }
    }

    private boolean carriedOut(ClientSession session, Unit unit, Admission.Verdict verdict) {
        // No switch: the JVM generates a class at the first switch over types. That takes milliseconds, and the first request that needs
        // all checks often comes right after a failover.
        if (verdict instanceof Admission.Verdict.Run) {
            if (session.tracking() != null) {
                session.tracking().commandBegins(reply);
            }
            return dispatcher.start(session, unit);
        }
        if (verdict instanceof Admission.Verdict.Refuse refusal) {
            boolean answered = refusals.reject(session, unit, refusal.reason(), refusal.redirected());
            time.lap();
            return answered;
        }
        if (verdict instanceof Admission.Verdict.Wait) {
            return false;
        }
        // what remains is Verdict.Queue
        if (!session.transaction().broken() && lacksMemoryToQueue(session, unit)) {
            return refusals.reject(session, unit, Errors.BEYOND_LIMIT, false);
        }
        if (session.suspension().awaitsMemory()) {
            return false;
        }
        if (!admission.queue(session, unit, reply)) {
            session.registry().inputTooLong(session);
            session.close();
        }
        return true;
    }

    /** A transaction of deletions frees memory, so it goes to disk instead of being refused. */
    private boolean lacksMemoryToQueue(ClientSession session, Unit unit) {
        CommandQueue queue = session.transaction().queue();
        boolean removes = CommandQueue.removes(unit.command());
        // a deletion may have arrived on disk, whereas the budget has already admitted any other request
        long bytes = queue.bytes() + (removes ? unit.request().extent() : 0);
        boolean deletes = queue.otherBytes() + (removes ? 0 : unit.request().extent()) <= MemoryBudget.SMALL_BYTES;
        return !(deletes && (!spills.isShort(bytes) || queue.spillAll(spills::openForClient)))
                && session.registry().refusesRequest(session, bytes);
    }
}
