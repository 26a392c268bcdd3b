package io.granary.node.features.compression;

import io.granary.node.zstd.Zstd;
import io.granary.slots.compression.Codec;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Compares a new dictionary with the present ones, on another sample than that of its training.
 *
 * <p>A node repeats its trainings for as long as it runs, so a sample must not be able to miss a kind of values by chance. Each kind has
 * its share of the sample's bytes, and the sample is as large as 500 of the longest values. The trial keeps only one batch of it in memory.
 */
final class Trial {

    /** The input of all codecs together. With two dictionaries, the sample has half of this size. */
    private static final int WORK_BYTES = 1000 * Codec.PLAIN_BYTES_MAX;
    private static final int SAMPLE_BYTES_MIN = WORK_BYTES / 16;
    private static final int BATCH_BYTES = 1 << 20;

    private final List<byte[]> present;
    private final byte[] trained;
    private final boolean replaces;
    private final List<byte[]> batch = new ArrayList<>();
    private int batchBytes;

    // The size of the sample: plain, with each present dictionary, with the best of them for each value, and with two other ones.
    private long plainBytes;
    private final long[] presentBytes;
    private long leastBytes;
    private long trainedBytes;
    private long emptyBytes;

    /** @param replaces whether the present dictionaries have to go. Then the new one competes with the empty one */
    Trial(List<byte[]> present, byte[] trained, boolean replaces) {
        this.present = present;
        this.trained = trained;
        this.replaces = replaces;
        presentBytes = new long[present.size()];
    }

    /** How many bytes of values the trial needs. */
    int sampleBytes() {
        return Math.max(SAMPLE_BYTES_MIN, WORK_BYTES / (present.size() + 1));
    }

    void add(byte[] value) {
        batch.add(value);
        batchBytes += value.length;
        if (batchBytes >= BATCH_BYTES) {
            measureBatch();
        }
    }

    Choice choice() {
        measureBatch();
        byte[] best = new byte[0];
        long bestBytes = replaces ? emptyBytes : Long.MAX_VALUE;
        for (int i = 0; i < present.size() && !replaces; i++) {
            if (presentBytes[i] < bestBytes) {
                best = present.get(i);
                bestBytes = presentBytes[i];
            }
        }
        return trainedBytes < bestBytes - (bestBytes / Choice.GAIN_DIVISOR) ? new Choice(trained, plainBytes, leastBytes, trainedBytes)
                : new Choice(best, plainBytes, leastBytes, bestBytes);
    }

    private void measureBatch() {
        int[] least = batch.stream().mapToInt(value -> value.length).toArray();
        for (int i = 0; i < present.size(); i++) {
            int[] sizes = sizes(present.get(i));
            Arrays.setAll(least, value -> Math.min(least[value], sizes[value]));
            presentBytes[i] += sum(sizes);
        }
        plainBytes += batchBytes;
        leastBytes += sum(least);
        trainedBytes += sum(sizes(trained));
        emptyBytes += replaces ? sum(sizes(new byte[0])) : 0;
        batch.clear();
        batchBytes = 0;
    }

    private int[] sizes(byte[] dictionary) {
        try (Arena arena = Arena.ofConfined(); Codec codec = new Zstd().codec(dictionary)) {
            MemorySegment plain = arena.allocate(Codec.PLAIN_BYTES_MAX);
            MemorySegment frame = arena.allocate(Codec.PLAIN_BYTES_MAX);
            return batch.stream().mapToInt(value -> {
                plain.copyFrom(MemorySegment.ofArray(value));
                int size = codec.compress(plain, 0, value.length, frame, 0, value.length);
                return size < 0 ? value.length : size;
            }).toArray();
        }
    }

    private static long sum(int[] sizes) {
        return IntStream.of(sizes).asLongStream().sum();
    }
}
