package io.granary.tools.shape;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Failover;
import io.granary.tools.cluster.Inheritance;
import io.granary.tools.cluster.Joining;
import io.granary.tools.cluster.Leaving;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Spreading;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.VoterSwitch;
import io.granary.tools.cluster.WarmUps;
import io.granary.tools.plan.Plan;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Executes the planner's steps. Before each step, it waits until the cluster is stable, and plans again. So it also copes with the roles
 * that nodes take by themselves: a shard that loses its last slot replicates the new owner, and a node with seeds chooses a primary.
 */
public final class Reshaping {

    private static final int POLL_MS = 250;
    /** A shorter wait is not worth a line of output. */
    private static final int SILENT_SECONDS = 5;
    /** For so long, a cluster refuses a node that it has forgotten. */
    private static final long BAN_MS = 60_000;

    private final List<Address> members;
    private final Shape shape;
    private final Access access;
    private final long timeoutMs;
    private final Operator operator;

    /** The subcommand, which shows the progress and migrates slots as {@code rebalance} does. */
    public interface Operator {

        /** Shows a plan that has passed all checks. Returns whether to execute it. */
        boolean approves(List<Step> plan, Survey nodes) throws IOException;

        void begins(Step step, Survey nodes);

        void note(String text);

        /** Completes the slot migrations that an interrupted run has left. */
        void finishMigrations(Survey cluster) throws IOException;

        void migrate(Survey cluster, Plan plan) throws IOException;
    }

    /** @param timeoutMs limits the time without progress in each wait */
    public Reshaping(List<Address> members, Shape shape, Access access, long timeoutMs, Operator operator) {
        this.members = members;
        this.shape = shape;
        this.access = access;
        this.timeoutMs = timeoutMs;
        this.operator = operator;
    }

    /** Returns the cluster once it is stable and has the shape; empty if the operator wanted only the plan. */
    public Optional<Survey> run() throws IOException {
        Roster first = stable("nothing was changed, because ", Deadline.withoutProgress(timeoutMs, this::nodes));
        try (Links links = new Links(access)) {
            if (!operator.approves(new Preflight(first, shape, links).plan(), first.all())) {
                return Optional.empty();
            }
        }
        try {
            operator.finishMigrations(first.cluster());
            for (int steps = Planner.stepsMax(first.layout()); steps > 0; steps--) {
                Roster roster = stable("the same command resumes when the cluster is ok: ", deadline());
                List<Step> plan = roster.plan(shape);
                if (plan.isEmpty()) {
                    return Optional.of(roster.cluster());
                }
                Step step = plan.getFirst();
                pauseSpreading(roster.cluster());
                operator.begins(step, roster.all());
                take(step, roster);
            }
            throw new ClusterUnhealthy("the nodes keep changing their roles; their logs say why");
        } finally {
            Spreading.pause(first.all().answering(), 0, access);
        }
    }

    /** Also keeps the cluster from recording the failovers as choices of the operator. */
    private void pauseSpreading(Survey cluster) {
        Spreading.pause(cluster.answering(), 2 * timeoutMs + WarmUps.LIMIT_MS, access);
    }

    /** Waits for two equal surveys without a problem, because one survey is no snapshot. */
    private Roster stable(String failure, Deadline deadline) throws IOException {
        Layout last = null;
        boolean told = false;
        while (true) {
            Roster roster = Roster.of(members, access);
            roster.requireOneCluster();
            Optional<String> problem = roster.problem();
            Layout layout = problem.isEmpty() ? roster.layout() : null;
            if (layout != null && layout.equals(last)) {
                return roster;
            }
            String reason = problem.orElse("roles or slots are changing");
            if (deadline.passed() || roster.listed().reports().stream().anyMatch(NodeReport::refused)) {
                throw new ClusterUnhealthy(failure + reason);
            }
            if (!told && deadline.elapsedSeconds() > SILENT_SECONDS) {
                operator.note("Waiting: " + reason);
                told = true;
            }
            last = layout;
            Deadline.pause(POLL_MS);
        }
    }

    private void take(Step step, Roster roster) throws IOException {
        Survey cluster = roster.cluster();
        try (Links links = new Links(access)) {
            boolean done = switch (step) {
                case Step.Add(String node) -> add(roster.node(node), cluster, links, timeoutMs);
                case Step.SetVoters(List<String> voters) -> {
                    new VoterSwitch(cluster, access).set(voters.stream().map(roster::node).toList(), deadline());
                    yield true;
                }
                case Step.Detach(String node) -> {
                    links.require(roster.node(node), "CLUSTER", "REPLICATE", "NO", "ONE");
                    yield true;
                }
                case Step.Replicate(String node, String primary) -> {
                    prepareForData(roster.node(node), cluster, links);
                    yield Joining.follow(roster.node(node), roster.node(primary), links, deadline());
                }
                case Step.Promote(String node) -> {
                    new WarmUps(List.of(roster.node(node))).await(access, operator::note);
                    yield new Failover(cluster, access).run(roster.node(node), Failover.Manner.HAND_OVER, deadline()).isPresent();
                }
                case Step.MoveSlots(Plan plan) -> {
                    migrate(plan, roster, links);
                    yield true;
                }
                case Step.Remove(String node) -> remove(new Leaving(cluster, roster.node(node), links));
            };
            if (!done) {
                throw new IOException(step.text(roster.all()) + ": timed out; the same command resumes");
            }
        }
    }

    /** Adds an empty node, also one that was just removed. Returns false after the timeout. */
    public static boolean add(NodeReport node, Survey cluster, Links links, long timeoutMs) throws IOException {
        return new Joining(cluster, node, links).join(Deadline.inMs(BAN_MS + timeoutMs));
    }

    /** A node may have joined by itself or in an interrupted run, so this is not a part of {@link #add}. */
    private void prepareForData(NodeReport node, Survey cluster, Links links) throws IOException {
        Inheritance inheritance = new Inheritance(cluster, node, links);
        inheritance.awaitPromise(deadline());
        inheritance.copySettings(cluster.owners().getFirst()).ifPresent(operator::note);
    }

    private void migrate(Plan plan, Roster roster, Links links) throws IOException {
        Survey cluster = roster.cluster();
        for (NodeReport target : plan.targets().stream().map(roster::node).filter(node -> node.slots().isEmpty()).toList()) {
            prepareForData(target, cluster, links);
            if (target.info().number("number_of_libraries") == 0) {
                new Joining(new Survey(cluster.owners()), target, links).copyFunctions();
            }
        }
        new ClusterPromise(cluster.again(access)).requireFitForSlots(plan.targets(), operator::note);
        operator.migrate(cluster, plan);
    }

    private boolean remove(Leaving leaving) throws IOException {
        Optional<String> objection = leaving.objection().or(leaving::loss);
        if (objection.isPresent()) {
            throw new IOException(objection.get());
        }
        return leaving.forget(deadline()) && leaving.reset(deadline());
    }

    private Deadline deadline() {
        return Deadline.withoutProgress(timeoutMs, this::nodes, this::pauseSpreading);
    }

    private Survey nodes() {
        return Roster.of(members, access).all();
    }
}
