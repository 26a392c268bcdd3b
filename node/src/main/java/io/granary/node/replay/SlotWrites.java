package io.granary.node.replay;

import io.granary.node.client.Caller;
import io.granary.node.dispatch.CommandTraits;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.TrustedExecution;
import io.granary.node.dispatch.Unit;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.StripeLock;
import org.jspecify.annotations.Nullable;

/**
 * Applies the usual units of a stream on one thread: writes to one slot, alone or in a transaction. They run straight from the received
 * bytes. The caller holds the lock of the slot, and moves the offset.
 */
final class SlotWrites {

    /** Results of {@link #classify} that are no slots. */
    static final int OTHER = -1;
    static final int MULTI = -2;
    static final int EXEC = -3;

    /** Of these flags, a usual write has only the first. */
    private static final long TELLING = CommandFlag.WRITE.bit() | CommandFlag.WHOLE_KEYSPACE.bit() | CommandFlag.ADMIN.bit()
            | CommandFlag.NOSCRIPT.bit() | CommandFlag.RUNS_SCRIPT.bit();

    private final TrustedExecution execution;
    private final ReplyWriter reply;
    private final Caller caller;
    private final StreamFollower follower;
    private final UnitReplay replay;
    private boolean inTransaction;
    private @Nullable StreamException failure;

    SlotWrites(TrustedExecution execution, Caller caller, StreamFollower follower, UnitReplay replay) {
        this.execution = execution;
        this.reply = execution.buffers().writer();
        this.caller = caller;
        this.follower = follower;
        this.replay = replay;
    }

    /**
     * The slot of a usual write, or else {@link #MULTI}, {@link #EXEC} or {@link #OTHER}.
     *
     * @param slot the slot of the keys; negative if the number of arguments is wrong
     */
    static int classify(@Nullable Command<?> command, Request request, int slot) {
        if (command == null) {
            return OTHER;
        }
        Group group = command.group();
        if (group == Group.TRANSACTIONS && request.count() == 1) {
            return CommandTraits.isExec(command) ? EXEC : command.name().equals("MULTI") ? MULTI : OTHER;
        }
        // a search index concerns the keys of all slots
        boolean usual = (command.flagBits() & TELLING) == CommandFlag.WRITE.bit() && group != Group.SEARCH && group != Group.SERVER;
        return usual && slot >= 0 && command.hasBody() ? slot : OTHER;
    }

    /**
     * The index after the usual unit that begins with a request. Returns {@code first} for another unit, and more than {@code count} if the
     * transaction continues after the last request.
     *
     * @param classes the result of {@link #classify} for each request
     */
    static int endOfUnit(int[] classes, int first, int count) {
        if (classes[first] != MULTI) {
            return classes[first] >= 0 ? first + 1 : first;
        }
        int next = first + 1;
        while (next < count && classes[next] >= 0 && classes[next] == classes[first + 1]) {
            next++;
        }
        return next == count || (classes[next] == EXEC && next > first + 1) ? next + 1 : first;
    }

    /** The slot of the usual unit that begins with a request. */
    static int slotOfUnit(int[] classes, int first) {
        return classes[first] == MULTI ? classes[first + 1] : classes[first];
    }

    /** Begins work on a thread that has served other callers. */
    void begin() {
        execution.begin(caller);
    }

    /** Applies the next request of a usual unit. */
    void apply(Unit unit, StripeLock lock) {
        if (unit.has(CommandFlag.WRITE)) {
            write(unit);
        } else {
            inTransaction = !inTransaction;
            execution.reportCall(caller, unit);
        }
        if (!inTransaction && lock.hasReadyKeys()) {
            execution.serveWaiting(lock);
        }
        unit.request().trim();
    }

    private void write(Unit unit) {
        if (!replay.runWrite(unit) && failure == null && !skipsFailed(unit)) {
            failure = failureOf(unit);
        }
    }

    /** Why the first write since the last call has failed; null if none has. */
    @Nullable StreamException takeFailure() {
        StreamException first = failure;
        failure = null;
        return first;
    }

    /** Asks the follower whether the stream continues after the error of the write that has just run. */
    boolean skipsFailed(Unit unit) {
        Request request = unit.request();
        int key = unit.command().firstKey();
        String ofKey = key <= 0 || key >= request.count() ? ""
                : " of the key " + DamagedKeys.shown(request.bytes(), request.offset(key), request.length(key));
        return !reply.lastError().equals(Errors.OUT_OF_MEMORY.text()) && follower.skipsFailed(unit.command().name() + ofKey);
    }

    /** Reports the error of any write that has just run, and returns how the stream ends. */
    StreamException failureOf(Unit unit) {
        Command<NodeCall> command = unit.command();
        String error = reply.lastError();
        if (error.equals(Errors.OUT_OF_MEMORY.text())) {
            return StreamException.diverged("there is no memory for what '" + command.name() + "' stores");
        }
        String name = inTransaction ? "exec" : command.fullName();
        follower.erred(name, error);
        String reason = "'" + name + "' has failed: " + error;
        return inTransaction || unit.isTransaction() || execution.hasChanged()
                ? StreamException.diverged(reason) : StreamException.inapplicable(reason);
    }
}
