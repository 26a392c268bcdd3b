package io.granary.tools.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/** The memory usage of the keys that {@link KeyMemoryScan} has found: by type, by prefix, and of the largest keys. Thread-safe. */
public final class KeyMemory {

    private static final int LARGEST_KEPT = 25;
    private static final int PREFIXES_PER_LEVEL = 10_000;
    private static final Comparator<Key> BY_SIZE = Comparator.comparingLong(Key::bytes);

    public record Key(byte[] name, String type, NodeDatabase database, long bytes) {}

    public record Type(String type, long keys, long bytes) {}

    /**
     * @param name ends with a separator; empty for the keys that have none
     * @param depth the number of listed prefixes that contain this one
     * @param exact false if the numbers are lower bounds, because there were too many prefixes to count all
     */
    public record Prefix(byte[] name, int depth, long keys, long bytes, boolean exact) {}

    /**
     * Each list has its largest entry first.
     *
     * @param prefixes a tree in preorder: each prefix is followed by the longer ones that it contains
     */
    public record Report(long keys, long bytes, List<Type> types, List<Prefix> prefixes, List<Key> largest) {}

    private final Map<String, Type> types = new HashMap<>();
    private final PrefixSums prefixes = new PrefixSums(PREFIXES_PER_LEVEL);
    private final PriorityQueue<Key> largest = new PriorityQueue<>(BY_SIZE);

    public synchronized void add(Key key) {
        types.merge(key.type, new Type(key.type, 1, key.bytes), (a, b) -> new Type(a.type, a.keys + b.keys, a.bytes + b.bytes));
        prefixes.add(key.name, key.bytes);
        largest.add(key);
        if (largest.size() > LARGEST_KEPT) {
            largest.remove();
        }
    }

    /** The result so far. */
    public synchronized Report report() {
        List<Type> sums = types.values().stream().sorted(Comparator.comparingLong(Type::bytes).reversed()).toList();
        return new Report(sums.stream().mapToLong(Type::keys).sum(), sums.stream().mapToLong(Type::bytes).sum(), sums,
                prefixes.largest(), largest.stream().sorted(BY_SIZE.reversed()).toList());
    }
}
