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
 * The recovery protocol by which a restarted node in a cluster with a write quorum learns what its nodes file may lack.
 *
 * <p>PROBLEM. The file may be an older copy, and nothing in it reveals that. The node would serve slots that it has given away, and its
 * peers would interpret its heartbeats as a withdrawal of its later claims. As a voter, it would not uphold the decisions that it once
 * stored.
 *
 * <p>RULE. After each start, the node queries all peers. Their replies carry the slot owners, the grants and the contested nodes, as a vote
 * does. A peer that knows a later claim of the node returns that claim ({@link ForgottenClaims}), and meanwhile ignores what the node
 * reports about itself.
 *
 * <p>TERMINATION. Each decision is known to at least half of the voters, so the node needs replies from a majority that excludes itself.
 * With three voters, that means both others. But a node that has merely crashed must be able to vote while one of them is down. It
 * therefore counts itself after a short wait for the others, unless its file has turned out to be outdated.
 */
public final class NodesFileRecovery {
    /** The longest wait for the remaining voters after a majority has replied. The node timeout caps it. */
    private static final long GRACE_MS = 2000;

    private static final long RETRY_INTERVAL_MS = 200;

    private final ClusterState state;
    private final Messages messages;
    private final RemoteGrants grants;
    private final ForgottenClaims forgotten;

    private final Set<Node> replied = new HashSet<>();

    /** The nodes that have replied while they were not recovering themselves. */
    private final Set<Node> reliable = new HashSet<>();

    /** When a majority had replied; -1 if it has not. */
    private long majoritySinceMs = -1;

    /** @param arrived ends the import of a slot that this node turns out to have claimed */
    public NodesFileRecovery(ClusterState state, Messages messages, RemoteGrants grants, OwnRole role, StepDown stepDown,
            IntConsumer arrived) {
        this.state = state;
        this.messages = messages;
        this.grants = grants;
        this.forgotten = new ForgottenClaims(state, role, stepDown, arrived);
    }

    /** Called when this node starts. */
    public void begin() {
        if (state.nodes().size() > 1) {
            state.data.enter(state.settings.replicas().writeQuorum() ? NodesFileState.RECOVERING : NodesFileState.UNCHECKED);
            forgotten.recordFileState();
        } else {
            state.data.enter(NodesFileState.TRUSTED);
        }
    }

    /** Whether the sender is recovering, and claims less than this node knows it to own. */
    public boolean mayHaveForgotten(Node sender, BusHeader header) {
        if (!isRecovering(header) || !sender.ownsSlots()) {
            return false;
        }
        return !header.isPrimary()
                || header.configEpoch() < sender.configEpoch()
                || (header.configEpoch() == sender.configEpoch() && !header.slots().containsAll(messages.claimsOf(sender)));
    }

    /** Whether the sender may lack a grant that its successor has to inherit. */
    public boolean mayLackGrants(BusHeader header) {
        return isRecovering(header) || (state.settings.replicas().writeQuorum() && header.requireStamp().behind());
    }

    private boolean isRecovering(BusHeader header) {
        return header.has(BusHeader.RECOVERING) && state.settings.replicas().writeQuorum();
    }

    /** Called for each message of a member, before this node adopts any claim from it. */
    public void onMessage(Link link, Node sender, BusMessage message) {
        BusHeader header = message.header();
        if (state.data.nodesFile() == NodesFileState.UNCHECKED && header.stamp() != null) {
            state.data.enter(header.has(BusHeader.HAS_PROMISE) ? NodesFileState.RECOVERING : NodesFileState.TRUSTED);
        }
        if (!(message instanceof BusMessage.Heartbeat heartbeat)) {
            return;
        }
        if (heartbeat.type() != MessageType.PONG && isRecovering(header)) {
            if (mayHaveForgotten(sender, header)) {
                messages.returnClaim(link, sender);
            }
            messages.sendGrants(link, grants.forCandidate(sender));
        } else if (heartbeat.type() == MessageType.PONG && !link.inbound && state.data.isRecovering()) {
            onPong(link, sender, heartbeat);
        }
    }

    private void onPong(Link link, Node sender, BusMessage.Heartbeat pong) {
        BusHeader header = pong.header();
        PingExtension.ReturnedClaim claim = pong.extension(PingExtension.ReturnedClaim.class);
        if (claim != null) {
            forgotten.restore(claim);
        } else if (!header.has(BusHeader.COMPARES_OWNERS) || pong.extension(PingExtension.VotingShards.class) != null) {
            replied.add(sender);
            if (!header.has(BusHeader.RECOVERING)) {
                reliable.add(sender);
            }
        } else if (header.requireStamp().replyTo() != 0) {
            // the first ping did not request the owners, because its receiver might have been a Redis node
            sender.comparesOwners = true;
            messages.probe(link);
        }
    }

    public void tick() {
        if (!state.data.isRecovering()) {
            return;
        }
        state.keepTicking();
        for (Node node : others()) {
            Link link = node.openLink();
            if (link != null && !reliable.contains(node) && !node.isFailing() && state.nowMs - node.lastPingMs > RETRY_INTERVAL_MS) {
                messages.probe(link);
            }
        }
    }

    /** Called after every input, once an election may have been won. The winner of an election knows what its voters know. */
    public void step() {
        if (state.data.nodesFile() == NodesFileState.UNCHECKED
                && (state.nodes().size() == 1 || state.failover.elected || hasOnlyForeignPeers())) {
            state.data.enter(NodesFileState.TRUSTED);
        } else if (state.data.isRecovering() && (state.failover.elected || (hasEnoughReplies() && forgotten.areStored()))) {
            state.data.enter(NodesFileState.TRUSTED);
            replied.clear();
            reliable.clear();
            forgotten.end();
            state.changed();
            messages.broadcastClaims();
        }
    }

    /** Whether no running node can report {@code cluster-promise}. */
    private boolean hasOnlyForeignPeers() {
        return state.hasForeignMember() && others().stream().allMatch(node -> node.isForeign() || node.isFailing());
    }

    /** Handles a new version of the voter list. */
    public void votersChanged() {
        replied.clear();
        reliable.clear();
    }

    private boolean hasEnoughReplies() {
        List<Node> voters = others().stream().filter(state.voters::includes).toList();
        boolean majority = state.voters.isEmpty() || state.voters.isMajority(node -> node == state.myself || replied.contains(node));
        if ((majority && replied.containsAll(voters.isEmpty() ? others() : voters))
                || state.voters.isMajority(reliable::contains, owner -> !UnresolvedElections.isContested(owner, owner.configEpoch()))) {
            return true;
        }
        if (!majority || (forgotten.isFileOutdated() && !replied.containsAll(voters))) {
            majoritySinceMs = -1;
            return false;
        }
        majoritySinceMs = majoritySinceMs < 0 ? state.nowMs : majoritySinceMs;
        return state.nowMs - majoritySinceMs >= Math.min(GRACE_MS, state.settings.nodeTimeoutMs());
    }

    private List<Node> others() {
        return state.nodes().stream().filter(node -> node != state.myself && !node.is(NodeFlag.HANDSHAKE)).toList();
    }
}
