package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/** The primaries that have keys of slots that they do not own. */
public record StrayKeys(Map<NodeReport, SlotSet> slots) {

    /** The number of queries that are sent before their replies are read. */
    private static final int BATCH = 512;
    private static final int STALL_MS = 3000;
    /** Each count takes the locks that the deletion needs. */
    private static final int POLL_MS = 100;

    /** Asks every primary for keys in all slots that it does not own. */
    public static StrayKeys in(Survey survey, Access access) throws IOException {
        Map<NodeReport, SlotSet> found = new LinkedHashMap<>();
        for (NodeReport primary : survey.primaries()) {
            SlotSet asked = SlotSet.ALL.minus(primary.slots());
            int[] counts = counts(primary, asked, access);
            SlotSet strays = asked.filter(slot -> counts[slot] > 0);
            if (!strays.isEmpty()) {
                found.put(primary, strays);
            }
        }
        return new StrayKeys(found);
    }

    /**
     * Waits while the source of a move deletes its keys of the moved slots. Until then the cluster counts them twice, and the source cannot
     * leave. Returns also if the node fails, or if the number of these keys does not fall any more.
     *
     * @param progress gets the number of keys that are left, as long as there are any
     */
    public static void awaitDeletion(Address source, SlotSet moved, Access access, LongConsumer progress) {
        try {
            long least = Long.MAX_VALUE;
            Deadline stall = Deadline.inMs(STALL_MS);
            for (long left = at(source, moved, access); left > 0; left = at(source, moved, access)) {
                if (left < least) {
                    least = left;
                    stall = Deadline.inMs(STALL_MS);
                } else if (stall.passed()) {
                    return;
                }
                progress.accept(left);
                Deadline.pause(POLL_MS);
            }
        } catch (IOException _) {
            // The node finishes the deletion after its next start.
        }
    }

    private static long at(Address address, SlotSet moved, Access access) throws IOException {
        NodeReport node = NodeReport.of(address, access);
        return node.reachable() && node.isPrimary()
                ? Arrays.stream(counts(node, moved.minus(node.slots()), access)).asLongStream().sum() : 0;
    }

    /**
     * The number of keys that a node has in each of the requested slots; 0 for all other slots. In an open or foreign slot, keys of other
     * databases than 0 may count twice, because Granary also counts them in database 0.
     */
    public static int[] counts(NodeReport node, SlotSet asked, Access access) throws IOException {
        int[] counts = new int[Slot.COUNT];
        if (node.keys() == 0 || asked.isEmpty()) {
            return counts;
        }
        try (Connection connection = Connection.open(node.address(), access)) {
            for (int database : Databases.withKeys(connection::callAll)) {
                for (int from = 0; from < Slot.COUNT; from += BATCH) {
                    count(connection, database, asked, from, counts);
                }
            }
        }
        return counts;
    }

    private static void count(Connection connection, int database, SlotSet asked, int from, int[] counts) throws IOException {
        List<Object[]> questions = new ArrayList<>();
        List<Integer> slots = new ArrayList<>();
        for (int slot = asked.next(from); slot >= 0 && slot < from + BATCH; slot = asked.next(slot + 1)) {
            questions.add(new Object[] {"CLUSTER", "COUNTKEYSINSLOT", slot});
            slots.add(slot);
        }
        List<Frame> replies = Databases.callAllIn(database, connection::callAll, questions);
        for (int i = 0; i < replies.size(); i++) {
            counts[slots.get(i)] += Integer.parseInt(ErrorReply.check(replies.get(i)).text());
        }
    }

    public List<Finding> findings() {
        return slots.entrySet().stream().map(entry -> Finding.of(Finding.Kind.STRAY_KEYS, entry.getKey(),
                entry.getKey().address() + " has keys of " + Checkup.slots(entry.getValue()) + " that are not its own",
                entry.getValue())).toList();
    }
}
