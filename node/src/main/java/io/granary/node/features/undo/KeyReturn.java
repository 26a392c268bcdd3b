package io.granary.node.features.undo;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.modules.DataTypes;
import io.granary.node.commands.StagedRestore;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.Clock;
import io.granary.node.system.Deadline;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.DetachedTable;
import io.granary.slots.keyspace.FlushedKeys;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.types.PackedParts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One undo: it writes the flushed keys again, table by table, the latest flush first. It frees each key as soon as the key is back, so the
 * data take no more memory than before the flush. A key that exists again with another value is a conflict: its flushed value stays in the
 * table for a later undo. Any thread may read the figures.
 */
final class KeyReturn {

    private static final int KEYS_UNDER_ONE_LOCK = 50;
    private static final long BYTES_UNDER_ONE_LOCK = 64 << 10;
    /** How long this node or another owner may refuse writes, for example during a failover, before the undo gives up. */
    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final long RETRY_NANOS = 10_000_000;
    /** How long a snapshot for a replica may delay the undo of its keys. */
    private static final int SNAPSHOT_TRIES = 6000;

    private static final String WOULD_EVICT =
            "the memory is full, and other keys would be evicted. Raise the limit that memory_headroom_limit in INFO names, or that of the "
                    + "memory group";
    private static final String OTHER_DATA = "the node has other data now";
    private static final int NAMED_CONFLICTS_MAX = 10;
    /** Where RESTORE has its payload. */
    private static final int PAYLOAD = 3;

    /** Which keys one pass over a table stores. Each pass meets the keys that the earlier ones have left. */
    private enum Pass {
        WITHOUT_RULES,
        /** They follow their destinations, because a sample of the application would remove a rule that has none. */
        WITH_RULES,
        /** The keys that exist again, under the prefix. */
        COPYING;

        /** The lock of the slot is held. */
        boolean leavesOut(SlotStore store, long record) {
            return this != COPYING && FlushedKey.hasRules(store, record) != (this == WITH_RULES);
        }
    }

    /** A key on its way to the owner of its slot, which is null for this node. */
    private record Shipment(FlushedKey key, int slot, @Nullable NodeView owner) {}

    private final Keyspace keyspace;
    private final FlushedKeys flushed;
    private final Supplier<@Nullable ClusterView> view;
    private final Command<NodeCall> restore;
    private final UndoOptions options;
    private final Clock clock;
    private final Faults faults;
    private final long begunMs;
    private final List<String> namedConflicts = new CopyOnWriteArrayList<>();
    /** Whether the keys of the present table overwrite those that exist. */
    private boolean replacing;
    private volatile boolean running = true;
    private volatile long endedMs;
    private volatile boolean stopped;
    private volatile long restored;
    private volatile long newer;
    private volatile long conflicts;
    private volatile long copied;
    private volatile long elsewhere;
    private volatile String problem = "";

    /** @param view of the cluster; null if cluster mode is disabled */
    KeyReturn(
            Keyspace keyspace, Supplier<@Nullable ClusterView> view, Command<NodeCall> restore, UndoOptions options, Clock clock,
            Faults faults) {
        this.keyspace = keyspace;
        this.flushed = keyspace.flushed();
        this.view = view;
        this.restore = restore;
        this.options = options;
        this.clock = clock;
        this.faults = faults;
        begunMs = clock.unixMs();
    }

    boolean isRunning() {
        return running;
    }

    /** The unix time at which the undo has ended. */
    long endedMs() {
        return endedMs;
    }

    /** Keys that are back. */
    long restored() {
        return restored;
    }

    /** Keys that did not come back under their own names, because a client has written them since. */
    long newer() {
        return newer;
    }

    /** The {@link #newer} keys whose flushed values are still kept. */
    long conflicts() {
        return conflicts;
    }

    /** The first of them, quoted as redis-cli does. */
    List<String> namedConflicts() {
        return List.copyOf(namedConflicts);
    }

    /** The {@link #newer} keys whose flushed values were stored under the prefix. */
    long copied() {
        return copied;
    }

    /** Keys that are still kept, because their slots now belong to another node. */
    long elsewhere() {
        return elsewhere;
    }

    /** Why the undo has ended early or is incomplete; empty otherwise. */
    String problem() {
        return problem;
    }

    /** Whether this node had deleted keys, and all of them are back or were written since. */
    boolean hasBroughtAllBack() {
        return problem.isEmpty() && elsewhere == 0 && restored + newer > 0;
    }

    /** Ends the undo after its current step. */
    void stop(String reason) {
        note(reason);
        stopped = true;
    }

    private void note(String reason) {
        problem = problem.isEmpty() && running ? reason : problem;
    }

    void run(BackgroundCommands commands, MovedKeys moved) {
        List<DetachedTable> left = new ArrayList<>();
        try {
            awaitFlushed();
            for (DetachedTable table = next(); table != null; table = next()) {
                try {
                    bringBack(table, commands, moved);
                } finally {
                    left.addFirst(table);
                }
                table.rewind();
                if (table.first() == SlotStore.NONE) {
                    flushed.putBack(left.removeFirst());
                }
            }
            awaitSafe(commands);
        } finally {
            left.forEach(flushed::putBack);
            endedMs = clock.unixMs();
            running = false;
        }
    }

    /** Waits until the tables of the flush are there: some may still be counted, or be read by a snapshot. */
    private void awaitFlushed() {
        for (int i = 0; i < SNAPSHOT_TRIES && !stopped && keyspace.isFlushing();) {
            if (!keyspace.reclaim()) {
                LockSupport.parkNanos(RETRY_NANOS);
                i++;
            }
        }
    }

    /** An operator who sees the end of the undo relies on the keys. So they have to outlive a crash as confirmed writes do. */
    private void awaitSafe(BackgroundCommands commands) {
        if (!Deadline.inNanos(clock, TIMEOUT_NANOS).await(RETRY_NANOS, commands::makeSafe)) {
            stop("the last keys are not in the append-only file, or not at enough replicas");
        }
    }

    private @Nullable DetachedTable next() {
        return stopped ? null : flushed.take(begunMs);
    }

    /** Only the latest flush of a store replaces keys. An earlier one would overwrite what has just come back. */
    private void bringBack(DetachedTable table, BackgroundCommands commands, MovedKeys moved) {
        replacing = options.replace() && table.isOfLatestFlush();
        for (Pass pass : Pass.values()) {
            table.rewind();
            if ((pass == Pass.COPYING && options.prefix() == null) || !walk(table, pass, commands, moved)) {
                return;
            }
        }
    }

    /** Returns whether it has reached the end of the table. */
    private boolean walk(DetachedTable table, Pass pass, BackgroundCommands commands, MovedKeys moved) {
        SlotStore store = table.store();
        long progressNanos = clock.nanos();
        while (!stopped && table.first() != SlotStore.NONE) {
            ClusterView cluster = view.get();
            boolean away = cluster != null && !cluster.isMine(store.slot());
            if (away && (!options.moved() || cluster.owner(store.slot()) == null || !keyspace.numbers().areDistributed(store.database()))) {
                countAsElsewhere(table);
                return false;
            }
            if (pass == Pass.WITH_RULES && store.type(table.first()) != ValueType.TIME_SERIES.code) {
                table.skipFirst();
                continue;
            }
            String refusal;
            try {
                refusal = FlushedKey.needsParts(store, table.first()) ? bringBackInParts(table, pass, commands, moved)
                        : away || pass == Pass.COPYING ? send(table, pass, commands, moved) : write(table, pass, commands);
            } catch (HeldLongException _) {
                refusal = "a script is busy";
            } catch (IOException failure) {
                refusal = String.valueOf(failure.getMessage());
            }
            if (refusal.isEmpty()) {
                progressNanos = clock.nanos();
            } else if (clock.nanos() - progressNanos > TIMEOUT_NANOS) {
                if (away) {
                    countAsElsewhere(table);
                }
                stop(refusal);
            } else {
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return !stopped;
    }

    private void countAsElsewhere(DetachedTable table) {
        table.rewind();
        elsewhere += table.size();
    }

    // ---- keys of this node's slots

    /** Writes some keys. Returns why the node does not accept them at this moment, or an empty text. */
    private String write(DetachedTable table, Pass pass, BackgroundCommands commands) {
        if (commands.memoryRefusal() != null) {
            stop("the memory is full");
            return "";
        }
        // a group may look emptier than it is
        if (keyspace.groups().active() && keyspace.isRegrouping()) {
            return "the node is still counting the keys of its changed memory groups";
        }
        int database = table.store().database();
        if (database < 0) {
            stop(OTHER_DATA);
            return "";
        }
        commands.select(database);
        // the log reads long arguments at the end of the step
        try (Arena arena = new GatedArena()) {
            boolean ran = commands.holdsLease() && commands.inOwnSlot(table.store().slot(), () -> {
                // SWAPDB may have given the keys another database meanwhile
                if (table.store().database() == database) {
                    writeSome(table, pass, commands, arena);
                }
            });
            return ran ? "" : "the node does not accept writes";
        }
    }

    private void writeSome(DetachedTable table, Pass pass, BackgroundCommands commands, Arena arena) {
        long bytes = 0;
        for (int i = 0; i < KEYS_UNDER_ONE_LOCK && bytes < BYTES_UNDER_ONE_LOCK && !stopped; i++) {
            long record = table.first();
            if (record == SlotStore.NONE || FlushedKey.needsParts(table.store(), record)) {
                return;
            }
            if (pass.leavesOut(table.store(), record)) {
                table.skipFirst();
            } else if (!discardIfUnusable(table, record)) {
                bytes += writeOne(FlushedKey.of(table, record, replacing), pass, commands, arena);
            }
        }
    }

    /** Returns the size of the request. */
    private long writeOne(FlushedKey key, Pass pass, BackgroundCommands commands, Arena arena) {
        if (needsEviction(key, commands)) {
            stop(WOULD_EVICT);
            return 0;
        }
        List<MemorySegment> words = key.restore(arena);
        Request request = request(words, arena);
        String refusal = commands.repeat(restore, request);
        if (refusal == null) {
            stored(key, pass, key.attributes().stream().map(attribute -> runLocked(attribute, commands, arena)).toList());
        } else if (!exists(refusal)) {
            stop(refusal);
        } else {
            existing(key, pass, ReturnedIndexes.merge(key, replacing, commands, arena)
                    || key.equalsSuccessor(words.get(PAYLOAD), arena));
        }
        return request.size();
    }

    /** A key that a client has written since needs no room if it stays as it is. */
    private static boolean needsEviction(FlushedKey key, BackgroundCommands commands) {
        int database = key.store().database();
        if (!commands.wouldEvict(database, key.name(), key.bytes())) {
            return false;
        }
        long present = key.successor();
        long growth = present == SlotStore.NONE ? key.bytes() : key.replaces() ? key.bytes() - key.store().memoryUsage(present) : 0;
        return growth > 0 && commands.wouldEvict(database, key.name(), growth);
    }

    // ---- keys of slots that belong to another node now, and copies, which belong to any slot

    /** Sends some keys to the owners of their slots. Returns why they have not stored all of them, or an empty text. */
    private String send(DetachedTable table, Pass pass, BackgroundCommands commands, MovedKeys moved) throws IOException {
        SlotStore store = table.store();
        try (Arena arena = new GatedArena()) {
            List<Shipment> shipments = new ArrayList<>();
            List<List<MemorySegment>> requests = new ArrayList<>();
            StripeLock lock = keyspace.lock(store.slot());
            lock.lock();
            try {
                long bytes = 0;
                for (long record : table.first(MovedKeys.REQUESTS_MAX)) {
                    boolean leftOut = pass.leavesOut(store, record);
                    // a table can skip only its first record
                    if (bytes >= BYTES_UNDER_ONE_LOCK || FlushedKey.needsParts(store, record) || (leftOut && !shipments.isEmpty())) {
                        break;
                    }
                    if (leftOut) {
                        table.skipFirst();
                    } else if (!discardIfUnusable(table, record)) {
                        shipments.add(shipment(table, record, pass, arena));
                        requests.add(shipments.getLast().key().restore(arena));
                        bytes += requests.getLast().stream().mapToLong(MemorySegment::byteSize).sum();
                    }
                }
            } finally {
                lock.unlock();
            }
            String[] refusals = deliver(shipments, requests, commands, moved);
            String first = "";
            for (int i = 0; i < refusals.length; i++) {
                String refusal = settle(shipments.get(i), pass, refusals[i], commands, moved);
                first = first.isEmpty() ? refusal : first;
            }
            return first;
        }
    }

    private Shipment shipment(DetachedTable table, long record, Pass pass, Arena arena) throws IOException {
        int database = table.store().database();
        if (database < 0) {
            stop(OTHER_DATA);
            throw new IOException(OTHER_DATA);
        }
        FlushedKey key = FlushedKey.of(table, record, replacing);
        MemorySegment prefix = options.prefix();
        if (pass == Pass.COPYING && prefix != null) {
            key = key.withPrefix(prefix, options.withLabels(), arena);
        }
        int slot = keyspace.numbers().slotOf(database, key.name(), 0, key.nameLength());
        ClusterView cluster = view.get();
        if (cluster == null || cluster.isMine(slot)) {
            return new Shipment(key, slot, null);
        }
        NodeView owner = cluster.owner(slot);
        if (owner == null) {
            throw new IOException("slot " + slot + " has no owner");
        }
        return new Shipment(key, slot, owner);
    }

    /** Runs a request for each key, in one round trip for each owner. Returns the error of each request, or an empty text. */
    private String[] deliver(List<Shipment> shipments, List<List<MemorySegment>> requests, BackgroundCommands commands, MovedKeys moved) {
        Map<NodeId, List<Integer>> byOwner = new HashMap<>();
        List<List<Integer>> batches = new ArrayList<>();
        for (int i = 0; i < shipments.size(); i++) {
            NodeView owner = shipments.get(i).owner();
            if (owner == null) {
                batches.add(List.of(i));
            } else {
                byOwner.computeIfAbsent(owner.id(), _ -> new ArrayList<>()).add(i);
            }
        }
        batches.addAll(byOwner.values());
        String[] refusals = new String[shipments.size()];
        for (List<Integer> batch : batches) {
            Shipment first = shipments.get(batch.getFirst());
            try {
                if (first.owner() == null) {
                    requireRoom(first.key(), commands);
                }
                List<Frame> replies = call(first, batch.stream().map(requests::get).toList(), commands, moved);
                for (int i = 0; i < batch.size(); i++) {
                    refusals[batch.get(i)] = errorOf(replies.get(i));
                }
            } catch (IOException failure) {
                batch.forEach(i -> refusals[i] = String.valueOf(failure.getMessage()));
            }
        }
        return refusals;
    }

    /** Handles the owner's reply to a key. Returns why the key has to wait, or an empty text. */
    private String settle(Shipment shipment, Pass pass, String refusal, BackgroundCommands commands, MovedKeys moved) {
        FlushedKey key = shipment.key();
        if (refusal.isEmpty()) {
            List<List<MemorySegment>> attributes = key.attributes();
            try {
                stored(key, pass, attributes.isEmpty() ? List.of() : call(shipment, attributes, commands, moved));
            } catch (IOException failure) {
                stored(key, pass, List.of(new Frame.ErrorFrame(String.valueOf(failure.getMessage()))));
            }
        } else if (!exists(refusal)) {
            NodeView owner = shipment.owner();
            return owner == null ? refusal : owner.address() + ": " + refusal;
        } else if (key.table().first() == key.address()) {
            // otherwise an earlier key has to wait, and this one is sent again with it
            existing(key, pass, false);
        }
        return "";
    }

    private List<Frame> call(Shipment shipment, List<List<MemorySegment>> requests, BackgroundCommands commands, MovedKeys moved)
            throws IOException {
        SlotStore store = shipment.key().store();
        NodeView owner = shipment.owner();
        int database = store.database();
        if (database < 0) {
            throw new IOException(OTHER_DATA);
        }
        return owner == null ? requests.stream().map(request -> runHere(store, shipment.slot(), request, commands)).toList()
                : moved.send(owner, keyspace.numbers().forClients(database), requests);
    }

    // ---- long compressed lists and streams

    /** As {@link #write} or {@link #send}, for the first key. It reads the value without a lock, as a snapshot does. */
    private String bringBackInParts(DetachedTable table, Pass pass, BackgroundCommands commands, MovedKeys moved) throws IOException {
        SlotStore store = table.store();
        long record = table.first();
        if (discardIfUnusable(table, record)) {
            return "";
        }
        try (Arena arena = new GatedArena()) {
            Shipment shipment = shipment(table, record, pass, arena);
            FlushedKey key = shipment.key();
            String missing = commands.missing(
                    List.of("EXISTS", "EXPIRE", "PERSIST", "PEXPIREAT", key.replaces() ? "RENAME" : "RENAMENX", "UNLINK"));
            if (missing != null) {
                stop("rename-command has removed " + missing);
                return "";
            }
            Frame reply = StagedRestore.run(key.name().toArray(ValueLayout.JAVA_BYTE), "undo" + begunMs, (temporary, receiver) -> {
                if (shipment.owner() == null) {
                    requireRoom(key, commands);
                }
                writeParts(store, record, temporary, receiver);
            }, store.expiry(record), key.replaces(), request -> call(shipment, List.of(request), commands, moved).getFirst());
            return settle(shipment, pass, errorOf(reply), commands, moved);
        }
    }

    /** The flushed value stays in memory until its copy is complete. */
    private static void requireRoom(FlushedKey key, BackgroundCommands commands) throws IOException {
        if (commands.memoryRefusal() != null || commands.wouldEvict(key.store().database(), key.name(), key.bytes())) {
            throw new IOException(WOULD_EVICT);
        }
        if (commands.requestMemory(MemoryConsumer.BACKGROUND, key.bytes()) != Grant.NOW) {
            throw new IOException("a copy of the key " + DamagedKeys.shown(key.store(), key.address()) + " does not fit. Add memory");
        }
    }

    private void writeParts(SlotStore store, long record, byte[] key, RestoreParts.Receiver receiver) throws IOException {
        try (PackedParts leaves = new PackedParts(DataTypes.KINDS, store.newTrees());
                RestoreParts parts = new RestoreParts(key, ValueType.of(store.type(record)), receiver)) {
            leaves.forEach(store, record, leaf -> {
                try {
                    if (stopped) {
                        throw new IOException(problem);
                    }
                    parts.add(leaf.segment());
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            });
            parts.flush();
        } catch (UncheckedIOException failure) {
            throw failure.getCause();
        }
    }

    /** SWAPDB moves the temporary key together with the store. */
    private static Frame runHere(SlotStore store, int slot, List<MemorySegment> words, BackgroundCommands commands) {
        Frame[] reply = {new Frame.ErrorFrame("the node does not accept writes")};
        int database = store.database();
        if (database >= 0 && commands.holdsLease()) {
            commands.select(database);
            try (Arena arena = new GatedArena()) {
                commands.inOwnSlot(slot, () -> {
                    if (store.database() == database) {
                        reply[0] = runLocked(words, commands, arena);
                    }
                });
            }
        }
        return reply[0];
    }

    // ---- all keys

    private static Request request(List<MemorySegment> words, Arena arena) {
        return InternalRequests.of(arena, words.toArray(MemorySegment[]::new));
    }

    private static Frame runLocked(List<MemorySegment> words, BackgroundCommands commands, Arena arena) {
        Request request = request(words, arena);
        String missing = commands.missing(List.of(request.toText(0)));
        return missing == null ? commands.run(request) : new Frame.ErrorFrame("rename-command has removed " + missing);
    }

    private static String errorOf(Frame reply) {
        return reply.isError() ? reply.text() : "";
    }

    private static boolean exists(String refusal) {
        return refusal.startsWith("BUSYKEY");
    }

    private boolean isExpired(SlotStore store, long record) {
        long expiryMs = store.expiry(record);
        return expiryMs >= 0 && expiryMs <= clock.unixMs();
    }

    /** Frees a key that is damaged or has expired. Returns whether it has done so. */
    private boolean discardIfUnusable(DetachedTable table, long record) {
        if (FlushedKey.isDamaged(table.store(), record)) {
            faults.leftOut("UNDO", DamagedKeys.shown(table.store(), record));
        } else if (!isExpired(table.store(), record)) {
            return false;
        }
        table.remove(record);
        return true;
    }

    /**
     * The owner has the value of a key. If it has refused the attributes, the flushed key stays, so that REPLACE can complete it.
     *
     * @param replies to the {@link FlushedKey#attributes}
     */
    private void stored(FlushedKey key, Pass pass, List<Frame> replies) {
        String refusal = replies.stream().filter(Frame::isError).map(Frame::text).findFirst().orElse(null);
        if (refusal != null && !isExpired(key.store(), key.address())) {
            note("the key " + DamagedKeys.shown(key.store(), key.address()) + " is back without its BLESS or LIMIT: " + refusal);
            if (key.table().first() == key.address()) {
                key.table().skipFirst();
            }
            return;
        }
        if (key.table().counts(key.address())) {
            restored += pass == Pass.COPYING ? 0 : 1;
            copied += pass == Pass.COPYING ? 1 : 0;
        }
        key.table().remove(key.address());
    }

    /**
     * The name of the first key is taken.
     *
     * @param redundant whether the present key has all that the flushed one has
     */
    private void existing(FlushedKey key, Pass pass, boolean redundant) {
        boolean counts = key.table().counts(key.address());
        newer += counts && pass != Pass.COPYING ? 1 : 0;
        if (redundant || !counts) {
            key.table().remove(key.address());
            return;
        }
        if (pass == Pass.COPYING || options.prefix() == null) {
            if (conflicts < NAMED_CONFLICTS_MAX) {
                namedConflicts.add(DamagedKeys.shown(key.store(), key.address()));
            }
            conflicts += 1;
        }
        key.table().skipFirst();
    }
}
