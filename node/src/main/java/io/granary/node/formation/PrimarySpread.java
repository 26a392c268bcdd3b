package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.Cluster;
import io.granary.node.config.Configuration;
import io.granary.node.fault.NodeThreads;
import io.granary.node.formation.SpreadPlan.Move;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Spreads the primaries over machines and zones by planned failovers ({@code cluster-spread-primaries}). Only primaries vote, so a machine
 * with half of them stops the cluster when it fails. And each machine that has failed returns without any.
 *
 * <p>WHO DECIDES. After each change of the cluster, the running member with the lowest ID asks all members for their reports. When none of
 * them wants to wait ({@link Steadiness}), it orders the failovers of a {@link SpreadPlan}. Safety does not depend on there being only one
 * such member, because each failover is an ordinary election.
 *
 * <p>WHAT AN OPERATOR HAS CHOSEN STAYS ({@link Choices}). A node that CLUSTER FAILOVER has promoted is not replaced. And the machine of its
 * predecessor gets no primary of another shard, until it is seen to have one. So an emptied machine stays empty, and a failover that
 * empties no machine forbids none.
 */
public final class PrimarySpread implements AutoCloseable {

    public static final long PERIOD_MS = 500;

    /** A manual failover may take five seconds for its election, and five more after it. */
    private static final long FAILOVER_MS = 10_000;
    private static final long END_MS = 5000;
    private static final int DOUBLINGS_MAX = 7;
    /** A client may repeat CLUSTER FAILOVER at any rate. */
    private static final int WATCHED_ORDERS_MAX = 4;

    /**
     * What this class has to know of the rest of its node.
     *
     * @param fitForFailover whether a planned failover would be quick, and would harm no client and no move of slots
     */
    public record OwnState(BooleanSupplier fitForFailover, BooleanSupplier diskHangs, LongSupplier diskStallMs, LongSupplier dataBytes) {}

    private final Cluster cluster;
    private final NodeConnector nodes;
    private final NodeLog log;
    private final Choices choices;
    private final SpreadMember member;
    private final ExecutorService background;
    private final Semaphore watchedOrders = new Semaphore(WATCHED_ORDERS_MAX);
    /** Whether a round runs. It guards the fields that follow. */
    private volatile boolean inRound;
    /** The count of changes for which nothing is left to do. */
    private long settledChanges = -1;
    private long nextRoundMs;
    private int failedPlans;
    private String lastComplaint = "";

    public PrimarySpread(
            Cluster cluster, OwnState own, NodeConnector nodes, Configuration configuration, Disk disk, Clock clock, NodeLog log,
            NodeThreads threads) {
        this.cluster = cluster;
        this.nodes = nodes;
        this.log = log;
        background = threads.virtual("spread");
        choices = new Choices(disk, cluster.nodesFile(), threads, log);
        member = new SpreadMember(cluster, own, choices, configuration, clock);
        nextRoundMs = member.nowMs();
        cluster.onFailoverOrder(this::ordered);
        if (cluster.enabled()) {
            choices.load();
        }
    }

    public List<Command<SlotCall>> commands() {
        return member.commands();
    }

    /** Returns at once. */
    public void tick() {
        if (choices.isChosen() && !cluster.view().myself().isPrimary()) {
            choices.chosen(false);
        }
        if (!member.isEnabled()) {
            return;
        }
        long changes = member.countChanges() + choices.additions();
        if (!inRound && changes != settledChanges && member.nowMs() >= nextRoundMs && hasWork()) {
            inRound = true;
            NodeThreads.executeOrDrop(background, () -> round(changes));
        }
    }

    private boolean hasWork() {
        return !choices.avoided().isEmpty() || (decides(cluster.view()) && member.waitMs() == 0);
    }

    private static boolean decides(ClusterView view) {
        return SpreadSurvey.members(view).getFirst().is(NodeFlag.MYSELF);
    }

    private void round(long changes) {
        long restMs = member.nodeTimeoutMs();
        try {
            SpreadSurvey survey = survey();
            if (!decides(survey.view()) || survey.isEven()) {
                settledChanges = changes;
                failedPlans = 0;
                restMs = 0;
            } else if (survey.waitMs() > 0 || member.waitMs() > 0) {
                restMs = Math.min(restMs, survey.waitMs());
            } else {
                // each attempt may pause the writes of a shard
                restMs <<= Math.min(++failedPlans, DOUBLINGS_MAX);
                for (Move move : survey.next()) {
                    carryOut(move, survey.view());
                }
                failedPlans = 0;
                restMs = member.nodeTimeoutMs();
            }
            lastComplaint = "";
        } catch (IOException | CommandException failure) {
            complain("The primaries cannot be spread now: " + failure.getMessage());
        } finally {
            nextRoundMs = member.nowMs() + restMs;
            inRound = false;
        }
    }

    private void complain(String text) {
        if (!text.equals(lastComplaint) && !background.isShutdown()) {
            log.notice(text);
        }
        lastComplaint = text;
    }

    /** Asks all members. A machine that has a primary is no longer avoided. */
    private SpreadSurvey survey() throws IOException {
        // before the view, which would otherwise still show the primary that a new choice has taken away
        List<String> avoided = choices.avoided();
        ClusterView view = cluster.view();
        Map<NodeId, SpreadReport> reports = new HashMap<>();
        for (NodeView node : SpreadSurvey.members(view)) {
            reports.put(node.id(), reportOf(node));
        }
        if (!reports.keySet().containsAll(SpreadSurvey.primaries(view))) {
            throw new IOException("a primary has failed");
        }
        SpreadSurvey survey = new SpreadSurvey(view, reports);
        choices.allow(avoided.stream().filter(survey.machinesWithPrimaries()::contains).toList());
        return survey;
    }

    private SpreadReport reportOf(NodeView node) throws IOException {
        return node.is(NodeFlag.MYSELF) ? member.report() : SpreadReport.parse(ask(node, "CLUSTER", "SPREAD", "REPORT"));
    }

    private String ask(NodeView node, String... words) throws IOException {
        try (NodeConnection connection = nodes.open(node)) {
            return connection.order(words);
        } catch (IOException failure) {
            throw new IOException(node.address() + ": " + failure.getMessage(), failure);
        }
    }

    private void carryOut(Move move, ClusterView view) throws IOException {
        NodeView replica = Objects.requireNonNull(view.node(move.replica()));
        log.notice("Asking replica " + replica.address() + " to take over, to spread the primaries (cluster-spread-primaries)");
        if (replica.is(NodeFlag.MYSELF)) {
            member.replace(move.primary().hex());
        } else {
            ask(replica, "CLUSTER", "SPREAD", "REPLACE", move.primary().hex());
        }
        if (!awaitPromotion(replica.id())) {
            throw new IOException(replica.address() + " has not taken over in time");
        }
    }

    private boolean awaitPromotion(NodeId node) {
        return cluster.reaches(view -> SpreadSurvey.primaries(view).contains(node), FAILOVER_MS);
    }

    /** This node has got CLUSTER FAILOVER. */
    private void ordered() {
        ClusterView view = cluster.view();
        NodeId followed = view.myself().primary();
        NodeView primary = followed == null ? null : view.node(followed);
        if (primary != null && member.isEnabled() && watchedOrders.tryAcquire()) {
            NodeThreads.executeOrDrop(background, () -> noteChoice(primary, view.myself().id()));
        }
    }

    private void noteChoice(NodeView primary, NodeId me) {
        try {
            SpreadReport former = reportOf(primary);
            if (!former.leaving() && awaitPromotion(me)) {
                choices.chosen(true);
                choices.avoid(former.machine());
                // at once: if that machine fails before the next round, it seems to have been emptied
                survey();
            }
        } catch (IOException failure) {
            // an operator who replaces a lost primary makes no choice
            log.verbose("No report after CLUSTER FAILOVER: " + failure.getMessage());
        } finally {
            watchedOrders.release();
        }
    }

    @Override
    public void close() {
        background.shutdownNow();
        NodeThreads.awaitTermination(background, END_MS);
        choices.close();
    }
}
