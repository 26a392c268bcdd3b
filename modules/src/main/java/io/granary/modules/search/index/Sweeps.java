package io.granary.modules.search.index;

import io.granary.modules.search.storage.Sweep;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Frees what indexes keep of documents that are gone, when there are many of them. So former documents take little memory, and do not cause
 * the eviction of present keys. One index at a time is swept.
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
    private final NavigableMap<String, Index> indexes;
    /** The name of the index that was checked last. */
    private String checked = "";
    private @Nullable Index index;
    private @Nullable Sweep sweep;
    /** Until when more evictions are expected. */
    private long fullUntilMs = -1;

    Sweeps(NavigableMap<String, Index> indexes) {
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
     * @param checkedMax how many indexes to ask for that. They take turns
     */
    boolean step(Predicate<Index> needed, int checkedMax, long nowMs) {
        Index present = index;
        Sweep steps = sweep;
        if (present == null || steps == null) {
            return begin(needed, checkedMax, nowMs);
        }
        // the words of a long text that was given up may be removed
        present.startAgain();
        if (!steps.step()) {
            end();
        }
        return true;
    }

    private boolean begin(Predicate<Index> needed, int checkedMax, long nowMs) {
        for (int i = 0; i < Math.min(checkedMax, indexes.size()); i++) {
            Map.Entry<String, Index> following = indexes.higherEntry(checked);
            Map.Entry<String, Index> next = following != null ? following : indexes.firstEntry();
            checked = next.getKey();
            Index each = next.getValue();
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
