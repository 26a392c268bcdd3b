package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Delivery delivery records} on their way into or out of a snapshot. An RDB file has two auxiliary fields for each of them: its
 * {@linkplain Entry#head head}, and then its elements.
 */
public final class SavedDeliveries implements AutoCloseable {

    private static final int HEAD_BYTES = Integer.BYTES + Long.BYTES;

    /** @param database the number that the database has in files */
    public record Entry(int database, long id, PoppedElements elements) {

        /** The database and the ID, big-endian. */
        public byte[] head() {
            return ByteBuffer.allocate(HEAD_BYTES).putInt(database).putLong(id).array();
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private long heapBytes;
    /** The head whose elements a file has next. */
    private @Nullable ByteBuffer head;

    /** Becomes a user of the elements. */
    void add(int database, Delivery record) {
        entries.add(new Entry(database, record.id(), record.elements().retain()));
    }

    /** Takes the first field of a record in a file. */
    public void readHead(MemorySegment field) {
        head = field.byteSize() == HEAD_BYTES ? ByteBuffer.allocate(HEAD_BYTES).put(field.asByteBuffer()).flip() : null;
    }

    /** Takes the second field of a record in a file. It ignores malformed records. */
    public void readElements(MemorySegment field) {
        ByteBuffer of = head;
        head = null;
        PoppedElements elements = of == null || heapBytes > Deliveries.COPIED_BYTES_MAX ? null
                : PoppedElements.decode(field, Deliveries.encodedHeapBytesMax(heapBytes));
        if (of != null && elements != null) {
            entries.add(new Entry(of.getInt(), of.getLong(), elements));
            heapBytes += Deliveries.heapBytesOf(elements);
        }
    }

    public List<Entry> entries() {
        return Collections.unmodifiableList(entries);
    }

    @Override
    public void close() {
        entries.forEach(each -> each.elements().release());
        entries.clear();
    }
}
