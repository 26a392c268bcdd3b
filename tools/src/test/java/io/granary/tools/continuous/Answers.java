package io.granary.tools.continuous;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.continuous.Journal.Succession;
import java.util.List;

/** Answers of nodes that do not exist. */
final class Answers {

    private Answers() {}

    /**
     * The answer of a node. A primary serves its clients.
     *
     * @param nodes the nodes that it knows, itself first, separated by semicolons. Each has its ID, the ID of its primary or {@code -},
     *     its config epoch, and its slots as CLUSTER NODES has them
     */
    static NodeAnswer of(String nodes, String log, long offset, Succession... successions) {
        List<NodeEntry> known = NodeEntry.parseAll(
                nodes.replaceAll("(?:^|; )(\\w+) (\\S+) (\\d+)", "\n$1 127.0.0.1:7001@17001 noflags $2 0 0 $3 connected"));
        NodeEntry self = known.getFirst();
        boolean primary = self.primaryId().equals("-");
        return new NodeAnswer(
                Address.local(7001), primary, primary, self, SlotSet.of(self.slots()), known, log, offset, List.of(successions));
    }
}
