package io.granary.gossip.voters;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.PingExtension;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.VoterMessage.Kind;
import io.granary.gossip.failover.FailoverSafety;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.failover.Votes;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Advances this node through the versions of the voter list. {@link VoterListPaxos} ends a version with one list, and
 * {@link JointConsensus} ends a version with two. A node also adopts any later version in a message, before it processes the rest of that
 * message.
 */
public final class VoterChange {

    /** A forced version jumps beyond any that the lost voters may have reached. A random part distinguishes two forced lists. */
    private static final int FORCED_VERSION_JUMP = 1_000_000;

    private final ClusterState state;
    private final Messages messages;
    private final Votes votes;
    private final UnresolvedElections unresolved;
    private final RemoteGrants grants;
    private final Runnable dropReplies;
    private final VoterRequests requests;
    private final Set<Node> warnedOf = Collections.newSetFromMap(new WeakHashMap<>());

    private VoterListPaxos paxos;
    private @Nullable JointConsensus joint;
    /** When this node began to wait for the next version; -1 if it is not waiting. */
    private long sinceMs = -1;

    /** @param dropReplies makes the other components discard the replies of the previous version */
    public VoterChange(ClusterState state, Messages messages, FailoverSafety safety, RemoteGrants grants, Runnable dropReplies) {
        this.state = state;
        this.messages = messages;
        this.votes = safety.votes();
        this.unresolved = safety.unresolved();
        this.grants = grants;
        this.dropReplies = dropReplies;
        requests = new VoterRequests(state);
        paxos = new VoterListPaxos(state, messages, votes, StoredVoters.NONE);
    }

    public void restore(StoredVoters stored) {
        enter(stored.list(), stored);
        state.nodes().forEach(node -> node.witness = stored.witnesses().contains(node.id));
    }

    public StoredVoters stored() {
        return new StoredVoters(state.voters.list(), paxos.promised(), paxos.accepted(),
                state.nodes().stream().filter(node -> node.witness && state.voters.names(node)).map(node -> node.id).toList());
    }

    private void enter(VoterList list, StoredVoters promises) {
        state.voters.list(list);
        paxos = new VoterListPaxos(state, messages, votes, promises);
        joint = list.isChanging() ? new JointConsensus(state, messages, votes, grants) : null;
        sinceMs = -1;
    }

    private void adopt(VoterList list) {
        enter(list, StoredVoters.NONE);
        state.notice((list.isChanging() ? "The voters change to " : "The voters are ")
                + (list.target().isEmpty() ? "the masters with slots" : list.target()) + " (version " + list.version() + ")");
        state.changedDurably();
        dropReplies.run();
        for (Node voter : state.voters.all()) {
            Link link = voter.openLink();
            if (link != null && state.myself.ownsSlots()) {
                messages.probe(link, false);
            }
        }
    }

    private void announce(VoterList list) {
        adopt(list);
        messages.broadcastToGranaryNodes();
    }

    /** Called when this node has left its cluster. */
    public void reset() {
        requests.refuseAll("This node was reset");
        enter(VoterList.FIRST, StoredVoters.NONE);
        dropReplies.run();
    }

    public void onRequest(long requestId, OperatorRequest.SetVoters request) {
        List<NodeId> voters = requests.admit(requestId, request, isOverdue());
        VoterList list = state.voters.list();
        if (voters != null && request.force() && !(list.forced() && list.target().equals(voters))) {
            state.warning("CLUSTER VOTERS FORCE discards the state that only the unreachable nodes have."
                    + " Do not restart them with their files");
            announce(new VoterList(list.version() + FORCED_VERSION_JUMP + state.random.nextInt(FORCED_VERSION_JUMP),
                    list.voters(), voters, true));
        }
    }

    /** Whether new members must wait for the next version: see {@link VoterListPaxos}. */
    public boolean isMembershipFrozen() {
        return paxos.isMembershipFrozen();
    }

    /** Whether a member has a different list in this version. A node that has joined two clusters introduces their nodes to each other. */
    public boolean isOfAnotherCluster(Node sender, BusMessage message) {
        VoterList own = state.voters.list();
        boolean other = message instanceof BusMessage.Heartbeat heartbeat && heartbeat.voters().version() == own.version()
                && !heartbeat.voters().equals(own);
        if (other && warnedOf.add(sender)) {
            state.warning("Node " + sender + " is ignored, because it has other voters in the same version. If it belongs to another"
                    + " cluster, remove it with CLUSTER FORGET");
        }
        return other;
    }

    /** Called first for each message of a member. {@code newest} says whether it is the newest message of its sender. */
    public void onMessage(Link link, Node sender, BusMessage message, boolean newest) {
        sender.countsNamedVoters = message.header().has(BusHeader.COUNTS_NAMED_VOTERS);
        if (newest && sender.witness != message.header().has(BusHeader.WITNESS)) {
            sender.witness = !sender.witness;
            state.learned(true);
        }
        if (message instanceof BusMessage.Heartbeat heartbeat && !isForNonMember(heartbeat)) {
            VoterList received = heartbeat.voters();
            link.votersVersion = Math.max(link.votersVersion, received.version());
            if (received.version() > state.voters.list().version()) {
                adopt(received);
            }
        }
    }

    private static boolean isForNonMember(BusMessage.Heartbeat heartbeat) {
        VoterMessage message = heartbeat.extension(VoterMessage.class);
        return message != null && message.kind() == Kind.STRANGER;
    }

    /** Called for each heartbeat of a member, after the rest of it was processed. */
    public void onHeartbeat(Link link, Node sender, BusMessage.Heartbeat heartbeat) {
        VoterMessage message = heartbeat.extension(VoterMessage.class);
        if (message == null || isForNonMember(heartbeat)) {
            return;
        }
        if (heartbeat.voters().version() < state.voters.list().version()) {
            messages.pong(link);
        } else if (joint == null) {
            paxos.onMessage(link, sender, message);
        } else if (message.kind() == Kind.LEARN) {
            joint.sendState(link,
                    Objects.requireNonNullElse(heartbeat.extension(PingExtension.KnownClaims.class), PingExtension.KnownClaims.NONE));
        } else if (message.kind() == Kind.TAUGHT) {
            unresolved.adoptContests(heartbeat);
            joint.onStateReceived(sender);
        } else if (message.kind() == Kind.READY) {
            joint.onReady(sender);
        }
    }

    /** Called after every input, before replies are counted. */
    public void step() {
        List<NodeId> chosen = joint == null ? paxos.step(requests.requested()) : null;
        if (chosen != null) {
            announce(state.voters.list().changingTo(chosen));
        }
        if (joint != null && joint.step()) {
            announce(state.voters.list().completed());
        }
        sinceMs = joint == null && paxos.accepted() == null ? -1 : sinceMs < 0 ? state.nowMs : sinceMs;
        requests.step(this::awaited);
    }

    private List<NodeId> awaited() {
        return joint == null ? paxos.missing() : joint.awaited().stream().map(node -> node.id).toList();
    }

    /** The nodes that an overdue change is waiting for. */
    public List<NodeId> overdue() {
        return isOverdue() ? awaited() : List.of();
    }

    private boolean isOverdue() {
        return sinceMs >= 0 && state.nowMs - sinceMs > VoterRequests.TIMEOUT_MS;
    }
}
