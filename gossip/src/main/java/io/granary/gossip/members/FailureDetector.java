package io.granary.gossip.members;

import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.failover.Pledges;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.GossipSection;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The failure detector. A single node only suspects another (PFAIL), when a node timeout has passed since its ping without any data from
 * that node on any link. If a connection broke and the node's host refuses new ones, the suspicion starts as soon as this node's pledge to
 * it has expired. Failure reports spread by gossip, and are sent at once to the nodes that can act on them. When a majority of the voters
 * reports the same node within two node timeouts, it has failed (FAIL). The first node to see that majority broadcasts it.
 *
 * <p>This agreement is weak, because the reports are collected over time. That is sufficient: a FAIL only permits an election, which needs
 * the votes of a majority in one epoch. Without an election, the FAIL is cleared when the node replies again.
 */
public final class FailureDetector {

    /** A failure report is valid for this many node timeouts. A failed primary that replies again keeps its FAIL for the same time. */
    private static final int REPORT_VALIDITY_TIMEOUTS = 2;

    private static final long EARLY_FAIL_UNDO_MS = 4000;

    private static final long PING_INTERVAL_MS = 200;

    /** How far the clock of another node may be ahead of ours. */
    private static final long CLOCK_TOLERANCE_MS = 500;

    /** The number of voters to which a new failure report is sent at once. */
    private static final int REPORT_FANOUT = 8;

    /** An arbitrary odd number that scatters hash codes. */
    private static final int SCATTER = 0x9E3779B1;

    private final ClusterState state;
    private final Messages messages;
    private final Pledges pledges;

    /** The nodes whose hosts refuse connections, each with the time of the first refusal. */
    private final Map<Node, Long> refusing = new LinkedHashMap<>();

    private final Set<Node> unreported = new LinkedHashSet<>();
    private long ignoreReportsUntilMs;

    public FailureDetector(ClusterState state, Messages messages, Pledges pledges) {
        this.state = state;
        this.messages = messages;
        this.pledges = pledges;
    }

    /**
     * Called after this process was stalled for the given time. The other nodes were not silent, so that time does not count against them.
     * Failure reports that were queued in the sockets meanwhile would look new, so they are ignored.
     */
    public void onStall(long stallMs) {
        ignoreReportsUntilMs = state.nowMs + state.settings.nodeTimeoutMs() / 2;
        refusing.clear();
        for (Node node : state.nodes()) {
            node.pingSentMs = node.pingSentMs == 0 ? 0 : node.pingSentMs + stallMs;
            node.failureReports.clear();
        }
    }

    public void tick() {
        for (Node node : state.nodes()) {
            if (node == state.myself || node.is(NodeFlag.HANDSHAKE) || node.pingSentMs == 0) {
                continue;
            }
            long silenceMs = Math.min(state.nowMs - node.pingSentMs, state.nowMs - node.dataReceivedMs);
            if (silenceMs > state.settings.nodeTimeoutMs()) {
                // A primary that had no replica to wait for may have served since. If it still counted as behind, no replica would replace
                // it.
                node.behind = node.behind && hasReplicaWithMore(node);
                if (!node.isFailing()) {
                    suspect(node);
                }
            }
        }
    }

    /** Handles a new version of the voter list, in which a suspicion may now have a majority. */
    public void votersChanged() {
        state.nodes().stream().filter(node -> node.is(NodeFlag.PFAIL)).forEach(this::suspect);
    }

    private void suspect(Node node) {
        node.flags.add(NodeFlag.PFAIL);
        state.out.log(Output.Level.DEBUG, "*** NODE " + node + " possibly failing");
        state.changedLazySave();
        unreported.add(node);
        failIfAgreed(node);
    }

    /**
     * Handles a previously connected node that no longer listens at its address: its host has refused the connection, or a different node
     * has replied. A primary that cannot be replaced gets the whole node timeout to come back. That applies to a primary without a replica,
     * and to one of two voters: the other one is no majority, and would only stop serving its own slots earlier.
     */
    public void refused(Node node) {
        if (node.isFailing() || state.nowMs < ignoreReportsUntilMs || (node.ownsSlots() && !hasReplica(node))
                || (state.voters.includes(node) && !state.voters.isMajority(other -> other != node))) {
            return;
        }
        refusing.putIfAbsent(node, state.nowMs);
    }

    /**
     * Handles the newest message of a node. A primary that has lost data is treated as failing if a replica has more. A healthy node that
     * is still marked as PFAIL or FAIL is pinged, because only a pong clears the flag.
     */
    public void onMessage(Node node) {
        if (node.behind) {
            if (node.ownsSlots() && hasReplicaWithMore(node)) {
                if (node.isFailing()) {
                    failIfAgreed(node);
                } else {
                    suspect(node);
                }
            }
        } else if (node.isFailing() && node.link != null && node.link.up && state.nowMs - node.lastPingMs > PING_INTERVAL_MS) {
            messages.probe(node.link);
        }
    }

    private boolean hasReplica(Node primary) {
        return state.nodes().stream().anyMatch(node -> node.primary == primary && !node.isFailing());
    }

    private boolean hasReplicaWithMore(Node primary) {
        return state.nodes().stream()
                .anyMatch(node -> node.primary == primary && !node.isFailing() && state.records.hasMore(node, primary));
    }

    /** Suspects the nodes that have refused connections, and sends new failure reports. Called after every input. */
    public void step() {
        if (!refusing.isEmpty()) {
            refusing.entrySet().removeIf(each -> each.getKey().isFailing() || isBack(each.getKey(), each.getValue()));
            for (Node node : refusing.keySet().toArray(Node[]::new)) {
                if (!pledges.isBoundTo(node)) {
                    refusing.remove(node);
                    suspect(node);
                }
            }
        }
        if (!unreported.isEmpty()) {
            report();
        }
    }

    private boolean isBack(Node node, long refusedMs) {
        return node.dataReceivedMs >= refusedMs
                || node.inbound != null
                || (node.link != null && node.link.up)
                || state.node(node.id) != node;
    }

    /**
     * Sends new failure reports to the nodes that can act on them: the replicas of the suspect, and some voters. All senders choose the
     * same voters, so that one of them soon has the reports of a majority. A broadcast by every node would flood a large cluster. Each
     * recipient gets one message with the suspects that concern it.
     */
    private void report() {
        unreported.removeIf(node -> !node.isFailing() || state.node(node.id) != node);
        if (state.voters.includes(state.myself)) {
            Map<Link, List<Node>> reports = new LinkedHashMap<>();
            unreported.stream().limit(GossipSection.MAX_ENTRIES).forEach(suspect ->
                    recipients(suspect).forEach(link -> reports.computeIfAbsent(link, _ -> new ArrayList<>()).add(suspect)));
            reports.forEach(messages::report);
        }
        unreported.clear();
    }

    private List<Link> recipients(Node suspect) {
        List<Link> recipients = new ArrayList<>();
        List<Link> voters = new ArrayList<>();
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link == null || node == state.myself || node == suspect || node.isFailing()) {
                continue;
            }
            if (node.primary == suspect) {
                recipients.add(link);
            } else if (state.voters.includes(node)) {
                voters.add(link);
            }
        }
        int salt = suspect.id.hashCode();
        voters.sort(Comparator.comparingInt(link -> (link.peer().id.hashCode() ^ salt) * SCATTER));
        recipients.addAll(voters.subList(0, Math.min(voters.size(), REPORT_FANOUT)));
        return recipients;
    }

    /** Handles a pong, which clears a PFAIL, and in some cases a FAIL. */
    public void onPong(Node node) {
        if (node.behind) {
            return;
        }
        if (node.flags.remove(NodeFlag.PFAIL)) {
            state.changedLazySave();
        } else if (node.is(NodeFlag.FAIL)) {
            clearIfPossible(node);
        }
    }

    private void clearIfPossible(Node node) {
        if (node.isReplica() || node.slotCount() == 0) {
            clear(node, (node.isReplica() ? "replica" : "master without slots") + " is reachable again.");
        } else if (node.resumedServing) {
            clear(node, "serves its slots again, since no replica has more data.");
        } else if (state.nowMs - node.failedMs > failUndoMs(node)) {
            clear(node, "is reachable again and nobody is serving its slots after some time.");
        }
    }

    /**
     * How long a failed primary that replies again keeps its FAIL, so that a replica can replace it. The time is shorter if it was marked
     * as failed before a node timeout had passed.
     */
    private long failUndoMs(Node node) {
        long timeoutMs = state.settings.nodeTimeoutMs();
        boolean early = node.failedMs - node.dataReceivedMs < timeoutMs;
        return early ? Math.min(timeoutMs * REPORT_VALIDITY_TIMEOUTS, EARLY_FAIL_UNDO_MS) : timeoutMs * REPORT_VALIDITY_TIMEOUTS;
    }

    private void clear(Node node, String reason) {
        state.notice("Clear FAIL state for node " + node + ": " + reason);
        node.flags.remove(NodeFlag.FAIL);
        state.changedLazySave();
    }

    /** Handles a gossip entry, which says whether its sender regards a node as failing. Only the reports of voters count. */
    public void reported(Node node, Node reporter, GossipEntry entry) {
        // Gossip omits a failed node without an address, so a reporter that has missed the FAIL would never collect a majority.
        if (entry.is(NodeFlag.PFAIL) && node.is(NodeFlag.FAIL) && node.is(NodeFlag.NOADDR)) {
            messages.sendFail(reporter, node);
        }
        if (!state.voters.includes(reporter) || state.nowMs < ignoreReportsUntilMs) {
            return;
        }
        if (entry.is(NodeFlag.FAIL) || entry.is(NodeFlag.PFAIL)) {
            if (node.failureReports.put(reporter, state.nowMs) == null) {
                state.verbose("Node " + reporter + " reported node " + node + " as not reachable.");
            }
            failIfAgreed(node);
        } else if (!node.failureReports.isEmpty() && node.failureReports.remove(reporter) != null) {
            state.verbose("Node " + reporter + " reported node " + node + " is back online.");
        }
    }

    /** The number of other voters that have recently reported the node as failing. */
    public int reports(Node node) {
        long oldestMs = state.nowMs - state.settings.nodeTimeoutMs() * REPORT_VALIDITY_TIMEOUTS;
        node.failureReports.entrySet().removeIf(report -> report.getValue() < oldestMs || !state.voters.includes(report.getKey()));
        return node.failureReports.size();
    }

    /**
     * Marks a suspected node as FAIL if a majority agrees. A primary that reports that it has lost data counts as a reporter against
     * itself, because a small cluster may have no other voter. That report expires like any other.
     */
    private void failIfAgreed(Node node) {
        boolean reportsItself = node.behind && node.ownsSlots()
                && state.nowMs - node.dataReceivedMs <= state.settings.nodeTimeoutMs() * REPORT_VALIDITY_TIMEOUTS;
        // This runs for each report, so the reports are checked one by one only if they may be enough with this node and the suspect.
        int needed = state.voters.quorum() - 2;
        if (!node.is(NodeFlag.PFAIL) || node.failureReports.size() < needed || reports(node) < needed || !state.voters.isMajority(
                voter -> voter == state.myself || (voter == node && reportsItself) || node.failureReports.containsKey(voter))) {
            return;
        }
        state.notice("Marking node " + node + " as failing (quorum reached).");
        fail(node);
        messages.broadcastFail(node);
    }

    private void fail(Node node) {
        node.flags.remove(NodeFlag.PFAIL);
        node.flags.add(NodeFlag.FAIL);
        node.failedMs = state.nowMs;
        node.resumedServing = false;
        state.changedLazySave();
    }

    /** Handles a FAIL message, whose sender has seen that a majority agrees. */
    public void onFail(BusMessage.Fail message, Node sender) {
        Node node = state.node(message.node());
        if (node != null && node != state.myself && !node.is(NodeFlag.FAIL) && !node.is(NodeFlag.HANDSHAKE)) {
            state.notice("FAIL message received from " + sender + " about " + node);
            fail(node);
        }
    }

    /**
     * Adopts the time of a pong that another node has received, if this node has no pending ping to that node and no failure reports about
     * it. This saves a ping. The time comes from another clock, so a time in the future is ignored, and an older one changes nothing.
     */
    public void onGossip(Node node, GossipEntry entry) {
        long pongMs = entry.pongReceivedS() * 1000;
        boolean alive = !entry.is(NodeFlag.FAIL) && !entry.is(NodeFlag.PFAIL);
        boolean later = pongMs > node.pongReceivedMs && pongMs <= state.nowMs + CLOCK_TOLERANCE_MS;
        if (alive && later && node.pingSentMs == 0 && reports(node) == 0) {
            node.pongReceivedMs = pongMs;
        }
    }
}
