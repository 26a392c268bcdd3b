package io.granary.node.endurance.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.history.Operation.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The checker agrees with the definition of linearizability, which tries all orders of the operations. */
@Tag("seeded")
@Tag("system")
class RandomHistoriesTest {

    private static final long SEED = Long.getLong("granary.seed", 1);
    private static final int HISTORIES = 40_000;
    private static final int OPERATIONS_MAX = 8;
    private static final int LONG_HISTORY = 100_000;
    /** A request begins and ends at most so many operations away from its effect. */
    private static final int OVERLAP = 3;

    @Test
    void theCheckerAgreesWithASearchOfAllOrders() {
        System.out.println("seed " + SEED);
        RandomGenerator random = new SplittableRandom(SEED);
        Set<Anomaly.Kind> kinds = EnumSet.noneOf(Anomaly.Kind.class);
        int legal = 0;
        for (int i = 0; i < HISTORIES; i++) {
            List<Operation> history = history(random, 1 + random.nextInt(OPERATIONS_MAX), random.nextBoolean(), true);
            List<Anomaly> anomalies = Linearizability.anomalies(history);
            List<Operation> mayHaveRun = history.stream().filter(operation -> operation.outcome() != Outcome.REFUSED).toList();
            assertThat(anomalies.isEmpty()).as("seed %d: %s in %s", SEED, anomalies, history).isEqualTo(hasOrder(mayHaveRun, List.of()));
            anomalies.forEach(anomaly -> kinds.add(anomaly.kind()));
            legal += anomalies.isEmpty() ? 1 : 0;
        }
        assertThat(kinds).containsExactly(Anomaly.Kind.values());
        assertThat(legal).isBetween(HISTORIES / 5, HISTORIES * 4 / 5);
    }

    /** A search would never end here. */
    @Test
    void aLongHistoryWithManyUnknownOutcomesIsLegal() {
        assertThat(Linearizability.anomalies(history(new SplittableRandom(SEED), LONG_HISTORY, true, false))).isEmpty();
    }

    /**
     * The history of a server that runs one operation at each time.
     *
     * @param faulty whether the server may return to an earlier state or guess a later one, and tell a wrong outcome or time
     */
    private static List<Operation> history(RandomGenerator random, int length, boolean register, boolean faulty) {
        List<Operation> history = new ArrayList<>();
        List<List<String>> states = new ArrayList<>(List.of(List.of()));
        for (long time = 0; time < length; time++) {
            List<String> state = faulty && random.nextInt(4) == 0 ? states.get(random.nextInt(states.size())) : states.getLast();
            if (faulty && random.nextInt(16) == 0) {
                state = with(register ? List.of() : state, "v" + random.nextInt(length + 1));
            }
            Action action = action(random, state, "v" + time, register);
            Outcome outcome = random.nextInt(3) > 0 ? Outcome.DONE : random.nextInt(4) > 0 ? Outcome.UNKNOWN : Outcome.REFUSED;
            boolean runs = outcome == Outcome.DONE || ((outcome == Outcome.UNKNOWN || faulty) && random.nextBoolean());
            states.add(runs ? after(action, outcome, state) : state);
            long start = time - random.nextInt(OVERLAP) + (faulty && random.nextInt(8) == 0 ? OVERLAP : 0);
            long end = Math.max(start, outcome == Outcome.DONE ? time + random.nextInt(OVERLAP) : start);
            history.add(new Operation("key", action, outcome, start, end, action.toString()));
        }
        Collections.shuffle(history, random);
        return history;
    }

    private static Action action(RandomGenerator random, List<String> state, String unique, boolean register) {
        return switch (random.nextInt(4)) {
            case 0 -> register ? new Action.Read(value(state)) : new Action.ReadElements(state);
            case 1 -> register ? new Action.Read(value(state)) : new Action.ReadLength(state.size());
            case 2 -> register ? new Action.Write(unique) : new Action.Append(unique, state.size() + 1L);
            default -> register ? new Action.Swap(value(state), unique) : new Action.Append(unique, state.size() + 1L);
        };
    }

    /** Whether the operations can run one after the other from a state. The ones with an unknown outcome may be left out. */
    private static boolean hasOrder(List<Operation> operations, List<String> state) {
        List<Operation> done = operations.stream().filter(operation -> operation.outcome() == Outcome.DONE).toList();
        return done.isEmpty() || operations.stream().filter(next -> done.stream().noneMatch(other -> other.end() < next.start()))
                .anyMatch(next -> {
                    List<String> after = after(next.action(), next.outcome(), state);
                    List<Operation> rest = new ArrayList<>(operations);
                    rest.remove(next);
                    return after != null && hasOrder(rest, after);
                });
    }

    /** The state after an action; null if the action contradicts the state. A register is a list with at most one element. */
    private static List<String> after(Action action, Outcome outcome, List<String> state) {
        return switch (action) {
            case Action.Read(String value) -> value.equals(value(state)) ? state : null;
            case Action.Write(String value) -> List.of(value);
            case Action.Swap(String before, String after) -> before.equals(value(state)) ? List.of(after) : null;
            case Action.Append(String element, long length) -> outcome != Outcome.DONE || length == state.size() + 1L
                    ? with(state, element) : null;
            case Action.ReadLength(long length) -> length == state.size() ? state : null;
            case Action.ReadElements(List<String> elements) -> elements.equals(state) ? state : null;
        };
    }

    private static String value(List<String> state) {
        return state.isEmpty() ? Action.NO_VALUE : state.getFirst();
    }

    private static List<String> with(List<String> state, String element) {
        List<String> longer = new ArrayList<>(state);
        longer.add(element);
        return longer;
    }
}
