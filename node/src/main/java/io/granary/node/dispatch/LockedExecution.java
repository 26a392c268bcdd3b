package io.granary.node.dispatch;

import io.granary.node.changes.UnitLog;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.routing.Router;
import io.granary.node.transaction.Transaction;
import io.granary.resp.ArgumentTooLongException;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ReplyTooLongException;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands while the locks of their keys are held, and appends their changes to the log before the locks are released. So
 * the log has the changes of each slot in their order.
 *
 * <p>Commands inside EXEC come through {@link #runInside}. Their changes are collected, and EXEC appends them as one unit
 * before it releases its locks.
 */
final class LockedExecution {

    private final DispatchServices services;
    private final ReplyWriter reply;
    private final ReplyBuffer replies;
    private final NodeCall call;
    private final UnitLog log;
    private final Refusals refusals;
    private final LoopStatistics statistics;
    private final UnitMemory memory;
    private final OwnKeys ownKeys;
    /** A field, so that a command creates no object for it. */
    private final IntFunction<InternalCommands> addedIn = this::addedIn;

    /** Created for the first change with consequences. */
    private @Nullable AddedCommands added;

    /** The number of errors from commands inside the running one. The errors of EXEC itself are only those beyond this number. */
    private long errorsInside;

    LockedExecution(
            DispatchServices services, ReplyWriter reply, ReplyBuffer replies, NodeCall call, Refusals refusals,
            LoopStatistics statistics) {
        this.services = services;
        this.reply = reply;
        this.replies = replies;
        this.call = call;
        this.log = services.log();
        this.refusals = refusals;
        this.statistics = statistics;
        memory = call.memory();
        ownKeys = new OwnKeys(services.keyspace());
        replies.watch(_ -> memory.replyGrew(replies));
    }

    /** Begins an admitted unit, which may run commands inside it. */
    void begin() {
        errorsInside = 0;
    }

    /** Errors that commands inside the latest one have answered with since {@link #begin}. */
    long errorsInside() {
        return errorsInside;
    }

    /** Runs a unit, and appends its changes to the log. */
    void run(Unit unit, long nowMs) {
        int slot = unit.locksItsSlot() ? unit.slot() : Router.NO_KEYS;
        boolean completed;
        try {
            completed = body(unit, unit.command().body(), slot, nowMs);
        } catch (StepEndedException pause) {
            // the step may have removed expired members
            append(unit, slot, false);
            throw pause;
        }
        append(unit, slot, completed);
        settle(slot);
    }

    /** A script, a transaction or a batch keeps its locks, but must not keep all values plain that it has edited. Records may move. */
    void settle(int slot) {
        if (slot >= 0) {
            services.keyspace().lock(slot).settle();
        }
    }

    /** Runs a command inside the unit that runs now: EXEC or a script. Returns the number of its errors. */
    long runInside(Unit unit, long nowMs) {
        long errors = reply.errors();
        Command<NodeCall> command = unit.command();
        int slot = unit.slot();
        int first = call.effects().count();
        memory.beginInner(call, command);
        boolean completed = body(unit, command.body(), slot, nowMs);
        settle(slot);
        memory.endInner(command, completed);
        if (call.recording()) {
            record(unit, slot, first, completed);
            if ((command.flagBits() & CommandTraits.WHOLE_WRITE) == CommandTraits.WHOLE_WRITE && !call.effects().isEmpty()) {
                call.effects().anySlot();
            }
        }
        long more = reply.errors() - errors;
        errorsInside += more;
        return more;
    }

    /**
     * Runs the command of a client again that is blocked on its keys. The caller appends the changes to the log. Returns false
     * if the command was refused.
     */
    boolean runAgain(Unit unit, Body<? super NodeCall> again, long nowMs) {
        boolean completed = body(unit, again, unit.slot(), nowMs);
        if (log.active()) {
            record(unit, unit.slot(), 0, completed);
        }
        return completed;
    }

    private void append(Unit unit, int slot, boolean completed) {
        if (!log.active()) {
            return;
        }
        try {
            record(unit, slot, 0, completed);
            call.endUnit();
        } catch (RuntimeException | Error fault) {
            // The data has changed, but the log does not contain the change.
            throw services.faults().inBody(unit.command(), unit.request(), true, fault);
        }
    }

    /**
     * Records the changes of a call. A refused call may also have changes: it may have deleted expired keys, or have done a part of its
     * work before memory ran out.
     *
     * @param first the index of the first request in the effects that belongs to this call
     */
    private void record(Unit unit, int slot, int first, boolean completed) {
        if ((unit.command().flagBits() & CommandTraits.WRITES) == 0) {
            return;
        }
        if (completed) {
            call.recordChanges();
        }
        if (slot >= 0 && !call.effects().isEmpty()) {
            call.effects().slot(slot);
            if (call.effects().count() > first && log.tracksChanges() && ownKeys.find(unit)) {
                call.effects().changesOnly(first, ownKeys.found());
            }
        }
    }

    /**
     * Runs the body of a command. Returns false if it has refused the request.
     *
     * @param slot the slot of its keys, whose store the body gets; negative for a command without keys
     */
    private boolean body(Unit unit, Body<? super NodeCall> body, int slot, long nowMs) {
        Command<NodeCall> command = unit.command();
        Request request = unit.request();
        long mark = replies.mark();
        long errors = reply.errors();
        long inside = errorsInside;
        boolean writes = command.is(CommandFlag.WRITE);
        int database = call.caller().database();
        int its = slot >= 0 ? slot : services.keyspace().numbers().homeSlot(database);
        memory.enter();
        try {
            call.begin(request, database, its, nowMs, command.firstKey(), unit.hash());
            call.checkKeysOf(command);
            call.writes(writes);
            if (call.database() >= StandaloneDatabases.FIRST) {
                requireReplicasThatKnow(command);
            }
            memory.beginBody(command, writes, its);
            try {
                body.run(call);
            } catch (CommandException | HeldLongException | MemoryExhaustedException | ArgumentTooLongException
                    | ReplyTooLongException | StepEndedException refusal) {
                call.followUps().run(call.caller(), command, request, false, addedIn);
                throw refusal;
            } catch (RuntimeException fault) {
                throw explained(unit, slot, fault);
            } finally {
                memory.endBody();
            }
            if (memory.hasLacked() && (unit.isTransaction() || command.is(CommandFlag.RUNS_SCRIPT)) && memory.startsOver()) {
                // a script has caught the refusal, or a transaction has it among its replies
                throw StepEndedException.INSTANCE;
            }
            call.followUps().run(call.caller(), command, request, true, addedIn);
            call.noteReads(command);
            if (writes) {
                statistics.changed(call.changes());
            }
            if (reply.errors() - errors > errorsInside - inside) {
                statistics.error(reply.lastError());
            }
            return true;
        } catch (CommandException e) {
            refuse(mark, e.text());
        } catch (HeldLongException busy) {
            refuse(mark, String.valueOf(busy.getMessage()));
        } catch (ReplyTooLongException end) {
            replies.rewind(mark);
            memory.measureReply(command, its);
            refuse(mark, String.valueOf(end.getMessage()));
        } catch (MemoryExhaustedException _) {
            refuse(mark, (memory.wasRefused() ? Errors.BEYOND_LIMIT : Errors.OUT_OF_MEMORY).text());
        } catch (ArgumentTooLongException _) {
            refuse(mark, "ERR an argument is longer than this command takes");
        } catch (StepEndedException pause) {
            replies.rewind(mark);
            if (writes) {
                statistics.changed(call.changes());
            }
            throw pause;
        } catch (RuntimeException | Error fault) {
            throw services.faults().inBody(command, request, changing(unit), fault);
        } finally {
            memory.leave();
        }
        return false;
    }

    /** Replaces the reply by an error, unless the unit starts over. */
    private void refuse(long mark, String error) {
        replies.rewind(mark);
        if (memory.startsOver()) {
            throw StepEndedException.INSTANCE;
        }
        refusals.error(error);
    }

    /** What to throw after a fault in a body: an error for the client if a read has found a corrupt value, and otherwise the fault. */
    private RuntimeException explained(Unit unit, int slot, RuntimeException fault) {
        CommandException corruption = slot < 0 ? null : FailedReads.markCorrupt(call, unit.command(), fault);
        if (corruption == null) {
            return fault;
        }
        services.faults().report(unit.command().name() + ", which has read a corrupt value", fault);
        call.followUps().run(call.caller(), unit.command(), unit.request(), false, addedIn);
        return corruption;
    }

    private InternalCommands addedIn(int database) {
        if (added == null) {
            added = new AddedCommands(services, call);
        }
        return added.in(database);
    }

    /** The log names the databases of standalone servers in a way that older replicas do not know. */
    private void requireReplicasThatKnow(Command<NodeCall> command) {
        if ((command.flagBits() & CommandFlag.WRITE.bit()) == 0) {
            return;
        }
        if (services.keyspace().numbers().standaloneServer(call.database()) >= 0) {
            call.require(FeatureLevel.V0_7_0);
        } else {
            call.requireDatabase(call.database());
        }
    }

    /** Whether a failure now would leave a transaction half done, or a change missing in the log. */
    private boolean changing(Unit unit) {
        Transaction transaction = call.caller().transaction();
        return unit.isTransaction() || call.isOfWokenClient() || !call.effects().isEmpty()
                || (transaction.running() && (transaction.queue().flags() & CommandFlag.WRITE.bit()) != 0);
    }
}
