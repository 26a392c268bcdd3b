package io.granary.node.slotmigration;

import io.granary.resp.RequestEncoder;
import io.granary.resp.RequestWriter;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Appends records to a queue, packed as {@link PackedRecords} into requests. A request has records of one slot and one database. Each
 * record is copied once, to the place from which it is sent. The owner of this object synchronizes the access to it.
 *
 * <p>The length of the records stands before them, and is known when the last one was added. So {@link #end} has to be called before
 * anything else is added to the queue.
 */
final class RecordRequests {

    /** Records are packed into one request until they have so many bytes. A longer record gets its own request. */
    private static final int PACK_BYTES = 16 * 1024;

    /** The length of the line before the records, for 10,000 bytes and more. */
    private static final int LENGTH_BYTES = "$12345\r\n".length();
    private static final int LINE_END_BYTES = 2;

    private final RequestBlocks blocks;
    private final RequestWriter<RuntimeException> writer;
    private final String unit;

    private int slot = -1;
    private int database;

    /** The beginning of each request for this slot and database. */
    private byte[] beginning = {};

    // The records of the open request in the block: where they begin, where the next one goes, and where they have to end. All are 0 if no
    // request is open.
    private int first;
    private int at;
    private int limit;

    /** @param unit that of the records' last use ({@link LastUse#unit}) */
    RecordRequests(RequestBlocks blocks, String unit) {
        this.blocks = blocks;
        this.unit = unit;
        writer = new RequestWriter<>(bytes -> blocks.add(bytes.toArray(ValueLayout.JAVA_BYTE)));
    }

    /** Tells the target how many keys of a slot will follow ({@link ExpectedKeys}). No request may be open. */
    void announce(int ofSlot, long keys) {
        blocks.add(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "KEYS", Integer.toString(ofSlot), Long.toString(keys)));
    }

    /** Adds a record, or a part of one. */
    void add(
            int ofDatabase, int ofSlot, byte part, long expiryMs, int use, MemorySegment memory, long key, int keyLength,
            MemorySegment valueMemory, long value, int length) {
        int bytes = PackedRecords.HEAD_BYTES + keyLength + length;
        if (begins(ofDatabase, ofSlot, bytes)) {
            PackedRecords.head(blocks.segment(), at, part, keyLength, length, expiryMs, use);
            long keyAt = (long) at + PackedRecords.HEAD_BYTES;
            Layouts.copy(memory, key, blocks.segment(), keyAt, keyLength);
            Layouts.copy(valueMemory, value, blocks.segment(), keyAt + keyLength, length);
            at += bytes;
        } else {
            addLong(part, expiryMs, use, memory, key, keyLength, valueMemory, value, length);
        }
    }

    /** Opens a request with room for so many bytes, unless there is one. Returns false if the record needs its own request. */
    private boolean begins(int ofDatabase, int ofSlot, int bytes) {
        if (bytes <= limit - at && ofSlot == slot && ofDatabase == database) {
            return true;
        }
        end();
        if (ofSlot != slot || ofDatabase != database) {
            slot = ofSlot;
            database = ofDatabase;
            beginning = beginning();
        }
        if (bytes > PACK_BYTES) {
            return false;
        }
        first = blocks.room(beginning.length + LENGTH_BYTES + bytes + LINE_END_BYTES) + beginning.length + LENGTH_BYTES;
        limit = Math.min(first + PACK_BYTES, RequestBlocks.BLOCK_BYTES - LINE_END_BYTES);
        at = first;
        return true;
    }

    private byte[] beginning() {
        return database == 0 ? RequestWriter.beginning(6, "CLUSTER", "SYNCSLOTS", "RECORDS", Integer.toString(slot), unit)
                : RequestWriter.beginning(7, "CLUSTER", "SYNCSLOTS", "RECORDS", Integer.toString(slot), unit,
                        Integer.toString(database - StandaloneDatabases.FIRST));
    }

    /** Appends everything before the records, which have so many bytes. */
    private void begin(int bytes) {
        blocks.add(beginning);
        writer.beginArgument(bytes);
    }

    private void addLong(
            byte part, long expiryMs, int use, MemorySegment memory, long key, int keyLength, MemorySegment valueMemory, long value,
            int length) {
        begin(PackedRecords.HEAD_BYTES + keyLength + length);
        int head = blocks.room(PackedRecords.HEAD_BYTES);
        PackedRecords.head(blocks.segment(), head, part, keyLength, length, expiryMs, use);
        blocks.filled(head + PackedRecords.HEAD_BYTES);
        blocks.copy(memory, key, keyLength);
        blocks.copy(valueMemory, value, length);
        writer.endArgument();
    }

    /** Completes the open request, if there is one. */
    void end() {
        if (at == 0) {
            return;
        }
        int bytes = at - first;
        begin(bytes);
        int place = blocks.used();
        if (place != first) {
            // the length has fewer digits than there was room for
            MemorySegment.copy(blocks.segment(), first, blocks.segment(), place, bytes);
        }
        blocks.segment().set(Layouts.BYTE, (long) place + bytes, (byte) '\r');
        blocks.segment().set(Layouts.BYTE, (long) place + bytes + 1, (byte) '\n');
        blocks.filled(place + bytes + LINE_END_BYTES);
        close();
    }

    /** Forgets the open request. */
    void close() {
        first = 0;
        at = 0;
        limit = 0;
    }
}
