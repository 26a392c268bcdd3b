package io.granary.gossip.machine;

import io.granary.gossip.Diagnostics;
import io.granary.gossip.EventReceiver;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.Input;
import io.granary.gossip.MessageRoute;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.failover.BumpEpochRequests;
import io.granary.gossip.failover.Election;
import io.granary.gossip.failover.EpochBump;
import io.granary.gossip.failover.Epochs;
import io.granary.gossip.failover.FailoverCommands;
import io.granary.gossip.failover.FailoverSafety;
import io.granary.gossip.failover.ManualFailover;
import io.granary.gossip.failover.NodesFileRecovery;
import io.granary.gossip.failover.OwnRole;
import io.granary.gossip.failover.ReplicaMigration;
import io.granary.gossip.failover.ShardSplit;
import io.granary.gossip.handover.HandOver;
import io.granary.gossip.insync.InSyncSets;
import io.granary.gossip.members.AddressRumors;
import io.granary.gossip.members.ClusterHealth;
import io.granary.gossip.members.DuplicateDetector;
import io.granary.gossip.members.FailureDetector;
import io.granary.gossip.members.IdleDetector;
import io.granary.gossip.members.Links;
import io.granary.gossip.members.Membership;
import io.granary.gossip.members.PingScheduler;
import io.granary.gossip.members.VoterProbe;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.gossip.ownership.AbsentSource;
import io.granary.gossip.ownership.Departures;
import io.granary.gossip.ownership.IgnoredClaims;
import io.granary.gossip.ownership.Reclaims;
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
 * The state machine of the cluster protocol. It takes one input at a time and returns outputs, which the driver executes in order. This
 * class only dispatches each input to the components that handle it. They share one {@link ClusterState}.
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
    private final NodesFileRecovery fileRecovery;
    private final VoterChange voters;
    private final ShardSplit split;
    private final BumpEpochRequests bumpRequests;
    private final ReplicaMigration migration;
    private final ClusterHealth health;
    private final Epochs epochs;
    private final Links links;
    private final PingScheduler pings;
    private final IdleDetector idle;
    private final Membership membership;
    private final AddressRumors rumors;
    private final DuplicateDetector duplicates;
    private final FailureDetector failures;
    private final VoterProbe voterProbe;
    private final MessageHandler messageHandler;
    private final OperatorCommands operators;
    private final HandOver handOver;
    private final UnconfirmedClaims unconfirmed;
    private final AbsentSource absence;
    private final Reclaims reclaims;
    private final Views views;
    private final StoredState stored;
    private final NodesFile.@Nullable Loaded loaded;
    private long secondMs = -1;
    private long lastTickMs = -1;

    /**
     * Whether this node may have lost a greater config epoch, because its nodes file was corrupt and it has loaded the previous generation.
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

    /** A node that restarts from its nodes file. */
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
        EpochBump epochBump = new EpochBump(state, messages);
        this.epochs = new Epochs(state, messages, epochBump);
        this.manual = new ManualFailover(state, messages);
        this.role = new OwnRole(state, messages, manual);
        RemoteGrants known = new RemoteGrants(state);
        this.safety = new FailoverSafety(state, messages, known);
        this.inSync = new InSyncSets(state, messages, epochBump);
        this.unconfirmed = new UnconfirmedClaims(state, messages, safety.unresolved());
        this.fileRecovery = new NodesFileRecovery(state, messages, known, role, safety.stepDown(), unconfirmed::arrived);
        this.split = new ShardSplit(state, messages);
        this.bumpRequests = new BumpEpochRequests(state, epochs, epochBump);
        this.election = new Election(state, messages, manual, role, safety);
        this.migration = new ReplicaMigration(state, messages, role);
        IgnoredClaims ignoredClaims = new IgnoredClaims(state);
        this.absence = new AbsentSource(state);
        Departures departures = new Departures(state, safety.unresolved());
        this.reclaims = new Reclaims(state, messages, epochBump, known, departures, unconfirmed);
        SlotClaims claims = new SlotClaims(state, messages, role, ignoredClaims, unconfirmed, known, absence, departures);
        this.health = new ClusterHealth(state);
        this.links = new Links(state, messages);
        this.pings = new PingScheduler(state, messages, links, health);
        this.idle = new IdleDetector(state, pings);
        this.membership = new Membership(state, links, blacklist, pings);
        this.rumors = new AddressRumors(state, links, membership);
        this.duplicates = new DuplicateDetector(state, links, messages);
        this.failures = new FailureDetector(state, messages, safety.pledges());
        this.voterProbe = new VoterProbe(state, messages);
        this.voters = new VoterChange(state, messages, safety, known, this::votersChanged);
        this.handOver = new HandOver(
                state, messages, role, safety.unresolved(), epochBump, safety.reelection(), known);
        this.messageHandler = new MessageHandler(
                state, links, messages, membership, rumors, duplicates, failures, voterProbe, claims, epochs, safety.votes(), election,
                manual, safety, handOver, blacklist, known, fileRecovery, voters, inSync);
        this.operators = new OperatorCommands(
                state, links, messages, membership, failures, epochs,
                new FailoverCommands(state, role, manual, epochs), blacklist, ignoredClaims,
                new SlotMoves(state, epochs, epochBump, unconfirmed, departures, reclaims), voters, inSync);
        this.views = new Views(state, messages, handOver);
        this.stored = new StoredState(state, handOver, known, unconfirmed, departures, voters);
    }

    /** The ID of this node, which changes with CLUSTER RESET HARD. */
    public NodeId myself() {
        return state.myself.id;
    }

    /** The conditions that currently prevent this node from serving, voting or being elected. */
    public Diagnostics diagnostics() {
        Node me = state.myself;
        return new Diagnostics(
                state.data.isBehind(), safety.stepDown().awaited().stream().map(node -> node.id).toList(),
                health.confirming() || (me.ownsSlots() && state.data.isRecovering()),
                me.ownsSlots() && safety.isContested(), election.delayReason(),
                Objects.requireNonNullElse(state.out.failure(), ""), handOver.undecided(), duplicates.connected(), voters.overdue());
    }

    /**
     * The receivers of a message that a client has published: all nodes for PUBLISH, the nodes of this shard for SPUBLISH.
     * There are many such messages and they do not change the state, so the driver sends them without an input.
     */
    public MessageRoute route(MessageType type) {
        return messages.ofClients().route(type);
    }

    /** The nodes that are subscribed to keyspace events. */
    public List<EventReceiver> eventReceivers() {
        return messages.ofClients().eventReceivers();
    }

    /** Each other node's version of the shared document. Nodes that have reported none are omitted. */
    public Map<NodeId, String> sharedVersions() {
        Map<NodeId, String> versions = new HashMap<>();
        for (Node node : state.nodes()) {
            if (!node.sharedVersion.isEmpty()) {
                versions.put(node.id, node.sharedVersion);
            }
        }
        return versions;
    }

    /** Counts a client's message that was sent to this many nodes. */
    public void countSent(MessageType type, int nodes) {
        messages.countSent(type, nodes);
    }

    /** Counts a message of another node's client that was not given as an input. */
    public void countReceived(MessageType type) {
        messages.countReceived(type);
    }

    /**
     * The time from one tick to the next, in milliseconds. It is longer while the cluster is idle, and any input may end that, so the
     * driver calls this after each input. While ticks are rare, the driver also passes the replication status before each other input.
     */
    public long tickMs() {
        return Math.max(TICK_MS, idle.idleIntervalMs());
    }

    /**
     * Handles one input and returns the resulting outputs.
     *
     * @param nowMs a clock that never jumps and never goes back, anchored at unix time when the process started
     */
    public List<Output> handle(long nowMs, Input input) {
        state.nowMs = nowMs;
        detectStall(input);
        if (IdleDetector.isActivity(input)) {
            state.keepTicking();
        }
        switch (input) {
            case Input.Started _ -> started();
            case Input.StartedBehind _ -> onFilesLoaded(false);
            case Input.StartedWhole _ -> onFilesLoaded(true);
            case Input.Tick _ -> tick();
            case Input.LinkUp up -> links.up(up.link(), up.localIp());
            case Input.LinkDown down -> linkDown(down);
            case Input.Accepted accepted -> links.accepted(accepted.link(), accepted.peerIp(), accepted.localIp());
            case Input.Received received -> received(received);
            case Input.Asked asked -> onRequest(asked.number(), asked.request());
            case Input.Reconfigured reconfigured -> configure(reconfigured.settings());
            case Input.Replicated replicated -> replicated(replicated.status());
            case Input.Proposed proposed -> inSync.proposed(proposed.record());
            case Input.WritesPaused paused -> manual.paused(paused.offset());
            case Input.Saved saved -> saved(saved.generation());
            case Input.SaveFailed failed -> saveFailed(failed);
            case Input.LeaseDemand demand -> pings.leaseDemand(demand.needed());
            case Input.EventInterest interest -> {
                messages.subscribeEvents(interest.names());
            }
            case Input.SharedVersion shared -> messages.sharedVersion(shared.version());
        }
        role.leaveDemotedPrimary();
        role.followLeaderOfShard();
        role.capDivergentOffset();
        inSync.updateOwnCopy();
        voters.step();
        safety.step();
        election.step();
        fileRecovery.step();
        absence.step();
        handOver.step();
        bumpRequests.step();
        unconfirmed.step();
        operators.step();
        reclaims.step();
        failures.step();
        inSync.step();
        return outputs();
    }

    private void onFilesLoaded(boolean cleanShutdown) {
        inSync.started(cleanShutdown);
        safety.stepDown().started(cleanShutdown);
    }

    private void onRequest(long requestId, OperatorRequest request) {
        switch (request) {
            case OperatorRequest.HandOverStep step -> handOver.onRequest(requestId, step);
            case OperatorRequest.SetVoters set -> voters.onRequest(requestId, set);
            case OperatorRequest.BumpEpoch _ when bumpRequests.needMajority() -> bumpRequests.bump(requestId);
            default -> operators.onRequest(requestId, request);
        }
    }

    private void votersChanged() {
        safety.votersChanged();
        election.votersChanged();
        fileRecovery.votersChanged();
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
        state.data.publishShard();
        role.publishPromotion();
        publishChanges();
        safety.publishLease();
        role.publishDemotion();
        manual.publishResume();
        state.data.publishEndOfStart();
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
        // The messages that waited for this save are older than the stored epoch, so they are sent before it is announced.
        state.out.saved(generation);
        epochs.saved(generation);
        messageHandler.saved();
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
        membership.started();
        fileRecovery.begin();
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
            state.warning("The previous generation of the nodes file may lack a vote: granting no votes for a while");
            safety.votes().markVoteLost();
            mayHaveLostEpoch = state.myself.ownsSlots() && !state.data.isRecovering();
        }
        if (state.myself.ownsSlots()) {
            health.requireConfirmation();
        }
        configure(state.settings);
        state.changedDurably();
        links.tick();
    }

    /**
     * Detects a stall of this process. There are several ticks per half node timeout, so one that is long overdue means that the machine
     * was suspended or the process stopped. This is checked with the first input of any kind, because that may be a message that was queued
     * in a socket. A new node timeout counts from its change, because it may be shorter than the time since the last tick.
     */
    private void detectStall(Input input) {
        long stallMs = lastTickMs < 0 ? 0 : state.nowMs - lastTickMs;
        boolean stalled = stallMs > state.settings.nodeTimeoutMs() / 2;
        if (stalled || input instanceof Input.Tick || input instanceof Input.Reconfigured) {
            lastTickMs = state.nowMs;
        }
        if (stalled) {
            failures.onStall(stallMs);
        }
        if (stallMs > state.settings.nodeTimeoutMs() && state.myself.ownsSlots()) {
            state.warning("This process was stalled for longer than the node timeout: its slots may have another owner now");
            health.requireConfirmation();
            // the input may name the successor, and the node must not mistake that for a manual failover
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
        rumors.tick();
        duplicates.tick();
        links.tick();
        pings.tick(second);
        voterProbe.tick();
        failures.tick();
        fileRecovery.tick();
        safety.tick();
        inSync.tick(pings.renewsLease());
        split.tick();
        manual.tick();
        migration.tick();
        handOver.tick();
        unconfirmed.tick();
        reclaims.tick();
        health.update();
        if (mayHaveLostEpoch && !health.confirming()) {
            // A majority knows this node's claims now, so a new epoch cannot take slots from others. The lost epoch may have been greater.
            mayHaveLostEpoch = false;
            epochs.bump();
        }
        state.out.tick(state.nowMs);
        idle.ticked();
        if (second) {
            // times and counts have changed
            state.changedLazyView();
        }
        state.tick();
    }

    private void received(Input.Received received) {
        Link link = links.link(received.link());
        if (link != null) {
            messageHandler.received(link, received.message());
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
        me.machine = settings.machine();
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
        state.changedLazySave();
    }
}
