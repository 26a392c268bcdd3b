package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RecoveryState.NodesFileState;
import io.granary.gossip.state.RemoteGrants;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;

/**
 * How a node that has started again learns what its nodes file may lack, in a cluster with a write quorum.
 *
 * <p>THE DANGER. The file may be an older copy, and nothing in it shows that. The node would serve slots that it has given away, and the
 * others would take its heartbeats for the end of its later claims. As a voter, it would not defend the decisions that it has stored.
 *
 * <p>THE RULE. After each start, the node asks all others. Their answers bring the owners, the grants and the contested nodes, as a vote
 * does. A node that knows a later claim of the asker returns that claim ({@link ForgottenClaims}), and does not believe what the asker
 * says of itself meanwhile.
 *
 * <p>WHEN IT ENDS. Each decision is known to at least half of the voters. So the node needs the answers of a majority without itself. With
 * three voters, these are both others. But a node that has merely crashed must be able to vote while one of them is lost. So it counts
 * itself after a short wait for the rest, unless its file has proven to be old.
 */
public final class Recall {
    /** The longest wait for further voters, from the moment when a majority has answered. It is at most the node timeout. */
    private static final long WAIT_MS = 2000;

    private static final long ASK_AGAIN_MS = 200;

    private final ClusterState state;
    private final Messages messages;
    private final RemoteGrants grants;
    private final ForgottenClaims forgotten;

    private final Set<Node> answered = new HashSet<>();

    /** The nodes that have answered when they could rely on their own files. */
    private final Set<Node> reliable = new HashSet<>();

    /** Since when a majority has answered; -1 if it has not. */
    private long majoritySinceMs = -1;

    /** @param arrived ends the import of a slot that this node turns out to have claimed */
    public Recall(ClusterState state, Messages messages, RemoteGrants grants, OwnRole role, StepDown stepDown, IntConsumer arrived) {
        this.state = state;
        this.messages = messages;
        this.grants = grants;
        this.forgotten = new ForgottenClaims(state, role, stepDown, arrived);
    }

    /** This node has started. */
    public void begin() {
        if (state.nodes().size() > 1) {
            state.data.enter(state.settings.replicas().writeQuorum() ? NodesFileState.RECALLING : NodesFileState.UNCHECKED);
            forgotten.noteFile();
        } else {
            state.data.enter(NodesFileState.TRUSTED);
        }
    }

    /** Whether the sender has just started, and says less of itself than this node knows. */
    public boolean mayHaveForgotten(Node sender, BusHeader header) {
        if (!recalls(header) || !sender.ownsSlots()) {
            return false;
        }
        return !header.isPrimary()
                || header.configEpoch() < sender.configEpoch()
                || (header.configEpoch() == sender.configEpoch() && !header.slots().containsAll(messages.claimsOf(sender)));
    }

    /** Whether the sender may lack a grant that its successor has to inherit. */
    public boolean mayLackGrants(BusHeader header) {
        return recalls(header) || (state.settings.replicas().writeQuorum() && header.requireStamp().behind());
    }

    private boolean recalls(BusHeader header) {
        return header.has(BusHeader.RECALLS) && state.settings.replicas().writeQuorum();
    }

    /** To be called for each message of a member, before this node takes over any claim from it. */
    public void heard(Link link, Node sender, BusMessage message) {
        BusHeader header = message.header();
        if (state.data.nodesFile() == NodesFileState.UNCHECKED) {
            state.data.enter(header.has(BusHeader.HAS_PROMISE) ? NodesFileState.RECALLING : NodesFileState.TRUSTED);
        }
        if (!(message instanceof BusMessage.Heartbeat heartbeat)) {
            return;
        }
        if (heartbeat.type() != MessageType.PONG && recalls(header)) {
            if (mayHaveForgotten(sender, header)) {
                messages.returnClaim(link, sender);
            }
            messages.tellGrants(link, grants.toldTo(sender));
        } else if (heartbeat.type() == MessageType.PONG && !link.inbound && state.data.recalls()) {
            told(link, sender, heartbeat);
        }
    }

    private void told(Link link, Node sender, BusMessage.Heartbeat pong) {
        BusHeader header = pong.header();
        PingExtension.ReturnedClaim claim = pong.extension(PingExtension.ReturnedClaim.class);
        if (claim != null) {
            forgotten.returned(claim);
        } else if (!header.has(BusHeader.COMPARES_OWNERS) || pong.extension(PingExtension.VotingShards.class) != null) {
            answered.add(sender);
            if (!header.has(BusHeader.RECALLS)) {
                reliable.add(sender);
            }
        } else if (header.requireStamp().answered() != 0) {
            // the first ping has asked for no owners, because its receiver might have been a Redis node
            sender.comparesOwners = true;
            messages.inquire(link);
        }
    }

    public void tick() {
        if (!state.data.recalls()) {
            return;
        }
        state.keepTicking();
        for (Node node : others()) {
            Link link = node.openLink();
            if (link != null && !reliable.contains(node) && !node.isFailing() && state.nowMs - node.askedMs > ASK_AGAIN_MS) {
                messages.inquire(link);
            }
        }
    }

    /** To be called after every input, when an election may have been won. A winner knows what its voters know. */
    public void step() {
        if (state.data.nodesFile() == NodesFileState.UNCHECKED && (state.nodes().size() == 1 || state.failover.elected)) {
            state.data.enter(NodesFileState.TRUSTED);
        } else if (state.data.recalls() && (state.failover.elected || (hasEnoughAnswers() && forgotten.areStored()))) {
            state.data.enter(NodesFileState.TRUSTED);
            answered.clear();
            reliable.clear();
            forgotten.end();
            state.changed();
            messages.broadcastClaims();
        }
    }

    /** The list of voters has another version. */
    public void votersChanged() {
        answered.clear();
        reliable.clear();
    }

    private boolean hasEnoughAnswers() {
        List<Node> voters = others().stream().filter(state.voters::includes).toList();
        boolean majority = state.voters.isEmpty() || state.voters.isMajority(node -> node == state.myself || answered.contains(node));
        if ((majority && answered.containsAll(voters.isEmpty() ? others() : voters))
                || state.voters.isMajority(reliable::contains, owner -> !UnresolvedElections.bars(owner, owner.configEpoch()))) {
            return true;
        }
        if (!majority || (forgotten.any() && !answered.containsAll(voters))) {
            majoritySinceMs = -1;
            return false;
        }
        majoritySinceMs = majoritySinceMs < 0 ? state.nowMs : majoritySinceMs;
        return state.nowMs - majoritySinceMs >= Math.min(WAIT_MS, state.settings.nodeTimeoutMs());
    }

    private List<Node> others() {
        return state.nodes().stream().filter(node -> node != state.myself && !node.is(NodeFlag.HANDSHAKE)).toList();
    }
}
