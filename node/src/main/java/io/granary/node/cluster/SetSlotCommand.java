package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Uncaught;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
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
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER SETSLOT: an operator marks a slot as migrating, importing or stable, or assigns it to a node. The replicas are told
 * before the change, and the nodes file is written before the reply. So the client waits, but the event loop continues. With a
 * TIMEOUT, as tools of Valkey send it, the request is refused if the replicas have not confirmed it in time. Without a TIMEOUT the
 * change is made in any case, because tools of Redis do not know such an error.
 *
 * <p>The replication stream carries the request to the replicas in the same form as in Valkey since 8. Only replicas of Granary and
 * Valkey understand it. A replica of Redis answers the stream with an error. It counts this as a serious fault, and may be
 * configured to stop because of it. So if there is a replica of Redis, no replica is told. Then a failover forgets the migrating
 * and importing slots of the shard, as in Redis.
 */
final class SetSlotCommand implements AutoCloseable {

    /** How long to wait for replicas if the operator gives no TIMEOUT, in milliseconds. */
    private static final long REPLICAS_MS = 2000;
    private static final long REPLICAS_MS_MAX = 60_000;
    private static final long UNTIMED = -1;
    private static final String TAKING_OVER = "A replica takes over from this node, please try again";
    private static final CommandException PAIRED =
            Errors.err("The slots of a site of a pair do not move key by key. Use 'granary reshard' or CLUSTER MIGRATESLOTS");
    private static final int WAITING_MAX = 1024;
    private static final long VIEW_MS_MAX = 1000;

    private final ClusterServices services;
    private final OperatorReplies replies;
    private final NodeLog log;
    private final ThreadPoolExecutor worker;

    private volatile IntPredicate onItsWay = _ -> false;

    SetSlotCommand(ClusterServices services, NodeLog log, NodeThreads threads) {
        this.services = services;
        worker = threads.vital().pool("setslot", 1, new ArrayBlockingQueue<>(WAITING_MAX));
        this.replies = new OperatorReplies(services);
        this.log = log;
    }

    /**
     * @param slot whether a slot migration is moving the slot as a whole; moving its keys one by one at the same time would split
     *     the slot
     */
    void onItsWay(IntPredicate slot) {
        onItsWay = slot;
    }

    Command<SlotCall> row() {
        return Command.of("CLUSTER SETSLOT", "slot <IMPORTING node-id | MIGRATING node-id | NODE node-id | STABLE> [TIMEOUT timeout:integer]",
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
                default -> new OperatorRequest.SetSlotNode(slot, node, keysLeft);
            };
        }

        byte[] forReplicas() {
            return verb.equals("STABLE")
                    ? RequestEncoder.encode("CLUSTER", "SETSLOT", Integer.toString(slot), verb)
                    : RequestEncoder.encode("CLUSTER", "SETSLOT", Integer.toString(slot), verb, node);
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
        if (fromPrimary) {
            services.order(new OperatorRequest.FromPrimary(wish.request(keysLeft(call.keyspace(), wish))));
            call.reply().ok();
        } else if (client == null || client.inTransaction()) {
            if (tellsReplicas() && !services.replicas().tell(wish.forReplicas())) {
                throw Errors.err(TAKING_OVER);
            }
            replies.ok(call, wish.request(keysLeft(call.keyspace(), wish)));
        } else {
            begin(client, wish);
        }
    }

    /**
     * Refuses to move a slot key by key if it has keys of a standalone server. The tool would not see them, and they would be lost with the
     * slot. A site of a pair refuses each such move: its log shows deletions, and the standby has the keys again only after the end.
     */
    private static void requireMovable(Keyspace keyspace, Wish wish, boolean paired) {
        if (paired && (wish.verb().equals("MIGRATING") || wish.verb().equals("IMPORTING"))) {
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
            throw invalidAction();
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

    private static CommandException invalidAction() {
        return Errors.err("Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
    }

    private static boolean keysLeft(Keyspace keyspace, Wish wish) {
        return wish.verb().equals("NODE") && keysIn(keyspace, wish.slot()) > 0;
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

    /** A replica that is not connected finds the request in the backlog, before the keys of the slot. */
    private boolean tellsReplicas() {
        ClusterView view = services.view();
        return services.replicas().understandSlots() || services.replicas().areAbsent() && !view.replicasOf(view.myself().id()).isEmpty();
    }

    private void begin(NodeCall call, Wish wish) {
        if (worker.getQueue().remainingCapacity() == 0) {
            throw Errors.err("too many slots are being set, try again later");
        }
        Keyspace keyspace = call.keyspace();
        BlockedClient client = call.session().suspension().block(0, BlockedCommand.WITHOUT_TIMEOUT);
        boolean mayLoseKeys = wish.verb().equals("MIGRATING") && StandaloneDatabases.isSlotOfServer(wish.slot());
        if (!mayLoseKeys && !tellsReplicas()) {
            CompletableFuture<Output.Answer> ordered = services.order(wish.request(keysLeft(keyspace, wish)));
            ordered.thenRun(Uncaught.reporting(() -> answer(client, ordered.resultNow())));
            return;
        }
        try {
            worker.execute(() -> answer(client, mayLoseKeys ? open(keyspace, wish) : carryOut(keyspace, wish)));
        } catch (RejectedExecutionException _) {
            answer(client, new Output.Answer(0, null, "ERR the server is shutting down"));
        }
    }

    private static void answer(BlockedClient client, Output.Answer answer) {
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
    private Output.Answer open(Keyspace keyspace, Wish wish) {
        try {
            Output.Answer answer = tellsReplicas()
                    ? carryOut(keyspace, wish) : services.ask(wish.request(false));
            if (answer.error() != null) {
                return answer;
            }
            services.await(view -> view.migratingTo(wish.slot()) != null, VIEW_MS_MAX);
            CommandException refusal = keysIn(keyspace, wish.slot()) == 0 ? null : unseenKeys(keyspace, wish);
            if (refusal == null) {
                return answer;
            }
            carryOut(keyspace, new Wish(wish.slot(), "STABLE", "", wish.timeoutMs()));
            return new Output.Answer(0, null, refusal.text());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return new Output.Answer(0, null, "ERR the server is shutting down");
        }
    }

    /** Makes the change on a node with replicas: tells the replicas first, and waits for them. */
    private Output.Answer carryOut(Keyspace keyspace, Wish wish) {
        try {
            Output.Answer refusal =
                    services.ask(new OperatorRequest.Rehearse(wish.request(keysLeft(keyspace, wish))));
            if (refusal.error() != null) {
                return refusal;
            }
            if (!services.replicas().tell(wish.forReplicas())) {
                return new Output.Answer(0, null, "ERR " + TAKING_OVER);
            }
            boolean confirmed = services.replicas().awaitAll(wish.timeoutMs() == UNTIMED ? REPLICAS_MS : wish.timeoutMs());
            if (!confirmed && wish.timeoutMs() != UNTIMED) {
                return new Output.Answer(0, null, Errors.NO_REPLICAS.getMessage());
            }
            if (!confirmed) {
                log.warning("Not all replicas have confirmed SETSLOT of slot " + wish.slot() + " in time");
            }
            return services.ask(wish.request(keysLeft(keyspace, wish)));
        } catch (RuntimeException stopped) {
            log.warning("SETSLOT was not carried out: " + stopped);
            return new Output.Answer(0, null, "ERR the server is shutting down");
        }
    }

    /** Ends the requests that are running. When this method returns, their thread no longer uses the data. */
    @Override
    public void close() {
        worker.close();
    }
}
