package io.granary.persistence.rdb;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.SnapshotWriter;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SavedDeliveries;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.ListpackDialect;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes one RDB to a file or a stream. Call {@link #begin}, then {@link #database} and the keys of each database, and finally
 * {@link #end}. To write more keys of an earlier database, call {@link #select} before them. For one thread.
 *
 * <p>The caller chooses the version. Every Redis since 7.2 and every Valkey can read {@link #VERSION}, unless a hash field has
 * an expiry. Strings have the same format in every version since {@link #VERSION_MIN}. So for an older reader, such as Redis
 * 7.0 with version 10, the caller only has to choose a lower version.
 */
public final class RdbWriter implements SnapshotWriter {

    /** The default RDB version. */
    public static final int VERSION = 11;

    /** The first RDB version that supports everything this class writes. The latest addition were the LRU and LFU data of Redis 5. */
    public static final int VERSION_MIN = 9;

    private static final int VERSION_MAX = 12;

    /** The version for Valkey from version 9 on, which cannot read hashes with expiring fields in the form of Redis. */
    public static final int VERSION_OF_VALKEY = 80;

    /** The first RDB version with expiries of hash fields: Redis 7.4. */
    private static final int VERSION_OF_EXPIRING_FIELDS = 12;

    private static final int WORD_BITS = 64;

    private final RdbOutput out;
    private int version;

    /** Whether no policy evicts the next key. */
    private boolean blessed;

    /** The format of the large value whose parts are being written; null if it needs no parts. */
    private @Nullable ValueFormat format;

    /** The string whose pieces are being written. */
    private @Nullable LongString longString;

    private int rdbType;

    /** The number of the selected database in the RDB. */
    private int selected;

    /**
     * @param pack whether to compress long strings ({@code rdbcompression})
     * @param sum whether to write a checksum ({@code rdbchecksum}); otherwise the checksum is 0, which readers do not check
     */
    public RdbWriter(WritableByteChannel channel, int version, boolean pack, boolean sum) {
        if ((version < VERSION_MIN || version > VERSION_MAX) && version != VERSION_OF_VALKEY) {
            throw new IllegalArgumentException("no RDB version from " + VERSION_MIN + " to " + VERSION_MAX + ": " + version);
        }
        this.version = version;
        out = new RdbOutput(channel, pack, sum);
    }

    /** The number of bytes written so far. */
    public long position() {
        return out.position();
    }

    /**
     * Announces before {@link #begin} that hash fields have expiries. The RDB then gets a later version, so that readers
     * without support for them refuse it.
     */
    @Override
    public void expectExpiringFields() {
        version = Math.max(version, VERSION_OF_EXPIRING_FIELDS);
    }

    /** Sets the dialect of the reader. With null, a value may cause an {@link UnknownDialectException}. */
    public void dialect(@Nullable ListpackDialect ofReader) {
        out.dialect(ofReader);
    }

    /** Writes the header and the facts about the RDB. */
    @Override
    public void begin(RdbOrigin origin) throws IOException {
        out.raw(RdbDialect.ofVersion(version).header(version).getBytes(StandardCharsets.US_ASCII));
        auxiliary("redis-ver", origin.redisVersion());
        auxiliary("redis-bits", WORD_BITS);
        auxiliary("ctime", origin.createdUnixSeconds());
        auxiliary("used-mem", origin.usedMemoryBytes());
        if (!origin.compression().isEmpty()) {
            // a replica reads the sizes from the first bytes
            auxiliary(RdbOrigin.STORED_MEMORY, origin.storedMemoryBytes());
        }
        RdbOrigin.ReplicationPoint point = origin.replication();
        if (point != null) {
            auxiliary("repl-stream-db", point.database());
            auxiliary("repl-id", point.id());
            auxiliary("repl-offset", point.offset());
            if (!point.ancestors().isEmpty()) {
                auxiliary(RdbOrigin.ANCESTORS, point.ancestors());
            }
            if (point.committedOffset() > 0) {
                auxiliary(RdbOrigin.COMMITTED_OFFSET, point.committedOffset());
            }
        }
        auxiliary("aof-base", origin.aofBase() ? 1 : 0);
        if (origin.sourceVersion() > 0) {
            auxiliary(RdbOrigin.SOURCE_VERSION, origin.sourceVersion());
        }
        for (String open : origin.imports()) {
            auxiliary(RdbOrigin.IMPORT, open);
        }
        if (!origin.ownedSlots().isEmpty()) {
            auxiliary(RdbOrigin.OWNED_SLOTS, origin.ownedSlots());
        }
        for (Compression.State state : origin.compression()) {
            out.unsignedByte(RdbFormat.AUX);
            text(CompressionField.NAME);
            string(CompressionField.bytes(state), out);
        }
        for (SavedDeliveries.Entry delivery : origin.deliveries()) {
            out.unsignedByte(RdbFormat.AUX);
            text(RdbOrigin.DELIVERY);
            string(delivery.head(), out);
            out.unsignedByte(RdbFormat.AUX);
            text(RdbOrigin.POPPED);
            MemorySegment elements = delivery.elements().encoded();
            if (elements.isNative()) {
                out.string(elements, 0, elements.byteSize());
            } else {
                string(elements.toArray(ValueLayout.JAVA_BYTE), out);
            }
        }
    }

    /** Writes the code of a function library. All libraries come before all keys. */
    @Override
    public void function(byte[] code) throws IOException {
        function(code, out);
    }

    static void function(byte[] code, RdbOutput out) throws IOException {
        out.unsignedByte(RdbFormat.FUNCTION);
        string(code, out);
    }

    private static void string(byte[] bytes, RdbOutput out) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            out.string(arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes), 0, bytes.length);
        }
    }

    private void auxiliary(String name, long value) throws IOException {
        auxiliary(name, Long.toString(value));
    }

    private void auxiliary(String name, String value) throws IOException {
        out.unsignedByte(RdbFormat.AUX);
        text(name);
        text(value);
    }

    /** Other servers ignore this field. */
    @Override
    public void limit(MemorySegment key, long keyOffset, long keyLength, CollectionLimit limit) throws IOException {
        out.unsignedByte(RdbFormat.AUX);
        text(LimitField.NAME);
        try (NativeBytes value = new NativeBytes()) {
            LimitField.write(selected, limit, key, keyOffset, keyLength, value);
            out.string(value.segment(), 0, value.length());
        }
    }

    @Override
    public void leftOut(String key) throws IOException {
        auxiliary(RdbFormat.LEFT_OUT, key);
    }

    private void text(String text) throws IOException {
        string(text.getBytes(StandardCharsets.ISO_8859_1), out);
    }

    /** Selects the database of the following keys. {@link #database} was already called for it. */
    @Override
    public void select(int index) throws IOException {
        selected = index;
        out.unsignedByte(RdbFormat.SELECT_DB);
        out.length(index);
    }

    /**
     * Selects the database of the following keys. {@code keys} and {@code expiring} are approximate numbers of its keys, and of
     * those with an expiry.
     */
    @Override
    public void database(int index, long keys, long expiring) throws IOException {
        select(index);
        out.unsignedByte(RdbFormat.RESIZE_DB);
        out.length(keys);
        out.length(expiring);
    }

    /** Writes the time since the last access to the next key, for a node with an LRU policy. */
    @Override
    public void idle(long seconds) throws IOException {
        out.unsignedByte(RdbFormat.IDLE);
        out.length(seconds);
    }

    /** Writes the LFU counter of the next key, from 0 to 255, for a node with an LFU policy. */
    @Override
    public void frequency(int counter) throws IOException {
        out.unsignedByte(RdbFormat.FREQ);
        out.unsignedByte(counter);
    }

    @Override
    public void blessed() {
        blessed = true;
    }

    /**
     * Writes a key and its string, both in native memory.
     *
     * @param expiryMs unix time in milliseconds, or -1 for none
     */
    public void string(
            MemorySegment key, long keyOffset, long keyLength,
            MemorySegment value, long valueOffset, long valueLength, long expiryMs) throws IOException {
        value(key, keyOffset, keyLength, ValueType.STRING, Encoding.RAW, value, valueOffset, valueLength, expiryMs);
    }

    /**
     * As {@link #string} for a value of any type.
     *
     * @param encoding from the record of the key
     */
    @Override
    public void value(
            MemorySegment key, long keyOffset, long keyLength, ValueType type, Encoding encoding,
            MemorySegment value, long valueOffset, long valueLength, long expiryMs) throws IOException {
        ValueFormat whole = ValueFormats.of(type);
        rdbType = whole.rdbType(encoding, version, value, valueOffset, valueLength);
        key(key, keyOffset, keyLength, expiryMs);
        whole.write(rdbType, encoding, value, valueOffset, valueLength, out);
    }

    private void key(MemorySegment key, long offset, long length, long expiryMs) throws IOException {
        if (rdbType == RdbFormat.TYPE_STREAM_4 && !out.writesProducerCounts()) {
            auxiliary(RdbFormat.PRODUCER_COUNTS, 1);
            out.writeProducerCounts();
        }
        if (expiryMs != RdbEntry.NONE) {
            out.unsignedByte(RdbFormat.EXPIRE_TIME_MS);
            out.littleEndianLong(expiryMs);
        }
        if (blessed) {
            out.unsignedByte(RdbFormat.BLESSED);
            blessed = false;
        }
        out.unsignedByte(rdbType);
        out.key(key, offset, length);
    }

    @Override
    public void longString(MemorySegment key, long keyOffset, long keyLength, long length, long expiryMs) throws IOException {
        rdbType = RdbFormat.TYPE_STRING;
        key(key, keyOffset, keyLength, expiryMs);
        longString = out.longString(length);
    }

    @Override
    public void piece(MemorySegment bytes, long offset, long length) throws IOException {
        Objects.requireNonNull(longString).add(bytes, offset, length);
    }

    @Override
    public void largeValue(
            MemorySegment key, long keyOffset, long keyLength, ValueType type, ValueHead value, Trees trees, long expiryMs)
            throws IOException {
        ValueFormat inParts = ValueFormats.of(type);
        rdbType = inParts.rdbType(value, version);
        key(key, keyOffset, keyLength, expiryMs);
        if (!inParts.writeTree(trees, out)) {
            format = inParts;
            inParts.begin(rdbType, value, out);
        }
    }

    /** Writes the next part of a large value: a listpack that begins at offset 0. */
    @Override
    public void part(MemorySegment listpack) throws IOException {
        if (format != null) {
            format.part(rdbType, listpack, out);
        }
    }

    @Override
    public void endLargeValue() throws IOException {
        if (format != null) {
            format.end(rdbType, out);
            format = null;
        }
        closeLongString();
    }

    private void closeLongString() {
        if (longString != null) {
            longString.close();
            longString = null;
        }
    }

    /** Sends all data that were written so far to the channel. */
    @Override
    public void flush() throws IOException {
        out.flush();
    }

    /** Writes the end and the checksum. When this method returns, all bytes have been written to the channel. */
    @Override
    public void end() throws IOException {
        out.unsignedByte(RdbFormat.EOF);
        out.littleEndianLong(out.checksum());
        out.flush();
    }

    /** Releases the buffers. The channel stays open. */
    @Override
    public void close() {
        closeLongString();
        out.close();
    }
}
