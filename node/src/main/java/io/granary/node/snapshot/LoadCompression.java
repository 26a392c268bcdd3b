package io.granary.node.snapshot;

import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.HumanBytes;
import io.granary.node.zstd.DictionaryTraining;
import io.granary.node.zstd.Zstd;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.slots.SlotSet;
import io.granary.slots.compression.Codec;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.Shadow;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Gives the slots of a load their dictionaries before their keys, so that the data never take their uncompressed size.
 *
 * <p>The RDB of a node with compression has the dictionaries. Any other RDB is loaded uncompressed if it fits, and the primary decides
 * later. If it does not fit and {@code compression} is on, the load trains a dictionary from the values so far, each time they have
 * doubled. For the thread that reads the RDB.
 */
final class LoadCompression {

    private static final long FIRST_TRAINING_BYTES = DictionaryTraining.SAMPLE_BYTES;
    private static final int VALUE_BYTES_MIN = 64;
    private static final int VALUE_BYTES_MAX = 64 << 10;
    /** A full cache is above its limit by up to this part. */
    private static final int EXCESS_PARTS = 64;

    private final SnapshotServices services;
    private final Shadow shadow;
    private final RdbFacts facts;
    private final LoadLanes lanes;
    private final RandomGenerator random;
    private boolean hasKeys;
    /** Null unless this load trains. */
    private @Nullable BoundedSample<byte[]> sample;
    private long offeredBytes;
    private long nextTrainingBytes = FIRST_TRAINING_BYTES;

    LoadCompression(SnapshotServices services, Shadow shadow, RdbFacts facts, LoadLanes lanes) {
        this.services = services;
        this.shadow = shadow;
        this.facts = facts;
        this.lanes = lanes;
        // the hash function of the keys has a secret seed
        random = new SplittableRandom(services.keyspace().hash(Layouts.nativeCopy(new byte[1]), 0, 1));
    }

    /** Whether a load compresses an RDB that has no dictionaries. */
    static boolean trainsFor(RdbFacts facts, SnapshotServices services) {
        long bytes = facts.plainMemory();
        return !facts.isCompressed() && services.compresses() && (bytes < 0 || bytes - (bytes / EXCESS_PARTS) > services.dataBytesMax());
    }

    /** Why this node cannot store the values as the writer of the RDB did; null if it can. */
    static @Nullable String refusal(RdbFacts facts) {
        String reason = facts.isCompressed() ? Zstd.unavailable() : null;
        return reason == null ? null
                : "the data take " + HumanBytes.of(facts.plainMemory()) + " without compression, which is not available: " + reason;
    }

    void adopt(Compression.State state) throws RdbException {
        lanes.settleAll();
        try {
            shadow.compress(state.slots(), state.dictionary());
        } catch (IllegalArgumentException _) {
            // the values do not depend on a corrupt dictionary
            shadow.compress(state.slots(), new byte[0]);
        }
    }

    /** Called before each value is stored. */
    void before(RdbValue value) throws RdbException {
        if (!hasKeys && trainsFor(facts, services)) {
            sample = new BoundedSample<>(DictionaryTraining.SAMPLE_BYTES, random);
            adopt(new Compression.State(new byte[0], SlotSet.ALL));
            shadow.markStatesAsLocal();
        }
        hasKeys = true;
        if (sample == null || !isCompressible(value)) {
            return;
        }
        offeredBytes += offer(value, sample);
        if (offeredBytes >= nextTrainingBytes) {
            nextTrainingBytes *= 2;
            train(sample.items());
        }
    }

    /** Offers the beginning of a value or part to a sample, and returns its length. */
    static long offer(RdbValue value, BoundedSample<byte[]> sample) {
        long length = Math.min(value.bytes().length(), VALUE_BYTES_MAX);
        sample.offer(length, () -> value.bytes().segment().asSlice(0, length).toArray(ValueLayout.JAVA_BYTE));
        return length;
    }

    /** The share of their size that sampled values keep with a dictionary. */
    static double share(List<byte[]> values, byte[] dictionary) {
        try (Arena arena = Arena.ofConfined(); Codec codec = new Zstd().codec(dictionary)) {
            MemorySegment plain = arena.allocate(VALUE_BYTES_MAX);
            MemorySegment frame = arena.allocate(VALUE_BYTES_MAX);
            long plainBytes = 0;
            long keptBytes = 0;
            for (byte[] value : values) {
                int size = codec.compress(plain.copyFrom(MemorySegment.ofArray(value)), 0, value.length, frame, 0, value.length);
                plainBytes += value.length;
                keptBytes += size < 0 ? value.length : size;
            }
            return plainBytes == 0 ? 1 : (double) keptBytes / plainBytes;
        }
    }

    static boolean isCompressible(RdbValue value) {
        long length = value.bytes().length();
        return length >= VALUE_BYTES_MIN && switch (value.type()) {
            case STRING -> length <= VALUE_BYTES_MAX;
            case HASH, JSON -> length <= PackedValue.BYTES_MAX;
            case LIST, STREAM -> true;
            default -> false;
        };
    }

    private void train(List<byte[]> values) throws RdbException {
        if (services.spools().budget().tryReclaim(MemoryConsumer.BACKGROUND, DictionaryTraining.WORK_BYTES)) {
            adopt(new Compression.State(DictionaryTraining.train(values, random), SlotSet.ALL));
        }
    }
}
