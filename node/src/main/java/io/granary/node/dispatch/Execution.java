package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.client.ReplyBatch;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.condition.Restriction;
import io.granary.node.condition.Restrictions;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.routing.Route;
import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands that were admitted, one at a time, on one event loop.
 *
 * <p>A call has these stages, in this order:
 * <ol>
 * <li>{@link #runLocked} takes the lock of the slot. A command without keys ({@link #runUnlocked}) takes the locks that it
 *     needs in its body, as EXEC does; those are held by then if it runs inside EXEC. While a long command holds the lock, the
 *     client waits and not its event loop.
 * <li>{@link #decideUnderLock}: the slot may have been held or handed over while the lock was waited for.
 * <li>{@link LockedExecution}: everything that belongs to a change happens here, while no other thread sees its slot, and what
 *     has changed is appended to the log, at the latest before the lock is released.
 * <li>The lock is released, or kept for a moment ({@link KeptLocks}).
 * <li>{@link CallReports}: statistics and monitors, for which no other thread has to wait, and {@link #refreshClockAndSettings}.
 * </ol>
 * A fault of this program in the body or after it ends the call there: the locks are released, and the
 * client is closed ({@link io.granary.node.fault.Faults}).
 *
 * <p>What EXEC runs comes through {@link #runNext}, inside the body of EXEC: the body and the last stage, once more for each.
 *
 * <p>A command that changes the keyspace as a whole runs with all locks held ({@link #runExclusively}): the log has one order for
 * all slots, and while an entry for all of them is appended, none of them may change.
 */
final class Execution {

    /** The slot of a command to which no hold of slots applies. */
    private static final int NO_HOLD = -2;

    private final DispatchServices services;
    private final Keyspace keyspace;
    private final boolean clustered;
    private final ReplyWriter reply;
    private final ReplyBuffer replies;
    private final NodeCall call;
    private final Admission admission;
    private final Refusals refusals;
    private final NodeCondition condition;
    private final Restrictions restrictions;
    private final PauseBarrier.Gate gate;
    private final LockedExecution locked;
    private final KeptLocks kept;
    private final Router router;
    private final BlockedOnKeys waits;
    private final CallReports reports;
    private final BatchTime time;
    private final ObservedCalls observed;
    /** The keys that come from databases; null if there are none. */
    private final @Nullable SourcedKeys sources;

    /** The latest unit that takes its locks in its body. Further commands may run inside it. */
    private Unit outer = new Unit();
    /** For commands inside another one. */
    private final Unit inner = new Unit();
    private final Request queued = new Request();

    Execution(
            DispatchServices services, LoopBuffers buffers, ReplyBatch answers, NodeCall call, Router router,
            Admission admission, Refusals refusals, LoopStatistics statistics, BlockedOnKeys waits) {
        this.services = services;
        this.keyspace = services.keyspace();
        this.clustered = keyspace.clustered();
        this.reply = buffers.writer();
        this.replies = buffers.replies();
        this.call = call;
        this.admission = admission;
        this.refusals = refusals;
        this.condition = services.condition();
        this.restrictions = condition.restrictions();
        this.gate = services.pauseBarrier().gate();
        this.locked = new LockedExecution(services, reply, buffers.replies(), call, refusals, statistics);
        this.kept = new KeptLocks(services.log(), services.faults(), answers, keyspace.stripes() == 1);
        call.gatherIn(kept);
        this.router = router;
        this.waits = waits;
        this.reports = new CallReports(services, statistics, answers, call);
        this.time = new BatchTime(services.clock());
        this.observed = services.observed();
        this.sources = services.sources();
    }

    /** Begins the requests of one read. They share one reading of the clocks. */
    void begin(Caller caller) {
        time.begin();
        call.begin(caller, settings(caller));
    }

    /** Begins a command for a client whose batch another execution of the same event loop is running. */
    void beginFor(Caller caller, Execution other) {
        time.continueFrom(other.time);
        call.begin(caller, settings(caller));
    }

    /** Begins a script of a client. The time by which keys expire does not advance while the script runs. */
    void beginScript(Caller caller, long scriptNowMs) {
        time.begin(scriptNowMs);
        call.begin(caller, settings(caller));
    }

    private CallSettings settings(Caller caller) {
        if (caller.trusted()) {
            return services.streamSettings(caller);
        }
        CallSettings current = services.callSettings();
        return condition.importing() && client(caller).imports() ? current.with(ExpiredKeys.KEPT) : current;
    }

    /** The time that the commands see. */
    BatchTime time() {
        return time;
    }

    /** The locks that this event loop keeps between commands. */
    KeptLocks kept() {
        return kept;
    }

    /** The reports of calls, also of calls that were refused before this class. */
    CallReports reports() {
        return reports;
    }

    /** The clients that are blocked on keys. */
    BlockedOnKeys waits() {
        return waits;
    }

    /** Whether the latest call has changed data, even if it has failed. */
    boolean hasChanged() {
        return call.changes() > 0;
    }

    /**
     * Runs an admitted unit and notes how long it took. Returns false if the client has to wait for the end of a pause, or
     * of a long command on the same slot.
     */
    boolean run(Caller caller, Unit unit) {
        long errors = reply.errors();
        long mark = replies.mark();
        locked.begin();
        caller.profile().called(unit.command());
        Outcome outcome;
        try {
            if (!unit.locksItsSlot()) {
                kept.release();
                if (!caller.trusted() && awaitsLock(caller, unit)) {
                    return false;
                }
            }
            outcome = attempt(caller, unit);
            while (outcome == Outcome.PAUSED) {
                if (restrictions.suspendWrite(client(caller), heldSlot(unit))) {
                    return false;
                }
                outcome = attempt(caller, unit);
            }
        } catch (HeldLongException busy) {
            refusals.reject(caller, unit, new CommandException(String.valueOf(busy.getMessage())), false);
            time.lap();
            return true;
        } catch (StepEndedException _) {
            caller.profile().addStep(time.lap());
            if (!client(caller).suspension().awaitsMemory()) {
                client(caller).suspension().letOthersRun();
            }
            return false;
        }
        if (outcome == Outcome.BUSY) {
            return false;
        }
        if (outcome == Outcome.REDIRECTED && caller.standalone()) {
            return false;
        }
        switch (outcome) {
            case REFUSED -> {
                boolean answered = refusals.reject(caller, unit, refusalByRole(caller), false);
                time.lap();
                if (!answered) {
                    return false;
                }
            }
            case ANSWERED -> time.lap();
            case RAN -> {
                if (!unit.locksItsSlot()) {
                    completeUnlocked(mark);
                    if (unit.isTransaction()) {
                        reports.transactionEnded(caller, unit);
                    }
                }
                time.lapSince(time.lapNanos() - caller.profile().takeStepNanos());
                finish(caller, unit, reply.errors() - errors - locked.errorsInside(), mark);
                if (sources != null && !caller.trusted() && client(caller).suspension().preparation() != null) {
                    sources.awaitSource(client(caller), replies, services.lease().term());
                }
            }
            default -> {
                reports.rejected(unit.command());
                time.lap();
            }
        }
        refreshClockAndSettings(caller, unit.command());
        return true;
    }

    /** Runs only the body and the reports of a unit, for a caller that holds the lock of its slot and serves blocked clients itself. */
    void runBody(Caller caller, Unit unit) {
        long errors = reply.errors();
        long mark = replies.mark();
        locked.begin();
        locked.run(unit, time.nowMs());
        finish(caller, unit, reply.errors() - errors, mark);
    }

    /** Runs what a call has left to do without locks. If that fails, the error replaces the reply. */
    private void completeUnlocked(long mark) {
        Runnable action = call.takeBeforeReply();
        if (action != null) {
            try {
                action.run();
            } catch (CommandException failure) {
                replies.rewind(mark);
                refusals.error(failure.text());
            }
        }
    }

    /** The client of a unit that has to wait or belongs to another node. A trusted caller's unit always runs. */
    private static ClientSession client(Caller caller) {
        return (ClientSession) caller;
    }

    /** The result of an attempt to run a command. */
    private enum Outcome { RAN, REDIRECTED, REFUSED, PAUSED, BUSY, ANSWERED }

    /**
     * Whether the client waits because a long command holds a lock that this unit needs. This is for units that take locks in
     * their body. They take locks in ascending order, so this method only tests the first lock and does not keep it.
     */
    private boolean awaitsLock(Caller caller, Unit unit) {
        int slot = unit.slot();
        boolean all = !clustered && (slot >= 0 || unit.has(CommandFlag.WHOLE_KEYSPACE) || unit.has(CommandFlag.RUNS_SCRIPT));
        if (slot < 0 && !all) {
            return false;
        }
        StripeLock lock = keyspace.lock(all ? 0 : slot);
        if (!lock.lockUnlessBusy()) {
            client(caller).suspension().await(lock);
            return true;
        }
        lock.unlock();
        return false;
    }

    private Outcome attempt(Caller caller, Unit unit) {
        Outcome outcome = unit.locksItsSlot() ? runLocked(caller, unit) : runUnlocked(caller, unit);
        if (outcome != Outcome.RAN) {
            // the client may have to wait, and must not wait with locks
            kept.release();
        }
        return outcome;
    }

    private Outcome runLocked(Caller caller, Unit unit) {
        int slot = unit.slot();
        StripeLock lock = keyspace.lock(slot);
        // A key of a source takes long, so its command shares no locks with those before and after it.
        SourcedKeys sourced = sources != null && !caller.trusted() && sources.concern(unit.command(), unit.request(), caller.database())
                ? sources : null;
        if (sourced != null) {
            kept.release();
        }
        if (!kept.take(lock, unit)) {
            client(caller).suspension().await(lock);
            return Outcome.BUSY;
        }
        try {
            Outcome allowed = decideUnderLock(caller, unit, slot);
            if (sourced != null && allowed == Outcome.RAN) {
                allowed = prepare(sourced, client(caller), unit);
            }
            if (allowed == Outcome.RAN) {
                locked.run(unit, time.nowMs());
                if (lock.hasReadyKeys() && mayServe(unit)) {
                    kept.releaseOthers(lock);
                    waits.serve(lock);
                }
            }
            return allowed;
        } finally {
            kept.leave(lock, unit);
            if (sourced != null) {
                kept.release();
            }
        }
    }

    /**
     * Decides whether a unit waits, is redirected, is refused or runs, from one reading of the restrictions. A hold that begins later moves
     * no key before the lock of the slot is released.
     */
    private Outcome decideUnderLock(Caller caller, Unit unit, int slot) {
        Restrictions.State state;
        ClusterView view;
        // A hold may begin just before a view is published, and end just after it. So the view needs the state of its own moment.
        do {
            state = restrictions.state();
            view = clustered ? services.view() : null;
        } while (state != restrictions.state());
        Outcome allowed = recheck(state, caller, unit, slot);
        if (allowed == Outcome.PAUSED && state.holds(slot)) {
            // The redirect target is unknown until the hold ends.
            return allowed;
        }
        return view == null || isHere(caller, unit, view) ? allowed : Outcome.REDIRECTED;
    }

    /** Lets the client wait while a key is loaded that the command needs. */
    private Outcome prepare(SourcedKeys keys, ClientSession client, Unit unit) {
        try {
            boolean ready = keys.prepare(
                    client, unit.command(), unit.request(), keyspace.store(client.database(), unit.slot()), time.nowMs(),
                    replies.size() == 0);
            return ready ? Outcome.RAN : Outcome.BUSY;
        } catch (CommandException refusal) {
            refusals.reject(client, unit, refusal, false);
            return Outcome.ANSWERED;
        }
    }

    private Outcome runUnlocked(Caller caller, Unit unit) {
        if (unit.slot() < Router.NO_KEYS && !isHere(caller, unit, services.view())) {
            return Outcome.REDIRECTED;
        }
        outer = unit;
        if ((unit.flags() & CommandTraits.WRITES) == 0) {
            return readUnlocked(caller, unit);
        }
        gate.enter();
        try {
            Outcome allowed = recheck(restrictions.state(), caller, unit, heldSlot(unit));
            if (allowed != Outcome.RAN) {
                return allowed;
            }
            if ((unit.command().flagBits() & CommandTraits.WHOLE_WRITE) == CommandTraits.WHOLE_WRITE) {
                return runExclusively(caller, unit);
            }
            runAndServe(unit);
            return allowed;
        } finally {
            gate.leave();
        }
    }

    private Outcome readUnlocked(Caller caller, Unit unit) {
        if (recheck(restrictions.state(), caller, unit, heldSlot(unit)) == Outcome.PAUSED) {
            return Outcome.PAUSED;
        }
        if (!condition.linearizable() || !ConfirmedReads.readsWithoutLocks(unit.command())) {
            runAndServe(unit);
            return Outcome.RAN;
        }
        keyspace.lockAll();
        try {
            runAndServe(unit);
        } finally {
            keyspace.unlockAll();
        }
        return Outcome.RAN;
    }

    /** Runs a unit, and serves blocked clients if this thread holds all locks. A body that takes locks serves their clients itself. */
    private void runAndServe(Unit unit) {
        locked.run(unit, time.nowMs());
        if (!keyspace.stripe(keyspace.stripes() - 1).heldByCurrentThread()) {
            return;
        }
        for (int i = 0; i < keyspace.stripes(); i++) {
            StripeLock lock = keyspace.stripe(i);
            if (lock.heldByCurrentThread() && lock.hasReadyKeys() && mayServe(unit)) {
                waits.serve(lock);
            }
        }
    }

    /**
     * Whether blocked clients may run after a unit. They may write, and a unit that only reads has not checked whether writes are
     * paused. Then {@link BlockedOnKeys#announceChanges} serves them after the pause.
     */
    private boolean mayServe(Unit unit) {
        return (unit.flags() & CommandTraits.WRITES) != 0 || !restrictions.state().appliesUnderLock();
    }

    /**
     * Checks the role, pauses and holds again. The caller has read the state under a lock or inside its gate, so a later pause or hold
     * waits for this unit.
     */
    private Outcome recheck(Restrictions.State state, Caller caller, Unit unit, int slot) {
        if (!state.appliesUnderLock() || (unit.flags() & condition.restrictedFlags()) == 0 || caller.trusted()) {
            return Outcome.RAN;
        }
        boolean held = slot != NO_HOLD && state.holds(slot);
        if ((unit.flags() & CommandTraits.WRITES) == 0) {
            // a linearizable read: another node may already accept writes
            return (held || state.isActive(Restriction.FAILOVER)) && !condition.replica() ? Outcome.PAUSED : Outcome.RAN;
        }
        if (isReadOnly(state, caller, unit)) {
            return Outcome.REFUSED;
        }
        return held || state.isActive(Restriction.WRITE_PAUSE) ? Outcome.PAUSED : Outcome.RAN;
    }

    /**
     * The slot whose hold delays the unit: the slot of its keys, or {@link Effects#NO_SLOT} for a unit that changes all slots.
     */
    private static int heldSlot(Unit unit) {
        if (unit.locksItsSlot()) {
            return unit.slot();
        }
        return unit.has(CommandFlag.WHOLE_KEYSPACE) ? Effects.NO_SLOT : unit.slot() >= 0 ? unit.slot() : NO_HOLD;
    }

    private Outcome runExclusively(Caller caller, Unit unit) {
        keyspace.lockAll();
        try {
            if (isReadOnly(restrictions.state(), caller, unit)) {
                return Outcome.REFUSED;
            }
            if (sources != null && !caller.trusted()) {
                sources.prepareAll(unit.command(), caller.database());
            }
            runAndServe(unit);
        } catch (CommandException refusal) {
            refusals.reject(caller, unit, refusal, false);
            return Outcome.ANSWERED;
        } finally {
            keyspace.unlockAll();
        }
        keyspace.freeSomeFlushed();
        return Outcome.RAN;
    }

    /** Whether this node has become a replica, or has begun to follow another server, while the command waited for its locks. */
    private boolean isReadOnly(Restrictions.State state, Caller caller, Unit unit) {
        return state.appliesUnderLock() && unit.has(CommandFlag.WRITE) && !caller.trusted()
                && condition.refusalByRole(state, Admission.serverOf(caller, unit.command())) != null;
    }

    private CommandException refusalByRole(Caller caller) {
        CommandException refusal = condition.refusalByRole(caller.standaloneServer());
        return refusal == null ? Errors.READ_ONLY : refusal;
    }

    // ---- inside another command ----

    /** Runs a command inside the body of a script, which holds the locks of its keys. */
    void runInside(Caller caller, Command<NodeCall> command, Request request) {
        long began = time.lapNanos();
        time.lap();
        runNext(caller, command, request);
        time.lapSince(began);
    }

    /** Runs a command inside the running one. Returns its unit, which is valid until the next such command. */
    Unit runNext(Caller caller, Command<NodeCall> command, Request request) {
        long mark = replies.mark();
        int slot = keyspace.numbers().areDistributed(caller.database())
                ? router.slotOf(request, command) : keyspace.numbers().homeSlot(caller.database());
        inner.set(request, command, slot, Unit.hash(keyspace, command, request));
        if (sources != null && !caller.trusted()) {
            try {
                if ((command.flagBits() & CommandTraits.WHOLE_WRITE) == CommandTraits.WHOLE_WRITE) {
                    sources.prepareAll(command, caller.database());
                } else if (slot >= 0 && sources.concern(command, request, caller.database())) {
                    sources.prepareInside(caller, command, request, keyspace.store(caller.database(), slot), time.nowMs());
                }
            } catch (CommandException refusal) {
                refusals.error(refusal.text());
                return inner;
            }
        }
        finish(caller, inner, locked.runInside(inner, time.nowMs()), mark);
        return inner;
    }

    /** Sets whether further changes of the running script are replicated. */
    void replicate(boolean on) {
        call.replicated(on);
    }

    /**
     * Runs the queued commands of a transaction inside EXEC.
     *
     * @param runner gets each command instead of {@link #runNext}, unless it is null
     */
    void run(Caller caller, CommandQueue queue, CommandQueue.@Nullable Visitor<NodeCall> runner) {
        long began = time.lapNanos();
        queue.forEach(services.table(), queued, QueuedCommands.withinMemory(queue, call, (command, request) -> {
            // The rights may have changed since the command was queued.
            CommandException refusal = admission.permissions().refusalInExec(caller, command, request);
            if (refusal != null) {
                reply.error(refusal.text());
            } else if (runner == null) {
                runNext(caller, command, request);
            } else {
                runner.visit(command, request);
            }
        }));
        // The time of EXEC includes all its commands.
        time.lapSince(began);
    }

    /** See {@link NestedExecution#redirectIfMoved}. */
    boolean redirectIfMoved(Caller caller) {
        boolean moved = isReadOnly(restrictions.state(), caller, outer);
        if (moved) {
            refusals.redirect(caller, Errors.discarded(refusalByRole(caller)).text());
        } else {
            moved = clustered && !isHere(caller, outer, services.view());
        }
        if (moved && caller.standalone()) {
            client(caller).relocation().withdraw(RequestEncoder.encode(words(outer.request())));
        }
        return moved;
    }

    private static byte[][] words(Request request) {
        byte[][] words = new byte[request.count()][];
        Arrays.setAll(words, request::toBytes);
        return words;
    }

    // ---- before and after ----

    /** Whether this node serves the keys of a unit. If not, this method writes the redirect. */
    private boolean isHere(Caller caller, Unit unit, ClusterView view) {
        if (caller.trusted() || Admission.isClearlyHere(client(caller), unit, view)) {
            return true;
        }
        Route route = admission.elsewhere(client(caller), unit, view);
        if (route == null) {
            return true;
        }
        CommandException redirect = admission.redirect(client(caller), unit, route);
        unit.skip();
        refusals.redirect(caller, redirect.text());
        return false;
    }

    /** @param mark where the reply of the unit begins */
    private void finish(Caller caller, Unit unit, long errors, long mark) {
        long nanos = time.lap();
        long sent = replies.mark() - mark;
        reports.ended(caller, unit.command(), unit.request(), sent > 0, errors, nanos, time.nowMs());
        if (unit.request().extent() + sent >= observed.leastBytes() && !call.isOfScript()) {
            observed.ended(caller, unit.command(), unit.request(), unit.slot(), sent, nanos, time.nowMs());
        }
    }

    /**
     * Refreshes what may have changed since the batch began. The time is read again if the batch has run for long. It does not
     * advance for queued commands inside EXEC. The settings are read again after each command that is not for data, because it
     * may have changed them.
     */
    private void refreshClockAndSettings(Caller caller, Command<NodeCall> command) {
        time.refresh();
        if ((command.flagBits() & CommandTraits.FOR_DATA) == 0) {
            call.begin(caller, settings(caller));
        }
    }
}
