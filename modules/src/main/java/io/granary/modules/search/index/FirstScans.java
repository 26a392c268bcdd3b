package io.granary.modules.search.index;

import io.granary.slots.memory.Layouts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** The indexes that still read the keys which were there before them, one after the other. */
final class FirstScans {

    /** The keys of one step: less than a millisecond for usual documents. */
    private static final int KEYS_OF_A_STEP = 32;
    /** The keys of one step if an index has them already, or does not want them. So a scan is faster than writers that add keys. */
    private static final int SCANNED_OF_A_STEP = 1024;

    private final IndexedKeys keys;
    private final Deque<FirstScan> scans = new ArrayDeque<>();

    /** @param cursor of the table with the keys */
    private record FirstScan(Index index, long cursor) {}

    FirstScans(IndexedKeys keys) {
        this.keys = keys;
    }

    void add(Index index) {
        scans.add(new FirstScan(index, 0));
        index.failures().scanning(true);
    }

    void remove(Index index) {
        scans.removeIf(scan -> scan.index == index);
        index.failures().scanning(false);
    }

    void clear() {
        scans.clear();
    }

    boolean areDone() {
        return scans.isEmpty();
    }

    /** The index that the next step builds. */
    Index current() {
        return scans.getFirst().index;
    }

    boolean isDone(Index index) {
        return scans.stream().noneMatch(scan -> scan.index == index);
    }

    /**
     * Reads some keys for the first index. If there is no memory, this step is repeated.
     *
     * @param later has the keys that are read afterwards anyway, and gets those that need more steps
     */
    void step(long nowMs, ChangedKeys later) {
        FirstScan scan = scans.getFirst();
        long cursor = read(scan.index, scan.cursor, nowMs, later);
        scans.remove();
        scan.index.failures().scanning(cursor != 0);
        if (cursor != 0) {
            scans.addFirst(new FirstScan(scan.index, cursor));
        }
    }

    private long read(Index index, long cursor, long nowMs, ChangedKeys later) {
        long next = cursor;
        int read = 0;
        int looked = 0;
        do {
            List<String> found = new ArrayList<>();
            next = keys.scan(next, KEYS_OF_A_STEP, (store, record) -> {
                if (index.covers(store.memory(), store.keyOffset(record), store.keyLength(record))) {
                    found.add(Layouts.text(store.memory(), store.keyOffset(record), store.keyLength(record)));
                }
            });
            looked += KEYS_OF_A_STEP;
            for (String key : found) {
                // a key that has changed since the scan began is a newer document already
                if (index.document(key) < 0 && !later.contains(key)) {
                    if (!index.updateInSteps(key, nowMs)) {
                        later.addOnce(key);
                    }
                    read++;
                }
            }
        } while (next != 0 && read < KEYS_OF_A_STEP && looked < SCANNED_OF_A_STEP);
        return next;
    }
}
