package io.granary.node.features.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.features.balance.LoadBalance.Move;
import io.granary.node.features.balance.LoadBalance.Primary;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A simulated cluster whose load changes. */
class LoadBalanceTest {

    private static final long MINUTE_MS = 60_000;
    private static final int HOUR = 60;
    private static final int DAY = 24 * HOUR;

    private final LoadBalance balance = new LoadBalance();
    private final SlotSet[] owned;
    private final Map<Integer, List<Long>> moves = new HashMap<>();
    private final long[] bytes = new long[Slot.COUNT];
    private final long[] rooms;
    private long minute = 1_000_000;
    /** The time between two measurements. */
    private int period = 1;

    LoadBalanceTest() {
        owned = new SlotSet[4];
        rooms = new long[owned.length];
        for (int i = 0; i < owned.length; i++) {
            owned[i] = SlotSet.of(List.of(new SlotRange(i * 4096, i * 4096 + 4095)));
            rooms[i] = Long.MAX_VALUE;
        }
    }

    /** Lets time pass. Returns the number of slots that have moved. */
    private int pass(int minutes, int slotsAnHour, IntToDoubleFunction loadOf) {
        int moved = 0;
        for (int i = 0; i < minutes; i += period, minute += period) {
            double[] loads = new double[Slot.COUNT];
            Arrays.setAll(loads, loadOf);
            balance.measured(loads);
            List<Primary> primaries = new ArrayList<>();
            for (int node = 0; node < owned.length; node++) {
                primaries.add(new Primary(Integer.toString(node), "node " + node, owned[node], rooms[node]));
            }
            Optional<Move> next = balance.next(minute * MINUTE_MS, primaries, bytes, slotsAnHour);
            if (next.isPresent()) {
                Move move = next.get();
                SlotSet slots = SlotSet.of(List.of(move.slots()));
                int source = Integer.parseInt(move.source().id());
                int target = Integer.parseInt(move.target().id());
                assertThat(slots.minus(owned[source])).isEqualTo(SlotSet.EMPTY);
                owned[source] = owned[source].minus(slots);
                owned[target] = owned[target].plus(slots);
                balance.moved(minute * MINUTE_MS, slots);
                slots.forEach(slot -> moves.computeIfAbsent(slot, _ -> new ArrayList<>()).add(minute));
                moved += slots.size();
            }
        }
        return moved;
    }

    private double highest(IntToDoubleFunction loadOf) {
        double total = 0;
        double highest = 0;
        for (SlotSet slots : owned) {
            double load = Arrays.stream(slots.toArray()).mapToDouble(loadOf).sum();
            total += load;
            highest = Math.max(highest, load);
        }
        return highest / (total / owned.length);
    }

    @Test
    @Tag("system")
    void aSteadyLoadIsBalancedOnceAndForAll() {
        IntToDoubleFunction load = slot -> slot < 4096 ? 300 : 50;
        assertThat(highest(load)).isGreaterThan(2);

        assertThat(pass(DAY, 500, load)).isPositive();

        assertThat(highest(load)).isLessThan(1.26);
        period = 10;
        assertThat(pass(14 * DAY, 500, load)).isZero();
        assertThat(moves.values()).allMatch(times -> times.size() == 1);
    }

    @Test
    void noMoreSlotsMoveInAnHourThanAllowed() {
        List<Integer> perMinute = new ArrayList<>();
        for (int i = 0; i < 10 * HOUR; i++) {
            perMinute.add(pass(1, 30, slot -> slot < 4096 ? 300 : 50));
        }
        for (int i = 0; i + HOUR <= perMinute.size(); i++) {
            assertThat(perMinute.subList(i, i + HOUR).stream().mapToInt(Integer::intValue).sum()).isLessThanOrEqualTo(30);
        }
        assertThat(perMinute.stream().mapToInt(Integer::intValue).sum()).isBetween(270, 300);
    }

    /** One slot takes most of the time. To move it would only make another node the busiest one. */
    @Test
    void aSingleHotSlotStaysWhereItIs() {
        period = 10;
        // the other slots have so little load that their moves would not help either
        assertThat(pass(DAY, 500, slot -> slot == 77 ? 900_000 : 10)).isZero();
    }

    @Test
    void aSlotKeepsItsLoadWhileItsCountersAreUnknown() {
        SlotSet slot = SlotSet.of(List.of(new SlotRange(5, 5)));
        double[] loads = new double[Slot.COUNT];
        loads[5] = 300;
        balance.measured(loads);
        loads[5] = LoadBalance.UNKNOWN;
        balance.measured(loads);
        assertThat(balance.load(slot)).isEqualTo(300);
        loads[5] = 0;
        balance.measured(loads);
        assertThat(balance.load(slot)).isBetween(150.0, 250.0);
    }

    @Test
    void anIdleClusterIsLeftAlone() {
        period = 10;
        assertThat(pass(DAY, 500, slot -> slot < 4096 ? 10 : 0)).isZero();
    }

    @Test
    void aPrimaryWithoutRoomGetsNoSlots() {
        period = 10;
        Arrays.fill(bytes, 1000);
        rooms[1] = 999;
        pass(DAY, 500, slot -> slot < 4096 ? 300 : 50);

        assertThat(owned[1].size()).isEqualTo(4096);
        assertThat(owned[2].size()).isGreaterThan(4096);
    }

    /** Day and night have other busy slots, some slots are hot for an hour, and every measurement is inexact. */
    @Test
    @Tag("soak")
    @Tag("seeded")
    void noSlotMovesBackAndForthWithAChangingLoad() {
        long seed = Long.getLong("granary.seed", 1);
        SplittableRandom random = new SplittableRandom(seed);
        boolean[] hot = new boolean[Slot.COUNT];
        period = 10;
        int[] weeks = new int[4];
        for (int hour = 0; hour < 28 * 24; hour++) {
            Arrays.fill(hot, false);
            for (int i = 0; i < 5; i++) {
                hot[random.nextInt(Slot.COUNT)] = true;
            }
            boolean day = hour % 24 < 12;
            weeks[hour / (7 * 24)] += pass(HOUR, 300, slot -> {
                double load = day == slot < 8192 ? 200 : 40;
                return (hot[slot] ? 20_000 : load) * random.nextDouble(0.5, 1.5);
            });
        }
        System.out.println("slots moved in each week: " + Arrays.toString(weeks));
        for (List<Long> times : moves.values()) {
            for (int i = 1; i < times.size(); i++) {
                assertThat(times.get(i) - times.get(i - 1)).as("seed %d", seed).isGreaterThanOrEqualTo(7L * DAY);
            }
        }
        assertThat(weeks[3]).as("seed %d: %s", seed, Arrays.toString(weeks)).isLessThan(weeks[0] / 4);
    }
}
