package io.granary.node.scripting;

import io.granary.lua.Continuation;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.condition.BusyScript;
import io.granary.node.condition.BusyScripts;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.SuspendableScripts;
import io.granary.node.dispatch.Unit;
import io.granary.resp.Request;
import io.granary.slots.command.Effects;
import io.granary.slots.memory.AllocationGate;
import io.netty.buffer.ByteBuf;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of one event loop that run scripts, so that a long script can be suspended.
 *
 * <p>BACKGROUND. A script runs with its slots locked, deep inside the call of a command. While it is suspended, the event loop
 * serves other clients. Their commands need the buffers and the call object of the event loop's dispatcher. So scripts have a
 * dispatcher of their own, and run in a {@link Continuation}.
 *
 * <p>BEHAVIOR. Most scripts end at once, and their replies go to the buffer of the main dispatcher. If a script is suspended,
 * its client is blocked ({@link BlockedClient}). The event loop resumes the script again and again, between its other work,
 * until the script ends. Meanwhile other scripts of the event loop need another lane ({@link ScriptLanes}).
 */
final class ScriptLane {

    private static final int NO_WRITE = -1;

    /** There is no timeout, and the script continues without its client. */
    private static final BlockedCommand NOTHING = _ -> { };

    private final Dispatcher main;
    private final Dispatcher own;
    private final LoopBuffers buffers;
    private final Continuation.Scope scope = new Continuation.Scope("script");
    private final BusyScripts busyScripts;
    private final Request request = new Request();
    private final Unit unit = new Unit();
    private final List<Runnable> afterwards = new ArrayList<>();

    /** The script that was suspended last. */
    private @Nullable BusyScript busy;

    /** The command whose script is suspended, or null. */
    private @Nullable Run stopped;

    ScriptLane(ScriptContexts contexts, Dispatcher main, LoopBuffers buffers) {
        this.main = main;
        this.buffers = buffers;
        this.busyScripts = contexts.busyScripts();
        this.own = new Dispatcher(main, buffers);
        contexts.register(own, this);
    }

    /** One command. */
    private final class Run {

        private final ClientSession session;
        private final Continuation continuation = new Continuation(scope, this::execute);
        private boolean ran;
        private @Nullable Throwable failure;

        Run(ClientSession session) {
            this.session = session;
        }

        private void execute() {
            try {
                ran = own.runAdmitted(session, unit);
            } catch (RuntimeException | Error reason) {
                failure = reason;
            }
        }
    }

    /** Whether a script is suspended here, so that this lane can run no other one. */
    boolean isStopped() {
        return stopped != null;
    }

    /** See {@link SuspendableScripts#run}. */
    boolean run(ClientSession session, Unit given) {
        if (stopped != null && busy != null) {
            main.refuse(session, given, busy.refusal());
            return true;
        }
        request.set(given.request());
        unit.set(request, given);
        own.beginFor(session, main);
        Run run = new Run(session);
        resume(run);
        if (!run.continuation.isDone()) {
            answerLater(run);
            return true;
        }
        request.trim();
        main.continueAfter(own);
        switch (run.failure) {
            case RuntimeException exception -> throw exception;
            case Error error -> throw error;
            case null, default -> {
                return run.ran;
            }
        }
    }

    private void resume(Run run) {
        AllocationGate previous = AllocationGate.install(own.gate());
        try {
            run.continuation.run();
        } finally {
            AllocationGate.install(previous);
        }
    }

    // -- a script that is stopped

    /** Suspends the running script. Returns when the event loop resumes the script. */
    void stop(BusyScript script) {
        busy = script;
        Continuation.suspend(scope);
    }

    private void answerLater(Run run) {
        Arena memory = Arena.ofConfined();
        request.moveTo(memory.allocate(Math.max(1, request.size())));
        BlockedClient client = run.session.suspension().block(0, NOTHING);
        client.claim();
        stopped = run;
        goOnLater(run, () -> {
            memory.close();
            answer(run, client);
        });
    }

    /** Resumes the script after the event loop has served the sockets that are ready. */
    private void goOnLater(Run run, Runnable atTheEnd) {
        BusyScript script = Objects.requireNonNull(busy);
        script.running(false);
        run.session.channel().eventLoop().schedule(() -> {
            script.running(true);
            resume(run);
            if (run.continuation.isDone()) {
                stopped = null;
                request.trim();
                atTheEnd.run();
                runAfterwards();
            } else {
                goOnLater(run, atTheEnd);
            }
        }, 0, TimeUnit.NANOSECONDS);
    }

    private void answer(Run run, BlockedClient client) {
        own.endedAfterBatch(run.session);
        List<ByteBuf> reply = new ArrayList<>();
        buffers.replies().drain(reply::add);
        int term = own.answers().hasWrites() ? own.answers().term() : NO_WRITE;
        long loggedTo = own.answers().loggedTo();
        ConfirmedReads reads = own.services().reads();
        int begunTerm = own.answers().term();
        long readTo = reads.endOf(Effects.NO_SLOT);
        boolean repeatable = unit.isRepeatable();
        client.reply(term, writer -> {
            main.answers().logged(loggedTo);
            if (!repeatable) {
                main.answers().hadEffect();
            }
            reads.shows(run.session, term != NO_WRITE, begunTerm, readTo);
            reply.forEach(writer::raw);
        }, () -> reply.forEach(ByteBuf::release));
        if (run.failure != null) {
            run.session.channel().pipeline().fireExceptionCaught(run.failure);
        }
    }

    private void runAfterwards() {
        List<Runnable> due = List.copyOf(afterwards);
        afterwards.clear();
        due.forEach(Runnable::run);
    }

    /** Reports that a busy script has ended. Its locks are released before this event loop does anything else. */
    void ended(BusyScript script) {
        afterwards(() -> busyScripts.remove(script));
    }

    /** Runs a task after the suspended script has ended. */
    void afterwards(Runnable task) {
        afterwards.add(task);
    }

    /** Whether a script of this client is suspended. The state of the client must then be kept. */
    boolean runs(ClientSession session) {
        return stopped != null && stopped.session == session;
    }

    void close() {
        own.close();
        buffers.close();
    }
}
