package io.granary.tools.backup;

import io.granary.modules.DataTypes;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.TargetMemory;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The keys that wait to be sent to one database of a node. They are sent in batches, as payloads in the oldest format of their type.
 *
 * <p>A payload contains the value of a key, but neither its protection from eviction (BLESS) nor its limit (LIMIT). These are sent when
 * the node has taken the value: otherwise they would change a key that the cluster had before. For one thread.
 */
final class Outbox implements AutoCloseable {

    private static final int COMMANDS_AT_ONCE = 512;
    private static final long BYTES_AT_ONCE = 1 << 20;
    /** Every node accepts shorter arguments. */
    private static final long LARGE_BYTES = 1 << 20;

    /** A command about a key that the node has taken. */
    private record Note(byte[] key, Object[] command) {}

    private final Connection connection;
    private final boolean granary;
    private final DumpPayload.Receiver receiver;
    private final PresentKeys present;
    private final Refusals refusals;
    private final boolean compresses;
    private final TargetMemory memory;
    private final List<Object[]> values = new ArrayList<>();
    private final List<Note> notes = new ArrayList<>();
    /** The keys that the node has refused since the last batch began. */
    private final Set<ByteBuffer> refused = new HashSet<>();
    /** Memory for the payloads until they are sent. It is outside of the Java heap, which is too small for large payloads. */
    private Arena payloads = Arena.ofConfined();
    private long bytes;
    /** The keys that the node has taken since the last batch. */
    private int taken;
    /** 0 if it is not known yet. */
    private long bulkBytesMax;

    /** @param connection to the node, which has selected the database */
    Outbox(Connection connection, NodeReport node, int database, PresentKeys present, Refusals refusals, MemoryCheck check)
            throws IOException {
        this.connection = connection;
        granary = node.isGranary();
        receiver = DumpPayload.Receiver.of(node.version());
        this.present = present;
        this.refusals = refusals;
        compresses = check.compresses(node.address());
        // An empty node can evict only keys that the files still have. So it may become as full as the cache that was saved.
        memory = check.hadKeys(node.address()) ? check.guard(node.address(), connection) : TargetMemory.unguarded(connection);
    }

    void add(byte[] key, RdbEntry entry) throws IOException {
        if (values.isEmpty()) {
            refused.clear();
        }
        PartSender parts = compresses && RestoreParts.suits(entry.value()) ? new PartSender(connection, memory) : null;
        if (parts != null && parts.isAccepted()) {
            count(key, parts.send(key, entry.value(), entry.expiryMs(), present == PresentKeys.REPLACED));
        } else {
            addWhole(key, entry);
        }
        if (entry.isBlessed() && !refused.contains(ByteBuffer.wrap(key))) {
            notes.add(new Note(key, new Object[] {"BLESS", "SET", key, "NO-EVICT"}));
        }
    }

    private void addWhole(byte[] key, RdbEntry entry) throws IOException {
        MemorySegment payload = payload(key, entry.value());
        bytes += key.length + payload.byteSize();
        if (payload.byteSize() > LARGE_BYTES && payload.byteSize() > bulkBytesMax()) {
            refusals.add(key, "its value is longer than proto-max-bulk-len");
            refused.add(ByteBuffer.wrap(key));
            return;
        }
        values.add(restore(key, payload, entry));
    }

    /** Adds the limit of a collection that was added before. */
    void add(byte[] key, CollectionLimit limit) {
        if (!refused.contains(ByteBuffer.wrap(key))) {
            notes.add(new Note(key, new Object[] {"LIMIT", key, limit.word(), limit.most()}));
        }
    }

    boolean isFull() {
        return values.size() >= COMMANDS_AT_ONCE || notes.size() >= COMMANDS_AT_ONCE || bytes >= BYTES_AT_ONCE;
    }

    /** The longest argument that the node accepts. It closes the connection at a longer one. */
    private long bulkBytesMax() throws IOException {
        if (bulkBytesMax == 0) {
            bulkBytesMax = connection.argumentBytesMax();
        }
        return bulkBytesMax;
    }

    /** The payload is not compressed, because compression takes longer than sending the bytes that it saves. */
    private MemorySegment payload(byte[] key, RdbValue value) throws IOException {
        value.gather();
        NativeBytes content = value.bytes();
        // the form does not tell everything, for example not whether a member of a sorted set expires
        Encoding encoding = Encoding.ofKind(DataTypes.KINDS.kindOf(
                value.type(), value.form(), content.segment(), 0, content.length(), CollectionLimits.NONE));
        if (!granary && value.type() == ValueType.SORTED_SET && encoding.expires()) {
            refusals.withoutExpiries(key);
        }
        return DumpPayload.of(receiver, value.type(), encoding, content.segment(), 0, content.length(), false, payloads);
    }

    private Object[] restore(byte[] key, MemorySegment payload, RdbEntry entry) {
        boolean expires = entry.expiryMs() != RdbEntry.NONE;
        List<Object> words = new ArrayList<>(List.of("RESTORE", key, expires ? entry.expiryMs() : 0, payload));
        if (expires) {
            words.add("ABSTTL");
        }
        if (present == PresentKeys.REPLACED) {
            words.add("REPLACE");
        }
        if (entry.idleSeconds() != RdbEntry.NONE) {
            words.addAll(List.of("IDLETIME", entry.idleSeconds()));
        } else if (entry.frequency() != RdbEntry.NONE) {
            words.addAll(List.of("FREQ", entry.frequency()));
        }
        return words.toArray();
    }

    /**
     * Sends all that waits. Returns the number of keys that the node has now.
     *
     * @throws IOException if the node refuses a key for a reason that may apply to the others, too
     */
    int send() throws IOException {
        List<Frame> replies = memory.callAll(values, bytes);
        for (int i = 0; i < replies.size(); i++) {
            count((byte[]) values.get(i)[1], replies.get(i));
        }
        values.clear();
        payloads.close();
        payloads = Arena.ofConfined();
        bytes = 0;
        sendNotes();
        int keys = taken;
        taken = 0;
        return keys;
    }

    private void count(byte[] key, Frame reply) throws IOException {
        if (reply instanceof ErrorFrame error && !isKept(key, error)) {
            refusals.value(key, error.message());
            refused.add(ByteBuffer.wrap(key));
        } else {
            taken++;
        }
    }

    /** Whether an interrupted restoration has written the key. */
    private boolean isKept(byte[] key, ErrorFrame refusal) throws KeyExistsException {
        if (!refusal.code().equals("BUSYKEY")) {
            return false;
        } else if (present != PresentKeys.KEPT) {
            throw new KeyExistsException(Refusals.text(key, refusal.message()));
        }
        return true;
    }

    private void sendNotes() throws IOException {
        notes.removeIf(note -> refused.contains(ByteBuffer.wrap(note.key)));
        refusals.notes(connection, notes.stream().map(Note::command).toList());
        notes.clear();
    }

    @Override
    public void close() throws IOException {
        payloads.close();
        connection.close();
    }
}
