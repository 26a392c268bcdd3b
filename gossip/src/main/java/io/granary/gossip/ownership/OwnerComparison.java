package io.granary.gossip.ownership;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.KnownOwners;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;

/** Compares the slot owners that a heartbeat lists with those that this node knows. {@link KnownOwners} explains the rule. */
public final class OwnerComparison {
    private final ClusterState state;
    private final Messages messages;

    public OwnerComparison(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** Called for each heartbeat of a member, after this node has adopted the claims in it. */
    public void onHeartbeat(Link link, Node sender, BusMessage.Heartbeat heartbeat) {
        boolean pong = heartbeat.type() == MessageType.PONG;
        PingExtension.KnownClaims claims = heartbeat.extension(PingExtension.KnownClaims.class);
        if (claims != null && pong && link.inbound) {
            link.claimsOfCandidate = claims;
        }
        PingExtension.VotingShards shards = heartbeat.extension(PingExtension.VotingShards.class);
        if (shards == null) {
            return;
        }
        boolean differed = messages.knownOwners().knowsOtherVoters(sender);
        sender.votingShards = shards;
        if (pong && !link.inbound && !differed && messages.knownOwners().knowsOtherVoters(sender) && state.downReason.isEmpty()) {
            // the lease might end before the next regular ping
            messages.probe(link, false);
        }
    }

    /** Sends the sender of a ping the owners that it has missed. Returns false if it may still count a majority of different voters. */
    public boolean updateRequester(Link link, Node sender, BusMessage.Heartbeat ping) {
        PingExtension.KnownClaims claims = ping.extension(PingExtension.KnownClaims.class);
        if (claims != null) {
            messages.sendOwners(link, claims);
            return true;
        }
        // Redis and Valkey compare nothing
        return !ping.header().has(BusHeader.COMPARES_OWNERS)
                || (ping.extension(PingExtension.VotingShards.class) != null && !messages.knownOwners().knowsOtherVoters(sender));
    }

    /**
     * If this node's claim changes the set of voters, sends a voter that has confirmed it the owners that the voter has missed. Returns
     * whether the confirmation counts, which it does only if the voter had stored all these owners.
     */
    public boolean updateConfirmer(Link link, BusMessage.Heartbeat confirmation) {
        PingExtension.KnownClaims claims = confirmation.extension(PingExtension.KnownClaims.class);
        if (claims == null || !state.changesVoters()) {
            return true;
        }
        if (messages.sendOwners(link, claims)) {
            messages.requestConfirmation(link);
        }
        return confirmation.header().requireStamp().replyTo() > link.lastUpdateSequence;
    }
}
