package io.granary.node.features.balance;

import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides which slots should move so that all primaries have similar loads. The load of a slot is the processor time that its commands
 * take.
 *
 * <p>WHY IT SETTLES. A measurement of one minute says little, so each slot has a smoothed load. A move needs a primary that is a quarter
 * above the average. It gives away no more than it has above the average, and the receiver gets no more than it has below. So no move makes
 * the receiver the next donor, and the sum of the squares of all loads falls with each move. If the load itself changes, as between day and
 * night, this alone could send a slot there and back. So a slot that has moved stays for a week, even if an operator has moved it.
 */
final class LoadBalance {

    /** The load counts from this number of measurements on, and this is also how many the smoothed load reflects. */
    static final int MEASUREMENTS = 10;

    /** The measurement of a slot whose counters began at an unknown number. */
    static final double UNKNOWN = -1;

    static final long STAY_MS = 7 * 24 * 3_600_000L;

    private static final double DONOR_FROM = 1.25;
    /** A primary that takes less than a tenth of a core serves its clients well. In microseconds a second. */
    private static final double DONOR_LEAST = 100_000;
    /** Slots with less than this part of the average load stay, because their move would not relieve the primary. */
    private static final double WORTH = 0.25;
    private static final long HOUR_MS = 3_600_000;

    private final double[] loads = new double[Slot.COUNT];
    private final long[] movedMs = new long[Slot.COUNT];
    private final Deque<Moved> lastHour = new ArrayDeque<>();
    private int measurements;

    /**
     * A primary with slots.
     *
     * @param name for the log
     * @param roomBytes how much more data it should take
     */
    record Primary(String id, String name, SlotSet slots, long roomBytes) {}

    /** Slots that should move, and why. */
    record Move(Primary source, Primary target, SlotRange slots, String reason) {}

    private record Moved(long ms, int slots) {}

    LoadBalance() {
        Arrays.fill(movedMs, Long.MIN_VALUE / 2);
    }

    /** Adds a measurement: microseconds of processor time a second, for each slot. A slot with {@link #UNKNOWN} keeps its load. */
    void measured(double[] microsPerSecond) {
        measurements++;
        double weight = 1.0 / Math.min(measurements, MEASUREMENTS);
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            loads[slot] += microsPerSecond[slot] == UNKNOWN ? 0 : (microsPerSecond[slot] - loads[slot]) * weight;
        }
    }

    /** Forgets the measurements, because another node measures now. */
    void restart() {
        measurements = 0;
        Arrays.fill(loads, 0);
    }

    /** Notes that slots have moved to another shard. */
    void moved(long nowMs, SlotSet slots) {
        if (!slots.isEmpty()) {
            slots.forEach(slot -> movedMs[slot] = nowMs);
            lastHour.add(new Moved(nowMs, slots.size()));
        }
    }

    double load(SlotSet slots) {
        double[] sum = new double[1];
        slots.forEach(slot -> sum[0] += loads[slot]);
        return sum[0];
    }

    /**
     * The next move, if one is worth it.
     *
     * @param slotBytes the memory of each slot
     * @param slotsAnHour how many slots may move in an hour
     */
    Optional<Move> next(long nowMs, List<Primary> primaries, long[] slotBytes, int slotsAnHour) {
        while (!lastHour.isEmpty() && nowMs - lastHour.getFirst().ms() >= HOUR_MS) {
            lastHour.removeFirst();
        }
        int left = slotsAnHour - lastHour.stream().mapToInt(Moved::slots).sum();
        if (measurements < MEASUREMENTS || primaries.size() < 2 || left <= 0) {
            return Optional.empty();
        }
        double average = primaries.stream().mapToDouble(primary -> load(primary.slots())).sum() / primaries.size();
        List<Primary> byLoad = primaries.stream().sorted(Comparator.comparingDouble(primary -> load(primary.slots()))).toList();
        Primary donor = byLoad.getLast();
        double surplus = load(donor.slots()) - average;
        if (load(donor.slots()) < Math.max(DONOR_LEAST, DONOR_FROM * average)) {
            return Optional.empty();
        }
        SlotSet movable = donor.slots().filter(slot -> nowMs - movedMs[slot] >= STAY_MS);
        double leastOfSlot = WORTH * average * primaries.size() / Slot.COUNT;
        for (Primary receiver : byLoad) {
            double wanted = Math.min(surplus, average - load(receiver.slots()));
            SlotRange run = wanted <= 0 ? null : costliest(movable, wanted, left, slotBytes, receiver.roomBytes());
            if (run != null && load(SlotSet.of(List.of(run))) >= leastOfSlot * run.size()) {
                return Optional.of(new Move(donor, receiver, run, reason(donor, receiver, run, average * primaries.size())));
            }
        }
        return Optional.empty();
    }

    /** The neighbouring slots with the highest load that is not above a limit. */
    private @Nullable SlotRange costliest(SlotSet slots, double most, int count, long[] slotBytes, long mostBytes) {
        SlotRange best = null;
        double bestLoad = 0;
        for (SlotRange range : slots.ranges()) {
            int first = range.first();
            double load = 0;
            long bytes = 0;
            for (int last = range.first(); last <= range.last(); last++) {
                load += loads[last];
                bytes += slotBytes[last];
                while (first <= last && (load > most || last - first >= count || bytes > mostBytes)) {
                    load -= loads[first];
                    bytes -= slotBytes[first++];
                }
                if (first <= last && load > bestLoad * 1.001) {
                    best = new SlotRange(first, last);
                    bestLoad = load;
                }
            }
        }
        return best;
    }

    private String reason(Primary donor, Primary receiver, SlotRange run, double total) {
        return String.format(Locale.ROOT, "%s has %.0f %% of the load of the cluster, and %s %.0f %%. These slots have %.1f %%",
                donor.name(), 100 * load(donor.slots()) / total, receiver.name(), 100 * load(receiver.slots()) / total,
                100 * load(SlotSet.of(List.of(run))) / total);
    }
}
