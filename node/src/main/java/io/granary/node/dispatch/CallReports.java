package io.granary.node.dispatch;

import io.granary.node.acl.Redaction;
import io.granary.node.client.Caller;
import io.granary.node.client.DeferredCommand;
import io.granary.node.client.ReplyBatch;
import io.granary.node.condition.NodeCondition;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.metrics.SlowLog;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.DeliveryLog;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports finished calls to the statistics, to the clients that run MONITOR and to the slow log. It runs after the locks are
 * released, so no other event loop waits for it.
 */
final class CallReports {

    private final DispatchServices services;
    private final LoopStatistics statistics;
    private final ReplyBatch answers;
    private final NodeCall call;

    CallReports(DispatchServices services, LoopStatistics statistics, ReplyBatch answers, NodeCall call) {
        this.services = services;
        this.statistics = statistics;
        this.answers = answers;
        this.call = call;
    }

    /**
     * Reports that the body of a call has ended.
     *
     * @param replied whether it has written a reply
     * @param errors counts its own errors only
     */
    void ended(Caller caller, Command<NodeCall> command, Request request, boolean replied, long errors, long elapsedNanos, long nowMs) {
        if (CommandTraits.needsLease(command.flagBits(), services.condition().replica()) && !caller.trusted()
                && (!CommandTraits.needsNoLease(command.flagBits()) || !services.lease().abandoned())) {
            answers.acknowledgeWrite(CommandTraits.isFlush(command));
        }
        int index = command.index();
        LongConsumer waiting = call.takeWaiting();
        DeferredCommand deferred = replied ? null : DeferredCommand.of(caller);
        if (waiting != null) {
            waiting.accept(elapsedNanos);
        } else if (deferred != null) {
            reportAtItsEnd(deferred, caller, command, request, elapsedNanos);
        } else {
            count(caller, index, elapsedNanos);
        }
        if (errors > 0) {
            statistics.failed(index);
        }
        // As in Redis, MONITOR shows the commands of a transaction before EXEC, and SELECT with the database that it has
        // chosen.
        if (services.monitors().any() && !command.is(CommandFlag.SKIP_MONITOR) && !command.is(CommandFlag.ADMIN)
                && !(caller.trusted() && DeliveryLog.contains(request))) {
            services.monitors().tell(
                    caller, call.isOfScript(), request, Redaction.of(command, request), services.clock().unixMicros());
        }
        if (elapsedNanos >= services.slowNanos() && deferred == null) {
            services.slow(caller, command, loggedArguments(command, request), elapsedNanos, nowMs, statistics.calls(index));
        }
    }

    private void count(Caller caller, int command, long elapsedNanos) {
        statistics.called(command, elapsedNanos, services.tracksLatency());
        caller.profile().countCommand();
    }

    /** The request's memory is reused before the command ends, so the arguments for the slow log are copied now. */
    private void reportAtItsEnd(DeferredCommand deferred, Caller caller, Command<NodeCall> command, Request request, long bodyNanos) {
        List<byte[]> arguments = loggedArguments(command, request);
        long deferredAtNanos = services.clock().nanos();
        deferred.observe(error -> {
            long laterNanos = services.clock().nanos() - deferredAtNanos;
            long nanos = bodyNanos + laterNanos;
            count(caller, command.index(), nanos);
            // queries compute, while commands such as MIGRATE and SAVE wait for a peer or the disk
            if (!command.is(CommandFlag.WRITE) && !command.is(CommandFlag.ADMIN)) {
                caller.user().usage().addTime(laterNanos);
            }
            if (error != null) {
                statistics.failed(command.index());
                statistics.error(error);
                caller.user().usage().addErrors(1);
            }
            if (nanos >= services.slowNanos()) {
                services.slow(caller, command, arguments, nanos, services.clock().unixMs(), statistics.calls(command.index()));
            }
        });
    }

    private static List<byte[]> loggedArguments(Command<NodeCall> command, Request request) {
        return SlowLog.arguments(request, Redaction.of(command, request));
    }

    /** Reports the end of EXEC. With a quorum, its reply is that to a write even if the queued writes have not run. */
    void transactionEnded(Caller caller, Unit unit) {
        NodeCondition condition = services.condition();
        if (condition.linearizable() && !caller.trusted() && !unit.isSkipped()
                && CommandTraits.needsLease(unit.flags(), condition.replica())) {
            answers.acknowledgeWrite();
        }
    }

    /** Reports a command that has not run because this node no longer owns the slot or is no longer a primary. */
    void rejected(Command<NodeCall> command) {
        statistics.rejected(command.index());
    }

    /** Reports that a command of a script was refused. {@code command} is null if the name is unknown. */
    void refused(@Nullable Command<NodeCall> command, CommandException reason) {
        statistics.error(reason.text());
        if (command != null) {
            rejected(command);
        }
    }

    /** Reports changes of the data that no command has made. */
    void changed(long count) {
        statistics.changed(count);
    }
}
