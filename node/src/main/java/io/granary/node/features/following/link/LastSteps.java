package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.slots.Slot;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The last step that each owner has got. A node keeps its changes in their order. So an owner that has this step has all steps before it, in
 * all its slots.
 */
final class LastSteps {

    private LastSteps() {}

    /**
     * For each owner, the slot with the highest position.
     *
     * @param previous the position of the last step of each slot
     */
    static Map<Integer, Long> of(long[] previous, ClusterView view) {
        Map<String, Integer> latest = new HashMap<>();
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            NodeView owner = previous[slot] == 0 ? null : view.owner(slot);
            if (owner != null) {
                latest.merge(owner.id().hex(), slot, (one, other) -> previous[one] >= previous[other] ? one : other);
            }
        }
        return latest.values().stream().collect(Collectors.toMap(slot -> slot, slot -> previous[slot]));
    }

    /** {@code slot:position} for each owner. */
    static String text(long[] previous, ClusterView view) {
        return of(previous, view).entrySet().stream().map(step -> step.getKey() + ":" + step.getValue()).collect(Collectors.joining(" "));
    }

    /** Reads what {@link #text} has written: the positions of these slots, and 0 for all others. */
    static long[] parse(String text) {
        long[] previous = new long[Slot.COUNT];
        Arrays.stream(text.split(" ")).filter(step -> !step.isEmpty()).map(step -> step.split(":"))
                .forEach(step -> previous[Integer.parseInt(step[0])] = Long.parseLong(step[1]));
        return previous;
    }
}
