package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The slow logs of all nodes, without the dashboard's own commands.
 *
 * @param entries the slowest first
 * @param problems the reasons why the logs of some nodes are missing
 */
public record SlowCommands(List<Entry> entries, List<String> problems) {

    /** Of one node. An entry takes up to 5 KB of the heap. */
    private static final int ENTRIES_MAX = 5000;

    /** A {@link SlowCall} with its node. */
    public record Entry(String node, long id, long atSeconds, long usec, String command, String client) {

        static Entry of(Address node, SlowCall call) {
            return new Entry(node.toString(), call.id(), call.atSeconds(), call.usec(), call.command(), call.client());
        }
    }

    /** Reads the log of each node once. */
    public static SlowCommands read(Survey survey, Access access) {
        List<Entry> entries = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        survey.unreachable().forEach(node -> problems.add(node.address() + ": " + node.problem()));
        for (NodeReport node : survey.answering()) {
            try (Connection connection = Connection.open(node.address(), access)) {
                Frame log = connection.call("SLOWLOG", "GET", ENTRIES_MAX + 1);
                SlowCall.parse(log).forEach(call -> entries.add(Entry.of(node.address(), call)));
                if (log.items().size() > ENTRIES_MAX) {
                    problems.add(node.address() + ": only the latest " + ENTRIES_MAX + " entries were read");
                }
            } catch (IOException failure) {
                problems.add(node.address() + ": " + Reason.of(failure));
            }
        }
        entries.sort(Comparator.comparingLong(Entry::usec).reversed());
        return new SlowCommands(List.copyOf(entries), List.copyOf(problems));
    }
}
