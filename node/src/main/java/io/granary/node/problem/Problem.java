package io.granary.node.problem;

import io.granary.slots.SlotSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A lasting state in which this node refuses or delays something, or will do so.
 *
 * @param slots the slots whose clients suffer the effect; all slots on a primary without cluster mode
 * @param nodes the other nodes that are involved, as {@code host:port}; the code says how
 * @param cause a clause that continues the node's address: {@code refuses writes, because its memory is full (10.00M)}
 * @param facts figures for programs, by names that the code explains
 * @param wayOut null unless the node waits for an operator, and knows the command that ends this
 * @param step the advice without a way out: that of the code, unless the node knows a better one
 */
public record Problem(
        ProblemCode code, Effect effect, SlotSet slots, List<String> nodes, String cause, Map<String, String> facts,
        @Nullable WayOut wayOut, String step) {

    /** A problem that concerns no slots and no other nodes. */
    public static Problem of(ProblemCode code, Effect effect, String cause) {
        return new Problem(code, effect, SlotSet.EMPTY, List.of(), cause, Map.of(), null, code.advice());
    }

    public Problem in(SlotSet concerned) {
        return new Problem(code, effect, concerned, nodes, cause, facts, wayOut, step);
    }

    public Problem causing(Effect other) {
        return new Problem(code, other, slots, nodes, cause, facts, wayOut, step);
    }

    public Problem with(List<String> involved) {
        return new Problem(code, effect, slots, List.copyOf(involved), cause, facts, wayOut, step);
    }

    public Problem fact(String name, Object value) {
        Map<String, String> more = new TreeMap<>(facts);
        more.put(name, value.toString());
        return new Problem(code, effect, slots, nodes, cause, Collections.unmodifiableMap(more), wayOut, step);
    }

    public Problem endedBy(@Nullable WayOut way) {
        return new Problem(code, effect, slots, nodes, cause, facts, way, step);
    }

    public Problem advising(String better) {
        return new Problem(code, effect, slots, nodes, cause, facts, wayOut, better);
    }

    /** The {@link #facts}, and those of the way out. */
    public Map<String, String> allFacts() {
        Map<String, String> all = new TreeMap<>(facts);
        if (wayOut != null) {
            all.putAll(wayOut.facts());
        }
        return all;
    }

    /** What an operator should do, as a sentence without its full stop. */
    public String advice() {
        return wayOut == null ? step : wayOut.advice();
    }
}
