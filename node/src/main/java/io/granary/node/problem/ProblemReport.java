package io.granary.node.problem;

import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Collects the problems of one round over all sources. */
public final class ProblemReport {

    private final Supplier<SlotSet> ownSlots;
    private final List<Problem> problems = new ArrayList<>();

    ProblemReport(Supplier<SlotSet> ownSlots) {
        this.ownSlots = ownSlots;
    }

    public void add(Problem problem) {
        problems.add(problem);
    }

    /**
     * Adds a problem of the whole node, whose effect hits all its slots. A node without slots, such as a replica, has no clients that
     * need it. So its problem is only a risk.
     */
    public void addForOwnSlots(Problem problem) {
        SlotSet slots = ownSlots.get();
        boolean harmless = slots.isEmpty() && problem.effect().compareTo(Effect.AT_RISK) < 0;
        add(new Problem(
                problem.code(), harmless ? Effect.AT_RISK : problem.effect(), slots, problem.nodes(), problem.cause(), problem.facts()));
    }

    List<Problem> problems() {
        return problems;
    }
}
