package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.sketch.Header;
import io.granary.modules.topk.TopKHeader;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The format of Top-K lists in an RDB.
 *
 * <pre>
 * k | width | depth | decay | a string with the buckets | a string with k entries | k names, each with a zero byte at its end
 *
 * entry   fingerprint 4 | length of the name 4 | an address that Redis ignores 8 | count 4 | padding 4
 * </pre>
 *
 * <p>The padding of the first entry has the number of random numbers that the list has used. So a replica that loads a snapshot goes on
 * with the same chance as its primary. Any number from Redis will do.
 */
final class TopKFormat extends SketchFormat {

    private static final int ENTRY_BYTES = 24;
    private static final int FINGERPRINT = 0;
    private static final int NAME_LENGTH = 4;
    private static final int COUNT = 16;
    private static final int PADDING = 20;

    TopKFormat() {
        super(ValueType.TOP_K, 0, "Top-K list");
    }

    @Override
    boolean writeTree(Trees trees, RdbOutput out) throws IOException {
        begin(out);
        write(trees.bytes()::read, trees.bytes().size(), out);
        out.length(ModuleData.END);
        return true;
    }

    @Override
    void finish(NativeBytes collected, RdbOutput out) throws IOException {
        write(Header.source(collected.segment(), 0), collected.length(), out);
    }

    private static void write(Header.Source source, long length, RdbOutput out) throws IOException {
        try (NativeBytes front = new NativeBytes(); NativeBytes piece = new NativeBytes()) {
            TopKHeader header = new TopKHeader(front);
            if (header.read(source, length).describes(length)) {
                write(header, source, piece, out);
            } else {
                write(header.begin(1, 1, 1, 1), (_, into, offset, count) -> into.asSlice(offset, count).fill((byte) 0), piece, out);
            }
        }
    }

    /** The buffer of the header gets the entries, too. The buckets and the names pass through {@code piece}. */
    private static void write(TopKHeader header, Header.Source source, NativeBytes piece, RdbOutput out) throws IOException {
        MemorySegment value = header.bytes().resize(header.buckets());
        source.read(header.length(), value, header.length(), header.buckets() - header.length());
        ModuleData.unsigned(header.k(), out);
        ModuleData.unsigned(header.width(), out);
        ModuleData.unsigned(header.depth(), out);
        ModuleData.decimal(header.decay(), out);
        out.length(ModuleData.STRING);
        writeBuckets(source, header.buckets(), header.names() - header.buckets(), piece, out);
        out.length(ModuleData.STRING);
        out.length((long) header.k() * ENTRY_BYTES);
        for (int i = 0; i < header.k(); i++) {
            out.littleEndianInt(field(value, i, TopKHeader.FINGERPRINT));
            out.littleEndianInt(field(value, i, TopKHeader.NAME_LENGTH));
            out.littleEndianLong(0);
            out.littleEndianInt(field(value, i, TopKHeader.COUNT));
            out.littleEndianInt(i == 0 ? header.draws() : 0);
        }
        for (int i = 0; i < header.k(); i++) {
            writeName(header, i, source, piece, out);
        }
    }

    private static void writeBuckets(Header.Source source, long from, long length, NativeBytes piece, RdbOutput out) throws IOException {
        if (length <= LongString.PIECE_BYTES) {
            source.read(from, piece.resize(length), 0, length);
            out.string(piece.segment(), 0, length);
            return;
        }
        try (LongString buckets = out.longString(length)) {
            for (long done = 0; done < length; done += LongString.PIECE_BYTES) {
                long count = Math.min(LongString.PIECE_BYTES, length - done);
                source.read(from + done, piece.resize(count), 0, count);
                buckets.add(piece.segment(), 0, count);
            }
        }
    }

    private static int field(MemorySegment value, int entry, int field) {
        return value.get(INT, TopKHeader.entry(entry) + field);
    }

    /** Redis takes a single zero byte for an unused entry. So an item with an empty name gets two. */
    private static void writeName(TopKHeader header, int entry, Header.Source source, NativeBytes piece, RdbOutput out) throws IOException {
        MemorySegment value = header.bytes().segment();
        int length = field(value, entry, TopKHeader.NAME_LENGTH);
        int zeros = length == 0 && field(value, entry, TopKHeader.FINGERPRINT) != 0 ? 2 : 1;
        out.length(ModuleData.STRING);
        out.length((long) length + zeros);
        source.read(header.names() + field(value, entry, TopKHeader.NAME_OFFSET), piece.resize(length), 0, length);
        out.bytes(piece.segment(), 0, length);
        out.raw(new byte[zeros]);
    }

    @Override
    void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException {
        TopKHeader header = new TopKHeader(into)
                .begin(ModuleData.unsigned(in), ModuleData.unsigned(in), ModuleData.unsigned(in), ModuleData.decimal(in));
        require(header.isValid(), in);
        try (NativeBytes buckets = new NativeBytes(); NativeBytes entries = new NativeBytes()) {
            append(header.names() - header.buckets(), in, buckets);
            append((long) header.k() * ENTRY_BYTES, in, entries);
            header.draws(entries.segment().get(INT, PADDING));
            into.resize(header.buckets());
            buckets.drain(into::append);
            for (int i = 0; i < header.k(); i++) {
                readEntry(header, i, entries.segment().asSlice((long) i * ENTRY_BYTES), in);
            }
        }
    }

    /** Redis writes a name only up to its first zero byte. So it may be shorter than the entry says. */
    private void readEntry(TopKHeader header, int entry, MemorySegment fields, RdbInput in) throws IOException {
        NativeBytes into = header.bytes();
        long start = into.length();
        ModuleData.appendString(in, into);
        long length = Math.min(into.length() - start - 1, Integer.toUnsignedLong(fields.get(INT, NAME_LENGTH)));
        require(length >= 0 && start + length <= Header.BYTES_MAX, in);
        MemorySegment value = into.resize(start + length);
        long at = TopKHeader.entry(entry);
        value.set(INT, at + TopKHeader.FINGERPRINT, fields.get(INT, FINGERPRINT));
        value.set(INT, at + TopKHeader.COUNT, fields.get(INT, COUNT));
        value.set(INT, at + TopKHeader.NAME_OFFSET, length == 0 ? 0 : header.namesLength());
        value.set(INT, at + TopKHeader.NAME_LENGTH, (int) length);
        header.namesLength(header.namesLength() + (int) length);
    }
}
