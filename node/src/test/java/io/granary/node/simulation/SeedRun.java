package io.granary.node.simulation;

import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.Shrinking;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Plays the seeds of a {@link Simulated} test in the simulated JVM, checks that they repeat, and shrinks the failures. */
final class SeedRun extends SimulatedRun {

    private static final int SOAK_FACTOR = 20;
    /** One of so many seeds is played twice, from the first one on, unless it is the only seed. */
    private static final int SEEDS_PER_REPETITION = 50;
    /** A run with so many seeds has to reach all rare situations. */
    private static final int SEEDS_OF_LONG_RUN = 500;
    private static final int FAILURES_MAX = Integer.getInteger("granary.failures", 10);
    private static final int SHRINKING_PLAYS_MAX = Integer.getInteger("granary.shrink", 40);

    @Override
    List<String> playAll(Class<?> type, Method method) {
        int usual = method.getAnnotation(Simulated.class).seeds();
        long[] seeds = Seeds.of(usual, SOAK_FACTOR * usual);
        List<String> problems = new ArrayList<>();
        Map<String, Integer> situations = new TreeMap<>();
        long begunNanos = System.nanoTime();
        int played = 0;
        for (; played < seeds.length && problems.size() < FAILURES_MAX && hasTime(begunNanos); played++) {
            Play play = new Play(type.getName(), method.getName(), seeds[played], chosenSteps(), null);
            Outcome outcome = play(play);
            outcome.situations().forEach((situation, reached) -> situations.merge(situation, reached, Integer::sum));
            if (outcome.failure() != null) {
                problems.add(report(play, outcome));
                // a long run may be ended before its last seed
                System.out.println(problems.getLast());
            } else if (seeds.length > 1 && played % SEEDS_PER_REPETITION == 0 && play(play).hash() != outcome.hash()) {
                problems.add("Seed " + play.seed() + " does not repeat: real time, real chance or an earlier play has an influence.");
            }
        }
        boolean longRun = played >= SEEDS_OF_LONG_RUN;
        situations.forEach((situation, plays) -> {
            System.out.printf("%6d plays have reached: %s%n", plays, situation);
            if (plays == 0 && longRun) {
                problems.add("No play has reached: " + situation);
            }
        });
        return problems;
    }

    /** {@code -Dgranary.steps=3,17}; null if it is not set. */
    private static List<Integer> chosenSteps() {
        String chosen = System.getProperty("granary.steps");
        return chosen == null ? null : Stream.of(chosen.split(",")).filter(index -> !index.isEmpty()).map(Integer::valueOf).toList();
    }

    /** Shrinks the steps. The folder of the play then has the files of the last play that has failed, which is the shortest. */
    private static String report(Play play, Outcome first) {
        List<Outcome> failures = new ArrayList<>(List.of(first));
        AtomicInteger plays = new AtomicInteger();
        List<Integer> steps = play.steps() != null ? play.steps()
                : Shrinking.of(IntStream.range(0, first.steps().size()).boxed().toList(), fewer -> {
                    Outcome outcome = plays.getAndIncrement() < SHRINKING_PLAYS_MAX ? play(play.with(fewer)) : null;
                    return outcome != null && outcome.failure() != null && failures.add(outcome);
                });
        String indexes = steps.stream().map(Object::toString).collect(Collectors.joining(","));
        String features = System.getProperty("granary.features");
        String options = (steps.size() == first.steps().size() ? "" : " -Dgranary.steps=" + indexes)
                + (features == null ? "" : " -Dgranary.features=" + features);
        return "Seed %d: %s%nsteps: %s%n%s".formatted(play.seed(), failures.getLast().failure(),
                steps.stream().map(first.steps()::get).toList(), play.directions(options));
    }
}
