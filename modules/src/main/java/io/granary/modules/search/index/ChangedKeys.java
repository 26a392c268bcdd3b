package io.granary.modules.search.index;

import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/** The keys that have changed since the indexes were brought up to date. They are applied in the order of their latest changes. */
final class ChangedKeys {

    /** Beyond this number, writers apply notes. */
    private static final int NOTES_MAX = 10_000;
    /** The most bytes of their keys. */
    private static final long NOTES_BYTES_MAX = 4 << 20;

    /** The same map as that of {@link Indexes}. */
    private final Map<String, Index> indexes;
    private final IndexesByPrefix byPrefix;
    private final Replacement replacement;
    /** The latest change last, and whether the key must be read in full. Otherwise, only numbers have changed. */
    private final LinkedHashMap<String, Boolean> notes = new LinkedHashMap<>();
    private long noteBytes;
    /** How many indexes have the first note already, because another one needs several steps for it. */
    private int appliedIndexes;
    /** Whether an index has taken a step for the first note, and needs more. */
    private boolean needsSteps;

    ChangedKeys(Map<String, Index> indexes, IndexesByPrefix byPrefix, Replacement replacement) {
        this.indexes = indexes;
        this.byPrefix = byPrefix;
        this.replacement = replacement;
    }

    int count() {
        return notes.size();
    }

    boolean contains(String key) {
        return !notes.isEmpty() && notes.containsKey(key);
    }

    /** Whether there are so many notes that writers have to apply some. */
    boolean areTooMany() {
        return notes.size() > NOTES_MAX || noteBytes > NOTES_BYTES_MAX;
    }

    /** Whether writers cannot apply them, because there is no memory. */
    boolean areFarTooMany() {
        return notes.size() > 2 * NOTES_MAX || noteBytes > 2 * NOTES_BYTES_MAX;
    }

    /** Whether an index has begun with a key that has long texts, and needs more steps. */
    boolean needSteps() {
        return needsSteps;
    }

    /** Notes a key as the latest one. */
    void add(String key, boolean inFull) {
        if (needsSteps && key.equals(notes.firstEntry().getKey())) {
            appliedIndexes = 0;
            needsSteps = false;
            indexes.values().forEach(Index::startAgain);
        }
        Boolean before = notes.putLast(key, inFull);
        if (before != null && before) {
            notes.replace(key, true);
        }
        noteBytes += before == null ? key.length() : 0;
    }

    /** Notes a key that must be read in full. One that was noted before keeps its place. */
    void addOnce(String key) {
        noteBytes += notes.put(key, true) == null ? key.length() : 0;
    }

    void clear() {
        notes.clear();
        noteBytes = 0;
        appliedIndexes = 0;
        needsSteps = false;
    }

    /** There are other indexes than before. */
    void indexesHaveChanged() {
        byPrefix.indexesHaveChanged();
        appliedIndexes = 0;
    }

    /** Gives all indexes the numbers of a key without a note. Returns false if one of them has to read it in full. */
    boolean updateNumbers(String key, long nowMs) {
        MemorySegment bytes = bytes(key);
        for (Index index : byPrefix.candidates(key)) {
            if (index.covers(bytes, 0, key.length())) {
                if (!index.updateNumbers(key, nowMs)) {
                    return false;
                }
                replacement.update(index, key, nowMs);
            }
        }
        return true;
    }

    /** Applies the first note, or takes a step of it. Returns whether it is applied. Throws {@link MemoryExhaustedException}. */
    boolean applyFirst(long nowMs) {
        String key = notes.firstEntry().getKey();
        boolean inFull = notes.firstEntry().getValue();
        MemorySegment bytes = bytes(key);
        int number = 0;
        for (Index index : byPrefix.candidates(key)) {
            if (number >= appliedIndexes && index.covers(bytes, 0, key.length())) {
                if ((inFull || !index.updateNumbers(key, nowMs)) && !index.updateInSteps(key, nowMs)) {
                    appliedIndexes = number;
                    needsSteps = true;
                    return false;
                }
                replacement.update(index, key, nowMs);
            }
            number++;
        }
        appliedIndexes = 0;
        needsSteps = false;
        noteBytes -= key.length();
        notes.pollFirstEntry();
        return true;
    }

    private static MemorySegment bytes(String key) {
        return MemorySegment.ofArray(key.getBytes(StandardCharsets.ISO_8859_1));
    }
}
