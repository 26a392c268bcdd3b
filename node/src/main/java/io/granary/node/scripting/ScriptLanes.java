package io.granary.node.scripting;

import io.granary.lua.Continuation;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.SuspendableScripts;
import io.granary.node.dispatch.Unit;
import io.granary.node.scripting.FunctionLibraries.LoadedFunction;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.LockingPermit;
import java.util.ArrayList;
import java.util.List;

/** The script lanes of one event loop: a free one, and one for each suspended script. */
final class ScriptLanes implements SuspendableScripts {

    /** With this many suspended scripts, the event loop refuses further scripts. Each lane has its own interpreter. */
    private static final int LANES_MAX = 16;
    /** Enough for a first line with all flags. */
    private static final int FLAGS_BYTES = 1024;

    private final ScriptContexts contexts;
    private final ScriptCommands scripts;
    private final Functions functions;
    private final Request queued = new Request();
    private final Runnable releaseShare;
    private final Dispatcher main;
    private final LoopBuffers buffers;
    private final List<ScriptLane> lanes = new ArrayList<>(1);

    ScriptLanes(ScriptContexts contexts, ScriptCommands scripts, Functions functions, Dispatcher main, LoopBuffers buffers) {
        this.contexts = contexts;
        this.scripts = scripts;
        this.functions = functions;
        this.main = main;
        this.buffers = buffers;
        releaseShare = contexts.shares()::release;
        contexts.register(main);
    }

    @Override
    public boolean run(ClientSession session, Unit unit) {
        session.scriptsMayWrite(unit.mayWrite());
        if (session.transaction().open() && needsPermit(session)) {
            return runWithPermit(session, unit);
        }
        NodeCondition condition = main.services().condition();
        // without cluster mode, all scripts need the same lock
        if (!condition.budget().isLimited() || !unit.mayWrite() || condition.replica() || !main.services().keyspace().clustered()) {
            return start(session, unit);
        }
        return contexts.shares().tryTake(condition.budget()) ? startHolding(session, unit, releaseShare) : runWithPermit(session, unit);
    }

    /** Whether a script of a client's transaction may need a lock that EXEC does not take ({@link ScriptLocks}). */
    private boolean needsPermit(ClientSession session) {
        if (!main.services().keyspace().numbers().areDistributed(session.database())) {
            return false;
        }
        boolean[] any = {false};
        session.transaction().queue().forEach(main.services().table(), queued,
                (command, request) -> any[0] = any[0] || (command.is(CommandFlag.RUNS_SCRIPT) && mayLeaveSlot(command, request)));
        queued.trim();
        return any[0];
    }

    /** A function always may, because another client can replace it before EXEC has its locks. */
    private boolean mayLeaveSlot(Command<?> command, Request request) {
        try {
            Script script = scripts.find(command, request);
            int keys = command.keys(request, (_, _) -> { });
            return script == null || keys <= 0 || script.reach().mayLeaveSlot(request, keys, script.flags(), main.services().table());
        } catch (CommandException _) {
            // There is no memory for the text. If that lasts, the command reports it.
            return true;
        }
    }

    private boolean runWithPermit(ClientSession session, Unit unit) {
        LockingPermit permit = main.services().keyspace().permit();
        try {
            if (!permit.tryTake()) {
                session.suspension().await(permit.lock());
                return false;
            }
        } catch (HeldLongException busy) {
            main.refuse(session, unit, new CommandException(String.valueOf(busy.getMessage())));
            return true;
        }
        return startHolding(session, unit, permit.lock()::unlock);
    }

    /** @param release runs when the script has ended, or could not begin */
    private boolean startHolding(ClientSession session, Unit unit, Runnable release) {
        try {
            return start(session, unit);
        } finally {
            if (!afterScriptOf(session, release)) {
                release.run();
            }
        }
    }

    private boolean start(ClientSession session, Unit unit) {
        return Continuation.isAvailable() ? next().run(session, unit) : main.runAdmitted(session, unit);
    }

    /** Returns the lane for the next script. A suspended lane refuses it, if too many scripts are suspended. */
    private ScriptLane next() {
        for (int i = 0; i < lanes.size(); i++) {
            if (!lanes.get(i).isStopped()) {
                return lanes.get(i);
            }
        }
        if (lanes.size() < LANES_MAX) {
            lanes.add(new ScriptLane(contexts, main, new LoopBuffers(buffers.allocator())));
        }
        return lanes.getLast();
    }

    @Override
    public boolean declaresNoWrites(Command<?> command, Request request) {
        try {
            return command.accepts(request.count()) && switch (command.fullName()) {
                case "eval" -> {
                    String start = request.toText(1, FLAGS_BYTES);
                    yield ScriptFlags.of(start.substring(0, Math.max(0, start.indexOf('\n')))).noWrites();
                }
                case "evalsha" -> {
                    Script script = scripts.find(command, request);
                    yield script != null && script.flags().noWrites();
                }
                case "fcall" -> {
                    LoadedFunction found = functions.current().findFunction(request.toText(1));
                    yield found != null && found.function().flags().noWrites();
                }
                default -> false;
            };
        } catch (CommandException _) {
            // the client gets this error when its request runs
            return false;
        }
    }

    @Override
    public boolean afterScriptOf(ClientSession session, Runnable task) {
        for (ScriptLane lane : lanes) {
            if (lane.runs(session)) {
                lane.afterwards(task);
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        contexts.unregister(main);
        lanes.forEach(ScriptLane::close);
    }
}
