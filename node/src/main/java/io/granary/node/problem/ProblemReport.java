package io.granary.node.problem;

import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/** Collects the problems of one round over all sources. */
public final class ProblemReport {

    /**
     * @param usualForAMoment whether a healthy node has this state, too, but not for long
     * @param subject as {@link #about}; empty for none
     */
    record Entry(Problem problem, boolean usualForAMoment, String subject) {}

    private final Supplier<SlotSet> ownSlots;
    private final List<Entry> entries;
    private final boolean usualForAMoment;
    private final String subject;

    ProblemReport(Supplier<SlotSet> ownSlots) {
        this(ownSlots, new ArrayList<>(), false, "");
    }

    private ProblemReport(Supplier<SlotSet> ownSlots, List<Entry> entries, boolean usualForAMoment, String subject) {
        this.ownSlots = ownSlots;
        this.entries = entries;
        this.usualForAMoment = usualForAMoment;
        this.subject = subject;
    }

    /**
     * The same report, for states that are usual for a moment, such as the pause of a failover. They become problems after
     * {@link Problems#MOMENT_MS}.
     */
    public ProblemReport ifLasting() {
        return new ProblemReport(ownSlots, entries, true, subject);
    }

    /**
     * The same report, for problems that follow each other. They share the wait of {@link #ifLasting}, so their subject does not seem to be
     * in order between two of them.
     */
    public ProblemReport about(String common) {
        return new ProblemReport(ownSlots, entries, usualForAMoment, common);
    }

    public void add(Problem problem) {
        entries.add(new Entry(problem, usualForAMoment, subject));
    }

    /**
     * Adds a problem of the whole node, whose effect hits all its slots. A node without slots, such as a replica, has no clients that
     * need it. So its problem is only a risk.
     */
    public void addForOwnSlots(Problem problem) {
        addForOwnSlots(problem, _ -> true);
    }

    /** As {@link #addForOwnSlots(Problem)}, for some of the slots. */
    public void addForOwnSlots(Problem problem, IntPredicate hit) {
        SlotSet slots = ownSlots.get().filter(hit);
        boolean harmless = slots.isEmpty() && problem.effect().compareTo(Effect.AT_RISK) < 0;
        add(problem.in(slots).causing(harmless ? Effect.AT_RISK : problem.effect()));
    }

    List<Entry> entries() {
        return entries;
    }
}
