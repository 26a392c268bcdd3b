package io.granary.node.features.undo;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.modules.DataTypes;
import io.granary.node.commands.StagedRestore;
import io.granary.node.commands.ValuePayload;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.system.Clock;
import io.granary.node.system.Deadline;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.DetachedTable;
import io.granary.slots.keyspace.FlushedKeys;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.types.PackedParts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One undo: it writes the flushed keys again, table by table, the latest flush first. It frees each key as soon as the key is back, so the
 * data take no more memory than before the flush. Any thread may read its figures.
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
            "the memory is full, and other keys would be evicted. Raise maxmemory, or the limit of the memory group";
    private static final byte[] RESTORE = "RESTORE".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] ABSTTL = "ABSTTL".getBytes(StandardCharsets.US_ASCII);

    private final Keyspace keyspace;
    private final FlushedKeys flushed;
    private final Supplier<@Nullable ClusterView> view;
    private final Command<NodeCall> restore;
    private final ReturnedIndexes indexes;
    private final boolean alsoMoved;
    private final Clock clock;
    private final Faults faults;
    private final long begunMs;
    private volatile boolean running = true;
    private volatile boolean stopped;
    private volatile long restored;
    private volatile long newer;
    private volatile long elsewhere;
    private volatile String problem = "";

    /**
     * @param view of the cluster; null if cluster mode is disabled
     * @param alsoMoved whether keys of slots that belong to other nodes now go to these nodes
     */
    KeyReturn(
            Keyspace keyspace, Supplier<@Nullable ClusterView> view, Command<NodeCall> restore, ReturnedIndexes indexes, boolean alsoMoved,
            Clock clock, Faults faults) {
        this.keyspace = keyspace;
        this.flushed = keyspace.flushed();
        this.view = view;
        this.restore = restore;
        this.indexes = indexes;
        this.alsoMoved = alsoMoved;
        this.clock = clock;
        this.faults = faults;
        begunMs = clock.unixMs();
    }

    boolean isRunning() {
        return running;
    }

    /** Keys that are back. */
    long restored() {
        return restored;
    }

    /** Keys that did not come back, because a client has written them since. */
    long newer() {
        return newer;
    }

    /** Keys that are still kept, because their slots now belong to another node. */
    long elsewhere() {
        return elsewhere;
    }

    /** Why the undo has ended early; empty if it has not. */
    String problem() {
        return problem;
    }

    /** Whether this node had deleted keys, and all of them are back or were written since. */
    boolean hasBroughtAllBack() {
        return problem.isEmpty() && elsewhere == 0 && restored + newer > 0;
    }

    /** Ends the undo after its current step. */
    void stop(String reason) {
        problem = problem.isEmpty() && running ? reason : problem;
        stopped = true;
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
                if (table.first() == SlotStore.NONE) {
                    flushed.putBack(left.removeFirst());
                }
            }
            awaitSafe(commands);
        } finally {
            left.forEach(flushed::putBack);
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

    private void bringBack(DetachedTable table, BackgroundCommands commands, MovedKeys moved) {
        int slot = table.store().slot();
        long progressNanos = clock.nanos();
        while (!stopped && table.first() != SlotStore.NONE) {
            ClusterView cluster = view.get();
            boolean away = cluster != null && !cluster.isMine(slot);
            NodeView owner = away ? cluster.owner(slot) : null;
            if (away && (!alsoMoved || owner == null || !keyspace.numbers().areDistributed(table.store().database()))) {
                elsewhere += table.size();
                return;
            }
            String refusal = needsParts(table.store(), table.first()) ? bringBackInParts(table, owner, commands, moved)
                    : owner == null ? write(table, commands) : send(table, owner, moved);
            if (refusal.isEmpty()) {
                progressNanos = clock.nanos();
            } else if (clock.nanos() - progressNanos > TIMEOUT_NANOS) {
                elsewhere += away ? table.size() : 0;
                stop(refusal);
            } else {
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    // ---- keys of this node's slots

    /** Writes some keys. Returns why the node does not accept them at this moment, or an empty text. */
    private String write(DetachedTable table, BackgroundCommands commands) {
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
            stop("the node has other data now");
            return "";
        }
        commands.select(database);
        // the log reads long arguments at the end of the step
        try (Arena arena = Arena.ofConfined()) {
            boolean ran = commands.holdsLease() && commands.inOwnSlot(table.store().slot(), () -> {
                // SWAPDB may have given the keys another database meanwhile
                if (table.store().database() == database) {
                    writeSome(table, commands, arena);
                }
            });
            return ran ? "" : "the node does not accept writes";
        }
    }

    private void writeSome(DetachedTable table, BackgroundCommands commands, Arena arena) {
        long bytes = 0;
        for (int i = 0; i < KEYS_UNDER_ONE_LOCK && bytes < BYTES_UNDER_ONE_LOCK; i++) {
            long record = table.first();
            if (record == SlotStore.NONE || needsParts(table.store(), record)) {
                return;
            }
            if (isDamaged(table.store(), record)) {
                faults.leftOut("UNDO", DamagedKeys.shown(table.store(), record));
            } else if (!isExpired(table.store(), record)) {
                if (needsEviction(table.store(), record, commands)) {
                    stop(WOULD_EVICT);
                    return;
                }
                Request request = InternalRequests.of(arena, arguments(table.store(), record, arena).toArray(MemorySegment[]::new));
                bytes += request.size();
                String refusal = commands.repeat(restore, request);
                if (!count(table, record, refusal == null ? "" : refusal)) {
                    stop(String.valueOf(refusal));
                    return;
                }
                if (refusal != null) {
                    indexes.add(table.store(), record, commands, arena);
                }
            }
            table.freeFirst();
        }
    }

    /** A key that a client has written since needs no room, because it stays as it is. */
    private static boolean needsEviction(SlotStore store, long record, BackgroundCommands commands) {
        MemorySegment key = store.memory().asSlice(store.keyOffset(record), store.keyLength(record));
        return commands.wouldEvict(store.database(), key, store.memoryUsage(record))
                && store.find(key, 0, store.keyLength(record)) == SlotStore.NONE;
    }

    // ---- keys of slots that belong to another node now

    /** Sends some keys to the owner of their slot. Returns why it has not stored all of them, or an empty text. */
    private String send(DetachedTable table, NodeView owner, MovedKeys moved) {
        SlotStore store = table.store();
        try (Arena arena = Arena.ofConfined()) {
            List<Long> records = table.first(MovedKeys.REQUESTS_MAX);
            List<List<MemorySegment>> requests = new ArrayList<>();
            StripeLock lock = keyspace.lock(store.slot());
            lock.lock();
            try {
                long bytes = 0;
                for (int i = 0; i < records.size() && bytes < BYTES_UNDER_ONE_LOCK && !needsParts(store, records.get(i))
                        && !isDamaged(store, records.get(i)); i++) {
                    requests.add(arguments(store, records.get(i), arena));
                    bytes += requests.getLast().stream().mapToLong(MemorySegment::byteSize).sum();
                }
            } finally {
                lock.unlock();
            }
            if (requests.isEmpty()) {
                faults.leftOut("UNDO", DamagedKeys.shown(store, records.getFirst()));
                table.freeFirst();
                return "";
            }
            List<String> refusals = moved.send(owner, keyspace.numbers().forClients(store.database()), requests).stream()
                    .map(KeyReturn::errorOf).toList();
            for (int i = 0; i < refusals.size(); i++) {
                // the owner accepts expired keys, but does not store them
                if (!isExpired(store, records.get(i)) && !count(table, records.get(i), refusals.get(i))) {
                    return owner.address() + ": " + refusals.get(i);
                }
                table.freeFirst();
            }
            return "";
        } catch (HeldLongException _) {
            return "a script is busy";
        } catch (IOException failure) {
            return owner.address() + ": " + failure.getMessage();
        }
    }

    // ---- long compressed lists and streams

    private static boolean needsParts(SlotStore store, long record) {
        return store.savedBytes(record) > RestoreParts.WHOLE_BYTES_MAX;
    }

    /** As {@link #write} or {@link #send}, for the first key. It reads the value without a lock, as a snapshot does. */
    private String bringBackInParts(DetachedTable table, @Nullable NodeView owner, BackgroundCommands commands, MovedKeys moved) {
        SlotStore store = table.store();
        long record = table.first();
        int database = store.database();
        if (isDamaged(store, record)) {
            faults.leftOut("UNDO", DamagedKeys.shown(store, record));
        } else if (!isExpired(store, record)) {
            String missing = commands.missing(List.of("EXISTS", "EXPIRE", "PERSIST", "PEXPIREAT", "RENAMENX", "UNLINK"));
            if (missing != null || database < 0) {
                stop(missing == null ? "the node has other data now" : "rename-command has removed " + missing);
                return "";
            }
            try {
                String refusal = errorOf(StagedRestore.run(store.key(record), "undo" + begunMs, (temporary, receiver) -> {
                    if (owner == null) {
                        requireRoom(store, record, commands);
                    }
                    writeParts(store, record, temporary, receiver);
                }, store.expiry(record), false, request -> owner == null ? runHere(store, request, commands)
                        : moved.send(owner, keyspace.numbers().forClients(database), List.of(request)).getFirst()));
                if (!count(table, record, refusal)) {
                    return refusal;
                }
            } catch (IOException failure) {
                return String.valueOf(failure.getMessage());
            }
        }
        table.freeFirst();
        return "";
    }

    /** The flushed value stays in memory until its copy is complete. */
    private static void requireRoom(SlotStore store, long record, BackgroundCommands commands) throws IOException {
        long bytes = store.memoryUsage(record);
        if (commands.memoryRefusal() != null
                || commands.wouldEvict(store.database(), store.memory().asSlice(store.keyOffset(record), store.keyLength(record)), bytes)) {
            throw new IOException(WOULD_EVICT);
        }
        if (!commands.hasMemoryForBuffers(bytes)) {
            throw new IOException("a copy of the key " + DamagedKeys.shown(store, record) + " does not fit. Add memory");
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
    private static Frame runHere(SlotStore store, List<MemorySegment> words, BackgroundCommands commands) {
        Frame[] reply = {new Frame.ErrorFrame("the node does not accept writes")};
        int database = store.database();
        if (database >= 0 && commands.holdsLease()) {
            commands.select(database);
            try (Arena arena = Arena.ofConfined()) {
                commands.inOwnSlot(store.slot(), () -> {
                    if (store.database() == database) {
                        reply[0] = commands.run(InternalRequests.of(arena, words.toArray(MemorySegment[]::new)));
                    }
                });
            }
        }
        return reply[0];
    }

    // ---- all keys

    private static String errorOf(Frame reply) {
        return reply.isError() ? reply.text() : "";
    }

    private static boolean isDamaged(SlotStore store, long record) {
        return !ValueCheck.isIntact(DataTypes.KINDS.of(store, record), store, record);
    }

    private boolean isExpired(SlotStore store, long record) {
        long expiryMs = store.expiry(record);
        return expiryMs >= 0 && expiryMs <= clock.unixMs();
    }

    /** Counts the reply to a RESTORE, which is an error or an empty text. Returns false if the key has to wait. */
    private boolean count(DetachedTable table, long record, String refusal) {
        boolean exists = refusal.startsWith("BUSYKEY");
        if (table.counts(record)) {
            restored += refusal.isEmpty() ? 1 : 0;
            newer += exists ? 1 : 0;
        }
        return refusal.isEmpty() || exists;
    }

    /** The RESTORE that writes a key. */
    private static List<MemorySegment> arguments(SlotStore store, long record, Arena arena) {
        MemorySegment payload = ValuePayload.of(store, record, false, arena);
        MemorySegment key = store.memory().asSlice(store.keyOffset(record), store.keyLength(record));
        String expiryMs = Long.toString(Math.max(0, store.expiry(record)));
        return List.of(MemorySegment.ofArray(RESTORE), key, MemorySegment.ofArray(expiryMs.getBytes(StandardCharsets.US_ASCII)), payload,
                MemorySegment.ofArray(ABSTTL));
    }
}
