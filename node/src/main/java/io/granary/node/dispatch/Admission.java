package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.ClientRules;
import io.granary.node.condition.NodeCondition;
import io.granary.node.routing.KeyCensus;
import io.granary.node.routing.Route;
import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.node.transaction.Transaction;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The checks between a request and its command, one method for each. They run in the order of Redis's processCommand, because a
 * client sees the first reason for which its request is refused. Nearly all requests need only {@link #isClear}.
 */
final class Admission {

    private static final Set<String> CHOOSING_PRIMARY = Set.of("replicaof", "slaveof", "cluster|replicate");

    /** The commands that change the role of a node, or end or pause it. */
    private static final Set<String> FOR_NODE = Set.of(
            "shutdown", "replicaof", "slaveof", "failover", "psync", "client|pause", "client|unpause");

    /**
     * The commands that a RESP2 client may call while it is subscribed. In RESP2 a message looks like a reply, so other
     * commands are refused.
     */
    private static final Set<String> FOR_SUBSCRIBERS = Set.of(
            "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "PING", "QUIT", "RESET");

    /** The commands that run at once inside a transaction. All others are queued. */
    private static final Set<String> RUN_INSIDE_MULTI = Set.of("EXEC", "DISCARD", "MULTI", "WATCH", "QUIT", "RESET");

    /** The flags of a command that writes to the whole keyspace. Such a command has both. */
    static final long WHOLE_WRITE = CommandFlag.WRITE.bit() | CommandFlag.WHOLE_KEYSPACE.bit();

    /** Commands that a pause of writes holds back have one of these. */
    static final long WRITES = CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit();

    private static final long FOR_DATA = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit();

    /** The error for a replica that reads or writes data. A replica gets no reply, and no other node would learn of its change. */
    private static final CommandException REPLICA = Errors.err("Replica can't interact with the keyspace");

    /** After this time, a write tries again to remove keys of busy slots. */
    private static final long STALL_NANOS = 5_000_000;
    /** After this time, a write at the standalone port checks again whether the write quorum is back. */
    private static final long QUORUM_POLL_NANOS = 50_000_000;

    private final DispatchServices services;
    private final NodeCondition condition;
    private final Permissions permissions;
    private final LoopMemory memory;
    private @Nullable CommandException outOfMemory;

    Admission(DispatchServices services, RandomGenerator random) {
        this.services = services;
        this.condition = services.condition();
        this.memory = new LoopMemory(services, random);
        this.permissions = services.newPermissions();
    }

    /** What the users of this loop's clients may do. */
    Permissions permissions() {
        return permissions;
    }

    LoopMemory memory() {
        return memory;
    }

    /** The decision on a request. */
    sealed interface Verdict {

        /** It runs now. */
        record Run() implements Verdict {
            static final Run NOW = new Run();
        }

        /** It waits for EXEC. */
        record Queue() implements Verdict {
            static final Queue FOR_EXEC = new Queue();
        }

        /** The client is suspended. Its request is decoded again when the client resumes. */
        record Wait() implements Verdict {
            static final Wait FOR_RESUME = new Wait();
        }

        /** The request gets an error, which may be a redirect to another node. */
        record Refuse(CommandException reason, boolean redirected) implements Verdict {}
    }

    /**
     * The error for commands that may add data, if no memory was left when the latest command was admitted; otherwise null. A script
     * uses this answer until it ends.
     */
    @Nullable CommandException outOfMemory() {
        return outOfMemory;
    }

    /** The number of the server whose keys a command changes, as {@link NodeCondition#refusalOfWrites} gets it. Functions are no keys. */
    static int serverOf(Caller caller, Command<?> command) {
        return command.group() == Group.SCRIPTING ? NodeCondition.NO_KEYS : caller.standaloneServer();
    }

    /** Whether the command runs at once, even inside a transaction. */
    static boolean runsInsideMulti(Command<?> command) {
        return (command.flagBits() & FOR_DATA) == 0 && RUN_INSIDE_MULTI.contains(command.name());
    }

    static boolean isExec(@Nullable Command<?> command) {
        return command != null && command.group() == Group.TRANSACTIONS && command.name().equals("EXEC");
    }

    /**
     * Whether nothing is in the way of a unit of an unrestricted client. {@link Execution} still checks the slot and the role. This method
     * takes no lock, so the event loop may keep the locks of earlier commands.
     *
     * @param leased whether the lease held when the requests arrived
     */
    boolean isClear(ClientSession session, Unit unit, boolean leased) {
        if (!condition.quiet() || unit.isUnknown()) {
            return false;
        }
        Command<NodeCall> command = unit.command();
        long flags = unit.flags();
        return command.accepts(unit.request().count()) && command.hasBody() && (flags & session.guarded()) == 0
                && (leased || !awaitsLease(flags)) && !permissions.deny(session, command, unit.request())
                && ((flags & WrittenGroups.MAY_ADD) == 0 || hasRoom(session, unit));
    }

    /** The first test is the only one for a read that is not linearizable. */
    private boolean awaitsLease(long flags) {
        return (flags & condition.barredFlags()) != 0 && (needsLease(flags, condition.replica()) || readsWithLease(flags));
    }

    private boolean hasRoom(ClientSession session, Unit unit) {
        outOfMemory = null;
        return memory.hasRoom(session, unit);
    }

    /** As {@link #isClear}, for any client. It also checks the slot and the role, because a transaction is refused before it runs. */
    boolean isClearForAny(ClientSession session, Unit unit, boolean leased) {
        return session.unrestricted() && isClear(session, unit, leased) && !unit.has(CommandFlag.NO_MULTI)
                && !(condition.bars() && unit.has(CommandFlag.WRITE))
                && (!services.keyspace().clustered() || isClearlyHere(session, unit, services.view()));
    }

    /** Whether this node serves the slot of a unit without further checks, as its owner or as a replica that is read. */
    static boolean isClearlyHere(ClientSession session, Unit unit, ClusterView view) {
        return Router.runsHere(view, unit.slot())
                || session.readOnly() && !unit.has(CommandFlag.WRITE) && Router.readsHere(view, unit.slot());
    }

    /** The decision on a request that nothing restricts. */
    static Verdict accept(ClientSession session, Command<?> command) {
        return session.transaction().open() && !runsInsideMulti(command) ? Verdict.Queue.FOR_EXEC : Verdict.Run.NOW;
    }

    /** Makes all checks. No lock is held. */
    Verdict decide(ClientSession session, Unit unit) {
        if (condition.halted()) {
            session.suspension().suspend();
            return Verdict.Wait.FOR_RESUME;
        }
        CommandException reason = misshapen(unit);
        Command<NodeCall> command = unit.command();
        if (reason == null) {
            reason = disabled(session, command);
        }
        if (reason == null) {
            reason = unauthenticated(session, command);
        }
        if (reason == null) {
            reason = notInTransaction(session, command);
        }
        if (reason == null) {
            reason = permissions.refusal(session, command, unit.request());
        }
        if (reason == null) {
            reason = reserved(session, command);
        }
        if (reason != null) {
            return new Verdict.Refuse(reason, false);
        }
        if (command.name().equals("PROBLEMS") && !session.transaction().open() && (!session.subscribed() || session.resp3())) {
            // it explains pauses, evictions and all that follows here, so it waits for none of them
            return Verdict.Run.NOW;
        }
        CommandException busy = command.is(CommandFlag.ALLOW_BUSY) ? null : services.busyScripts().refusal(
                session.standalone() ? services.keyspace().numbers().homeSlot(session.database()) : unit.slot());
        if (busy != null) {
            return new Verdict.Refuse(busy, false);
        }
        CommandException redirect = servedElsewhere(session, unit);
        if (redirect != null && (awaitsPrimary(session) || awaitsPromotion(session, unit))) {
            return Verdict.Wait.FOR_RESUME;
        }
        // a promotion may have ended after the first look at the view, and the former primary redirects clients here
        redirect = redirect == null ? null : servedElsewhere(session, unit);
        if (redirect != null) {
            return new Verdict.Refuse(redirect, true);
        }
        boolean needsRoom = (unit.flags() & WrittenGroups.MAY_ADD) != 0 && !waitsForMemory(unit);
        outOfMemory = needsRoom ? memory.refusal(session, unit) : null;
        if (needsRoom && memory.isStalled()) {
            suspend(session, STALL_NANOS);
            return Verdict.Wait.FOR_RESUME;
        }
        if (outOfMemory != null && unit.has(CommandFlag.DENYOOM)) {
            services.memory().groups().countRefused(outOfMemory);
            return new Verdict.Refuse(outOfMemory, false);
        }
        long flags = unit.flags();
        boolean lackedQuorum = services.gate().lacksReplicas();
        CommandException unready = unready(session, unit);
        if (session.standalone() && (lackedQuorum || services.gate().lacksReplicas()) && needsLease(flags, condition.replica())) {
            // An error would end a worker of Celery. The quorum may come or go between the checks, so the gate is asked twice.
            suspend(session, QUORUM_POLL_NANOS);
            return Verdict.Wait.FOR_RESUME;
        }
        if (unready != null) {
            return new Verdict.Refuse(unready, false);
        }
        if (session.follower() != null && (flags & (FOR_DATA | WRITES)) != 0) {
            return new Verdict.Refuse(REPLICA, false);
        }
        // an operator has to log in before PROBLEMS can tell of the pause
        if (!command.name().equals("AUTH") && condition.delays().suspends(session, (flags & WRITES) != 0)) {
            return Verdict.Wait.FOR_RESUME;
        }
        boolean writes = needsLease(flags, condition.replica());
        if ((writes || readsWithLease(flags)) && !services.lease().holds(services.clock().nanos())) {
            if (services.lease().abandoned()) {
                if (!needsNoLease(command.flagBits())) {
                    return new Verdict.Refuse(WriteLease.REFUSAL, true);
                }
            } else if (writes ? services.lease().suspends(session) : services.lease().suspendsRead(session)) {
                return Verdict.Wait.FOR_RESUME;
            }
        }
        ClientRules rules = condition.rules();
        Verdict ofTest = rules == null ? null : follow(rules.decide(command.fullName(), session), session);
        if (ofTest != null) {
            return ofTest;
        }
        return awaitsTurn(session) ? Verdict.Wait.FOR_RESUME : accept(session, command);
    }

    /** Whether the memory is checked after a wait. Nothing may be evicted during a pause, and no key of a slot that is arriving. */
    private boolean waitsForMemory(Unit unit) {
        return condition.bars() && (condition.paused() || unit.slot() >= 0 && condition.holds(unit.slot()));
    }

    /** Suspends the client until its user may send another request: {@code user-limit}. Returns false if it may do so now. */
    private boolean awaitsTurn(ClientSession session) {
        long leftNanos = session.awaitsTurnNanos(services.clock().nanos());
        if (leftNanos <= 0) {
            return false;
        }
        suspend(session, leftNanos);
        return true;
    }

    private static void suspend(ClientSession session, long nanos) {
        session.suspension().suspend();
        session.channel().eventLoop().schedule(() -> session.suspension().wake(), nanos, TimeUnit.NANOSECONDS);
    }

    /** Carries out what the rules of a test say about a command. Returns null if the command runs. */
    private static @Nullable Verdict follow(ClientRules.@Nullable Decision decision, ClientSession session) {
        switch (decision) {
            case null -> {
                return null;
            }
            case ClientRules.Decision.Refuse(String error) -> {
                return new Verdict.Refuse(new CommandException(error), false);
            }
            case ClientRules.Decision.Delay(long ms) -> {
                session.suspension().suspend();
                session.channel().eventLoop().schedule(() -> session.suspension().wake(), ms, TimeUnit.MILLISECONDS);
                return Verdict.Wait.FOR_RESUME;
            }
            case ClientRules.Decision.Drop _ -> {
                session.close();
                return Verdict.Wait.FOR_RESUME;
            }
        }
    }

    /**
     * Whether a write runs without the lease. Commands that remove all data do, because operators use them to take a cluster apart.
     * Redis asks for no majority either if a command names no key.
     */
    static boolean needsNoLease(long flagBits) {
        return (flagBits & WHOLE_WRITE) == WHOLE_WRITE;
    }

    /**
     * Whether the reply to a command with these flags waits for the lease: all writes, but no messages, which change no data. A script may
     * write, but not on a replica.
     */
    static boolean needsLease(long flags, boolean replica) {
        return (flags & CommandFlag.WRITE.bit()) != 0
                || !replica && (flags & (CommandFlag.MAY_REPLICATE.bit() | CommandFlag.PUBSUB.bit())) == CommandFlag.MAY_REPLICATE.bit();
    }

    /**
     * Whether a command with these flags is a linearizable read at a primary. It waits for the lease before it runs, as a write does. So it
     * can still be redirected if this node hands over meanwhile.
     */
    private boolean readsWithLease(long flags) {
        return (flags & CommandFlag.READONLY.bit()) != 0 && condition.linearizable() && services.lease().leads();
    }

    /** Refuses unknown commands and wrong numbers of arguments. */
    private @Nullable CommandException misshapen(Unit unit) {
        Request request = unit.request();
        if (unit.isUnknown()) {
            Command<NodeCall> container = services.table().find(request.toText(0));
            boolean sub = container != null && !container.subcommands().isEmpty() && request.count() > 1;
            return sub ? Errors.unknownSubcommand(request) : Errors.unknownCommand(request);
        }
        Command<NodeCall> command = unit.command();
        return command.accepts(request.count()) && command.hasBody() ? null : command.wrongCount(request.count());
    }

    /** Refuses DEBUG unless {@code enable-debug-command} allows it. */
    private @Nullable CommandException disabled(ClientSession session, Command<NodeCall> command) {
        return !command.is(CommandFlag.PROTECTED) || services.allowsDebug(session.profile().isLocal()) ? null
                : Errors.err("DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can run it"
                        + " from a local connection, otherwise you need to set this option in the configuration file, and then"
                        + " restart the server.");
    }

    /** Refuses to the clients of a standalone server what would affect the whole node, and at a replica what only the owner can do. */
    private static @Nullable CommandException reserved(ClientSession session, Command<NodeCall> command) {
        return !session.standalone() || !FOR_NODE.contains(command.fullName()) ? session.refusalAtReplica(command)
                : Errors.err(command.fullName().toUpperCase(Locale.ROOT).replace('|', ' ')
                        + " would affect the whole node, so it is only allowed at the port of the cluster");
    }

    private @Nullable CommandException unauthenticated(ClientSession session, Command<NodeCall> command) {
        if (!session.authenticated() && session.registry().users().openToAll()) {
            // The password was removed while the client was connected.
            session.authenticated(true);
        }
        return session.authenticated() || command.is(CommandFlag.NO_AUTH) ? null : Errors.NO_AUTH;
    }

    private @Nullable CommandException notInTransaction(ClientSession session, Command<NodeCall> command) {
        boolean forbidden = session.transaction().open() && command.is(CommandFlag.NO_MULTI);
        return forbidden ? Errors.err("Command not allowed inside a transaction") : null;
    }

    /** In a cluster: refuses requests whose keys belong to another node, to no node, or to several slots. */
    private @Nullable CommandException servedElsewhere(ClientSession session, Unit unit) {
        if (!services.keyspace().clustered()) {
            return session.redirects() ? atPrimary(session, unit) : null;
        }
        ClusterView view = services.view();
        return Router.runsHere(view, unit.slot()) ? null : elsewhere(session, unit, view);
    }

    /** Names the primary if this replica should not run a request on data. Only for clients that follow the redirect. */
    private @Nullable CommandException atPrimary(ClientSession session, Unit unit) {
        boolean reads = unit.has(CommandFlag.READONLY) && !session.readOnly();
        return condition.replica() && (reads || unit.has(CommandFlag.WRITE))
                ? new CommandException("REDIRECT " + services.primary()) : null;
    }

    /**
     * Suspends a client until FAILOVER has ended. Without cluster mode, both nodes are replicas for a moment, and would redirect the client
     * to each other.
     */
    private boolean awaitsPrimary(ClientSession session) {
        return !services.keyspace().clustered() && condition.delays().paused(PausePurpose.FAILOVER)
                && condition.delays().suspends(session, true);
    }

    /**
     * Suspends a client until this node serves the slots of its former primary, which already redirects clients here. Otherwise both nodes
     * would redirect the client to each other, and some clients give up after five redirects.
     */
    private boolean awaitsPromotion(ClientSession session, Unit unit) {
        if (!condition.delays().promoting() || unit.slot() < 0 || session.standalone()) {
            return false;
        }
        ClusterView view = services.view();
        NodeView owner = view.owner(unit.slot());
        return owner != null && owner.id().equals(view.myself().primary()) && condition.delays().suspendsForPromotion(session);
    }

    /** Returns the redirect, or null if this node serves the slot after all. */
    @Nullable CommandException elsewhere(ClientSession session, Unit unit, ClusterView view) {
        if (session.atStandaloneReplica()) {
            // as a replica of Redis, it also answers while no primary does
            return view.isOfMyShard(unit.slot()) ? null : WriteLease.REFUSAL;
        }
        if (session.standalone()) {
            // A tool that moves the slot key by key does not see the keys of this server. A write would be lost with the slot.
            boolean here = view.ok() && view.isMine(unit.slot()) && view.migratingTo(unit.slot()) == null;
            return here ? null : WriteLease.REFUSAL;
        }
        Command<NodeCall> command = unit.command();
        if (isExec(command) && !session.transaction().open()) {
            // it only gets an error
            return null;
        }
        if (services.clusterIndexes(session, command, unit.request()) != null) {
            // every node answers, and the slot of the name means nothing
            return null;
        }
        boolean write = unit.has(CommandFlag.WRITE);
        // A shard channel has no data that could be on another node, and replicas serve shard channels, too.
        boolean channel = unit.has(CommandFlag.PUBSUB) && (unit.flags() & FOR_DATA) == 0;
        boolean asking = session.asking() || command.is(CommandFlag.ASKING);
        boolean local = command.name().equals("MIGRATE") || command.name().equals("CLUSTERSCAN");
        boolean whenDown = channel ? services.shardChannelsWhenDown() : services.readsWhenDown();
        Router.Terms terms = new Router.Terms(write, asking, channel || session.readOnly(), whenDown, local);
        Route route = route(view, unit.slot(), terms, census -> {
            if (!channel) {
                new HeldKeys(services, session, unit.slot(), census).count(unit);
            }
        });
        // Keys of this write have just moved to another node. The write waits until the hold on the slot ends.
        boolean held = write && (route instanceof Route.Ask || route instanceof Route.TryAgain)
                && condition.holds(unit.slot());
        if (route instanceof Route.Ask && !held) {
            // the redirect says that the keys are missing here
            services.reads().shows(session, write, session.answers().term(), services.reads().endOf(unit.slot()));
        }
        return held || route instanceof Route.Here ? null
                : new CommandException(route.error(services.endpoints().of(session.profile().host(), session.profile().secured())));
    }

    /** Which node runs a command of a script. The lock of its slot is held. */
    Route routeInScript(ClientSession session, Command<NodeCall> command, Request request, ClusterView view, int slot) {
        if (services.clusterIndexes(session, command, request) != null) {
            // the command itself refuses to wait for other nodes
            return new Route.Here(slot);
        }
        Router.Terms terms = new Router.Terms(
                command.is(CommandFlag.WRITE), session.asking(), session.readOnly(), services.readsWhenDown(), false);
        return route(view, slot, terms, census -> new HeldKeys(services, session, slot, census).count(command, request));
    }

    private Route route(ClusterView view, int slot, Router.Terms terms, Consumer<KeyCensus> keys) {
        Route route = Router.route(view, slot, terms, keys);
        boolean changesLeftKeys = route instanceof Route.Here && terms.write() && !terms.local() && view.migratingTo(slot) != null;
        return changesLeftKeys && condition.freezesKeys(slot) ? new Route.Interrupted() : route;
    }

    /**
     * Refuses commands that the state of this node does not allow: failed saves, too few replicas, a read-only replica, stale
     * data, or loading.
     */
    private @Nullable CommandException unready(ClientSession session, Unit unit) {
        Command<NodeCall> command = unit.command();
        boolean write = unit.has(CommandFlag.WRITE);
        boolean forData = (unit.flags() & FOR_DATA) != 0;
        // PING gets this error, too, so that monitoring programs notice it.
        CommandException closed = write ? condition.refusalOfWrites(serverOf(session, command))
                : command.name().equals("PING") ? condition.refusalByDisk() : null;
        if (closed != null) {
            return closed;
        }
        if (session.subscribed() && !session.resp3() && !FOR_SUBSCRIBERS.contains(command.name())) {
            return Errors.err("Can't execute '" + command.fullName() + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT"
                    + " / RESET are allowed in this context");
        }
        if (condition.stale() && (forData || !unit.allHave(CommandFlag.STALE))) {
            return Errors.MASTER_DOWN;
        }
        boolean waits = condition.loading() ? forData || !unit.allHave(CommandFlag.LOADING)
                : condition.loadingBeside() && unit.has(CommandFlag.NO_ASYNC_LOADING) && !choosesPrimary(command)
                        || condition.arriving() && !unit.allHave(CommandFlag.LOADING) && !formsCluster(command);
        return waits ? Errors.LOADING : null;
    }

    /**
     * Commands that choose another primary run while new data is loaded beside the old data. Redis lets them wait for the end
     * of loading, but it starts to load only when all data has arrived. Granary loads the data while it arrives, and an
     * operator must be able to cancel that while the old data is still there.
     */
    private static boolean choosesPrimary(Command<NodeCall> command) {
        return CHOOSING_PRIMARY.contains(command.fullName());
    }

    /** Whether a command is one of those with which operators and tools go on to form the cluster after CLUSTER MEET. */
    private static boolean formsCluster(Command<NodeCall> command) {
        return command.fullName().startsWith("cluster|");
    }

    /** Queues the command of a unit for EXEC. Returns false if the transaction would become too long. */
    boolean queue(Caller caller, Unit unit, ReplyWriter reply) {
        Transaction transaction = caller.transaction();
        unit.skip();
        if (transaction.broken() || transaction.spoiled()) {
            // This transaction will never run. As in Redis, further commands are not stored, so that a failed transaction
            // cannot grow.
            reply.queued();
            return true;
        }
        CommandQueue queue = transaction.queue();
        int database = QueuedSelect.after(unit.command(), unit.request(), QueuedSelect.next(caller), services.keyspace().numbers());
        long most = caller.trusted() ? Long.MAX_VALUE : services.queryBytesMax();
        // the slot of a name means nothing if the index has keys of all slots
        int slot = services.clusterIndexes(caller, unit.command(), unit.request()) == null ? unit.slot() : Router.NO_KEYS;
        if (!queue.add(unit.command(), unit.request(), Router.join(queue.slot(), slot), caller.allocator(), most)) {
            return false;
        }
        transaction.database(database);
        caller.profile().queued(queue.size());
        reply.queued();
        return true;
    }
}
