package io.granary.slots.keyspace;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys that FLUSHALL and FLUSHDB have removed, for as long as they may come back.
 *
 * <p>A flush detaches the tables of all slots, and {@link Reclaimer} frees their records later. If a user may want the keys back, the
 * reclaimer only counts the records as free, and puts the tables here. So a flush is as fast as without this, and the keys no longer count
 * as used memory. The node gives the tables up when their time is over or when it needs their memory. Then the reclaimer frees them.
 */
public final class FlushedKeys {

    private static final long NONE = DetachedTable.NOT_KEPT;
    /** Each table takes some hundred bytes of the Java heap. A program that flushes thousands of times a second must not fill it. */
    private static final int TABLES_MAX = 50_000;

    private final KeyspaceStats stats;
    private final Consumer<DetachedTable> free;
    /** The tables whose records are all counted, by the number of the flush that removed them from their store. */
    private final ConcurrentNavigableMap<Long, DetachedTable> tables = new ConcurrentSkipListMap<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong numbers = new AtomicLong();
    private volatile boolean wanted;
    /** Whether {@link #limit} has to look again. */
    private volatile boolean grown;
    /** The limit of the last look. */
    private long limitBytes;
    /** The keys of flushes until this time are given up. */
    private volatile long givenUpMs = NONE;

    /** @param free frees a table later */
    FlushedKeys(KeyspaceStats stats, Consumer<DetachedTable> free) {
        this.stats = stats;
        this.free = free;
    }

    /** Sets whether further flushes keep their keys. */
    public void want(boolean keep) {
        wanted = keep;
    }

    boolean areWanted() {
        return wanted;
    }

    /** The number of the next table. Of two tables of one store, the later one has the higher number, because the store is locked. */
    long nextNumber() {
        return numbers.incrementAndGet();
    }

    /** Whether the keys of a table are still kept. */
    boolean keeps(DetachedTable table) {
        return table.flushedMs() > givenUpMs;
    }

    /** Adds a table. A snapshot may have held it back, so tables of later flushes may be here before it. */
    void add(DetachedTable table) {
        tables.put(table.number(), table);
        count.incrementAndGet();
        grown = true;
    }

    private boolean remove(DetachedTable table) {
        boolean removed = tables.remove(table.number(), table);
        count.addAndGet(removed ? -1 : 0);
        return removed;
    }

    /** The number of keys that are kept. Some keys of a recent flush may be missing. */
    public long keys() {
        return stats.keptKeys();
    }

    /** Whether keys can come back. {@link #keys} also counts those that are given up, until they are freed. */
    boolean canComeBack() {
        return keys() > 0 && tables.values().stream().anyMatch(this::keeps);
    }

    /** The memory of the kept keys. */
    public long bytes() {
        return stats.keptBytes();
    }

    /** Gives up the keys of all flushes until this unix time in milliseconds. */
    public synchronized void giveUp(long untilMs) {
        givenUpMs = Math.max(givenUpMs, untilMs);
        for (DetachedTable table : tables.values()) {
            if (keeps(table)) {
                return;
            }
            if (remove(table)) {
                free.accept(table);
            }
        }
    }

    /** The part of one flush that is kept. */
    private record Flush(long bytes, int tables) {

        Flush plus(Flush other) {
            return new Flush(bytes + other.bytes, tables + other.tables);
        }
    }

    /**
     * Gives up whole flushes, the oldest first, while all kept keys together take more than this number of bytes, or far too many tables.
     * The largest flush stays, however large it is: of several flushes, it is the one that an operator regrets.
     */
    public synchronized void limit(long mostBytes) {
        long excess = bytes() - mostBytes;
        // half of the tables go at once, because each call looks at all of them
        int surplus = count.get() > TABLES_MAX ? count.get() - TABLES_MAX / 2 : 0;
        if ((excess <= 0 && surplus == 0) || (!grown && mostBytes >= limitBytes)) {
            return;
        }
        grown = false;
        limitBytes = mostBytes;
        Map<Long, Flush> flushes = new TreeMap<>();
        tables.values().forEach(table -> flushes.merge(table.flushedMs(), new Flush(table.keptBytes(), 1), Flush::plus));
        long largest = NONE;
        long most = 0;
        for (Map.Entry<Long, Flush> flush : flushes.entrySet()) {
            // of equal ones, the latest
            if (flush.getValue().bytes() >= most) {
                largest = flush.getKey();
                most = flush.getValue().bytes();
            }
        }
        Set<Long> givenUp = new HashSet<>();
        for (Map.Entry<Long, Flush> flush : flushes.entrySet()) {
            if ((excess > 0 || surplus > 0) && flush.getKey() != largest) {
                excess -= flush.getValue().bytes();
                surplus -= flush.getValue().tables();
                givenUp.add(flush.getKey());
            }
        }
        for (DetachedTable table : tables.values()) {
            if (givenUp.contains(table.flushedMs()) && remove(table)) {
                table.release();
                free.accept(table);
            }
        }
    }

    /**
     * Takes a table of the latest flush until this unix time in milliseconds; null if there is none. The caller {@linkplain #putBack puts
     * it back} with the keys that are left.
     */
    public @Nullable DetachedTable take(long untilMs) {
        for (DetachedTable table : tables.descendingMap().values()) {
            if (table.flushedMs() <= untilMs && remove(table)) {
                return table;
            }
        }
        return null;
    }

    /** Keeps the rest of a table that was taken, or frees the table if no key is left. */
    public void putBack(DetachedTable table) {
        table.rewind();
        if (table.first() == SlotStore.NONE) {
            // at once, so that the caller sees no deleted keys any more
            while (table.freeNext()) {
                // each turn looks at a bucket without records
            }
        } else {
            add(table);
        }
    }
}
