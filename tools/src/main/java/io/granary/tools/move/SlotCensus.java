package io.granary.tools.move;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Asks primaries for a number for each of their slots, such as the number of keys. */
public final class SlotCensus {

    private static final int QUESTIONS_AT_ONCE = 512;

    private final Access access;
    private final Consumer<String> notices;

    /** @param notices is called with a text if some numbers are estimates of the tool */
    public SlotCensus(Access access, Consumer<String> notices) {
        this.access = access;
        this.notices = notices;
    }

    /** Asks every primary for the costs of its slots. The cost of slots without an owner is 0. */
    public SlotCosts take(List<NodeReport> primaries, Measure measure) throws IOException {
        if (measure == Measure.SLOTS) {
            return SlotCosts.equal();
        }
        long[] costs = new long[Slot.COUNT];
        for (NodeReport primary : primaries) {
            SlotSet slots = primary.slots();
            if (!slots.isEmpty()) {
                try (Connection connection = Connection.open(primary.address(), access)) {
                    ask(connection, primary, slots, measure, costs);
                }
            }
        }
        return SlotCosts.of(costs);
    }

    /** Takes the census twice and returns the differences. It is for counters, which only grow. */
    public SlotCosts takeOver(List<NodeReport> primaries, Measure counter, long ms) throws IOException {
        SlotCosts before = take(primaries, counter);
        Deadline.pause(ms, "interrupted while " + counter + " was measured");
        SlotCosts after = take(primaries, counter);
        long[] difference = new long[Slot.COUNT];
        for (int slot = 0; slot < difference.length; slot++) {
            difference[slot] = Math.max(0, after.of(slot) - before.of(slot));
        }
        return SlotCosts.of(difference);
    }

    private void ask(Connection connection, NodeReport primary, SlotSet slots, Measure measure, long[] costs)
            throws IOException {
        try {
            List<Frame> rows = connection.call("CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, Slot.COUNT - 1).items();
            for (Frame row : rows) {
                int slot = Integer.parseInt(row.items().getFirst().text());
                if (slots.contains(slot)) {
                    costs[slot] = statistic(row.items().get(1), measure);
                }
            }
        } catch (ErrorReply | MissingStatistic untold) {
            String node = "node " + primary.address() + " (" + primary.version() + ") does not tell the " + measure
                    + " of its slots";
            if (measure == Measure.LOAD) {
                throw new IOException(node + ": " + untold.getMessage() + "; --by slots, keys or memory works without", untold);
            }
            count(connection, slots, costs);
            if (measure == Measure.MEMORY) {
                KeySizes sizes = new KeySizes(connection, primary.info().number("used_memory_dataset"));
                sizes.replace(slots, costs);
                if (sizes.areEstimated()) {
                    notices.accept(node + ": estimated from its keys, each taken for one of mean size");
                }
            }
        }
    }

    private static final class MissingStatistic extends IOException {
        private static final long serialVersionUID = 1;

        MissingStatistic(String field) {
            super("no " + field + " in CLUSTER SLOT-STATS; is cluster-slot-stats-enabled set?");
        }
    }

    private static long statistic(Frame fields, Measure measure) throws MissingStatistic {
        Frame value = Replies.map(fields).get(measure.field);
        if (value == null) {
            throw new MissingStatistic(measure.field);
        }
        return Math.max(0, Long.parseLong(value.text()));
    }

    /** Counts keys with one query for each slot. Every server version supports this. */
    private static void count(Connection connection, SlotSet slots, long[] costs) throws IOException {
        for (List<Integer> some : Lists.partition(Ints.asList(slots.toArray()), QUESTIONS_AT_ONCE)) {
            List<Frame> replies = connection.callAll(some.stream()
                    .map(slot -> new Object[] {"CLUSTER", "COUNTKEYSINSLOT", slot}).toList());
            for (int i = 0; i < some.size(); i++) {
                costs[some.get(i)] = Long.parseLong(replies.get(i).text());
            }
        }
    }
}
