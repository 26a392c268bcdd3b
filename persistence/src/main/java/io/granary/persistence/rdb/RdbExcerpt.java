package io.granary.persistence.rdb;

import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.channels.WritableByteChannel;
import java.util.function.Predicate;

/**
 * Writes an RDB with some keys of an RDB that Granary has written. It copies the bytes of these keys, so their values keep their format.
 * The functions and the facts about the server are left out: an excerpt is not the state of any replication offset.
 */
public final class RdbExcerpt implements RdbVisitor {

    private static final int NO_DATABASE = -1;

    private final RdbReader reader;
    private final MemorySegment source;
    private final RdbOutput out;
    private final Predicate<RdbEntry> wanted;
    /** The end of the last part of the source that was copied or left out. */
    private long done = RdbDialect.HEADER_BYTES;
    private int selected = NO_DATABASE;
    private boolean hasLastKey;

    private RdbExcerpt(RdbReader reader, MemorySegment source, RdbOutput out, Predicate<RdbEntry> wanted) {
        this.reader = reader;
        this.source = source;
        this.out = out;
        this.wanted = wanted;
    }

    /**
     * @param reader has not read anything yet
     * @param source the bytes that the reader will read
     */
    public static void write(RdbReader reader, MemorySegment source, Predicate<RdbEntry> wanted, WritableByteChannel target)
            throws IOException {
        try (RdbOutput out = new RdbOutput(target, false, true)) {
            out.bytes(source, 0, Math.min(RdbDialect.HEADER_BYTES, source.byteSize()));
            reader.read(new RdbExcerpt(reader, source, out, wanted));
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
    public void sizes(int database, long keys, long expiring) {
        done = reader.position();
    }

    @Override
    public void function(NativeBytes code) {
        done = reader.position();
    }

    private void pass(boolean copy) throws IOException {
        if (copy) {
            out.bytes(source, done, reader.position() - done);
        }
        done = reader.position();
    }
}
