package io.granary.gossip.failover;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.PingExtension;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.PendingPings;
import io.granary.gossip.state.RemoteGrants;

/**
 * The components that prevent split brain between a primary and its successor: the pledges of the voters, the write lease that a primary
 * derives from them, the record of contested nodes, and the re-election of a contested primary.
 */
public final class FailoverSafety {

    private final UnresolvedElections unresolved;
    private final Pledges pledges;
    private final Votes votes;
    private final Lease lease;
    private final Reelection reelection;
    private final StepDown stepDown;

    public FailoverSafety(ClusterState state, Messages messages, RemoteGrants grants) {
        this.unresolved = new UnresolvedElections(state, messages);
        this.pledges = new Pledges(state, messages, unresolved);
        this.lease = new Lease(state, unresolved);
        this.votes = new Votes(state, messages, pledges, unresolved, lease, grants);
        this.reelection = new Reelection(state, messages, unresolved, votes);
        this.stepDown = new StepDown(state, messages);
    }

    public UnresolvedElections unresolved() {
        return unresolved;
    }

    public Pledges pledges() {
        return pledges;
    }

    public Votes votes() {
        return votes;
    }

    public StepDown stepDown() {
        return stepDown;
    }

    public Reelection reelection() {
        return reelection;
    }

    /** Whether this primary has no lease because a replica may have replaced it. */
    public boolean isContested() {
        return lease.isContested();
    }

    /** Handles the newest message of a node. */
    public void onMessage(Node sender, BusHeader header) {
        if (header.isPrimary()) {
            sender.paused = header.has(BusHeader.PAUSED);
        }
        sender.comparesOwners = header.has(BusHeader.COMPARES_OWNERS);
        sender.extendsPledges = header.has(BusHeader.EXTENDS_PLEDGES);
        sender.abstains = header.has(BusHeader.ABSTAINS);
        boolean behind = header.stamp() != null && header.stamp().behind();
        sender.resumedServing |= sender.behind && !behind;
        sender.behind = behind;
        if (header.isPrimary() && header.ok() && !behind && header.offset() > 0) {
            sender.servedMs = sender.dataReceivedMs;
            sender.servedOffset = header.offset();
        }
        stepDown.onMessage(sender, header);
    }

    /** Handles a node that now runs Redis or Valkey. */
    public void becameForeign(Node node) {
        lease.becameForeign(node);
    }

    /** Handles a reply on this node's outbound link, to a ping that was sent at the given time or {@link PendingPings#UNKNOWN_MS}. */
    public void onPong(Node node, BusMessage.Heartbeat pong, long pingSentMs) {
        BusHeader header = pong.header();
        if (header.stamp() == null) {
            unresolved.onPong(node, header, node.answeredPingSentMs);
            lease.onForeignPong();
        } else if (pingSentMs != PendingPings.UNKNOWN_MS) {
            unresolved.onPong(node, header, pingSentMs);
            lease.onPong(node, header, pingSentMs);
            long remainingMs = remainingPledgesMs(pong);
            pledges.inherited().onPong(node, pingSentMs, remainingMs);
            unresolved.pledgesOfDepartedVoters().onPong(node, pingSentMs, remainingMs);
        }
    }

    private static long remainingPledgesMs(BusMessage.Heartbeat pong) {
        for (PingExtension extension : pong.extensions()) {
            if (extension instanceof PingExtension.RemainingPledges(int ms)) {
                return ms;
            }
        }
        return 0;
    }

    /** Handles a new version of the voter list. */
    public void votersChanged() {
        lease.votersChanged();
        reelection.votersChanged();
    }

    public void tick() {
        unresolved.tick();
        pledges.tick();
        votes.tick();
        stepDown.tick();
    }

    /** Called after every input. */
    public void step() {
        stepDown.step();
        unresolved.step();
        pledges.step();
        votes.step();
        reelection.step();
    }

    /** Outputs the write lease. Called after the view was updated. */
    public void publishLease() {
        lease.step();
    }
}
