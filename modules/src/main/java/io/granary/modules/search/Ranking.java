package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.slots.command.RowMemory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** Chooses the first documents in the order of a reply. It keeps only as many as the reply needs. */
final class Ranking {

    /** The heap that a row takes beside its text. */
    private static final int ROW_BYTES = 64;

    /** @param key null if the document lacks the field, and then comes last */
    record Ranked(int document, @Nullable Value key) {

        /** The number by which the documents are ordered. */
        double order() {
            return key == null ? 0 : key.number();
        }

        private long bytes() {
            return (long) ROW_BYTES + (key instanceof Value.Text(String text) ? text.length() : 0);
        }
    }

    private final int wanted;
    private final RowMemory memory;
    private final Comparator<Ranked> order;
    /** The last of the chosen ones comes first. */
    private final PriorityQueue<Ranked> chosen;

    /**
     * @param memory the heap for the chosen documents
     * @param descending whether the highest key comes first, and of equal ones the newest document
     */
    Ranking(int wanted, boolean descending, RowMemory memory) {
        this.wanted = wanted;
        this.memory = memory;
        order = order(descending);
        chosen = new PriorityQueue<>(order.reversed());
    }

    /** The order of the rows. */
    static Comparator<Ranked> order(boolean descending) {
        Comparator<Ranked> ascending = (one, other) -> {
            if (one.key == null || other.key == null) {
                return 0;
            }
            return one.key.order(other.key);
        };
        Comparator<Ranked> byKey = ascending.thenComparingInt(Ranked::document);
        return Comparator.<Ranked, Boolean>comparing(each -> each.key == null).thenComparing(descending ? byKey.reversed() : byKey);
    }

    void offer(int document, @Nullable Value key) {
        Ranked ranked = new Ranked(document, key);
        if (chosen.size() < wanted) {
            memory.take(ranked.bytes());
            chosen.add(ranked);
        } else if (wanted > 0 && order.compare(ranked, chosen.peek()) < 0) {
            memory.give(chosen.remove().bytes());
            memory.take(ranked.bytes());
            chosen.add(ranked);
        }
    }

    /** The chosen documents in their order. */
    List<Ranked> take() {
        List<Ranked> sorted = new ArrayList<>(chosen);
        Collections.sort(sorted, order);
        return sorted;
    }
}
