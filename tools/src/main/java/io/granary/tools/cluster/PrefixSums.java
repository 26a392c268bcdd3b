package io.granary.tools.cluster;

import io.granary.node.config.Latin1;
import io.granary.tools.cluster.KeyMemory.Prefix;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Sums the memory of keys by the prefixes of their names, in bounded memory. Not thread-safe.
 *
 * <p>The key {@code app:acme:cart:7} counts for {@code app:}, {@code app:acme:} and {@code app:acme:cart:}, because a tenant's name may be
 * at any of these levels. A level that holds IDs has about as many prefixes as there are keys. So each level has its own table, which drops
 * its smaller half when it is full. The sum of a prefix that enters the table after that is only a lower bound. SCAN returns keys in the
 * order of their hashes, so a prefix with many keys enters early, and stays.
 */
final class PrefixSums {

    private static final int LEVELS = 4;
    private static final int LENGTH_MAX = 200;
    private static final int SHOWN = 40;
    private static final String SEPARATOR = ":";
    /** For names without a colon. */
    private static final String OTHER_SEPARATORS = "/|._-}";
    private static final Comparator<Sum> LARGEST_FIRST = Comparator.comparingLong(Sum::bytes).reversed().thenComparing(Sum::prefix);

    /**
     * @param prefix each character stands for a byte
     * @param parent the prefix of the level above; empty at the first level
     */
    private record Sum(String prefix, String parent, long keys, long bytes, boolean exact) {

        Sum plus(Sum later) {
            return new Sum(prefix, parent, keys + later.keys, bytes + later.bytes, exact);
        }
    }

    /** The prefixes that end at the n-th separator. */
    private final class Level {
        private final Map<String, Sum> sums = new HashMap<>();
        private boolean complete = true;

        void add(String prefix, String parent, long bytes) {
            sums.merge(prefix, new Sum(prefix, parent, 1, bytes, complete), Sum::plus);
            if (sums.size() > capacity) {
                sums.values().stream().sorted(LARGEST_FIRST).skip(capacity / 2).toList().forEach(small -> sums.remove(small.prefix));
                complete = false;
            }
        }
    }

    private final int capacity;
    private final List<Level> levels = IntStream.range(0, LEVELS).mapToObj(_ -> new Level()).toList();

    /** @param capacity the number of prefixes that each level keeps */
    PrefixSums(int capacity) {
        this.capacity = capacity;
    }

    void add(byte[] key, long bytes) {
        String name = new String(key, 0, Math.min(key.length, LENGTH_MAX), StandardCharsets.ISO_8859_1);
        String separators = name.contains(SEPARATOR) ? SEPARATOR : OTHER_SEPARATORS;
        String parent = "";
        int level = 0;
        for (int i = 0; i < name.length() && level < LEVELS; i++) {
            if (separators.indexOf(name.charAt(i)) >= 0) {
                String prefix = name.substring(0, i + 1);
                levels.get(level++).add(prefix, parent, bytes);
                parent = prefix;
            }
        }
        if (level == 0) {
            levels.getFirst().add("", "", bytes);
        }
    }

    /** The largest prefixes, in the order of {@link KeyMemory.Report#prefixes}. */
    List<Prefix> largest() {
        // the longer prefixes of a single key say nothing new
        List<Sum> candidates = levels.stream().flatMap(level -> level.sums.values().stream())
                .filter(sum -> sum.parent.isEmpty() || sum.keys > 1).toList();
        Set<String> superseded = new HashSet<>();
        Map<String, Long> keys = new HashMap<>();
        candidates.forEach(sum -> keys.put(sum.prefix, sum.keys));
        // if all keys of a prefix share a longer one, only the longer one is shown
        candidates.stream().filter(sum -> !sum.parent.isEmpty() && sum.keys == keys.getOrDefault(sum.parent, 0L))
                .forEach(sum -> superseded.add(sum.parent));
        List<Prefix> rows = new ArrayList<>();
        addTree(candidates.stream().filter(sum -> !superseded.contains(sum.prefix)).sorted(LARGEST_FIRST).limit(SHOWN).toList(), 0, rows);
        return List.copyOf(rows);
    }

    private static void addTree(List<Sum> sums, int depth, List<Prefix> rows) {
        for (Sum sum : sums) {
            if (sums.stream().noneMatch(other -> contains(other, sum))) {
                rows.add(new Prefix(Latin1.bytes(sum.prefix), depth, sum.keys, sum.bytes, sum.exact));
                addTree(sums.stream().filter(other -> contains(sum, other)).toList(), depth + 1, rows);
            }
        }
    }

    private static boolean contains(Sum outer, Sum inner) {
        return !outer.prefix.isEmpty() && inner.parent.startsWith(outer.prefix)
                && outer.prefix.endsWith(SEPARATOR) == inner.prefix.endsWith(SEPARATOR);
    }
}
