package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.slots.Slot;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The last step that each owner has received. A node keeps its changes in order, so an owner that has this step has all earlier steps, in
 * all its slots.
 */
public final class LastSteps {

    private LastSteps() {}

    /**
     * For each owner, the slot with the highest position, and the last slot of its latest copy. The keys of a slot that has moved at the
     * upstream come late, but have low positions.
     *
     * @param previous the position of the last step of each slot
     */
    static Map<Integer, Long> of(long[] copyNumbers, long[] previous, ClusterView view) {
        Map<NodeId, Integer> highest = new HashMap<>();
        Map<NodeId, Integer> ofLatestCopy = new HashMap<>();
        BinaryOperator<Integer> higher = (one, other) -> previous[one] >= previous[other] ? one : other;
        BinaryOperator<Integer> later =
                (one, other) -> copyNumbers[one] == copyNumbers[other] ? higher.apply(one, other) : copyNumbers[one] > copyNumbers[other]
                        ? one : other;
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            NodeView owner = previous[slot] == 0 ? null : view.owner(slot);
            if (owner != null) {
                highest.merge(owner.id(), slot, higher);
                ofLatestCopy.merge(owner.id(), slot, later);
            }
        }
        Map<Integer, Long> steps = new TreeMap<>();
        Stream.concat(highest.values().stream(), ofLatestCopy.values().stream()).forEach(slot -> steps.put(slot, previous[slot]));
        return steps;
    }

    /** {@code slot:position} for each of these steps. */
    public static String text(long[] copyNumbers, long[] previous, ClusterView view) {
        return of(copyNumbers, previous, view).entrySet().stream().map(step -> step.getKey() + ":" + step.getValue())
                .collect(Collectors.joining(" "));
    }

    /** Reads what {@link #text} has written: the positions of these slots, and 0 for all others. */
    static long[] parse(String text) {
        long[] previous = new long[Slot.COUNT];
        Arrays.stream(text.split(" ")).filter(step -> !step.isEmpty()).map(step -> step.split(":"))
                .forEach(step -> previous[Integer.parseInt(step[0])] = Long.parseLong(step[1]));
        return previous;
    }
}
