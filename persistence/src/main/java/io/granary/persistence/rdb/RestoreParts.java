package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.stream.StreamSection;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes a long list or stream as a series of short requests. One RESTORE would need the uncompressed size of the value, which may be
 * several times the memory of a node that compresses.
 *
 * <pre>RESTORE key 0 payload PART LIST|STREAM length</pre>
 *
 * <p>The payload is that of a string with a {@linkplain io.granary.slots.command.ValueKind#pack packed part}. {@code length} is the number
 * of elements in the earlier parts, so the receiver notices if the key was evicted or changed. All that follows the nodes of a stream is in
 * the last request. For one thread.
 */
public final class RestoreParts implements AutoCloseable {
    /** A value up to this length travels in one request. */
    public static final int WHOLE_BYTES_MAX = 512 << 10;

    /** The receiver compresses so much in less than a millisecond. */
    private static final int PART_BYTES = 64 << 10;

    /** Gets the arguments of each request, which are valid only during the call. */
    public interface Receiver {
        void accept(List<MemorySegment> request) throws IOException;
    }

    private final byte[] key;
    private final ValueType type;
    private final Receiver receiver;
    private final NativeBytes part = new NativeBytes();
    private ListpackBuilder builder = new ListpackBuilder(part);
    private long sentElements;
    private long elements;

    public RestoreParts(byte[] key, ValueType type, Receiver receiver) {
        this.key = key;
        this.type = type;
        this.receiver = receiver;
    }

    public static boolean supports(ValueType type) {
        return type == ValueType.LIST || type == ValueType.STREAM;
    }

    /** Whether a value should travel in parts. This reads its beginning. */
    public static boolean suits(RdbValue value) throws IOException {
        return supports(value.type()) && !value.gather(WHOLE_BYTES_MAX);
    }

    /** Writes all requests for a value that {@link #suits}. */
    public static void write(byte[] key, RdbValue value, Receiver receiver) throws IOException {
        try (RestoreParts parts = new RestoreParts(key, value.type(), receiver)) {
            do {
                parts.add(value.bytes().segment());
            } while (value.nextPart());
            parts.flush();
        }
    }

    /** Adds the next listpack of the value. */
    public void add(MemorySegment listpack) throws IOException {
        long at = Listpack.first(0);
        while (!Listpack.isEnd(listpack, at) && (type == ValueType.LIST || StreamFormat.isNode(listpack, at))) {
            if (part.length() >= PART_BYTES && elements > 0) {
                flush();
            }
            int count = type == ValueType.LIST ? 1 : 1 + StreamSection.NODE.elements;
            elements += type == ValueType.LIST ? 1 : entries(listpack, Listpack.skip(listpack, at, count - 1));
            builder.copy(listpack, at, count);
            at = Listpack.skip(listpack, at, count);
        }
        builder.addAll(listpack, at, Listpack.end(listpack, 0));
    }

    /** The receiver refuses a node that does not begin with the number of its entries. */
    private static long entries(MemorySegment sections, long node) {
        long first = Listpack.first(Listpack.stringOffset(sections, node));
        return !Listpack.isEnd(sections, first) && Listpack.isInteger(sections, first) ? Listpack.integer(sections, first) : 0;
    }

    /** Writes the pending request. Call this once, after the last listpack. */
    public void flush() throws IOException {
        builder.end();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment payload = DumpPayload.of(ValueType.STRING, Encoding.RAW, part.segment(), 0, part.length(), false, arena);
            receiver.accept(request("RESTORE", key, 0, payload, "PART", type, sentElements));
        }
        sentElements = elements;
        builder = new ListpackBuilder(part);
    }

    @Override
    public void close() {
        part.close();
    }

    /** A request from segments, arrays of bytes, and the texts of other objects. */
    public static List<MemorySegment> request(Object... words) {
        return Stream.of(words).map(word -> switch (word) {
            case MemorySegment bytes -> bytes;
            case byte[] bytes -> MemorySegment.ofArray(bytes);
            default -> MemorySegment.ofArray(word.toString().getBytes(StandardCharsets.US_ASCII));
        }).toList();
    }
}
