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
 * Which nodes have failed. One node alone only suspects another (PFAIL): a node timeout has passed since it sent a ping,
 * and no byte came from the node meanwhile, on any link. If a connection broke and the node's host says that no process
 * listens on the port any more, the suspicion begins as soon as this node's pledge to it has ended. Suspicions travel in
 * gossip, and at once to the nodes that can act on them. When a majority of the voters
 * suspects the same node within two timeouts, it has failed (FAIL). The node that notices it first tells all others.
 *
 * <p>The agreement is weak, because the majority is collected over some time. That is enough: a FAIL only permits an
 * election, which needs the votes of a majority in one epoch. A FAIL without an election is taken back when the node
 * answers again.
 */
public final class FailureDetector {

    /**
     * A failure report is valid for this many node timeouts. A failed primary that answers again must wait equally long before
     * its FAIL is removed.
     */
    private static final int VALIDITY = 2;

    private static final long EARLY_PATIENCE_MS = 4000;

    private static final long ASK_MS = 200;

    /** How far the clock of another node may be ahead of ours. */
    private static final long CLOCK_TOLERANCE_MS = 500;

    /** The number of voters that are told about a new suspicion at once. */
    private static final int LISTENERS = 8;

    /** An arbitrary odd number that scatters hash codes. */
    private static final int SCATTER = 0x9E3779B1;

    private final ClusterState state;
    private final Messages messages;
    private final Pledges pledges;

    /** The nodes whose hosts refuse connections, each with the time of the first refusal. */
    private final Map<Node, Long> refusing = new LinkedHashMap<>();

    private final Set<Node> unreported = new LinkedHashSet<>();
    private long deafUntilMs;

    public FailureDetector(ClusterState state, Messages messages, Pledges pledges) {
        this.state = state;
        this.messages = messages;
        this.pledges = pledges;
    }

    /**
     * This process was stalled for this time. The other nodes were not silent, so the time does not count against them. Failure
     * reports that arrived meanwhile still wait in the sockets and would look new, so they are ignored.
     */
    public void wasAbsent(long absenceMs) {
        deafUntilMs = state.nowMs + state.settings.nodeTimeoutMs() / 2;
        refusing.clear();
        for (Node node : state.nodes()) {
            node.pingSentMs = node.pingSentMs == 0 ? 0 : node.pingSentMs + absenceMs;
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
                // A primary that had no replica to wait for may have served since. If it still counted as back, none would replace it.
                node.behind = node.behind && hasReplicaWithMore(node);
                if (!node.isFailing()) {
                    suspect(node);
                }
            }
        }
    }

    /** The list of voters has another version, in which a suspicion may find a majority. */
    public void votersChanged() {
        state.nodes().stream().filter(node -> node.is(NodeFlag.PFAIL)).forEach(this::suspect);
    }

    private void suspect(Node node) {
        node.flags.add(NodeFlag.PFAIL);
        state.out.log(Output.Level.DEBUG, "*** NODE " + node + " possibly failing");
        state.changedSoft();
        unreported.add(node);
        failIfAgreed(node);
    }

    /**
     * A node that was connected before no longer listens at its address: its host has refused the connection, or another node
     * has answered. A primary that no replica can replace keeps the whole node timeout to come back: one without a replica, and one of two
     * voters, because the other one is no majority. The other one would only stop to serve its own slots earlier.
     */
    public void refused(Node node) {
        if (node.isFailing() || state.nowMs < deafUntilMs || (node.ownsSlots() && !hasReplica(node))
                || (state.voters.includes(node) && !state.voters.isMajority(other -> other != node))) {
            return;
        }
        refusing.putIfAbsent(node, state.nowMs);
    }

    /**
     * A node has sent a message that is newer than all before. If it is a primary that has lost data and a replica has more
     * or may stand in, this node treats it as failing. If a healthy node is still marked as PFAIL or FAIL, this node pings it, since
     * only the answer to a ping removes the mark.
     */
    public void heard(Node node) {
        if (node.behind) {
            if (node.ownsSlots() && hasReplicaWithMore(node)) {
                if (node.isFailing()) {
                    failIfAgreed(node);
                } else {
                    suspect(node);
                }
            }
        } else if (node.isFailing() && node.link != null && node.link.up && state.nowMs - node.askedMs > ASK_MS) {
            messages.inquire(node.link);
        }
    }

    private boolean hasReplica(Node primary) {
        return state.nodes().stream().anyMatch(node -> node.primary == primary && !node.isFailing());
    }

    private boolean hasReplicaWithMore(Node primary) {
        return state.nodes().stream()
                .anyMatch(node -> node.primary == primary && !node.isFailing() && state.records.hasMore(node, primary));
    }

    /** To be called after every input: suspects nodes that have refused connections, and reports what has changed. */
    public void step() {
        if (!refusing.isEmpty()) {
            refusing.entrySet().removeIf(each -> each.getKey().isFailing() || isBack(each.getKey(), each.getValue()));
            for (Node node : refusing.keySet().toArray(Node[]::new)) {
                if (!pledges.bind(node)) {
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
     * Tells new suspicions to the nodes that can act on them: the replicas of the suspect, and some voters. All senders
     * choose the same voters, so that one of them soon has the reports of a majority. If all nodes told all others, a large
     * cluster would be flooded. Each listener gets one message with the suspects that concern it.
     */
    private void report() {
        unreported.removeIf(node -> !node.isFailing() || state.node(node.id) != node);
        if (state.voters.includes(state.myself)) {
            Map<Link, List<Node>> reports = new LinkedHashMap<>();
            unreported.stream().limit(GossipSection.ENTRIES_LIMIT).forEach(suspect ->
                    listeners(suspect).forEach(link -> reports.computeIfAbsent(link, _ -> new ArrayList<>()).add(suspect)));
            reports.forEach(messages::report);
        }
        unreported.clear();
    }

    private List<Link> listeners(Node suspect) {
        List<Link> listeners = new ArrayList<>();
        List<Link> voters = new ArrayList<>();
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link == null || node == state.myself || node == suspect || node.isFailing()) {
                continue;
            }
            if (node.primary == suspect) {
                listeners.add(link);
            } else if (state.voters.includes(node)) {
                voters.add(link);
            }
        }
        int salt = suspect.id.hashCode();
        voters.sort(Comparator.comparingInt(link -> (link.peer().id.hashCode() ^ salt) * SCATTER));
        listeners.addAll(voters.subList(0, Math.min(voters.size(), LISTENERS)));
        return listeners;
    }

    /** A node has answered a ping. This ends a PFAIL, and in some cases a FAIL. */
    public void answered(Node node) {
        if (node.behind) {
            return;
        }
        if (node.flags.remove(NodeFlag.PFAIL)) {
            state.changedSoft();
        } else if (node.is(NodeFlag.FAIL)) {
            clearIfPossible(node);
        }
    }

    private void clearIfPossible(Node node) {
        if (node.isReplica() || node.slotCount() == 0) {
            clear(node, (node.isReplica() ? "replica" : "master without slots") + " is reachable again.");
        } else if (node.waited) {
            clear(node, "serves its slots again, since no replica has more data.");
        } else if (state.nowMs - node.failedMs > patienceMs(node)) {
            clear(node, "is reachable again and nobody is serving its slots after some time.");
        }
    }

    /**
     * How long a failed primary that answers again keeps its FAIL, so that a replica can replace it. If it was marked as failed
     * before a node timeout had passed, the time is shorter.
     */
    private long patienceMs(Node node) {
        long timeoutMs = state.settings.nodeTimeoutMs();
        boolean early = node.failedMs - node.dataReceivedMs < timeoutMs;
        return early ? Math.min(timeoutMs * VALIDITY, EARLY_PATIENCE_MS) : timeoutMs * VALIDITY;
    }

    private void clear(Node node, String why) {
        state.notice("Clear FAIL state for node " + node + ": " + why);
        node.flags.remove(NodeFlag.FAIL);
        state.changedSoft();
    }

    /** A node has reported in its gossip whether another node fails. Only reports of voters count. */
    public void reported(Node node, Node reporter, GossipEntry entry) {
        // Gossip omits a failed node without an address. So a reporter that has missed the FAIL would never collect a majority.
        if (entry.is(NodeFlag.PFAIL) && node.is(NodeFlag.FAIL) && node.is(NodeFlag.NOADDR)) {
            messages.tellFail(reporter, node);
        }
        if (!state.voters.includes(reporter) || state.nowMs < deafUntilMs) {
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
        long oldestMs = state.nowMs - state.settings.nodeTimeoutMs() * VALIDITY;
        node.failureReports.entrySet().removeIf(report -> report.getValue() < oldestMs || !state.voters.includes(report.getKey()));
        return node.failureReports.size();
    }

    /**
     * Marks a suspected node as FAIL if a majority agrees. A primary that says that it has lost data counts as a reporter
     * against itself, since a small cluster may have no other voter. That report expires like any other.
     */
    private void failIfAgreed(Node node) {
        boolean reportsItself = node.behind && node.ownsSlots()
                && state.nowMs - node.dataReceivedMs <= state.settings.nodeTimeoutMs() * VALIDITY;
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
        node.waited = false;
        state.changedSoft();
    }

    /** Another member has sent a FAIL message: it has seen that a majority agrees. */
    public void told(BusMessage.Fail message, Node sender) {
        Node node = state.node(message.node());
        if (node != null && node != state.myself && !node.is(NodeFlag.FAIL) && !node.is(NodeFlag.HANDSHAKE)) {
            state.notice("FAIL message received from " + sender + " about " + node);
            fail(node);
        }
    }

    /**
     * Another node has had a pong from a node. If this node has no open ping to that node and no failure reports about it, the
     * other's time of the pong counts here, which saves a ping. The time comes from another clock. So a time in the future is
     * not believed, and one in the past changes nothing.
     */
    public void heardOf(Node node, GossipEntry entry) {
        long pongMs = entry.pongReceivedS() * 1000;
        boolean alive = !entry.is(NodeFlag.FAIL) && !entry.is(NodeFlag.PFAIL);
        boolean later = pongMs > node.pongReceivedMs && pongMs <= state.nowMs + CLOCK_TOLERANCE_MS;
        if (alive && later && node.pingSentMs == 0 && reports(node) == 0) {
            node.pongReceivedMs = pongMs;
        }
    }
}
