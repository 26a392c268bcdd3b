package io.granary.persistence.rdb;

import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.CodecException;
import io.granary.persistence.codec.PlainChannel;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads one RDB of any version from a file or a stream, key by key. A new version of the format adds types and opcodes, and
 * leaves the others as they are. If this version of Granary does not support the type of a value, the reader throws an error
 * with the name of the type and the key. To skip the value would silently lose data.
 *
 * <p>The RDB may be compressed as a whole. The reader may read up to one buffer beyond its end. {@link #unread()} returns these bytes. For
 * one thread.
 */
public final class RdbReader implements AutoCloseable {

    /** The length of a stream whose length is not known. */
    public static final long UNKNOWN_LENGTH = RdbInput.UNKNOWN;

    private static final int NAME_BYTES_MAX = 1024;
    private static final int SHOWN_KEY_CHARS_MAX = 128;
    private static final int SECOND_MS = 1000;

    private final PlainChannel plain;
    private final RdbInput in;
    private final boolean verify;
    private final LongPredicate databases;
    private final RdbEntry entry = new RdbEntry();
    private final NativeBytes text = new NativeBytes();
    private RdbDialect dialect = RdbDialect.REDIS;
    private int version;

    /**
     * @param source a blocking channel
     * @param bytes the number of bytes in the source, or {@link #UNKNOWN_LENGTH}
     * @param verify whether to refuse a wrong checksum ({@code rdbchecksum})
     * @param databases the number of databases of this node
     */
    public RdbReader(ReadableByteChannel source, long bytes, boolean verify, int databases) {
        this(source, bytes, verify, number -> number < databases);
    }

    /**
     * As the other constructor.
     *
     * @param databases returns whether this node has a place for the database with a number that is not negative
     */
    public RdbReader(ReadableByteChannel source, long bytes, boolean verify, LongPredicate databases) {
        plain = PlainChannel.ofRdb(source, bytes == UNKNOWN_LENGTH ? 0 : bytes);
        in = new RdbInput(plain, bytes);
        this.verify = verify;
        this.databases = databases;
    }

    /**
     * Reads the whole RDB, up to and including its checksum.
     *
     * @throws RdbException if the RDB is invalid; the visitor may already have received a part of it
     * @throws IOException if the source cannot be read
     */
    public void read(RdbVisitor visitor) throws IOException {
        header();
        while (true) {
            int opcode = in.unsignedByte();
            if (opcode == RdbFormat.EOF) {
                break;
            }
            if (!ofKey(opcode) && !aside(opcode, visitor)) {
                value(opcode, visitor);
            }
        }
        checksum();
        if (codec() != null) {
            endOfFrame();
        }
    }

    private void endOfFrame() throws IOException {
        if (in.unread().length > 0) {
            throw in.refusal("there are bytes after the end of the RDB");
        }
        try {
            plain.finish();
        } catch (CodecException corrupt) {
            throw in.refusal(String.valueOf(corrupt.getMessage()));
        }
    }

    /** Reads only the facts at the beginning of the RDB. Use this method instead of {@link #read}. */
    public void readFacts(BiConsumer<String, NativeBytes> facts) throws IOException {
        header();
        while (in.unsignedByte() == RdbFormat.AUX) {
            String name = name();
            in.string(text);
            facts.accept(name, text);
        }
    }

    /**
     * Also reads large streams in parts, because their uncompressed entries may exceed the memory. {@link RdbValue#form} of such a stream
     * is only known with its last part.
     */
    public RdbReader streamsInParts() {
        entry.value.readStreamsInParts();
        return this;
    }

    /** The number of bytes of the RDB that were read so far, without compression. */
    public long position() {
        return in.position();
    }

    /** As {@link #position}, in bytes of the source. In a compressed RDB it may be ahead by one block. */
    public long sourcePosition() {
        return codec() == null ? in.position() : plain.compressedBytes();
    }

    /** The codec that compresses the whole RDB, or null. Known when reading has begun. */
    public @Nullable Codec codec() {
        return plain.codec();
    }

    /** The bytes after the RDB that were already read from the source. */
    public byte[] unread() {
        return codec() == null ? in.unread() : plain.unread();
    }

    private void header() throws IOException {
        byte[] first = new byte[RdbDialect.HEADER_BYTES];
        for (int i = 0; i < first.length; i++) {
            first[i] = (byte) in.unsignedByte();
        }
        if (codec() != null) {
            in.forgetTotal();
        }
        String header = new String(first, StandardCharsets.ISO_8859_1);
        RdbDialect found = RdbDialect.ofHeader(header);
        if (found == null) {
            throw in.refusal(Objects.requireNonNullElse(
                    RdbDialect.compression(header), "this is no RDB: its first bytes are neither REDIS nor VALKEY"));
        }
        dialect = found;
        version = dialect.version(header);
        if (!dialect.has(version)) {
            throw in.refusal("this is no RDB: its header has no version");
        }
        if (version >= RdbFormat.VERSION_OF_PRODUCER_COUNTS) {
            in.expectProducerCounts();
        }
    }

    /** Reads data that come before a key and belong to it. Returns false for any other opcode. */
    private boolean ofKey(int opcode) throws IOException {
        switch (opcode) {
            case RdbFormat.EXPIRE_TIME -> expiry((long) in.littleEndianInt() * SECOND_MS);
            case RdbFormat.EXPIRE_TIME_MS -> expiry(in.littleEndianLong());
            case RdbFormat.IDLE -> entry.idleSeconds = in.length(Long.MAX_VALUE, "an idle time");
            case RdbFormat.FREQ -> entry.frequency = in.unsignedByte();
            case RdbFormat.BLESSED -> {
                if (dialect != RdbDialect.REDIS) {
                    throw unreadable(opcode);
                }
                entry.blessed = true;
            }
            case RdbFormat.KEY_METADATA -> {
                if (dialect != RdbDialect.REDIS) {
                    return false;
                }
                ModuleData.skipMetadata(in, text);
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Sets the expiry. As in Redis, -1 means no expiry, and a time before 1970 is in the past. */
    private void expiry(long unixMs) {
        entry.expiryMs = unixMs == RdbEntry.NONE ? RdbEntry.NONE : Math.max(0, unixMs);
    }

    /** Reads data that do not belong to a key. Returns false for any other opcode. */
    private boolean aside(int opcode, RdbVisitor visitor) throws IOException {
        switch (opcode) {
            case RdbFormat.SELECT_DB -> entry.database = database();
            case RdbFormat.RESIZE_DB -> {
                long keys = in.length(Long.MAX_VALUE, "a number of keys");
                long expiring = in.length(Long.MAX_VALUE, "the number of expiring keys");
                visitor.sizes(entry.database, keys, Math.min(keys, expiring));
            }
            case RdbFormat.SLOT_INFO -> {
                in.length();
                in.length();
                in.length();
            }
            case RdbFormat.AUX -> {
                String name = name();
                in.string(text);
                if (name.equals(RdbFormat.PRODUCER_COUNTS)) {
                    in.expectProducerCounts();
                } else if (name.equals(RdbFormat.LEFT_OUT)) {
                    visitor.lacks("lacks the key " + text.text(NAME_BYTES_MAX).replaceAll("[^ -~]", "?") + ", whose value was damaged");
                }
                visitor.auxiliary(name, text);
            }
            case RdbFormat.HASH_TEMPLATE -> {
                if (dialect != RdbDialect.REDIS) {
                    throw unreadable(opcode);
                }
                in.templates().read(in);
            }
            case RdbFormat.FUNCTION -> {
                in.string(text);
                visitor.function(text);
            }
            case RdbFormat.MODULE_AUX -> visitor.moduleData(ModuleData.skip(in, text));
            default -> {
                if (opcode >= RdbFormat.OPCODES) {
                    throw unreadable(opcode);
                }
                return false;
            }
        }
        return true;
    }

    private int database() throws IOException {
        long number = in.length(Integer.MAX_VALUE, "the index of a database");
        if (databases.test(number)) {
            return (int) number;
        }
        throw in.refusal(StandaloneDatabases.isInFile(number)
                ? "this RDB holds keys of the standalone server inside a cluster, which only a node in cluster mode has"
                : number + " is too much for the index of a database here. Raise databases, or cluster-databases in a cluster");
    }

    private RdbException unreadable(int opcode) {
        String content = dialect.unreadable(opcode);
        return in.refusal(content == null
                ? "this RDB of version " + version + " has the unknown opcode " + opcode
                : "this RDB holds " + content + ", which this version does not have");
    }

    private String name() throws IOException {
        in.string(text);
        if (text.length() > NAME_BYTES_MAX) {
            throw in.refusal("a name of " + text.length() + " bytes is too long");
        }
        return text.text(NAME_BYTES_MAX);
    }

    private void value(int type, RdbVisitor visitor) throws IOException {
        in.string(entry.key);
        String typeName = dialect.typeName(type);
        if (typeName == null) {
            throw in.refusal("this RDB of version " + version + " holds a value of the unknown type " + type + " at key '"
                    + shownKey() + "'");
        }
        try {
            if (read(type, typeName, visitor)) {
                visitor.value(entry);
                while (entry.value.nextPart()) {
                    // the visitor has not read this part, so it is skipped
                }
            }
        } catch (RdbException refused) {
            if (!refused.isOfValue()) {
                throw refused;
            }
            if (!visitor.skipsDamaged(entry, refused.reason())) {
                throw atKey(refused);
            }
            entry.value.skipDamaged();
        }
        entry.next();
    }

    private RdbException atKey(RdbException refused) {
        return new RdbException("at key '" + shownKey() + "', " + refused.reason(), refused.offset());
    }

    /** Reads a value. Returns false if it is that of a module, and the visitor leaves it out. */
    private boolean read(int type, String typeName, RdbVisitor visitor) throws IOException {
        if (type != RdbFormat.TYPE_MODULE) {
            if (!ValueFormats.read(dialect, type, in, entry.value)) {
                throw missing(typeName);
            }
            return true;
        }
        long id = in.length();
        try {
            if (ValueFormats.readModule(id, in, entry.value)) {
                return true;
            }
        } catch (RdbException refused) {
            throw refused.isOfValue() ? refused : atKey(refused);
        }
        String name = ModuleData.typeName(id);
        if (!visitor.leavesOut(name)) {
            throw missing("value of the module type " + name);
        }
        ModuleData.skipValue(in, text);
        return false;
    }

    private RdbException missing(String typeName) {
        return RdbException.ofMissingType("this RDB holds a " + typeName + " at key '" + shownKey() + "'", in.position());
    }

    /** The key in a form that is safe for logs: shortened, and without bytes that control a terminal. */
    private String shownKey() {
        String key = entry.key.text(SHOWN_KEY_CHARS_MAX).replaceAll("[^ -~]", "?");
        return entry.key.length() > SHOWN_KEY_CHARS_MAX ? key + "..." : key;
    }

    private void checksum() throws IOException {
        if (version < RdbFormat.VERSION_OF_CHECKSUMS) {
            return;
        }
        long computed = in.checksum();
        long written = in.littleEndianLong();
        // Valkey writes 0 in a compressed RDB, and leaves the checksum to its frame
        if (verify && written != 0 && written != computed) {
            throw in.refusal("RDB CRC error, the checksum is wrong: the RDB has " + Long.toHexString(written)
                    + ", its content " + Long.toHexString(computed));
        }
    }

    @Override
    public void close() {
        in.close();
        plain.close();
        entry.close();
        text.close();
    }
}
