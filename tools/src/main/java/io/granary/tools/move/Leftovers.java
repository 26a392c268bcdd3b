package io.granary.tools.move;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.StrayKeys;
import io.granary.tools.cluster.Survey;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Slots that an earlier run left MIGRATING or IMPORTING ("open"), because the run was interrupted or a node failed.
 *
 * <p>The owner of such a slot is the node that serves it. The target of the move may already have some of the keys. If it has, or
 * if the slot is still open on both nodes, the remaining keys are moved, too. Otherwise no move is under way, and the slot is
 * closed where it is open.
 */
public final class Leftovers {

    private record Ends(NodeReport source, NodeReport target) {}

    private final Survey survey;
    private final Access access;
    /** How many keys of each open slot every primary has. */
    private final Map<NodeReport, int[]> keys = new LinkedHashMap<>();
    private final Map<Ends, SlotSet> unfinished = new LinkedHashMap<>();
    private final Map<NodeReport, SlotSet> pointless = new LinkedHashMap<>();

    private Leftovers(Survey survey, Access access) {
        this.survey = survey;
        this.access = access;
    }

    /** Finds the open slots without changing anything. */
    public static Leftovers in(Survey survey, Access access) throws IOException {
        Leftovers found = new Leftovers(survey, access);
        SlotSet slots = survey.openSlots();
        for (NodeReport primary : survey.primaries()) {
            found.keys.put(primary, StrayKeys.counts(primary, slots, access));
        }
        for (NodeReport primary : survey.primaries()) {
            for (OpenSlot open : primary.self().open()) {
                found.judge(primary, open.slot());
            }
        }
        return found;
    }

    public boolean isEmpty() {
        return unfinished.isEmpty() && pointless.isEmpty();
    }

    /** The steps of {@link #settle}, one line of text each. */
    public List<String> tasks() {
        List<String> tasks = new ArrayList<>();
        pointless.forEach((node, slots) -> tasks.add("close " + Checkup.slots(slots) + " at " + node.address()
                + ", left open with nothing on the way"));
        unfinished.forEach((ends, slots) -> tasks.add("finish the interrupted move of " + Checkup.slots(slots) + " from "
                + ends.source().address() + " to " + ends.target().address()));
        return tasks;
    }

    /** The slots that a primary will own after all open slots are settled. */
    public SlotSet slotsThen(NodeReport primary) {
        SlotSet slots = primary.slots();
        for (Map.Entry<Ends, SlotSet> each : unfinished.entrySet()) {
            if (each.getKey().source().id().equals(primary.id())) {
                slots = slots.minus(each.getValue());
            } else if (each.getKey().target().id().equals(primary.id())) {
                slots = slots.plus(each.getValue());
            }
        }
        return slots;
    }

    /** Completes the moves, or closes the slots. Afterwards, the survey is out of date. */
    public void settle(MoveStyle style) throws IOException {
        close();
        for (Map.Entry<Ends, SlotSet> each : unfinished.entrySet()) {
            new KeyByKey(access, style, survey, SlotCosts.equal(), new Progress(0, 0), new StopSign())
                    .move(each.getKey().source(), each.getKey().target(), each.getValue());
        }
    }

    private void judge(NodeReport node, int slot) throws IOException {
        NodeReport source = survey.primaries().stream().filter(each -> each.slots().contains(slot))
                .max(Comparator.comparingLong(each -> each.self().configEpoch()))
                .orElseThrow(() -> new IOException("slot " + slot + " is open at " + node.address()
                        + " and it has no owner; granary fix can repair that"));
        NodeReport target = target(source, slot);
        if (target != null && (node == source || node == target)) {
            unfinished.merge(new Ends(source, target), SlotSet.of(slot), SlotSet::plus);
        } else {
            pointless.merge(node, SlotSet.of(slot), SlotSet::plus);
        }
    }

    /**
     * The target of an open slot: the primary that has keys of the slot beside the owner. It may differ from the node that the
     * open slot names, because a replica may have taken over from that node. If no other primary has keys, the target is the
     * node that both sides of the move confirm, or null.
     */
    private NodeReport target(NodeReport source, int slot) throws IOException {
        List<NodeReport> others = survey.primaries().stream().filter(each -> each != source).toList();
        List<NodeReport> holders = others.stream().filter(each -> keys.get(each)[slot] > 0).toList();
        if (holders.size() > 1) {
            throw new IOException("slot " + slot + " of " + source.address() + " has keys at several other primaries;"
                    + " granary fix can repair that");
        }
        return (holders.isEmpty() ? others.stream().filter(each -> bothMeanIt(source, each, slot)) : holders.stream())
                .findFirst().orElse(null);
    }

    private static boolean bothMeanIt(NodeReport source, NodeReport target, int slot) {
        return source.self().open().contains(new OpenSlot(slot, false, target.id()))
                && target.self().open().contains(new OpenSlot(slot, true, source.id()));
    }

    private void close() throws IOException {
        for (Map.Entry<NodeReport, SlotSet> each : pointless.entrySet()) {
            List<Object[]> commands = new ArrayList<>();
            each.getValue().forEach(slot -> commands.add(new Object[] {"CLUSTER", "SETSLOT", slot, "STABLE"}));
            try (Connection connection = Connection.open(each.getKey().address(), access)) {
                for (Frame reply : connection.callAll(commands)) {
                    if (reply instanceof ErrorFrame(String message)) {
                        throw new IOException("node " + each.getKey().address() + " refuses CLUSTER SETSLOT: " + message);
                    }
                }
            }
        }
    }
}
