package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.Unreachable;
import io.granary.gossip.insync.QuorumContext;
import io.granary.gossip.insync.StoredQuorum;
import io.granary.node.client.ReplyGate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.Promise;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the commit offset, up to which enough replicas have the log ({@link StoredQuorum}), to the reply gate while this node is a primary
 * with {@code cluster-promise}. If the replicas make no progress, writes are rejected.
 *
 * <p>A replica with {@code appendfsync always} has a write when the write is on its disk. Each replica states in its acknowledgements
 * whether this applies to it, so no reply waits for an fsync that the replica does not do.
 */
public final class WriteQuorumGate implements QuorumContext {

    /** An idle replica acknowledges its offset once per second, so this node waits at least this long before it rejects writes. */
    private static final long MIN_TIMEOUT_MS = 2500;

    /** A replica that is silent for this long has missed an acknowledgement. */
    private static final long SILENT_SECONDS = 2;
    private static final long STUCK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * Why writes are not confirmed, or the next one would not be.
     *
     * @param silent the addresses of the in-sync replicas that do not acknowledge
     * @param unconfirmed whether the log has entries that too few replicas have
     * @param refusing whether writes are rejected at once
     */
    public record Shortfall(List<String> silent, boolean unconfirmed, boolean refusing) {}

    private final Supplier<@Nullable ClusterView> view;
    private final Supplier<ReplicaLink[]> replicas;
    private final StreamRequests stream;
    private final AckBatcher ackBatcher;
    private final ReplicationLog history;
    private final NodeCondition condition;
    private final Supplier<ReplyGate> gate;
    private final GoodReplicas good;
    private final Clock clock;
    private final NodeLog log;
    private final Configuration configuration;
    private final LongSetting nodeTimeoutMs;
    private final TextSetting zone;
    private final AtomicBoolean waitsForDisk = new AtomicBoolean();
    private Supplier<InSyncState> inSync = () -> InSyncState.NONE;
    private Supplier<LogPosition> position = () -> LogPosition.NONE;
    private LongSupplier syncedOffset = () -> 0;
    private LongPredicate durable = _ -> true;
    private volatile Consumer<Input> machine = _ -> { };

    /** Whether the directives say that each write is synced before it is confirmed. */
    private volatile boolean configuredToSync;

    /** The same, but after an interruption only once the nodes file has lost its mark: the append-only file may have been restarted. */
    private volatile boolean syncsEachWrite;

    /** Guards the fields that follow. */
    private final Object lock = new Object();
    private StoredQuorum quorum = new StoredQuorum(this, null);

    /** Whether the last commit offset was withheld from the gate, because the nodes file still says that each write is synced. */
    private boolean withheld;
    private final ReplicaConfirmations confirmations;
    private final CommitNotices notices;
    /** The last primary that this process has followed; null if it has followed none. */
    private @Nullable NodeId predecessor;
    private boolean holding;
    /** Since when replies have waited for the same part of the log; 0 if no reply waits. */
    private long stuckSinceNanos;
    private boolean stuck;
    private volatile Promise promise = Promise.OFF;
    private volatile boolean active;
    /** Also false while no replica counts. */
    private volatile boolean delaysReplies;
    private volatile int counted;
    private volatile @Nullable Shortfall shortfall;

    /** @param view null outside of a cluster */
    WriteQuorumGate(
            Supplier<@Nullable ClusterView> view, Supplier<ReplicaLink[]> replicas, StreamRequests stream, AckBatcher ackBatcher,
            ReplicationLog history, NodeCondition condition, Supplier<ReplyGate> gate, GoodReplicas good,
            Clock clock, NodeLog log, Configuration configuration) {
        this.view = view;
        this.replicas = replicas;
        this.stream = stream;
        this.ackBatcher = ackBatcher;
        this.history = history;
        this.condition = condition;
        this.gate = gate;
        this.good = good;
        this.clock = clock;
        this.log = log;
        this.configuration = configuration;
        nodeTimeoutMs = configuration.number("cluster-node-timeout");
        zone = configuration.text("availability-zone");
        // a primary may get no lease until its first record is stored, and that may need an exclusion
        confirmations = new ReplicaConfirmations(nodeTimeoutMs,
                renew -> gate.get().hasLease(renew) || inSync.get().mandate().stored() == null, clock);
        notices = new CommitNotices(history, stream, clock);
        ChangeListener changed = () -> {
            configure();
            update();
        };
        configuration.choice(Promise.DIRECTIVE).onChange(changed);
        configuration.flag("appendonly").onChange(changed);
        configuration.choice("appendfsync").onChange(changed);
        configuration.flag("no-appendfsync-on-rewrite").onChange(changed);
        configure();
        syncsEachWrite = configuredToSync;
    }

    /**
     * Called before the node starts.
     *
     * @param synced the end of the log in the append-only file on disk
     * @param makeDurable see {@link #makeDurable}
     */
    public void connect(Replication replication, LongSupplier synced, LongPredicate makeDurable) {
        inSync = replication::inSync;
        position = replication.dataset()::position;
        syncedOffset = synced;
        durable = makeDurable;
    }

    /** Sets the receiver of the inputs for the gossip state machine. It must not block. */
    public void onInput(Consumer<Input> receiver) {
        machine = receiver;
    }

    /** See {@link ReplicationStatus.Log#syncedOffset}. */
    public long syncedOffset() {
        return syncsEachWrite ? syncedOffset.getAsLong() : -1;
    }

    /** Whether a change of the in-sync set has waited for the append-only file since the last call. */
    public boolean takeWaitForDisk() {
        return waitsForDisk.getAndSet(false);
    }

    private void configure() {
        promise = configuration.promiseInForce();
        configuredToSync = configuration.flag("appendonly").value() && configuration.choice("appendfsync").is("always")
                && !configuration.flag("no-appendfsync-on-rewrite").value();
        history.confirmed(promise != Promise.OFF);
        condition.linearizable(promise != Promise.OFF);
    }

    /** Whether replies to writes wait for the in-sync replicas. */
    public boolean isActive() {
        return active;
    }

    /** Whether replies to writes wait for a replica now. Replicas that run Redis never count. */
    boolean delaysReplies() {
        return delaysReplies;
    }

    /** The number of in-sync replicas; 0 if this node has no write quorum. */
    public int counted() {
        return counted;
    }

    /** As of the last {@link #update}; null if enough replicas confirm writes. */
    public @Nullable Shortfall shortfall() {
        return shortfall;
    }

    private @Nullable Shortfall shortfall(ClusterView now) {
        boolean stalled = stuck && clock.nanos() - stuckSinceNanos >= STUCK_NANOS;
        Predicate<NodeId> confirms = node -> {
            ReplicaLink link = link(node);
            return link != null && link.lagSeconds() < SILENT_SECONDS && (!stalled || link.safeOffset() > quorum.commitOffset());
        };
        if (!lacksQuorum() && quorum.isMetBy(confirms)) {
            return null;
        }
        return new Shortfall(
                now.nodes().stream().filter(node -> quorum.awaits(node.id()) && !confirms.test(node.id())).map(NodeView::address).toList(),
                stuck, lacksQuorum());
    }

    /** Whether replies have waited for a replica since the last {@link #update}, or the next one would. */
    boolean isStuck() {
        synchronized (lock) {
            return active && (stuck || shortfall != null);
        }
    }

    /**
     * Whether replies to writes up to an offset wait for the quorum, and a connected replica has yet to fsync these writes. A stored set
     * outlasts this primary, so it must confirm them in any case.
     */
    public boolean awaitsDisks(long offset) {
        synchronized (lock) {
            boolean stored = inSync.get().mandate().stored() != null && !lacksQuorum();
            return active && quorum.commitOffset() < offset
                    && (stored || Arrays.stream(replicas.get()).anyMatch(each -> each.syncsEachWrite() && each.safeOffset() < offset));
        }
    }

    /** Updates the in-sync set. Called periodically, and when the role of this node changes. */
    public void update() {
        synchronized (lock) {
            syncsEachWrite = configuredToSync && (syncsEachWrite || !inSync.get().marked());
            ClusterView now = view.get();
            boolean leads = now != null && now.myself().isPrimary();
            if (now == null || !leads || promise == Promise.OFF) {
                boolean follows = now != null && !leads;
                predecessor = follows ? now.myself().primary() : null;
                end();
                // the replies of a new primary wait until it knows its in-sync set
                hold(follows && promise != Promise.OFF);
                return;
            }
            if (!active) {
                quorum = new StoredQuorum(this, predecessor);
                notices.clear();
                stuck = false;
                holding = false;
                active = true;
                gate.get().onWaitingForReplicas(ackBatcher::waiting);
            }
            InSyncState state = inSync.get();
            good.quorumReplicas(now.nodes().stream().filter(node -> node.shard().equals(now.myself().shard())).count() - 1);
            updateConfirmations(now, state);
            quorum.update(now, state);
            if (withheld) {
                onCommit(quorum.commitOffset());
            }
            counted = quorum.counted();
            if (state.mandate().stored() != null) {
                notices.update(gate.get());
            }
            confirmations.takeExcluded(quorum::awaits).forEach(replica -> log.warning(
                    "Continuing without the unresponsive replica " + replica + " until it is in sync again"));
            ackBatcher.active(Arrays.stream(replicas.get()).anyMatch(ReplicaLink::isOnline));
            ackBatcher.check();
            checkProgress();
            shortfall = shortfall(now);
        }
    }

    private void updateConfirmations(ClusterView now, InSyncState state) {
        Set<NodeId> others = followers();
        others.addAll(state.copies().keySet());
        others.remove(now.myself().id());
        long end = stream.offset();
        confirmations.begin(end, others, state.roundTripMs());
        // while this primary serves no write, an exclusion would only prevent a failover
        boolean serves = now.ok() && !condition.loading();
        for (NodeId replica : others) {
            ReplicaLink link = link(replica);
            long offset = link == null ? 0 : link.safeOffset();
            boolean outstanding = serves && (link == null || offset < end || link.lagSeconds() >= SILENT_SECONDS);
            Unreachable bus = state.unreachable().get(replica);
            boolean gone = link == null ? bus == Unreachable.REFUSES : link.terms().leaving();
            // a refusal may be left over from an outage of this primary, and a connected replica disproves it
            confirmations.update(replica, offset, outstanding, gone, link == null ? bus != null : bus == Unreachable.SILENT);
        }
    }

    private void hold(boolean on) {
        if (holding != on) {
            holding = on;
            gate.get().atReplicas(on ? 0 : Long.MAX_VALUE);
        }
    }

    private void end() {
        if (active) {
            active = false;
            ackBatcher.active(false);
            gate.get().onWaitingForReplicas(() -> { });
            onCommit(Long.MAX_VALUE);
            confirmations.clear();
            good.quorumReplicas(0);
            counted = 0;
            shortfall = null;
            setLacksQuorum(false);
        }
    }

    /** Called when a replica has connected or disconnected. */
    void changed() {
        if (active) {
            synchronized (lock) {
                quorum.connected();
            }
            update();
        }
    }

    /** Called when a restarted primary stops refusing its replicas. Its first clients then wait for them instead of being rejected. */
    void restartTimeout() {
        synchronized (lock) {
            stuck = false;
            setLacksQuorum(false);
        }
    }

    /** Called when a replica has acknowledged an offset. */
    void acknowledged() {
        if (active) {
            synchronized (lock) {
                if (active) {
                    quorum.acknowledged();
                }
            }
        }
    }

    /** Rejects writes if the commit offset has not advanced within the timeout. */
    private void checkProgress() {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(MIN_TIMEOUT_MS, nodeTimeoutMs.value()));
        // without a log, replies wait for its first byte
        if (quorum.commitOffset() >= Math.max(1, stream.offset())) {
            stuck = false;
            setLacksQuorum(false);
        } else if (!stuck) {
            stuck = true;
            stuckSinceNanos = clock.nanos();
        } else if (clock.nanos() - stuckSinceNanos >= timeoutNanos) {
            setLacksQuorum(true);
        }
    }

    private boolean lacksQuorum() {
        return condition.restrictions().isActive(Restriction.NO_QUORUM);
    }

    private void setLacksQuorum(boolean on) {
        if (lacksQuorum() != on) {
            gate.get().lacksReplicas(on);
            condition.restrictions().set(Restriction.NO_QUORUM, on);
            log.warning(!on ? "Enough replicas have the last writes again"
                    : !countsOtherZones() ? "Writes are refused: too few replicas have the last ones (cluster-promise)"
                    : "Writes are refused: too few replicas in other availability zones have the last ones (cluster-promise zones)"
                            + (zone.isEmpty() ? ". This node has no availability-zone" : ""));
        }
    }

    // ---- QuorumContext ----

    @Override
    public Set<NodeId> followers() {
        Set<NodeId> followers = new HashSet<>();
        for (ReplicaLink each : replicas.get()) {
            NodeId identity = each.identity();
            if (identity != null && each.isOnline()) {
                followers.add(identity);
            }
        }
        return followers;
    }

    @Override
    public long acknowledged(NodeId replica) {
        ReplicaLink link = link(replica);
        return link == null ? 0 : link.safeOffset();
    }

    /** Null if the replica is not online. */
    private @Nullable ReplicaLink link(NodeId replica) {
        for (ReplicaLink each : replicas.get()) {
            NodeId identity = each.identity();
            if (replica.equals(identity) && each.isOnline()) {
                return each;
            }
        }
        return null;
    }

    @Override
    public boolean countsOtherZones() {
        return promise == Promise.ZONES;
    }

    @Override
    public boolean isUnresponsive(NodeId replica) {
        return confirmations.isUnresponsive(replica);
    }

    @Override
    public boolean isCaughtUp(NodeId replica) {
        return confirmations.isCaughtUp(replica, acknowledged(replica));
    }

    @Override
    public long minReplicas() {
        return good.wanted();
    }

    @Override
    public LogPosition position() {
        return position.get();
    }

    @Override
    public boolean requestAcks() {
        return stream.askForAcknowledgements();
    }

    @Override
    public boolean makeDurable(long offset) {
        // in this order: an fsync that the test misses must see the flag
        waitsForDisk.set(syncsEachWrite);
        return !syncsEachWrite || durable.test(offset);
    }

    @Override
    public void submit(Input input) {
        machine.accept(input);
    }

    @Override
    public void onCommit(long offset) {
        stuck = false;
        delaysReplies = offset != Long.MAX_VALUE;
        withheld = active && delaysReplies && !syncsEachWrite && inSync.get().marked();
        // in this order: the replicas work on the next request while the replies are sent
        ackBatcher.onCommit(offset);
        gate.get().atReplicas(withheld ? 0 : offset);
    }
}
