package io.granary.slots.keyspace;

import io.granary.slots.compression.CorruptFrameException;
import io.granary.slots.tree.SequenceTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Plain copies of random records and leaves, with which the node trains or tests a dictionary. Each of them has the same probability, so
 * each kind of data has the same share of the sample as of the memory.
 *
 * <p>The records are those in a random interval of each table's positions. But one queue among a million keys may have most of the data.
 * So the sample looks at all keys of a store that has had large lists or streams.
 */
final class ValueSample {
    private static final int BUCKETS_UNDER_ONE_LOCK = 8;

    /** The most by which a second attempt raises the probability. */
    private static final int RAISE_MAX = 64;

    private final Keyspace keyspace;
    private final RandomGenerator random;
    private final int wantedBytes;
    private final Consumer<byte[]> consumer;

    /** The values and the trees that were found under the last lock. */
    private final List<byte[]> values = new ArrayList<>();
    private final List<Sequence> sequences = new ArrayList<>();

    private double probability;
    private long bytes;
    private byte[] lastLeaf = new byte[0];

    /** @param leaves how many of its leaves belong to the sample */
    private record Sequence(long hash, long leaves) {}

    ValueSample(Keyspace keyspace, RandomGenerator random, int wantedBytes, Consumer<byte[]> consumer) {
        this.keyspace = keyspace;
        this.random = random;
        this.wantedBytes = wantedBytes;
        this.consumer = consumer;
    }

    void take(long plainBytes) {
        collect((double) wantedBytes / Math.max(1, plainBytes));
        if (bytes < wantedBytes / 2 && probability < 1) {
            // most of the memory belongs to keys, or to values that are not compressed
            collect(probability * Math.min(RAISE_MAX, (double) (wantedBytes - bytes) / Math.max(1, bytes)));
        }
    }

    private void collect(double share) {
        probability = Math.min(1, share);
        int first = random.nextInt(keyspace.slots());
        for (int i = 0; i < keyspace.slots(); i++) {
            keyspace.stores((first + i) % keyspace.slots()).forEach(this::collect);
        }
    }

    private boolean isFull() {
        return bytes >= wantedBytes * 3L / 2;
    }

    private void collect(SlotStore store) {
        long width = (long) Math.ceil(probability * SlotTable.END);
        long from = random.nextLong(SlotTable.END - width + 1);
        long position = store.hasHadSequences ? 0 : from;
        long end = store.hasHadSequences ? SlotTable.END : from + width;
        while (position < end && store.size() > 0 && !isFull()) {
            long start = position;
            position = locked(store, () -> visitSome(store, start, end, record -> visit(store, record, from, from + width)));
            sequences.forEach(sequence -> collect(store, sequence));
            sequences.clear();
        }
    }

    private static long visitSome(SlotStore store, long start, long end, RecordVisitor visitor) {
        long position = start;
        for (int i = 0; i < BUCKETS_UNDER_ONE_LOCK && position < end; i++) {
            position = store.table().visitInterval(position, visitor);
        }
        return position;
    }

    private void visit(SlotStore store, long record, long from, long to) {
        long hash = store.hash(record);
        long position = store.table().position(hash);
        if (store.isSequence(record)) {
            sequences.add(new Sequence(hash, (long) (store.valueHead(record).leaves() * probability + random.nextDouble())));
        } else if (position >= from && position < to && !isFull() && !store.isLarge(record) && store.isCandidate(record)
                && store.isReadable(record)) {
            values.add(store.value(record));
            bytes += store.valueLength(record);
        }
    }

    private void collect(SlotStore store, Sequence sequence) {
        double start = random.nextDouble();
        for (long i = 0; i < sequence.leaves && !isFull(); i++) {
            double place = (start + i) / sequence.leaves;
            bytes += locked(store, () -> addLeaf(store, store.table().find(sequence.hash), place));
        }
    }

    /** Adds the leaf at a place from 0 to 1, if the key still has one. Returns its length. */
    private long addLeaf(SlotStore store, long record, double place) {
        if (record == SlotStore.NONE || !store.isSequence(record)) {
            return 0;
        }
        SequenceTree tree = store.sequence(record);
        try {
            byte[] leaf = tree.size() == 0 ? null : tree.sample(Math.min(tree.size() - 1, (long) (place * tree.size())));
            // A long leaf can be hit twice. Its secrets would then look like frequent texts.
            if (leaf == null || Arrays.equals(leaf, lastLeaf)) {
                return 0;
            }
            values.add(leaf);
            lastLeaf = leaf;
            return leaf.length;
        } catch (CorruptFrameException _) {
            store.notes().markDamaged(record);
            return 0;
        }
    }

    private long locked(SlotStore store, LongSupplier work) {
        StripeLock lock = keyspace.lock(store.slot());
        lock.lock();
        long result;
        try {
            result = work.getAsLong();
        } finally {
            lock.unlock();
        }
        values.forEach(consumer);
        values.clear();
        return result;
    }
}
