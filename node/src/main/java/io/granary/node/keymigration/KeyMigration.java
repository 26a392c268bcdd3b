package io.granary.node.keymigration;

import io.granary.gossip.NodeView;
import io.granary.modules.DataTypes;
import io.granary.node.commands.ValuePayload;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.process.MemoryClaims;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.UnknownDialectException;
import io.granary.resp.RequestEncoder;
import io.granary.resp.RequestWriter;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.packed.ListpackDialect;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One run of MIGRATE, on a thread of its own.
 *
 * <p>WHAT REDIS PROMISES. Its MIGRATE stops the whole server. So no client writes to a key between the moment in which it
 * is read and that in which it is gone, and a client that does not find it here finds it there.
 *
 * <p>HOW IT IS KEPT HERE, with no lock held while the node waits for another server. Writes to the slot are held ({@link
 * io.granary.node.condition.ClientDelays#hold}) from before the first key is read until the last one is gone. Reads go on,
 * and see the keys as long as they are here. Running writes are waited for first. So a value that was sent stays the value
 * until it is removed, unless it expires, is evicted or flushed; the effect is as if that had happened after the transfer.
 * A client that wrote to the slot waits, and is redirected to its key when that has gone.
 *
 * <p>WHAT IS MORE THAN REDIS DOES. A key is in danger at two moments. First, when the target has it and its replicas have
 * not: if the target dies and the key is removed here, it is lost. Second, when it is gone here and this node's replicas
 * have not heard of it: if this node dies, a replica takes its place with the old value and hides what was written at the
 * target. So the target is asked to wait for its replicas before the keys are removed (WAIT, which any Redis knows), and
 * clients are not redirected to the target before this node's own replicas know that the keys have gone. Both waits are
 * bounded; after them it is as in Redis. If the target is lost during its wait, the keys stay here, and may be there as
 * well: the value at the source counts ({@link io.granary.node.condition.KeyMoves}). With a write quorum, neither bound matters:
 * the target's answer waits for its quorum, and a redirect for that of this node.
 *
 * <p>Many keys are sent in pieces. Each piece is sent as a whole before its answers are read, and removed before the next
 * is sent. So an error leaves each key in one place.
 */
final class KeyMigration {

    private static final int PIECE_KEYS = 256;
    private static final long PIECE_BYTES = 1024 * 1024;
    /** How long to wait for the replicas of the target, and for those of this node, in milliseconds. */
    private static final long REPLICAS_MS = 1000;
    private static final long PAUSE_LOOK_NANOS = 1_000_000;

    private final TransferServices services;
    private final TargetConnections connections;
    private final Transfer transfer;
    private final String name;
    private final Keyspace keyspace;
    /** For the keys of the present piece that have any. */
    private final IdentityHashMap<byte[], KeyAttributes> attributes = new IdentityHashMap<>();
    private TargetConnection target;
    private int targetReplicas;
    private boolean returnsKeys;
    private boolean mayReconnect = true;
    private boolean removedSome;
    /** Few values depend on it, so the target is asked only for the first of them. */
    private DumpPayload.Receiver receiver = DumpPayload.Receiver.UNKNOWN;
    /** Whether the first piece was sent twice. The first attempt may have arrived. */
    private boolean resent;
    /** Whether the target may have keys that are still here. */
    private boolean doubled;
    /** Why a key stays here. The transfer fails with this error after the other keys have moved. */
    private @Nullable TransferException unsent;

    /**
     * Connects to the target.
     *
     * @param name the name under which writes to the slot are held
     */
    KeyMigration(TransferServices services, TargetConnections connections, Transfer transfer, String name)
            throws TransferException {
        this.services = services;
        this.connections = connections;
        this.transfer = transfer;
        this.name = name;
        keyspace = services.keyspace();
        TargetConnection kept = connections.take(transfer.host(), transfer.port());
        target = kept != null ? kept : connect();
    }

    /** Whether this node imports the slot, and sends its keys back to the owner. */
    private boolean returnsKeysTo(NodeView node) {
        NodeView source = services.view().get().importingFrom(transfer.slot());
        return source != null && source.id().equals(node.id());
    }

    /** How many replicas of a node are reachable and have completed their first sync. */
    private int replicasOf(NodeView node) {
        return (int) services.view().get().replicasOf(node.id()).stream()
                .filter(each -> !each.isUnreachable() && each.offset() > 0).count();
    }

    void run() throws TransferException {
        SlotSet slot = SlotSet.of(transfer.slot());
        services.condition().delays().hold(name, slot);
        boolean whole = false;
        try {
            services.barrier().await(slot);
            for (int from = 0; from < transfer.keys().size();) {
                from = sendPiece(from);
            }
            whole = true;
            if (unsent != null) {
                throw unsent;
            }
        } finally {
            if (doubled && !transfer.copy()) {
                services.condition().keyMoves().interrupt(transfer.slot());
            }
            services.condition().delays().release(name);
            if (whole) {
                connections.keep(transfer.host(), transfer.port(), target);
            } else {
                target.close();
            }
        }
    }

    private TargetConnection connect() throws TransferException {
        return TargetConnection.open(
                transfer.host(), transfer.port(), services.source(), services.tls(), transfer.timeoutMs());
    }

    /**
     * Sends some keys and removes them here. Returns the index of the next piece. A failover that pauses writes waits for the end
     * of the piece, and no other piece begins during the pause.
     */
    private int sendPiece(int from) throws TransferException {
        while (true) {
            services.barrier().transferBegins();
            try {
                if (!services.condition().paused()) {
                    return sendPieceNow(from);
                }
            } finally {
                services.barrier().transferEnds();
                tellReplicas();
            }
            LockSupport.parkNanos(PAUSE_LOOK_NANOS);
            if (deposed() || Thread.currentThread().isInterrupted()) {
                throw TransferException.deposed();
            }
        }
    }

    private int sendPieceNow(int from) throws TransferException {
        if (from == 0 && !transfer.copy() && !services.barrier().settlePops(transfer.slot(), transfer.keys())) {
            throw TransferException.popsInFlight();
        }
        while (true) {
            List<byte[]> sent = new ArrayList<>();
            try {
                int next = send(from, sent);
                settle(sent);
                return next;
            } catch (TransferException e) {
                // a cached connection may be closed, which only shows now
                if (e.isFinal() || !mayReconnect || from > 0) {
                    throw e;
                }
                mayReconnect = false;
                resent = true;
                target.close();
                target = connect();
            }
        }
    }

    // ---- sending ----

    private int send(int from, List<byte[]> sent) throws TransferException {
        greet();
        NodeView member = transfer.copy() ? null : TargetFacts.member(services, transfer, target);
        targetReplicas = member == null ? 0 : replicasOf(member);
        returnsKeys = member != null && returnsKeysTo(member);
        preventOldValues();
        doubled = true;
        attributes.clear();
        long bytes = 0;
        int next = from;
        while (next < transfer.keys().size() && sent.size() < PIECE_KEYS && bytes < PIECE_BYTES) {
            byte[] key = transfer.keys().get(next++);
            claimMemory(key);
            long length = send(key);
            if (length > 0) {
                sent.add(key);
                bytes += length;
            }
        }
        flushWithWait(!sent.isEmpty());
        return next;
    }

    private void flushWithWait(boolean wrote) throws TransferException {
        if (targetReplicas > 0 && wrote) {
            put(RequestEncoder.encode("WAIT", Integer.toString(targetReplicas), Long.toString(REPLICAS_MS)));
        }
        target.flush(transfer.timeoutMs());
    }

    /** The target of a move must get no value that a failover takes back, or that clients have changed at another node since. */
    private void preventOldValues() throws TransferException {
        if (services.condition().linearizable() && services.view().get().migratingTo(transfer.slot()) != null) {
            target.discardAtClose();
            ConfirmedReads reads = services.reads().get();
            if (!reads.await(reads.term(), transfer.timeoutMs(), TimeUnit.MILLISECONDS)) {
                throw TransferException.unconfirmed();
            }
        }
    }

    /**
     * Logs in and selects the database. If the target refuses one of these, the transfer fails. In Redis it continues, and the keys
     * may go to another database.
     */
    private void greet() throws TransferException {
        boolean selecting = target.database() != transfer.targetDatabase();
        byte[] request = transfer.login();
        if (request != null) {
            put(request);
        }
        if (selecting) {
            put(RequestEncoder.encode("SELECT", Long.toString(transfer.targetDatabase())));
        }
        if (selecting || request != null) {
            target.flush(transfer.timeoutMs());
            String login = request == null ? null : refusal(answer());
            String selection = selecting ? refusal(answer()) : null;
            String refused = login != null ? login : selection;
            if (refused != null) {
                throw TransferException.refused(refused);
            }
            target.database((int) transfer.targetDatabase());
        }
    }

    /** Lets a cache evict keys for the payload of a key. Inside a transaction it cannot, because this thread holds the lock. */
    private void claimMemory(byte[] key) {
        MemoryClaims claims = services.condition().budget().claims();
        StripeLock lock = keyspace.lock(transfer.slot());
        if (lock.heldByCurrentThread() || !claims.arePossible()) {
            return;
        }
        long bytes;
        lock.lock();
        try {
            SlotStore store = keyspace.store(transfer.database(), transfer.slot());
            long record = store.find(key);
            bytes = record == SlotStore.NONE ? 0 : payloadBytes(store, record);
        } finally {
            lock.unlock();
        }
        if (bytes > AllocationGate.LARGE_BYTES) {
            claims.await(bytes);
        }
    }

    /** The payload is built in one buffer, and copied into another. */
    private static long payloadBytes(SlotStore store, long record) {
        return 2 * store.plainMemoryUsage(record);
    }

    /** Sends a key. Returns the length of its serialized value, 0 if the key no longer exists or cannot be sent. */
    private long send(byte[] key) throws TransferException {
        try (Arena arena = Arena.ofConfined()) {
            long ttlMs = 0;
            MemorySegment payload;
            StripeLock lock = keyspace.lock(transfer.slot());
            lock.lock();
            try {
                SlotStore store = keyspace.store(transfer.database(), transfer.slot());
                long record = store.find(key);
                long expiryMs = record == SlotStore.NONE ? -1 : store.expiry(record);
                if (expiryMs >= 0) {
                    ttlMs = Math.max(0, expiryMs - services.clock().unixMs());
                }
                if (record == SlotStore.NONE || (expiryMs >= 0 && ttlMs == 0)) {
                    return 0;
                }
                if (ValueCheck.marksDamage(DataTypes.KINDS.of(store, record), store, record)) {
                    unsent = TransferException.of(ValueCheck.error(store, record));
                    return 0;
                }
                long bytes = payloadBytes(store, record);
                if (bytes > AllocationGate.LARGE_BYTES && JavaHeap.exceedsBudget(bytes, true)) {
                    unsent = TransferException.of(Errors.BEYOND_LIMIT);
                    return 0;
                }
                payload = ValuePayload.of(receiver, store, record, services.codecs().packsStrings(), arena);
                KeyAttributes ofKey = KeyAttributes.of(key, store, record, keyspace.numbers().areDistributed(transfer.database()));
                if (ofKey != null) {
                    attributes.put(key, ofKey);
                }
            } finally {
                lock.unlock();
            }
            send(key, ttlMs, payload);
            return payload.byteSize();
        } catch (UnknownDialectException _) {
            String version = TargetFacts.version(services, transfer);
            if (version == null) {
                unsent = TransferException.of(Errors.err("the key " + DamagedKeys.shown(MemorySegment.ofArray(key), 0, key.length) + " "
                        + UnknownDialectException.REASON + ". Allow INFO at the target"));
                return 0;
            }
            receiver = new DumpPayload.Receiver(ListpackDialect.ofServer(version), false);
            return send(key);
        }
    }

    private void send(byte[] key, long ttlMs, MemorySegment payload) throws TransferException {
        RequestWriter<TransferException> writer = new RequestWriter<>(this::put);
        writer.begin(transfer.replace() ? 5 : 4, keyspace.numbers().areDistributed(transfer.database()) ? "RESTORE-ASKING" : "RESTORE");
        writer.argument(key);
        writer.argument(ttlMs);
        writer.argument(payload);
        if (transfer.replace()) {
            writer.argument("REPLACE");
        }
    }

    private void put(byte[] bytes) throws TransferException {
        put(MemorySegment.ofArray(bytes));
    }

    private void put(MemorySegment bytes) throws TransferException {
        target.write(bytes, transfer.timeoutMs());
    }

    // ---- what came of it ----

    /** Reads the answers to a piece, and removes the keys that the target has stored. */
    private void settle(List<byte[]> sent) throws TransferException {
        String refused = null;
        List<byte[]> arrived = new ArrayList<>();
        List<KeyAttributes> pending = new ArrayList<>();
        TransferException broken = null;
        boolean refusedButThere = false;
        try {
            for (byte[] key : sent) {
                String line = refusal(answer());
                refused = refused == null ? line : refused;
                refusedButThere |= line != null && (resent || line.startsWith("UNCONFIRMED") || line.startsWith("BUSYKEY"));
                if (line == null) {
                    KeyAttributes ofKey = attributes.get(key);
                    if (ofKey == null) {
                        arrived.add(key);
                    } else {
                        pending.add(ofKey);
                    }
                    mayReconnect = false;
                    if (returnsKeys) {
                        // an owner accepts a key that it lacks only if it has reversed the migration
                        services.condition().keyMoves().reverse(transfer.slot());
                    }
                }
            }
            readWait(!sent.isEmpty());
            String line = pending.isEmpty() ? null : sendAttributes(pending, arrived);
            refused = refused == null ? line : refused;
            refusedButThere |= line != null;
        } catch (TransferException e) {
            broken = e;
        }
        // if the target failed before it confirmed that its replicas have the keys, the keys may be lost there
        boolean safe = targetReplicas == 0 || broken == null;
        if (!transfer.copy() && !arrived.isEmpty() && safe) {
            remove(arrived);
        }
        doubled = broken != null || refusedButThere;
        if (refused != null) {
            throw TransferException.refused(refused);
        }
        if (broken != null) {
            throw broken;
        }
    }

    /** Completes restored keys, and adds them to those that have arrived. Returns the first error of the target, or null. */
    private @Nullable String sendAttributes(List<KeyAttributes> pending, List<byte[]> arrived) throws TransferException {
        for (KeyAttributes each : pending) {
            each.write(target, transfer.timeoutMs());
        }
        flushWithWait(true);
        String refused = null;
        List<KeyAttributes> unsupported = new ArrayList<>();
        for (KeyAttributes each : pending) {
            String line = each.readRefusal(target, transfer.timeoutMs());
            if (line == null || each.hasExpired(services.clock().unixMs())) {
                arrived.add(each.key());
            } else if (KeyAttributes.areUnsupported(line)) {
                unsupported.add(each);
            } else if (refused == null) {
                refused = line;
            }
        }
        readWait(true);
        for (KeyAttributes each : unsupported) {
            unsent = each.unsupported();
            if (!each.withdraw(target, transfer.timeoutMs()) && refused == null) {
                refused = "it takes neither BLESS nor LIMIT, and has kept a copy of the key without them";
            }
        }
        return refused;
    }

    private void readWait(boolean wrote) throws TransferException {
        if (targetReplicas > 0 && wrote) {
            target.readLine(transfer.timeoutMs() + REPLICAS_MS);
        }
    }

    private String answer() throws TransferException {
        return target.readLine(transfer.timeoutMs());
    }

    /** The error text of an answer, or null if the answer is no error. */
    private static @Nullable String refusal(String line) {
        return line.startsWith("-") ? line.substring(1) : null;
    }

    private void remove(List<byte[]> arrived) throws TransferException {
        StripeLock lock = keyspace.lock(transfer.slot());
        lock.lock();
        try {
            if (deposed()) {
                throw TransferException.deposed();
            }
            SlotStore store = keyspace.store(transfer.database(), transfer.slot());
            arrived.forEach(key -> remove(store, key));
        } catch (RuntimeException | Error fault) {
            // a key may be deleted only here, or only in the log
            services.faults().fatal("the deletions of MIGRATE", fault);
            throw fault;
        } finally {
            lock.unlock();
        }
        services.log().wake();
        removedSome = true;
    }

    /** Waits until this node's replicas have the deletions. */
    private void tellReplicas() {
        if (removedSome && keyspace.clustered()) {
            services.replicas().acknowledgements().awaitAll(REPLICAS_MS);
        }
        removedSome = false;
    }

    /** Whether this node has become a replica or is halted, so that it must not change its keys any more. */
    private boolean deposed() {
        return services.condition().replica() || services.condition().halted();
    }

    private void remove(SlotStore store, byte[] key) {
        long record = store.find(key);
        if (record != SlotStore.NONE) {
            synchronized (services.removals()) {
                services.removals().visit(store, record);
            }
            store.remove(record, store.hash(record));
            store.changed(MemorySegment.ofArray(key), 0, key.length, "del");
        }
    }
}
