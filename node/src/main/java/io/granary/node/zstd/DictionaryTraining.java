package io.granary.node.zstd;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Trains a dictionary from a sample of values. This takes about a second, so it is not for an event loop. */
public final class DictionaryTraining {

    /** The size of a sufficient sample. */
    public static final int SAMPLE_BYTES = 2 << 20;
    /** The size of the dictionary from such a sample. */
    public static final int DICTIONARY_BYTES = 64 << 10;
    /** The native memory that a training takes: a copy of the sample, and 10 MB for the counters of Zstandard's trainer. */
    public static final int WORK_BYTES = 13 << 20;

    private static final int SAMPLE_PER_DICTIONARY = 16;
    private static final int DICTIONARY_BYTES_MIN = 1 << 10;
    /** The compression level for which Zstandard tunes a dictionary by default. */
    private static final int DEFAULT_LEVEL = 3;
    /** The trainer of Zstandard needs several values, each longer than its runs. */
    private static final int VALUES_MIN = 16;
    private static final int VALUE_BYTES_MIN = 16;

    private DictionaryTraining() {}

    /** Returns a dictionary with {@linkplain Scrubbing no secret of a single value}; an empty one if the sample is too small. */
    public static byte[] train(List<byte[]> sample, RandomGenerator random) {
        // A value that was drawn several times must not count as common.
        List<byte[]> values = new ArrayList<>();
        Set<ByteBuffer> seen = new HashSet<>();
        for (byte[] value : sample) {
            if (value.length >= VALUE_BYTES_MIN && seen.add(ByteBuffer.wrap(value))) {
                values.add(value);
            }
        }
        if (values.size() < VALUES_MIN) {
            return new byte[0];
        }
        // The trainer learns from the first values, and tests with the last ones.
        Collections.shuffle(values, random);
        int[] lengths = values.stream().mapToInt(value -> value.length).toArray();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment joined = arena.allocate(IntStream.of(lengths).sum());
            values.forEach(joined.asByteBuffer()::put);
            Scrubbing.scrub(joined, lengths, random);
            MemorySegment sizes = arena.allocateFrom(ValueLayout.JAVA_LONG, IntStream.of(lengths).asLongStream().toArray());
            MemorySegment out =
                    arena.allocate(Math.clamp(joined.byteSize() / SAMPLE_PER_DICTIONARY, DICTIONARY_BYTES_MIN, DICTIONARY_BYTES));
            long length = ZstdLibrary.Call.TRAIN.with(
                    out.address(), out.byteSize(), joined.address(), sizes.address(), lengths.length, DEFAULT_LEVEL);
            return out.asSlice(0, Math.max(0, length)).toArray(ValueLayout.JAVA_BYTE);
        }
    }
}
