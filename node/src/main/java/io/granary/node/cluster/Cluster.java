package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Diagnostics;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.changes.UnitLog;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.OwnChanges;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PeerNetwork;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.SocketMark;
import io.granary.node.network.SourceAddress;
import io.granary.node.process.StartFailure;
import io.granary.node.pubsub.EventForwarding;
import io.granary.node.pubsub.PubSub;
import io.granary.node.routing.Endpoints;
import io.granary.node.system.Clock;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.Disk;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects the parts of a cluster node: the driver of the gossip machine, and the CLUSTER commands. Does nothing if cluster mode is
 * disabled.
 */
public final class Cluster implements ClusterServices, AutoCloseable {

    private final ClusterSettings settings;
    private final Disk disk;
    private final boolean enabled;
    private final SocketMark mark;
    private final Endpoints endpoints;
    private final LongSetting sendLimit;
    private final BusGuard guard;
    /** Null until this node has started. */
    private @Nullable ClusterReplication replication;
    /** These four are null if cluster mode is disabled. */
    private final @Nullable UnfinishedDeletions unfinished;
    private final @Nullable GossipDriver driver;
    private final @Nullable LostSlots lostSlots;
    private final @Nullable LoadedSlots loadedSlots;
    private final EventForwarding events;
    private final BooleanSupplier ending;
    private final SetSlotCommand setSlot;
    private final ClusterScanCommand scan;
    private Runnable onFailoverOrder = () -> { };
    private Runnable onReset = () -> { };

    /**
     * @param units the log that replicas read
     * @param changes the changes that wait while writes are paused
     * @param durable whether the log is on disk up to an offset, or need not be there. If not, it will be soon
     * @param files returns a test of whether the data files have all changes up to the moment of this call
     * @param broken called once if the gossip machine contradicts itself: the node has to stop
     * @param ending whether the node is about to shut down
     */
    public Cluster(
            Configuration configuration,
            Keyspace keyspace,
            NodeCondition condition,
            UnitLog units,
            OwnChanges changes,
            LongPredicate durable,
            Supplier<BooleanSupplier> files,
            Disk disk,
            RandomGenerator random,
            Clock clock,
            Consumer<Throwable> broken,
            BooleanSupplier ending,
            PubSub pubsub,
            NodeTls tls,
            PeerProtection protection,
            BusPasswords passwords,
            PeerNetwork network,
            NodeLog log, NodeThreads threads) {
        BooleanSetting clusterEnabled = configuration.flag("cluster-enabled");
        enabled = clusterEnabled.value();
        this.ending = ending;
        this.disk = disk;
        settings = new ClusterSettings(configuration);
        mark = new SocketMark(configuration, log);
        endpoints = new Endpoints(configuration);
        setSlot = new SetSlotCommand(this, keyspace, condition, log, threads);
        scan = new ClusterScanCommand(this, random);
        sendLimit = configuration.number("cluster-link-sendbuf-limit");
        guard = new BusGuard(configuration, passwords, this::view, clock, log);
        if (!enabled) {
            driver = null;
            events = EventForwarding.NONE;
            unfinished = null;
            lostSlots = null;
            loadedSlots = null;
            return;
        }
        unfinished = new UnfinishedDeletions(disk, settings.nodesFile(), log);
        lostSlots = new LostSlots(
                keyspace, this::view, units, changes, configuration.flag("lazyfree-lazy-server-del"),
                unfinished, this::replicationOffset, durable, files, log, threads);
        loadedSlots = new LoadedSlots(keyspace, this, unfinished::contains, log);
        driver = new GossipDriver(
                settings.gossip(), settings.nodesFile(), dataFiles(configuration), disk, random, clock,
                new SourceAddress(configuration), network, tls, protection, guard,
                lostSlots::drop, unfinished, broken, pubsub, log, threads);
        events = driver.forwardEvents(configuration.flag("cluster-keyspace-events"));
        settings.onChange(() -> driver.reconfigure(settings).join());
        sendLimit.onChange(() -> driver.sendLimit(sendLimit.value()));
    }

    /** Sets whether this replica lets siblings with the same data go first in an election. For one thread, which does not wait. */
    public void unfit(boolean on) {
        try {
            if (driver != null && settings.unfit(on)) {
                var _ = driver.reconfigure(settings);
            }
        } catch (RejectedExecutionException _) {
            // the node stops
        }
    }

    private static List<Path> dataFiles(Configuration configuration) {
        return Stream.of("dbfilename", "appenddirname", "appendfilename").map(configuration::path)
                .filter(Objects::nonNull).toList();
    }

    /** The thread of the bus; none if cluster mode is disabled. */
    public Optional<Executor> thread() {
        return Optional.ofNullable(driver).map(GossipDriver::thread);
    }

    /** Deletes the keys of slots that this node does not own; null if cluster mode is disabled. */
    public @Nullable LostSlots lostSlots() {
        return lostSlots;
    }

    BusGuard guard() {
        return guard;
    }

    /** Forwards keyspace events to the other nodes. */
    public EventForwarding events() {
        return events;
    }

    /** Supplies the parts that key-by-key migrations need, and that are created after the cluster. */
    public void connect(NodeConnector connector, Supplier<ConfirmedReads> reads) {
        setSlot.connect(connector, reads);
    }

    /** Sets the test for slots that a slot migration is moving as a whole. CLUSTER SETSLOT is refused for these slots. */
    public void onItsWay(IntPredicate slot) {
        setSlot.onItsWay(slot);
    }

    /**
     * Sets the listener that gets the slots whose owner has changed or is gone, as soon as the view shows it. It must return
     * quickly.
     */
    public void onOwnersChange(Consumer<SlotSet> told) {
        if (driver != null) {
            driver.onOwnersChange(told.andThen(_ -> setSlot.closeCompleteMoves()));
        }
    }

    /** Sets the listener that is called when clients may wait in vain for keys that this node served. It must return quickly. */
    public void onServingLess(Runnable told) {
        if (driver != null) {
            driver.onServingLess(told);
        }
    }

    /** Sets the listener that gets each other node as soon as a new process of it is heard. It must return quickly. */
    public void onRestart(Consumer<NodeId> told) {
        if (driver != null) {
            driver.onRestart(told);
        }
    }

    /** Tells the other nodes which version of the shared document this node has; empty if it shares nothing. */
    public void shareVersion(String version) {
        if (driver != null) {
            driver.shareVersion(version);
        }
    }

    /** Sets the listener that learns of CLUSTER RESET. It may wait only for the disk. */
    public void onReset(Runnable told) {
        onReset = told;
    }

    /** Sets the listener that regularly gets the versions of the other nodes. It must return quickly. */
    public void onSharedVersions(Consumer<Map<NodeId, String>> told) {
        if (driver != null) {
            driver.onSharedVersions(told);
        }
    }

    /** Drops arriving messages of this type, for tests. A negative type drops none. */
    public void drop(long messageType) {
        if (driver != null) {
            driver.drop(messageType);
        }
    }

    /** The families of the CLUSTER commands. */
    public List<List<Command<SlotCall>>> families() {
        return List.of(
                new ClusterReports(this).table(),
                new ClusterSlotsCommands(this, setSlot).table(),
                scan.table(),
                List.of(new VotersCommand(this).row()),
                new ClusterMembershipCommands(this, () -> onReset.run()).table());
    }

    /**
     * Loads the nodes file, listens on the bus port and starts to take part in the cluster.
     *
     * @param ownReplication carries out what the gossip machine decides about replication; closed with this object
     */
    public void start(ClusterReplication ownReplication) throws StartFailure {
        replication = ownReplication;
        if (driver == null) {
            return;
        }
        if (settings.busPortIsTooHigh()) {
            throw new StartFailure("Redis port number too high. Cluster communication port is 10,000 port numbers higher "
                    + "than your Redis port. Your Redis port number must be 55535 or less.");
        }
        try {
            driver.start(settings.addresses(), settings.busPort(), mark, ownReplication);
        } catch (IOException e) {
            throw new StartFailure(e.getMessage());
        }
        driver.sendLimit(sendLimit.value());
    }

    /** Locks the nodes file against other nodes. Call this before {@link #start}. */
    public void lock() throws StartFailure {
        try {
            if (driver != null) {
                driver.lock();
            }
        } catch (IOException e) {
            throw new StartFailure(e.getMessage());
        }
    }

    /**
     * Assigns the slots of the loaded keys to this node if they have no other owner, and deletes the keys of slots that it has given away.
     *
     * @param beforeDeletion gets the slots whose loaded keys may be deleted
     */
    public void claimSlotsOfKeys(Consumer<SlotSet> beforeDeletion) {
        if (loadedSlots != null && lostSlots != null) {
            loadedSlots.claim();
            beforeDeletion.accept(loadedSlots.givenAway());
            lostSlots.resume();
        }
    }

    /** A full sync is about to replace the data of this node. Not for an event loop. */
    public void replacingData() {
        if (unfinished != null) {
            unfinished.mayGetKeys(SlotSet.ALL);
        }
    }

    /** A full sync has replaced the data of this node. The primary owned these slots at the moment of its snapshot. Does no I/O. */
    public void replacedData(SlotSet ofPrimary) {
        if (unfinished != null) {
            unfinished.synced(ofPrimary);
            // this replica has missed the end of these moves, unless the stream repeats them
            ClusterView view = view();
            view.migrating().keySet().stream().filter(slot -> ofPrimary.contains(slot) || !view.isOfMyShard(slot))
                    .map(slot -> new OperatorRequest.FromPrimary(new OperatorRequest.SetSlotStable(slot))).forEach(this::order);
        }
    }

    /** A replica begins to read the replication stream. Does no I/O. */
    public void replicaSyncs() {
        if (viewIfPresent() != null) {
            setSlot.repeatOpenSlots();
        }
    }

    /** See {@link StraySlots}. */
    SlotSet straySlots() {
        return setSlot.straySlots();
    }

    /** The slots with keys that must not change, because their move was interrupted. */
    SlotSet interruptedSlots() {
        return setSlot.interruptedSlots();
    }

    /** The slots that this node owns and does not move key by key. */
    public SlotSet wholeSlots() {
        ClusterView view = viewIfPresent();
        return view == null ? SlotSet.EMPTY : view.ownedBy(view.myself()).filter(slot -> view.migratingTo(slot) == null);
    }

    /** Called once a second. Returns at once. */
    public void tick() {
        if (lostSlots != null) {
            lostSlots.tick();
        }
        if (viewIfPresent() != null) {
            setSlot.tick();
        }
    }

    @Override
    public boolean enabled() {
        return enabled;
    }

    /** The current view of the cluster; null if cluster mode is disabled, and before the node has started. */
    public @Nullable ClusterView viewIfPresent() {
        return driver == null ? null : driver.view();
    }

    @Override
    public ClusterView view() {
        return driver().view();
    }

    @Override
    public Diagnostics diagnostics() {
        DiagnosedView now = diagnosed();
        return now == null ? Diagnostics.NONE : now.diagnostics();
    }

    /** The current view with its diagnostics; null as {@link #viewIfPresent}. */
    public @Nullable DiagnosedView diagnosed() {
        return driver == null ? null : driver.diagnosed();
    }

    @Override
    public String downReason(ClusterView view) {
        return view.ok() && replication != null && replication.lacksLease() ? "this master has no write lease" : view.downReason();
    }

    GossipDriver driver() {
        return Objects.requireNonNull(driver, "cluster mode is disabled");
    }

    private ClusterReplication replication() {
        return Objects.requireNonNull(replication, "the node has not started");
    }

    @Override
    public ClusterView await(Predicate<ClusterView> wanted, long mostMs) throws InterruptedException {
        return driver().await(wanted, mostMs);
    }

    @Override
    public Output.Answer ask(OperatorRequest request) {
        return driver().ask(request);
    }

    @Override
    public CompletableFuture<Output.Answer> order(OperatorRequest request) {
        if (unfinished != null && request instanceof OperatorRequest.FromPrimary(OperatorRequest.SetSlotImporting(int slot, _))) {
            // before the keys, which may follow at once in the stream
            unfinished.mayGetKeys(SlotSet.of(slot));
        }
        return driver().order(request);
    }

    /** Sets the listener that is called when a client has sent CLUSTER FAILOVER. It must return quickly. */
    public void onFailoverOrder(Runnable told) {
        onFailoverOrder = told;
    }

    @Override
    public void beforeFailover() {
        // The node could not be elected, and the event loop would wait for the disk.
        if (diskWaitMs() >= DiskWatch.STALLED_MS) {
            throw Errors.err("The disk of this node hangs");
        }
        onFailoverOrder.run();
    }

    /** For how long the present save of the nodes file has run; 0 if there is none. */
    public long diskWaitMs() {
        return driver == null ? 0 : driver.diskWaitMs();
    }

    /** The disk of the {@link #nodesFile}. */
    public Disk disk() {
        return disk;
    }

    public Path nodesFile() {
        return settings.nodesFile();
    }

    @Override
    public boolean ending() {
        return ending.getAsBoolean();
    }

    @Override
    public SlotReplicas replicas() {
        return replication();
    }

    @Override
    public GossipDriver.LinkBuffers linkBuffers() {
        return driver().linkBuffers();
    }

    public GossipDriver.LinkCounts linkCounts() {
        return driver().linkCounts();
    }

    @Override
    public Endpoints endpoints() {
        return endpoints;
    }

    @Override
    public @Nullable InetAddress caller(SlotCall call) {
        return ((NodeCall) call).session().profile().host();
    }

    @Override
    public boolean secured(SlotCall call) {
        return ((NodeCall) call).session().profile().secured();
    }

    @Override
    public void discardData() {
        replication().discardData();
    }

    @Override
    public void deleteKeys(int[] slots) {
        Objects.requireNonNull(lostSlots).dropNow(slots);
    }

    @Override
    public long replicationOffset() {
        return replication().offset();
    }

    /** Stops without telling the other nodes, as if this node had crashed. */
    @Override
    public void close() {
        if (driver != null) {
            driver.stop();
            setSlot.close();
        }
        if (lostSlots != null) {
            lostSlots.close();
        }
        if (replication != null) {
            replication.close();
        }
    }
}
