package io.granary.persistence.rdb;

import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.function.Predicate;

/**
 * Writes an RDB with some keys of an RDB that Granary has written. It copies the bytes of these keys, so their values keep their format.
 * The functions and the facts about the server are left out: an excerpt is not the state of any replication offset.
 */
public final class RdbExcerpt implements RdbVisitor {

    private static final int NO_DATABASE = -1;
    private static final int BUFFER_BYTES = 64 * 1024;

    private final RdbReader reader;
    private final ReadableByteChannel source;
    private final MemorySegment buffer;
    private final RdbOutput out;
    private final Predicate<RdbEntry> wanted;
    /** The end of the last part of the source that was copied or left out. */
    private long done;
    /** The bytes in the buffer that follow {@link #done}. */
    private MemorySegment buffered = MemorySegment.NULL;
    private int selected = NO_DATABASE;
    private boolean hasLastKey;

    private RdbExcerpt(RdbReader reader, ReadableByteChannel source, MemorySegment buffer, RdbOutput out, Predicate<RdbEntry> wanted) {
        this.reader = reader;
        this.source = source;
        this.buffer = buffer;
        this.out = out;
        this.wanted = wanted;
    }

    /**
     * @param reader has not read anything yet
     * @param source the plain bytes that the reader will read, from a second channel
     */
    public static void write(RdbReader reader, ReadableByteChannel source, Predicate<RdbEntry> wanted, WritableByteChannel target)
            throws IOException {
        try (RdbOutput out = new RdbOutput(target, false, true); Arena arena = Arena.ofConfined()) {
            RdbExcerpt excerpt = new RdbExcerpt(reader, source, arena.allocate(BUFFER_BYTES), out, wanted);
            excerpt.pass(RdbDialect.HEADER_BYTES, true);
            reader.read(excerpt);
            out.unsignedByte(RdbFormat.EOF);
            out.littleEndianLong(out.checksum());
            out.flush();
        }
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        hasLastKey = wanted.test(entry);
        while (entry.value().nextPart()) {
            // only the last part tells where the value ends
        }
        if (hasLastKey && selected != entry.database()) {
            selected = entry.database();
            out.unsignedByte(RdbFormat.SELECT_DB);
            out.length(selected);
        }
        pass(hasLastKey);
    }

    /** The limit of a collection follows its key. The other field changes the format of later streams. */
    @Override
    public void auxiliary(String name, NativeBytes value) throws IOException {
        boolean needed = name.equals(LimitField.NAME) ? hasLastKey : name.equals(RdbFormat.PRODUCER_COUNTS);
        // the copied bytes may begin with the selection of another database
        selected = needed ? NO_DATABASE : selected;
        pass(needed);
    }

    @Override
    public void sizes(int database, long keys, long expiring) throws IOException {
        pass(false);
    }

    @Override
    public void function(NativeBytes code) throws IOException {
        pass(false);
    }

    private void pass(boolean copy) throws IOException {
        pass(reader.position(), copy);
    }

    private void pass(long end, boolean copy) throws IOException {
        while (done < end) {
            if (buffered.byteSize() == 0) {
                int read = source.read(buffer.asByteBuffer());
                if (read < 0) {
                    throw new RdbException("the RDB ends in the middle", done);
                }
                buffered = buffer.asSlice(0, read);
            }
            long count = Math.min(end - done, buffered.byteSize());
            if (copy) {
                out.bytes(buffered, 0, count);
            }
            buffered = buffered.asSlice(count);
            done += count;
        }
    }
}
