package io.granary.node.features.compare;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.gossip.ClusterView;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DeferredReply;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.priority.ThreadPriority;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.KeyEventListener;
import io.granary.slots.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The command COMPARE, and the batch that each of its connections has. Without a batch, the node does not listen for marks. */
public final class Comparisons implements NodeFeature {

    private static final String SINCE = "Granary 0.4.0";
    private static final long HEAP_BYTES_MAX = 8 << 20;
    private static final int SLOTS_CHARS_MAX = 128 * 1024;
    private static final int FIRST_KEY = 4;
    private static final long SWEEP_MS = 1000;

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Supplier<ClusterView> view;
    private final BooleanSupplier standby;
    private final Supplier<BackgroundCommands> background;
    private final ExecutorService marking;
    /** Changed only under the monitor. */
    private final Map<ClientSession, Batch> batches = new ConcurrentHashMap<>();

    private final KeyEventListener marks = (store, key, offset, length, event) -> {
        Mark mark = Mark.of(key, offset, length, event);
        if (mark != null) {
            batches.values().forEach(batch -> batch.reached(mark, store.slot()));
        }
    };

    /** @param standby whether the cluster is the standby of a pair */
    public Comparisons(
            Keyspace keyspace, NodeCondition condition, Supplier<ClusterView> view, BooleanSupplier standby,
            Supplier<BackgroundCommands> background, Faults faults) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.view = view;
        this.standby = standby;
        this.background = background;
        marking = faults.threads().with(ThreadPriority.BACKGROUND).pool("compare", 1, new LinkedBlockingQueue<>());
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return Command.family(Group.SERVER,
                Command.<NodeCall>container("COMPARE")
                        .doc(SINCE, "Depends on subcommand.", "A container for the internal commands of granary compare."),
                Command.of("COMPARE KEYS", "slots cursor", this::keys)
                        .doc(SINCE, "O(1) for every call", "Returns the next keys of some slots, in all databases.")
                        .flags(ADMIN, NOSCRIPT, NO_MULTI, WHOLE_KEYSPACE)
                        .tips("nondeterministic_output"),
                Command.of("COMPARE EXPECT", "token largest-bytes database name [database name ...]", this::expect)
                        .doc(SINCE, "O(N) where N is the number of names", "Names the keys that this connection compares next.")
                        .flags(ADMIN, NOSCRIPT, NO_MULTI),
                Command.of("COMPARE MARK", "", this::mark)
                        .doc(SINCE, "O(N) in the background, N elements",
                                "Digests expected keys on a primary. Its copies digest them at the same point of the replication log.")
                        .flags(ADMIN, NOSCRIPT, NO_MULTI),
                Command.of("COMPARE DIGESTS", "", this::digests)
                        .doc(SINCE, "O(N) where N is the number of names",
                                "Returns the digests of the expected keys, or null until the node has all.")
                        .flags(ADMIN, NOSCRIPT, NO_MULTI)
                        .tips("nondeterministic_output"));
    }

    /** Replies the next slot, its cursor, and then the database, the slot and the name of each key. Databases are numbered as in an RDB. */
    private void keys(NodeCall call) {
        requireUsable(call);
        KeyPage page = new KeyPage(keyspace, slots(call.request()), Arguments.count(call.request(), 3), this::requireHeld);
        requireRights(call, page.keys().stream().mapToInt(StoredKey::database));
        ReplyWriter reply = call.reply();
        reply.array(2 + 3L * page.keys().size());
        reply.integer(page.slot());
        reply.integer(page.cursor());
        for (StoredKey key : page.keys()) {
            reply.integer(keyspace.numbers().inFile(key.database()));
            reply.integer(key.slot());
            reply.bulk(key.name());
        }
    }

    private static SlotSet slots(Request request) {
        if (request.length(2) > SLOTS_CHARS_MAX) {
            throw Errors.SYNTAX;
        }
        try {
            return SlotSet.parse(request.toText(2));
        } catch (IllegalArgumentException _) {
            throw Errors.SYNTAX;
        }
    }

    private void expect(NodeCall call) {
        requireUsable(call);
        requireCommandOfMarks();
        Request request = call.request();
        if (request.count() % 2 != 0) {
            throw Errors.SYNTAX;
        }
        List<StoredKey> keys = new ArrayList<>();
        long heapBytes = 0;
        for (int i = FIRST_KEY; i < request.count(); i += 2) {
            requireRoom(heapBytes + request.length(i + 1));
            keys.add(key(request, i));
            heapBytes += keys.getLast().heapBytes();
        }
        requireRights(call, keys.stream().mapToInt(StoredKey::database).filter(database -> database != StoredKey.NO_DATABASE));
        keys.stream().mapToInt(StoredKey::slot).distinct().forEach(this::requireHeld);
        add(call.session(), new Batch(keyspace, Arguments.integer(request, 2), Arguments.count(request, 3), keys));
        call.reply().ok();
    }

    private StoredKey key(Request request, int at) {
        DatabaseNumbers numbers = keyspace.numbers();
        long number = Arguments.count(request, at);
        int database = numbers.hasInFile(number) ? numbers.fromFile((int) number) : StoredKey.NO_DATABASE;
        int slot = numbers.slotOf(Math.max(0, database), request.bytes(), request.offset(at + 1), request.length(at + 1));
        return new StoredKey(database, slot, request.toBytes(at + 1));
    }

    private void mark(NodeCall call) {
        Batch batch = batchOf(call);
        // the last offset of a closed site is final
        if (isClosedSite()) {
            throw new CommandException("TRYAGAIN this site is neither active nor a standby");
        }
        DeferredReply.answer(call, marking, () -> {
            try (BackgroundCommands commands = background.get()) {
                return batch.mark(commands, slot -> holds(slot) && !isClosedSite());
            }
        });
    }

    private boolean isClosedSite() {
        return condition.isInactiveSite() && !standby.getAsBoolean();
    }

    private void digests(NodeCall call) {
        List<String> digests = batchOf(call).digests();
        if (digests == null) {
            call.reply().nullArray();
        } else {
            remove(call.session());
            call.reply().array(digests.size());
            digests.forEach(call.reply()::bulk);
        }
    }

    private void requireUsable(NodeCall call) {
        if (!keyspace.clustered() || call.caller().standalone()) {
            throw Errors.err("This instance has cluster support disabled");
        }
        requireRights(call, IntStream.of(0));
    }

    /** Without the command, the node could neither apply a mark nor load it from its append-only file. MARK needs EXPECT first. */
    private void requireCommandOfMarks() {
        try (BackgroundCommands commands = background.get()) {
            if (commands.missing(List.of(Mark.COMMAND)) != null) {
                throw Errors.err("COMPARE needs the command " + Mark.COMMAND + ", which rename-command has removed");
            }
        }
    }

    /** Names and digests tell of the data. */
    private static void requireRights(NodeCall call, IntStream databases) {
        if (!databases.distinct().allMatch(call::mayReadAllKeysIn)) {
            throw new CommandException("NOPERM COMPARE needs the right to read all keys in all databases");
        }
    }

    /** Whether all keys of a slot are here. A slot that moves key by key has some at its target. */
    private boolean holds(int slot) {
        ClusterView now = view.get();
        return now.isOfMyShard(slot) && now.migratingTo(slot) == null && !condition.awaitsData() && !condition.emptied();
    }

    private void requireHeld(int slot) {
        if (!holds(slot)) {
            throw new CommandException("TRYAGAIN this node does not have all of slot " + slot + " at this moment");
        }
    }

    private static void requireRoom(long heapBytes) {
        if (heapBytes > HEAP_BYTES_MAX) {
            throw new CommandException("TRYAGAIN the comparisons at this node would need more than " + (HEAP_BYTES_MAX >> 20) + " MB");
        }
    }

    private Batch batchOf(NodeCall call) {
        Batch batch = batches.get(call.session());
        if (batch == null) {
            throw Errors.err("COMPARE EXPECT has to name the keys first");
        }
        return batch;
    }

    private synchronized void add(ClientSession session, Batch batch) {
        remove(session);
        requireRoom(batch.heapBytes() + batches.values().stream().mapToLong(Batch::heapBytes).sum());
        if (batches.isEmpty()) {
            keyspace.events().add(marks);
        }
        batches.put(session, batch);
    }

    private synchronized void remove(ClientSession session) {
        if (batches.remove(session) != null && batches.isEmpty()) {
            keyspace.events().remove(marks);
        }
    }

    @Override
    public void schedule(Tasks tasks) {
        tasks.every(SWEEP_MS, "the end of comparisons",
                () -> batches.keySet().stream().filter(session -> !session.channel().isActive()).forEach(this::remove));
    }

    @Override
    public void close() {
        marking.close();
    }
}
