package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.ClientSession;
import io.granary.node.client.DeferredCommand;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Uncaught;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.StripeLock;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER SETSLOT: an operator marks a slot as migrating, importing or stable, or assigns it to a node. The replicas are told
 * before the change, and the nodes file is written before the reply. So the client waits, but the event loop continues. With a
 * TIMEOUT, as tools of Valkey send it, the request is refused if the replicas have not confirmed it in time. Without a TIMEOUT the
 * change is made in any case, because tools of Redis do not know such an error.
 *
 * <p>With a write quorum, no client is redirected to the target before each node that may lead this shard has the open slot on its disk.
 * The primary holds the slot until it has stored the change. A replica acknowledges the request ({@link SetSlotReplication}) when it has
 * done so. The reply to MIGRATING waits for the lease and the quorum, as that to a write does. So a tool may go on at a successor.
 */
final class SetSlotCommand implements AutoCloseable {

    /** How long to wait for replicas if the operator gives no TIMEOUT, in milliseconds. */
    private static final long REPLICAS_MS = 2000;
    private static final long REPLICAS_MS_MAX = 60_000;
    private static final long UNTIMED = -1;
    /** The requests of the node itself. Its replicas receive them as MIGRATING. */
    private static final String RECLAIM = "RECLAIM";
    private static final String REOPEN = "REOPEN";
    private static final Output.Answer OK = new Output.Answer(0, "OK", null);
    private static final Output.Answer TAKING_OVER =
            new Output.Answer(0, null, "ERR A replica takes over from this node, please " + Output.Answer.TRY_AGAIN);
    private static final CommandException PAIRED =
            Errors.err("The slots of a site of a pair do not move key by key. Use 'granary reshard' or CLUSTER MIGRATESLOTS");
    private static final int WAITING_MAX = 1024;
    private static final long VIEW_MS_MAX = 1000;

    private final ClusterServices services;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final StraySlots strays;
    private final SetSlotReplication news;
    private final AtomicLong holds = new AtomicLong();
    /** Whether the worker has yet to look for complete moves. */
    private final AtomicBoolean closing = new AtomicBoolean();
    private final NodeLog log;
    private final ThreadPoolExecutor worker;

    private final NodeThreads threads;
    /** The owners of the slots that the last DELSLOTS has unassigned here while this node had keys of them. */
    private final Map<Integer, NodeId> formerOwners = new ConcurrentHashMap<>();

    private volatile IntPredicate onItsWay = _ -> false;
    /** Both are null until {@link #connect}. */
    private volatile @Nullable ReturningKeys returning;
    private volatile @Nullable Supplier<ConfirmedReads> reads;

    SetSlotCommand(ClusterServices services, Keyspace keyspace, NodeCondition condition, NodeLog log, NodeThreads threads) {
        this.services = services;
        worker = threads.vital().pool("setslot", 1, new ArrayBlockingQueue<>(WAITING_MAX));
        this.keyspace = keyspace;
        this.condition = condition;
        strays = new StraySlots(services, keyspace);
        news = new SetSlotReplication(services, strays);
        this.log = log;
        this.threads = threads;
    }

    /** Supplies the parts of the node that are created after the cluster. */
    void connect(NodeConnector connector, Supplier<ConfirmedReads> confirmedReads) {
        reads = confirmedReads;
        returning = new ReturningKeys(
                services::view, condition.keyMoves(), connector, this::announceClaim, this::closeReturned, log, threads);
    }

    /**
     * @param slot whether a slot migration is moving the slot as a whole; moving its keys one by one at the same time would split
     *     the slot
     */
    void onItsWay(IntPredicate slot) {
        onItsWay = slot;
    }

    SlotSet straySlots() {
        return strays.current();
    }

    SlotSet interruptedSlots() {
        return migrating().filter(slot -> services.view().isMine(slot) && condition.keyMoves().isInterrupted(slot)
                && keyspace.sizeOfSlot(slot) > 0);
    }

    private SlotSet migrating() {
        return SlotSet.of(services.view().migrating().keySet().stream().mapToInt(slot -> slot));
    }

    /** See {@link SetSlotReplication#repeat}. */
    void repeatOpenSlots() {
        news.repeat();
    }

    /** Called once a second. */
    void tick() {
        strays.tick();
        news.tick();
        awaitReturningKeys();
        closeCompleteMoves();
    }

    /** Called before DELSLOTS. */
    void deleting(int[] slots) {
        ClusterView view = services.view();
        formerOwners.clear();
        for (int slot : slots) {
            NodeView owner = view.owner(slot);
            if (owner != null && !view.isOfMyShard(slot) && (view.importingFrom(slot) != null || keyspace.sizeOfSlot(slot) > 0)) {
                formerOwners.put(slot, owner.id());
            }
        }
    }

    /** Called before ADDSLOTS. Opens the slots that this node takes from an owner that may have their other keys. */
    void adding(int[] slots) {
        ClusterView view = services.view();
        for (int slot : slots) {
            NodeId holder = formerOwners.remove(slot);
            if (holder != null && mayReturnKeys(view, view.node(holder))) {
                Wish wish = new Wish(slot, REOPEN, holder.hex(), UNTIMED);
                if (rehearse(wish).error() == null) {
                    condition.keyMoves().interrupt(slot);
                    condition.keyMoves().reverse(slot);
                    requireAccepted(tellAndMake(wish).join());
                    Objects.requireNonNull(returning).withhold(slot);
                }
            }
        }
    }

    /** Returns false if a successor could still inherit the claim without the open slot. Without a write quorum, the wait is bounded. */
    private boolean announceClaim(int slot) {
        ClusterView view = services.view();
        if (view.myself().isPrimary() && view.migratingTo(slot) != null && news.hasReaders()) {
            services.replicas().awaitAll(REPLICAS_MS);
            // a primary gets no lease before it claims its first slot
            if (condition.linearizable() && !Objects.requireNonNull(reads).get().makeLogSafe()) {
                return false;
            }
        }
        return services.ask(new OperatorRequest.AnnounceClaim(slot)).error() == null;
    }

    /** See {@link ReturningKeys#watch}. */
    void awaitReturningKeys() {
        ReturningKeys keys = returning;
        if (keys != null) {
            keys.watch();
        }
    }

    /** Whether the request closes a slot of which the target may have keys. */
    private boolean reverses(Wish wish) {
        ClusterView view = services.view();
        return wish.verb().equals("STABLE") && view.isMine(wish.slot()) && mayReturnKeys(view, view.migratingTo(wish.slot()));
    }

    /** An operator who closes or takes a slot while the holder's whole shard is down gives up the keys there. */
    private static boolean mayReturnKeys(ClusterView view, @Nullable NodeView holder) {
        return holder != null && !view.hasLostShardOf(holder);
    }

    /** Closes a slot of this primary now, or else when its keys have returned. */
    private Output.Answer closeIfComplete(Wish wish) {
        ReturningKeys keys = Objects.requireNonNull(returning);
        try {
            if (!keys.areAwaited(wish.slot())) {
                return carryOut(wish);
            }
        } catch (ReturningKeys.AccessDenied denied) {
            return new Output.Answer(0, null, "ERR " + denied.getMessage());
        }
        condition.keyMoves().reverse(wish.slot());
        log.notice("Slot " + wish.slot() + " stays open until the target of its migration has returned its keys");
        keys.watch();
        return OK;
    }

    /** The worker orders this against a request that resumes the migration. */
    private void closeReturned(int slot) {
        try {
            CompletableFuture.runAsync(() -> {
                if (condition.keyMoves().isReversed(slot)) {
                    carryOut(new Wish(slot, "STABLE", "", UNTIMED));
                }
            }, worker).join();
        } catch (RejectedExecutionException _) {
            // the node stops, or the next poll tries again
        }
    }

    /**
     * Closes the slots that have left with all their keys, if the operator has not, and reclaims those that their targets have abandoned.
     * Returns at once.
     */
    void closeCompleteMoves() {
        if (!services.view().migrating().isEmpty() && closing.compareAndSet(false, true)) {
            try {
                worker.execute(() -> {
                    closing.set(false);
                    migrating().forEach(this::endMove);
                });
            } catch (RejectedExecutionException _) {
                // the node stops, or the next tick tries again
                closing.set(false);
            }
        }
    }

    private void endMove(int slot) {
        ClusterView view = services.view();
        NodeView target = view.migratingTo(slot);
        if (target == null || !view.myself().isPrimary() || view.isMine(slot) || condition.loading()) {
            return;
        }
        NodeView owner = view.owner(slot);
        Wish reclaim = new Wish(slot, RECLAIM, target.id().hex(), UNTIMED);
        if (rehearse(reclaim).error() == null) {
            condition.keyMoves().forward(slot);
            carryOut(reclaim);
        } else if (view.ok() && owner != null && keyspace.sizeOfSlot(slot) == 0) {
            carryOut(new Wish(slot, "NODE", owner.id().hex(), UNTIMED));
        }
    }

    /** Whether each replica that may replace this node has the replication stream up to its present end. */
    private boolean awaitQuorum() {
        ConfirmedReads confirmed = Objects.requireNonNull(reads).get();
        return !condition.linearizable() || confirmed.await(confirmed.term(), REPLICAS_MS, TimeUnit.MILLISECONDS);
    }

    Command<SlotCall> row() {
        return Command.of("CLUSTER SETSLOT",
                "slot <IMPORTING node-id | MIGRATING node-id | NODE node-id | STABLE> [TIMEOUT timeout:integer]",
                        services.inCluster(this::setSlot))
                .group(Group.CLUSTER)
                .arity(-4)
                .doc("3.0.0", "O(1)", "Binds a hash slot to a node.")
                .flags(ADMIN, STALE, NO_ASYNC_LOADING, WHOLE_KEYSPACE);
    }

    /** The arguments: {@code verb} in upper case, {@code node} empty for STABLE, {@code timeoutMs} -1 for none. */
    private record Wish(int slot, String verb, String node, long timeoutMs) {

        OperatorRequest.SetSlot request(boolean keysLeft) {
            return switch (verb) {
                case "STABLE" -> new OperatorRequest.SetSlotStable(slot);
                case "MIGRATING" -> new OperatorRequest.SetSlotMigrating(slot, node);
                case "IMPORTING" -> new OperatorRequest.SetSlotImporting(slot, node);
                case RECLAIM -> new OperatorRequest.Reclaim(slot, node);
                case REOPEN -> new OperatorRequest.Reopen(slot, node);
                default -> new OperatorRequest.SetSlotNode(slot, node, keysLeft);
            };
        }

        boolean opens() {
            return verb.equals("MIGRATING") || verb.equals("IMPORTING");
        }

        SetSlotReplication.Change change() {
            return new SetSlotReplication.Change(slot, verb.equals(RECLAIM) || verb.equals(REOPEN) ? "MIGRATING" : verb, node);
        }
    }

    private void setSlot(SlotCall call) {
        NodeCall client = call instanceof NodeCall node ? node : null;
        boolean fromPrimary = client != null && client.caller().trusted();
        if (!fromPrimary && !services.view().myself().isPrimary()) {
            throw Errors.err("Please use SETSLOT only with masters.");
        }
        Wish wish = read(call.request());
        if (!fromPrimary && onItsWay.test(wish.slot())) {
            throw Errors.err("Slot " + wish.slot() + " is currently in an active atomic slot migration."
                    + " CLUSTER SETSLOT cannot be used at this time");
        }
        if (!fromPrimary) {
            requireMovable(call.keyspace(), wish, client != null && client.isPaired());
        }
        if (wish.verb().equals("STABLE")) {
            strays.closing(wish.slot());
        }
        if (fromPrimary) {
            CompletableFuture<Output.Answer> stored = services.order(new OperatorRequest.FromPrimary(request(wish)));
            if (wish.opens() && condition.linearizable()) {
                requireAccepted(stored.join());
            }
            call.reply().ok();
        } else if (reverses(wish)) {
            reverse(call, client, wish);
        } else if (client == null || client.inTransaction()) {
            if (news.hasReaders()) {
                requireAccepted(rehearse(wish));
            }
            requireAccepted(tellAndMake(wish).join());
            call.reply().ok();
        } else {
            begin(client, wish);
        }
    }

    private void reverse(SlotCall call, @Nullable NodeCall client, Wish wish) {
        if (client == null || client.inTransaction()) {
            condition.keyMoves().reverse(wish.slot());
            awaitReturningKeys();
            call.reply().ok();
        } else {
            BlockedClient blocked = block(client);
            inWorker(blocked, () -> answer(blocked, closeIfComplete(wish)));
        }
    }

    private static void requireAccepted(Output.Answer answer) {
        if (answer.error() != null) {
            throw new CommandException(answer.error());
        }
    }

    /**
     * Refuses to move a slot key by key if it has keys of a standalone server. The tool would not see them, and they would be lost with the
     * slot. A site of a pair refuses each such move: its log shows deletions, and the standby has the keys again only after the end.
     */
    private static void requireMovable(Keyspace keyspace, Wish wish, boolean paired) {
        if (paired && wish.opens()) {
            throw PAIRED;
        }
        CommandException refusal = wish.verb().equals("MIGRATING") ? unseenKeys(keyspace, wish) : null;
        if (refusal != null) {
            throw refusal;
        }
    }

    private static @Nullable CommandException unseenKeys(Keyspace keyspace, Wish wish) {
        DatabaseNumbers numbers = keyspace.numbers();
        for (SlotStore store : keyspace.stores(wish.slot())) {
            if (store.size() > 0 && numbers.isStandalone(store.database())) {
                return Errors.err("Slot " + wish.slot()
                        + " has keys of the standalone server, which do not move key by key. Use CLUSTER MIGRATESLOTS");
            }
        }
        return null;
    }

    private static Wish read(Request request) {
        int slot = ClusterSlotsCommands.slot(request, 2);
        String verb = request.toText(3).toUpperCase(Locale.ROOT);
        boolean named = verb.equals("MIGRATING") || verb.equals("IMPORTING") || verb.equals("NODE");
        int options = named ? 5 : 4;
        boolean timed = request.count() == options + 2 && request.is(options, "TIMEOUT");
        if (!named && !verb.equals("STABLE") || request.count() != options && !timed) {
            throw Errors.err("Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
        }
        return new Wish(slot, verb, named ? request.toText(4) : "", timed ? timeoutMs(request, options + 1) : UNTIMED);
    }

    private static long timeoutMs(Request request, int argument) {
        long timeoutMs = Arguments.integer(
                request, argument, Errors.err("timeout is not an integer or out of range"));
        if (timeoutMs < 0) {
            throw Errors.err("timeout is negative");
        }
        return Math.min(timeoutMs, REPLICAS_MS_MAX);
    }

    private OperatorRequest.SetSlot request(Wish wish) {
        return wish.request(wish.verb().equals("NODE") && keysIn(keyspace, wish.slot()) > 0);
    }

    /** How many keys of a slot are here, in all databases. */
    private static long keysIn(Keyspace keyspace, int slot) {
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            return keyspace.sizeOfSlot(slot);
        } finally {
            lock.unlock();
        }
    }

    private BlockedClient block(NodeCall call) {
        if (worker.getQueue().remainingCapacity() == 0) {
            throw Errors.err("too many slots are being set, " + Output.Answer.TRY_AGAIN + " later");
        }
        return call.session().suspension().block(0, DeferredCommand.withoutTimeout());
    }

    private void begin(NodeCall call, Wish wish) {
        BlockedClient client = block(call);
        Consumer<Output.Answer> answering = wish.verb().equals("MIGRATING") && condition.linearizable()
                ? asWrite(call.session(), client) : answer -> answer(client, answer);
        boolean mayLoseKeys = wish.verb().equals("MIGRATING") && StandaloneDatabases.isSlotOfServer(wish.slot());
        if (!mayLoseKeys && !news.hasReaders() && !condition.keyMoves().isReversed(wish.slot())) {
            CompletableFuture<Output.Answer> ordered = tellAndMake(wish);
            ordered.thenRun(Uncaught.reporting(() -> answering.accept(ordered.resultNow())));
            return;
        }
        inWorker(client, () -> answering.accept(mayLoseKeys ? open(wish) : carryOut(wish)));
    }

    private void inWorker(BlockedClient client, Runnable task) {
        try {
            worker.execute(task);
        } catch (RejectedExecutionException _) {
            answer(client, GossipDriver.STOPPED);
        }
    }

    private Consumer<Output.Answer> asWrite(ClientSession session, BlockedClient client) {
        int term = session.suspension().term();
        return answer -> {
            if (answer.error() != null) {
                answer(client, answer);
            } else if (client.claim()) {
                long offset = services.replicas().offset();
                client.reply(term, reply -> {
                    session.profile().lastWriteOffset(offset);
                    reply.ok();
                }, () -> { });
            }
        };
    }

    static void answer(BlockedClient client, Output.Answer answer) {
        client.answer(reply -> {
            if (answer.error() == null) {
                reply.status(Objects.requireNonNull(answer.text()));
            } else {
                reply.error(answer.error());
            }
        });
    }

    /**
     * Marks a slot as migrating in which there may be keys of a standalone server. The slot gets no more of them from then on. If a
     * client has added one since the request was checked, the slot becomes stable again.
     */
    private Output.Answer open(Wish wish) {
        try {
            Output.Answer answer = carryOut(wish);
            if (answer.error() != null) {
                return answer;
            }
            services.await(view -> view.migratingTo(wish.slot()) != null, VIEW_MS_MAX);
            CommandException refusal = keysIn(keyspace, wish.slot()) == 0 ? null : unseenKeys(keyspace, wish);
            if (refusal == null) {
                return answer;
            }
            carryOut(new Wish(wish.slot(), "STABLE", "", wish.timeoutMs()));
            return new Output.Answer(0, null, refusal.text());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return GossipDriver.STOPPED;
        }
    }

    private Output.Answer rehearse(Wish wish) {
        return services.ask(new OperatorRequest.Rehearse(request(wish)));
    }

    /** Does not wait for the replicas. */
    private CompletableFuture<Output.Answer> tellAndMake(Wish wish) {
        return news.begin(wish.change()) ? make(wish) : CompletableFuture.completedFuture(TAKING_OVER);
    }

    /** Makes a change that the replicas were told. */
    private CompletableFuture<Output.Answer> make(Wish wish) {
        String hold = "setslot-" + holds.incrementAndGet();
        boolean begins = wish.verb().equals("MIGRATING") && services.view().migratingTo(wish.slot()) == null;
        if (wish.opens()) {
            condition.keyMoves().forward(wish.slot());
        }
        if (begins) {
            condition.keyMoves().begin(wish.slot());
        }
        if (begins && condition.linearizable()) {
            condition.delays().hold(hold, SlotSet.of(wish.slot()));
        }
        CompletableFuture<Output.Answer> ordered = services.order(request(wish));
        return ordered.thenRun(Uncaught.reporting(() -> {
            condition.delays().release(hold);
            strays.forgetIfClosedHere(wish.slot());
            news.end(wish.change(), ordered.resultNow().error() == null);
        })).thenCompose(_ -> ordered);
    }

    /** Makes the change after the replicas have it. */
    private Output.Answer carryOut(Wish wish) {
        try {
            Output.Answer refusal = rehearse(wish);
            if (refusal.error() != null) {
                return refusal;
            }
            if (!news.begin(wish.change())) {
                return TAKING_OVER;
            }
            long timeoutMs = wish.timeoutMs() == UNTIMED ? REPLICAS_MS : wish.timeoutMs();
            boolean confirmed = !news.hasReaders() || services.replicas().awaitAll(timeoutMs);
            if ((!confirmed && wish.timeoutMs() != UNTIMED) || (wish.verb().equals(RECLAIM) && !awaitQuorum())) {
                news.end(wish.change(), false);
                return new Output.Answer(0, null, Errors.NO_REPLICAS.getMessage());
            }
            if (!confirmed) {
                log.warning("Not all replicas have confirmed SETSLOT of slot " + wish.slot() + " in time");
            }
            return make(wish).join();
        } catch (RuntimeException stopped) {
            log.warning("SETSLOT was not carried out: " + stopped);
            return GossipDriver.STOPPED;
        }
    }

    /** Ends the requests that are running. When this method returns, their thread no longer uses the data. */
    @Override
    public void close() {
        ReturningKeys keys = returning;
        if (keys != null) {
            keys.close();
        }
        worker.close();
    }
}
