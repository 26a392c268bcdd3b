package io.granary.node.simulation;

import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Plays the recording of a {@link Swept} test, and then its cases.
 *
 * <ul>
 *   <li>{@code -Dgranary.sample} is any text that chooses the sample, or {@code all}. The seed also shuffles the cases.
 *   <li>{@code -Dgranary.seconds} ends a run of all cases after this time for each seed, but not before the size of a sample.
 *   <li>{@code -Dgranary.case} plays all cases whose names match. A star stands for any text.
 * </ul>
 */
final class SweepRun extends SimulatedRun {

    private static final String ALL = "all";
    private static final String CASE = System.getProperty("granary.case");
    private static final String SAMPLE =
            System.getProperty("granary.sample", Tier.current() == Tier.SOAK || CASE != null ? ALL : Tier.current().name());
    /** Beyond the tier verify, a sample is so many times larger. The seeds of a test share it. */
    private static final int SYSTEM_FACTOR = 6;

    @Override
    List<String> playAll(Class<?> type, Method method) {
        Swept swept = method.getAnnotation(Swept.class);
        boolean brief = Tier.current() == Tier.VERIFY;
        int sampleSize = brief ? swept.cases() : SYSTEM_FACTOR * swept.cases() / swept.seeds();
        List<String> problems = new ArrayList<>();
        for (long seed : Seeds.of(brief ? 1 : swept.seeds(), swept.seeds())) {
            Play recording = new Play(type.getName(), method.getName(), seed, null, null);
            Outcome outcome = playAndReport(recording, problems);
            if (outcome.failure() == null) {
                playCases(recording, outcome.cases(), sampleSize, problems);
            }
        }
        return problems;
    }

    private static void playCases(Play recording, List<String> all, int sampleSize, List<String> problems) {
        List<String> cases = new ArrayList<>(all);
        if (CASE != null) {
            cases.removeIf(name -> !name.matches("\\Q" + CASE.replace("*", "\\E.*\\Q") + "\\E"));
        }
        if (cases.isEmpty()) {
            problems.add(recording + " has no such case. Its cases are:\n" + String.join("\n", all));
        }
        Collections.shuffle(cases, new Random(SAMPLE.hashCode() + recording.seed()));
        long begunNanos = System.nanoTime();
        int played = 0;
        while (played < cases.size() && (played < sampleSize || (SAMPLE.equals(ALL) && hasTime(begunNanos)))) {
            playAndReport(recording.ofCase(cases.get(played++)), problems);
        }
        // .ci/run adds these numbers up. printf would write the line in pieces, between which other forks may print.
        System.out.println(recording + ": " + played + " of " + all.size() + " cases, -Dgranary.sample=" + SAMPLE);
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
}
