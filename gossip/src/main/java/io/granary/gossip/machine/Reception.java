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
import io.granary.gossip.failover.Recall;
import io.granary.gossip.failover.Votes;
import io.granary.gossip.handover.HandOver;
import io.granary.gossip.insync.InSyncSets;
import io.granary.gossip.members.Duplicates;
import io.granary.gossip.members.FailureDetector;
import io.granary.gossip.members.Links;
import io.granary.gossip.members.Membership;
import io.granary.gossip.members.RollCall;
import io.granary.gossip.ownership.OwnerComparison;
import io.granary.gossip.ownership.SlotClaims;
import io.granary.gossip.state.Blacklist;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.gossip.voters.VoterChange;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Passes the contents of a message to the parts of the state machine in a fixed order: the sender is alive, its epochs, its
 * role, its slots, and its gossip. The answer to a ping is sent last, so that it reflects what the ping has taught. If this
 * node objects to a claim in the ping, the objection is sent before the answer on the same connection. A peer that has received
 * our PONG has already received our objections.
 */
final class Reception {

    private final ClusterState state;
    private final Links links;
    private final Messages messages;
    private final Membership membership;
    private final Duplicates duplicates;
    private final FailureDetector failures;
    private final RollCall rollCall;
    private final SlotClaims claims;
    private final Epochs epochs;
    private final Votes votes;
    private final Election election;
    private final ManualFailover manual;
    private final FailoverSafety safety;
    private final HandOver handOver;
    private final Blacklist blacklist;
    private final RemoteGrants grants;
    private final Recall recall;
    private final VoterChange voters;
    private final InSyncSets inSync;
    private final OwnerComparison comparison;

    /** The last ping of each primary whose pledge waits for a save. */
    private final Map<Node, OpenPing> openPings = new LinkedHashMap<>();

    private record OpenPing(Link link, BusMessage.Heartbeat ping) {}

    Reception(
            ClusterState state,
            Links links,
            Messages messages,
            Membership membership,
            Duplicates duplicates,
            FailureDetector failures,
            RollCall rollCall,
            SlotClaims claims,
            Epochs epochs,
            Votes votes,
            Election election,
            ManualFailover manual,
            FailoverSafety safety,
            HandOver handOver,
            Blacklist blacklist,
            RemoteGrants grants,
            Recall recall,
            VoterChange voters,
            InSyncSets inSync) {
        this.state = state;
        this.links = links;
        this.messages = messages;
        this.membership = membership;
        this.duplicates = duplicates;
        this.failures = failures;
        this.rollCall = rollCall;
        this.claims = claims;
        this.epochs = epochs;
        this.votes = votes;
        this.election = election;
        this.manual = manual;
        this.safety = safety;
        this.handOver = handOver;
        this.blacklist = blacklist;
        this.grants = grants;
        this.recall = recall;
        this.voters = voters;
        this.inSync = inSync;
        this.comparison = new OwnerComparison(state, messages);
    }

    void received(Link link, BusMessage message) {
        messages.count(message);
        Node sender = member(message.header());
        if (sender != null && state.voters.list().isNamed()
                && (!message.header().has(BusHeader.COUNTS_NAMED_VOTERS) || voters.isOfAnotherCluster(sender, message))) {
            // gossip has brought a node that counts other majorities, and it is soon regarded as failed
            return;
        }
        if (sender != null && (!duplicates.admits(link, sender, message.header()) || (link.inbound && !links.identify(link, sender)))) {
            return;
        }
        if (sender != null && link.node == sender) {
            fromMember(link, sender, message);
        } else if (message instanceof BusMessage.Heartbeat heartbeat && link.inbound) {
            fromStranger(link, heartbeat);
        } else if (message instanceof BusMessage.Heartbeat heartbeat) {
            fromAnother(link, heartbeat);
        }
    }

    private void fromMember(Link link, Node sender, BusMessage message) {
        sender.dataReceivedMs = state.nowMs;
        links.signOfLife(sender);
        boolean believed = !recall.mayHaveForgotten(sender, message.header());
        boolean news = isNews(sender, link, message.header()) && believed;
        voters.heard(link, sender, message, news);
        recall.heard(link, sender, message);
        if (believed) {
            // Epochs only grow, so an old message does no harm here. A request for votes waits for the disk and may arrive after
            // newer messages. It needs its epoch to count.
            epochs.heard(sender, message.header());
        }
        inSync.heard(sender, message, news);
        if (news) {
            sender.historyEpoch = historyEpoch(sender, message);
            sender.offset = message.header().offset();
            sender.offsetOfPrimary = message.header().isPrimary();
            safety.heard(sender, message.header());
            failures.heard(sender);
            manual.heard(sender, message.header());
            election.heard(sender);
        }
        switch (message) {
            case BusMessage.Heartbeat heartbeat -> heartbeat(link, sender, heartbeat, news);
            case BusMessage.Fail fail -> failures.told(fail, sender);
            case BusMessage.Update update -> claims.updated(update);
            case BusMessage.FailoverAuthRequest request -> {
                election.rivalAsked(sender, request.header());
                votes.requested(sender, request.header(), link);
            }
            case BusMessage.FailoverAuthAck vote -> {
                if (!safety.reelection().voted(sender, vote.header())) {
                    election.voted(sender, vote.header());
                }
            }
            case BusMessage.MfStart _ -> manual.requested(sender);
            case BusMessage.Publish _, BusMessage.Module _ -> {
                // That the sender lives is all they say to the machine.
            }
        }
    }

    /** The header has no room for the epoch of an old history. It is then in some heartbeats, and holds until the offset changes. */
    private static long historyEpoch(Node sender, BusMessage message) {
        if (message instanceof BusMessage.Heartbeat heartbeat) {
            for (PingExtension extension : heartbeat.extensions()) {
                if (extension instanceof PingExtension.HistoryEpoch(long epoch)) {
                    return epoch;
                }
            }
        }
        BusHeader header = message.header();
        long told = header.stamp() == null ? ReplicationStatus.NO_EPOCH : header.stamp().historyEpoch();
        return told == ReplicationStatus.NO_EPOCH && header.offset() == sender.offset ? sender.historyEpoch : told;
    }

    /** The member that a message names as its sender. Null for a stranger and for this node itself. */
    private @Nullable Node member(BusHeader header) {
        Node sender = state.node(header.sender());
        return sender == null || sender == state.myself || sender.is(NodeFlag.HANDSHAKE) ? null : sender;
    }

    /**
     * A node that is not a member, or this node itself, has connected: it gets an answer, and is met in turn if it asks for
     * that.
     */
    private void fromStranger(Link link, BusMessage.Heartbeat heartbeat) {
        if (heartbeat.type() == MessageType.PONG) {
            return;
        }
        boolean meet = heartbeat.type() == MessageType.MEET;
        membership.learnOwnAddress(link, meet);
        if (meet && !heartbeat.header().sender().equals(state.myself.id)) {
            membership.metBy(heartbeat, link);
        }
        if (voters.fixesMembers()) {
            // the stranger connects again with its next tick
            links.close(link);
        } else if (membership.admits(heartbeat)) {
            // with an answer, a refused node would regard itself as a member
            messages.introduce(link, heartbeat.header());
        }
    }

    /** Another node than the expected one answers: a handshake is complete, or another node now has this address. */
    private void fromAnother(Link link, BusMessage.Heartbeat heartbeat) {
        Node node = link.peer();
        if (!node.is(NodeFlag.HANDSHAKE)) {
            state.out.log(Output.Level.DEBUG, "PONG contains mismatching sender ID. About node " + node);
            membership.loseAddress(link);
            if (links.isGone(node)) {
                failures.refused(node);
            }
        } else if (voters.fixesMembers()) {
            links.close(link);
        } else if (membership.shakeHands(link, heartbeat)) {
            fromMember(link, node, heartbeat);
        }
    }

    /**
     * Whether this is the sender's newest message so far. After a pause of either side, an old connection may deliver old
     * messages after another connection has delivered newer ones. If a node has restarted, the order of the connections shows
     * which process is the newer one.
     */
    private boolean isNews(Node sender, Link link, BusHeader header) {
        BusHeader.Stamp stamp = header.stamp();
        BusHeader.Stamp before = sender.newest;
        if (stamp == null) {
            if (before != null && link.order > sender.newestLinkOrder) {
                sender.becameForeign();
                safety.becameForeign(sender);
            }
            return true;
        }
        boolean sameProcess = before != null && before.boot() == stamp.boot();
        boolean older = before != null
                && (sameProcess ? stamp.sequence() <= before.sequence() : link.order <= sender.newestLinkOrder);
        if (older) {
            return false;
        }
        if (before != null && !sameProcess) {
            sender.copy = null;
            state.out.add(new Output.Restarted(sender.id));
        }
        sender.newest = stamp;
        sender.newestLinkOrder = sameProcess ? Math.max(sender.newestLinkOrder, link.order) : link.order;
        return true;
    }

    private void heartbeat(Link link, Node sender, BusMessage.Heartbeat heartbeat, boolean news) {
        BusHeader header = heartbeat.header();
        if (link.inbound && heartbeat.type() != MessageType.PONG) {
            membership.learnOwnAddress(link, heartbeat.type() == MessageType.MEET);
        }
        if (news && link.inbound && heartbeat.type() == MessageType.PING) {
            membership.updateAddress(sender, link, header);
        }
        link.readsShortHeaders = header.readsShortHeaders();
        boolean answer = !link.inbound && heartbeat.type() == MessageType.PONG;
        boolean sure = header.stamp() != null && header.stamp().sure();
        if (answer && !sure) {
            answered(sender);
            membership.answered(sender, header);
            safety.answered(sender, header);
        }
        heartbeat.gossip().forEach(safety.unresolved()::heardOf);
        election.told(heartbeat);
        grants(sender, heartbeat, news);
        if (answer && sure && comparison.informConfirmer(link, heartbeat)) {
            handOver.answered(sender, header);
            claims.answered(sender, header);
            inSync.confirmed(sender, header);
        }
        if (news) {
            Node predecessor = sender.primary;
            role(sender, header);
            slots(link, sender, header, predecessor);
            sender.claimOnlyAnnounced = false;
            epochs.partFrom(sender, header.configEpoch());
            votes.heardFrom(sender);
            for (GossipEntry entry : heartbeat.gossip()) {
                gossip(sender, entry);
            }
            extensions(link, sender, heartbeat);
            safety.stepDown().told(sender, heartbeat);
            rollCall.heard(link, heartbeat);
        } else if (heartbeat.extensions().isEmpty()) {
            // an UPDATE about these nodes may follow
            heartbeat.gossip().stream().filter(entry -> state.node(entry.id()) == null).forEach(membership::heardOf);
        }
        comparison.heard(link, sender, heartbeat);
        voters.told(link, sender, heartbeat);
        if (heartbeat.type() != MessageType.PONG) {
            answer(link, sender, heartbeat, sure);
        }
    }

    private void answer(Link link, Node sender, BusMessage.Heartbeat ping, boolean sure) {
        boolean informed = comparison.informAsker(link, sender, ping);
        if (sure && (informed || handOver.confirmsAsReplica(sender)) && handOver.agrees(sender, ping.header())) {
            messages.confirmation(link, ping);
            return;
        }
        int pledgeMs = informed ? safety.pledges().give(sender, ping.header()) : 0;
        if (pledgeMs == 0 && informed && !sure && safety.pledges().awaitsSave(sender, ping.header())) {
            // A primary counts one answer to a ping, and would ask again only with a later tick. So this pong does not name the ping.
            openPings.put(sender, new OpenPing(link, ping));
            messages.signOfLife(link, ping);
        } else {
            messages.answer(link, sender, ping, pledgeMs);
        }
    }

    /** A save has ended. Answers the pings that have waited for it, as if they had arrived only now. */
    void saved() {
        for (Iterator<Map.Entry<Node, OpenPing>> each = openPings.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<Node, OpenPing> entry = each.next();
            Node sender = entry.getKey();
            OpenPing open = entry.getValue();
            if (sender.inbound != open.link) {
                each.remove();
            } else if (!safety.pledges().awaitsSave(sender, open.ping.header())) {
                each.remove();
                answer(open.link, sender, open.ping, false);
            }
        }
    }

    private void answered(Node node) {
        node.pongReceivedMs = state.nowMs;
        if (node.pingSentMs != 0) {
            node.answeredPingSentMs = node.pingSentMs;
            node.pingSentMs = 0;
        }
        links.answered(node);
        failures.answered(node);
    }

    private void role(Node sender, BusHeader header) {
        if (header.is(NodeFlag.NOFAILOVER)
                ? sender.flags.add(NodeFlag.NOFAILOVER)
                : sender.flags.remove(NodeFlag.NOFAILOVER)) {
            state.changedSoft();
        }
        if (header.primary() == null) {
            claims.promote(sender);
        } else {
            claims.demote(sender, state.node(header.primary()), header);
        }
    }

    private void slots(Link link, Node sender, BusHeader header, @Nullable Node predecessor) {
        Node claimant = sender.isPrimary() ? sender : sender.primary;
        if (claimant != null && claimant != sender && hasMissedEpoch(claimant, header)) {
            // The replica may have been excluded. It could neither say why it gets no votes, nor take over by order.
            messages.update(link, claimant);
        }
        if (claimant == null || (claimant.slots().equals(header.slots()) && state.abandoned().isEmpty())) {
            return;
        }
        if (sender.isPrimary()) {
            claims.claimed(sender, header.configEpoch(), header.slots(), predecessor);
        } else if (header.slots().isEmpty() && header.stamp() != null && claimant.isFailing() && claimant.ownsSlots()) {
            // The replica has missed the first slots of its primary, and would never stand for election.
            messages.update(link, claimant);
        }
        claims.correct(link, claimant, header.configEpoch(), header.slots());
    }

    /** Whether a replica of Granary names an earlier config epoch of its primary than this node knows. */
    private boolean hasMissedEpoch(Node primary, BusHeader header) {
        return header.stamp() != null && primary != state.myself && primary.ownsSlots() && header.configEpoch() < primary.configEpoch();
    }

    private void gossip(Node sender, GossipEntry entry) {
        Node node = state.node(entry.id());
        if (node == null) {
            membership.heardOf(entry);
        } else if (node != state.myself && !node.is(NodeFlag.HANDSHAKE)) {
            failures.reported(node, sender, entry);
            failures.heardOf(node, entry);
            // If the node is connected to this one, its own address counts. Others may have heard of it before it moved.
            boolean sought = node.isFailing() || (node.is(NodeFlag.NOADDR) && state.open.migrating.containsValue(node));
            if (sought && node.inbound == null && !entry.is(NodeFlag.FAIL) && !entry.is(NodeFlag.PFAIL)) {
                membership.heardOfMove(node, entry);
            }
        }
    }

    /** Called before the answer to a confirmation request, so that a node that confirms a grant also knows it. */
    private void grants(Node sender, BusMessage.Heartbeat heartbeat, boolean news) {
        if (heartbeat.header().stamp() == null || !heartbeat.describesSender()) {
            return;
        }
        List<SlotGrant> told = new ArrayList<>();
        for (PingExtension extension : heartbeat.extensions()) {
            if (extension instanceof PingExtension.Granted(SlotGrant grant)) {
                told.add(grant);
            }
        }
        grants.heard(sender, heartbeat.header(), told, news && !recall.mayLackGrants(heartbeat.header()));
    }

    /**
     * Handles the extensions of a message. A sender that supports extensions but has sent none does not know yet that this node
     * supports them. So the missing names mean nothing, and this node sends its own names at once.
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
                case PingExtension.Zone told -> zone = told.name();
                case PingExtension.Priority told -> priority = told.value();
                case PingExtension.ClientPort told -> clientAddress = clientAddress.with(told);
                case PingExtension.ClientIp told -> clientAddress = clientAddress.with(told);
                case PingExtension.ShardId told -> {
                    shard = told.id();
                    sender.shardEpoch = heartbeat.header().isPrimary() ? heartbeat.header().configEpoch() : 0;
                }
                case PingExtension.ForgottenNode forgotten -> forgotten(forgotten);
                case PingExtension.EventInterest told -> eventInterest = told.names();
                case PingExtension.SharedVersion told -> sharedVersion = told.version();
                case PingExtension.Granted _, PingExtension.OfOwners _, PingExtension.ShardMember _, PingExtension.HistoryEpoch _,
                        PingExtension.Vouched _ -> {
                    // other steps handle these; grants and owners count in an old message, too
                }
            }
        }
        if (!eventInterest.equals(sender.eventInterest) || !sharedVersion.equals(sender.sharedVersion)) {
            // the driver asks for both with its ticks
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
