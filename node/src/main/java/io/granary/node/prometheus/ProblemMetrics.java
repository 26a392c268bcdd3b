package io.granary.node.prometheus;

import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Problems;
import io.granary.slots.SlotSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The problems of a node. Alerts select them by their effect, so a new code needs no new rule. */
final class ProblemMetrics {

    private ProblemMetrics() {}

    /** The problems with the same labels make one series. Nodes and causes are no labels, so the number of series has a limit. */
    private record Labels(ProblemCode code, Effect effect) {}

    private record Extent(long sinceMs, SlotSet slots) {

        Extent plus(Extent other) {
            return new Extent(Math.min(sinceMs, other.sinceMs), slots.plus(other.slots));
        }
    }

    static void write(Exposition page, List<Problems.Open> problems) {
        for (Effect effect : Effect.values()) {
            page.gauge("granary_problems", "The number of problems with each effect on clients, of PROBLEMS")
                    .add(problems.stream().filter(open -> open.problem().effect() == effect).count(), "effect", effect.label());
        }
        Map<Labels, Extent> series = new LinkedHashMap<>();
        problems.forEach(open -> series.merge(
                new Labels(open.problem().code(), open.problem().effect()), new Extent(open.sinceMs(), open.problem().slots()),
                Extent::plus));
        series.forEach((labels, extent) -> {
            String[] pairs = {"code", labels.code().label(), "effect", labels.effect().label()};
            page.gauge("granary_problem_since_timestamp_seconds", "Unix time at which the node noticed a problem that still lasts")
                    .add(extent.sinceMs() / 1000, pairs);
            page.gauge("granary_problem_slots", "The number of slots whose clients suffer from a problem")
                    .add(extent.slots().size(), pairs);
        });
    }
}
