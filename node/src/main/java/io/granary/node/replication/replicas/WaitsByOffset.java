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
 * The clients that wait for offsets of the log. Waits with equal conditions are sorted by offset, so an acknowledgement checks only the
 * waits that it completes, plus one for each distinct condition. Thread-safe.
 */
final class WaitsByOffset<W> {

    private record Entry<W>(W waiting, Object condition, long offset, long number) implements Comparable<Entry<W>> {

        @Override
        public int compareTo(Entry<W> other) {
            return offset != other.offset ? Long.compare(offset, other.offset) : Long.compare(number, other.number);
        }
    }

    private final Map<W, Entry<W>> entries = new ConcurrentHashMap<>();
    private final Map<Object, NavigableSet<Entry<W>>> byCondition = new ConcurrentHashMap<>();
    private long added;

    synchronized void add(W waiting, Object condition, long offset) {
        Entry<W> entry = new Entry<>(waiting, condition, offset, added++);
        entries.put(waiting, entry);
        byCondition.computeIfAbsent(condition, _ -> new ConcurrentSkipListSet<>()).add(entry);
    }

    synchronized void remove(W waiting) {
        Entry<W> entry = entries.remove(waiting);
        if (entry != null) {
            byCondition.computeIfPresent(entry.condition(), (_, queue) -> queue.remove(entry) && queue.isEmpty() ? null : queue);
        }
    }

    /** The completed waits, in the order in which they began. No lock is held while {@code isReached} runs. */
    List<W> reached(Predicate<W> isReached) {
        if (byCondition.isEmpty()) {
            return List.of();
        }
        List<Entry<W>> reached = new ArrayList<>();
        byCondition.values().forEach(queue -> queue.stream().takeWhile(entry -> isReached.test(entry.waiting())).forEach(reached::add));
        return inOrder(reached);
    }

    /** All waits, in the order in which they began. */
    List<W> all() {
        return inOrder(new ArrayList<>(entries.values()));
    }

    private List<W> inOrder(List<Entry<W>> some) {
        // The AOT cache contains this lambda, but not those of Comparator.
        Comparator<Entry<W>> byAge = (one, other) -> Long.compare(one.number(), other.number());
        return some.stream().sorted(byAge).map(Entry::waiting).toList();
    }
}
