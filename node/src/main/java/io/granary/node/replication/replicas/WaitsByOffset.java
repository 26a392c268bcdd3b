package io.granary.node.replication.replicas;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;

/**
 * Waits for offsets of the log. Waits with equal terms are in the order of their offsets, so an acknowledgement checks the waits that it
 * ends, and one more for each kind of terms. Any thread may use it.
 */
final class WaitsByOffset<W> {

    private record Place<W>(W waiting, Object terms, long offset, long number) implements Comparable<Place<W>> {

        @Override
        public int compareTo(Place<W> other) {
            return offset != other.offset ? Long.compare(offset, other.offset) : Long.compare(number, other.number);
        }
    }

    private final Map<W, Place<W>> places = new ConcurrentHashMap<>();
    private final Map<Object, NavigableSet<Place<W>>> byTerms = new ConcurrentHashMap<>();
    private long added;

    synchronized void add(W waiting, Object terms, long offset) {
        Place<W> place = new Place<>(waiting, terms, offset, added++);
        places.put(waiting, place);
        byTerms.computeIfAbsent(terms, _ -> new ConcurrentSkipListSet<>()).add(place);
    }

    synchronized void remove(W waiting) {
        Place<W> place = places.remove(waiting);
        if (place != null) {
            byTerms.computeIfPresent(place.terms(), (_, line) -> line.remove(place) && line.isEmpty() ? null : line);
        }
    }

    /** The waits that are over, in the order in which they began. No lock is held while {@code isReached} runs. */
    List<W> reached(Predicate<W> isReached) {
        if (byTerms.isEmpty()) {
            return List.of();
        }
        List<Place<W>> reached = new ArrayList<>();
        byTerms.values().forEach(line -> line.stream().takeWhile(place -> isReached.test(place.waiting())).forEach(reached::add));
        return inOrder(reached);
    }

    /** All waits, in the order in which they began. */
    List<W> all() {
        return inOrder(new ArrayList<>(places.values()));
    }

    private List<W> inOrder(List<Place<W>> some) {
        // The AOT cache contains this lambda, but not those of Comparator.
        Comparator<Place<W>> byAge = (one, other) -> Long.compare(one.number(), other.number());
        return some.stream().sorted(byAge).map(Place::waiting).toList();
    }
}
