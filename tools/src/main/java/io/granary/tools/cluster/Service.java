package io.granary.tools.cluster;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Finding.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The first line of {@code status}, {@code check}, {@code top} and the dashboard: what clients get, and the most urgent step of the operator.
 *
 * @param text a sentence without its full stop: {@code No client is served for 5,461 slots; start 10.0.0.1:7001; if it is lost for good, ...}
 */
public record Service(Level level, String text) {

    /** A cluster may have these for good, by intention. */
    private static final Set<Kind> NO_TASKS = Set.of(Kind.REPLICA_NONE, Kind.SAME_HOST, Kind.SAME_ZONE, Kind.PROMISE_SHORT, Kind.BUILDS_DIFFER);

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
            return new Service(Level.DEGRADED, task.orElseThrow().withAdvice());
        }
        Availability availability = Availability.of(members);
        List<String> failures = failures(members, availability);
        if (!failures.isEmpty()) {
            return new Service(Level.INTERRUPTED,
                    Phrases.capitalized(String.join(", and ", failures)) + task.map(first -> nextStep(members, first)).orElse(""));
        }
        String served = served(members);
        List<NodeReport> down = members.down();
        return task.map(first -> new Service(Level.DEGRADED, served + (first.urgency() == Urgency.NODE_DOWN
                        ? "; " + Phrases.count(down.size(), "node is", "nodes are") + " down: " + new Advice(members).start(down)
                        : ", but " + first.withAdvice())))
                .orElse(new Service(Level.COMPLETE, served));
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
        List<String> said = new ArrayList<>(List.of(text.toLowerCase(Locale.ROOT)));
        List<Finding> others = new ArrayList<>();
        for (Finding finding : findings) {
            // the advice for a consequence names its cause, and ends with the advice for the cause
            String next = findings.stream().map(Finding::next).filter(step -> !step.isEmpty() && finding.next().endsWith(step))
                    .min(Comparator.comparingInt(String::length)).orElse("").toLowerCase(Locale.ROOT);
            // "its disk" means another disk in each finding
            boolean repeated = !next.contains(" its ") && said.stream().anyMatch(earlier -> earlier.endsWith(next));
            if (!text.contains(finding.text())) {
                others.add(repeated ? finding.then("") : finding);
                said.add(next);
            }
        }
        return others;
    }

    /**
     * As {@link #besides}, for a short report. One cause, such as a wrong password, gives each pair of nodes a problem. So the first of many
     * findings with one code stands for the others.
     */
    public List<Finding> briefly(List<Finding> findings) {
        List<Finding> others = besides(findings);
        List<Finding> brief = new ArrayList<>();
        for (Finding finding : others) {
            List<Finding> alike = others.stream()
                    .filter(other -> other.source() != null && other.code().equals(finding.code()) && other.kind() == finding.kind()).toList();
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
                : " for " + Phrases.count(slots.size(), "slot", "slots") + (slots.intersects(standalone) ? " and at the standalone port" : "");
    }

    private static String nextStep(Survey survey, Finding first) {
        Advice advice = new Advice(survey);
        return switch (first.urgency()) {
            case LOCKED_OUT, DEADLINE -> ". Also, " + first.withAdvice();
            // Without votes, no slot gets another owner. A node that is down may own the slots, or have their keys.
            case OWNER_DOWN, NO_OWNER -> advice.againstVotes().map(reason -> ": " + reason).orElseGet(() -> "; " + (survey.down().isEmpty()
                    ? Phrases.count(first.slots().size(), "slot has", "slots have") + " no owner: run " + survey.command("fix", "")
                    : advice.start(survey.down())));
            default -> ": " + first.withAdvice();
        };
    }
}
