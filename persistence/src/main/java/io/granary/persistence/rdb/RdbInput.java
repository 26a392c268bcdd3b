package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.persistence.codec.CodecException;
import io.granary.resp.Segments;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.ListpackDialect;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads numbers, lengths and strings from the bytes of an RDB. It reads ahead by one buffer at most.
 *
 * <p>The reader does not trust the lengths in the file. Memory for a string is allocated as its bytes arrive. Memory for a
 * compressed string is limited to the maximum size to which the received bytes can expand.
 */
final class RdbInput implements AutoCloseable {

    static final long UNKNOWN = Long.MAX_VALUE;

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int AHEAD_BYTES = 1024;
    /** The most bytes of a length with a byte before it. */
    private static final int MARKED_LENGTH_BYTES_MAX = 10;

    /** Has the buffer of a channel. Each RESTORE creates an input, which therefore allocates only what its value needs. */
    private final @Nullable Arena arena;
    private final NativeBytes packed = new NativeBytes();
    private final NativeBytes element = new NativeBytes();
    private final NativeBytes collected = new NativeBytes();
    private final HashTemplates templates = new HashTemplates();
    /** The source, and the buffer as it takes bytes from there. Both are null if the buffer contains all bytes from the beginning. */
    private final @Nullable ReadableByteChannel channel;
    private final @Nullable ByteBuffer window;
    private final MemorySegment buffer;
    private byte @Nullable [] ahead;
    private long total;
    private final long stringBytesMax;

    private LongConsumer beforeUnpacking = _ -> { };
    private boolean producerCounts;
    private long at;
    private long end;
    /** The number of bytes before the first byte of the buffer. */
    private long base;
    private long crc;
    /** The position in the buffer up to which the checksum is computed. */
    private long summed;

    /** @param total the number of bytes in the channel, or {@link #UNKNOWN}. The channel must be blocking */
    RdbInput(ReadableByteChannel channel, long total) {
        this.channel = channel;
        this.total = total;
        stringBytesMax = RdbFormat.STRING_BYTES_MAX;
        arena = Arena.ofConfined();
        buffer = arena.allocate(BUFFER_BYTES);
        window = buffer.asByteBuffer();
    }

    /** Reads {@code length} bytes of a segment. */
    RdbInput(MemorySegment bytes, long offset, long length, long stringBytesMax) {
        channel = null;
        window = null;
        arena = null;
        buffer = bytes;
        base = -offset;
        at = offset;
        summed = offset;
        end = offset + length;
        total = length;
        this.stringBytesMax = Math.min(stringBytesMax, RdbFormat.STRING_BYTES_MAX);
    }

    /** Sets what gets the real length of each compressed string before memory is allocated for it. It may throw to end the read. */
    void beforeUnpacking(LongConsumer listener) {
        beforeUnpacking = listener;
    }

    /** Notes that the channel has more bytes than its compressed source. */
    void forgetTotal() {
        total = UNKNOWN;
    }

    /** Notes that streams of this RDB have counts behind their producers. */
    void expectProducerCounts() {
        producerCounts = true;
    }

    /** Whether counts follow the producers of a stream, which have just been read. In a payload, nothing else can follow. */
    boolean hasProducerCounts() {
        return channel == null ? left() > 0 : producerCounts;
    }

    /** The names of fields that hashes have in common. */
    HashTemplates templates() {
        return templates;
    }

    /** A buffer for a large value that is one string in the RDB, but is passed on in parts. */
    NativeBytes collected() {
        return collected;
    }

    /** How many bytes have been read. */
    long position() {
        return base + at;
    }

    long left() {
        return total - position();
    }

    /** The bytes that were read ahead but not used. */
    byte[] unread() {
        return buffer.asSlice(at, end - at).toArray(BYTE);
    }

    RdbException refusal(String reason) {
        return new RdbException(reason, position());
    }

    /** Refuses the content of a value. The value, or the current one of its {@link RdbEntries}, must have been read to its end. */
    RdbException damage(String reason) {
        return RdbException.ofValue(reason, position());
    }

    /** The checksum of all bytes that were read so far. */
    long checksum() {
        crc = Crc64.update(crc, buffer, summed, at - summed);
        summed = at;
        return crc;
    }

    private void refill() throws IOException {
        int read = -1;
        if (channel != null && window != null) {
            checksum();
            window.clear();
            try {
                read = channel.read(window);
            } catch (CodecException corrupt) {
                throw refusal(String.valueOf(corrupt.getMessage()));
            }
        }
        if (read <= 0) {
            throw refusal("the RDB ends in the middle");
        }
        base += at;
        at = 0;
        summed = 0;
        end = read;
    }

    int unsignedByte() throws IOException {
        if (at == end) {
            refill();
        }
        return Segments.getByte(buffer, at++) & 0xFF;
    }

    int littleEndianInt() throws IOException {
        return (int) littleEndian(Integer.BYTES);
    }

    long littleEndianLong() throws IOException {
        if (end - at >= Long.BYTES) {
            at += Long.BYTES;
            return Segments.getLong(buffer, at - Long.BYTES);
        }
        return littleEndian(Long.BYTES);
    }

    private long littleEndian(int bytes) throws IOException {
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (long) unsignedByte() << (i * Byte.SIZE);
        }
        return value;
    }

    /** Reads a length, or a number in the same format. */
    long length() throws IOException {
        return length(unsignedByte());
    }

    private long length(int first) throws IOException {
        switch (first >>> 6) {
            case RdbFormat.LENGTH_6_BITS:
                return first & 0x3F;
            case RdbFormat.LENGTH_14_BITS:
                return (first & 0x3FL) << 8 | unsignedByte();
            default:
                break;
        }
        if (first == RdbFormat.LENGTH_32_BITS) {
            return Integer.toUnsignedLong(Integer.reverseBytes(littleEndianInt()));
        }
        if (first == RdbFormat.LENGTH_64_BITS) {
            return Long.reverseBytes(littleEndianLong());
        }
        throw refusal("no length begins with byte " + first);
    }

    /**
     * Reads numbers in the same format, each behind the byte {@code mark}, to a part of an array. Returns how many it has read. It stops
     * before a number that may continue behind the buffer, and before anything else. The bytes are decoded from an array, because a node
     * that has just started loads its file before the JVM has compiled the access to native memory.
     */
    int markedLengths(int mark, long[] into, int from, int to) {
        int count = (int) Math.min(Math.min(end - at, AHEAD_BYTES), (to - from) * (long) MARKED_LENGTH_BYTES_MAX);
        byte[] bytes = ahead == null ? new byte[AHEAD_BYTES] : ahead;
        ahead = bytes;
        MemorySegment.copy(buffer, BYTE, at, bytes, 0, count);
        int next = 0;
        int index = from;
        while (index < to && next + MARKED_LENGTH_BYTES_MAX <= count && bytes[next] == mark) {
            int first = bytes[next + 1] & 0xFF;
            int more = bytesBehind(first);
            if (more < 0) {
                break;
            }
            long length = more <= 1 ? first & 0x3F : 0;
            next += 2;
            for (int behind = next + more; next < behind; next++) {
                length = length << Byte.SIZE | bytes[next] & 0xFF;
            }
            into[index++] = length;
        }
        at += next;
        return index - from;
    }

    /** The number of bytes that follow the first byte of a length; -1 if no length begins with this byte. */
    private static int bytesBehind(int first) {
        return switch (first >>> 6) {
            case RdbFormat.LENGTH_6_BITS -> 0;
            case RdbFormat.LENGTH_14_BITS -> 1;
            default -> first == RdbFormat.LENGTH_32_BITS ? Integer.BYTES : first == RdbFormat.LENGTH_64_BITS ? Long.BYTES : -1;
        };
    }

    /** Reads a length. Refuses lengths above {@code max}. */
    long length(long max, String what) throws IOException {
        long length = length();
        if (length < 0 || length > max) {
            throw refusal(Long.toUnsignedString(length) + " is too much for " + what);
        }
        return length;
    }

    /** Reads a string in any encoding. */
    void string(NativeBytes into) throws IOException {
        into.clear();
        append(into);
    }

    /** As {@link #string}, but keeps the bytes that are already there, and appends the string to them. */
    void append(NativeBytes into) throws IOException {
        append(unsignedByte(), into);
    }

    private void append(int first, NativeBytes into) throws IOException {
        if (first >>> 6 != RdbFormat.SPECIAL) {
            bytes(checkedLength(length(first)), into);
        } else {
            special(first, into);
        }
    }

    /** As {@link #string}, for a string that is no value itself. It may be longer than a value. */
    void longString(NativeBytes into) throws IOException {
        into.clear();
        int first = unsignedByte();
        if (first >>> 6 != RdbFormat.SPECIAL) {
            bytes(length(first), into);
        } else {
            special(first, into);
        }
    }

    /** Skips a string of any length. {@code into} gets it if it is no longer than {@code max} bytes, and is empty otherwise. */
    void skipString(NativeBytes into, long max) throws IOException {
        into.clear();
        int first = unsignedByte();
        if (first >>> 6 != RdbFormat.SPECIAL) {
            long length = length(first);
            if (length >= 0 && length <= max) {
                bytes(length, into);
            } else {
                skip(length);
            }
        } else if ((first & 0x3F) == RdbFormat.LZF) {
            long packedLength = length();
            long length = length();
            if (packedLength >= 0 && packedLength <= max && length >= 0 && length <= max) {
                unpack(packedLength, length, into);
            } else {
                skip(packedLength);
            }
        } else {
            special(first, into);
        }
    }

    private void skip(long count) throws IOException {
        requireLeft(count);
        long rest = count;
        while (rest > 0) {
            long chunk = buffered(rest);
            at += chunk;
            rest -= chunk;
        }
    }

    private void special(int first, NativeBytes into) throws IOException {
        if ((first & 0x3F) == RdbFormat.LZF) {
            packed(into);
        } else {
            integer(integer(first), into);
        }
    }

    private int integer(int first) throws IOException {
        return switch (first & 0x3F) {
            case RdbFormat.INT_8 -> (byte) unsignedByte();
            case RdbFormat.INT_16 -> (short) (unsignedByte() | unsignedByte() << 8);
            case RdbFormat.INT_32 -> littleEndianInt();
            default -> throw refusal("no string has encoding " + (first & 0x3F));
        };
    }

    /** Reads a string that contains a listpack in either dialect, and checks every byte of it. */
    void listpack(NativeBytes into) throws IOException {
        if (!readsListpack(into)) {
            throw damage("a listpack is damaged");
        }
    }

    /** As {@link #listpack}, in the middle of a value. Returns false if the listpack is damaged. */
    boolean readsListpack(NativeBytes into) throws IOException {
        string(into);
        if (Listpack.isValid(into.segment(), 0, into.length())) {
            return true;
        }
        try (NativeBytes padded = new NativeBytes()) {
            if (!ListpackDialect.PADDED.translate(into.segment(), 0, into.length(), padded)
                    || !Listpack.isValid(padded.segment(), 0, padded.length())) {
                return false;
            }
            into.clear();
            padded.drain(into::append);
            return true;
        }
    }

    /** Reads the number of entries. The result reads the entries themselves. */
    RdbEntries entries(String what, RdbEntries.Reader reader) throws IOException {
        return new RdbEntries(length(Long.MAX_VALUE, what), reader);
    }

    /** Reads this number of strings, one after the other. */
    void elements(ListpackBuilder into, long count) throws IOException {
        for (long i = 0; i < count; i++) {
            int first = unsignedByte();
            if (first >>> 6 == RdbFormat.SPECIAL && (first & 0x3F) != RdbFormat.LZF) {
                into.add(integer(first));
            } else if (first >>> 6 == RdbFormat.LENGTH_6_BITS && first <= end - at) {
                requireLeft(checkedLength(first));
                into.add(buffer, at, first);
                at += first;
            } else {
                element.clear();
                append(first, element);
                into.add(element.segment(), 0, (int) element.length());
            }
        }
    }

    private static void integer(long value, NativeBytes into) {
        long before = into.length();
        int length = IntegerText.write(value, into.resize(before + IntegerText.BYTES_MAX).asSlice(before));
        into.resize(before + length);
    }

    private long checkedLength(long length) throws RdbException {
        if (length < 0 || length > stringBytesMax) {
            throw refusal("a string of " + Long.toUnsignedString(length) + " bytes is longer than any may be");
        }
        return length;
    }

    private void requireLeft(long count) throws RdbException {
        if (count < 0 || count > left()) {
            throw refusal("a string of " + Long.toUnsignedString(count) + " bytes is longer than the " + left() + " bytes that are left");
        }
    }

    /** How many of the next bytes lie in the buffer, at most {@code most}. Fills the buffer first if it is empty. */
    private long buffered(long most) throws IOException {
        if (at == end) {
            refill();
        }
        return Math.min(most, end - at);
    }

    private void bytes(long count, NativeBytes into) throws IOException {
        requireLeft(count);
        long rest = count;
        while (rest > 0) {
            long chunk = buffered(rest);
            into.append(buffer, at, chunk);
            at += chunk;
            rest -= chunk;
        }
    }

    private void packed(NativeBytes into) throws IOException {
        long packedLength = checkedLength(length());
        unpack(packedLength, checkedLength(length()), into);
    }

    private void unpack(long packedLength, long length, NativeBytes into) throws IOException {
        if (length > packedLength * Lzf.EXPANSION_MAX) {
            throw refusal(packedLength + " packed bytes cannot give " + length);
        }
        packed.clear();
        bytes(packedLength, packed);
        beforeUnpacking.accept(length);
        long before = into.length();
        if (!Lzf.unpack(packed.segment(), 0, packedLength, into.resize(before + length), before, length)) {
            throw refusal("a packed string is damaged");
        }
        packed.clear();
    }

    @Override
    public void close() {
        packed.close();
        element.close();
        collected.close();
        templates.close();
        if (arena != null) {
            arena.close();
        }
    }
}
