package io.granary.node.metrics;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The keys with the largest sums, found with a fixed number of counters (the algorithm Space-Saving). A key without a counter takes over
 * the smallest one, together with its sum. So a key that is among the largest is never missed. {@link Counter#sure} leaves out what the
 * counter had before. One thread at a time.
 */
final class TopKeys {

    private final int capacity;
    private final Map<ByteBuffer, Counter> counters = new HashMap<>();
    /** A binary heap with the smallest counter at the front. */
    private final List<Counter> heap = new ArrayList<>();

    TopKeys(int capacity) {
        this.capacity = capacity;
    }

    /** The sum of a key. */
    static final class Counter {

        private byte[] name;
        /** The name, as the map needs it. */
        private ByteBuffer key;
        private long sum;
        private long inherited;
        private int place;

        private Counter(byte[] name, ByteBuffer key, int place) {
            this.name = name;
            this.key = key;
            this.place = place;
        }

        byte[] name() {
            return name;
        }

        /** The amount that surely belongs to the key. */
        long sure() {
            return sum - inherited;
        }
    }

    /** Adds an amount to the sum of a key. The caller must not change the array any more. */
    void add(byte[] key, long amount) {
        ByteBuffer wrapped = ByteBuffer.wrap(key);
        Counter counter = counters.get(wrapped);
        if (counter == null) {
            counter = counterFor(key, wrapped);
            counters.put(wrapped, counter);
        }
        counter.sum += amount;
        sink(counter);
    }

    private Counter counterFor(byte[] name, ByteBuffer key) {
        if (heap.size() == capacity) {
            Counter least = heap.getFirst();
            counters.remove(least.key);
            least.name = name;
            least.key = key;
            least.inherited = least.sum;
            return least;
        }
        Counter added = new Counter(name, key, heap.size());
        heap.add(added);
        // It is the smallest one so far.
        while (added.place > 0) {
            swap(added, heap.get((added.place - 1) / 2));
        }
        return added;
    }

    private void sink(Counter counter) {
        while (true) {
            Counter least = counter;
            for (int child = 2 * counter.place + 1; child <= 2 * counter.place + 2 && child < heap.size(); child++) {
                least = heap.get(child).sum < least.sum ? heap.get(child) : least;
            }
            if (least == counter) {
                return;
            }
            swap(counter, least);
        }
    }

    private void swap(Counter one, Counter other) {
        int place = one.place;
        one.place = other.place;
        other.place = place;
        heap.set(one.place, one);
        heap.set(other.place, other);
    }

    /** The largest counters, at most {@code count}, largest first. */
    List<Counter> largest(int count) {
        return heap.stream().filter(counter -> counter.sure() > 0)
                .sorted(Comparator.comparingLong(Counter::sure).reversed()).limit(count).toList();
    }
}
