package io.granary.slots.keyspace;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one store on which clients are blocked, and the order of these clients. Guarded by the slot's lock.
 *
 * <p>BACKGROUND. When a key changes, Redis makes a pass over all its clients (handleClientsBlockedOnKey in blocked.c). A client
 * that runs its command again and finds no data goes to the end of the queue at each of its keys. So an XADD runs the XREADGROUP of
 * thousands of consumers, although only the first one gets the entry.
 *
 * <p>BEHAVIOR. Here the clients of a key stand in one line for each {@link Demand}. A pass takes the first clients of all lines in
 * their order. It leaves a line when the value is of no use to this line, or when a client with terms has found no data. So it visits
 * the clients that it serves, and one more for each line.
 *
 * <p>The order is still that of Redis. A pass over a stream would move all clients of this stream behind the other clients, and would
 * keep the order among them. Instead of moving them, the pass notes its time at the key. The order of two clients is then decided by the
 * latest event that has concerned only one of them: an arrival, or a pass over a key that the other client does not wait for.
 */
final class BlockingKeys {

    /** The clients of one key. */
    private static final class Lines {

        /** Each line has its clients with the times of their arrivals. No line is empty. */
        final Map<Demand, SequencedMap<KeyWaiter, Long>> byDemand = LinkedHashMap.newLinkedHashMap(1);
        /** The number of lines whose wait also ends without a value. */
        int withoutValue;
        /** The time of the latest pass in which a client with terms has found no data. */
        long passed;
    }

    /** A client at the head of its line. */
    private record Head(KeyWaiter waiter, long arrived) {}

    private final Map<ByteBuffer, Lines> awaited = new HashMap<>();
    private int keysWithoutValue;
    /** Counts arrivals and passes. */
    private long time;

    /** The number of keys that clients wait for. */
    int keys() {
        return awaited.size();
    }

    /** The number of these keys with a client that also stops waiting if the key is removed or gets another type. */
    int keysWithoutValue() {
        return keysWithoutValue;
    }

    /** Puts a client at the end of its lines, also if it already stands in them. */
    void add(KeyWaiter waiter) {
        Demand demand = waiter.demand();
        Long arrived = ++time;
        for (ByteBuffer key : waiter.keys()) {
            Lines lines = awaited.computeIfAbsent(key, _ -> new Lines());
            SequencedMap<KeyWaiter, Long> line = lines.byDemand.computeIfAbsent(demand, _ -> LinkedHashMap.newLinkedHashMap(1));
            if (line.isEmpty() && demand.endsWithoutValue() && lines.withoutValue++ == 0) {
                keysWithoutValue++;
            }
            line.putLast(waiter, arrived);
        }
    }

    void remove(KeyWaiter waiter) {
        Demand demand = waiter.demand();
        for (ByteBuffer key : waiter.keys()) {
            Lines lines = awaited.get(key);
            SequencedMap<KeyWaiter, Long> line = lines == null ? null : lines.byDemand.get(demand);
            if (lines != null && line != null && line.remove(waiter) != null && line.isEmpty()) {
                lines.byDemand.remove(demand);
                if (demand.endsWithoutValue() && --lines.withoutValue == 0) {
                    keysWithoutValue--;
                }
                if (lines.byDemand.isEmpty()) {
                    awaited.remove(key);
                }
            }
        }
    }

    boolean isEmpty() {
        return awaited.isEmpty();
    }

    boolean holds(ByteBuffer key) {
        return awaited.containsKey(key);
    }

    void forEachKey(Consumer<ByteBuffer> visitor) {
        awaited.keySet().forEach(visitor);
    }

    /** The first client of a key that has this demand; null if there is none. */
    @Nullable KeyWaiter first(ByteBuffer key, Demand demand) {
        Lines lines = awaited.get(key);
        Head head = lines == null ? null : head(lines, demand);
        return head == null ? null : head.waiter();
    }

    private static @Nullable Head head(Lines lines, Demand demand) {
        SequencedMap<KeyWaiter, Long> line = lines.byDemand.get(demand);
        if (line == null) {
            return null;
        }
        Map.Entry<KeyWaiter, Long> first = line.firstEntry();
        return new Head(first.getKey(), first.getValue());
    }

    /**
     * Makes a pass over the clients of a key.
     *
     * @param concerns whether the key in its present state concerns a demand
     * @param waitsOn runs the command of a client. Returns true if the client still waits. Otherwise it has removed the client
     */
    void serve(ByteBuffer key, Predicate<Demand> concerns, Predicate<KeyWaiter> waitsOn) {
        Lines lines = awaited.get(key);
        if (lines == null) {
            return;
        }
        long begun = ++time;
        Queue<Head> heads = new PriorityQueue<>(this::compare);
        for (Demand demand : lines.byDemand.keySet()) {
            if (concerns.test(demand)) {
                enqueue(heads, head(lines, demand), begun);
            }
        }
        while (!heads.isEmpty()) {
            KeyWaiter waiter = heads.remove().waiter();
            Demand demand = waiter.demand();
            if (!concerns.test(demand)) {
                continue;
            }
            boolean waits = waitsOn.test(waiter);
            if (waits && demand.hasTerms()) {
                lines.passed = begun;
                continue;
            }
            if (waits) {
                add(waiter);
            }
            enqueue(heads, head(lines, demand), begun);
        }
    }

    /** A client that has gone to the end of its line during the pass gets no second turn. */
    private static void enqueue(Queue<Head> heads, @Nullable Head head, long begun) {
        if (head != null && head.arrived() < begun) {
            heads.add(head);
        }
    }

    private int compare(Head one, Head other) {
        return Long.compare(movedBehind(one, other), movedBehind(other, one));
    }

    /** The latest time at which a client has gone to the end of the queue without the other client. */
    private long movedBehind(Head client, Head other) {
        long moved = client.arrived();
        for (ByteBuffer key : client.waiter().demand().keys()) {
            Lines lines = awaited.get(key);
            if (lines != null && lines.passed > moved && !lines.byDemand.containsKey(other.waiter().demand())) {
                moved = lines.passed;
            }
        }
        return moved;
    }
}
