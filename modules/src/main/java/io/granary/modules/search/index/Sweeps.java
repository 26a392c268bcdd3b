package io.granary.modules.search.index;

import io.granary.modules.search.storage.Sweep;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Frees what indexes keep of documents that are gone, when there are many of them. So former documents take little memory, and do not cause the
 * eviction of present keys. One index at a time is swept.
 */
final class Sweeps {

    /** An index is swept when so many documents are gone, and more than a share of the present ones. */
    private static final int GONE_MAX = 1000;
    private static final int GONE_SHARE = 8;
    /** While keys are evicted, it is swept earlier, so that fewer of them are. */
    private static final int GONE_MAX_OF_FULL = 100;
    private static final int GONE_SHARE_OF_FULL = 16;
    private static final long FULL_MS = 10_000;
    /** While a long search runs, it is swept later, because the search then has to begin again. */
    private static final int GONE_SHARE_OF_READ = 3;

    /** The same map as that of {@link Indexes}. */
    private final Map<String, Index> indexes;
    private @Nullable Index index;
    private @Nullable Sweep sweep;
    /** Until when more evictions are expected. */
    private long fullUntilMs = -1;

    Sweeps(Map<String, Index> indexes) {
        this.indexes = indexes;
    }

    /** Notes that keys are being evicted. */
    void expectEvictions(long nowMs) {
        fullUntilMs = nowMs + FULL_MS;
    }

    /** Whether keys were evicted shortly before. */
    boolean isMemoryFull(long nowMs) {
        return nowMs <= fullUntilMs;
    }

    /** Whether so many documents of an index are gone that it should be swept. */
    boolean isNeeded(Index each, long nowMs) {
        boolean memoryIsFull = isMemoryFull(nowMs);
        int share = each.isBeingRead(nowMs) ? GONE_SHARE_OF_READ : memoryIsFull ? GONE_SHARE_OF_FULL : GONE_SHARE;
        return each.gone() > Math.max(each.size() / share, memoryIsFull ? GONE_MAX_OF_FULL : GONE_MAX);
    }

    /**
     * Takes a step, if an index needs it. No key with long texts is being added. Returns whether there is more to do.
     *
     * @param needed whether to begin with an index
     */
    boolean step(Predicate<Index> needed, long nowMs) {
        Index present = index;
        Sweep steps = sweep;
        if (present == null || steps == null) {
            return begin(needed, nowMs);
        }
        // the words of a long text that was given up may be removed
        present.startAgain();
        if (!steps.step()) {
            end();
        }
        return true;
    }

    private boolean begin(Predicate<Index> needed, long nowMs) {
        for (Index each : indexes.values()) {
            if (needed.test(each) && each.cursors().areClosed(nowMs)) {
                Index same = each.again();
                indexes.put(same.definition().name(), same);
                index = same;
                sweep = same.sweep();
                return true;
            }
        }
        return false;
    }

    /** Ends the sweep of an index that is closed. */
    void endOf(Index closed) {
        if (index == closed) {
            end();
        }
    }

    void end() {
        index = null;
        sweep = null;
    }
}
