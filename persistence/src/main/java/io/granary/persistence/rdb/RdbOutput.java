package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackDialect;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Writes numbers, lengths and strings in the format of an RDB. It collects them in a buffer, and writes the buffer to a
 * blocking channel.
 */
final class RdbOutput implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int SHORT_BUFFER_BYTES = 64;
    private static final int CHUNK_BYTES = 1 << 20;
    /** A snapshot compresses a {@link LongString} only if the result is no longer. That is enough for 512 MB with few bits set. */
    private static final long PACKED_BYTES_MAX = 8 << 20;

    private final Arena arena = Arena.ofConfined();
    private final MemorySegment buffer;
    private final NativeBytes large = new NativeBytes();
    private final NativeBytes collected = new NativeBytes();
    private final WritableByteChannel channel;
    private final StringEncoder strings;
    private final boolean sum;
    private final long packedBytesMax;
    private boolean producerCounts;
    private @Nullable ListpackDialect dialect = ListpackDialect.PADDED;

    /** The key of the value that is being written; null in a payload. */
    private @Nullable MemorySegment key;
    private long keyOffset;
    private long keyLength;

    private long at;
    private long crc;
    private long written;

    RdbOutput(WritableByteChannel channel, boolean pack, boolean sum) {
        this(channel, pack, sum, BUFFER_BYTES, PACKED_BYTES_MAX);
    }

    /**
     * For a payload, which is in memory as a whole and has no checksum of its own.
     *
     * @param bufferBytes the size of the buffer; at most {@link #BUFFER_BYTES}, and less for a short output
     */
    RdbOutput(WritableByteChannel channel, boolean pack, long bufferBytes) {
        this(channel, pack, false, bufferBytes, Long.MAX_VALUE);
    }

    private RdbOutput(WritableByteChannel channel, boolean pack, boolean sum, long bufferBytes, long packedBytesMax) {
        this.packedBytesMax = pack ? packedBytesMax : 0;
        buffer = arena.allocate(Math.clamp(bufferBytes, SHORT_BUFFER_BYTES, BUFFER_BYTES));
        this.channel = channel;
        this.sum = sum;
        strings = new StringEncoder(pack);
    }

    /** Sets the dialect of the reader; null if it is not known. */
    void dialect(@Nullable ListpackDialect ofReader) {
        dialect = ofReader;
    }

    /** Writes counts behind the producers of streams from now on. */
    void writeProducerCounts() {
        producerCounts = true;
    }

    boolean writesProducerCounts() {
        return producerCounts;
    }

    /** A buffer for the parts of a large value that is written as one string. */
    NativeBytes collected() {
        return collected;
    }

    /** The number of bytes written so far, including those in the buffer. */
    long position() {
        return written + at;
    }

    /** The checksum of all bytes written so far, or 0 if no checksum was requested. */
    long checksum() throws IOException {
        flush();
        return crc;
    }

    void unsignedByte(int value) throws IOException {
        room(Byte.BYTES);
        buffer.set(ValueLayout.JAVA_BYTE, at++, (byte) value);
    }

    void littleEndianLong(long value) throws IOException {
        room(Long.BYTES);
        buffer.set(LONG, at, value);
        at += Long.BYTES;
    }

    void littleEndianInt(int value) throws IOException {
        room(Integer.BYTES);
        buffer.set(INT, at, value);
        at += Integer.BYTES;
    }

    void length(long length) throws IOException {
        room(StringEncoder.LENGTH_BYTES_MAX);
        at = StringEncoder.writeLength(length, buffer, at);
    }

    void raw(byte[] bytes) throws IOException {
        room(bytes.length);
        MemorySegment.copy(bytes, 0, buffer, ValueLayout.JAVA_BYTE, at, bytes.length);
        at += bytes.length;
    }

    void string(MemorySegment bytes, long offset, long length) throws IOException {
        long bound = length + StringEncoder.EXTRA_BYTES_MAX;
        if (bound <= buffer.byteSize()) {
            room(bound);
            at = strings.write(bytes, offset, length, buffer, at);
            return;
        }
        flush();
        large.clear();
        MemorySegment encoded = large.resize(bound);
        send(encoded, strings.write(bytes, offset, length, encoded, 0));
        large.clear();
    }

    /** Writes the key of the next value. */
    void key(MemorySegment bytes, long offset, long length) throws IOException {
        key = bytes;
        keyOffset = offset;
        keyLength = length;
        string(bytes, offset, length);
    }

    /** Writes the key again, at the beginning of its value. Returns false in a payload, which has no key. */
    boolean repeatKey() throws IOException {
        if (key != null) {
            string(key, keyOffset, keyLength);
        }
        return key != null;
    }

    /** Writes a listpack as a string, in the dialect of the reader. */
    void listpack(MemorySegment bytes, long offset, long length) throws IOException {
        if (dialect == ListpackDialect.PADDED || !ListpackDialect.differFor(bytes, offset, length)) {
            string(bytes, offset, length);
            return;
        }
        if (dialect == null) {
            throw new UnknownDialectException();
        }
        try (NativeBytes translated = new NativeBytes()) {
            dialect.translate(bytes, offset, length, translated);
            string(translated.segment(), 0, translated.length());
        }
    }

    /** Begins a string that is too long for a copy. Nothing else may be written before its last piece. */
    LongString longString(long length) {
        return new LongString(this, length, packedBytesMax);
    }

    void string(PackedElement element) throws IOException {
        if (element.holdsInteger() && element.integer() == (int) element.integer()) {
            room(1 + Integer.BYTES);
            at = StringEncoder.writeInteger((int) element.integer(), buffer, at);
        } else {
            string(element.bytes(), element.offset(), element.length());
        }
    }

    /** Writes bytes as they are, such as the next part of a string whose length is already written. */
    void bytes(MemorySegment source, long offset, long length) throws IOException {
        if (length > buffer.byteSize()) {
            flush();
            send(source.asSlice(offset, length), length);
            return;
        }
        room(length);
        MemorySegment.copy(source, offset, buffer, at, length);
        at += length;
    }

    /** Writes each element of a listpack as a string. */
    void elements(MemorySegment bytes, long listpack) throws IOException {
        PackedElement element = new PackedElement();
        for (long next = Listpack.first(listpack); !Listpack.isEnd(bytes, next); next = Listpack.next(bytes, next)) {
            string(element.read(bytes, next));
        }
    }

    private void room(long bytes) throws IOException {
        if (buffer.byteSize() - at < bytes) {
            flush();
        }
    }

    void flush() throws IOException {
        send(buffer, at);
        at = 0;
    }

    private void send(MemorySegment bytes, long length) throws IOException {
        if (sum) {
            crc = Crc64.update(crc, bytes, 0, length);
        }
        for (long from = 0; from < length; from += CHUNK_BYTES) {
            ByteBuffer chunk = bytes.asSlice(from, Math.min(CHUNK_BYTES, length - from)).asByteBuffer();
            while (chunk.hasRemaining()) {
                channel.write(chunk);
            }
        }
        written += length;
    }

    @Override
    public void close() {
        large.close();
        collected.close();
        arena.close();
    }
}
