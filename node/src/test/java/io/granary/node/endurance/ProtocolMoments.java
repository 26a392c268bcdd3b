package io.granary.node.endurance;

import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The moments of a swept protocol, from now on. A moment is a line that a party of the protocol logs, a file that it saves, or the end of a
 * step. Its name has the party and the first words, such as {@code P2.Claiming-slots}. So it keeps its name when the code changes a little.
 */
public final class ProtocolMoments {

    /** A node that does several things within this time has only one moment, the first. */
    private static final long SAME_MOMENT_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final Pattern PREFIX = Pattern.compile("^\\d+:. .*?\\.\\d{3} . ");
    private static final Pattern WORD = Pattern.compile("\\b([A-Za-z]+|[A-Z]\\d)\\b");
    private static final int WORDS_OF_NAME = 4;
    private static final String END = "the protocol has ended";

    private final Map<Host, String> parties;
    private final Map<String, Integer> occurrences = new HashMap<>();
    private final Map<String, Long> lastMomentNanos = new HashMap<>();
    private int nextLine = Simulation.lines().size();

    /** @param parties the hosts whose lines count, with their names */
    public ProtocolMoments(Map<Host, String> parties) {
        this.parties = parties;
    }

    public static void noteEnd() {
        Simulation.note(END);
    }

    /**
     * Waits for the moment of the chosen case, and returns its outage. The recording waits for the end of the protocol instead, and offers
     * a case for each moment with each outage.
     */
    public <T> Optional<T> awaitCase(List<T> outages) {
        String chosen = Simulation.chosenCase().orElse(null);
        List<String> cases = new ArrayList<>();
        for (String moment = awaitMoment(); moment != null; moment = awaitMoment()) {
            for (T outage : outages) {
                cases.add(moment + "/" + outage);
                if (cases.getLast().equals(chosen)) {
                    return Optional.of(outage);
                }
            }
        }
        if (chosen != null) {
            throw new AssertionError("The play has not reached its case, so it differs from the recording");
        }
        Simulation.offerCases(cases);
        return Optional.empty();
    }

    /** Returns the name of the next moment as soon as it happens; null after the last one. */
    private String awaitMoment() {
        while (Simulation.awaitLine(nextLine, Integer.MAX_VALUE)) {
            Line line = Simulation.lines().get(nextLine++);
            String party = parties.get(line.host());
            if (line.text().equals(END)) {
                break;
            }
            if (party != null && line.nanos() - lastMomentNanos.getOrDefault(party, 0L) > SAME_MOMENT_NANOS) {
                lastMomentNanos.put(party, line.nanos());
                String name = party + "." + WORD.matcher(PREFIX.matcher(line.text()).replaceFirst("")).results().limit(WORDS_OF_NAME)
                        .map(MatchResult::group).collect(Collectors.joining("-"));
                int occurrence = occurrences.merge(name, 1, Integer::sum);
                return occurrence == 1 ? name : name + "." + occurrence;
            }
        }
        return null;
    }
}
