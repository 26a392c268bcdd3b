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

/** What this node does when a heartbeat says which owners its sender knows. {@link KnownOwners} explains the rule. */
public final class OwnerComparison {
    private final ClusterState state;
    private final Messages messages;

    public OwnerComparison(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    /** To be called for each heartbeat of a member, when this node has taken over the claims in it. */
    public void heard(Link link, Node sender, BusMessage.Heartbeat heartbeat) {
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
            messages.inquire(link, false);
        }
    }

    /** Tells the sender of a ping the owners that it has missed. Returns false if it may count a majority of other voters all the same. */
    public boolean informAsker(Link link, Node sender, BusMessage.Heartbeat ping) {
        PingExtension.KnownClaims claims = ping.extension(PingExtension.KnownClaims.class);
        if (claims != null) {
            messages.tellOwners(link, claims);
            return true;
        }
        // Redis and Valkey compare nothing
        return !ping.header().has(BusHeader.COMPARES_OWNERS)
                || (ping.extension(PingExtension.VotingShards.class) != null && !messages.knownOwners().knowsOtherVoters(sender));
    }

    /**
     * If the claim of this node changes the set of voters, tells a voter that has confirmed it the owners that the voter has missed.
     * Returns whether the confirmation counts. It does only if the voter had stored all these owners.
     */
    public boolean informConfirmer(Link link, BusMessage.Heartbeat confirmation) {
        PingExtension.KnownClaims claims = confirmation.extension(PingExtension.KnownClaims.class);
        if (claims == null || !state.changesVoters()) {
            return true;
        }
        if (messages.tellOwners(link, claims)) {
            messages.askForConfirmation(link);
        }
        return confirmation.header().requireStamp().answered() > link.toldSequence;
    }
}
