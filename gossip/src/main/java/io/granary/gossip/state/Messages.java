package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.MessageCounts;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.PingExtension;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds and sends this node's bus messages: heartbeats, failure reports, slot claims, vote requests and votes. */
public final class Messages {

    /** This many records fit into the extensions of one heartbeat, even if each shard has 90 nodes. */
    private static final int RECORDS_PER_MESSAGE = 8;

    private final ClusterState state;
    private final MessageHeaders headers;
    private final GossipSection gossip;
    private final PingExtensions extensions;
    private final KnownOwners knownOwners;
    private final BusSender sender;
    private final ClientMessages ofClients;

    public Messages(ClusterState state, Blacklist blacklist) {
        this.state = state;
        this.headers = new MessageHeaders(state);
        this.gossip = new GossipSection(state);
        this.extensions = new PingExtensions(state, blacklist);
        this.knownOwners = new KnownOwners(state);
        this.sender = new BusSender(state);
        this.ofClients = new ClientMessages(state, headers);
    }

    public ClientMessages ofClients() {
        return ofClients;
    }

    public KnownOwners knownOwners() {
        return knownOwners;
    }

    public MessageCounts counts() {
        return sender.counts();
    }

    public void countReceived(MessageType type) {
        sender.countReceived(type);
    }

    /** Counts a client's message that the driver has sent to this many nodes. */
    public void countSent(MessageType type, int nodes) {
        sender.countSent(type, nodes);
    }

    // -- pings

    public void ping(Link link) {
        link.peer().pingSentMs = state.nowMs;
        sendPing(link, true);
    }

    /** Sends a ping although an earlier one may be pending. The silence of the node is still measured from the earlier one. */
    public void probe(Link link) {
        probe(link, true);
    }

    /** Like {@link #probe(Link)}. {@code gossips} says whether the ping contains gossip about other nodes. */
    public void probe(Link link, boolean gossips) {
        Node node = link.peer();
        long openSinceMs = node.pingSentMs;
        sendPing(link, gossips);
        node.pingSentMs = openSinceMs == 0 ? state.nowMs : openSinceMs;
    }

    private void sendPing(Link link, boolean gossips) {
        Node node = link.peer();
        BusHeader header = headers.next();
        int pledgeMs = state.extendedPledges.request(node);
        heartbeat(link, MessageType.PING, pledgeMs == 0 ? header : header.with(headers.stamp(0, pledgeMs)), gossips,
                knownOwners.ofPing(node, false));
        node.pendingPings.add(headers.sequence(), state.nowMs, state.extendedPledges.maxDurationMs());
        node.lastPingMs = state.nowMs;
        node.gossipedMs = gossips ? state.nowMs : node.gossipedMs;
    }

    /** The sequence number of this process's last message. */
    public long sequence() {
        return headers.sequence();
    }

    /** Sends a ping to which the receiver replies only when its current state is on disk. It does not affect failure detection. */
    public void requestConfirmation(Link link) {
        BusHeader header = headers.next();
        heartbeat(link, MessageType.PING, header.with(header.requireStamp().asConfirmation()), false,
                knownOwners.ofPing(link.peer(), true));
    }

    public void meet(Link link) {
        heartbeat(link, MessageType.MEET, headers.next(), true, List.of());
    }

    // -- pongs

    /**
     * Replies to {@link #requestConfirmation}: this node agrees with all claims in the ping. The reply waits until they are on disk, so
     * that it still holds after a restart.
     */
    public void sendConfirmation(Link link, BusMessage.Heartbeat ping) {
        state.out.saveAll();
        BusHeader header = headers.nextAfterSave(0);
        BusHeader.Stamp confirmed = headers.stamp(ping.header().requireStamp().sequence(), 0).asConfirmation();
        sender.sendAfterSave(link, new BusMessage.Heartbeat(
                MessageType.PONG, header.with(confirmed), gossip.contested(link.node),
                withDecisions(link.node, true, knownOwners.ofReply(ping, true))));
    }

    /**
     * Replies to a ping, with gossip only if the ping had some. A new node that knows no other node yet sends no gossip, but must receive
     * some: it may wait long for a ping, or be unable to receive pings.
     */
    public void answer(Link link, Node requester, BusMessage.Heartbeat ping, int pledgeMs) {
        BusHeader.Stamp pingStamp = ping.header().stamp();
        BusHeader header = headers.next();
        // A node repeats its MEET until a reply identifies its ping. It must not stop while a crash would make this node forget it.
        boolean provisional = !state.out.isStored(requester.storedFrom)
                && ((requester.isPrimary() && !requester.ownsSlots()) || (!state.myself.ownsSlots() && isAloneInFile()));
        if (pingStamp != null && !provisional) {
            header = header.with(headers.stamp(pingStamp.sequence(), pledgeMs));
        }
        reply(link, header, ping);
    }

    /** Like {@link #answer}, but the pong does not identify the ping, so that the real reply can still follow. */
    public void interimPong(Link link, BusMessage.Heartbeat ping) {
        reply(link, headers.next(), ping);
    }

    private void reply(Link link, BusHeader header, BusMessage.Heartbeat ping) {
        boolean gossips = ping.header().stamp() == null
                || ping.describesSender()
                || ping.gossip().stream().anyMatch(entry -> entry.contestedEpoch() == 0);
        List<PingExtension> included = knownOwners.ofReply(ping, false);
        int remainingMs = state.extendedPledges.remainingMs();
        if (remainingMs > 0 && ping.header().has(BusHeader.EXTENDS_PLEDGES)) {
            included = Stream.concat(included.stream(), Stream.of(new PingExtension.RemainingPledges(remainingMs))).toList();
        }
        heartbeat(link, MessageType.PONG, header, gossips, included);
    }

    private boolean isAloneInFile() {
        return state.nodes().stream()
                .noneMatch(node -> node != state.myself && !node.is(NodeFlag.HANDSHAKE) && state.out.isStored(node.storedFrom));
    }

    public void pong(Link link) {
        heartbeat(link, MessageType.PONG, headers.next(), true, List.of());
    }

    /** Replies to an unknown node, which may know this node and be waiting for its names. */
    public void introduce(Link link, BusHeader unknown) {
        boolean sendsVoters = state.voters.list().version() > 0 && unknown.has(BusHeader.COUNTS_NAMED_VOTERS);
        List<PingExtension> voters = !sendsVoters ? List.of()
                : List.of(new PingExtension.KnownVoters(state.voters.list()), new VoterMessage(VoterMessage.Kind.STRANGER));
        BusMessage pong = heartbeat(link, MessageType.PONG, headers.next(), true, unknown.has(BusHeader.EXTENSIONS), voters);
        if (unknown.stamp() != null) {
            sender.sendAnyway(link, pong);
        } else {
            sender.send(link, pong);
        }
    }

    /** Sends a pong to all nodes at once, because something about this node has changed. */
    public void broadcastPong() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null) {
                pong(link);
            }
        }
    }

    /** Sets the keyspace events to which this node's clients are subscribed, and announces them to the other Granary nodes. */
    public void subscribeEvents(String names) {
        extensions.subscribeEvents(names);
        broadcastToGranaryNodes();
    }

    /** Sets this node's version of the shared document, and announces it to the other Granary nodes. */
    public void sharedVersion(String version) {
        extensions.sharedVersion(version);
        broadcastToGranaryNodes();
    }

    /** Sends a pong to all other Granary nodes at once, because something has changed that only they understand. */
    public void broadcastToGranaryNodes() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null && node.lastStamp != null) {
                pong(link);
            }
        }
    }

    /**
     * Replies to Redis and Valkey nodes whose pings this node may have ignored while it was behind. They send no new ping until they have a
     * reply.
     */
    public void replyToForeignNodes() {
        for (Node node : state.nodes()) {
            if (node.inbound != null && BusSender.isForeign(node.inbound)) {
                pong(node.inbound);
            }
        }
    }

    private void heartbeat(Link link, MessageType type, BusHeader header, boolean gossips, List<PingExtension> extra) {
        sender.send(link, heartbeat(link, type, header, gossips, link.node != null && link.node.readsExtensions,
                withDecisions(link.node, gossips || header.requireStamp().confirmation(), extra)));
    }

    private BusMessage.Heartbeat heartbeat(
            Link link, MessageType type, BusHeader header, boolean gossips, boolean readsExtensions, List<PingExtension> extra) {
        List<GossipEntry> entries = gossips ? gossip.full(link.node) : gossip.contested(link.node);
        extensions.awaitedBy(link.node).stream().limit(GossipSection.MAX_ENTRIES - entries.size()).map(gossip::entry)
                .forEach(entries::add);
        // a node that is asked to confirm a grant must know the grant
        boolean granting = header.requireStamp().confirmation() && !state.handOver.granting.isEmpty();
        boolean names = readsExtensions && (gossips || BusSender.isForeign(link));
        boolean ownReplica = state.handOver.announcedToReplicas && link.node != null && link.node.primary == state.myself;
        return new BusMessage.Heartbeat(
                type,
                ownReplica ? header.with(state.myself.slots()) : header,
                entries,
                names || granting || extensions.comparesData(link)
                        ? Stream.concat(extensions.of(link).stream(), extra.stream()).toList() : extra);
    }

    /** Adds the voter list, and {@link KnownRecords#extensionsFor}. */
    private List<PingExtension> withDecisions(@Nullable Node receiver, boolean withRecords, List<PingExtension> others) {
        List<PingExtension> included = state.records.extensionsFor(receiver, withRecords);
        return withVoters(receiver, included.isEmpty() ? others : Stream.concat(others.stream(), included.stream()).toList());
    }

    // -- failures

    /** Sends gossip about some nodes at once, for example because this node suspects them, or waits for their replies. */
    public void report(Link link, List<Node> nodes) {
        List<GossipEntry> entries = nodes.stream().map(gossip::entry).toList();
        boolean names = link.peer().readsExtensions && BusSender.isForeign(link);
        sender.send(link, new BusMessage.Heartbeat(
                MessageType.PONG, headers.next(), entries, names ? extensions.of(link) : List.of()));
    }

    public void broadcastFail(Node failed) {
        for (Node node : state.nodes()) {
            sendFail(node, failed);
        }
    }

    public void sendFail(Node receiver, Node failed) {
        Link link = BusSender.linkTo(receiver);
        if (link != null) {
            sender.send(link, new BusMessage.Fail(headers.next(), failed.id));
        }
    }

    /**
     * Sends Redis and Valkey nodes a FAIL about this node, once per connection. They do not understand that it has lost data, and would
     * notice its silence only after a node timeout.
     */
    public void announceOwnFailure() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null && node.isForeign() && !link.sentFailure) {
                link.sentFailure = true;
                sender.sendAnyway(link, new BusMessage.Fail(headers.next(), state.myself.id));
            }
        }
    }

    // -- claims of slots

    /** The slots that may be advertised for a node, which excludes those that it has stopped claiming. */
    public SlotSet claimsOf(Node owner) {
        return headers.claimsOf(owner);
    }

    /**
     * Announces this node's claims to all nodes at once. Voters get a ping instead of a pong, because a new primary acknowledges no write
     * before they have replied.
     */
    public void broadcastClaims() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null && state.voters.includes(node) && state.myself.ownsSlots()) {
                probe(link);
            } else if (link != null) {
                pong(link);
            }
        }
    }

    /** Sends an UPDATE with the claim of an owner. */
    public void update(Link link, Node owner) {
        if (!owner.claimOnlyAnnounced) {
            sender.send(link, new BusMessage.Update(headers.next(), owner.configEpoch(), owner.id, claimsOf(owner)));
        }
    }

    /** Sends a node the claims and in-sync records that it does not know. Returns whether there were any. */
    public boolean sendOwners(Link link, PingExtension.KnownClaims known) {
        List<Node> owners = knownOwners.takeUnsent(link, known);
        // a node ignores an UPDATE about a node that it does not know
        owners.stream().filter(owner -> owner != state.myself).gather(Gatherers.windowFixed(GossipSection.MAX_ENTRIES))
                .forEach(some -> report(link, some));
        for (Node owner : owners) {
            update(link, owner);
            link.lastUpdateSequence = headers.sequence();
        }
        List<PingExtension> records = knownOwners.takeUnsentRecords(link, known);
        records.stream().gather(Gatherers.windowFixed(RECORDS_PER_MESSAGE)).forEach(some -> {
            sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), some));
            link.lastUpdateSequence = headers.sequence();
        });
        return !owners.isEmpty() || !records.isEmpty();
    }

    /** Sends a recovering node its own claim. */
    public void returnClaim(Link link, Node owner) {
        PingExtension claim = new PingExtension.ReturnedClaim(owner.shard(), owner.configEpoch(), claimsOf(owner));
        sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), List.of(claim)));
    }

    /** Sends a node these grants at once, if there are any. */
    public void sendGrants(Link link, List<SlotGrant> grants) {
        if (!grants.isEmpty()) {
            sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), withGrants(link, grants)));
        }
    }

    private List<PingExtension> withGrants(Link link, List<SlotGrant> grants) {
        List<PingExtension> included = new ArrayList<>(extensions.of(link));
        boolean ownAreIncluded = state.myself.isPrimary() && state.failover.replacedPrimary == null;
        grants.stream().filter(grant -> !ownAreIncluded || !grant.holder().equals(state.myself.id)).map(PingExtension.Granted::new)
                .forEach(included::add);
        return included;
    }

    /** Like {@link #update}, once the claim is on disk. */
    public void updateAfterSave(Link link, Node owner) {
        sender.sendAfterSave(
                link, new BusMessage.Update(headers.nextAfterSave(0), owner.configEpoch(), owner.id, claimsOf(owner)));
    }

    // -- the voter list

    /** Redis would log a warning for each list, and can be a member only while the slot owners vote. */
    private List<PingExtension> withVoters(@Nullable Node receiver, List<PingExtension> others) {
        VoterList list = state.voters.list();
        if (list.version() == 0 || (!list.isNamed() && (receiver == null || !receiver.countsNamedVoters))) {
            return others;
        }
        List<PingExtension> all = new ArrayList<>(others);
        all.add(new PingExtension.KnownVoters(list));
        return all;
    }

    /** Sends a message of a change of the voters, with the contested nodes, once this node's state is on disk. */
    public void send(Link link, VoterMessage message) {
        List<PingExtension> step = new ArrayList<>(List.of(message));
        if (message.kind() == VoterMessage.Kind.LEARN) {
            step.add(knownOwners.claims());
        } else if (message.kind() == VoterMessage.Kind.TAUGHT) {
            nodesOfContestedShards().forEach(node -> step.add(new PingExtension.ShardOf(node.id, node.shard())));
        }
        List<PingExtension> included = withVoters(link.node, step);
        if (message.kind() == VoterMessage.Kind.CHECKED) {
            // a voter whose disk hangs must not prevent its replacement
            sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), included));
        } else {
            state.out.saveAll();
            sender.sendAfterSave(
                    link, new BusMessage.Heartbeat(MessageType.PONG, headers.nextAfterSave(0), gossip.contested(link.node), included));
        }
    }

    /** The nodes of the contested shards. A node that appears to be alone in its shard may only have a placeholder as its shard ID. */
    private Stream<Node> nodesOfContestedShards() {
        return state.contested().stream().map(Node::shard).distinct()
                .map(shard -> state.nodes().stream().filter(node -> node.shard().equals(shard)).toList())
                .filter(shard -> shard.size() > 1).flatMap(List::stream).limit(2 * GossipSection.MAX_ENTRIES);
    }

    /** Like {@link #send(Link, VoterMessage)}, to each of these nodes that is connected. */
    public void send(List<Node> nodes, VoterMessage message) {
        for (Node node : nodes) {
            Link link = BusSender.linkTo(node);
            if (link != null && node.countsNamedVoters) {
                send(link, message);
            }
        }
    }

    // -- votes

    /** A vote request in the current epoch. */
    public BusHeader voteRequest(FailoverMode mode, SlotSet slots) {
        BusHeader header = headers.nextAfterSave(mode == FailoverMode.NONE ? 0 : BusHeader.FORCE_ACK).with(slots);
        return mode == FailoverMode.COORDINATED ? header.with(header.requireStamp().asConfirmation()) : header;
    }

    /**
     * Sends a {@link #voteRequest} once its epoch is on disk. A candidate that lost the epoch in a crash could hold the same election
     * again.
     *
     * @param campaigning whether this node is still a candidate; if it returns false, no request is sent
     */
    public void requestVotes(Collection<Node> nodes, BusHeader header, BooleanSupplier campaigning) {
        BusMessage request = new BusMessage.FailoverAuthRequest(header);
        BusHeader before = headers.nextAfterSave(0);
        List<PingExtension> claims = List.of(knownOwners.claims());
        for (Node node : nodes) {
            Link link = BusSender.linkTo(node);
            if (link != null) {
                if (node.comparesOwners && state.voters.includes(node)) {
                    BusMessage known = new BusMessage.Heartbeat(MessageType.PONG, before, List.of(), withDecisions(node, true, claims));
                    sender.sendAfterSave(link, known, campaigning);
                }
                sender.sendAfterSave(link, request, campaigning);
            }
        }
    }

    /**
     * Sends a vote in the current epoch once it is on disk. The contested nodes and the grants that this node knows are sent
     * before it.
     */
    public void vote(Link link, List<SlotGrant> grants) {
        List<GossipEntry> unresolved = gossip.beforeVote(link.node);
        if (!unresolved.isEmpty() || !grants.isEmpty()) {
            List<PingExtension> included = grants.isEmpty() ? List.of() : withGrants(link, grants);
            sender.sendAfterSave(
                    link, new BusMessage.Heartbeat(MessageType.PONG, headers.nextAfterSave(0), unresolved, included));
        }
        sender.sendAfterSave(link, new BusMessage.FailoverAuthAck(headers.nextAfterSave(0)));
    }

    public void startManualFailover(Link link) {
        sender.send(link, new BusMessage.MfStart(headers.next()));
    }
}
