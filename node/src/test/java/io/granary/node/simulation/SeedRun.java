package io.granary.node.simulation;

import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.Shrinking;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** Plays the seeds of a {@link Simulated} test in the simulated JVM, checks that they repeat, and shrinks the failures. */
final class SeedRun implements InvocationInterceptor {

    private static final int SOAK_FACTOR = 20;
    /** One of so many seeds is played twice, from the first one on, unless it is the only seed. */
    private static final int SEEDS_PER_REPETITION = 50;
    /** A run with so many seeds has to reach all rare situations. */
    private static final int SEEDS_OF_LONG_RUN = 500;
    private static final int FAILURES_MAX = 10;
    private static final int SHRINKING_PLAYS_MAX = Integer.getInteger("granary.shrink", 40);

    @Override
    public void interceptBeforeEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        invocation.skip();
    }

    @Override
    public void interceptAfterEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        invocation.skip();
    }

    @Override
    public void interceptTestMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        invocation.skip();
        Method method = call.getExecutable();
        int usual = method.getAnnotation(Simulated.class).seeds();
        long[] seeds = Seeds.of(usual, SOAK_FACTOR * usual);
        List<String> problems = new ArrayList<>();
        Map<String, Integer> situations = new TreeMap<>();
        for (int i = 0; i < seeds.length && problems.size() < FAILURES_MAX; i++) {
            Play play = new Play(call.getTargetClass().getName(), method.getName(), seeds[i], chosenSteps());
            Outcome outcome = play(play);
            outcome.situations().forEach((situation, reached) -> situations.merge(situation, reached, Integer::sum));
            if (outcome.failure() != null) {
                problems.add(report(play, outcome));
                // a long run may be ended before its last seed
                System.out.println(problems.getLast());
            } else if (seeds.length > 1 && i % SEEDS_PER_REPETITION == 0 && play(play).hash() != outcome.hash()) {
                problems.add("Seed " + play.seed() + " does not repeat: real time, real chance or an earlier play has an influence.");
            }
        }
        situations.forEach((situation, plays) -> {
            System.out.printf("%6d plays have reached: %s%n", plays, situation);
            if (plays == 0 && seeds.length >= SEEDS_OF_LONG_RUN) {
                problems.add("No play has reached: " + situation);
            }
        });
        if (!problems.isEmpty()) {
            throw new AssertionError(String.join("\n\n", problems));
        }
    }

    /** {@code -Dgranary.steps=3,17}; null if it is not set. */
    private static List<Integer> chosenSteps() {
        String chosen = System.getProperty("granary.steps");
        return chosen == null ? null : Stream.of(chosen.split(",")).filter(index -> !index.isEmpty()).map(Integer::valueOf).toList();
    }

    private static Outcome play(Play play) {
        long begunNanos = System.nanoTime();
        Outcome outcome = SimulatedJvm.SHARED.play(play);
        System.out.printf(Locale.ROOT, "%s: seed %d %s, hash %016x, %d turns, %.1f s in %.1f s%n", play.test(), play.seed(),
                outcome.failure() == null ? "passes" : "FAILS", outcome.hash(), outcome.turns(), outcome.nanos() / 1e9,
                (System.nanoTime() - begunNanos) / 1e9);
        return outcome;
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
        String options = "-Dgranary.seed=" + play.seed() + " -Dgranary.seeds=1"
                + (steps.size() == first.steps().size() ? "" : " -Dgranary.steps=" + indexes)
                + (features == null ? "" : " -Dgranary.features=" + features);
        return """
                Seed %d: %s
                steps: %s
                log of all nodes, and files: %s
                to play it again: TEST_OPTS='%s' tools/test '%s'""".formatted(play.seed(), failures.getLast().failure(),
                steps.stream().map(first.steps()::get).toList(), Path.of(play.folder()).toAbsolutePath(), options, play.test());
    }
}
