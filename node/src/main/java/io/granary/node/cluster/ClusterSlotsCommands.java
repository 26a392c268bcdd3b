package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.OperatorRequest;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/** The CLUSTER subcommands about slots: who owns them, and which keys of theirs are here. */
public final class ClusterSlotsCommands {

    private static final CommandException INVALID_SLOT = Errors.err("Invalid or out of range slot");

    private final ClusterServices services;
    private final OperatorReplies replies;
    private final SetSlotCommand setSlot;
    private final FlushSlotCommand flushSlot;

    ClusterSlotsCommands(ClusterServices services, SetSlotCommand setSlot) {
        this.services = services;
        this.setSlot = setSlot;
        this.flushSlot = new FlushSlotCommand(services);
        this.replies = new OperatorReplies(services);
    }

    public List<Command<SlotCall>> table() {
        return Command.family(
                Group.CLUSTER,
                Command.of("CLUSTER ADDSLOTS", "slot [slot ...]", services.inCluster(this::addSlots))
                        .doc("3.0.0", "O(N) where N is the total number of hash slot arguments",
                                "Assigns new hash slots to a node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER ADDSLOTSRANGE", "start-slot end-slot [start-slot end-slot ...]",
                                services.inCluster(this::addSlotsRange))
                        .doc("7.0.0", "O(N), N slots in the ranges.", "Assigns new hash slot ranges to a node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER COUNTKEYSINSLOT", "slot", services.inCluster(this::countKeysInSlot))
                        .reach(Reach.FILTERED)
                        .doc("3.0.0", "O(1)", "Returns the number of keys in a hash slot.")
                        .flags(STALE, WHOLE_KEYSPACE),
                Command.of("CLUSTER DELSLOTS", "slot [slot ...]", services.inCluster(this::delSlots))
                        .doc("3.0.0", "O(N) where N is the total number of hash slot arguments",
                                "Sets hash slots as unbound for a node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER DELSLOTSRANGE", "start-slot end-slot [start-slot end-slot ...]",
                                services.inCluster(this::delSlotsRange))
                        .doc("7.0.0", "O(N), N slots in the ranges.", "Sets hash slot ranges as unbound for a node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                flushSlot.row(),
                flushSlot.trimRow(),
                Command.of("CLUSTER FLUSHSLOTS", "", services.inCluster(this::flushSlots))
                        .doc("3.0.0", "O(1)", "Deletes all slots information from a node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER GETKEYSINSLOT", "slot count", services.inCluster(this::getKeysInSlot))
                        .reach(Reach.FILTERED)
                        .doc("3.0.0", "O(N) where N is the number of requested keys",
                                "Returns the key names in a hash slot.")
                        .flags(STALE, WHOLE_KEYSPACE)
                        .tips("nondeterministic_output"),
                Command.of("CLUSTER KEYSLOT", "key:string", this::keySlot)
                        .reach(Reach.REQUEST)
                        .doc("3.0.0", "O(N) where N is the number of bytes in the key", "Returns the hash slot for a key.")
                        .flags(STALE),
                setSlot.row());
    }

    private void addSlots(SlotCall call) {
        add(call, slots(call.request()));
    }

    private void delSlots(SlotCall call) {
        delete(call, slots(call.request()));
    }

    private void addSlotsRange(SlotCall call) {
        add(call, slotsOfRanges(call.request(), "cluster|addslotsrange"));
    }

    private void delSlotsRange(SlotCall call) {
        delete(call, slotsOfRanges(call.request(), "cluster|delslotsrange"));
    }

    private void add(SlotCall call, int[] slots) {
        setSlot.adding(slots);
        replies.ok(call, new OperatorRequest.AddSlots(slots));
        setSlot.awaitReturningKeys();
    }

    private void delete(SlotCall call, int[] slots) {
        setSlot.deleting(slots);
        replies.ok(call, new OperatorRequest.DelSlots(slots));
    }

    private static int[] slots(Request request) {
        return IntStream.range(2, request.count()).map(i -> slot(request, i)).toArray();
    }

    private static int[] slotsOfRanges(Request request, String command) {
        if (request.count() % 2 == 1) {
            throw Errors.wrongArity(command);
        }
        return slotsOfRanges(request, 2);
    }

    /** The slots of the pairs of arguments from an index on. */
    static int[] slotsOfRanges(Request request, int from) {
        // one more than there are: then some are named twice, which is refused whatever else is named
        int[] slots = new int[Slot.COUNT + 1];
        int count = 0;
        for (int i = from; i < request.count(); i += 2) {
            int first = slot(request, i);
            int last = slot(request, i + 1);
            if (first > last) {
                throw Errors.err("start slot number " + first + " is greater than end slot number " + last);
            }
            for (int slot = first; slot <= last && count < slots.length; slot++) {
                slots[count++] = slot;
            }
        }
        return Arrays.copyOf(slots, count);
    }

    /** The number of a slot in an argument. */
    public static int slot(Request request, int argument) {
        long slot = Arguments.integer(request, argument, INVALID_SLOT);
        if (!Slot.isValid(slot)) {
            throw INVALID_SLOT;
        }
        return (int) slot;
    }

    private void flushSlots(SlotCall call) {
        if (call.keyspace().size() != 0) {
            throw Errors.err("DB must be empty to perform CLUSTER FLUSHSLOTS.");
        }
        replies.ok(call, new OperatorRequest.FlushSlots());
    }

    private void keySlot(SlotCall call) {
        Request request = call.request();
        call.reply().integer(Slot.of(request.bytes(), request.offset(2), request.length(2)));
    }

    private void countKeysInSlot(SlotCall call) {
        long slot = call.integerArg(2);
        if (!Slot.isValid(slot)) {
            throw Errors.err("Invalid slot");
        }
        Progress earlier = call.progress();
        // Nodes and tools decide from the count of a slot in transit whether any key is left, so it includes the keys of all users.
        NameFilter counted = isInTransit((int) slot) ? NameFilter.ALL : call.countedKeys();
        if (!counted.isAll()) {
            SlotWalk walk = earlier instanceof SlotWalk begun ? begun : new SlotWalk((int) slot);
            while (walk.step(call.keyspace(), () -> stores(call, (int) slot), (_, store, record) -> matches(counted, store, record))) {
                call.pause(walk);
            }
            call.reply().integer(walk.accepted());
            return;
        }
        StripeLock lock = call.keyspace().lock((int) slot);
        lock.lock();
        try {
            boolean markers = showsMarkers((int) slot);
            call.reply().integer(stores(call, (int) slot).stream()
                    .mapToLong(store -> markers ? store.size() : store.sizeWithoutMarkers())
                    .sum() + emptiedQueues(call, (int) slot).size());
        } finally {
            lock.unlock();
        }
    }

    /** A tool has to migrate a queue to which popped elements may return, even if it is empty. */
    private List<byte[]> emptiedQueues(SlotCall call, int slot) {
        return isInTransit(slot) ? call.keyspace().deliveries().emptiedQueues(slot, stores(call, slot)) : List.of();
    }

    private static boolean matches(NameFilter names, SlotStore store, long record) {
        return names.matches(store.memory(), store.keyOffset(record), store.keyLength(record));
    }

    private void getKeysInSlot(SlotCall call) {
        long slot = call.integerArg(2);
        long count = call.integerArg(3);
        if (!Slot.isValid(slot) || count < 0) {
            throw Errors.err("Invalid slot or number of keys");
        }
        // the slot may have keys of other databases, in which the user has other rights
        Map<Integer, NameFilter> filters = new HashMap<>();
        Function<SlotStore, NameFilter> readable = store -> filters.computeIfAbsent(store.database(), ((NodeCall) call)::readableKeysIn);
        if (isInTransit((int) slot) || mayReadAll(call, (int) slot, readable)) {
            replyFirstKeys(call, (int) slot, count, readable);
        } else {
            replyReadableKeys(call, (int) slot, count, readable);
        }
    }

    private boolean mayReadAll(SlotCall call, int slot, Function<SlotStore, NameFilter> readable) {
        StripeLock lock = call.keyspace().lock(slot);
        lock.lock();
        try {
            return stores(call, slot).stream().map(readable).allMatch(NameFilter::isAll);
        } finally {
            lock.unlock();
        }
    }

    /** Skips no key, but refuses if the user may not read one. A tool hands a slot over when the list is empty. */
    private void replyFirstKeys(SlotCall call, int slot, long count, Function<SlotStore, NameFilter> readable) {
        StripeLock lock = call.keyspace().lock(slot);
        lock.lock();
        try {
            List<SlotStore> stores = stores(call, slot);
            boolean markers = showsMarkers(slot);
            long[][] records = new long[stores.size()][];
            long keys = 0;
            boolean hidden = false;
            for (int i = 0; i < stores.size(); i++) {
                SlotStore store = stores.get(i);
                List<SlotStore> before = stores.subList(0, i);
                records[i] = records(store, (int) Math.min(count - keys, store.size()), record -> isListed(before, store, record, markers));
                keys += records[i].length;
                hidden |= !Arrays.stream(records[i]).allMatch(record -> matches(readable.apply(store), store, record));
            }
            List<byte[]> queues = emptiedQueues(call, slot).stream().limit(count - keys).toList();
            if (hidden || !stores.stream().map(readable).allMatch(filter -> queues.stream().allMatch(filter::matches))) {
                throw call.denied("*", "all keys of a slot that is migrating or belongs to another shard");
            }
            long mark = call.reply().buffer().mark();
            for (int i = 0; i < stores.size(); i++) {
                for (long record : records[i]) {
                    replyKey(call.reply(), stores.get(i), record);
                }
            }
            queues.forEach(call.reply()::bulk);
            call.reply().arrayBefore(mark, keys + queues.size());
        } finally {
            lock.unlock();
        }
    }

    private void replyReadableKeys(SlotCall call, int slot, long count, Function<SlotStore, NameFilter> readable) {
        long mark = call.reply().buffer().mark();
        SlotWalk walk = new SlotWalk(slot);
        SlotWalk.Visitor visitor = (before, store, record) -> {
            boolean listed = walk.accepted() < count && matches(readable.apply(store), store, record)
                    && isListed(before, store, record, false);
            if (listed) {
                replyKey(call.reply(), store, record);
            }
            return listed;
        };
        boolean more = true;
        while (more && walk.accepted() < count) {
            more = walk.step(call.keyspace(), () -> stores(call, slot), visitor);
        }
        call.reply().arrayBefore(mark, walk.accepted());
    }

    /**
     * The stores of a slot in the selected database. Those of standalone servers belong to database 0. So do all stores of a slot in
     * transit, because redis-cli and {@link ReturningKeys} ask only for this database: MIGRATE moves a key with those of the same name.
     */
    private List<SlotStore> stores(SlotCall call, int slot) {
        DatabaseNumbers numbers = call.keyspace().numbers();
        boolean moves = isInTransit(slot);
        return call.keyspace().stores(slot).stream().filter(store -> store.database() == call.database()
                || call.database() == 0 && (moves || numbers.isStandalone(store.database()))).toList();
    }

    /** Whether a slot is open, or belongs to another shard. A repair closes such a slot for a moment before it moves the keys. */
    private boolean isInTransit(int slot) {
        ClusterView view = services.view();
        return view.migratingTo(slot) != null || view.importingFrom(slot) != null || !view.isOfMyShard(slot);
    }

    /**
     * The markers of following are no keys for clients. But a tool must find them in a slot that it has to empty, because SETSLOT, RESET
     * and REPLICATE refuse while they are there.
     */
    private boolean showsMarkers(int slot) {
        return isInTransit(slot);
    }

    /** A name that is in several databases is listed only with the first of them. */
    private static boolean isListed(List<SlotStore> before, SlotStore store, long record, boolean markers) {
        return (markers || !ReservedKeys.isOfFollowing(store.memory(), store.keyOffset(record), store.keyLength(record)))
                && before.stream().allMatch(other -> other.find(store.key(record)) == SlotStore.NONE);
    }

    private static void replyKey(ReplyWriter reply, SlotStore store, long record) {
        reply.bulk(store.memory(), store.keyOffset(record), store.keyLength(record));
    }

    /** The first wanted records of a scan. */
    private static long[] records(SlotStore store, int count, LongPredicate wanted) {
        long[] records = new long[count];
        int[] filled = {0};
        long cursor = 0;
        do {
            cursor = store.table().scan(cursor, count, record -> {
                if (filled[0] < count && wanted.test(record)) {
                    records[filled[0]++] = record;
                }
            });
        } while (cursor != 0 && filled[0] < count);
        return Arrays.copyOf(records, filled[0]);
    }
}
