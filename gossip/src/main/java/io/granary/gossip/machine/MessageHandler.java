package io.granary.gossip.machine;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.ClientAddress;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.failover.Election;
import io.granary.gossip.failover.Epochs;
import io.granary.gossip.failover.FailoverSafety;
import io.granary.gossip.failover.ManualFailover;
import io.granary.gossip.failover.NodesFileRecovery;
import io.granary.gossip.failover.Votes;
import io.granary.gossip.handover.HandOver;
import io.granary.gossip.insync.InSyncSets;
import io.granary.gossip.members.AddressRumors;
import io.granary.gossip.members.DuplicateDetector;
import io.granary.gossip.members.FailureDetector;
import io.granary.gossip.members.Links;
import io.granary.gossip.members.Membership;
import io.granary.gossip.members.VoterProbe;
import io.granary.gossip.ownership.OwnerComparison;
import io.granary.gossip.ownership.SlotClaims;
import io.granary.gossip.state.Blacklist;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.PendingPings;
import io.granary.gossip.state.RemoteGrants;
import io.granary.gossip.voters.VoterChange;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the contents of a received message to the components of the state machine, in a fixed order: the sender's liveness, its
 * epochs, its role, its slots, and its gossip (clusterProcessPacket in Redis). The reply to a ping is sent last, so that it reflects the
 * contents of the ping. If this node objects to a claim in the ping, it sends the UPDATE before the reply, on the same connection. A peer
 * that has received the PONG has therefore received all objections.
 */
final class MessageHandler {

    private final ClusterState state;
    private final Links links;
    private final Messages messages;
    private final Membership membership;
    private final AddressRumors rumors;
    private final DuplicateDetector duplicates;
    private final FailureDetector failures;
    private final VoterProbe voterProbe;
    private final SlotClaims claims;
    private final Epochs epochs;
    private final Votes votes;
    private final Election election;
    private final ManualFailover manual;
    private final FailoverSafety safety;
    private final HandOver handOver;
    private final Blacklist blacklist;
    private final RemoteGrants grants;
    private final NodesFileRecovery fileRecovery;
    private final VoterChange voters;
    private final InSyncSets inSync;
    private final OwnerComparison comparison;

    /** The last ping of each primary whose pledge waits for a save. */
    private final Map<Node, DeferredPing> deferredPings = new LinkedHashMap<>();

    private record DeferredPing(Link link, BusMessage.Heartbeat ping) {}

    MessageHandler(
            ClusterState state,
            Links links,
            Messages messages,
            Membership membership,
            AddressRumors rumors,
            DuplicateDetector duplicates,
            FailureDetector failures,
            VoterProbe voterProbe,
            SlotClaims claims,
            Epochs epochs,
            Votes votes,
            Election election,
            ManualFailover manual,
            FailoverSafety safety,
            HandOver handOver,
            Blacklist blacklist,
            RemoteGrants grants,
            NodesFileRecovery fileRecovery,
            VoterChange voters,
            InSyncSets inSync) {
        this.state = state;
        this.links = links;
        this.messages = messages;
        this.membership = membership;
        this.rumors = rumors;
        this.duplicates = duplicates;
        this.failures = failures;
        this.voterProbe = voterProbe;
        this.claims = claims;
        this.epochs = epochs;
        this.votes = votes;
        this.election = election;
        this.manual = manual;
        this.safety = safety;
        this.handOver = handOver;
        this.blacklist = blacklist;
        this.grants = grants;
        this.fileRecovery = fileRecovery;
        this.voters = voters;
        this.inSync = inSync;
        this.comparison = new OwnerComparison(state, messages);
    }

    void received(Link link, BusMessage message) {
        messages.countReceived(message.type());
        Node sender = member(message.header());
        if (sender != null && state.voters.list().isNamed()
                && (!message.header().has(BusHeader.COUNTS_NAMED_VOTERS) || voters.isOfAnotherCluster(sender, message))) {
            // gossip has introduced a node that counts different majorities; it will soon be marked as failed
            return;
        }
        if (sender != null && (!duplicates.admits(link, sender, message.header()) || (link.inbound && !links.identify(link, sender)))) {
            return;
        }
        if (sender != null && link.node == sender) {
            fromMember(link, sender, message);
        } else if (message instanceof BusMessage.Heartbeat heartbeat && link.inbound) {
            fromUnknownNode(link, heartbeat);
        } else if (message instanceof BusMessage.Heartbeat heartbeat && !rumors.onReply(link, heartbeat.header())) {
            fromUnexpectedNode(link, heartbeat);
        }
    }

    private void fromMember(Link link, Node sender, BusMessage message) {
        sender.dataReceivedMs = state.nowMs;
        links.resetBackoff(sender);
        boolean trusted = !fileRecovery.mayHaveForgotten(sender, message.header());
        boolean newest = isNewest(sender, link, message.header()) && trusted;
        voters.onMessage(link, sender, message, newest);
        fileRecovery.onMessage(link, sender, message);
        if (trusted) {
            // Epochs only grow, so an old message is harmless here. A vote request waits for a save and may arrive after newer messages,
            // but its epoch must still count.
            epochs.onMessage(sender, message.header());
        }
        inSync.onMessage(sender, message, newest);
        if (newest) {
            sender.historyEpoch = historyEpoch(sender, message);
            sender.offset = message.header().offset();
            sender.offsetOfPrimary = message.header().isPrimary();
            if (sender.replicationMode != message.header().replicationMode()) {
                sender.replicationMode = message.header().replicationMode();
                state.changed();
            }
            safety.onMessage(sender, message.header());
            failures.onMessage(sender);
            manual.onMessage(sender, message.header());
            election.onMessage(sender);
        }
        switch (message) {
            case BusMessage.Heartbeat heartbeat -> heartbeat(link, sender, heartbeat, newest);
            case BusMessage.Fail fail -> failures.onFail(fail, sender);
            case BusMessage.Update update -> claims.updated(update);
            case BusMessage.FailoverAuthRequest request -> {
                election.onCompetingRequest(sender, request.header());
                votes.onRequest(sender, request.header(), link);
            }
            case BusMessage.FailoverAuthAck vote -> {
                if (!safety.reelection().onVote(sender, vote.header())) {
                    election.onVote(sender, vote.header());
                }
            }
            case BusMessage.MfStart _ -> manual.onPauseRequest(sender);
            case BusMessage.Publish _, BusMessage.Module _ -> {
                // For the state machine, these only show that the sender is alive.
            }
        }
    }

    /** The header has no space for the epoch of an old history. Some heartbeats then carry it, and it is valid until the offset changes. */
    private static long historyEpoch(Node sender, BusMessage message) {
        if (message instanceof BusMessage.Heartbeat heartbeat) {
            for (PingExtension extension : heartbeat.extensions()) {
                if (extension instanceof PingExtension.HistoryEpoch(long epoch)) {
                    return epoch;
                }
            }
        }
        BusHeader header = message.header();
        long stamped = header.stamp() == null ? ReplicationStatus.NO_EPOCH : header.stamp().historyEpoch();
        return stamped == ReplicationStatus.NO_EPOCH && header.offset() == sender.offset ? sender.historyEpoch : stamped;
    }

    /** The member that a message names as its sender; null for an unknown node and for this node itself. */
    private @Nullable Node member(BusHeader header) {
        Node sender = state.node(header.sender());
        return sender == null || sender == state.myself || sender.is(NodeFlag.HANDSHAKE) ? null : sender;
    }

    /** Handles a heartbeat from a node that is no member, or from this node itself. It gets a reply, and a MEET starts a handshake. */
    private void fromUnknownNode(Link link, BusMessage.Heartbeat heartbeat) {
        if (heartbeat.type() == MessageType.PONG) {
            return;
        }
        boolean meet = heartbeat.type() == MessageType.MEET;
        membership.learnOwnAddress(link, meet);
        if (meet && !heartbeat.header().sender().equals(state.myself.id)) {
            membership.onMeet(heartbeat, link);
        }
        if (voters.isMembershipFrozen()) {
            // the unknown node reconnects with its next tick
            links.close(link);
        } else if (membership.admits(heartbeat)) {
            // with a reply, a refused node would regard itself as a member
            messages.introduce(link, heartbeat.header());
        }
    }

    /** Handles a reply from a node with an unexpected ID: a handshake is complete, or a different node now has this address. */
    private void fromUnexpectedNode(Link link, BusMessage.Heartbeat heartbeat) {
        Node node = link.peer();
        if (!node.is(NodeFlag.HANDSHAKE)) {
            state.out.log(Output.Level.DEBUG, "PONG contains mismatching sender ID. About node " + node);
            membership.clearAddress(link);
            if (links.isDisconnected(node)) {
                failures.refused(node);
            }
        } else if (voters.isMembershipFrozen()) {
            links.close(link);
        } else if (membership.completeHandshake(link, heartbeat)) {
            fromMember(link, node, heartbeat);
        }
    }

    /**
     * Whether this is the sender's newest message so far. After a pause of either side, an old connection may deliver old
     * messages after another connection has delivered newer ones. If a node has restarted, the order of the connections shows
     * which process is the newer one.
     */
    private boolean isNewest(Node sender, Link link, BusHeader header) {
        BusHeader.Stamp stamp = header.stamp();
        BusHeader.Stamp before = sender.lastStamp;
        if (stamp == null) {
            if (before != null && link.order > sender.lastLinkOrder) {
                sender.becameForeign();
                safety.becameForeign(sender);
            }
            return true;
        }
        boolean sameProcess = before != null && before.boot() == stamp.boot();
        boolean older = before != null
                && (sameProcess ? stamp.sequence() <= before.sequence() : link.order <= sender.lastLinkOrder);
        if (older) {
            return false;
        }
        if (before != null && !sameProcess) {
            sender.copy = null;
            state.out.add(new Output.Restarted(sender.id));
        }
        sender.lastStamp = stamp;
        sender.lastLinkOrder = sameProcess ? Math.max(sender.lastLinkOrder, link.order) : link.order;
        return true;
    }

    private void heartbeat(Link link, Node sender, BusMessage.Heartbeat heartbeat, boolean newest) {
        BusHeader header = heartbeat.header();
        if (link.inbound && heartbeat.type() != MessageType.PONG) {
            membership.learnOwnAddress(link, heartbeat.type() == MessageType.MEET);
        }
        if (newest && link.inbound && heartbeat.type() == MessageType.PING) {
            membership.updateAddress(sender, link, header);
        }
        link.readsShortHeaders = header.readsShortHeaders();
        boolean isReply = !link.inbound && heartbeat.type() == MessageType.PONG;
        boolean confirming = header.stamp() != null && header.stamp().confirmation();
        if (isReply && !confirming) {
            onPong(sender, heartbeat);
        }
        heartbeat.gossip().forEach(safety.unresolved()::onGossip);
        election.onHeartbeat(heartbeat);
        updateGrants(sender, heartbeat, newest);
        if (isReply && confirming && comparison.updateConfirmer(link, heartbeat)) {
            handOver.onPong(sender, header);
            claims.onPong(sender, header);
            inSync.onConfirmation(sender, header);
        }
        if (newest) {
            Node predecessor = sender.primary;
            updateRole(sender, header);
            updateSlots(link, sender, header, predecessor);
            claims.onHeartbeat(sender, header);
            sender.claimOnlyAnnounced = false;
            epochs.resolveCollision(sender, header.configEpoch());
            votes.onReply(sender);
            for (GossipEntry entry : heartbeat.gossip()) {
                gossip(sender, entry);
            }
            extensions(link, sender, heartbeat);
            safety.stepDown().onHeartbeat(sender, heartbeat);
            voterProbe.onHeartbeat(link, heartbeat);
        } else if (heartbeat.extensions().isEmpty()) {
            // an UPDATE about these nodes may follow
            heartbeat.gossip().stream().filter(entry -> state.node(entry.id()) == null).forEach(membership::onGossip);
        }
        comparison.onHeartbeat(link, sender, heartbeat);
        voters.onHeartbeat(link, sender, heartbeat);
        if (heartbeat.type() != MessageType.PONG) {
            answer(link, sender, heartbeat, confirming);
        }
    }

    private void answer(Link link, Node sender, BusMessage.Heartbeat ping, boolean confirming) {
        boolean informed = comparison.updateRequester(link, sender, ping);
        if (confirming && (informed || handOver.confirmsAsReplica(sender)) && handOver.agrees(sender, ping.header())) {
            messages.sendConfirmation(link, ping);
            return;
        }
        int pledgeMs = informed ? safety.pledges().grant(sender, ping.header()) : 0;
        if (pledgeMs == 0 && informed && !confirming && safety.pledges().awaitsSave(sender, ping.header())) {
            // A primary counts one reply per ping, and would ping again only with a later tick. So this pong does not identify the ping.
            deferredPings.put(sender, new DeferredPing(link, ping));
            messages.interimPong(link, ping);
        } else {
            messages.answer(link, sender, ping, pledgeMs);
        }
    }

    /** Called when a save has completed. Replies to the pings that have waited for it, as if they had just arrived. */
    void saved() {
        for (Iterator<Map.Entry<Node, DeferredPing>> each = deferredPings.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<Node, DeferredPing> entry = each.next();
            Node sender = entry.getKey();
            DeferredPing open = entry.getValue();
            if (sender.inbound != open.link) {
                each.remove();
            } else if (!safety.pledges().awaitsSave(sender, open.ping.header())) {
                each.remove();
                answer(open.link, sender, open.ping, false);
            }
        }
    }

    private void onPong(Node node, BusMessage.Heartbeat pong) {
        BusHeader.Stamp stamp = pong.header().stamp();
        // Redis and Valkey do not identify the ping
        long pingSentMs = stamp != null ? node.pendingPings.onReply(stamp.replyTo())
                : node.pingSentMs != 0 ? node.pingSentMs : PendingPings.UNKNOWN_MS;
        if (pingSentMs != PendingPings.UNKNOWN_MS) {
            node.roundTrip.onReply(pingSentMs, state.nowMs);
        }
        node.answeredPingSentMs = Math.max(node.answeredPingSentMs, pingSentMs != PendingPings.UNKNOWN_MS ? pingSentMs : node.pingSentMs);
        node.pingSentMs = 0;
        node.pongReceivedMs = state.nowMs;
        links.onPong(node);
        failures.onPong(node);
        membership.onPong(node, pong.header());
        safety.onPong(node, pong, pingSentMs);
    }

    private void updateRole(Node sender, BusHeader header) {
        if (header.is(NodeFlag.NOFAILOVER)
                ? sender.flags.add(NodeFlag.NOFAILOVER)
                : sender.flags.remove(NodeFlag.NOFAILOVER)) {
            state.changedLazySave();
        }
        if (header.primary() == null) {
            claims.promote(sender);
        } else {
            claims.demote(sender, state.node(header.primary()), header);
        }
    }

    private void updateSlots(Link link, Node sender, BusHeader header, @Nullable Node predecessor) {
        Node claimant = sender.isPrimary() ? sender : sender.primary;
        if (claimant != null && claimant != sender && hasMissedEpoch(claimant, header)) {
            // The replica may have been excluded. It could neither report why it gets no votes, nor take over in a manual failover.
            messages.update(link, claimant);
        }
        if (claimant == null || (claimant.slots().equals(header.slots()) && state.abandoned().isEmpty())) {
            return;
        }
        if (sender.isPrimary()) {
            claims.claimed(sender, header.configEpoch(), header.slots(), predecessor);
        } else if (header.slots().isEmpty() && header.stamp() != null && claimant.isFailing() && claimant.ownsSlots()) {
            // The replica has missed the first slots of its primary, and would never campaign.
            messages.update(link, claimant);
        }
        claims.correct(link, claimant, header.configEpoch(), header.slots());
    }

    /** Whether a Granary replica reports an earlier config epoch of its primary than this node knows. */
    private boolean hasMissedEpoch(Node primary, BusHeader header) {
        return header.stamp() != null && primary != state.myself && primary.ownsSlots() && header.configEpoch() < primary.configEpoch();
    }

    private void gossip(Node sender, GossipEntry entry) {
        Node node = state.node(entry.id());
        if (node == null) {
            membership.onGossip(entry);
        } else if (node != state.myself && !node.is(NodeFlag.HANDSHAKE)) {
            failures.reported(node, sender, entry);
            failures.onGossip(node, entry);
            rumors.onGossip(node, entry);
        }
    }

    /** Called before the reply to a confirmation request, so that a node that confirms a grant also knows it. */
    private void updateGrants(Node sender, BusMessage.Heartbeat heartbeat, boolean newest) {
        if (heartbeat.header().stamp() == null || !heartbeat.describesSender()) {
            return;
        }
        List<SlotGrant> received = new ArrayList<>();
        for (PingExtension extension : heartbeat.extensions()) {
            if (extension instanceof PingExtension.Granted(SlotGrant grant)) {
                received.add(grant);
            }
        }
        grants.onGrants(sender, heartbeat.header(), received, newest && !fileRecovery.mayLackGrants(heartbeat.header()));
    }

    /**
     * Handles the extensions of a message. A sender that supports extensions but has sent none does not know yet that this node supports
     * them. The missing names then mean nothing, and this node sends its own names at once.
     */
    private void extensions(Link link, Node sender, BusMessage.Heartbeat heartbeat) {
        boolean reads = heartbeat.header().has(BusHeader.EXTENSIONS);
        sender.readsValkeyExtensions = heartbeat.header().readsShortHeaders();
        if (reads && !sender.readsExtensions) {
            sender.readsExtensions = true;
            if (heartbeat.type() == MessageType.PONG) {
                messages.pong(link);
            }
        }
        if (reads && !heartbeat.describesSender()) {
            return;
        }
        String hostname = "";
        String humanName = "";
        String zone = "";
        int priority = ReplicaPriority.DEFAULT;
        ClientAddress clientAddress = ClientAddress.NONE;
        String shard = sender.shard();
        String eventInterest = "";
        String sharedVersion = "";
        for (PingExtension extension : heartbeat.extensions()) {
            switch (extension) {
                case PingExtension.Hostname named -> hostname = named.name();
                case PingExtension.HumanName named -> humanName = named.name();
                case PingExtension.Zone sent -> zone = sent.name();
                case PingExtension.Priority sent -> priority = sent.value();
                case PingExtension.ClientPort sent -> clientAddress = clientAddress.with(sent);
                case PingExtension.ClientIp sent -> clientAddress = clientAddress.with(sent);
                case PingExtension.ShardId sent -> {
                    shard = sent.id();
                    sender.shardEpoch = heartbeat.header().isPrimary() ? heartbeat.header().configEpoch() : 0;
                }
                case PingExtension.ForgottenNode forgotten -> forgotten(forgotten);
                case PingExtension.EventInterest sent -> eventInterest = sent.names();
                case PingExtension.SharedVersion sent -> sharedVersion = sent.version();
                case PingExtension.Granted _, PingExtension.OfOwners _, PingExtension.ShardMember _, PingExtension.HistoryEpoch _,
                        PingExtension.Vouched _ -> {
                    // other steps handle these; grants and owners count in an old message, too
                }
            }
        }
        if (!eventInterest.equals(sender.eventInterest) || !sharedVersion.equals(sender.sharedVersion)) {
            // the driver polls both with its ticks
            state.keepTicking();
        }
        sender.eventInterest = eventInterest;
        sender.sharedVersion = sharedVersion;
        // this replica follows its primary into the other shard next, and its own shard ID changes with that of the primary
        if (sender == state.myself.primary && sender.isReplica() && !shard.equals(state.myself.shard())) {
            state.data.becomeNewcomer();
        }
        if (!hostname.equals(sender.hostname) || !humanName.equals(sender.humanName) || !zone.equals(sender.zone)
                || priority != sender.priority || !clientAddress.isSame(sender.clientAddress) || sender.shard(shard)) {
            sender.hostname = hostname;
            sender.humanName = humanName;
            sender.zone = zone;
            sender.priority = priority;
            sender.clientAddress = clientAddress;
            sender.shard(shard);
            state.learned(false);
        }
    }

    private void forgotten(PingExtension.ForgottenNode forgotten) {
        Node node = state.node(forgotten.id());
        if (node != null && node != state.myself && node != state.myself.primary && !node.is(NodeFlag.HANDSHAKE)) {
            if (blacklist.add(node.id, forgotten.ttlS())) {
                membership.remove(node);
            }
        }
    }
}
