package io.granary.modules.search.index;

import io.granary.modules.search.storage.DocumentSet;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Replaces an index that has lost most of its documents by a smaller one, in steps. Meanwhile, the old index answers. */
final class Replacement {

    /** The documents that the new index takes in one step: less than a millisecond for usual ones. */
    private static final int DOCUMENTS_OF_A_STEP = 32;

    /** Only an index that has lost more documents than these is replaced. */
    private static final int LOST_MAX = 1000;
    /** The number of a document at which an index is replaced by one that begins at 0 again, and the number beyond which it cannot wait. */
    private static final int NUMBER_MAX = 1 << 30;
    private static final int NUMBER_LIMIT = Integer.MAX_VALUE - (1 << 24);

    /** The same map as that of {@link Indexes}. */
    private final Map<String, Index> indexes;
    private @Nullable Index old;
    private @Nullable Index renewed;
    /** The first document that the new index has not taken. */
    private int next;

    Replacement(Map<String, Index> indexes) {
        this.indexes = indexes;
    }

    boolean isRunning() {
        return old != null;
    }

    /** Whether a new index would be much smaller, or the numbers of the documents are nearly used up. */
    private static boolean isNeeded(Index index) {
        return index.sizeMax() - index.size() > Math.max(index.size(), LOST_MAX) || index.end() > NUMBER_MAX;
    }

    /** Whether an index has no numbers left for new documents, because there was no time to replace it. */
    boolean isTooLate() {
        for (Index index : indexes.values()) {
            if (index.end() > NUMBER_LIMIT) {
                return true;
            }
        }
        return false;
    }

    /** Begins to replace an index that needs it, if its successor fits beside it. Returns whether there is one. */
    boolean begin(long roomBytes, long nowMs) {
        for (Index index : indexes.values()) {
            double successorBytes = (double) index.bytes() * index.size() / Math.max(1, index.sizeMax());
            if (isNeeded(index) && successorBytes < (double) roomBytes && index.cursors().areClosed(nowMs)) {
                renewed = Index.successor(index);
                old = index;
                next = 0;
                return true;
            }
        }
        return false;
    }

    /**
     * Adds some documents to the new index, or lets it replace the old one. Returns whether there may be more to do.
     *
     * @param changed the keys that the new index gets when their changes are applied
     */
    boolean step(Predicate<String> changed, long nowMs) {
        Index present = Objects.requireNonNull(old);
        Index successor = Objects.requireNonNull(renewed);
        try {
            next = successor.take(present, next, DOCUMENTS_OF_A_STEP, changed, nowMs);
        } catch (MemoryExhaustedException full) {
            end();
            throw full;
        }
        if (next != DocumentSet.END) {
            return true;
        }
        if (!present.cursors().areClosed(nowMs)) {
            // a cursor reads the old index
            end();
            return false;
        }
        old = null;
        renewed = null;
        successor.words().synonyms(present.words().synonyms());
        indexes.put(present.definition().name(), successor);
        successor.replaceFormer();
        // another index may need it, too
        return true;
    }

    /** Gives the new index a change that the old one has got. */
    void update(Index index, String key, long nowMs) {
        if (old == index && renewed != null) {
            try {
                renewed.update(key, nowMs);
            } catch (MemoryExhaustedException _) {
                // the old index has the change
                end();
            }
        }
    }

    /** Ends the replacement of an index that is closed. */
    void endOf(Index index) {
        if (old == index) {
            end();
        }
    }

    void end() {
        if (renewed != null) {
            renewed.close();
        }
        old = null;
        renewed = null;
    }
}
