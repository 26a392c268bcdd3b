package io.granary.tools.files;

import io.granary.modules.DataTypes;
import io.granary.node.snapshot.BoundedSample;
import io.granary.node.zstd.DictionaryTraining;
import io.granary.node.zstd.Zstd;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbValue;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.stream.StreamSection;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Estimates the memory that the keys of an RDB take in a node with the default settings. It stores a random sample in a private keyspace,
 * and measures it before and after compression, so it has no model of the storage engine that could become wrong.
 *
 * <p>The unit of the sample is a <i>piece</i>: a small value, or one part of a large collection. The estimate is stratified by type and
 * size, because a few large pieces would otherwise decide the ratio of many small ones. A stratum without a sample counts with its length.
 * The consumer groups of a large stream are one indivisible part, which is never compressed. They are measured instead of sampled.
 */
public final class MemoryForecast {

    private static final long SAMPLE_BYTES = 24 << 20;
    /** Longer values are not compressed, and take about their length. */
    private static final int PIECE_BYTES_MAX = 256 << 10;
    /** About what a key takes beside its name and its value. */
    private static final int KEY_BYTES = 16;
    /** A node trains no dictionary for less. */
    private static final long TRAINED_BYTES_MIN = 4 << 20;
    /** Allows for the error of the sample, and for a better dictionary. */
    private static final double CERTAIN_SHARE = 0.75;
    /** Any of their parts make a valid value. */
    private static final Set<ValueType> DIVISIBLE =
            Set.of(ValueType.HASH, ValueType.LIST, ValueType.SET, ValueType.SORTED_SET, ValueType.STREAM);

    /** @param compressedBytes empty if this platform has no compression library */
    public record Sizes(long plainBytes, OptionalLong compressedBytes) {}

    private record Stratum(ValueType type, int magnitude) {

        /** The magnitude of all parts of large collections. */
        static final int PARTS = -1;
    }

    /** @param number counts the keys of the file */
    private record Key(long number, int length, long expiryMs, Encoding form, Stratum stratum) {}

    private record Piece(Key key, MemorySegment bytes, long weight) {}

    private record Stored(Stratum stratum, MemorySegment name, long weight) {}

    /** The same file always gets the same estimate. */
    private final RandomGenerator random = new SplittableRandom(1);
    private final BoundedSample<Piece> sample = new BoundedSample<>(SAMPLE_BYTES, random);
    private final Map<Stratum, Long> weights = new HashMap<>();
    private long keys;
    private long consumerGroupBytes;

    /** Takes the value of an entry, or the part that was read last. */
    public void add(RdbEntry entry, boolean first) {
        add((int) entry.key().length(), entry.expiryMs(), entry.value(), first);
    }

    /** As the other method, for a value from a payload. */
    public void add(int keyLength, long expiryMs, RdbValue value, boolean first) {
        long bytes = keyLength + value.bytes().length();
        boolean endsLargeStream =
                value.type() == ValueType.STREAM && !value.hasNextPart() && (value.isInParts() || bytes > PIECE_BYTES_MAX);
        long length = endsLargeStream ? measureConsumerGroups(value.bytes().segment()) : value.bytes().length();
        long weight = length + (first ? keyLength + KEY_BYTES : 0);
        Stratum stratum =
                new Stratum(value.type(), value.isInParts() || endsLargeStream ? Stratum.PARTS : Long.numberOfLeadingZeros(weight));
        keys += first ? 1 : 0;
        weights.merge(stratum, weight, Long::sum);
        // the last part of a stream refers to all its entries
        boolean storable = !endsLargeStream && (!value.isInParts() || DIVISIBLE.contains(value.type()));
        if (storable && bytes <= PIECE_BYTES_MAX) {
            sample.offer(bytes, () -> new Piece(new Key(keys, keyLength, expiryMs, value.form(), stratum),
                    MemorySegment.ofArray(value.bytes().toArray()), weight));
        }
    }

    /** Stores what follows the entries in the last part of a stream, and counts its memory. Returns the length of the entries. */
    private long measureConsumerGroups(MemorySegment sections) {
        long at = Listpack.first(0);
        StreamSection section;
        do {
            section = StreamSection.of(Listpack.integer(sections, at));
            at = Listpack.skip(sections, at, 1 + section.elements);
        } while (section != StreamSection.FACTS);
        if (Listpack.isEnd(sections, at)) {
            return at;
        }
        try (NativeBytes groups = new NativeBytes(); Keyspace keyspace = newKeyspace(sections.byteSize())) {
            ListpackBuilder builder = new ListpackBuilder(groups);
            builder.addAll(sections, at, Listpack.end(sections, 0));
            builder.end();
            keyspace.lockAll();
            try {
                DataTypes.KINDS.of(ValueType.STREAM).tree(keyspace.store(0, 0), groups);
                consumerGroupBytes += keyspace.usedMemory();
            } catch (CommandException _) {
                // a node would not store this damaged value either
            } finally {
                keyspace.unlockAll();
            }
        }
        return at;
    }

    private Keyspace newKeyspace(long valueBytes) {
        NativeMemory memory = NativeMemory.reserve(32 * Math.max(SAMPLE_BYTES, valueBytes), MemoryOptions.SMALL_PAGES);
        return new Keyspace(memory, new KeyHash(random.nextLong(), random.nextLong()), 1, false, 1);
    }

    /** Call this after the whole file was read. */
    public Sizes estimate() {
        return estimate(false);
    }

    /** A size that the keys are very unlikely to undercut, also as a sample of more data; 0 without the compression library. */
    public long leastCompressedBytes() {
        return (long) (CERTAIN_SHARE * estimate(true).compressedBytes().orElse(0));
    }

    /** @param ofMoreData whether other keys justify a dictionary, and pay for it */
    private Sizes estimate(boolean ofMoreData) {
        try (Keyspace keyspace = newKeyspace(SAMPLE_BYTES)) {
            List<Stored> stored = store(keyspace);
            long plainBytes = extrapolate(stored, keyspace.store(0, 0));
            if (Zstd.unavailable() != null) {
                return new Sizes(plainBytes, OptionalLong.empty());
            }
            Compression compression = keyspace.compression();
            compression.codecs(new Zstd()::codec);
            compression.set(0, plainBytes < TRAINED_BYTES_MIN && !ofMoreData ? new byte[0]
                    : DictionaryTraining.train(compression.sample(random, DictionaryTraining.SAMPLE_BYTES), random));
            while (compression.walk()) {
                // each step compresses some values
            }
            long dictionaryBytes = ofMoreData ? 0 : compression.dictionaryBytes();
            return new Sizes(plainBytes, OptionalLong.of(extrapolate(stored, keyspace.store(0, 0)) + dictionaryBytes));
        }
    }

    private List<Stored> store(Keyspace keyspace) {
        List<Piece> pieces = sample.items();
        List<Stored> stored = new ArrayList<>();
        keyspace.lockAll();
        try (NativeBytes name = new NativeBytes(); NativeBytes value = new NativeBytes()) {
            int end = 0;
            while (end < pieces.size()) {
                int first = end;
                Key key = pieces.get(first).key;
                long weight = 0;
                for (; end < pieces.size() && pieces.get(end).key.number == key.number; end++) {
                    weight += pieces.get(end).weight;
                }
                // several databases may have the same name
                MemorySegment unique = MemorySegment.ofArray(new byte[Math.max(Integer.BYTES, key.length)]);
                unique.set(ValueLayout.JAVA_INT_UNALIGNED, 0, first);
                try {
                    put(keyspace, copy(unique, name), pieces.subList(first, end), value);
                    stored.add(new Stored(key.stratum, unique, weight));
                } catch (CommandException _) {
                    // a node would not store this damaged value either
                }
            }
        } finally {
            keyspace.unlockAll();
        }
        return stored;
    }

    private static void put(Keyspace keyspace, NativeBytes name, List<Piece> pieces, NativeBytes value) {
        SlotStore store = keyspace.store(0, 0);
        Key key = pieces.getFirst().key;
        ValueType type = key.stratum.type;
        int length = (int) name.length();
        long hash = keyspace.hash(name.segment(), 0, length);
        if (key.stratum.magnitude != Stratum.PARTS) {
            copy(pieces.getFirst().bytes, value);
            int kind = DataTypes.KINDS.kindOf(type, key.form, value.segment(), 0, value.length(), CollectionLimits.DEFAULT);
            DataTypes.KINDS.insert(store, name.segment(), 0, length, hash, value.segment(), 0, value.length(), kind, key.expiryMs);
            return;
        }
        Encoding encoding = key.form.hasExpiries() ? key.form.expiring(false) : key.form;
        Listpack.writeEmpty(value.resize(Listpack.EMPTY_BYTES), 0);
        long record = DataTypes.KINDS.insert(
                store, name.segment(), 0, length, hash, value.segment(), 0, value.length(), encoding.kind(type), key.expiryMs);
        for (Piece piece : pieces) {
            record = DataTypes.KINDS.of(type).add(store, record, hash, copy(piece.bytes, value).segment(), 0, CollectionLimits.DEFAULT);
        }
    }

    private static NativeBytes copy(MemorySegment bytes, NativeBytes into) {
        MemorySegment.copy(bytes, 0, into.resize(bytes.byteSize()), 0, bytes.byteSize());
        return into;
    }

    private long extrapolate(List<Stored> stored, SlotStore store) {
        Map<Stratum, Long> sampled = new HashMap<>();
        Map<Stratum, Long> measured = new HashMap<>();
        try (NativeBytes name = new NativeBytes()) {
            for (Stored key : stored) {
                long record = store.find(copy(key.name, name).segment(), 0, (int) name.length());
                sampled.merge(key.stratum, key.weight, Long::sum);
                measured.merge(key.stratum, store.memoryUsage(record), Long::sum);
            }
        }
        return consumerGroupBytes + weights.entrySet().stream().mapToLong(all -> Math.round(
                (double) all.getValue() * measured.getOrDefault(all.getKey(), 1L) / sampled.getOrDefault(all.getKey(), 1L))).sum();
    }
}
