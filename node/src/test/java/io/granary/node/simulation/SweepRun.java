package io.granary.node.simulation;

import io.granary.node.system.Build;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Plays the recording of a {@link Swept} test, and then its cases.
 *
 * <ul>
 *   <li>{@code -Dgranary.sample} is any text that chooses the sample, or {@code all}. The default is {@link Swept#sample}.
 *   <li>{@code -Dgranary.part=2/8} plays the second of eight parts of all cases.
 *   <li>{@code -Dgranary.case} plays all cases whose names match. A star stands for any text.
 * </ul>
 */
final class SweepRun extends SimulatedRun {

    private static final String ALL = "all";
    private static final String CASE = System.getProperty("granary.case");
    private static final String PART = System.getProperty("granary.part");
    /** Empty if the test or the commit chooses. */
    private static final String SAMPLE =
            System.getProperty("granary.sample", Tier.current() == Tier.SOAK || CASE != null || PART != null ? ALL : "");

    static final boolean PLAYS_ALL = SAMPLE.equals(ALL) && CASE == null;

    @Override
    List<String> playAll(Class<?> type, Method method) {
        Swept swept = method.getAnnotation(Swept.class);
        String sample = !SAMPLE.isEmpty() ? SAMPLE : !swept.sample().isEmpty() ? swept.sample() : Build.COMMIT + "-" + Tier.current();
        List<String> problems = new ArrayList<>();
        for (long seed : Seeds.of(1, 1)) {
            Play recording = new Play(type.getName(), method.getName(), seed, null, null);
            Outcome outcome = playAndReport(recording, problems);
            if (outcome.failure() == null) {
                List<String> cases = choose(outcome.cases(), sample, swept.cases());
                System.out.printf("%s: %d of %d cases, -Dgranary.sample=%s%n", recording, cases.size(), outcome.cases().size(), sample);
                if (cases.isEmpty()) {
                    problems.add(recording + " has no such case. Its cases are:\n" + String.join("\n", outcome.cases()));
                }
                cases.forEach(name -> playAndReport(recording.ofCase(name), problems));
            }
        }
        return problems;
    }

    private static Outcome playAndReport(Play play, List<String> problems) {
        Outcome outcome = play(play);
        if (outcome.failure() != null) {
            String option = play.chosenCase() == null ? "" : " -Dgranary.case=" + play.chosenCase();
            problems.add(play + ": " + outcome.failure() + "\n" + play.directions(option));
            // a long run may be ended before its last case
            System.out.println(problems.getLast());
        }
        return outcome;
    }

    /** A smaller sample is the beginning of a larger one. The parts have the same mixture of cases, so they take equally long. */
    private static List<String> choose(List<String> all, String sample, int sampleSize) {
        List<String> cases = new ArrayList<>(all);
        if (CASE != null) {
            cases.removeIf(name -> !name.matches("\\Q" + CASE.replace("*", "\\E.*\\Q") + "\\E"));
        }
        Collections.shuffle(cases, new Random(sample.hashCode()));
        String[] part = (PART == null ? "1/1" : PART).split("/", 2);
        int index = Integer.parseInt(part[0]) - 1;
        int parts = Integer.parseInt(part[1]);
        return IntStream.range(0, cases.size()).filter(i -> i % parts == index).mapToObj(cases::get)
                .limit(SAMPLE.equals(ALL) ? cases.size() : sampleSize).toList();
    }
}
