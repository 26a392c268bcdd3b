package io.granary.node.features.source;

import io.granary.gossip.Backoff;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * The keys whose latest change a source has not taken, although it works. Each is tried again after a delay that doubles with each failure.
 */
final class PostponedChanges {

    private static final Backoff DELAY_MS = new Backoff(50, 5000);
    /** How long a change is repeated if the source does not say whether it will ever take it, but takes others. */
    static final long UNCLEAR_MS_MAX = 60_000;
    private static final int UNCLEAR_TRIES_MIN = 10;

    private final Map<ByteBuffer, Postponed> byKey = new HashMap<>();
    private final TreeSet<Postponed> byTime = new TreeSet<>(Comparator.comparingLong(Postponed::untilMs).thenComparing(Postponed::key));
    private final Map<Integer, Integer> bySlot = new HashMap<>();
    /** When the source has last taken a change. */
    private long takenMs = Long.MIN_VALUE;

    /**
     * A key that waits.
     *
     * @param unclear how often in a row the source has not said whether it will ever take the change, although it has taken others since
     *     the failure before
     * @param unclearSinceMs the time of the first of these failures
     */
    record Postponed(ByteBuffer key, int slot, long untilMs, long delayMs, int unclear, long unclearSinceMs) {

        long failedMs() {
            return untilMs - delayMs;
        }
    }

    /** Notes that the source has taken a change. Only then can the reason for the failure of another one be its value. */
    synchronized void taken(long nowMs) {
        takenMs = nowMs;
    }

    synchronized boolean isEmpty() {
        return byKey.isEmpty();
    }

    synchronized boolean contains(ByteBuffer key) {
        return byKey.containsKey(key);
    }

    /** The number of keys of a slot. */
    synchronized int in(int slot) {
        return bySlot.getOrDefault(slot, 0);
    }

    /**
     * Notes that the source has not taken the change of a key. Returns false if it should not be tried again.
     *
     * @param unclear whether the source may never take it
     */
    synchronized boolean add(ByteBuffer key, int slot, boolean unclear, long nowMs) {
        Postponed before = byKey.get(key);
        remove(key);
        int tries = !unclear || before == null ? 0 : before.unclear() + (takenMs >= before.failedMs() ? 1 : 0);
        long sinceMs = tries > 1 && before != null ? before.unclearSinceMs() : nowMs;
        if (tries >= UNCLEAR_TRIES_MIN && nowMs - sinceMs >= UNCLEAR_MS_MAX) {
            return false;
        }
        long delayMs = DELAY_MS.after(before == null ? 0 : before.delayMs());
        Postponed after = new Postponed(key, slot, nowMs + delayMs, delayMs, tries, sinceMs);
        byKey.put(key, after);
        byTime.add(after);
        bySlot.merge(slot, 1, Integer::sum);
        notifyAll();
        return true;
    }

    synchronized void remove(ByteBuffer key) {
        Postponed removed = byKey.remove(key);
        if (removed != null) {
            byTime.remove(removed);
            bySlot.computeIfPresent(removed.slot(), (_, count) -> count == 1 ? null : count - 1);
        }
    }

    /** Some keys whose delay is over. They stay here until they are removed or postponed again. */
    synchronized List<Postponed> due(int count, long nowMs) {
        return byTime.stream().takeWhile(each -> each.untilMs() <= nowMs).limit(count).toList();
    }

    /** Waits until the delay of a key may be over. If it is over but the node cannot write the key now, this waits a short time. */
    synchronized void await(LongSupplier unixMs) throws InterruptedException {
        boolean any = false;
        while (!any) {
            any = !byTime.isEmpty();
            // 0 has no end
            wait(any ? Math.clamp(byTime.first().untilMs() - unixMs.getAsLong(), DELAY_MS.first(), DELAY_MS.most()) : 0);
        }
    }
}
