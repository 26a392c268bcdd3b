package io.granary.tools.plan;

import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The moves that change the distribution of the slots. There is at most one move for each source and target, and no slot is in
 * two moves.
 */
public record Plan(List<Move> moves) {

    public static final Plan NOTHING = new Plan(List.of());

    public Plan {
        SlotSet seen = SlotSet.EMPTY;
        for (Move move : moves) {
            if (seen.intersects(move.slots())) {
                throw new IllegalArgumentException("a plan moves a slot twice");
            }
            seen = seen.plus(move.slots());
        }
        moves = List.copyOf(moves);
    }

    public boolean isEmpty() {
        return moves.isEmpty();
    }

    /** The IDs of the nodes that get slots. */
    public List<String> targets() {
        return moves.stream().map(Move::target).distinct().toList();
    }

    public int slotCount() {
        return moves.stream().mapToInt(move -> move.slots().size()).sum();
    }

    /** The slots of each node after the plan is carried out. */
    public Map<String, SlotSet> after(List<Holder> holders) {
        Map<String, SlotSet> after = new LinkedHashMap<>();
        holders.forEach(holder -> after.put(holder.id(), holder.slots()));
        for (Move move : moves) {
            after.put(move.source(), after.get(move.source()).minus(move.slots()));
            after.put(move.target(), after.get(move.target()).plus(move.slots()));
        }
        return after;
    }

    /** A plan that is being made. Slots with the same source and target become one move. */
    static final class Draft {

        private record Way(String source, String target) {}

        private final Map<Way, SlotSet> slots = new LinkedHashMap<>();

        void move(String source, String target, SlotSet some) {
            slots.merge(new Way(source, target), some, SlotSet::plus);
        }

        Plan plan() {
            List<Move> moves = new ArrayList<>();
            slots.forEach((way, some) -> {
                if (!some.isEmpty()) {
                    moves.add(new Move(way.source(), way.target(), some));
                }
            });
            return new Plan(moves);
        }
    }
}
