package io.granary.tools.plan;

import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Makes plans that give one primary the slots that an operator has requested. */
public final class Reshard {

    private Reshard() {}

    /**
     * Moves {@code count} slots to {@code target}, or all slots of the sources if they have fewer. Each source gives slots in
     * proportion to the number that it owns. The largest source gives the remainder from rounding.
     */
    public static Plan slots(List<Holder> sources, Holder target, int count) {
        int total = sources.stream().mapToInt(source -> source.slots().size()).sum();
        int wanted = Math.min(count, total);
        List<Holder> bySize = new ArrayList<>(sources);
        bySize.sort(Comparator.comparingInt(source -> -source.slots().size()));
        Map<Holder, Integer> shares = new LinkedHashMap<>();
        bySize.forEach(source -> shares.put(source, (int) ((long) wanted * source.slots().size() / Math.max(1, total))));
        int left = wanted - shares.values().stream().mapToInt(Integer::intValue).sum();
        for (Holder source : bySize) {
            int more = Math.min(left, source.slots().size() - shares.get(source));
            shares.merge(source, more, Integer::sum);
            left -= more;
        }
        Plan.Draft draft = new Plan.Draft();
        SlotSet held = target.slots();
        for (Map.Entry<Holder, Integer> share : shares.entrySet()) {
            Holder source = share.getKey();
            SlotSet some = Pick.slots(source.slots(), share.getValue(), held);
            held = held.plus(some);
            draft.move(source.id(), target.id(), some);
        }
        return draft.plan();
    }

    /** Moves exactly these slots to {@code target}, each from the source that owns it. Slots that the target already owns stay there. */
    public static Plan ranges(List<Holder> sources, Holder target, SlotSet slots) {
        SlotSet wanted = slots.minus(target.slots());
        Plan.Draft draft = new Plan.Draft();
        for (Holder source : sources) {
            SlotSet some = source.slots().and(wanted);
            wanted = wanted.minus(some);
            draft.move(source.id(), target.id(), some);
        }
        if (!wanted.isEmpty()) {
            throw new IllegalArgumentException("no source owns slot " + wanted.next(0));
        }
        return draft.plan();
    }
}
