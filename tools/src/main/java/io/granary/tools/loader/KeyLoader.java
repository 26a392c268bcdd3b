package io.granary.tools.loader;

import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.PayloadWriter;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.TargetMemory;
import io.granary.tools.loader.TargetNodes.Place;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends keys with their attributes (BLESS and LIMIT) to the owners of their slots, in pipelined batches. While a node executes a batch,
 * the next one fills for another connection. A key that was passed to {@code load} may get further attributes until the next call of the
 * loader. For one thread.
 */
public final class KeyLoader implements AutoCloseable {

    private static final int CONNECTIONS_MAX = 4;
    /** A payload may be compressed with LZF, so a longer one may contain a value that has to travel in parts. */
    private static final int SHORT_PAYLOAD_BYTES = 32 << 10;

    /** Learns what becomes of each key. If a method throws an exception, the loader is of no further use. */
    public interface Listener {

        /** The cluster has the value and the attributes. */
        void arrived(LoadedKey key);

        /** The cluster already has a key with this name. Returns whether that key counts as the loaded one. */
        boolean accepts(LoadedKey key, PresentValue present) throws IOException;

        /** The owner has answered the value with an error. */
        void refused(LoadedKey key, ErrorFrame error) throws IOException;

        /** The value is longer than {@code proto-max-bulk-len}, so it was not sent. */
        void tooLong(LoadedKey key);

        /** The owner has the value, but has refused an attribute. Returns whether the key counts as arrived nevertheless. */
        boolean goesWithout(LoadedKey key, SideState attribute, ErrorFrame error);

        /** Follows the calls for the keys of a batch. */
        default void batchEnded() {}
    }

    /** The value that the cluster has under the name of a loaded key. */
    @FunctionalInterface
    public interface PresentValue {
        /** Reads the value, and compares it with the loaded one. Always false for an {@link RdbValue} that travels in parts. */
        boolean isEqual() throws IOException;
    }

    private final TargetNodes nodes;
    private final MemoryCheck memory;
    private final boolean fromFile;
    private final Listener listener;
    private final PayloadWriter payloads = new PayloadWriter();
    /** The batches for each place. The first one gets the next key, and the others have been sent. */
    private final Map<Place, Deque<KeyBatch>> batches = new LinkedHashMap<>();
    private final Map<Address, Boolean> oneWriter = new HashMap<>();

    /**
     * Creates a loader without connections.
     *
     * @param fromFile whether the keys can be loaded again. An empty node may then evict them, and become as full as the saved cache
     */
    public KeyLoader(TargetNodes nodes, MemoryCheck memory, boolean fromFile, Listener listener) {
        this.nodes = nodes;
        this.memory = memory;
        this.fromFile = fromFile;
        this.listener = listener;
    }

    /** @throws NoDatabaseException if the owner of the key does not have the database */
    public void load(TargetDatabase database, LoadedKey key, RdbValue value) throws IOException {
        KeyBatch batch = batch(database, key.name());
        if (!(memory.compresses(batch.node()) && RestoreParts.suits(value) && batch.sendInParts(key, value, null))) {
            batch.add(key, payloads.of(value, batch.receiver()));
        }
    }

    /** As the other method, for a payload of DUMP. It may have a type that this version does not know. */
    public void load(TargetDatabase database, LoadedKey key, MemorySegment payload) throws IOException {
        KeyBatch batch = batch(database, key.name());
        if (!(payload.byteSize() > SHORT_PAYLOAD_BYTES && memory.compresses(batch.node()) && sendInParts(batch, key, payload))) {
            batch.add(key, payload);
        }
    }

    private static boolean sendInParts(KeyBatch batch, LoadedKey key, MemorySegment payload) throws IOException {
        try (RdbValue value = DumpPayload.readInParts(payload)) {
            return RestoreParts.suits(value) && batch.sendInParts(key, value, payload);
        } catch (RdbException _) {
            // the node gives the reason
            return false;
        }
    }

    /** Whether the owner of a key cannot refuse what does not fit, so that keys should have their {@link LoadedKey#memoryBytes}. */
    public boolean needsSizes(TargetDatabase database, byte[] key) throws IOException {
        return batch(database, key).needsSizes();
    }

    /** A batch with space for a key. */
    private KeyBatch batch(TargetDatabase database, byte[] key) throws IOException {
        NodeReport owner = nodes.owner(database, key);
        Place place = new Place(owner.address(), database);
        Deque<KeyBatch> ring = batches.computeIfAbsent(place, _ -> new ArrayDeque<>());
        if (!ring.isEmpty() && !ring.getFirst().isFull()) {
            return ring.getFirst();
        }
        if (!ring.isEmpty()) {
            ring.getFirst().send();
            ring.addLast(ring.removeFirst());
        }
        if (ring.isEmpty() || (fromFile && ring.size() < CONNECTIONS_MAX && mayOverlap(ring.getFirst()))) {
            ring.addFirst(open(place, owner));
        }
        ring.getFirst().finish();
        return ring.getFirst();
    }

    /** Whether other batches may be under way to the same node. The check of a node that cannot refuse keys would not see them. */
    private boolean mayOverlap(KeyBatch batch) {
        return !batch.needsSizes() && !oneWriter.computeIfAbsent(batch.node(), memory::needsOneWriter);
    }

    private KeyBatch open(Place place, NodeReport owner) throws IOException {
        Connection connection = nodes.open(place);
        try {
            TargetMemory guard = fromFile && !memory.hadKeys(place.node()) ? TargetMemory.unguarded(connection)
                    : memory.guard(place.node(), connection);
            return new KeyBatch(connection, owner, guard, listener);
        } catch (IOException failure) {
            connection.close();
            throw failure;
        }
    }

    /** Returns when the listener has heard of all keys. */
    public void flush() throws IOException {
        List<KeyBatch> all = batches.values().stream().flatMap(Deque::stream).toList();
        for (KeyBatch batch : all) {
            if (mayOverlap(batch)) {
                batch.send();
            }
        }
        for (KeyBatch batch : all) {
            batch.finish();
        }
    }

    @Override
    public void close() throws IOException {
        payloads.close();
        for (Deque<KeyBatch> ring : batches.values()) {
            for (KeyBatch batch : ring) {
                batch.close();
            }
        }
    }
}
