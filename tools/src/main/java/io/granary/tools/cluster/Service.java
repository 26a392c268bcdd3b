package io.granary.tools.cluster;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Finding.Urgency;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The first line of {@code status}, {@code check}, {@code top} and the dashboard: what clients get, and the most urgent step of the
 * operator.
 *
 * @param text a sentence without its full stop: {@code No client is served for 5,461 slots; start 10.0.0.1:7001; if it is lost for good,
 *     ...}
 * @param shown the finding that the text contains as a whole; null if there is none
 * @param remedy the step with which the text ends
 */
public record Service(Level level, String text, @Nullable Finding shown, Remedy remedy) {

    /** A cluster may have these for good, by intention. */
    private static final Set<Kind> NO_TASKS = Set.of(Kind.REPLICA_NONE, Kind.SAME_HOST, Kind.SAME_ZONE, Kind.PROMISE_SHORT,
            Kind.BUILDS_DIFFER, Kind.VOTERS_WEAK);

    /** More findings or nodes that are alike are only counted. */
    private static final int ALIKE_MAX = 2;

    /** How much of a cluster works. */
    public enum Level {
        /** All nodes answer, and all slots are served. */
        COMPLETE,
        /** All slots are served, but an operator has something to do. */
        DEGRADED,
        /** Reads or writes fail for some slots or all, or at a standalone port. */
        INTERRUPTED
    }

    /** @param findings the result of {@link Checkup#all} */
    public static Service of(Survey survey, List<Finding> findings) {
        Survey members = survey.members();
        Optional<Finding> task = findings.stream().filter(finding -> !NO_TASKS.contains(finding.kind())).findFirst();
        if (members.isLocked()) {
            return showing(Level.DEGRADED, "", task.orElseThrow());
        }
        Availability availability = Availability.of(members);
        List<String> failures = failures(members, availability);
        if (!failures.isEmpty()) {
            String failure = Phrases.capitalized(String.join(", and ", failures));
            return task.map(first -> interrupted(members, failure, first))
                    .orElse(new Service(Level.INTERRUPTED, failure, null, Remedy.NONE));
        }
        String served = served(members);
        if (task.isEmpty()) {
            return new Service(Level.COMPLETE, served, null, Remedy.NONE);
        }
        if (task.get().urgency() != Urgency.NODE_DOWN) {
            return showing(Level.DEGRADED, served + ", but ", task.get());
        }
        String down = Phrases.count(members.down().size(), "node is", "nodes are") + " down: ";
        return advising(Level.DEGRADED, served + "; " + down, new Advice(members).start(members.down()));
    }

    private static Service showing(Level level, String beginning, Finding finding) {
        return new Service(level, beginning + finding.withAdvice(), finding, finding.remedy());
    }

    private static Service advising(Level level, String beginning, Remedy remedy) {
        return new Service(level, beginning + remedy.clause(), null, remedy);
    }

    /** A primary that refuses this tool may also refuse its clients. */
    private static String served(Survey survey) {
        if (survey.owners().stream().noneMatch(owner -> owner.refused() || owner.locksOut())) {
            return !survey.isCluster() ? "Clients are served"
                    : "All slots are served" + (SiteRole.of(survey).filter(SiteRole::isStandby).isPresent() ? " for reads" : "");
        }
        return survey.isCluster() ? "Each slot has an owner that runs" : "The primary runs";
    }

    /** The findings that this line does not contain. An advice that this line or an earlier finding gives is not repeated. */
    public List<Finding> besides(List<Finding> findings) {
        List<Remedy> given = new ArrayList<>(List.of(remedy));
        List<Finding> others = new ArrayList<>();
        for (Finding finding : findings) {
            if (!finding.equals(shown) && remedy.causes().stream().noneMatch(cause -> cause.equals(finding.source()))) {
                others.add(given.stream().anyMatch(finding.remedy()::repeats) ? finding.then(Remedy.NONE) : finding);
                given.add(finding.remedy());
            }
        }
        return others;
    }

    /**
     * As {@link #besides}, for a short report. One cause, such as a wrong password, gives each pair of nodes a problem. So the first of
     * many findings with one code stands for the others.
     */
    public List<Finding> briefly(List<Finding> findings) {
        List<Finding> others = besides(findings);
        List<Finding> brief = new ArrayList<>();
        for (Finding finding : others) {
            List<Finding> alike = others.stream()
                    .filter(other -> other.source() != null && other.code().equals(finding.code())
                            && other.kind() == finding.kind()).toList();
            if (alike.size() <= ALIKE_MAX) {
                brief.add(finding);
            } else if (finding.equals(alike.getFirst())) {
                brief.add(finding.saying(finding.text() + " (check lists " + (alike.size() - 1) + " more of this kind)"));
            }
        }
        return brief;
    }

    /** A clause for each way in which clients suffer. */
    private static List<String> failures(Survey survey, Availability availability) {
        SlotSet standalone = survey.answering().stream().map(availability::standaloneSlots).reduce(SlotSet.EMPTY, SlotSet::plus);
        List<String> failures = new ArrayList<>();
        if (!availability.unserved().isEmpty()) {
            failures.add("no client is served" + extent(availability.unserved(), standalone));
        }
        if (!availability.readOnly().isEmpty()) {
            failures.add("writes are refused" + extent(availability.readOnly(), standalone));
        }
        List<NodeReport> closed = survey.complaints().filter(each -> each.node().reachable() && availability.closesPort(each))
                .map(Complaint::node).distinct().toList();
        if (!closed.isEmpty()) {
            failures.add("the standalone port of " + (closed.size() > ALIKE_MAX ? closed.size() + " nodes" : Phrases.addresses(closed))
                    + " serves no new client");
        }
        return failures;
    }

    private static String extent(SlotSet slots, SlotSet standalone) {
        return slots.size() == Slot.COUNT ? ""
                : " for " + Phrases.count(slots.size(), "slot", "slots")
                        + (slots.intersects(standalone) ? " and at the standalone port" : "");
    }

    /** @param failure what clients suffer */
    private static Service interrupted(Survey survey, String failure, Finding first) {
        return switch (first.urgency()) {
            case LOCKED_OUT, DEADLINE -> showing(Level.INTERRUPTED, failure + ". Also, ", first);
            case OWNER_DOWN, NO_OWNER -> withoutOwner(survey, failure, first.slots());
            default -> showing(Level.INTERRUPTED, failure + ": ", first);
        };
    }

    /** Without votes, no slot gets another owner. A node that is down may own the slots, or have their keys. */
    private static Service withoutOwner(Survey survey, String failure, SlotSet slots) {
        Advice advice = new Advice(survey);
        Remedy votes = advice.againstVotes().orElse(null);
        if (votes != null) {
            return new Service(Level.INTERRUPTED, failure + ": " + votes.text(), null, votes);
        }
        String unowned = Phrases.count(slots.size(), "slot has", "slots have") + " no owner: ";
        return survey.down().isEmpty() ? advising(Level.INTERRUPTED, failure + "; " + unowned, advice.assignSlots())
                : advising(Level.INTERRUPTED, failure + "; ", advice.start(survey.down()));
    }
}
