package io.granary.node.scripting;

import io.granary.gossip.ClusterView;
import io.granary.node.client.Caller;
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
import io.granary.slots.keyspace.StripeLock;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The commands that scripts call, on one event loop. A script holds the locks of its keys until it ends. All its changes are
 * one unit in the replication log, that of the command which runs the script.
 *
 * <p>A key that the script has not declared may belong to another stripe. The script takes the lock of that stripe when it uses
 * the key. It waits only a short time for the lock, because another script may hold it and wait for this one.
 */
final class ScriptCalls {

    private static final long LOCK_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LOCK_TURN_NANOS = 20_000;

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
    private static final String BUSY_KEY = "A key that the script has not declared is in use by another script";
    private static final String MOVING_KEY = "A key that the script has not declared is moving to another node";
    private static final CommandException BUSY_BEFORE_WRITES = new CommandException("TRYAGAIN " + BUSY_KEY);
    /** After TRYAGAIN, clients would run the script again, and so repeat what it has written. */
    private static final CommandException BUSY_AFTER_WRITES = Errors.err(BUSY_KEY);

    private final DispatchServices services;
    private final ScriptAdmission admission;
    private final Keyspace keyspace;
    private final ScriptExecution execution;
    private final Router router = new Router();
    private final Deque<StripeLock> taken = new ArrayDeque<>();

    @SuppressWarnings("NullAway.Init")
    private Caller caller;
    @SuppressWarnings("NullAway.Init")
    private NodeCall script;
    private ScriptFlags flags = ScriptFlags.COMPATIBLE;
    private boolean readOnly;
    private int slot;
    /** The slot of the declared keys, and the further slots that the script has used. */
    private int declared;
    private final BitSet undeclared = new BitSet();
    private int database;
    private boolean wrote;
    /** The cluster as the script sees it, once it has used a key. If the cluster goes down later, the script must not end between two writes. */
    private @Nullable ClusterView view;

    ScriptCalls(ScriptExecution execution) {
        this.execution = execution;
        this.services = execution.services();
        this.admission = new ScriptAdmission(execution);
        this.keyspace = services.keyspace();
    }

    /** What all dispatchers of the node share. */
    DispatchServices services() {
        return services;
    }

    /**
     * Begins a script for the client of a call.
     *
     * @param readOnlyCommand whether the command that runs the script allows no writes
     * @throws CommandException if the script may not run now
     */
    void begin(NodeCall call, ScriptFlags newFlags, boolean readOnlyCommand) {
        if (!call.caller().trusted()) {
            admission.requireScript(
                    newFlags, readOnlyCommand, keyspace.numbers().areDistributed(call.caller().database()),
                    call.caller().standaloneServer());
        }
        StripeLock only = keyspace.lock(keyspace.numbers().homeSlot(call.caller().database()));
        if (!keyspace.numbers().areDistributed(call.caller().database()) && !only.heldByCurrentThread()) {
            take(only);
        }
        if (services.monitors().any()) {
            // MONITOR shows the command that runs the script before the commands of the script.
            services.monitors().tell(
                    call.caller(), false, call.request(), new BitSet(0), services.clock().unixMicros());
        }
        script = call;
        caller = call.caller();
        flags = newFlags;
        readOnly = readOnlyCommand || newFlags.noWrites();
        declared = keyspace.numbers().areDistributed(caller.database()) ? declaredSlot(call.request()) : Router.NO_KEYS;
        slot = newFlags.anySlot() ? Router.NO_KEYS : declared;
        undeclared.clear();
        wrote = false;
        view = null;
        database = caller.database();
        script.effects().copying(true);
        execution.begin(caller, call.nowMs());
    }

    /** The slot of the keys that the client has declared. As in Redis, a script without {@code allow-cross-slot-keys} may use no other one. */
    private int declaredSlot(Request request) {
        int found = router.slotOf(request, services.table().find(request));
        return found < 0 ? Router.NO_KEYS : found;
    }

    private void take(StripeLock lock) {
        lock.lock();
        taken.push(lock);
    }

    /** Ends the script. Its changes are appended to the log before its locks are released. */
    void end() {
        try {
            script.endUnit();
            if (script.inTransaction()) {
                // EXEC appends the changes
                taken.forEach(caller.transaction()::keepLocked);
                taken.clear();
            } else {
                taken.forEach(execution::serveWaiting);
            }
        } finally {
            // SELECT in a script is valid only until the script ends.
            caller.database(database);
            script.effects().copying(false);
            while (!taken.isEmpty()) {
                taken.pop().unlock();
            }
        }
    }

    /** When the latest command has ended, in monotonic nanoseconds. */
    long lapNanos() {
        return execution.lapNanos();
    }

    /** Notes that the reply of the script is an error that is already counted. */
    void errorIsCounted() {
        execution.errorIsCounted();
    }

    /** Whether the script has called a command that writes. */
    boolean wrote() {
        return wrote;
    }

    /** Sets whether further changes of the script are replicated and written to the append-only file. */
    void replicate(boolean on) {
        execution.replicate(on);
    }

    /** The protocol of the replies that the script gets. */
    void resp3(boolean on) {
        execution.resp3(on);
    }

    /**
     * Runs a command and passes on its encoded reply.
     *
     * @throws CommandException if a script may not call it
     */
    void run(Request request, Consumer<ByteBuf> reply) {
        Command<NodeCall> command = services.table().find(request);
        try {
            requireAllowed(command, request);
            lockKeys(command, request);
        } catch (CommandException refusal) {
            execution.refused(command, refusal);
            throw refusal;
        }
        wrote |= command.is(CommandFlag.WRITE);
        execution.run(caller, command, request, reply);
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
        admission.requireCommand(command, flags, readOnly, wrote, caller.standaloneServer());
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
            if (command.is(CommandFlag.WHOLE_KEYSPACE) && (command.is(CommandFlag.WRITE) || looksForKeys(command))) {
                lockAll();
            }
            return;
        }
        if (found < 0) {
            throw SEVERAL_SLOTS;
        }
        if (slot != Router.NO_KEYS && slot != found && !flags.anySlot()) {
            throw caller.trusted() || services.view().isMine(found) ? SEVERAL_SLOTS : OTHER_NODE;
        }
        lock(found);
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
        return wrote || script.inTransaction() ? Errors.err(reason) : new CommandException("TRYAGAIN " + reason);
    }

    /** The view that decides on a slot whose lock is held. A further slot may have been handed over before the script had its lock. */
    private ClusterView viewFor(int found) {
        ClusterView latest = services.view();
        return view != null && (found == slot || hasAllKeys(view, found) && hasAllKeys(latest, found)) ? view : latest;
    }

    private static boolean hasAllKeys(ClusterView cluster, int ofSlot) {
        return cluster.isMine(ofSlot) && cluster.migratingTo(ofSlot) == null;
    }

    /**
     * Whether a command such as RANDOMKEY takes the locks of other keys, while this script already holds some. Another script may hold these
     * locks and wait for this one. Fast commands, such as DBSIZE, take no locks, but need them for linearizable reads.
     */
    private boolean looksForKeys(Command<NodeCall> command) {
        return command.is(CommandFlag.FAST) ? services.condition().linearizable() : !taken.isEmpty() || holdsKeys();
    }

    private void requireHere(Route route) {
        if (route instanceof Route.Interrupted) {
            throw notNow(Route.Interrupted.REASON);
        }
        if (!(route instanceof Route.Here)) {
            throw route == Route.Down.READ_ONLY ? DOWN_FOR_WRITES : route == Route.Down.CLUSTER ? DOWN : OTHER_NODE;
        }
    }

    private void lock(int ofSlot) {
        StripeLock lock = keyspace.lock(ofSlot);
        if (!lock.heldByCurrentThread()) {
            if (taken.isEmpty() && !holdsKeys()) {
                take(lock);
            } else {
                takeSoon(lock);
            }
        }
    }

    /**
     * Whether the command that runs the script already holds locks. Then another script may wait for them while this one waits
     * for a lock of the other.
     */
    private boolean holdsKeys() {
        Request request = script.request();
        return script.inTransaction() || router.slotOf(request, services.table().find(request)) != Router.NO_KEYS;
    }

    /**
     * Takes all locks for a command that uses all slots. If it changes them, no other change may come between the command and its entry in
     * the log.
     */
    private void lockAll() {
        for (int i = 0; i < keyspace.stripes(); i++) {
            if (!keyspace.stripe(i).heldByCurrentThread()) {
                takeSoon(keyspace.stripe(i));
            }
        }
    }

    private void takeSoon(StripeLock lock) {
        long begun = services.clock().nanos();
        while (!lock.tryLock()) {
            if (services.clock().nanos() - begun > LOCK_NANOS_MAX) {
                throw wrote || script.inTransaction() ? BUSY_AFTER_WRITES : BUSY_BEFORE_WRITES;
            }
            LockSupport.parkNanos(LOCK_TURN_NANOS);
        }
        taken.push(lock);
    }
}
