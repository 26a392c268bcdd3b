package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.KeysRejectedException;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.ShardGrowth;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.WarmUps;
import io.granary.tools.granary.ProgressLine.Amount;
import io.granary.tools.granary.ProgressLine.Work;
import io.granary.tools.move.EarlierMigrations;
import io.granary.tools.move.Leftovers;
import io.granary.tools.move.Measure;
import io.granary.tools.move.MoveStyle;
import io.granary.tools.move.PlanRun;
import io.granary.tools.move.Progress;
import io.granary.tools.move.SlotCensus;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.PlanFile;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The common part of the commands that move slots. It requires a healthy cluster, and shows, saves and carries out the plan. */
final class PlanVerb {

    private static final int AGREEMENT_MS_MAX = 10_000;
    private static final String GO_ON = "the same command goes on with it";
    private final ClusterOptions options;
    private final MoveStyle style;
    private final Screen screen;

    PlanVerb(ClusterOptions options, MoveStyle style) {
        this.options = options;
        this.style = style;
        this.screen = options.screen();
    }

    Screen screen() {
        return screen;
    }

    /**
     * The cluster that the seeds belong to, in which all slots are served and all nodes agree.
     *
     * @param atRest whether to wait for slot migrations of an earlier run, which continue without the tool
     */
    Survey soundCluster(Seeds seeds, boolean atRest) throws IOException {
        if (atRest) {
            EarlierMigrations.await(seeds.survey(options.access()), options.patientAccess(), screen::say);
        }
        return agreedSurvey(seeds);
    }

    /** The slots that an earlier run left open. Every plan is made for the state after these slots are settled. */
    Leftovers leftovers(Survey survey) throws IOException {
        return Leftovers.in(survey, options.access());
    }

    private Survey agreedSurvey(Seeds seeds) throws IOException {
        Deadline deadline = Deadline.inMs(Math.min(AGREEMENT_MS_MAX, options.patientAccess().timeoutMs()));
        Survey last = deadline.poll(() -> seeds.survey(options.access()), PlanVerb::isAgreed);
        seeds.requireCluster(last);
        Survey cluster = last.members();
        requireSound(cluster);
        if (!isAgreed(last)) {
            throw new ClusterUnhealthy("the nodes do not agree about the cluster; granary check tells more");
        }
        return cluster;
    }

    private static boolean isAgreed(Survey survey) {
        List<NodeReport> members = survey.members().answering();
        return members.isEmpty() || new Survey(members).agreed();
    }

    /** Requires that all slots are served. */
    static void requireSound(Survey survey) throws ClusterUnhealthy {
        for (NodeReport report : survey.reports()) {
            if (!report.reachable() && report.isPrimary() && !report.slots().isEmpty()) {
                throw new ClusterUnhealthy("primary " + report.address() + " does not answer: " + report.problem());
            }
        }
        int missing = Slot.COUNT - survey.coveredSlots();
        if (missing > 0) {
            throw new ClusterUnhealthy(missing + " slots have no owner; granary fix finds them one");
        }
    }

    /** Requires that the targets have room for their slots, and keep the promise of the cluster. */
    void requireFitTargets(Survey survey, Plan plan) throws IOException {
        requireRoom(survey, plan);
        new ClusterPromise(survey).requireFitForSlots(plan.targets(), screen::warn);
    }

    /**
     * Requires that each target can hold the keys that it gets, if need be by evicting others. Keys that it gives away do not count,
     * because they may leave later.
     */
    private void requireRoom(Survey survey, Plan plan) throws IOException {
        List<NodeReport> limited = targets(survey, plan).stream().filter(MemoryLimit::isLimited).toList();
        if (limited.isEmpty()) {
            return;
        }
        SlotCosts bytes = census(survey, plan, Measure.MEMORY);
        List<String> lacks = new ArrayList<>();
        List<NodeReport> evicting = new ArrayList<>();
        for (NodeReport target : limited) {
            Map<NodeReport, SlotSet> arriving = new HashMap<>();
            plan.moves().stream().filter(move -> move.target().equals(target.id()))
                    .forEach(move -> arriving.merge(survey.find(move.source()).orElseThrow(), move.slots(), SlotSet::plus));
            ShardGrowth growth = new ShardGrowth(target, arriving, bytes::of);
            growth.lack(target, target, survey).ifPresent(lacks::add);
            if (growth.overfills(target)) {
                evicting.add(target);
            }
        }
        if (!lacks.isEmpty()) {
            throw new IOException("the keys do not fit into the memory of their targets; nothing was changed. "
                    + "Give these nodes fewer slots, or raise their limits\n" + String.join("\n", lacks));
        }
        evicting.forEach(target -> screen.warn("granary: " + target.address() + " will evict keys for the slots that it gets"));
    }

    private static List<NodeReport> targets(Survey survey, Plan plan) {
        return survey.primaries().stream().filter(node -> plan.moves().stream().anyMatch(move -> move.target().equals(node.id()))).toList();
    }

    /** The costs of the slots of all sources. */
    private SlotCosts census(Survey survey, Plan plan, Measure measure) throws IOException {
        List<NodeReport> sources = survey.primaries().stream()
                .filter(node -> plan.moves().stream().anyMatch(move -> move.source().equals(node.id()))).toList();
        return new SlotCensus(options.access(), screen::warn).take(sources, measure);
    }

    /** Prints the plan for people, together with the steps that come before it. */
    void show(Survey survey, Leftovers leftovers, Plan plan) {
        show(leftovers);
        if (plan.isEmpty()) {
            return;
        }
        Table table = new Table("from", "to", "slots", "ranges");
        for (Move move : plan.moves()) {
            table.row(survey.name(move.source()), survey.name(move.target()), Table.grouped(move.slots().size()),
                    ranges(move));
        }
        screen.print(table);
    }

    void show(Leftovers leftovers) {
        leftovers.tasks().forEach(task -> screen.say("First " + task));
    }

    private static String ranges(Move move) {
        int shown = 4;
        String text = move.slots().ranges().stream().limit(shown).map(Object::toString).collect(Collectors.joining(" "));
        int more = move.slots().ranges().size() - shown;
        return more > 0 ? text + " and " + Table.grouped(more) + " more" : text;
    }

    /** The plan as a document for programs and for {@code apply}. */
    Map<String, Object> facts(Survey survey, Leftovers leftovers, Plan plan) {
        Map<String, String> addresses = new LinkedHashMap<>();
        for (Move move : plan.moves()) {
            addresses.put(move.source(), survey.name(move.source()));
            addresses.put(move.target(), survey.name(move.target()));
        }
        Map<String, Object> facts = new PlanFile(plan, addresses).facts();
        facts.put("first", leftovers.tasks());
        return facts;
    }

    /** Writes the plan to the requested file, if there is one. */
    void keep(Map<String, Object> facts, PlanOptions planning) throws IOException {
        if (planning.file() != null) {
            PlanFile.write(planning.file().toAbsolutePath(), facts);
            screen.say("The plan is in " + planning.file() + "; " + Suggestion.of("apply", planning.file().toString()) + " carries it out");
        }
    }

    /** Settles the slots that were left open, and then moves the slots of the plan. Adds the result to the facts. */
    void carryOut(Survey survey, Leftovers leftovers, Plan plan, Map<String, Object> facts) throws IOException {
        Survey settled = settle(survey, leftovers);
        if (!plan.isEmpty()) {
            facts.put("moved", move(settled, plan));
        }
    }

    /** Settles the slots that were left open. Returns a survey of the cluster afterwards. */
    Survey settle(Survey survey, Leftovers leftovers) throws IOException {
        if (leftovers.isEmpty()) {
            return survey;
        }
        leftovers.settle(style);
        return agreedSurvey(new Seeds(survey.answeringAddresses(), true));
    }

    private static Work work(Progress progress) {
        Amount slots = new Amount(progress.slots(), progress.slotsInAll(), "slots");
        return new Work(progress.share(), progress.keysInAll() > 0 ? List.of(slots, Amount.keys(progress.keys())) : List.of(slots),
                progress.awaited());
    }

    /** Moves the slots and shows the progress. Returns the result for programs. */
    private Map<String, Object> move(Survey survey, Plan plan) throws IOException {
        new WarmUps(targets(survey, plan)).await(options.access(), screen::say);
        PlanRun run = new PlanRun(survey, plan, options.patientAccess(), style, census(survey, plan, Measure.KEYS));
        double seconds;
        try (ProgressLine line = new ProgressLine(screen, () -> work(run.progress()), GO_ON)) {
            run.run();
            seconds = line.seconds();
        } catch (IOException failure) {
            String next = failure.getCause() instanceof KeysRejectedException ? "" : "; " + GO_ON;
            throw new IOException(failure.getMessage() + " (" + Table.grouped(run.progress().slots()) + " of "
                    + Table.grouped(plan.slotCount()) + " slots have moved" + next + ")", failure);
        }
        screen.say(String.format(Locale.ROOT, "%s: %,d slots with %,d keys in %.1f s", screen.good("Moved"),
                plan.slotCount(), run.progress().keys(), seconds));
        return ImmutableMap.of("slots", plan.slotCount(), "keys", run.progress().keys(), "seconds", Math.round(seconds * 1000) / 1000.0);
    }
}
