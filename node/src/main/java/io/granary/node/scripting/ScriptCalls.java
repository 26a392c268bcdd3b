package io.granary.node.scripting;

import io.granary.gossip.ClusterView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ScriptExecution;
import io.granary.node.routing.Route;
import io.granary.node.routing.Router;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.netty.buffer.ByteBuf;
import java.util.BitSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The commands that scripts call, on one event loop. A script holds the locks of its keys until it ends. All its changes are
 * one unit in the replication log, that of the command which runs the script.
 *
 * <p>A key that the script has not declared may belong to another stripe. The script takes the lock of that stripe when it uses
 * the key ({@link ScriptLocks}).
 */
final class ScriptCalls {

    private static final CommandException UNKNOWN = Errors.err("Unknown Redis command called from script");
    private static final CommandException UNKNOWN_TO_CHECK = Errors.err("Invalid command passed to redis.acl_check_cmd()");
    private static final CommandException ARITY = Errors.err("Wrong number of args calling Redis command from script");
    private static final CommandException NOT_ALLOWED = Errors.err("This Redis command is not allowed from script");
    private static final CommandException SEVERAL_SLOTS =
            Errors.err("Script attempted to access keys that do not hash to the same slot");
    private static final CommandException OTHER_NODE =
            Errors.err("Script attempted to access a non local key in a cluster node");
    private static final CommandException DOWN = Errors.err("Script attempted to execute a command while the cluster is down");
    private static final CommandException DOWN_FOR_WRITES =
            Errors.err("Script attempted to execute a write command while the cluster is down and readonly");
    private static final String MOVING_KEY = "A key that the script has not declared is moving to another node";

    private final DispatchServices services;
    private final ScriptAdmission admission;
    private final Keyspace keyspace;
    private final ScriptExecution execution;
    private final Router router = new Router();
    private final ScriptLocks locks;

    @SuppressWarnings("NullAway.Init")
    private Caller caller;
    @SuppressWarnings("NullAway.Init")
    private NodeCall script;
    @SuppressWarnings("NullAway.Init")
    private ScriptWatch watch;
    private ScriptFlags flags = ScriptFlags.COMPATIBLE;
    private boolean readOnly;
    private int slot;
    /** The slot of the declared keys, and the further slots that the script has used. */
    private int declared;
    private final BitSet undeclared = new BitSet();
    private int database;
    private boolean wrote;
    @SuppressWarnings("NullAway.Init")
    private ScriptReach code;
    /** By how much the script has changed the size of the data. */
    private long netBytes;
    /** The length of the replies that the script has got. */
    private long readBytes;
    /** What the latest write has added to the data. */
    private long grownBytes;
    /**
     * The cluster as the script sees it, once it has used a key. If the cluster goes down later, the script must not end between two
     * writes.
     */
    private @Nullable ClusterView view;

    ScriptCalls(ScriptExecution execution) {
        this.execution = execution;
        this.services = execution.services();
        this.admission = new ScriptAdmission(execution);
        this.keyspace = services.keyspace();
        this.locks = new ScriptLocks(keyspace);
    }

    /** Runs the commands, and has the settings that a script chooses for them. */
    ScriptExecution execution() {
        return execution;
    }

    /** Whether the script of a call may need the lock of a second slot. */
    private boolean mayLeaveSlot(NodeCall call, int keys, ScriptReach reach, ScriptFlags itsFlags) {
        return keyspace.numbers().areDistributed(call.caller().database())
                && reach.mayLeaveSlot(call.request(), keys, itsFlags, services.table());
    }

    /**
     * Begins a script for the client of a call.
     *
     * @param readOnlyCommand whether the command that runs the script allows no writes
     * @param keys the number of declared keys
     * @throws CommandException if the script may not run now
     */
    void begin(NodeCall call, ScriptFlags newFlags, boolean readOnlyCommand, ScriptReach reach, int keys, ScriptWatch itsWatch) {
        if (!call.caller().trusted()) {
            admission.requireScript(
                    newFlags, readOnlyCommand, keyspace.numbers().areDistributed(call.caller().database()),
                    call.caller().standaloneServer());
        }
        if (mayLeaveSlot(call, keys, reach, newFlags)) {
            locks.requirePermit(call);
        } else if (!keyspace.numbers().areDistributed(call.caller().database())) {
            locks.lockServer(keyspace.numbers().homeSlot(call.caller().database()));
        }
        if (services.monitors().any()) {
            // MONITOR shows the command that runs the script before the commands of the script.
            services.monitors().tell(
                    call.caller(), false, call.request(), new BitSet(0), services.clock().unixMicros());
        }
        script = call;
        watch = itsWatch;
        caller = call.caller();
        flags = newFlags;
        readOnly = readOnlyCommand || newFlags.noWrites();
        declared = keyspace.numbers().areDistributed(caller.database()) ? declaredSlot(call.request()) : Router.NO_KEYS;
        slot = newFlags.anySlot() ? Router.NO_KEYS : declared;
        undeclared.clear();
        wrote = false;
        code = reach;
        netBytes = 0;
        readBytes = 0;
        grownBytes = 0;
        view = null;
        database = caller.database();
        script.effects().copying(true);
        execution.begin(caller, call.nowMs());
    }

    /**
     * The slot of the keys that the client has declared. As in Redis, a script without {@code allow-cross-slot-keys} may use no other one.
     */
    private int declaredSlot(Request request) {
        int found = router.slotOf(request, services.table().find(request));
        return found < 0 ? Router.NO_KEYS : found;
    }

    /** Ends the script. Its changes are appended to the log before its locks are released. */
    void end() {
        if (netBytes != 0) {
            code.noteGrowth(netBytes > 0);
        }
        try {
            script.endUnit();
            locks.finish(script, execution);
        } finally {
            // SELECT in a script is valid only until the script ends.
            caller.database(database);
            script.effects().copying(false);
            locks.release();
        }
    }

    /** Whether the script has called a command that writes. */
    boolean wrote() {
        return wrote;
    }

    /**
     * Runs a command and passes on its encoded reply.
     *
     * @throws CommandException if a script may not call it
     */
    void run(Request request, Consumer<ByteBuf> reply) {
        Command<NodeCall> command = services.table().find(request);
        boolean limited = command != null && command.is(CommandFlag.WRITE) && services.condition().budget().isLimited();
        try {
            requireAllowed(command, request);
            lockKeys(command, request);
            if (limited) {
                requireMemory(request);
            }
        } catch (CommandException refusal) {
            execution.refused(command, refusal);
            throw refusal;
        }
        if (!wrote && command.is(CommandFlag.WRITE)) {
            watch.beforeFirstWrite();
            wrote = true;
        }
        long before = limited ? slotBytes() : 0;
        readBytes += execution.run(caller, command, request, reply);
        if (limited) {
            long change = slotBytes() - before;
            grownBytes = Math.max(0, change);
            netBytes += change;
        }
    }

    private void requireMemory(Request write) {
        if (!script.memory().wrote()) {
            script.memory().admitScript(ScriptMemory.heldBytes(readBytes), code.mayAdd(services.table()));
        }
        script.memory().admitScriptWrite(grownBytes, netBytes, write.extent(), watch::awaitBusyScript);
    }

    private long slotBytes() {
        SlotStore store = keyspace.storeIfPresent(caller.database(), slot >= 0 ? slot : keyspace.numbers().homeSlot(caller.database()));
        return store == null ? 0 : store.bytes();
    }

    /**
     * Whether the client may run a command. This method does not run it.
     *
     * @throws CommandException if there is no such command
     */
    boolean permits(Request request) {
        Command<NodeCall> command = services.table().find(request);
        if (command == null) {
            throw UNKNOWN_TO_CHECK;
        }
        return execution.permits(caller, command, request);
    }

    private void requireAllowed(Command<NodeCall> command, Request request) {
        if (command == null) {
            throw UNKNOWN;
        }
        if (!command.accepts(request.count()) || !command.hasBody()) {
            throw ARITY;
        }
        if (command.is(CommandFlag.NOSCRIPT) && !services.condition().scriptsCallAll()) {
            throw NOT_ALLOWED;
        }
        if (caller.trusted()) {
            return;
        }
        CommandException denied = execution.denial(caller, command, request);
        if (denied != null) {
            throw denied;
        }
        admission.requireCommand(command, request, flags, readOnly, wrote, caller.standaloneServer());
        CommandException forOwner = caller instanceof ClientSession session ? session.refusalAtReplica(command) : null;
        if (forOwner != null) {
            throw forOwner;
        }
    }

    /**
     * In a cluster: locks the keys of a command. Refuses keys of other nodes, and keys of several slots unless the script may
     * use them.
     */
    private void lockKeys(Command<NodeCall> command, Request request) {
        if (!keyspace.numbers().areDistributed(caller.database())) {
            return;
        }
        int found = router.slotOf(request, command);
        if (found == Router.NO_KEYS) {
            if (command.is(CommandFlag.WHOLE_KEYSPACE)) {
                locks.lockAll(mustFinish(), watch);
            }
            return;
        }
        if (found < 0) {
            throw SEVERAL_SLOTS;
        }
        if (slot != Router.NO_KEYS && slot != found && !flags.anySlot()) {
            throw caller.trusted() || services.view().isMine(found) ? SEVERAL_SLOTS : OTHER_NODE;
        }
        locks.lock(found, mustFinish(), watch);
        if (found != declared && !undeclared.get(found)) {
            requireNotHeld(found);
            undeclared.set(found);
        }
        ClusterView seen = viewFor(found);
        if (!caller.trusted() && !Router.runsHere(seen, found)) {
            requireHere(execution.route(caller, command, request, seen, found));
        }
        slot = found;
        view = seen;
    }

    /**
     * Refuses a slot that is being handed over. The script has waited only for the slot of its declared keys. A hold that begins later
     * waits for the lock of the slot.
     */
    private void requireNotHeld(int found) {
        NodeCondition condition = services.condition();
        if (!caller.trusted() && !condition.replica() && (!readOnly || condition.linearizable()) && condition.holds(found)) {
            throw notNow(MOVING_KEY);
        }
    }

    /** Clients repeat a request after TRYAGAIN, so it must have changed nothing. */
    private CommandException notNow(String reason) {
        return mustFinish() ? Errors.err(reason) : new CommandException("TRYAGAIN " + reason);
    }

    /** The view that decides on a slot whose lock is held. A further slot may have been handed over before the script had its lock. */
    private ClusterView viewFor(int found) {
        ClusterView latest = services.view();
        return view != null && (found == slot || (hasAllKeys(view, found) && hasAllKeys(latest, found))) ? view : latest;
    }

    private static boolean hasAllKeys(ClusterView cluster, int ofSlot) {
        return cluster.isMine(ofSlot) && cluster.migratingTo(ofSlot) == null;
    }

    private boolean mustFinish() {
        return wrote || script.inTransaction();
    }

    private void requireHere(Route route) {
        if (route instanceof Route.Returning) {
            throw notNow(Route.Returning.REASON);
        }
        if (route instanceof Route.Interrupted) {
            throw notNow(Route.Interrupted.REASON);
        }
        if (!(route instanceof Route.Here)) {
            throw route == Route.Down.READ_ONLY ? DOWN_FOR_WRITES : route == Route.Down.CLUSTER ? DOWN : OTHER_NODE;
        }
    }
}
