package io.granary.node.features.series;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.gossip.ClusterView;
import io.granary.modules.timeseries.LabelQuery;
import io.granary.modules.timeseries.SeriesScope;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.network.NodeConnector;
import io.granary.node.routing.Router;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shards.ServedSlots;
import io.granary.node.shards.ShardConnections;
import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyTouch;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Reach;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers label queries of clients and of other nodes. All but brief ones run on a virtual thread, while the client is blocked. */
public final class LabelQueries implements NodeFeature {

    private static final String SUBCOMMAND = "SERIES";
    private static final String PREFIX = "TS.";

    /** The first argument of CLUSTER SERIES that belongs to the client's request. */
    private static final int REQUEST = 4;

    private static final CommandException IN_TRANSACTION =
            new CommandException("Can not run multi sharded command inside a multi exec, lua, or when blocking is not allowed");

    /** @param linked see {@link ServedSlots} */
    public record Services(
            Supplier<@Nullable ClusterView> view, NodeCondition condition, BooleanSupplier linked, NodeConnector connector,
            Supplier<ConfirmedReads> reads, Supplier<ByteBufAllocator> allocator, Supplier<CallSettings> settings, Clock clock,
            Faults faults) {}

    private final Keyspace keyspace;
    private final Services services;
    private final LaterReplies replies;
    private final ServedSlots served;
    private final ShardConnections connections;
    private final Shards shards;

    /** Each search holds the read lock, so that the data are not freed meanwhile. */
    private final ReadWriteLock running = new ReentrantReadWriteLock();

    private volatile boolean closed;

    public LabelQueries(Keyspace keyspace, Services services) {
        this.keyspace = keyspace;
        this.services = services;
        replies = new LaterReplies(services.allocator, keyspace.heapShare(), services.condition.budget(), services.faults);
        served = new ServedSlots(services.view, services.condition, services.linked);
        connections = new ShardConnections(services.connector);
        shards = new Shards(SUBCOMMAND, services.view,
                (request, asked, note, done) -> done.accept(replies.write(false, shardSearch(request, asked, note))),
                connections, services.reads, services.clock);
    }

    @Override
    public List<Command<NodeCall>> commands() {
        List<Command<NodeCall>> rows = new ArrayList<>(LabelQuery.<NodeCall>table(kind -> call -> answer(call, kind)));
        if (keyspace.clustered()) {
            rows.addAll(Command.family(Group.CLUSTER,
                    Command.of("CLUSTER " + SUBCOMMAND, "slots scope command [argument ...]", this::answerNode)
                            .doc("Granary 0.7.0", "That of the command.",
                                    "An internal command. Returns what a label query finds in the slots of this node.")
                            .system()
                            .flags(ADMIN, READONLY, NOSCRIPT, NO_MULTI)));
        }
        rows.add(Command.<NodeCall>of("TIMESERIES.REFRESHCLUSTER", "", call -> call.reply().ok()).group(Group.TIMESERIES)
                .doc("1.6.0", "O(1)", "Does nothing, because label queries always use the current topology.")
                .reach(Reach.REQUEST)
                .flags(NOSCRIPT));
        return rows;
    }

    // -- clients

    private void answer(NodeCall call, LabelQuery.Kind kind) {
        LabelQuery query = new LabelQuery(kind, call.request());
        int database = call.database();
        NameFilter readable = call.queryableKeys();
        if (call.inTransaction() && keyspace.numbers().areDistributed(database)) {
            throw IN_TRANSACTION;
        }
        // to wake another thread takes longer than a brief query
        if (call.inTransaction() || (!keyspace.clustered() && query.isBrief(keyspace.terms(database)))) {
            try (RowMemory memory = new RowMemory(keyspace.heapShare())) {
                LabelQuery.Client client = new LabelQuery.Client(database, call.nowMs(), readable, call.keyTouch());
                query.reply(call.reply(), here(query, client, memory), readable, memory);
            }
            return;
        }
        byte[][] request = arguments(call.request(), 0);
        request[0] = (PREFIX + kind).getBytes(StandardCharsets.US_ASCII);
        boolean noTouch = call.caller().noTouch();
        replies.answer(call.session(), 0, replies.repeatedForMemory((reply, memory) -> query.reply(reply,
                keyspace.clustered() ? inShards(request, database, readable, noTouch, memory)
                        : here(query, client(database, readable, noTouch), memory),
                readable, memory)));
    }

    /** For a search on another thread than that of its client. */
    private LabelQuery.Client client(int database, NameFilter readable, boolean noTouch) {
        KeyTouch touch = new KeyTouch(services.settings.get(), new SplittableRandom(services.clock.nanos()), noTouch);
        return new LabelQuery.Client(database, services.clock.unixMs(), readable, touch);
    }

    /** The first digit tells whether the client may read all keys. */
    private static String note(int database, NameFilter readable) {
        return (readable.isAll() ? "1" : "0") + database;
    }

    private int database(String note) {
        int database = note.matches("[01]\\d{1,9}") ? Integer.parseInt(note.substring(1)) : -1;
        if (database < 0 || database >= keyspace.databases()) {
            throw Errors.DB_INDEX_OUT_OF_RANGE;
        }
        return database;
    }

    private static byte[][] arguments(Request request, int first) {
        return IntStream.range(first, request.count()).mapToObj(i -> HeapRoom.copy(request, i)).toArray(byte[][]::new);
    }

    private LabelQuery.Searches inShards(byte[][] request, int database, NameFilter readable, boolean noTouch, RowMemory memory) {
        return new LabelQuery.Searches(keyspace.numbers().areDistributed(database) ? shards.count() : 1, scope -> {
            SlotQuestion wanted = new SlotQuestion(LabelQuery.slots(keyspace, database, scope), false, readable, noTouch, scope.text());
            try {
                return shards.ask(wanted, request, note(database, readable), Shards.NODE_TIMEOUT_MS, memory).stream()
                        .flatMap(part -> part.items().stream()).map(result -> ((Frame.Bulk) result).bytes()).toList();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new CommandException(Shards.TIMED_OUT);
            }
        });
    }

    private LabelQuery.Searches here(LabelQuery query, LabelQuery.Client client, RowMemory memory) {
        return new LabelQuery.Searches(1, scope -> {
            List<byte[]> results = new ArrayList<>();
            search(query, SlotSet.ALL, scope, client, result -> {
                memory.take(result.length);
                results.add(result);
            });
            return results;
        });
    }

    private void search(LabelQuery query, SlotSet slots, SeriesScope scope, LabelQuery.Client client, Consumer<byte[]> results) {
        running.readLock().lock();
        try {
            requireOpen();
            query.search(keyspace, slots, scope, client, this::requireOpen, results);
        } finally {
            running.readLock().unlock();
        }
    }

    private void requireOpen() {
        if (closed) {
            throw LaterReplies.STOPPING;
        }
    }

    // -- shards

    private void answerNode(NodeCall call) {
        if (!call.mayReadAllKeys()) {
            throw call.denied("*", "all keys, which CLUSTER " + SUBCOMMAND + " needs");
        }
        SlotQuestion asked = SlotQuestion.of(call.request().toText(2));
        String note = call.request().toText(3);
        Request request = InternalRequests.of(arguments(call.request(), REQUEST));
        ClientSession session = call.session();
        ConfirmedReads confirmed = services.reads.get();
        int term = session.answers().term();
        replies.answer(session, 0, shardSearch(request, asked, note), () -> {
            if (confirmed.applies(false)) {
                confirmed.shows(session, false, term, confirmed.endOf(Router.NO_KEYS));
            }
        });
    }

    private LaterReplies.Work shardSearch(Request request, SlotQuestion asked, String note) {
        return replies.repeatedForMemory((reply, _) -> searchShard(reply, request, asked, note));
    }

    private void searchShard(ReplyWriter reply, Request request, SlotQuestion asked, String note) {
        long mark = reply.buffer().mark();
        LabelQuery query = new LabelQuery(Stream.of(LabelQuery.Kind.values()).filter(kind -> request.is(0, PREFIX + kind))
                .findFirst().orElseThrow(() -> Errors.SYNTAX), request);
        int database = database(note);
        if (note.startsWith("0") && asked.readable().isAll()) {
            // version 0.7.0 sends no patterns, and applies them to the results
            query.repeatLabels();
        }
        served.answerByKey(reply, asked, slots -> {
            long[] count = {0};
            search(query, slots, SeriesScope.of(asked.scope()), client(database, asked.readable(), asked.noTouch()), result -> {
                reply.bulk(result);
                count[0]++;
            });
            reply.arrayBefore(mark, count[0]);
        });
    }

    @Override
    public void close() {
        closed = true;
        running.writeLock().lock();
        try {
            connections.close();
        } finally {
            running.writeLock().unlock();
        }
    }
}
