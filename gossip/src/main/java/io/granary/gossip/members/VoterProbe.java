package io.granary.gossip.members;

import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import java.util.ArrayList;
import java.util.List;

/**
 * Synchronizes the failure detectors of the voters in a large cluster.
 *
 * <p>A voter suspects a node one node timeout after its own ping, and a FAIL needs a majority. In a large cluster, the pings of the voters
 * are spread over up to half a node timeout. If a third of the primaries is down, the majority needs three quarters of the remaining
 * voters, and would wait for the late ones. A voter whose ping to another voter is overdue therefore pings all voters, and prompts them to
 * do the same. It does so at most once per half node timeout, the interval at which nodes ping each other anyway.
 */
public final class VoterProbe {

    private static final long OVERDUE_MS = 300;

    private final ClusterState state;
    private final Messages messages;
    private long nextMs;

    public VoterProbe(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    public void tick() {
        if (mayBegin()) {
            state.nodes().stream().filter(this::isOverdue).findFirst().ifPresent(overdue -> {
                List<Link> voters = voters();
                voters.forEach(link -> messages.report(link, List.of(overdue)));
                ping(voters);
            });
        }
    }

    /** Joins the probe of another voter. Its prompt is an unsolicited pong about one node that has a pending ping and is not failing. */
    public void onHeartbeat(Link link, BusMessage.Heartbeat heartbeat) {
        if (link.inbound && heartbeat.type() == MessageType.PONG && heartbeat.gossip().size() == 1 && mayBegin()) {
            GossipEntry entry = heartbeat.gossip().getFirst();
            if (entry.pingSentS() != 0 && !entry.is(NodeFlag.PFAIL) && !entry.is(NodeFlag.FAIL)) {
                ping(voters());
            }
        }
    }

    private boolean mayBegin() {
        return state.ownerCount() > PingScheduler.SMALL_CLUSTER && state.voters.includesAsOwner(state.myself) && state.nowMs >= nextMs;
    }

    private boolean isOverdue(Node node) {
        return node.ownsSlots() && !node.isFailing() && node.openLink() != null && node.pingSentMs != 0
                && state.nowMs - Math.max(node.pingSentMs, node.dataReceivedMs) > OVERDUE_MS + node.roundTrip.ms();
    }

    /** The links to the voters that have replied to their last ping. */
    private List<Link> voters() {
        List<Link> links = new ArrayList<>();
        for (Node node : state.nodes()) {
            Link link = node.openLink();
            if (link != null && node.ownsSlots() && node.pingSentMs == 0) {
                links.add(link);
            }
        }
        return links;
    }

    private void ping(List<Link> voters) {
        nextMs = state.nowMs + state.settings.nodeTimeoutMs() / 2;
        state.keepTicking();
        voters.forEach(link -> messages.probe(link, false));
    }
}
