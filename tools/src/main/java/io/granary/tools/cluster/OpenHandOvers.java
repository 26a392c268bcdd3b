package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import java.io.IOException;

/** Asks a node about its hand-overs of slots. A primary takes no other slots and no new config epoch while one is open. */
public final class OpenHandOvers {

    private OpenHandOvers() {}

    /** The slots of the open hand-overs of all primaries. */
    public static SlotSet in(Survey survey, Access access) throws IOException {
        SlotSet undecided = SlotSet.EMPTY;
        for (NodeReport primary : survey.primaries()) {
            undecided = undecided.plus(slotsAt(primary, access));
        }
        return undecided;
    }

    /** A replica names the slots of the hand-overs that it would inherit. Redis and Valkey name none. */
    static SlotSet slotsAt(NodeReport node, Access access) throws IOException {
        if (!node.isGranary()) {
            return SlotSet.EMPTY;
        }
        try (Connection connection = Connection.open(node.address(), access)) {
            String ranges = InfoText.parse(connection.text("INFO", "migrations")).text("slots_undecided");
            return ranges.isEmpty() ? SlotSet.EMPTY : SlotSet.parse(ranges);
        }
    }
}
