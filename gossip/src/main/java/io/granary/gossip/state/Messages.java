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

/** What this node says on the bus: heartbeats, failures, claims of slots, and requests for votes and their answers. */
public final class Messages {

    /** So many records fit into the extensions of one heartbeat, even if each shard has 90 nodes. */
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
        this.ofClients = new ClientMessages(state, headers, sender);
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

    public void count(BusMessage received) {
        sender.countReceived(received.type());
    }

    // -- pings

    public void ping(Link link) {
        link.peer().pingSentMs = state.nowMs;
        ask(link, true);
    }

    /** Sends a ping although an earlier one may be unanswered. The silence of the node is still measured from the earlier one. */
    public void inquire(Link link) {
        inquire(link, true);
    }

    /** As {@link #inquire(Link)}; {@code gossips} says whether the ping contains gossip about other nodes. */
    public void inquire(Link link, boolean gossips) {
        Node node = link.peer();
        long openSinceMs = node.pingSentMs;
        ask(link, gossips);
        node.pingSentMs = openSinceMs == 0 ? state.nowMs : openSinceMs;
    }

    private void ask(Link link, boolean gossips) {
        Node node = link.peer();
        heartbeat(link, MessageType.PING, headers.next(), gossips, knownOwners.ofPing(node, false));
        node.askedSequence = headers.sequence();
        node.askedMs = state.nowMs;
        node.gossipedMs = gossips ? state.nowMs : node.gossipedMs;
    }

    /** How many messages this process has numbered. */
    public long sequence() {
        return headers.sequence();
    }

    /**
     * Sends a ping that the receiver answers only when its present state is on disk. This does not affect the measured silence
     * of the receiver.
     */
    public void askForConfirmation(Link link) {
        BusHeader header = headers.next();
        heartbeat(link, MessageType.PING, header.with(header.requireStamp().asSure()), false, knownOwners.ofPing(link.peer(), true));
    }

    public void meet(Link link) {
        heartbeat(link, MessageType.MEET, headers.next(), true, List.of());
    }

    // -- pongs

    /**
     * Answers {@link #askForConfirmation}: this node agrees with all claims in the ping. The answer waits until that is on
     * disk, so that it still holds after a restart.
     */
    public void confirmation(Link link, BusMessage.Heartbeat ping) {
        state.out.saveAll();
        BusHeader header = headers.nextAfterSave(0);
        BusHeader.Stamp stamp = header.requireStamp();
        BusHeader.Stamp sure = new BusHeader.Stamp(
                stamp.boot(), stamp.sequence(), ping.header().requireStamp().sequence(), 0, stamp.standing(), stamp.behind(), true,
                stamp.historyEpoch());
        sender.sendAfterSave(link, new BusMessage.Heartbeat(
                MessageType.PONG, header.with(sure), gossip.contested(link.node),
                withDecisions(link.node, true, knownOwners.ofAnswer(ping, true))));
    }

    /**
     * The answer to a ping. It contains gossip only if the ping did. A new node that knows no other node yet sends no
     * gossip, and must receive some: it may wait long for a ping of its own, or be unable to receive pings.
     */
    public void answer(Link link, Node asker, BusMessage.Heartbeat ping, int pledgeMs) {
        BusHeader.Stamp asked = ping.header().stamp();
        BusHeader header = headers.next();
        // A node repeats its MEET until an answer names its ping. It must not stop while a crash would make this node forget it.
        boolean provisional = !state.out.isStored(asker.storedFrom)
                && ((asker.isPrimary() && !asker.ownsSlots()) || (!state.myself.ownsSlots() && isAloneInFile()));
        if (asked != null && !provisional) {
            header = header.with(headers.stamp(asked.sequence(), pledgeMs));
        }
        reply(link, header, ping);
    }

    /** As {@link #answer}, but the pong does not name the ping, so that the answer can still follow. */
    public void signOfLife(Link link, BusMessage.Heartbeat ping) {
        reply(link, headers.next(), ping);
    }

    private void reply(Link link, BusHeader header, BusMessage.Heartbeat ping) {
        boolean gossips = ping.header().stamp() == null
                || ping.describesSender()
                || ping.gossip().stream().anyMatch(entry -> entry.contestedEpoch() == 0);
        heartbeat(link, MessageType.PONG, header, gossips, knownOwners.ofAnswer(ping, false));
    }

    private boolean isAloneInFile() {
        return state.nodes().stream()
                .noneMatch(node -> node != state.myself && !node.is(NodeFlag.HANDSHAKE) && state.out.isStored(node.storedFrom));
    }

    public void pong(Link link) {
        heartbeat(link, MessageType.PONG, headers.next(), true, List.of());
    }

    /** The answer to a node that is unknown here but may know this node and wait for its names. */
    public void introduce(Link link, BusHeader stranger) {
        boolean tellsVoters = state.voters.list().version() > 0 && stranger.has(BusHeader.COUNTS_NAMED_VOTERS);
        List<PingExtension> voters = !tellsVoters ? List.of()
                : List.of(new PingExtension.KnownVoters(state.voters.list()), new VoterMessage(VoterMessage.Kind.STRANGER));
        BusMessage pong = heartbeat(link, MessageType.PONG, headers.next(), true, stranger.has(BusHeader.EXTENSIONS), voters);
        if (stranger.stamp() != null) {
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

    /** Clients of this node have subscribed to these keyspace events. Other Granary nodes are told at once. */
    public void wantEvents(String names) {
        extensions.wantEvents(names);
        tellGranaryNodes();
    }

    /** This node has another version of the shared document. Other Granary nodes are told at once. */
    public void sharedVersion(String version) {
        extensions.sharedVersion(version);
        tellGranaryNodes();
    }

    /** Sends a pong to all other Granary nodes at once, because something has changed that only they understand. */
    public void tellGranaryNodes() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null && node.newest != null) {
                pong(link);
            }
        }
    }

    /**
     * Answers redis-server and Valkey nodes that may have pinged this node while it was behind and did not answer them. They
     * send no new ping before they have an answer.
     */
    public void endSilence() {
        for (Node node : state.nodes()) {
            if (node.inbound != null && BusSender.isForeign(node.inbound)) {
                pong(node.inbound);
            }
        }
    }

    private void heartbeat(Link link, MessageType type, BusHeader header, boolean gossips, List<PingExtension> further) {
        sender.send(link, heartbeat(link, type, header, gossips, link.node != null && link.node.readsExtensions,
                withDecisions(link.node, gossips || header.requireStamp().sure(), further)));
    }

    private BusMessage.Heartbeat heartbeat(
            Link link, MessageType type, BusHeader header, boolean gossips, boolean readsExtensions, List<PingExtension> further) {
        List<GossipEntry> entries = gossips ? gossip.full(link.node) : gossip.contested(link.node);
        extensions.awaitedBy(link.node).stream().limit(GossipSection.ENTRIES_LIMIT - entries.size()).map(gossip::entry)
                .forEach(entries::add);
        // a node that is asked to confirm a grant has to know the grant
        boolean granting = header.requireStamp().sure() && !state.handOver.granting.isEmpty();
        boolean names = readsExtensions && (gossips || BusSender.isForeign(link));
        boolean insider = state.handOver.toldReplicas && link.node != null && link.node.primary == state.myself;
        return new BusMessage.Heartbeat(
                type,
                insider ? header.with(state.myself.slots()) : header,
                entries,
                names || granting || extensions.comparesData(link)
                        ? Stream.concat(extensions.of(link).stream(), further.stream()).toList() : further);
    }

    /** Adds the list of voters, and {@link KnownRecords#toldTo}. */
    private List<PingExtension> withDecisions(@Nullable Node receiver, boolean withRecords, List<PingExtension> others) {
        List<PingExtension> told = state.records.toldTo(receiver, withRecords);
        return withVoters(receiver, told.isEmpty() ? others : Stream.concat(others.stream(), told.stream()).toList());
    }

    // -- failures

    /** Sends gossip about some nodes at once, for example because this node suspects them, or awaits their answers. */
    public void report(Link link, List<Node> nodes) {
        List<GossipEntry> entries = nodes.stream().map(gossip::entry).toList();
        boolean names = link.peer().readsExtensions && BusSender.isForeign(link);
        sender.send(link, new BusMessage.Heartbeat(
                MessageType.PONG, headers.next(), entries, names ? extensions.of(link) : List.of()));
    }

    public void broadcastFail(Node failed) {
        for (Node node : state.nodes()) {
            tellFail(node, failed);
        }
    }

    public void tellFail(Node receiver, Node failed) {
        Link link = BusSender.linkTo(receiver);
        if (link != null) {
            sender.send(link, new BusMessage.Fail(headers.next(), failed.id));
        }
    }

    /**
     * Tells redis-server and Valkey nodes that this node has failed. They do not understand that it has lost data, and would
     * notice its silence only after a node timeout. Each peer is told once per connection.
     */
    public void admitFailure() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null && node.isForeign() && !link.toldFailure) {
                link.toldFailure = true;
                sender.sendAnyway(link, new BusMessage.Fail(headers.next(), state.myself.id));
            }
        }
    }

    // -- claims of slots

    /** The slots of a node that others may be told of: without those that it has given up itself. */
    public SlotSet claimsOf(Node owner) {
        return headers.claimsOf(owner);
    }

    /**
     * Tells all nodes at once which slots this node claims now. Voters get a ping instead of a pong, because a new primary
     * acknowledges no write before they have answered.
     */
    public void broadcastClaims() {
        for (Node node : state.nodes()) {
            Link link = BusSender.linkTo(node);
            if (link != null && state.voters.includes(node) && state.myself.ownsSlots()) {
                inquire(link);
            } else if (link != null) {
                pong(link);
            }
        }
    }

    /** Tells a node who owns slots that it believes to be its own. */
    public void update(Link link, Node owner) {
        if (!owner.claimOnlyAnnounced) {
            sender.send(link, new BusMessage.Update(headers.next(), owner.configEpoch(), owner.id, claimsOf(owner)));
        }
    }

    /** Tells a node the claims and the in-sync records that it does not know. Returns whether there were any. */
    public boolean tellOwners(Link link, PingExtension.KnownClaims known) {
        List<Node> owners = knownOwners.takeUntold(link, known);
        // a node ignores an UPDATE about a node that it does not know
        owners.stream().filter(owner -> owner != state.myself).gather(Gatherers.windowFixed(GossipSection.ENTRIES_LIMIT))
                .forEach(some -> report(link, some));
        for (Node owner : owners) {
            update(link, owner);
            link.toldSequence = headers.sequence();
        }
        List<PingExtension> records = knownOwners.takeUntoldRecords(link, known);
        records.stream().gather(Gatherers.windowFixed(RECORDS_PER_MESSAGE)).forEach(some -> {
            sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), some));
            link.toldSequence = headers.sequence();
        });
        return !owners.isEmpty() || !records.isEmpty();
    }

    /** Tells a node its own claim. */
    public void returnClaim(Link link, Node owner) {
        PingExtension claim = new PingExtension.ReturnedClaim(owner.shard(), owner.configEpoch(), claimsOf(owner));
        sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), List.of(claim)));
    }

    /** Tells a node some grants at once, if there are any. */
    public void tellGrants(Link link, List<SlotGrant> grants) {
        if (!grants.isEmpty()) {
            sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), withGrants(link, grants)));
        }
    }

    private List<PingExtension> withGrants(Link link, List<SlotGrant> grants) {
        List<PingExtension> told = new ArrayList<>(extensions.of(link));
        boolean ownAreTold = state.myself.isPrimary() && state.failover.succeeded == null;
        grants.stream().filter(grant -> !ownAreTold || !grant.holder().equals(state.myself.id)).map(PingExtension.Granted::new)
                .forEach(told::add);
        return told;
    }

    /** As {@link #update}, once that is on disk. */
    public void updateAfterSave(Link link, Node owner) {
        sender.sendAfterSave(
                link, new BusMessage.Update(headers.nextAfterSave(0), owner.configEpoch(), owner.id, claimsOf(owner)));
    }

    // -- the list of voters

    /** Redis would log a warning for each list, and can only be a member while the owners vote. */
    private List<PingExtension> withVoters(@Nullable Node receiver, List<PingExtension> others) {
        VoterList list = state.voters.list();
        if (list.version() == 0 || (!list.isNamed() && (receiver == null || !receiver.countsNamedVoters))) {
            return others;
        }
        List<PingExtension> all = new ArrayList<>(others);
        all.add(new PingExtension.KnownVoters(list));
        return all;
    }

    /** Sends a step of a change of the voters, and the contested nodes, once all that this node knows is on disk. */
    public void send(Link link, VoterMessage message) {
        List<PingExtension> step = new ArrayList<>(List.of(message));
        if (message.kind() == VoterMessage.Kind.LEARN) {
            step.add(knownOwners.claims());
        } else if (message.kind() == VoterMessage.Kind.TAUGHT) {
            rivals().forEach(node -> step.add(new PingExtension.ShardOf(node.id, node.shard())));
        }
        List<PingExtension> told = withVoters(link.node, step);
        if (message.kind() == VoterMessage.Kind.CHECKED) {
            // a voter whose disk hangs must not prevent its replacement
            sender.send(link, new BusMessage.Heartbeat(MessageType.PONG, headers.next(), List.of(), told));
        } else {
            state.out.saveAll();
            sender.sendAfterSave(
                    link, new BusMessage.Heartbeat(MessageType.PONG, headers.nextAfterSave(0), gossip.contested(link.node), told));
        }
    }

    /** The nodes of the shards with a contest. A node that seems to be alone in its shard may only have a placeholder for its ID. */
    private Stream<Node> rivals() {
        return state.contested().stream().map(Node::shard).distinct()
                .map(shard -> state.nodes().stream().filter(node -> node.shard().equals(shard)).toList())
                .filter(shard -> shard.size() > 1).flatMap(List::stream).limit(2 * GossipSection.ENTRIES_LIMIT);
    }

    /** As {@link #send(Link, VoterMessage)}, to each of these nodes that is connected. */
    public void send(List<Node> nodes, VoterMessage message) {
        for (Node node : nodes) {
            Link link = BusSender.linkTo(node);
            if (link != null && node.countsNamedVoters) {
                send(link, message);
            }
        }
    }

    // -- votes

    /** A request for votes in the current epoch. {@code order}: what an operator has ordered. */
    public BusHeader voteRequest(FailoverOrder order, SlotSet slots) {
        BusHeader header = headers.nextAfterSave(order == FailoverOrder.NONE ? 0 : BusHeader.FORCE_ACK).with(slots);
        return order == FailoverOrder.AGREED ? header.with(header.requireStamp().asSure()) : header;
    }

    /**
     * Sends a {@link #voteRequest} once its epoch is on disk. A candidate that forgot the epoch in a crash could hold the same election
     * again.
     *
     * @param standing whether this node still stands for election; if it returns false, no node is asked
     */
    public void requestVotes(Collection<Node> nodes, BusHeader header, BooleanSupplier standing) {
        BusMessage request = new BusMessage.FailoverAuthRequest(header);
        BusHeader before = headers.nextAfterSave(0);
        List<PingExtension> claims = List.of(knownOwners.claims());
        for (Node node : nodes) {
            Link link = BusSender.linkTo(node);
            if (link != null) {
                if (node.comparesOwners && state.voters.includes(node)) {
                    BusMessage known = new BusMessage.Heartbeat(MessageType.PONG, before, List.of(), withDecisions(node, true, claims));
                    sender.sendAfterSave(link, known, standing);
                }
                sender.sendAfterSave(link, request, standing);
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
            List<PingExtension> told = grants.isEmpty() ? List.of() : withGrants(link, grants);
            sender.sendAfterSave(
                    link, new BusMessage.Heartbeat(MessageType.PONG, headers.nextAfterSave(0), unresolved, told));
        }
        sender.sendAfterSave(link, new BusMessage.FailoverAuthAck(headers.nextAfterSave(0)));
    }

    public void startManualFailover(Link link) {
        sender.send(link, new BusMessage.MfStart(headers.next()));
    }
}
