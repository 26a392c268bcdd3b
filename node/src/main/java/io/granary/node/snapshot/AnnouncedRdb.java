package io.granary.node.snapshot;

import io.granary.node.system.FilterChannel;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;

/**
 * The bytes of an RDB, and the size that its writer announces at their beginning. Redis, Valkey and each release of Granary write the field
 * {@code used-mem} there. It only guides decisions, and no memory is allocated for it.
 */
public final class AnnouncedRdb extends FilterChannel {

    /** More than any node has. */
    public static final long UNKNOWN = 1L << 60;

    private static final int HEAD_BYTES = 256;

    private final ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES).limit(0);
    private final RdbFacts facts = new RdbFacts();
    private boolean peeking = true;

    /** Waits for the first fields. {@link #read} returns their bytes again. */
    public AnnouncedRdb(ReadableByteChannel source) throws IOException {
        super(source);
        try (RdbReader reader = new RdbReader(this, RdbReader.UNKNOWN_LENGTH, false, 1)) {
            reader.readFacts(facts::add);
        } catch (RdbException _) {
            // the fields are longer than the head, or the load will report the damage
        }
        head.rewind();
        peeking = false;
    }

    /** The memory that the writer has used, or {@link #UNKNOWN}. Other servers also count their buffers. */
    public long memoryBytes() {
        return facts.usedMemory() < 0 ? UNKNOWN : Math.min(UNKNOWN, facts.usedMemory());
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        if (!head.hasRemaining()) {
            if (!peeking) {
                return source.read(into);
            }
            int read = head.limit() == HEAD_BYTES ? -1 : source.read(head.duplicate().limit(HEAD_BYTES));
            if (read < 0) {
                return read;
            }
            head.limit(head.limit() + read);
        }
        int count = Math.min(head.remaining(), into.remaining());
        into.put(head.array(), head.position(), count);
        head.position(head.position() + count);
        return count;
    }
}
