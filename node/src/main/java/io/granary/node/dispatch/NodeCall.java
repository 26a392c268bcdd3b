package io.granary.node.dispatch;

import io.granary.node.acl.AclLog.Context;
import io.granary.node.acl.Denial;
import io.granary.node.acl.Visibility;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.KeyTracking;
import io.granary.node.client.ReplyBatch;
import io.granary.node.client.ReplyMode;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.ReplicaExpiries;
import io.granary.node.process.SystemLimit;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.SlotStore;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A call as the server commands see it: the call on a slot, and the client that has made it. */
public class NodeCall extends SlotCall {

    private final @Nullable NestedExecution nested;
    private final DispatchServices services;
    private final Permissions permissions;
    private final @Nullable ReplyBatch answers;
    private final @Nullable BlockedOnKeys waits;
    private final UnitLog log;
    private final NodeCondition condition;
    private final ReplicaExpiries replicaExpiries;
    private final boolean ofScript;
    private final UnitMemory memory;
    private @Nullable ChangeGatherer gatherer;
    /** Set by {@link #begin}, before any command runs. */
    @SuppressWarnings("NullAway.Init")
    private Caller caller;
    private @Nullable KeyTracking tracking;
    private @Nullable LongConsumer waiting;
    private final FollowUps followUps;
    private @Nullable Runnable beforeReply;
    /** The time that TIME has returned in the running script; 0 if the script has not called TIME. */
    private long scriptMicros;
    /** Whether the command may change data. */
    private boolean writes;
    /** Whether the changes of a script's commands are replicated. */
    private boolean replicated = true;

    NodeCall(
            NestedExecution nested, DispatchServices services, Permissions permissions, ReplyBatch answers, BlockedOnKeys waits,
            ReplyWriter reply, RandomGenerator random) {
        this(nested, services, permissions, answers, waits, reply, services.callSettings(), random, new Effects(), null);
    }

    /** Creates the call for commands of woken clients, whose client is on another event loop. */
    NodeCall(DispatchServices services, Permissions permissions, ReplyWriter reply, RandomGenerator random) {
        this(null, services, permissions, null, null, reply, services.callSettings(), random, new Effects(), null);
    }

    /** Creates the call for the commands of scripts. Their changes belong to the unit of the command that runs the script. */
    NodeCall(ReplyWriter reply, NodeCall script) {
        this(script.nested, script.services, script.permissions, script.answers, null, reply, script.settings(), script.random(),
                script.effects(), script.memory);
    }

    private NodeCall(
            @Nullable NestedExecution nested, DispatchServices services, Permissions permissions, @Nullable ReplyBatch answers,
            @Nullable BlockedOnKeys waits, ReplyWriter reply, CallSettings settings, RandomGenerator random, Effects effects,
            @Nullable UnitMemory ofOuter) {
        super(services.keyspace(), reply, settings, random, effects);
        this.ofScript = ofOuter != null;
        this.memory = ofOuter == null ? new UnitMemory(this, services) : ofOuter;
        this.nested = nested;
        this.permissions = permissions;
        this.services = services;
        this.answers = answers;
        this.waits = waits;
        this.log = services.log();
        this.condition = services.condition();
        this.replicaExpiries = services.replicaExpiries();
        this.followUps = new FollowUps(this, this::inTransaction, services.sources());
    }

    /** Sets what may append the changes of short commands together. */
    void gatherIn(ChangeGatherer batch) {
        gatherer = batch;
    }

    /** Runs commands inside this call. The command of a woken client has no others inside. */
    public NestedExecution nested() {
        return Objects.requireNonNull(nested);
    }

    /** The keys that the clients of this node watch. */
    public Watches watches() {
        return services.watches();
    }

    @Override
    public long nanos() {
        return services.clock().nanos();
    }

    /** As {@link NodeCondition#paired}. */
    public boolean isPaired() {
        return condition.paired();
    }

    /** As {@link NodeCondition#otherSite}, but only for the client of a standalone server, which looks like a replica of that site. */
    public @Nullable String primarySite() {
        return caller().standalone() ? condition.otherSite() : null;
    }

    /** Whether the client may be a source of this slot that a replica has replaced. */
    public boolean isFenced() {
        return !caller().trusted() && caller() instanceof ClientSession client
                && condition.keyMoves().isFenced(store().slot(), client.id());
    }

    /** For whom the call runs. */
    public Caller caller() {
        return caller;
    }

    /**
     * The connection of the client who calls.
     *
     * @throws CommandException if the command comes from a file
     */
    public ClientSession session() {
        if (caller instanceof ClientSession session) {
            return session;
        }
        throw Errors.err("This command needs the connection of a client");
    }

    /** Begins a batch of the client's calls. */
    void begin(Caller newCaller, CallSettings current) {
        caller = newCaller;
        scriptMicros = 0;
        tracking = caller.tracking();
        if (!ofScript && !effects().isEmpty()) {
            effects().clear();
        }
        if (settings() != current) {
            settings(current);
        }
        noTouch(caller.noTouch());
    }

    /**
     * The time in microseconds. In a script it advances only while a script of this node is busy. So a wait for a time ends, as in Redis.
     */
    public long unixMicros() {
        if (!ofScript) {
            return services.clock().unixMicros();
        }
        if (scriptMicros == 0 || services.condition().scriptsBusy()) {
            scriptMicros = services.clock().unixMicros();
        }
        return scriptMicros;
    }

    /** Notes the keys that a command has read, if the client caches them. The locks of the keys are held. */
    public void noteReads(Command<?> command) {
        KeyTracking reader = reader(command);
        if (reader != null) {
            reader.read(command, this);
        }
    }

    /** The tracking of the client if it caches the keys that the command reads, else null. */
    public @Nullable KeyTracking reader(Command<?> command) {
        // the keys of a script are those that its commands have read
        return tracking != null && command.is(CommandFlag.READONLY) && command.group() != Group.SCRIPTING
                && tracking.keepsKeysOf(command) ? tracking : null;
    }

    /** Whether the client was blocked and waits for the result. */
    boolean isOfWokenClient() {
        return answers == null;
    }

    @Override
    public boolean isOfScript() {
        return ofScript;
    }

    /** Whether the call is part of an EXEC or a script. */
    public boolean inTransaction() {
        return ofScript || caller.transaction().running();
    }

    @Override
    public boolean await(KeyWait wait) {
        if (waits == null || inTransaction() || caller.trusted()) {
            return false;
        }
        waiting = waits.await(this, wait);
        return true;
    }

    @Override
    public void pause(Progress progress) {
        if (waits != null && !inTransaction() && !caller.trusted() && caller instanceof ClientSession session) {
            session.suspension().progress(progress);
            throw StepEndedException.INSTANCE;
        }
    }

    @Override
    public void beginAgain() {
        if (changes() == 0 && waits != null && !inTransaction() && !caller.trusted() && caller instanceof ClientSession) {
            throw StepEndedException.INSTANCE;
        }
    }

    @Override
    public @Nullable Progress progress() {
        Progress earlier = waits != null && !inTransaction() && caller instanceof ClientSession session
                ? session.suspension().takeProgress() : null;
        if (earlier != null && answers != null) {
            // the reply also acknowledges what the earlier steps have changed
            answers.logged(caller.profile().lastWriteOffset());
        }
        return earlier;
    }

    /** If the latest command has blocked the client: what is told how long the command has taken. Asked once. */
    @Nullable LongConsumer takeWaiting() {
        LongConsumer taken = waiting;
        waiting = null;
        return taken;
    }

    /**
     * Runs an action before the reply is sent, when the call has released its locks. So the action may write to the disk. If it throws a
     * {@link CommandException}, the client gets this error instead of the reply. A later action of the same unit replaces the earlier
     * one. Only for commands without keys.
     */
    public void beforeReply(Runnable action) {
        beforeReply = action;
    }

    /** The action of {@link #beforeReply}, or null. Asked once. */
    @Nullable Runnable takeBeforeReply() {
        Runnable taken = beforeReply;
        beforeReply = null;
        return taken;
    }

    @Override
    protected void noted(SlotStore keys, int keyArg) {
        // a longer name is not remembered: the change is made already, and must not be answered with an error
        if (condition.replica() && !caller.trusted() && request().length(keyArg) <= Request.COPY_BYTES_MAX) {
            replicaExpiries.changed(keys, request().toBytes(keyArg));
        }
        followUps.changed(caller, keys, keyArg);
    }

    @Override
    public void absent(int keyArg) {
        followUps.absent(caller, keyArg);
    }

    /** What follows from the changes of the latest command. */
    FollowUps followUps() {
        return followUps;
    }

    @Override
    public boolean isForCluster() {
        Command<NodeCall> command = services.table().find(request());
        ClusterIndexes all = command == null ? null : services.clusterIndexes(caller, command, request());
        if (all == null) {
            return false;
        }
        if (isOfScript() && all.answerScript(reply(), command, request(), this)) {
            return true;
        }
        if (inTransaction()) {
            throw new CommandException("Cannot perform " + command.name() + ": Cannot block");
        }
        all.answer(session(), command, request(), this);
        return true;
    }

    /** Refuses a request that also uses its keys in another database, unless the user may run it there. */
    public void requireRightsIn(int database) {
        if (!permissions.allowIn(database, caller, request())) {
            throw new CommandException("NOPERM No permissions to access database " + keyspace().numbers().forClients(database));
        }
    }

    @Override
    public boolean mayReadAllKeys() {
        return mayReadAllKeysIn(caller.database());
    }

    /** As {@link #mayReadAllKeys}, in a database that need not be the selected one. */
    public boolean mayReadAllKeysIn(int database) {
        return permissions.allowWithAllKeysIn(database, caller, request());
    }

    @Override
    public NameFilter readableKeys() {
        return permissions.names(caller, request(), Visibility::readableKeys);
    }

    /** As {@link #readableKeys}, in a database that need not be the selected one. */
    public NameFilter readableKeysIn(int database) {
        return permissions.namesIn(keyspace().numbers().forClients(database), caller, request(), Visibility::readableKeys);
    }

    @Override
    public NameFilter queryableKeys() {
        return permissions.names(caller, request(), Visibility::queryableKeys);
    }

    @Override
    public NameFilter writableKeys() {
        return permissions.names(caller, request(), Visibility::writableKeys);
    }

    @Override
    public NameFilter countedKeys() {
        return permissions.names(caller, request(), Visibility::countedKeys);
    }

    /** As {@link #countedKeys}, in the database that clients select with this number. */
    public NameFilter countedKeysIn(int number) {
        return permissions.namesIn(number, caller, request(), Visibility::countedKeys);
    }

    @Override
    public NameFilter usableChannels() {
        return permissions.names(caller, request(), Visibility::usableChannels);
    }

    @Override
    public boolean mayChangeShared() {
        return permissions.allowShared(caller, request());
    }

    @Override
    public CommandException denied(String name, String kind) {
        permissions.log(caller, Denial.Reason.KEY, context(), name);
        return super.denied(name, kind);
    }

    /** Records in ACL LOG that the caller may not use the command in this way, and returns the error to throw. */
    public CommandException deniedCommand(String reason) {
        permissions.log(caller, Denial.Reason.COMMAND, context(), services.table().find(request()).fullName());
        return new CommandException("NOPERM " + reason);
    }

    private Context context() {
        return ofScript ? Context.LUA : inTransaction() ? Context.MULTI : Context.TOPLEVEL;
    }

    @Override
    protected boolean removesExpired() {
        return (writes ? condition.writesRemoveExpired() : condition.removesExpired()) && !keyspace().isCopy(database());
    }

    @Override
    protected boolean replacesExpired() {
        return !condition.replica();
    }

    @Override
    public boolean recording() {
        return log.active() && replicated;
    }

    /** A script may do anything with a popped element, and its transaction may run on another thread. */
    @Override
    protected boolean recordsPops() {
        return recording() && !ofScript && !caller.trusted() && !condition.replica()
                && caller instanceof ClientSession session && session.replyMode() == ReplyMode.ON
                && !(caller.transaction().running() && (caller.transaction().queue().flags() & CommandFlag.RUNS_SCRIPT.bit()) != 0);
    }

    /** If only Redis, Valkey or other tools read the log, they get only the pop. */
    @Override
    protected boolean logsDeliveries() {
        return log.hasReader(FeatureLevel.V0_7_0);
    }

    @Override
    protected void delivers(Delivery record) {
        session().deliveries().add(record);
    }

    @Override
    public void require(FeatureLevel level) {
        log.require(level, caller.trusted());
    }

    /**
     * Only a replica has no choice, because it passes on the bytes of its primary. A primary also records moved and followed changes anew.
     */
    @Override
    protected void prefer(FeatureLevel level) {
        log.require(level, caller.trusted() && !recording());
    }

    @Override
    public void requireMemory(long bytes) {
        memory.require(bytes);
    }

    /**
     * Refuses a value that would cause evictions, if the client has sent CLIENT NO-KEY-EVICTION.
     *
     * @param bytes by how much the data are about to grow
     * @param builtBytes the part of the value that has been built, and does not count for the memory group of the key yet
     */
    public void requireHeadroom(int keyArg, long bytes, long builtBytes) {
        if (caller instanceof ClientSession client && client.noKeyEviction() && !memory.wrote()) {
            int group = keyspace().groups().of(database(), request().bytes(), request().offset(keyArg), request().length(keyArg));
            CommandException full = services.memory().refusalWithoutEviction(group == 0 ? 0 : 1L << group, bytes, builtBytes);
            if (full != null) {
                throw full;
            }
        }
    }

    public SystemLimit systemLimit() {
        return new SystemLimit(condition.budget());
    }

    @Override
    public void preventRepetition() {
        memory.preventRepetition();
    }

    @Override
    public boolean mayGrow(long takenBytes, long nextBytes) {
        return memory.mayGrow(takenBytes, nextBytes);
    }

    /** What keeps the unit of this call within the memory limit. */
    public UnitMemory memory() {
        return memory;
    }

    @Override
    public void requireDatabase(int changed) {
        if (keyspace().numbers().areDistributed(changed) && changed != 0) {
            log.requireDatabase(keyspace().numbers().forClients(changed), caller.trusted());
        }
    }

    /** Sets whether the next command may change data. */
    void writes(boolean on) {
        writes = on;
    }

    /** Sets whether further changes are replicated: {@code redis.set_repl}. */
    void replicated(boolean on) {
        replicated = on;
    }

    /** Appends the changes since the last unit to the log, while their locks are held. An EXEC is one unit. */
    @Override
    public void endUnit() {
        if (!effects().isEmpty() && !inTransaction()) {
            endUnitNow();
        }
    }

    @Override
    public void endUnitNow() {
        if (!effects().isEmpty()) {
            if (gatherer == null || !gatherer.gather(effects())) {
                long offset = log.append(effects());
                caller.profile().lastWriteOffset(offset);
                if (answers != null) {
                    answers.logged(offset);
                }
            }
            effects().clear();
        }
    }
}
