package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.ClientRules;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.condition.Restriction.Action;
import io.granary.node.condition.Restrictions;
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
 * Decides whether a request runs, waits or is refused, by the {@link Restriction} table. Nearly all requests need only {@link #isClear}.
 */
final class Admission {

    /** The commands that change the role of a node, or end or pause it. */
    private static final Set<String> FOR_NODE = Set.of(
            "shutdown", "replicaof", "slaveof", "failover", "psync", "client|pause", "client|unpause");

    /**
     * The commands that a RESP2 client may call while it is subscribed. In RESP2 a message looks like a reply, so other
     * commands are refused.
     */
    private static final Set<String> FOR_SUBSCRIBERS = Set.of(
            "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "PING", "QUIT", "RESET");

    /** The pause between two eviction steps of a write that waits for memory. */
    private static final long EVICTION_PAUSE_NANOS = 5_000_000;

    private final DispatchServices services;
    private final NodeCondition condition;
    private final Restrictions restrictions;
    private final Permissions permissions;
    private final LoopMemory memory;
    private @Nullable CommandException outOfMemory;

    Admission(DispatchServices services, RandomGenerator random) {
        this.services = services;
        this.condition = services.condition();
        this.restrictions = condition.restrictions();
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

    /**
     * Whether nothing is in the way of a unit of an unrestricted client. {@link Execution} still checks the slot and the role. This method
     * takes no lock, so the event loop may keep the locks of earlier commands.
     *
     * @param leased whether the lease held when the requests arrived
     */
    boolean isClear(ClientSession session, Unit unit, boolean leased) {
        if (!restrictions.state().allowsFastPath() || unit.isUnknown()) {
            return false;
        }
        Command<NodeCall> command = unit.command();
        long flags = unit.flags();
        return command.accepts(unit.request().count()) && command.hasBody() && (flags & session.guarded()) == 0
                && (leased || !awaitsLease(flags)) && !permissions.deny(session, command, unit.request())
                && ((flags & WrittenGroups.MAY_ADD) == 0 || hasFreeMemory(session, unit));
    }

    /** The first test is the only one for a read that is not linearizable. */
    private boolean awaitsLease(long flags) {
        return (flags & condition.restrictedFlags()) != 0
                && (CommandTraits.needsLease(flags, condition.replica()) || readsWithLease(flags));
    }

    private boolean hasFreeMemory(ClientSession session, Unit unit) {
        outOfMemory = null;
        return memory.hasFreeMemory(session, unit);
    }

    /** As {@link #isClear}, for any client. It also checks the slot and the role, because a transaction is refused before it runs. */
    boolean isClearForAny(ClientSession session, Unit unit, boolean leased) {
        return session.unrestricted() && isClear(session, unit, leased) && !unit.has(CommandFlag.NO_MULTI)
                && !(restrictions.state().appliesUnderLock() && unit.has(CommandFlag.WRITE))
                && (!services.keyspace().clustered() || isClearlyHere(session, unit, services.view()));
    }

    /** Whether this node serves the slot of a unit without further checks, as its owner or as a replica that is read. */
    static boolean isClearlyHere(ClientSession session, Unit unit, ClusterView view) {
        return Router.runsHere(view, unit.slot())
                || session.readOnly() && !unit.has(CommandFlag.WRITE) && Router.readsHere(view, unit.slot());
    }

    /** The decision on a request that nothing restricts. */
    static Verdict accept(ClientSession session, Command<?> command) {
        return session.transaction().open() && !CommandTraits.runsInsideMulti(command) ? Verdict.Queue.FOR_EXEC : Verdict.Run.NOW;
    }

    /**
     * Checks all rows of the table. No lock is held. Rows that give way to each other, such as EMPTIED and LOADING, are decided by the same
     * state. A row with a check or a wait may see later events, such as a new view, so the next rows get a new state.
     */
    Verdict decide(ClientSession session, Unit unit) {
        Restrictions.State state = restrictions.state();
        for (Restriction row : Restriction.TABLE) {
            if (!state.isActive(row) || !row.scope().includes(session, unit.command(), unit.flags(), unit.commonFlags())) {
                continue;
            }
            Action action = row.action(session.standalone());
            Verdict verdict = switch (action) {
                case REFUSE, MOVE -> refuse(condition.refusal(state, row, serverOf(session, unit.command())), false);
                case WAIT, YIELD -> await(row, session);
                case CHECK -> check(row, session, unit);
            };
            if (verdict != null && !(row == Restriction.NO_QUORUM && isFlushWithoutLease(session, unit))) {
                return verdict;
            }
            if (action != Action.REFUSE && action != Action.MOVE) {
                state = restrictions.state();
            }
        }
        return accept(session, unit.command());
    }

    /** Returns null if the row lets the request pass. So do the methods for the rows. */
    private @Nullable Verdict check(Restriction row, ClientSession session, Unit unit) {
        return switch (row) {
            case INVALID_REQUEST -> validate(session, unit);
            case BUSY_SCRIPT -> refuse(busy(session, unit), false);
            // Both nodes would redirect the client to each other, and some clients give up after five redirects.
            case PROMOTION -> isOfMyPrimary(session, unit) && elsewhere(session, unit, services.view()) != null
                    ? await(row, session) : null;
            case FAILOVER -> !services.keyspace().clustered() && atPrimary(session, unit) != null ? await(row, session) : null;
            case ROUTING -> services.keyspace().clustered() ? checkRoute(session, unit) : refuse(atPrimary(session, unit), true);
            case MEMORY -> checkMemory(session, unit);
            case SUBSCRIBED -> refuse(notForSubscriber(session, unit.command()), false);
            case NO_LEASE -> checkLease(session, unit);
            case TEST_RULES -> checkRules(session, unit.command());
            case RATE_LIMIT -> delay(session, session.awaitsTurnNanos(services.clock().nanos()));
            case HELD_SLOTS -> null;
            default -> throw new IllegalStateException("no check for " + row);
        };
    }

    private static @Nullable Verdict refuse(@Nullable CommandException reason, boolean redirected) {
        return reason == null ? null : new Verdict.Refuse(reason, redirected);
    }

    private @Nullable Verdict await(Restriction row, ClientSession session) {
        return restrictions.suspend(session, row) ? Verdict.Wait.FOR_RESUME : null;
    }

    private static @Nullable Verdict delay(ClientSession session, long nanos) {
        if (nanos <= 0) {
            return null;
        }
        session.suspension().suspend();
        session.channel().eventLoop().schedule(() -> session.suspension().wake(), nanos, TimeUnit.NANOSECONDS);
        return Verdict.Wait.FOR_RESUME;
    }

    private @Nullable Verdict validate(ClientSession session, Unit unit) {
        Command<NodeCall> command = unit.command();
        CommandException reason = malformed(unit);
        reason = reason != null ? reason : disabled(session, command);
        reason = reason != null ? reason : unauthenticated(session, command);
        reason = reason != null ? reason : notInTransaction(session, command);
        reason = reason != null ? reason : permissions.refusal(session, command, unit.request());
        reason = reason != null ? reason : reserved(session, command);
        if (reason != null) {
            return new Verdict.Refuse(reason, false);
        }
        // PROBLEMS explains the later rows, so none of them applies to it
        boolean exempt = command.name().equals("PROBLEMS") && !session.transaction().open() && (!session.subscribed() || session.resp3());
        return exempt ? Verdict.Run.NOW : null;
    }

    private @Nullable CommandException busy(ClientSession session, Unit unit) {
        return unit.command().is(CommandFlag.ALLOW_BUSY) ? null : services.busyScripts().refusal(
                session.standalone() ? services.keyspace().numbers().homeSlot(session.database()) : unit.slot());
    }

    private @Nullable Verdict checkMemory(ClientSession session, Unit unit) {
        // Nothing may be evicted during a pause, and no key of a slot that is arriving. Such a write is checked after its wait.
        Restrictions.State state = restrictions.state();
        boolean evicts = (unit.flags() & WrittenGroups.MAY_ADD) != 0 && !state.isActive(Restriction.WRITE_PAUSE)
                && !(unit.slot() >= 0 && state.holds(unit.slot()));
        outOfMemory = evicts ? memory.refusal(session, unit) : null;
        if (evicts && memory.isStalled()) {
            return delay(session, EVICTION_PAUSE_NANOS);
        }
        if (outOfMemory == null || !unit.has(CommandFlag.DENYOOM)) {
            return null;
        }
        services.memory().groups().countRefused(outOfMemory);
        return new Verdict.Refuse(outOfMemory, false);
    }

    private static @Nullable CommandException notForSubscriber(ClientSession session, Command<NodeCall> command) {
        return !session.subscribed() || session.resp3() || FOR_SUBSCRIBERS.contains(command.name()) ? null
                : Errors.err("Can't execute '" + command.fullName() + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT"
                        + " / RESET are allowed in this context");
    }

    /**
     * Without a majority, a replica that has left the shard cannot be excluded. Such a flush waits for the lease instead, and is admitted
     * again.
     */
    private boolean isFlushWithoutLease(ClientSession session, Unit unit) {
        return !session.standalone() && CommandTraits.isFlush(unit.command()) && !services.lease().holds(services.clock().nanos())
                && services.hasNoSuccessor();
    }

    private @Nullable Verdict checkLease(ClientSession session, Unit unit) {
        WriteLease lease = services.lease();
        boolean writes = CommandTraits.needsLease(unit.flags(), condition.replica());
        if (!(writes || readsWithLease(unit.flags())) || lease.holds(services.clock().nanos())) {
            return null;
        }
        if (lease.abandoned()) {
            boolean isFinal = CommandTraits.needsNoLease(unit.command().flagBits()) && services.hasNoSuccessor();
            return isFinal ? null : new Verdict.Refuse(WriteLease.REFUSAL, true);
        }
        return (writes ? lease.suspends(session) : lease.suspendsRead(session)) ? Verdict.Wait.FOR_RESUME : null;
    }

    private @Nullable Verdict checkRules(ClientSession session, Command<NodeCall> command) {
        ClientRules rules = condition.rules();
        return switch (rules == null ? null : rules.decide(command.fullName(), session)) {
            case null -> null;
            case ClientRules.Decision.Refuse(String error) -> new Verdict.Refuse(new CommandException(error), false);
            case ClientRules.Decision.Delay(long ms) -> delay(session, Math.max(1, TimeUnit.MILLISECONDS.toNanos(ms)));
            case ClientRules.Decision.Drop _ -> {
                session.close();
                yield Verdict.Wait.FOR_RESUME;
            }
        };
    }

    /**
     * Whether a command with these flags is a linearizable read at a primary. It waits for the lease before it runs, as a write does. So it
     * can still be redirected if this node hands over meanwhile.
     */
    private boolean readsWithLease(long flags) {
        return (flags & CommandFlag.READONLY.bit()) != 0 && services.reads().areLinearizable() && services.lease().leads();
    }

    /** Refuses unknown commands and wrong numbers of arguments. */
    private @Nullable CommandException malformed(Unit unit) {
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
    private @Nullable Verdict checkRoute(ClientSession session, Unit unit) {
        Route route = elsewhere(session, unit, services.view());
        if (route == null) {
            return null;
        }
        // The keys of this write may have just moved. MIGRATE holds their slot until the replicas know that.
        boolean moved = unit.has(CommandFlag.WRITE) && (route instanceof Route.Ask || route instanceof Route.TryAgain);
        return moved && restrictions.suspendIfHeld(session, unit.slot()) ? Verdict.Wait.FOR_RESUME
                : new Verdict.Refuse(redirect(session, unit, route), true);
    }

    /** Names the primary if this replica should not run a request on data. Only for clients that follow the redirect. */
    private @Nullable CommandException atPrimary(ClientSession session, Unit unit) {
        boolean reads = unit.has(CommandFlag.READONLY) && !session.readOnly();
        return session.redirects() && condition.replica() && (reads || unit.has(CommandFlag.WRITE))
                ? new CommandException("REDIRECT " + services.primary()) : null;
    }

    /** Whether the slot of a request belongs to the primary of this replica. */
    private boolean isOfMyPrimary(ClientSession session, Unit unit) {
        if (unit.slot() < 0 || session.standalone()) {
            return false;
        }
        ClusterView view = services.view();
        NodeView owner = view.owner(unit.slot());
        return owner != null && owner.id().equals(view.myself().primary());
    }

    /** Where a unit of a cluster belongs; null if this node serves it. Holds have no influence, so the caller decides whether to wait. */
    @Nullable Route elsewhere(ClientSession session, Unit unit, ClusterView view) {
        if (Router.runsHere(view, unit.slot())) {
            return null;
        }
        if (session.atStandaloneReplica()) {
            // as a replica of Redis, it also answers while no primary does
            return view.isOfMyShard(unit.slot()) ? null : Route.Down.CLUSTER;
        }
        if (session.standalone()) {
            // A tool that moves the slot key by key does not see the keys of this server. A write would be lost with the slot.
            boolean here = view.ok() && view.isMine(unit.slot()) && view.migratingTo(unit.slot()) == null;
            return here ? null : Route.Down.CLUSTER;
        }
        Command<NodeCall> command = unit.command();
        if (CommandTraits.isExec(command) && !session.transaction().open()) {
            // it only gets an error
            return null;
        }
        if (services.clusterIndexes(session, command, unit.request()) != null) {
            // every node answers, and the slot of the name means nothing
            return null;
        }
        boolean write = unit.has(CommandFlag.WRITE);
        // A shard channel has no data that could be on another node, and replicas serve shard channels, too.
        boolean channel = unit.has(CommandFlag.PUBSUB) && (unit.flags() & CommandTraits.FOR_DATA) == 0;
        boolean asking = session.asking() || command.is(CommandFlag.ASKING);
        boolean local = command.name().equals("MIGRATE") || command.name().equals("CLUSTERSCAN");
        boolean whenDown = channel ? services.shardChannelsWhenDown() : services.readsWhenDown();
        Router.Terms terms = new Router.Terms(write, asking, channel || session.readOnly(), whenDown, local);
        Route route = route(view, unit.slot(), command, terms, census -> {
            if (!channel) {
                new HeldKeys(services, session, unit.slot(), census).count(unit);
            }
        });
        return route instanceof Route.Here ? null : route;
    }

    /** The error for a route that {@link #elsewhere} has returned. The caller must send it. */
    CommandException redirect(ClientSession session, Unit unit, Route route) {
        if (route instanceof Route.Ask) {
            // the redirect says that the keys are missing here
            services.reads().shows(session, unit.has(CommandFlag.WRITE), session.answers().term(), services.reads().endOf(unit.slot()));
        }
        return new CommandException(route.error(services.endpoints().of(session.profile().host(), session.profile().secured())));
    }

    /** Which node runs a command of a script. The lock of its slot is held. */
    Route routeInScript(ClientSession session, Command<NodeCall> command, Request request, ClusterView view, int slot) {
        if (services.clusterIndexes(session, command, request) != null) {
            // the command itself refuses to wait for other nodes
            return new Route.Here(slot);
        }
        Router.Terms terms = new Router.Terms(
                command.is(CommandFlag.WRITE), session.asking(), session.readOnly(), services.readsWhenDown(), false);
        return route(view, slot, command, terms, census -> new HeldKeys(services, session, slot, census).count(command, request));
    }

    private Route route(ClusterView view, int slot, Command<NodeCall> command, Router.Terms terms, Consumer<KeyCensus> keys) {
        boolean reversed = !view.settled() && condition.keyMoves().isReversed(slot);
        boolean restores = reversed && command.is(CommandFlag.ASKING);
        Route route = reversed ? Router.routeReversed(view, slot, terms, restores, keys) : Router.route(view, slot, terms, keys);
        boolean changesLeftKeys = route instanceof Route.Here && terms.write() && !terms.local() && !restores
                && view.migratingTo(slot) != null && !(reversed && terms.asking() && setsAttribute(command));
        return changesLeftKeys && condition.keyMoves().isInterrupted(slot) ? new Route.Interrupted() : route;
    }

    /** MIGRATE sends these commands after it has restored a key. They change no value. */
    private static boolean setsAttribute(Command<?> command) {
        return command.fullName().equals("bless|set") || command.fullName().equals("limit");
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
