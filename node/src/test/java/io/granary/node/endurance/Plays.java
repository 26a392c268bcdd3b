package io.granary.node.endurance;

import io.granary.node.endurance.feature.Feature;
import io.granary.slots.tier.Tier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Plays one random sequence of steps for each seed. {@code -Dgranary.seed} is the first seed, and {@code -Dgranary.seeds} their number. A
 * seed decides the steps and the features, but not how the threads run, so a failure may need several plays to appear again.
 *
 * <p>A failed play leaves the files and logs of its nodes in {@code target/plays}. Its message has the command that plays the seed again.
 */
public final class Plays {

    private static final int STEPS = 25;
    private static final int SEEDS_OF_SOAK = 20;

    private Plays() {}

    /** Plays a sequence and returns what was wrong. If something was, the folder has the files and logs of the nodes. */
    interface Play {
        List<String> of(Path folder, long seed, List<Step> steps) throws IOException;
    }

    /** As {@link #play}, with a new cluster and new features for each seed. */
    public static void ofClusters(int seeds, Course course, LongFunction<List<Feature>> features) {
        play(seeds, course.steps(), (folder, seed, steps) -> ClusterStory.play(folder, course, features.apply(seed), steps));
    }

    /** Plays the given number of seeds; {@link Tier#SOAK} plays more. */
    static void play(int seeds, Set<Step.Kind> kinds, Play play) {
        long first = Long.getLong("granary.seed", 1);
        int count = Integer.getInteger("granary.seeds", Tier.current() == Tier.SOAK ? SEEDS_OF_SOAK : seeds);
        String test = callingTest();
        for (long seed = first; seed < first + count; seed++) {
            System.out.println(test + ": seed " + seed);
            try {
                play(test, seed, Step.sequence(new SplittableRandom(seed), kinds, STEPS), play);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }

    private static void play(String test, long seed, List<Step> steps, Play play) throws IOException {
        Path plays = Files.createDirectories(Path.of("target", "plays").toAbsolutePath());
        Path folder = Files.createTempDirectory(plays, "seed-" + seed + "-");
        List<String> problems = play.of(folder, seed, steps);
        if (!problems.isEmpty()) {
            String named = System.getProperty("granary.features");
            String features = named == null ? "" : " -Dgranary.features=" + named;
            String report = """
                    %s
                    steps: %s
                    files and logs: %s
                    to play it again: TEST_OPTS='-Dgranary.seed=%d -Dgranary.seeds=1%s' tools/test '%s'
                    """.formatted(String.join("\n", problems), steps, folder, seed, features, test);
            Files.writeString(folder.resolve("report"), report);
            throw new AssertionError(report);
        }
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** The class and the method of the running test. */
    private static String callingTest() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(frames -> frames
                .filter(frame -> frame.getClassName().endsWith("Test")).findFirst()
                .map(frame -> frame.getDeclaringClass().getSimpleName() + "#" + frame.getMethodName()).orElseThrow());
    }
}
