package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The step SORTBY. It reads all rows and keeps only the first ones of their new order. Rows without a value come last. Of equal rows, the
 * earlier one comes first; with DESC, the later one.
 */
final class Sorting implements Rows {

    /** The heap that a row needs here besides its content. */
    private static final int ENTRY_BYTES = 32;

    /** @param number counts the rows in the order in which they came */
    private record Numbered(Row row, long number) {}

    /** A column by which rows are sorted. */
    record Key(int column, boolean descending) {}

    private final Rows source;
    private final Run run;
    private final long wanted;
    private final Comparator<Numbered> order;
    /** The last one of the new order comes first. */
    private final PriorityQueue<Numbered> kept;
    private long rows;
    private @Nullable Deque<Numbered> finished;

    Sorting(Rows source, Run run, List<Key> keys, long wanted) {
        this.source = source;
        this.run = run;
        this.wanted = wanted;
        Comparator<Numbered> byKeys = (one, other) -> compare(keys, one.row, other.row);
        Comparator<Numbered> byAge = Comparator.comparingLong(Numbered::number);
        order = byKeys.thenComparing(!keys.isEmpty() && keys.getLast().descending ? byAge.reversed() : byAge);
        kept = new PriorityQueue<>(order.reversed());
    }

    /** The order of two rows by their keys. */
    static int compare(List<Key> keys, Row one, Row other) {
        for (Key key : keys) {
            Value first = value(one, key.column);
            Value second = value(other, key.column);
            boolean backwards = key.descending && first != Value.Null.NULL && second != Value.Null.NULL;
            int order = backwards ? second.order(first) : first.order(second);
            if (order != 0) {
                return order;
            }
        }
        return 0;
    }

    /** The value of a column; null is the last one in the order of all values. */
    private static Value value(Row row, int column) {
        Value value = row.get(column);
        return value == null ? Value.Null.NULL : value.first();
    }

    long left() {
        return finished == null ? kept.size() : finished.size();
    }

    @Override
    public @Nullable Row next() {
        if (finished == null) {
            for (Row row = source.next(); row != null; row = source.next()) {
                add(new Numbered(row, rows++));
            }
            if (run.isPaused()) {
                return null;
            }
            List<Numbered> sorted = new ArrayList<>(kept);
            kept.clear();
            sorted.sort(order);
            finished = new ArrayDeque<>(sorted);
        }
        Numbered next = finished.poll();
        if (next == null) {
            return null;
        }
        run.memory.give(ENTRY_BYTES + next.row.bytes());
        return next.row;
    }

    private void add(Numbered row) {
        Numbered last = kept.peek();
        if (kept.size() >= wanted && (last == null || order.compare(row, last) > 0)) {
            return;
        }
        run.memory.take(ENTRY_BYTES + row.row.bytes());
        kept.add(row);
        if (kept.size() > wanted) {
            run.memory.give(ENTRY_BYTES + kept.remove().row.bytes());
        }
    }
}
