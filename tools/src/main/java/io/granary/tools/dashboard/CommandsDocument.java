package io.granary.tools.dashboard;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The slow commands and the blocked clients of all nodes, as the page reads them.
 *
 * @param slow the latest and the slowest, so that the page can show either
 */
record CommandsDocument(List<SlowCommands.Entry> slow, List<Blocked> blocked) {

    record Blocked(String node, String address, String name, String command, long seconds) {}

    private static final int SLOW_SHOWN = 100;
    private static final int BLOCKED_SHOWN = 200;

    static CommandsDocument of(Picture picture) {
        List<SlowCommands.Entry> slow = new ArrayList<>();
        List<Blocked> blocked = new ArrayList<>();
        for (NodePicture node : picture.nodes()) {
            String name = node.address().toString();
            node.sample().slowCalls().forEach(call -> slow.add(SlowCommands.Entry.of(node.address(), call)));
            if (node.problem() == null) {
                node.sample().blocked().forEach(client ->
                        blocked.add(new Blocked(name, client.address(), client.name(), client.command(), client.seconds())));
            }
        }
        blocked.sort(Comparator.comparingLong(Blocked::seconds).reversed());
        return new CommandsDocument(SlowCall.latestAndSlowest(slow, SLOW_SHOWN, SlowCommands.Entry::atSeconds, SlowCommands.Entry::usec),
                blocked.stream().limit(BLOCKED_SHOWN).toList());
    }
}
