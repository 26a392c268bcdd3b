package io.granary.slots.keyspace;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the memory group of a key: the first one that has the key's database and the beginning of its name. It compares up to eight
 * bytes at once, so a look-up takes a few nanoseconds and creates no object.
 */
final class GroupMatcher {
    private final long[] words;
    private final long[] masks;
    private final int[] lengths;
    private final int[] databases;
    private final int[] numbers;
    private final MemorySegment[] prefixes;

    /** @param groups the groups in their order, with their numbers */
    GroupMatcher(List<MemoryGroup> groups, int... groupNumbers) {
        List<Integer> owners = new ArrayList<>();
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < groups.size(); i++) {
            for (String prefix : groups.get(i).prefixes().isEmpty() ? List.of("") : groups.get(i).prefixes()) {
                owners.add(i);
                texts.add(prefix);
            }
        }
        int count = texts.size();
        words = new long[count];
        masks = new long[count];
        lengths = new int[count];
        databases = new int[count];
        numbers = new int[count];
        prefixes = new MemorySegment[count];
        for (int i = 0; i < count; i++) {
            byte[] prefix = texts.get(i).getBytes(StandardCharsets.ISO_8859_1);
            lengths[i] = prefix.length;
            prefixes[i] = Layouts.nativeCopy(prefix);
            words[i] = Layouts.word(prefixes[i], 0);
            masks[i] = prefix.length >= Long.BYTES ? -1 : (1L << (prefix.length * Byte.SIZE)) - 1;
            databases[i] = groups.get(owners.get(i)).database();
            numbers[i] = groupNumbers[owners.get(i)];
        }
    }

    /** The number of the key's group; {@code otherwise} if the key belongs to none. */
    int of(int database, MemorySegment key, long offset, int length, int otherwise) {
        // The word may have bytes after the key. They do not count, because a longer prefix never matches.
        long word = Layouts.word(key, offset);
        for (int i = 0; i < words.length; i++) {
            if ((word & masks[i]) == words[i] && length >= lengths[i]
                    && (databases[i] < 0 || databases[i] == database)
                    && (lengths[i] <= Long.BYTES || Layouts.equal(key, offset, prefixes[i], 0, lengths[i]))) {
                return numbers[i];
            }
        }
        return otherwise;
    }
}
