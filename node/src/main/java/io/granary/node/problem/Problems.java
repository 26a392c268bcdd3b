package io.granary.node.problem;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.fault.Faults;
import io.granary.node.system.Clock;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The list of a node's problems. It asks all sources anew each time, and remembers since when each problem has lasted. */
public final class Problems {

    /** How often the node makes the list if no client asks for it. This is the precision of {@link Open#sinceMs}. */
    public static final long PERIOD_MS = 1000;

    /** See {@link ProblemReport#ifLasting}. At least three lists in succession have the state then. */
    public static final long MOMENT_MS = 1500;

    private static final Comparator<Open> WORST_FIRST =
            Comparator.comparing((Open open) -> open.problem().effect()).thenComparing(open -> open.problem().code());

    /** @param sinceMs when the node first noticed the problem, as Unix time */
    public record Open(Problem problem, long sinceMs) {}

    /** A problem stays the same while its figures, its slots and its effect change. */
    private record Identity(ProblemCode code, List<String> nodes) {}

    private final List<ProblemSource> sources;
    private final Supplier<SlotSet> ownSlots;
    private final Clock clock;
    private final Faults faults;
    @GuardedBy("this")
    private Map<Identity, Long> since = Map.of();
    /** For each subject that has problems, the time from which they are shown. */
    @GuardedBy("this")
    private Map<String, Long> shownFrom = Map.of();

    /** @param ownSlots the slots that this node serves as a primary */
    public Problems(List<ProblemSource> sources, Supplier<SlotSet> ownSlots, Clock clock, Faults faults) {
        this.sources = List.copyOf(sources);
        this.ownSlots = ownSlots;
        this.clock = clock;
        this.faults = faults;
    }

    /** The present problems, the worst first. */
    public List<Open> now() {
        sources.forEach(ProblemSource::asked);
        return list();
    }

    /** Notes which problems have begun or ended. Called every {@link #PERIOD_MS}. Returns the present ones. */
    public List<Open> tick() {
        return list();
    }

    private List<Open> list() {
        ProblemReport report = new ProblemReport(ownSlots);
        for (ProblemSource source : sources) {
            try {
                source.report(report);
            } catch (RuntimeException fault) {
                faults.report("the list of problems", fault);
            }
        }
        return dated(report.entries());
    }

    private synchronized List<Open> dated(List<ProblemReport.Entry> entries) {
        long nowMs = clock.unixMs();
        Map<Identity, Long> lasting = new HashMap<>();
        Map<String, Long> subjects = new HashMap<>();
        List<Open> open = new ArrayList<>();
        for (ProblemReport.Entry entry : entries) {
            Problem problem = entry.problem();
            Identity identity = new Identity(problem.code(), problem.nodes());
            long sinceMs = since.getOrDefault(identity, nowMs);
            lasting.put(identity, sinceMs);
            long fromMs = entry.usualForAMoment() ? shownFrom.getOrDefault(entry.subject(), sinceMs + MOMENT_MS) : nowMs;
            if (!entry.subject().isEmpty()) {
                subjects.merge(entry.subject(), fromMs, Math::min);
            }
            if (nowMs >= fromMs) {
                open.add(new Open(problem, sinceMs));
            }
        }
        since = lasting;
        shownFrom = subjects;
        open.sort(WORST_FIRST);
        return withOneWayOut(open);
    }

    /** Only the wait that explains the others keeps its way out. Another command may not work yet, or understate its price. */
    private static List<Open> withOneWayOut(List<Open> all) {
        String first = all.stream().map(Open::problem).filter(problem -> problem.wayOut() != null)
                .min(Comparator.comparing(Problem::code)).map(Problem::advice).orElse("");
        return all.stream()
                .map(open -> open.problem().advice().equals(first) ? open : new Open(open.problem().endedBy(null), open.sinceMs()))
                .toList();
    }
}
