package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.ListpackDialect;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The payload that DUMP returns and RESTORE accepts: the type of a value, its content as in an RDB, the RDB version in two
 * bytes, and a checksum in eight bytes. The last two are little-endian.
 *
 * <p>A reader refuses a version later than its own, so DUMP writes the lowest version that can express the value, not the
 * version of Granary's RDB files. For example, strings are unchanged since version 6, the first in which Redis had DUMP, so any
 * Redis and any Valkey accepts them. RESTORE reads all versions, since each value type has the same format in all of them.
 *
 * <p>RESTORE refuses a payload with extra bytes between the value and the version, because such a payload is damaged. Redis
 * ignores these bytes.
 */
public final class DumpPayload {

    /** The RDB version of Redis 7.0, the oldest server that may receive a payload of this node. */
    private static final int VERSION_READ_BY_ALL = 10;
    static final int FOOTER_BYTES = Short.BYTES + RdbFormat.CHECKSUM_BYTES;

    /**
     * The server that gets a payload.
     *
     * @param dialect null if it is not known; then a value may cause an {@link UnknownDialectException}
     * @param valkey9 whether it is Valkey 9 or later, which has a format of its own for hashes whose fields expire
     */
    public record Receiver(@Nullable ListpackDialect dialect, boolean valkey9) {

        /** Each release of Granary, and Redis 7. */
        public static final Receiver USUAL = new Receiver(ListpackDialect.PADDED, false);
        public static final Receiver UNKNOWN = new Receiver(null, false);

        /** A server with a name and a version, such as {@code valkey 9.1.0}. */
        public static Receiver of(String server) {
            return new Receiver(ListpackDialect.ofServer(server), server.matches("valkey (9|\\d{2,})\\..*"));
        }
    }

    private DumpPayload() {}

    /**
     * Creates the payload of a value in memory from the arena.
     *
     * @param encoding from the record of the key
     * @param pack whether to compress long strings ({@code rdbcompression})
     */
    public static MemorySegment of(
            ValueType type, Encoding encoding, MemorySegment bytes, long offset, long length, boolean pack, Arena arena) {
        return of(Receiver.USUAL, type, encoding, bytes, offset, length, pack, arena);
    }

    /** As the other method, for a certain server. */
    public static MemorySegment of(
            Receiver receiver, ValueType type, Encoding encoding, MemorySegment bytes, long offset, long length, boolean pack,
            Arena arena) {
        Content content = content(receiver, type, encoding, bytes, offset, length);
        return payload(content.version, content.body, length * 2, pack, arena);
    }

    /** What precedes the footer of a payload, and the version in that footer. */
    record Content(int version, Body body) {}

    static Content content(Receiver receiver, ValueType type, Encoding encoding, MemorySegment bytes, long offset, long length) {
        int version = receiver.valkey9 && type == ValueType.HASH ? RdbWriter.VERSION_OF_VALKEY : VERSION_READ_BY_ALL;
        ValueFormat format = ValueFormats.of(type);
        int rdbType = format.rdbType(encoding, version, bytes, offset, length);
        return new Content(version == RdbWriter.VERSION_OF_VALKEY ? version : RdbFormat.versionOf(rdbType), out -> {
            out.unsignedByte(rdbType);
            out.dialect(receiver.dialect);
            format.write(rdbType, encoding, bytes, offset, length, out);
        });
    }

    /** Passes the parts of a large value to a visitor. Each part is a listpack that begins at offset 0. */
    @FunctionalInterface
    public interface Parts {

        void forEach(Consumer<NativeBytes> visitor);
    }

    /** As the other method, for a large value. */
    public static MemorySegment of(Receiver receiver, ValueType type, ValueHead value, Parts parts, boolean pack, Arena arena) {
        ValueFormat format = ValueFormats.of(type);
        int rdbType = format.rdbType(value, VERSION_READ_BY_ALL);
        return payload(RdbFormat.versionOf(rdbType), out -> {
            out.unsignedByte(rdbType);
            out.dialect(receiver.dialect);
            format.begin(rdbType, value, out);
            parts.forEach(part -> {
                try {
                    format.part(rdbType, part.segment(), out);
                } catch (IOException e) {
                    throw unexpected(e);
                }
            });
            format.end(rdbType, out);
        }, value.bytes(), pack, arena);
    }

    /** Writes the part of a payload before the version. */
    @FunctionalInterface
    interface Body {
        void write(RdbOutput out) throws IOException;
    }

    /** Creates a payload with any content, and adds the footer. */
    static MemorySegment payload(int version, Body body, long bufferBytes, boolean pack, Arena arena) {
        try (NativeBytes value = new NativeBytes(); RdbOutput out = new RdbOutput(value.asChannel(), pack, bufferBytes)) {
            body.write(out);
            out.flush();
            long end = value.length();
            MemorySegment payload = arena.allocate(end + FOOTER_BYTES);
            MemorySegment.copy(value.segment(), 0, payload, 0, end);
            writeFooter(payload, end, version);
            return payload;
        } catch (IOException e) {
            throw unexpected(e);
        }
    }

    static void writeFooter(MemorySegment payload, long end, int version) {
        payload.set(SHORT, end, (short) version);
        payload.set(LONG, end + Short.BYTES, Crc64.update(0, payload, 0, end + Short.BYTES));
    }

    private static UncheckedIOException unexpected(IOException e) {
        return new UncheckedIOException("memory cannot fail as a file can", e);
    }

    /** The RDB version in a payload. Readers refuse versions that are later than their own. */
    public static int version(MemorySegment bytes, long offset, long length) {
        return bytes.get(SHORT, offset + length - FOOTER_BYTES) & 0xFFFF;
    }

    /** Whether the footer of a payload is correct. The checksum must match, or be 0: Redis 8.4 writes 0 if it computes no checksum. */
    public static boolean isIntact(MemorySegment bytes, long offset, long length) {
        if (length < FOOTER_BYTES) {
            return false;
        }
        long summed = length - RdbFormat.CHECKSUM_BYTES;
        long checksum = bytes.get(LONG, offset + summed);
        return checksum == 0 || checksum == Crc64.update(0, bytes, offset, summed);
    }

    /**
     * Reads the value from a payload for which {@link #isIntact} is true. The memory of the payload must stay valid until the
     * value is closed.
     *
     * @param stringBytesMax the maximum length of a string; longer ones are refused before memory is allocated
     * @throws RdbException if the payload contains no value, or one that this version cannot read
     */
    public static RdbValue read(MemorySegment bytes, long offset, long length, long stringBytesMax) throws RdbException {
        return read(bytes, offset, length, stringBytesMax, _ -> { });
    }

    /**
     * As {@link #read(MemorySegment, long, long, long)}, for a caller that has to limit its memory.
     *
     * @param beforeUnpacking gets the real length of each compressed string, also in later parts, and may throw to end the read
     */
    public static RdbValue read(MemorySegment bytes, long offset, long length, long stringBytesMax, LongConsumer beforeUnpacking)
            throws RdbException {
        return read(bytes, offset, length, stringBytesMax, beforeUnpacking, new RdbValue());
    }

    /** As {@link #read(MemorySegment, long, long, long)}, for any payload. A large stream is read in parts too. */
    public static RdbValue readInParts(MemorySegment payload) throws RdbException {
        if (!isIntact(payload, 0, payload.byteSize())) {
            throw new RdbException("the checksum of the payload is wrong", 0);
        }
        RdbValue value = new RdbValue();
        value.readStreamsInParts();
        return read(payload, 0, payload.byteSize(), Integer.MAX_VALUE, _ -> { }, value);
    }

    private static RdbValue read(
            MemorySegment bytes, long offset, long length, long stringBytesMax, LongConsumer beforeUnpacking, RdbValue value)
            throws RdbException {
        RdbDialect dialect = RdbDialect.ofVersion(version(bytes, offset, length));
        RdbInput in = new RdbInput(bytes, offset, length - FOOTER_BYTES, stringBytesMax);
        in.beforeUnpacking(beforeUnpacking);
        value.own(in);
        try {
            int type = in.unsignedByte();
            if (type == RdbFormat.KEY_METADATA && dialect == RdbDialect.REDIS) {
                ModuleData.skipMetadata(in, value.bytes());
                type = in.unsignedByte();
            }
            String typeName = dialect.typeName(type);
            if (typeName == null || !ValueFormats.read(dialect, type, in, value)) {
                throw refusal(typeName, type, in.position());
            }
            return value;
        } catch (IOException e) {
            value.close();
            throw e instanceof RdbException refusal ? refusal : new RdbException(e.toString(), 0);
        } catch (RuntimeException refusal) {
            value.close();
            throw refusal;
        }
    }

    /** The module type of the value in a payload for which {@link #isIntact} is true; null if it has a type of Redis itself. */
    public static @Nullable String moduleType(MemorySegment bytes) throws IOException {
        if (bytes.get(ValueLayout.JAVA_BYTE, 0) != RdbFormat.TYPE_MODULE) {
            return null;
        }
        try (RdbInput in = new RdbInput(bytes, 1, bytes.byteSize() - 1 - FOOTER_BYTES, 0)) {
            return ModuleData.typeName(in.length());
        }
    }

    private static RdbException refusal(@Nullable String typeName, int type, long offset) {
        return typeName == null
                ? new RdbException("the payload holds the unknown type " + type, offset)
                : RdbException.ofMissingType("the payload holds a " + typeName, offset);
    }
}
