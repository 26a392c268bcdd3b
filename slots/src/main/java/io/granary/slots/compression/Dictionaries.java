package io.granary.slots.compression;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setShort;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The dictionaries of one memory region, which write and read its frames. Any thread may call the methods.
 *
 * <pre>
 * frame   plain length - 1 (2) | number of the dictionary (1) | output of the codec
 * </pre>
 *
 * <p>Each stored frame and each slot counts as a user of its dictionary. So a frame is readable for as long as it exists, whether it
 * belongs to a key, a flushed table or a snapshot.
 */
public final class Dictionaries {
    public static final int COUNT_MAX = 256;

    /** The length of the shortest value that is compressed. */
    public static final int PLAIN_BYTES_MIN = 64;

    /** The length of the {@link #buffer}. */
    public static final int BUFFER_BYTES = 8 << 10;

    private static final int NUMBER = Short.BYTES;
    private static final int HEADER_BYTES = NUMBER + 1;

    /** Among 64 bytes, random data have about 57 different ones, Base64 has 41, and text has 30. */
    private static final int DIFFERENT_IN_NOISE = 52;

    /** Binary fractions of a value's length. Their distances differ, or the sample would hit the equal headers of a leaf's elements. */
    private static final int[] SAMPLED_PLACES =
            IntStream.range(0, PLAIN_BYTES_MIN).map(i -> (i * PLAIN_BYTES_MIN) + (((i * i % PLAIN_BYTES_MIN) + i) / 2)).toArray();
    private static final int PLACE_BITS = 12;

    private final MemorySegment memory;
    private final @Nullable Dictionary[] byNumber = new Dictionary[COUNT_MAX];
    private final LongAdder attemptedBytes = new LongAdder();
    private final LongAdder resultBytes = new LongAdder();
    private final ThreadLocal<MemorySegment> buffers = ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(BUFFER_BYTES));
    private volatile long memoryBytes;
    private volatile int count;

    public Dictionaries(MemorySegment memory) {
        this.memory = memory;
    }

    // -- users

    /** Finds or creates a dictionary, and counts the caller as a user. Returns null if all numbers are taken. */
    public synchronized @Nullable Dictionary acquire(byte[] content, Function<byte[], Codec> codecs) {
        int free = -1;
        for (int number = COUNT_MAX - 1; number >= 0; number--) {
            Dictionary known = byNumber[number];
            if (known == null) {
                free = number;
            } else if (Arrays.equals(known.content(), content)) {
                retain(number);
                return known;
            }
        }
        if (free < 0) {
            return null;
        }
        Dictionary made = new Dictionary(free, content, codecs.apply(content));
        byNumber[free] = made;
        retain(free);
        count(made, 1);
        return made;
    }

    private synchronized void count(Dictionary dictionary, int sign) {
        memoryBytes += sign * dictionary.codec.memoryBytes();
        count += sign;
    }

    /** Adds a user to a dictionary that has one. */
    public void retain(int number) {
        Dictionary dictionary = byNumber[number];
        // only a corrupt frame names a missing dictionary
        if (dictionary != null) {
            dictionary.users.incrementAndGet();
        }
    }

    public void release(int number) {
        Dictionary dictionary = byNumber[number];
        if (dictionary != null && dictionary.users.decrementAndGet() == 0) {
            freeIfUnused(dictionary);
        }
    }

    private synchronized void freeIfUnused(Dictionary dictionary) {
        // another thread may have acquired it meanwhile, and even freed it
        if (dictionary.users.get() == 0 && dictionary.equals(byNumber[dictionary.number()])) {
            byNumber[dictionary.number()] = null;
            count(dictionary, -1);
            dictionary.codec.close();
        }
    }

    /** Frees all dictionaries, because the region ends. */
    public synchronized void clear() {
        for (Dictionary dictionary : byNumber) {
            if (dictionary != null) {
                dictionary.users.set(0);
                freeIfUnused(dictionary);
            }
        }
    }

    // -- frames

    /** This thread's memory for one short value or frame. It stays in the CPU cache, unlike the free cells of a thousand lock stripes. */
    public MemorySegment buffer() {
        return buffers.get();
    }

    /** Whether a value has a suitable length, and does not look compressed or encrypted. This costs far less than a failed attempt. */
    public boolean isWorthTrying(long value, long length) {
        return isWorthTrying(memory, value, length);
    }

    public static boolean isWorthTrying(MemorySegment bytes, long value, long length) {
        if (length < PLAIN_BYTES_MIN || length > Codec.PLAIN_BYTES_MAX) {
            return false;
        }
        long first = 0;
        long second = 0;
        long third = 0;
        long fourth = 0;
        for (int i = 0; i < PLAIN_BYTES_MIN; i++) {
            // adding i keeps the places of a short value distinct
            long sampled = getByte(bytes, value + i + ((SAMPLED_PLACES[i] * (length - PLAIN_BYTES_MIN)) >>> PLACE_BITS));
            // A set of 256 bits, without branches: noise would make the processor mispredict them.
            long bit = 1L << sampled;
            long upper = sampled >> 7;
            long odd = -((sampled >> 6) & 1);
            first |= bit & ~upper & ~odd;
            second |= bit & ~upper & odd;
            third |= bit & upper & ~odd;
            fourth |= bit & upper & odd;
        }
        return Long.bitCount(first) + Long.bitCount(second) + Long.bitCount(third) + Long.bitCount(fourth) < DIFFERENT_IN_NOISE;
    }

    /** Whether a compressed cell is small enough to pay for its expansions. */
    public static boolean savesEnough(long plainCellBytes, long cellBytes) {
        return cellBytes * 8 <= plainCellBytes * 7;
    }

    /**
     * Writes the frame of a value that {@link #isWorthTrying}. Returns its length, or a negative number unless it is shorter than the
     * value. A caller that stores the frame must {@link #retain} the dictionary.
     */
    public int compress(Dictionary dictionary, long value, int length, long frame) {
        return compress(dictionary, memory, value, length, memory, frame);
    }

    public int compress(Dictionary dictionary, MemorySegment from, long value, int length, MemorySegment to, long frame) {
        int written = dictionary.codec.compress(from, value, length, to, frame + HEADER_BYTES, length - HEADER_BYTES - 1);
        attemptedBytes.add(length);
        resultBytes.add(written < 0 ? length : written);
        setShort(to, frame, (short) (length - 1));
        setByte(to, frame + NUMBER, (byte) dictionary.number());
        return written < 0 ? written : HEADER_BYTES + written;
    }

    /** @throws CorruptFrameException unless the frame expands to {@code plainLength} bytes */
    public void expand(long frame, int frameBytes, MemorySegment to, long into, int plainLength) {
        Dictionary dictionary = byNumber[numberOf(frame)];
        if (dictionary == null || frameBytes <= HEADER_BYTES
                || !dictionary.codec.expand(memory, frame + HEADER_BYTES, frameBytes - HEADER_BYTES, to, into, plainLength)) {
            throw new CorruptFrameException();
        }
    }

    public int plainLength(long frame) {
        return Short.toUnsignedInt(getShort(memory, frame)) + 1;
    }

    /** The number of a frame's dictionary. */
    public int numberOf(long frame) {
        return Byte.toUnsignedInt(getByte(memory, frame + NUMBER));
    }

    // -- figures

    public int count() {
        return count;
    }

    public long memoryBytes() {
        return memoryBytes;
    }

    public long attemptedBytes() {
        return attemptedBytes.sum();
    }

    public long resultBytes() {
        return resultBytes.sum();
    }
}
