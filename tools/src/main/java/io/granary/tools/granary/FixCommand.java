package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.problem.ProblemCode;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenHandOvers;
import io.granary.tools.cluster.Repair;
import io.granary.tools.cluster.RepairPlan;
import io.granary.tools.cluster.RepairStep;
import io.granary.tools.cluster.SlotMove;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary fix}: repairs a cluster, so that every slot has one owner with all its keys, and no slot is open. */
@Command(name = "fix",
        description = {
            "Repairs the slots of a cluster.",
            "Assigns uncovered slots, finishes or reverts interrupted migrations, and moves stray keys to their slot's owner. The "
                    + "command shows its plan and asks for confirmation. It never deletes the last copy of a key. The exit code is 3 "
                    + "if the cluster is not ok afterwards."})
final class FixCommand implements Callable<Integer> {

    private static final int PATIENCE_MS = 5000;

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = {"--dry-run", "-n"}, description = "only show the plan")
    private boolean dryRun;

    @Option(names = {"--search-multiple-owners", "--cluster-search-multiple-owners"},
            description = "also look for keys on nodes that do not own their slot; this asks each primary about each slot")
    private boolean strayKeys;

    @Option(names = {"--fix-with-unreachable-primaries", "--fix-with-unreachable-masters",
            "--cluster-fix-with-unreachable-primaries", "--cluster-fix-with-unreachable-masters"},
            description = "abandon the primaries that are down, which can lose data. A running replica is promoted with the data it "
                    + "has. If there is none, the slots are reassigned empty, and the old primary deletes their keys if it returns. "
                    + "If a slot migration is undecided, the cluster also forgets these primaries and their replicas. If the named "
                    + "voters have lost their majority, running nodes replace them")
    private boolean unreachablePrimaries;

    @Option(names = {"--replace", "--cluster-replace"},
            description = "if two nodes have different values of a key, keep the value that is not on the owner of the slot")
    private boolean replace;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    private final List<RepairStep> taken = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        Screen screen = options.screen();
        Survey survey = surveyWithoutDoubt();
        List<RepairStep> steps = RepairPlan.of(survey, strayKeys, options.access());
        if (!steps.isEmpty() && survey.partition().isPresent()) {
            survey = surveyWithoutPartition();
            steps = RepairPlan.of(survey, strayKeys, options.access());
        }
        Optional<String> heard = hearsay(survey, steps.stream().flatMap(step -> step.action().givenUp().stream()).toList());
        if (heard.isPresent()) {
            throw new ClusterUnhealthy(heard.get());
        }
        boolean decided = steps.isEmpty() && awaitHandOvers(survey, Deadline.inMs(PATIENCE_MS));
        if (decided) {
            screen.say("nothing is wrong with the slots");
        }
        SlotSet undecided = steps.stream().filter(step -> step.action() instanceof RepairStep.Forget).map(RepairStep::slots)
                .reduce(SlotSet.EMPTY, SlotSet::plus);
        for (NodeReport lost : survey.lostOwners()) {
            SlotSet slots = lost.slots().minus(survey.covered()).minus(undecided);
            if (!slots.isEmpty()) {
                screen.say("  " + Checkup.slots(slots) + " of " + lost.address() + ": no replica runs, so their keys are lost");
            }
        }
        steps.forEach(step -> screen.say("  " + step.text()));
        if (dryRun || steps.isEmpty()) {
            if (steps.isEmpty()) {
                problems(survey).forEach(screen::say);
            }
            screen.print(facts(steps, survey, isOk(survey) && (decided || !steps.isEmpty())));
            return decided && isOk(survey) ? ExitCode.OK : ExitCode.UNHEALTHY;
        }
        options.consent().require(screen, "Do this?");
        return repair(survey, steps);
    }

    /** A survey in which each primary with slots tells its state, or is given up and heard by no node. */
    private Survey surveyWithoutDoubt() throws IOException {
        Survey survey = options.cluster(node).members();
        if (unreachablePrimaries && hearsay(survey).isPresent()) {
            options.screen().say("... waiting until the other nodes regard the silent primaries as failed");
            options.deadline().await(() -> hearsay(options.cluster(node).members()).isEmpty());
            survey = options.cluster(node).members();
        }
        boolean givesUp = survey.owners().stream().anyMatch(owner -> !owner.runs()) || survey.voters().lackMajority();
        // such a node may serve clients, or be the replica that has the keys
        List<String> untold = survey.reports().stream()
                .filter(each -> each.runs() && !each.reachable() && (givesUp || !each.slots().isEmpty()))
                .map(each -> each.address().toString()).toList();
        Optional<String> reason = problems(survey).stream()
                .filter(finding -> finding.kind() == Finding.Kind.NODE_DOWN && finding.nodes().stream().anyMatch(untold::contains))
                .map(Finding::withAdvice).findFirst();
        if (reason.isEmpty() && givesUp) {
            reason = hearsay(survey);
        }
        if (reason.isEmpty() && givesUp && !unreachablePrimaries) {
            reason = problems(survey).stream()
                    .filter(finding -> finding.urgency() == Finding.Urgency.OWNER_DOWN).map(Finding::withAdvice).findFirst();
        }
        if (reason.isEmpty() && !unreachablePrimaries) {
            reason = absentTarget(survey).or(survey.voters()::objection);
        }
        if (reason.isPresent()) {
            throw new ClusterUnhealthy(reason.get());
        }
        return survey;
    }

    /** A primary without slots may have the only copy of the keys that have moved to it. */
    private static Optional<String> absentTarget(Survey survey) {
        return survey.reports().stream().filter(node -> !node.reachable() && !RepairPlan.migratingTo(node, survey).isEmpty()).findFirst()
                .map(target -> target.address() + " may have keys of " + Checkup.slots(RepairPlan.migratingTo(target, survey))
                        + ", but does not answer. Start it; if it is lost for good, run "
                        + survey.command("fix", "--fix-with-unreachable-primaries"));
    }

    /**
     * A primary that is cut off may have been replaced. With the higher config epoch of a repair, it would take its slots back, and the
     * writes of its successor would be lost. A primary that has just returned counts as failed for a moment longer, so this waits.
     */
    private Survey surveyWithoutPartition() throws IOException {
        options.screen().say("... waiting until the primaries reach each other");
        options.deadline().await(() -> options.cluster(node).members().partition().isEmpty());
        Survey survey = surveyWithoutDoubt();
        Optional<String> partition = survey.partition();
        if (partition.isPresent()) {
            throw new ClusterUnhealthy(partition.get() + "; nothing was changed");
        }
        return survey;
    }

    /** Names a primary or voter that the repair would give up, although another node hears it. */
    private static Optional<String> hearsay(Survey survey) {
        ClusterVoters voters = survey.voters();
        return hearsay(survey, survey.owners()).or(() -> survey.hearsay(voters.lackMajority() ? voters.nodes() : List.of())
                .map(heard -> heard + ", so it keeps its vote; nothing was changed"));
    }

    private static Optional<String> hearsay(Survey survey, List<NodeReport> nodes) {
        return survey.hearsay(nodes).map(heard -> heard + ", so it keeps its slots; nothing was changed");
    }

    /**
     * Repairs in three stages: the nodes that are given up, the open hand-overs, and all other slots. Each stage changes owners and roles,
     * so the next one has a plan of its own.
     */
    private Integer repair(Survey survey, List<RepairStep> accepted) throws IOException {
        Deadline deadline = options.deadline();
        take(accepted.stream().filter(step -> !step.action().givenUp().isEmpty()).toList(), survey, deadline);
        Survey now = surveyAgain(survey);
        if (now.awaitsOperator()) {
            // the next stages may wait for a cluster that is ok
            deadline = Deadline.inMs(PATIENCE_MS);
        }
        SlotSet undecided = OpenHandOvers.in(now, options.access());
        boolean decided = true;
        if (!undecided.isEmpty()) {
            take(planFor(undecided, now), now, deadline);
            decided = awaitHandOvers(now, deadline);
            now = surveyAgain(survey);
        }
        take(planFor(SlotSet.ALL, now), now, deadline);
        return report(afterwards(survey, failures.isEmpty() ? deadline : Deadline.inMs(PATIENCE_MS)), decided);
    }

    /** The operator has not given up a node that fails during the repair. */
    private Survey surveyAgain(Survey first) throws IOException {
        Survey now = surveyWithoutDoubt();
        for (NodeReport down : now.down()) {
            if (first.find(down.id()).filter(NodeReport::runs).isPresent()) {
                throw new ClusterUnhealthy(down.address() + " has failed during the repair; run granary fix again");
            }
        }
        return now;
    }

    /** The steps for some slots. They give up no further node, because the operator was not asked. */
    private List<RepairStep> planFor(SlotSet slots, Survey survey) throws IOException {
        return RepairPlan.of(survey, strayKeys, options.access()).stream()
                .filter(step -> step.action().givenUp().isEmpty() && step.slots().intersects(slots))
                .map(step -> new RepairStep(step.action(), step.slots().and(slots))).toList();
    }

    private void take(List<RepairStep> steps, Survey survey, Deadline deadline) throws IOException {
        SlotMove.Style usual = SlotMove.Style.USUAL;
        SlotMove.Style style = new SlotMove.Style(usual.timeoutMs(), usual.pipeline(), replace);
        try (Links links = new Links(options.access().waiting(style.timeoutMs() + PATIENCE_MS))) {
            failures.addAll(new Repair(survey, links, style, text -> options.screen().say("... " + text)).run(steps, deadline));
        }
        taken.addAll(steps);
    }

    /** Waits until the nodes have decided their hand-overs. Names the slots and returns false if they do not. */
    private boolean awaitHandOvers(Survey survey, Deadline deadline) throws IOException {
        SlotSet open = deadline.await(() -> OpenHandOvers.in(survey, options.access()).isEmpty())
                ? SlotSet.EMPTY : OpenHandOvers.in(survey, options.access());
        if (!open.isEmpty()) {
            options.screen().say(Checkup.slots(open) + " in an undecided move; " + survey.command("check", "") + " shows why it waits");
        }
        return open.isEmpty();
    }

    private int report(Survey after, boolean decided) throws IOException {
        Screen screen = options.screen();
        List<Finding> problems = problems(after);
        boolean ok = decided && isOk(after);
        failures.forEach(failure -> screen.warn("granary: " + failure));
        problems.forEach(finding -> screen.warn(finding.withAdvice()));
        screen.print(facts(taken, after, ok));
        screen.say(!ok ? screen.bad("The cluster is not ok") : screen.good(problems.isEmpty() ? "The cluster is ok" : "The slots are ok"));
        return !ok ? ExitCode.UNHEALTHY : failures.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    /** The cluster after all nodes agree, or after the deadline. Nodes that are down are not waited for. */
    private Survey afterwards(Survey survey, Deadline deadline) throws IOException {
        List<Address> seeds = survey.answeringAddresses();
        deadline.await(() -> {
            Survey now = Survey.spreadingFrom(seeds, options.access());
            return now.awaitsOperator()
                    || Checkup.of(now, 0).stream().noneMatch(finding -> finding.isProblem() && finding.kind() != Finding.Kind.NODE_DOWN);
        });
        // a majority that has just come back renews the write leases a moment later
        Deadline.inMs(PATIENCE_MS).await(() -> Survey.spreadingFrom(seeds, options.access()).answering().stream()
                .flatMap(report -> report.problems().stream()).noneMatch(problem -> problem.is(ProblemCode.NO_LEASE)));
        return Survey.spreadingFrom(seeds, options.access());
    }

    private static List<Finding> problems(Survey survey) {
        return Checkup.all(survey, 0).stream().filter(Finding::isProblem).toList();
    }

    /** The memory and the disks of the nodes do not count, because this verb cannot repair them. */
    private static boolean isOk(Survey survey) {
        return Checkup.of(survey, 0).stream().noneMatch(Finding::isProblem);
    }

    private Map<String, Object> facts(List<RepairStep> steps, Survey survey, boolean ok) {
        return ImmutableMap.of(
                "ok", ok,
                "dryRun", dryRun,
                "steps", steps.stream().map(FixCommand::facts).toList(),
                "failures", failures,
                "problems", problems(survey).stream().map(CheckCommand::facts).toList());
    }

    private static Map<String, Object> facts(RepairStep step) {
        return ImmutableMap.of("kind", step.action().kind(), "slots", NodeFacts.ranges(step.slots()), "text", step.text());
    }
}
