package io.granary.node.features.search;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.gossip.ClusterView;
import io.granary.modules.search.MergedAggregations;
import io.granary.modules.search.ShardOptions;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.ClusterIndexes;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.network.NodeConnector;
import io.granary.node.problem.ProblemReport;
import io.granary.node.routing.Router;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shards.ShardConnections;
import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.shared.SharedIndexes;
import io.granary.node.system.Clock;
import io.granary.resp.Request;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The search indexes over all slots of a cluster: what this node answers to clients, and to the other nodes. */
public final class SearchService implements NodeFeature {

    /** The first argument of CLUSTER SEARCH that belongs to the client's request. */
    private static final int REQUEST = 4;

    private final SharedIndexes definitions;
    private final LocalSearches local;
    private final ShardConnections connections;
    private final MergedAggregations aggregations;
    private final ClusterCursors cursors;
    private final ClusterSearch search;
    private final ForgottenIndexes forgotten;
    private final Supplier<ConfirmedReads> reads;

    /**
     * Creates the service.
     *
     * @param deleting makes what deletes keys
     */
    public SearchService(
            SharedIndexes definitions, Keyspace keyspace, Supplier<@Nullable ClusterView> view, NodeCondition condition,
            BooleanSupplier linked, NodeConnector connector, Clock clock, Supplier<ByteBufAllocator> allocator,
            Supplier<BackgroundCommands> deleting, Supplier<ConfirmedReads> reads, SplittableRandom random, Faults faults,
            LinkFile links, Supplier<CallSettings> settings) {
        this.definitions = definitions;
        this.reads = reads;
        LaterReplies replies = new LaterReplies(allocator, keyspace.heapShare(), condition.budget(), faults);
        local = new LocalSearches(keyspace, view, condition, linked, clock, replies, random.split(), faults, links, settings, deleting);
        connections = new ShardConnections(connector);
        aggregations = new MergedAggregations(() -> ClusterCursors.firstNumber(Objects.requireNonNull(view.get()).myself().id()));
        Definitions changes = new Definitions(definitions, keyspace);
        Shards shards = new Shards("SEARCH", view, local, connections, reads, clock);
        Supplier<SplittableRandom> generators = () -> {
            synchronized (this) {
                return random.split();
            }
        };
        cursors = new ClusterCursors(changes, aggregations, view, shards, replies, generators, clock);
        search = new ClusterSearch(
                changes, new Dictionaries(definitions), shards, replies, aggregations, cursors, keyspace.heapShare(), clock, generators,
                new ShardOptions(() -> settings.get().search()));
        forgotten = new ForgottenIndexes(changes, local::temporary, view, shards, keyspace.heapShare(), clock, faults.threads());
    }

    /** Begins to index the keys of this node. */
    @Override
    public void afterLoad() {
        definitions.onChange(local::define);
    }

    /** What answers clients. */
    public ClusterIndexes answers() {
        return search;
    }

    /** Brings the indexes up to date while there is time, and deletes those that were forgotten. */
    @Override
    public void schedule(Tasks tasks) {
        tasks.every(IndexUpkeep.PERIOD_MS, "search indexes of the cluster", () -> {
            local.tick();
            forgotten.tick();
        });
    }

    @Override
    public void report(ProblemReport report) {
        LocalIndexes.reportUnfit(local.unfit(), report);
    }

    /** The command with which nodes ask each other. */
    @Override
    public List<Command<NodeCall>> commands() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTER SEARCH", "slots statistics command [argument ...]", this::searchHere)
                        .doc("Granary 0.1.0", "O(N) where N is the number of documents that match",
                                "An internal command. Returns what a search finds in the slots of this node.")
                        .system()
                        .flags(ADMIN, READONLY, NOSCRIPT, NO_MULTI));
    }

    private void searchHere(NodeCall call) {
        SlotQuestion slots = SlotQuestion.of(call.request().toText(2));
        byte[][] request = new byte[call.request().count() - REQUEST][];
        for (int i = 0; i < request.length; i++) {
            request[i] = HeapRoom.copy(call.request(), REQUEST + i);
        }
        Request copy = InternalRequests.of(request);
        String note = new String(HeapRoom.copy(call.request(), 3), StandardCharsets.ISO_8859_1);
        if (copy.is(0, "FT.CURSOR")) {
            cursors.answerNode(call.session(), copy, note, call);
            return;
        }
        if (copy.is(0, "FT._LIST") && !call.countedKeys().isAll()) {
            throw call.denied("*", "all keys, which CLUSTER SEARCH needs to list the indexes");
        }
        search.requireRights(copy, call);
        ClientSession session = call.session();
        BlockedClient client = LaterReplies.block(session, 0);
        ConfirmedReads confirmed = reads.get();
        int term = session.answers().term();
        boolean write = LocalSearches.deletes(copy);
        local.search(copy, slots, note, found -> LaterReplies.send(client, found, () -> {
            if (confirmed.applies(write)) {
                confirmed.shows(session, write, term, confirmed.endOf(Router.NO_KEYS));
            }
        }));
    }

    /** Ends the searches. */
    @Override
    public void close() {
        connections.close();
        local.close();
        aggregations.close();
    }
}
