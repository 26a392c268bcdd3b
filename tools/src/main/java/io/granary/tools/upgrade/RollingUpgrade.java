package io.granary.tools.upgrade;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Failover;
import io.granary.tools.cluster.Failover.Manner;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Spreading;
import io.granary.tools.cluster.Stability;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.WarmUps;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Restarts all nodes of a cluster, shard by shard: first the replicas of a shard, then a replica takes over, and the former primary
 * restarts as a replica. So no node restarts while it serves slots.
 *
 * <p>No plan is kept. Before each step, the cluster is surveyed, and the next node follows from the survey. So an upgrade continues where
 * it was interrupted, also after a failover in between. A node is done if its process has started after the upgrade began.
 */
public final class RollingUpgrade {

    /** INFO shows the uptime in whole seconds, and the beginning of the upgrade is a whole second, too. */
    private static final long ROUNDING_SECONDS = 2;
    private static final int SURVEY_MS = 250;

    private final List<Address> seeds;
    private final Access access;
    private final int timeoutMs;
    private final RestartCommand command;
    private final Instant begun;
    private final Accepted accepted;
    private final News news;
    private final Set<String> restarted = new HashSet<>();
    /** Whether a node has come back with another build in this run. */
    private boolean sawNewBuild;
    /** Whether a node has come back with its former build in this run. */
    private boolean sawFormerBuild;

    /**
     * What the operator accepts.
     *
     * @param sameVersion that nodes come back with the build that they had
     * @param unsaved that nodes lose the settings and users that exist only in their memory
     */
    public record Accepted(boolean sameVersion, boolean unsaved) {}

    /** Learns of each step. */
    public interface News {

        /** A node begins to restart. */
        void restarting(NodeReport node);

        /** A node has restarted, and the cluster is in order again. */
        void restarted(NodeReport before, NodeReport after, double seconds);

        void tookOver(Failover.Outcome outcome);

        /** The upgrade waits for this reason. */
        void waiting(String reason);
    }

    /**
     * @param seeds the nodes of the cluster
     * @param timeoutMs how long a step may take without any progress
     * @param begun when the upgrade began: {@link #beginning}, perhaps that of an earlier run
     */
    public RollingUpgrade(
            List<Address> seeds, Access access, int timeoutMs, RestartCommand command, Instant begun, Accepted accepted, News news) {
        this.seeds = seeds;
        this.access = access;
        this.timeoutMs = timeoutMs;
        this.command = command;
        this.begun = begun;
        this.accepted = accepted;
        this.news = news;
    }

    /**
     * The beginning of a new upgrade, a whole second. Each node of the cluster seems to have started before it, and each node that restarts
     * from now on seems to have started after it. So this method may wait for a node that has just started.
     */
    public static Instant beginning(Survey survey) throws IOException {
        long youngest = survey.answering().stream().mapToLong(RollingUpgrade::uptimeSeconds).min().orElse(ROUNDING_SECONDS);
        Deadline.pause(TimeUnit.SECONDS.toMillis(Math.max(0, ROUNDING_SECONDS - youngest)));
        return Instant.now().truncatedTo(ChronoUnit.SECONDS);
    }

    /** The nodes that have not restarted yet, in the order in which they would restart if no other node took over meanwhile. */
    public List<NodeReport> remaining(Survey survey) {
        return RestartOrder.remaining(survey, this::isDone);
    }

    private boolean isDone(NodeReport node) {
        return restarted.contains(node.id()) || !Instant.now().minusSeconds(uptimeSeconds(node)).isBefore(begun);
    }

    private static long uptimeSeconds(NodeReport node) {
        return node.info().number("uptime_in_seconds");
    }

    /** Restarts all nodes. An exception says what has stopped the upgrade, and what the operator can do. */
    public Survey run() throws IOException {
        try {
            return restartAll();
        } finally {
            Spreading.pause(survey().answering(), 0, access);
        }
    }

    private Survey restartAll() throws IOException {
        Survey survey = readyCluster();
        if (!remaining(survey).isEmpty()) {
            try (Links links = new Links(access.waiting(timeoutMs))) {
                refuse(RestartRules.undoableKeys(survey, links));
                if (!accepted.unsaved()) {
                    UnsavedState.requireNone(survey, remaining(survey), links);
                }
            }
        }
        // each node restarts once, and each primary hands over once; a failover in between needs one more step
        for (int steps = 3 * survey.reports().size(); steps > 0; steps--) {
            List<NodeReport> done = survey.reports().stream().filter(this::isDone).toList();
            List<NodeReport> remaining = remaining(survey);
            requireOneBuild(done);
            requireNewBuild(done, remaining);
            if (remaining.isEmpty()) {
                return survey;
            }
            try (Links links = new Links(access.waiting(timeoutMs))) {
                refuse(RestartRules.outage(survey, links));
            }
            pauseSpreading(survey);
            NodeReport next = remaining.getFirst();
            if (next.slots().isEmpty()) {
                restart(next);
            } else {
                handOver(survey, next);
            }
            survey = readyCluster();
        }
        throw new ClusterUnhealthy("the primaries of the cluster change again and again; the logs of the nodes say why");
    }

    /** An earlier run that was interrupted may have left a node stopped. If the cluster does without this node, this method starts it. */
    public void startStoppedNode() throws IOException {
        Survey survey = survey();
        List<NodeReport> stopped = survey.unreachable();
        if (stopped.size() == 1 && !stopped.getFirst().id().isEmpty() && stopped.getFirst().slots().isEmpty()) {
            restart(stopped.getFirst());
        }
    }

    /** Otherwise the cluster might promote the node that restarts next. The pause outlasts a step and the wait for a sound cluster. */
    private void pauseSpreading(Survey survey) {
        Spreading.pause(survey.answering(), 2L * timeoutMs, access);
    }

    private void handOver(Survey survey, NodeReport primary) throws IOException {
        Failover failover = new Failover(survey, access);
        NodeReport replica = failover.candidate(primary, Manner.HAND_OVER, this::isDone).orElseThrow(() -> new ClusterUnhealthy(
                "no replica of " + primary.address() + " is in sync; granary check says why"));
        news.tookOver(failover.run(replica, Manner.HAND_OVER, Deadline.inMs(timeoutMs)).orElseThrow(() -> new ClusterUnhealthy(
                replica.address() + " has not taken over from " + primary.address() + " within " + timeoutMs / 1000.0
                        + " s; the logs of both nodes say why")));
    }

    private void restart(NodeReport node) throws IOException {
        news.restarting(node);
        SharedState shared = SharedState.of(node, access);
        long startNs = System.nanoTime();
        Process process = command.start(node.address());
        Restart restart = new Restart(node, command.lineFor(node.address()));
        Deadline deadline = Deadline.withoutProgress(timeoutMs, this::survey, this::pauseSpreading);
        String seen = "";
        while (true) {
            Survey survey = survey();
            restart.check(survey, process);
            if (restart.isComplete()) {
                restarted.add(node.id());
                // the former build of a node that was stopped is unknown
                if (node.reachable()) {
                    boolean same = node.build().equals(restart.after().build());
                    sawFormerBuild |= same;
                    sawNewBuild |= !same;
                }
                news.restarted(node, restart.after(), (System.nanoTime() - startNs) / 1e9);
                if (!accepted.unsaved()) {
                    shared.requireKept(restart.after(), access);
                }
                return;
            }
            if (!restart.phase().equals(seen)) {
                seen = restart.phase();
                pauseSpreading(survey);
                deadline = Deadline.withoutProgress(timeoutMs, this::survey, this::pauseSpreading);
            }
            if (deadline.passed()) {
                throw new ClusterUnhealthy(restart.reason());
            }
            Deadline.pause(SURVEY_MS);
        }
    }

    /** Waits until the cluster has no problem, and its new processes are fast enough to take over. */
    private Survey readyCluster() throws IOException {
        Survey survey = soundCluster();
        WarmUps warmUps = new WarmUps(survey.answering());
        if (warmUps.haveEnded()) {
            return survey;
        }
        Spreading.pause(survey.answering(), WarmUps.LIMIT_MS + 2L * timeoutMs, access);
        warmUps.await(access, news::waiting);
        return soundCluster();
    }

    /** Waits until the cluster has no problem. */
    private Survey soundCluster() throws IOException {
        Deadline deadline = Deadline.withoutProgress(timeoutMs, this::survey);
        while (true) {
            Survey survey = survey();
            Optional<String> problem = Stability.beforeRestart(survey);
            if (problem.isEmpty()) {
                return survey;
            }
            if (deadline.passed()) {
                throw new ClusterUnhealthy(problem.get());
            }
            Deadline.pause(SURVEY_MS);
        }
    }

    private Survey survey() {
        return Survey.spreadingFrom(seeds, access).members();
    }

    private static void refuse(Optional<String> reason) throws ClusterUnhealthy {
        if (reason.isPresent()) {
            throw new ClusterUnhealthy(reason.get());
        }
    }

    /** Finds a machine on which the new version was not installed. */
    private static void requireOneBuild(List<NodeReport> done) throws ClusterUnhealthy {
        if (done.stream().map(NodeReport::build).distinct().count() > 1) {
            throw new ClusterUnhealthy("after their restart, the nodes run different versions: " + Checkup.buildsText(done)
                    + ". Install the new version where it is missing, and restart this node");
        }
    }

    /**
     * Keeps a node that has come back unchanged from taking over. All nodes that are done run one build, so this build is the new one if
     * any node has changed to it. A run that continues has not seen the earlier restarts, and compares with the nodes that remain.
     */
    private void requireNewBuild(List<NodeReport> done, List<NodeReport> remaining) throws ClusterUnhealthy {
        if (accepted.sameVersion() || sawNewBuild || done.isEmpty()) {
            return;
        }
        NodeReport node = Collections.min(done, Comparator.comparingLong(RollingUpgrade::uptimeSeconds));
        if (sawFormerBuild || remaining.stream().anyMatch(other -> other.build().equals(node.build()))) {
            throw new ClusterUnhealthy("after its restart, " + node.address() + " still runs " + node.build() + ". Install the new version "
                    + "there, and restart this node. If it had the new version before, or you only want a restart, add --same-version");
        }
    }
}
