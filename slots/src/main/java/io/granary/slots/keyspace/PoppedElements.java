package io.granary.slots.keyspace;

import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * What one pop has removed from a list or a sorted set. RDB files contain this encoding, with big-endian numbers:
 *
 * <pre>
 * origin (1)  expiry of the key (8)  length (4) key  { length (4) element [score (8)] } ...
 * </pre>
 *
 * Large encodings are off-heap, so each user has to {@link #release} an instance.
 */
public final class PoppedElements {

    private static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;
    private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final int EXPIRY_AT = 1;
    private static final int KEY_LENGTH_AT = EXPIRY_AT + Long.BYTES;
    private static final int KEY_AT = KEY_LENGTH_AT + Integer.BYTES;

    private static final int BATCH_ELEMENTS_MAX = 1024;
    private static final int BATCH_BYTES = 1 << 20;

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

        private int scoreBytes() {
            return this == SORTED_SET ? Double.BYTES : 0;
        }
    }

    /** An element, and its score if it comes from a sorted set. */
    public record Element(MemorySegment bytes, double score) {}

    private record OffHeap(NativeBytes bytes, AtomicInteger users) {}

    private final Origin origin;
    private final MemorySegment encoded;
    private final @Nullable OffHeap offHeap;

    private PoppedElements(Origin origin, MemorySegment encoded, @Nullable NativeBytes owner) {
        this.origin = origin;
        this.encoded = encoded;
        offHeap = owner == null ? null : new OffHeap(owner, new AtomicInteger(1));
    }

    /**
     * Copies an encoding. Returns null if it is malformed.
     *
     * @param heapBytesMax a longer encoding is stored off-heap
     */
    static @Nullable PoppedElements decode(MemorySegment encoded, long heapBytesMax) {
        Origin origin = encoded.byteSize() > KEY_AT ? Origin.of(encoded.get(BYTE, 0)) : null;
        if (origin == null) {
            return null;
        }
        long strings = 0;
        long at = KEY_LENGTH_AT;
        while (at + Integer.BYTES <= encoded.byteSize() && encoded.get(INT, at) >= 0) {
            at += (long) Integer.BYTES + encoded.get(INT, at) + (strings++ > 0 ? origin.scoreBytes() : 0);
        }
        if (at != encoded.byteSize() || strings < 2) {
            return null;
        }
        try (Builder copy = new Builder(origin, heapBytesMax)) {
            long offset = copy.extend(at);
            MemorySegment.copy(encoded, 0, copy.out, offset, at);
            return copy.build();
        }
    }

    /** The caller must not change the bytes. */
    public MemorySegment encoded() {
        return encoded;
    }

    /** The bytes that the encoding takes on the Java heap. */
    long heapBytes() {
        return offHeap == null ? encoded.byteSize() : 0;
    }

    /** Adds a user. */
    PoppedElements retain() {
        if (offHeap != null) {
            offHeap.users.incrementAndGet();
        }
        return this;
    }

    /** Removes a user. From any thread. */
    void release() {
        if (offHeap != null && offHeap.users.decrementAndGet() == 0) {
            offHeap.bytes.close();
        }
    }

    public Origin origin() {
        return origin;
    }

    /** The Unix time at which the key was to expire; negative for none. */
    public long expiryMs() {
        return encoded.get(LONG, EXPIRY_AT);
    }

    public byte[] key() {
        return encoded.asSlice(KEY_AT, encoded.get(INT, KEY_LENGTH_AT)).toArray(BYTE);
    }

    /** Splits the elements into batches that each fit into a request, in the order of their removal. See {@link #elementsOf}. */
    public List<MemorySegment> batches() {
        List<MemorySegment> batches = new ArrayList<>();
        long at = (long) KEY_AT + encoded.get(INT, KEY_LENGTH_AT);
        while (at < encoded.byteSize()) {
            long from = at;
            for (int i = 0; i < BATCH_ELEMENTS_MAX && at - from < BATCH_BYTES && at < encoded.byteSize(); i++) {
                at += (long) Integer.BYTES + encoded.get(INT, at) + origin.scoreBytes();
            }
            batches.add(encoded.asSlice(from, at - from));
        }
        return batches;
    }

    /** The elements of one of the {@link #batches}, in the order of their removal. */
    public List<Element> elementsOf(MemorySegment batch) {
        List<Element> elements = new ArrayList<>();
        for (long at = 0; at < batch.byteSize(); at += origin.scoreBytes()) {
            MemorySegment bytes = batch.asSlice(at + Integer.BYTES, batch.get(INT, at));
            at += Integer.BYTES + bytes.byteSize();
            elements.add(new Element(bytes, origin == Origin.SORTED_SET ? Double.longBitsToDouble(batch.get(LONG, at)) : 0));
        }
        return elements;
    }

    /** Copies the elements of a pop before they are removed. */
    public static final class Builder implements AutoCloseable {

        private static final byte[] EMPTY = {};
        private static final MemorySegment NOTHING = MemorySegment.ofArray(EMPTY);
        /** Most pops take one element, for which the array then has its exact length. */
        private static final int DOUBLED_FROM_ELEMENTS = 2;

        private final Origin origin;
        private final long heapBytesMax;
        private byte[] array = EMPTY;
        private @Nullable NativeBytes offHeap;
        private MemorySegment out = NOTHING;
        private long length;
        private long elements;

        private Builder(Origin origin, long heapBytesMax) {
            this.origin = origin;
            this.heapBytesMax = heapBytesMax;
        }

        /**
         * @param record of the list or sorted set
         * @param heapBytesMax a longer encoding is stored off-heap
         */
        public static Builder of(Origin origin, SlotStore store, long record, long heapBytesMax) {
            Builder builder = new Builder(origin, heapBytesMax);
            int keyLength = store.keyLength(record);
            builder.extend((long) KEY_AT + keyLength);
            builder.out.set(BYTE, 0, origin.code);
            builder.out.set(LONG, EXPIRY_AT, store.expiry(record));
            builder.put(KEY_LENGTH_AT, store.memory(), store.keyOffset(record), keyLength);
            return builder;
        }

        /** Adds an element of a list. */
        public void add(PackedElement element) {
            elements++;
            long at = extend((long) Integer.BYTES + element.length() + origin.scoreBytes());
            put(at, element.bytes(), element.offset(), element.length());
        }

        /** Adds a member of a sorted set. */
        public void add(PackedElement member, double score) {
            add(member);
            out.set(LONG, length - Double.BYTES, Double.doubleToRawLongBits(score));
        }

        private void put(long at, MemorySegment source, long offset, int count) {
            out.set(INT, at, count);
            MemorySegment.copy(source, offset, out, at + Integer.BYTES, count);
        }

        /** Lengthens the encoding, and returns its former end. */
        private long extend(long bytes) {
            long end = length;
            length += bytes;
            if (length > heapBytesMax) {
                extendOffHeap(end);
            } else if (length > array.length) {
                array = Arrays.copyOf(array, (int) (elements < DOUBLED_FROM_ELEMENTS ? length : Math.min(2 * length, heapBytesMax)));
                out = MemorySegment.ofArray(array);
            }
            return end;
        }

        private void extendOffHeap(long end) {
            if (offHeap != null) {
                out = offHeap.resize(length);
                return;
            }
            NativeBytes bytes = NativeBytes.shared();
            offHeap = bytes;
            out = bytes.resize(length);
            MemorySegment.copy(array, 0, out, BYTE, 0, (int) end);
        }

        /** The result takes over the memory. */
        public PoppedElements build() {
            NativeBytes owner = offHeap;
            offHeap = null;
            return new PoppedElements(origin, owner != null ? out.asSlice(0, length)
                    : length == array.length ? out : MemorySegment.ofArray(Arrays.copyOf(array, (int) length)), owner);
        }

        /** Frees the memory of a pop that has failed. */
        @Override
        public void close() {
            if (offHeap != null) {
                offHeap.close();
            }
        }
    }
}
