package io.granary.node.endurance;

import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.endurance.feature.Feature;
import io.granary.node.endurance.feature.Features;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Threshold;
import io.granary.slots.tier.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Plays one random sequence of steps for each seed, in a simulation or in real time. {@code -Dgranary.seed} is the first seed, and
 * {@code -Dgranary.seeds} their number. In real time, a seed decides the steps and the features, but not how the threads run, so a failure
 * may need several plays to appear again.
 *
 * <p>A failed play leaves the files and logs of its nodes in {@code target/plays}. Its message has the command that plays the seed again.
 */
public final class Plays {

    private static final int STEPS = 25;
    private static final int STEPS_OF_MANY_PRIMARIES = 8;
    private static final int SEEDS_OF_SOAK = 20;
    /** Coprime with the numbers by which a seed chooses its test and its course. */
    private static final int SEEDS_PER_PREEMPTION_CYCLE = 7;
    private static final List<Course> OF_PRODUCTION = List.of(Course.WITH_REDIS_DEFAULTS, Course.WITH_FILES, Course.WITHOUT_QUORUM,
            Course.WITH_CHANGING_NODES, Course.PLANNED_WITH_REDIS_DEFAULTS, Course.WITH_FILES, Course.WITHOUT_QUORUM, Course.WITH_FILES,
            Course.WITHOUT_FILES);

    private Plays() {}

    /** Plays the seed of the running simulation with one node. */
    static void simulateNode(Path folder) {
        preemptInSomePlays();
        List<Step> steps = Step.sequence(new SplittableRandom(Simulation.seed()), Step.Kind.OF_ONE_NODE, STEPS);
        requireNone(Story.play(folder, Simulation.seed(), Simulation.steps(steps)));
    }

    /** Plays the seed of the running simulation with a cluster. */
    public static void simulateCluster(Path folder, Course course, Function<RandomGenerator, List<Feature>> features) throws IOException {
        preemptInSomePlays();
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        List<Step> steps = Step.simulatedSequence(random, course.simulatedSteps(), STEPS);
        List<Feature> chosen = features.apply(random);
        Conditions conditions = Conditions.random(course, steps, chosen, random);
        Simulation.note(conditions.toString());
        Simulation.lower(Stream.of(Threshold.values()).filter(_ -> random.nextBoolean()).toList());
        List<Step> all = conditions.voting() == Voting.OWNERS ? steps : Step.withChangesOfVoters(steps, random);
        requireNone(ClusterStory.play(folder, conditions, chosen, Simulation.steps(all)));
    }

    /** Plays the seed of the running simulation with a cluster under the load of production. Seeds in a row take turns with the courses. */
    static void simulateProduction(Path folder) throws IOException {
        Course course = OF_PRODUCTION.get(Math.floorMod(Simulation.seed(), OF_PRODUCTION.size()));
        simulateCluster(folder, course, random -> Features.production(course.safety(), course.hasQuorum(), random));
    }

    /** Plays the seed of the running simulation with a large cluster. That takes long, so there are few steps. */
    static void simulateManyPrimaries(Path folder) throws IOException {
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        List<Step> steps = Step.simulatedSequence(random, Course.WITH_FILES.simulatedSteps(), STEPS_OF_MANY_PRIMARIES);
        requireNone(ClusterStory.play(folder, Conditions.ofManyPrimaries(steps), Features.histories(), Simulation.steps(steps)));
    }

    /** The other plays keep the timing of an idle machine, in which a node takes its steps without a gap. */
    public static void preemptInSomePlays() {
        if (Math.floorMod(Simulation.seed(), SEEDS_PER_PREEMPTION_CYCLE) > SEEDS_PER_PREEMPTION_CYCLE / 2) {
            Simulation.preemptThreads();
        }
    }

    private static void requireNone(List<String> problems) {
        if (!problems.isEmpty()) {
            throw new AssertionError(String.join("\n", problems));
        }
    }

    /** Plays some seeds in real time, with a new cluster and new features for each. The soak tier plays more. */
    public static void ofClusters(int seeds, Course course, LongFunction<List<Feature>> features) {
        String test = callingTest();
        for (long seed : Seeds.of(seeds, SEEDS_OF_SOAK)) {
            System.out.println(test + ": seed " + seed);
            try {
                play(test, seed, course, features.apply(seed));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }

    private static void play(String test, long seed, Course course, List<Feature> features) throws IOException {
        List<Step> steps = Step.sequence(new SplittableRandom(seed), course.steps(), STEPS);
        Path plays = Files.createDirectories(Path.of("target", "plays").toAbsolutePath());
        Path folder = Files.createTempDirectory(plays, "seed-" + seed + "-");
        List<String> problems = ClusterStory.play(folder, Conditions.usual(course, steps), features, steps);
        if (!problems.isEmpty()) {
            String named = System.getProperty("granary.features");
            String option = named == null ? "" : " -Dgranary.features=" + named;
            String report = """
                    %s
                    steps: %s
                    files and logs: %s
                    to play it again: TEST_OPTS='-Dgranary.seed=%d -Dgranary.seeds=1%s' tools/test '%s'
                    """.formatted(String.join("\n", problems), steps, folder, seed, option, test);
            Files.writeString(folder.resolve("report"), report);
            throw new AssertionError(report);
        }
        Folders.delete(folder);
    }

    /** The class and the method of the running test. */
    private static String callingTest() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(frames -> frames
                .filter(frame -> frame.getClassName().endsWith("Test")).findFirst()
                .map(frame -> frame.getDeclaringClass().getSimpleName() + "#" + frame.getMethodName()).orElseThrow());
    }
}
