package io.granary.node.replay;

import io.granary.node.client.Caller;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.TrustedExecution;
import io.granary.node.dispatch.Unit;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;

/**
 * Runs the units of one stream on one thread, while their locks are held. A command runs again if {@link MisplacedWrites} has removed a
 * key that was in its way.
 */
final class UnitReplay {

    private final TrustedExecution execution;
    private final ReplyWriter reply;
    private final ReplyBuffer replies;
    private final Caller caller;
    private final MisplacedWrites misplaced;
    /** A field, so that a transaction creates no object for it. */
    private final CommandQueue.Visitor<NodeCall> queuedRunner = this::runQueued;

    UnitReplay(TrustedExecution execution, Caller caller, MisplacedWrites misplaced) {
        this.execution = execution;
        this.reply = execution.buffers().writer();
        this.replies = execution.buffers().replies();
        this.caller = caller;
        this.misplaced = misplaced;
    }

    /** Runs any unit, and drops its reply. Returns false if it has failed, with the error in {@link ReplyWriter#lastError}. */
    boolean run(Unit unit) {
        long mark = replies.mark();
        long failures = failures();
        if (unit.isTransaction()) {
            execution.runTransaction(caller, unit, queuedRunner);
        } else {
            long errors = reply.errors();
            execution.run(caller, unit);
            if (hasToRepeat(unit, errors)) {
                execution.run(caller, unit);
            }
        }
        replies.rewind(mark);
        return failures() == failures;
    }

    /** As {@link #run}, for a write to one slot while the log is not active. The caller serves blocked clients. */
    boolean runWrite(Unit unit) {
        long mark = replies.mark();
        long failures = failures();
        try {
            long errors;
            do {
                errors = reply.errors();
                execution.runLocked(caller, unit);
            } while (hasToRepeat(unit, errors));
            execution.time().refresh();
        } finally {
            replies.rewind(mark);
        }
        return failures() == failures;
    }

    private void runQueued(Command<NodeCall> command, Request request) {
        long errors = reply.errors();
        long mark = replies.mark();
        if (hasToRepeat(execution.runQueued(caller, command, request), errors)) {
            execution.runQueued(caller, command, request);
        }
        // the replies to the pops of a transaction may be as long as the data
        replies.rewind(mark);
    }

    private boolean hasToRepeat(Unit unit, long errorsBefore) {
        return !execution.hasChanged()
                && misplaced.makesWay(unit, caller.database(), reply.errors() == errorsBefore ? null : reply.lastError());
    }

    /** The number of error replies that no misplaced key explains. */
    private long failures() {
        return reply.errors() - misplaced.excusedErrors();
    }
}
