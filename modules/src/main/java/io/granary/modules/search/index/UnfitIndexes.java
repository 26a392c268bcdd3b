package io.granary.modules.search.index;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Decides when the build of an index is abandoned for lack of memory, and when it is retried. A partial index answers no search, and its
 * memory would block the writes of clients and of the primary.
 */
final class UnfitIndexes {

    /** For so long, a build waits for evictions, or for buffers to shrink. */
    private static final long WAIT_MS = 5000;
    /** Each further attempt needs this part more free memory than the one before, so that the attempts end. */
    private static final int RETRY_DIVISOR = 12;

    /** By the name of an index, the free memory that its next attempt needs. */
    private final Map<String, Long> neededBytes = new HashMap<>();
    private boolean waits;
    private long waitsSinceMs;

    void buildAdvanced() {
        waits = false;
    }

    /** Notes that a build has no memory. Returns whether it has waited long enough. */
    boolean abandons(Index index, long roomBytes, long nowMs) {
        if (!waits) {
            waits = true;
            waitsSinceMs = nowMs;
        }
        if (nowMs - waitsSinceMs < WAIT_MS) {
            return false;
        }
        waits = false;
        neededBytes.merge(index.definition().name(), moreThan(index.bytes() + Math.max(0, roomBytes)), Math::max);
        return true;
    }

    /** Whether an abandoned index gets another attempt now. */
    boolean retries(String name, long roomBytes) {
        if (roomBytes <= neededBytes.getOrDefault(name, 0L)) {
            return false;
        }
        neededBytes.put(name, moreThan(roomBytes));
        return true;
    }

    private static long moreThan(long bytes) {
        return bytes + Math.min(bytes / RETRY_DIVISOR, Long.MAX_VALUE - bytes);
    }

    /** Forgets all other indexes. */
    void retain(Set<String> names) {
        waits = false;
        neededBytes.keySet().retainAll(names);
    }
}
