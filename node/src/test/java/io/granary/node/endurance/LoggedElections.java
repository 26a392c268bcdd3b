package io.granary.node.endurance;

import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the rules of elections in the log of a simulated play. A broken rule does harm to clients only in few plays. */
final class LoggedElections {

    private static final Pattern VOTE = Pattern.compile("Failover auth granted to (\\p{XDigit}+).* for epoch (\\d+)");
    private static final Pattern WIN = Pattern.compile("configEpoch set to (\\d+) after successful failover");

    /** The votes that a winner needs; 0 if the number of voters changes. {@link GossipWatch} counts named voters. */
    private final int majority;
    private final Map<Long, Host> winners = new HashMap<>();
    private final Map<Long, Set<Host>> voters = new HashMap<>();

    LoggedElections(Conditions conditions) {
        boolean changes = conditions.voting() != Voting.OWNERS || conditions.course().steps().contains(Step.Kind.LEAVE);
        majority = changes ? 0 : conditions.shards() / 2 + 1;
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
        Matcher vote = VOTE.matcher(line.text());
        Matcher win = WIN.matcher(line.text());
        if (vote.find()) {
            voters.computeIfAbsent(Long.parseLong(vote.group(2)), _ -> new HashSet<>()).add(line.host());
        } else if (win.find()) {
            long epoch = Long.parseLong(win.group(1));
            if (winners.put(epoch, line.host()) != null) {
                return "an epoch has a second winner";
            }
            return voters.getOrDefault(epoch, Set.of()).size() < majority ? "a replica wins without a majority" : null;
        }
        return null;
    }
}
