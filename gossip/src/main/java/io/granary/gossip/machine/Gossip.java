package io.granary.gossip.machine;

import io.granary.gossip.EventReceiver;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.Hindrances;
import io.granary.gossip.Input;
import io.granary.gossip.MessageRoute;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.failover.Election;
import io.granary.gossip.failover.EpochOrders;
import io.granary.gossip.failover.Epochs;
import io.granary.gossip.failover.FailoverOrders;
import io.granary.gossip.failover.FailoverSafety;
import io.granary.gossip.failover.HigherEpoch;
import io.granary.gossip.failover.ManualFailover;
import io.granary.gossip.failover.OwnRole;
import io.granary.gossip.failover.Recall;
import io.granary.gossip.failover.ReplicaMigration;
import io.granary.gossip.failover.ShardSplit;
import io.granary.gossip.handover.HandOver;
import io.granary.gossip.insync.InSyncSets;
import io.granary.gossip.members.Calm;
import io.granary.gossip.members.ClusterHealth;
import io.granary.gossip.members.Duplicates;
import io.granary.gossip.members.FailureDetector;
import io.granary.gossip.members.Links;
import io.granary.gossip.members.Membership;
import io.granary.gossip.members.Pinging;
import io.granary.gossip.members.RollCall;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.gossip.ownership.AbsentSource;
import io.granary.gossip.ownership.IgnoredClaims;
import io.granary.gossip.ownership.SlotClaims;
import io.granary.gossip.ownership.SlotMoves;
import io.granary.gossip.ownership.UnconfirmedClaims;
import io.granary.gossip.state.Blacklist;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import io.granary.gossip.voters.VoterChange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the cluster protocol. It takes one input at a time and returns outputs, which the driver executes in
 * their order. This class only passes each input to the parts that handle it. The parts share one {@link ClusterState}.
 */
public final class Gossip {

    private static final long TICK_MS = 100;
    private static final long SECOND_MS = 1000;

    private final ClusterState state;
    private final Messages messages;
    private final FailoverSafety safety;
    private final InSyncSets inSync;
    private final ManualFailover manual;
    private final OwnRole role;
    private final Election election;
    private final Recall recall;
    private final VoterChange voters;
    private final ShardSplit split;
    private final EpochOrders epochOrders;
    private final ReplicaMigration migration;
    private final ClusterHealth health;
    private final Epochs epochs;
    private final Links links;
    private final Pinging pinging;
    private final Calm calm;
    private final Membership membership;
    private final Duplicates duplicates;
    private final FailureDetector failures;
    private final RollCall rollCall;
    private final Reception reception;
    private final Operators operators;
    private final HandOver handOver;
    private final UnconfirmedClaims unconfirmed;
    private final AbsentSource absence;
    private final Views views;
    private final StoredState stored;
    private final NodesFile.@Nullable Loaded loaded;
    private long secondMs = -1;
    private long lastTickMs = -1;

    /**
     * Whether this node may have lost a greater config epoch, because its nodes file was damaged and it has loaded the previous
     * generation.
     */
    private boolean mayHaveLostEpoch;

    /**
     * A node that starts for the first time.
     *
     * @param random chooses node IDs, nodes to ping, and nodes to gossip about
     */
    public static Gossip fresh(NodeId myself, GossipSettings settings, RandomGenerator random) {
        Node node = new Node(myself, "", 0);
        node.flags.add(NodeFlag.MYSELF);
        node.flags.add(NodeFlag.PRIMARY);
        Gossip gossip = new Gossip(node, null, settings, random);
        node.shard(NodeId.randomHex(random));
        return gossip;
    }

    /** A node that starts again from its nodes file. */
    public static Gossip restored(NodesFile.Loaded loaded, GossipSettings settings, RandomGenerator random) {
        Gossip gossip = new Gossip(new Node(loaded.file().myself().id(), "", 0), loaded, settings, random);
        gossip.stored.restore(loaded.file());
        gossip.inSync.restore(loaded.file().records(), !loaded.previousGeneration());
        return gossip;
    }

    private Gossip(Node myself, NodesFile.@Nullable Loaded loaded, GossipSettings settings, RandomGenerator random) {
        this.loaded = loaded;
        this.state = new ClusterState(settings, random, myself);
        Blacklist blacklist = new Blacklist(state);
        this.messages = new Messages(state, blacklist);
        HigherEpoch higher = new HigherEpoch(state, messages);
        this.epochs = new Epochs(state, messages, higher);
        this.manual = new ManualFailover(state, messages);
        this.role = new OwnRole(state, messages, manual);
        RemoteGrants known = new RemoteGrants(state);
        this.safety = new FailoverSafety(state, messages, known);
        this.inSync = new InSyncSets(state, messages, higher);
        this.unconfirmed = new UnconfirmedClaims(state, messages, safety.unresolved());
        this.recall = new Recall(state, messages, known, role, safety.stepDown(), unconfirmed::arrived);
        this.split = new ShardSplit(state, messages);
        this.epochOrders = new EpochOrders(state, epochs, higher);
        this.election = new Election(state, messages, manual, role, safety);
        this.migration = new ReplicaMigration(state, role);
        IgnoredClaims ignoredClaims = new IgnoredClaims(state);
        this.absence = new AbsentSource(state);
        SlotClaims claims = new SlotClaims(state, messages, role, ignoredClaims, unconfirmed, known, absence);
        this.health = new ClusterHealth(state);
        this.links = new Links(state, messages);
        this.pinging = new Pinging(state, messages, links, health);
        this.calm = new Calm(state, pinging);
        this.membership = new Membership(state, links, blacklist, pinging);
        this.duplicates = new Duplicates(state, links, messages);
        this.failures = new FailureDetector(state, messages, safety.pledges());
        this.rollCall = new RollCall(state, messages);
        this.voters = new VoterChange(state, messages, safety, known, this::votersChanged);
        this.handOver = new HandOver(
                state, messages, role, safety.unresolved(), higher, safety.reelection(), known);
        this.reception = new Reception(
                state, links, messages, membership, duplicates, failures, rollCall, claims, epochs, safety.votes(), election, manual,
                safety, handOver, blacklist, known, recall, voters, inSync);
        this.operators = new Operators(
                state, links, messages, membership, failures, epochs,
                new FailoverOrders(state, role, manual, epochs), blacklist, ignoredClaims,
                new SlotMoves(state, messages, epochs, higher, unconfirmed), voters, inSync);
        this.views = new Views(state, messages, handOver);
        this.stored = new StoredState(state, handOver, known, unconfirmed, voters);
    }

    /** The name of this node; another one after CLUSTER RESET HARD. */
    public NodeId myself() {
        return state.myself.id;
    }

    /** What keeps this node from serving, voting or being elected now. */
    public Hindrances hindrances() {
        Node me = state.myself;
        return new Hindrances(
                state.data.isBehind(), safety.stepDown().awaited().stream().map(node -> node.id).toList(),
                health.confirming() || (me.ownsSlots() && state.data.recalls()),
                me.ownsSlots() && safety.isContested(), election.hindrance(),
                Objects.requireNonNullElse(state.out.failure(), ""), handOver.undecided(), duplicates.connected(), voters.overdue());
    }

    /**
     * The receivers of a message that a client has published: all nodes for PUBLISH, the nodes of this shard for SPUBLISH.
     * There are many such messages and they do not change the state, so the driver sends them without an input.
     */
    public MessageRoute route(MessageType type) {
        return messages.ofClients().route(type);
    }

    /** Which nodes want keyspace events now. */
    public List<EventReceiver> eventReceivers() {
        return messages.ofClients().eventReceivers();
    }

    /** Which version of the shared document each other node has. Nodes that have told none are left out. */
    public Map<NodeId, String> sharedVersions() {
        Map<NodeId, String> versions = new HashMap<>();
        for (Node node : state.nodes()) {
            if (!node.sharedVersion.isEmpty()) {
                versions.put(node.id, node.sharedVersion);
            }
        }
        return versions;
    }

    /** Counts a message of a client that was sent to so many nodes. */
    public void countSent(MessageType type, int nodes) {
        messages.ofClients().countSent(type, nodes);
    }

    /** Counts a message of another node's client that was not given as an input. */
    public void countReceived(MessageType type) {
        messages.ofClients().countReceived(type);
    }

    /**
     * The time from one tick to the next, in milliseconds. It is longer while the cluster is calm, and any input may end that. So the
     * driver asks after each input. While ticks are rare, it gives the state of replication before each other input.
     */
    public long tickMs() {
        return Math.max(TICK_MS, calm.restMs());
    }

    /**
     * Handles one input and returns the resulting outputs.
     *
     * @param nowMs a clock that never jumps and never goes back, anchored at unix time when the process started
     */
    public List<Output> handle(long nowMs, Input input) {
        state.nowMs = nowMs;
        noticeAbsence(input);
        if (Calm.endsWith(input)) {
            state.keepTicking();
        }
        switch (input) {
            case Input.Started _ -> started();
            case Input.StartedBehind _ -> inspected(false);
            case Input.StartedWhole _ -> inspected(true);
            case Input.Tick _ -> tick();
            case Input.LinkUp up -> links.up(up.link(), up.localIp());
            case Input.LinkDown down -> linkDown(down);
            case Input.Accepted accepted -> links.accepted(accepted.link(), accepted.peerIp(), accepted.localIp());
            case Input.Received received -> received(received);
            case Input.Asked asked -> asked(asked.number(), asked.request());
            case Input.Reconfigured reconfigured -> configure(reconfigured.settings());
            case Input.Replicated replicated -> replicated(replicated.status());
            case Input.Proposed proposed -> inSync.proposed(proposed.record());
            case Input.WritesPaused paused -> manual.paused(paused.offset());
            case Input.Saved saved -> saved(saved.generation());
            case Input.SaveFailed failed -> saveFailed(failed);
            case Input.LeaseDemand demand -> pinging.leaseDemand(demand.needed());
            case Input.EventInterest interest -> {
                messages.wantEvents(interest.names());
            }
            case Input.SharedVersion shared -> messages.sharedVersion(shared.version());
        }
        role.leaveDemotedPrimary();
        role.followLeaderOfShard();
        role.yieldToLaterHistories();
        inSync.updateOwnCopy();
        voters.step();
        safety.step();
        election.step();
        recall.step();
        absence.step();
        handOver.step();
        epochOrders.step();
        unconfirmed.step();
        operators.step();
        failures.step();
        inSync.step();
        return outputs();
    }

    private void inspected(boolean wholeFiles) {
        inSync.started(wholeFiles);
        safety.stepDown().started(wholeFiles);
    }

    private void asked(long number, OperatorRequest request) {
        if (request instanceof OperatorRequest.HandOverStep step) {
            handOver.asked(number, step);
        } else if (request instanceof OperatorRequest.SetVoters set) {
            voters.asked(number, set);
        } else if (request instanceof OperatorRequest.BumpEpoch && epochOrders.needMajority()) {
            epochOrders.bump(number);
        } else {
            operators.asked(number, request);
        }
    }

    private void votersChanged() {
        safety.votersChanged();
        election.votersChanged();
        recall.votersChanged();
        handOver.votersChanged();
        failures.votersChanged();
    }

    private void linkDown(Input.LinkDown down) {
        Node refusing = links.down(down.link(), down.refused());
        if (refusing != null) {
            failures.refused(refusing);
        }
    }

    private void replicated(ReplicationStatus status) {
        role.replicated(status);
        manual.step();
    }

    private void publishChanges() {
        if (state.takeHealthChanged()) {
            health.update();
        }
        if (state.takeViewChanged()) {
            state.out.add(new Output.Publish(views.view()));
        }
    }

    private List<Output> outputs() {
        state.data.tellShard();
        role.tellPromotion();
        publishChanges();
        safety.tellLease();
        role.tellDemotion();
        manual.tellResumption();
        state.data.tellEndOfStart();
        int[] lost = state.takeLostSlots();
        if (lost.length > 0) {
            state.out.add(new Output.DropKeys(lost));
        }
        return state.out.drain(this::nodesFile);
    }

    private String nodesFile() {
        epochs.saving(state.out.generation());
        return stored.save(inSync.stored()).text();
    }

    private void saved(long generation) {
        // The messages that waited for this save are older than the stored epoch, so they leave before it is told.
        state.out.saved(generation);
        epochs.saved(generation);
        reception.saved();
    }

    private void saveFailed(Input.SaveFailed failed) {
        state.out.saveFailed(failed.generation(), failed.reason(), state.nowMs);
        epochs.saveFailed(failed.generation());
        handOver.saveFailed();
    }

    private void started() {
        state.startedMs = state.nowMs;
        for (Node node : state.nodes()) {
            node.failedMs = state.nowMs;
            node.pingSentMs = node.pingSentMs == 0 ? 0 : state.nowMs;
            node.pongReceivedMs = node.pongReceivedMs == 0 ? 0 : state.nowMs;
        }
        recall.begin();
        safety.unresolved().started();
        unconfirmed.started();
        if (loaded == null) {
            state.notice("No cluster configuration found, I'm " + state.myself.id);
        } else {
            state.notice("Node configuration loaded, I'm " + state.myself.id);
        }
        if (loaded != null && state.nodes().size() == 1) {
            state.data.restartedAlone();
        }
        if (loaded != null && loaded.previousGeneration()) {
            state.warning("The previous generation of the nodes file may lack a vote: none are given for a while");
            safety.votes().mayHaveForgotten();
            mayHaveLostEpoch = state.myself.ownsSlots() && !state.data.recalls();
        }
        if (state.myself.ownsSlots()) {
            health.doubt();
        }
        configure(state.settings);
        state.changedDurably();
        links.tick();
    }

    /**
     * Several ticks come in each half of a node timeout. If one is long overdue, this process was stalled: the machine was suspended,
     * or the process was stopped. This is checked with the first input of any kind, since that may be a message that has waited in a
     * socket. A new node timeout counts from the moment of its change: it may be shorter than the time since the last tick.
     */
    private void noticeAbsence(Input input) {
        long absenceMs = lastTickMs < 0 ? 0 : state.nowMs - lastTickMs;
        boolean absent = absenceMs > state.settings.nodeTimeoutMs() / 2;
        if (absent || input instanceof Input.Tick || input instanceof Input.Reconfigured) {
            lastTickMs = state.nowMs;
        }
        if (absent) {
            failures.wasAbsent(absenceMs);
        }
        if (absenceMs > state.settings.nodeTimeoutMs() && state.myself.ownsSlots()) {
            state.warning("This process stood still for longer than the node timeout: its slots may have another owner now");
            health.doubt();
            // the input may name the successor, and the node must not take that for a planned failover
            state.changed();
            publishChanges();
        }
    }

    /** Whether a second has passed since the last time that this was true. Ticks may come a little earlier or later than they are due. */
    private boolean takeSecond() {
        secondMs = secondMs < 0 ? state.nowMs - TICK_MS : secondMs;
        boolean over = state.nowMs - secondMs >= SECOND_MS - TICK_MS / 2;
        secondMs = over ? state.nowMs : secondMs;
        return over;
    }

    private void tick() {
        boolean second = takeSecond();
        membership.tick();
        duplicates.tick();
        links.tick();
        pinging.tick(second);
        rollCall.tick();
        failures.tick();
        recall.tick();
        safety.tick();
        inSync.tick(pinging.renewsLease());
        split.tick();
        manual.tick();
        migration.tick();
        handOver.tick();
        unconfirmed.tick();
        health.update();
        if (mayHaveLostEpoch && !health.confirming()) {
            // A majority knows our claims now, so a new epoch can not steal anything; the old one may be greater than we
            // know.
            mayHaveLostEpoch = false;
            epochs.bump();
        }
        state.out.tick(state.nowMs);
        calm.ticked();
        if (second) {
            // times and counts have changed
            state.changedSoon();
        }
        state.tick();
    }

    private void received(Input.Received received) {
        Link link = links.link(received.link());
        if (link != null) {
            reception.received(link, received.message());
        }
    }

    private void configure(GossipSettings settings) {
        boolean announced = !settings.announceIp().equals(state.settings.announceIp());
        Node me = state.myself;
        state.settings = settings;
        me.port = settings.port();
        me.tlsPort = settings.tlsPort();
        me.busPort = settings.busPort();
        me.hostname = settings.hostname();
        me.humanName = settings.humanName();
        me.zone = settings.zone();
        me.witness = settings.witness();
        me.priority = settings.replicas().priority();
        me.clientAddress = settings.clientAddress();
        if (!settings.announceIp().isEmpty() || announced) {
            me.ip = settings.announceIp();
        }
        if (settings.replicas().noFailover()) {
            me.flags.add(NodeFlag.NOFAILOVER);
        } else {
            me.flags.remove(NodeFlag.NOFAILOVER);
        }
        state.changedSoft();
    }
}
