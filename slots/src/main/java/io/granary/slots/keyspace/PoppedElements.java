package io.granary.slots.keyspace;

import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one pop has removed from a list or a sorted set. The replication log and RDB files contain this encoding, with big-endian numbers:
 *
 * <pre>
 * origin (1)  expiry of the key (8)  length (4) key  { length (4) element [score (8)] } ...
 * </pre>
 */
public final class PoppedElements {

    private static final int KEY_LENGTH_AT = 1 + Long.BYTES;
    private static final int KEY_AT = KEY_LENGTH_AT + Integer.BYTES;

    /** Where the elements come from. Files contain the codes. */
    public enum Origin {
        LEFT('L'), RIGHT('R'), SORTED_SET('Z');

        private final byte code;

        Origin(char code) {
            this.code = (byte) code;
        }

        private static @Nullable Origin of(byte code) {
            return code == LEFT.code ? LEFT : code == RIGHT.code ? RIGHT : code == SORTED_SET.code ? SORTED_SET : null;
        }
    }

    /** An element, and its score if it comes from a sorted set. */
    public record Element(ByteBuffer bytes, double score) {}

    private final Origin origin;
    private final byte[] encoded;

    private PoppedElements(Origin origin, byte[] encoded) {
        this.origin = origin;
        this.encoded = encoded;
    }

    /** Takes over an encoding. Returns null if it is malformed. */
    public static @Nullable PoppedElements decode(byte[] encoded) {
        Origin origin = encoded.length > KEY_AT ? Origin.of(encoded[0]) : null;
        if (origin == null) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(encoded);
        int strings = 0;
        long at = KEY_LENGTH_AT;
        while (at + Integer.BYTES <= encoded.length) {
            at += Integer.BYTES + Integer.toUnsignedLong(in.getInt((int) at));
            at += strings++ > 0 && origin == Origin.SORTED_SET ? Double.BYTES : 0;
        }
        return at == encoded.length && strings > 1 ? new PoppedElements(origin, encoded) : null;
    }

    /** The caller must not change the array. */
    public byte[] encoded() {
        return encoded;
    }

    public Origin origin() {
        return origin;
    }

    /** The Unix time at which the key was to expire; negative for none. */
    public long expiryMs() {
        return ByteBuffer.wrap(encoded).getLong(1);
    }

    private int keyLength() {
        return ByteBuffer.wrap(encoded).getInt(KEY_LENGTH_AT);
    }

    public byte[] key() {
        return Arrays.copyOfRange(encoded, KEY_AT, KEY_AT + keyLength());
    }

    /** The elements in the order of their removal. */
    public List<Element> list() {
        List<Element> elements = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(encoded).position(KEY_AT + keyLength());
        while (in.hasRemaining()) {
            int length = in.getInt();
            ByteBuffer bytes = in.slice(in.position(), length);
            in.position(in.position() + length);
            elements.add(new Element(bytes, origin == Origin.SORTED_SET ? in.getDouble() : 0));
        }
        return elements;
    }

    /** Copies the elements of a pop before they are removed. It gives up at a limit. */
    public static final class Builder {

        private static final int FIRST_BYTES = 256;
        private static final int SMALL_BYTES = 1 << 20;

        private final Origin origin;
        private final long bytesMax;
        private @Nullable ByteBuffer out;

        /** @param record of the list or sorted set */
        public Builder(Origin origin, SlotStore store, long record, long bytesMax) {
            this.origin = origin;
            this.bytesMax = Math.min(bytesMax, Integer.MAX_VALUE / 2);
            out = ByteBuffer.allocate(FIRST_BYTES).put(origin.code).putLong(store.expiry(record));
            append(store.memory(), store.keyOffset(record), store.keyLength(record));
        }

        public void add(PackedElement element) {
            append(element.bytes(), element.offset(), element.length());
        }

        public void add(PackedElement member, double score) {
            add(member);
            if (out != null) {
                out.putDouble(score);
            }
        }

        /** Leaves room for a score. */
        private void append(MemorySegment source, long offset, int length) {
            ByteBuffer buffer = out;
            long needed = buffer == null ? Long.MAX_VALUE : (long) buffer.position() + Integer.BYTES + length + Double.BYTES;
            if (buffer == null || needed > bytesMax || (needed > buffer.capacity() && !hasRoom(needed))) {
                out = null;
                return;
            }
            if (needed > buffer.capacity()) {
                buffer = ByteBuffer.allocate((int) Math.max(needed, Math.min(2L * buffer.capacity(), bytesMax))).put(buffer.flip());
            }
            buffer.putInt(length);
            MemorySegment.copy(source, ValueLayout.JAVA_BYTE, offset, buffer.array(), buffer.position(), length);
            out = buffer.position(buffer.position() + length);
        }

        /** Several event loops may copy large elements at once. The buffer may double, and the result is a further copy. */
        private static boolean hasRoom(long bytes) {
            return bytes <= SMALL_BYTES || JavaHeap.hasRoom(3 * bytes);
        }

        /** Returns null if the elements exceed the limit. */
        public @Nullable PoppedElements build() {
            return out == null ? null : new PoppedElements(origin, Arrays.copyOf(out.array(), out.position()));
        }
    }
}
