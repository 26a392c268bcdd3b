package io.granary.node.endurance;

import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the rules of replication IDs in the log of a simulated play: each promotion begins a new history, and no replica continues in it
 * with data from after the fork. A full sync may soon hide the damage of a broken rule.
 */
final class LoggedHistories {

    private static final Pattern FORK =
            Pattern.compile("Setting secondary replication ID to (\\w+), valid up to offset: (\\d+)\\. New replication ID is (\\w+)");
    private static final Pattern REQUEST = Pattern.compile("Trying a partial resynchronization \\(request (\\w+):(\\d+)\\)");
    private static final Pattern CONTINUED = Pattern.compile("Master replication ID changed to (\\w+)");

    /** Where each history has left its predecessor. */
    private final Map<String, Place> forks = new HashMap<>();
    private final Map<Host, Place> requests = new HashMap<>();

    private record Place(String id, long offset) {

        static Place of(Matcher found) {
            return new Place(found.group(1), Long.parseLong(found.group(2)));
        }
    }

    /** Returns the first broken rule, or null. */
    String findFault() {
        for (Line line : Simulation.lines()) {
            String fault = read(line);
            if (fault != null) {
                return fault + ": " + line;
            }
        }
        return null;
    }

    private String read(Line line) {
        Matcher fork = FORK.matcher(line.text());
        Matcher request = REQUEST.matcher(line.text());
        Matcher continued = CONTINUED.matcher(line.text());
        if (fork.find()) {
            boolean isNew = forks.put(fork.group(3), Place.of(fork)) == null && !fork.group(3).equals(fork.group(1));
            return isNew ? null : "a new primary uses an old replication ID";
        } else if (request.find()) {
            requests.put(line.host(), Place.of(request));
        } else if (continued.find()) {
            Place own = requests.get(line.host());
            Place left = forks.get(continued.group(1));
            boolean diverged = own != null && left != null && left.id().equals(own.id()) && left.offset() < own.offset();
            return diverged ? "a replica at " + own + " continues a history that has forked at " + left : null;
        }
        return null;
    }
}
