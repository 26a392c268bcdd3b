package io.granary.node.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.gossip.InSyncState;
import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicationStatus;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.replay.ParallelMetrics;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.Persistence;
import io.granary.node.system.Clock;
import io.granary.node.system.Uncaught;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The role of this node in replication: it is a primary, or it follows another node.
 *
 * <p>The role, the history and the current link change only while the locks of all slots are held. So a thread that holds any of
 * these locks knows who may change the data: either clients or one primary. Take locks of slots before this object's monitor, never
 * after it.
 */
public final class Replication implements AutoCloseable {

    /** How long to wait for the end of links when the node stops, in seconds. */
    private static final long CLOSE_SECONDS = 30;
    private static final long LOAD_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Dataset dataset;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final PrimaryConnector connector;
    private final SnapshotIntake intake;
    private final SyncCapacity room;
    private final LastCopy lastCopy;
    private final HistoryIds ids;
    private final Clock clock;
    private final NodeLog log;
    private final Faults faults;
    private final PrimarySettings settings;
    private final ScheduledExecutorService executor;
    private final List<Runnable> onRoleChange = new CopyOnWriteArrayList<>();
    private volatile Runnable onFollow = () -> { };
    private volatile Consumer<Boolean> onAnswer = _ -> { };
    private final LongAdder streamErrors = new LongAdder();

    private volatile ReplicationState state = ReplicationState.LEADING;
    private volatile @Nullable ReplicationClient following;
    private LongSupplier onDisk = () -> -1;
    private BooleanSupplier syncsEachWrite = () -> false;
    /** Complete when all links to earlier primaries have ended. */
    @GuardedBy("this")
    private CompletableFuture<Void> before = CompletableFuture.completedFuture(null);
    @GuardedBy("this")
    private boolean started;
    @GuardedBy("this")
    private boolean closed;
    private volatile @Nullable HandOver handOver;
    private volatile boolean newcomerOnDisk;
    private volatile boolean ending;
    /** Whether this replica has had no keys of its own, and has not got those of its primary yet. Only without cluster mode. */
    @GuardedBy("this")
    private boolean awaitsFirstSync;
    private volatile InSyncState inSync = InSyncState.NONE;
    private final PrimaryContact contact;

    public Replication(
            ReplicationLog history, Keyspace keyspace, NodeCondition condition,
            PrimaryConnector connector, Persistence persistence, ObsoleteFiles files, HistoryIds ids, Clock clock, NodeLog log,
            Faults faults, Configuration configuration) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.connector = connector;
        this.ids = ids;
        executor = faults.threads().vital().scheduler("replication");
        contact = new PrimaryContact(clock);
        this.clock = clock;
        this.log = log;
        this.faults = faults;
        dataset = new Dataset(keyspace, history, condition, files, ids, clock, log);
        settings = new PrimarySettings(configuration);
        room = new SyncCapacity(keyspace, condition, persistence.loading(), settings, faults.threads());
        lastCopy = new LastCopy(keyspace, history, persistence.setAsideFiles(), clock);
        intake = new SnapshotIntake(keyspace, dataset, condition, persistence, connector, settings, room, log);
        settings.onChange(this::refresh);
        settings.onNewCredentials(this::retry);
    }

    // ---- what any thread may ask ----

    /** The primary of this node, if any, and the state of the link to it. */
    public ReplicationState state() {
        return state;
    }

    public boolean isReplica() {
        return state.isReplica();
    }

    /** All data of this node, with their history. */
    public Dataset dataset() {
        return dataset;
    }

    public SyncCapacity room() {
        return room;
    }

    /** The replication log. */
    public ReplicationLog history() {
        return dataset.history();
    }

    /** The offset of the last byte of the log: applied on a replica, written on a primary. */
    public long offset() {
        return dataset.history().offset();
    }

    /** The offset of the last byte that is on disk; -1 without an append-only file. After a crash, no file of a newcomer would count. */
    long offsetOnDisk() {
        boolean newcomer = newcomerOnDisk;
        long offset = Math.max(onDisk.getAsLong(), inSync.marked() ? 0 : -1);
        return newcomer ? Math.min(0, offset) : offset;
    }

    /** Sets whether the nodes file says that the data may be those of another shard. For one thread. */
    public void newcomerOnDisk(boolean on) {
        if (on != newcomerOnDisk) {
            newcomerOnDisk = on;
            onDiskChanged();
        }
    }

    /** Whether a write is safe on this node only when it is on disk: {@code appendfsync always}. From any thread. */
    boolean syncsEachWrite() {
        return inSync.marked() || syncsEachWrite.getAsBoolean();
    }

    /**
     * @param offset of the last byte that is on disk; -1 without an append-only file
     * @param always whether a write is safe on this node only when it is on disk
     */
    public void onDisk(LongSupplier offset, BooleanSupplier always) {
        onDisk = offset;
        syncsEachWrite = always;
    }

    /** More of the log is on disk. From any thread. */
    public void onDiskChanged() {
        ReplicationClient current = following;
        if (current != null) {
            current.synced();
        }
    }

    /** Whether this node is a primary, or a replica that has completed a sync. */
    public boolean synced() {
        return dataset.synced() || !isReplica();
    }

    /**
     * How long the link to the primary has been down, in milliseconds: 0 on a primary, {@link Long#MAX_VALUE} on a replica that
     * never had a link since it became one. Elections use it as the age of the data.
     */
    public long linkDownMs() {
        ReplicationClient current = following;
        if (current == null) {
            return 0;
        }
        long silentMs = current.silentMs();
        return silentMs >= 0 ? silentMs : contact.downMs();
    }

    /**
     * Whether the link to the current primary was ever up. If not, this node's data and offset may belong to another history. True
     * on a primary.
     */
    public boolean linked() {
        return following == null || contact.linked();
    }

    /** Sets whether this node writes the files of an orderly shutdown. */
    public void ending(boolean on) {
        ending = on;
    }

    /**
     * Whether an offset that was read before this call may be acknowledged. The files of a graceful shutdown must have each write that
     * this replica has confirmed for a write quorum.
     */
    boolean mayConfirm() {
        boolean ends = ending;
        InSyncState known = inSync;
        return !ends || known.marked() || known.latest() == null;
    }

    /** What the cluster knows of the in-sync set of this shard. */
    public InSyncState inSync() {
        return inSync;
    }

    public void inSync(InSyncState now) {
        inSync = now;
        onDiskChanged();
    }

    /** Whether this replica knows that its primary has a write quorum. */
    public boolean knowsInSyncSet() {
        return inSync.latest() != null;
    }

    /** Whether this replica knows that it counts for the write quorum. */
    public boolean isInSyncSet() {
        return inSync.isInSync(new NodeId(nodeId())) && linked();
    }

    /** The ID of this node; empty outside a cluster. */
    public String nodeId() {
        return settings.nodeId();
    }

    /** @param name the cluster's name of this node; empty outside a cluster */
    public void nodeId(Supplier<String> name) {
        settings.nodeId(name);
    }

    public ParallelMetrics parallelMetrics() {
        return connector.parallelMetrics();
    }

    /** The number of requests in the stream that have caused an error. */
    public long streamErrors() {
        return streamErrors.sum();
    }

    /** Resets that number. */
    public void forgetStreamErrors() {
        streamErrors.reset();
    }

    @Nullable ReplicationClient following() {
        return following;
    }

    PrimarySettings settings() {
        return settings;
    }

    Clock clock() {
        return clock;
    }

    Faults faults() {
        return faults;
    }

    /**
     * Runs a task after a delay, on a thread that may wait, one task at a time. Threads that must not wait use it for
     * {@link #follow} and {@link #lead}. Does nothing once the node shuts down.
     */
    public void after(long delayMs, Runnable task) {
        try {
            executor.schedule(() -> guarded(task), delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // the node shuts down
        }
    }

    private void guarded(Runnable task) {
        try {
            task.run();
        } catch (HeldLongException busy) {
            log.warning("A change of the role failed: " + busy);
        }
    }

    /** Sets the listener that is called each time this node starts to follow a primary, before any data come from there. */
    public void onFollow(Runnable told) {
        onFollow = told;
    }

    /**
     * Sets the listener that learns how a primary has answered this replica: true if it continues the log from the end of what this
     * node has, false if it sends a snapshot first. After the snapshot, the listener also gets true.
     */
    public void onAnswer(Consumer<Boolean> told) {
        onAnswer = told;
    }

    /** Adds a listener that is called when this node has become a primary or a replica. */
    public void onRoleChange(Runnable told) {
        onRoleChange.add(told);
    }

    // ---- the node's start and end ----

    /**
     * Continues a history whose log is being read from the append-only file. Its changes are appended like those of a primary's
     * stream.
     *
     * @param id the replication ID from here on
     */
    public void replay(String id, long offset) {
        keyspace.lockAll();
        try {
            dataset.replay(id, offset);
        } finally {
            keyspace.unlockAll();
        }
    }

    /**
     * Continues the history of the node's files. Call this before {@link #start}.
     *
     * @param point null if the files do not name a history
     */
    public void restore(@Nullable ReplicationPoint point) {
        keyspace.lockAll();
        try {
            dataset.restore(point, isReplica());
        } finally {
            keyspace.unlockAll();
        }
    }

    /** The node has loaded its own files. A replica serves their keys before its first sync. */
    public void filesLoaded() {
        if (keyspace.size() > 0) {
            hasData();
        }
    }

    /** Deletes the data that this replica has loaded from its files, so that it needs a full sync. */
    public void discardOwnData() {
        dataset.lose();
    }

    /**
     * Connects to the primary, if there is one. Call this after this node's own file was loaded, because a sync may replace the
     * data.
     */
    public void start() {
        ReplicationClient waiting;
        synchronized (this) {
            started = true;
            waiting = following;
        }
        if (waiting != null) {
            waiting.start();
        }
    }

    /** Disconnects from the primary, and waits until its stream no longer changes the data. */
    @Override
    public void close() {
        CompletableFuture<Void> over;
        keyspace.lockAll();
        try {
            synchronized (this) {
                closed = true;
                over = turnAway();
            }
        } finally {
            keyspace.unlockAll();
        }
        intake.close();
        executor.shutdownNow();
        try {
            over.get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            log.warning("The link to the primary has not ended: " + e);
        }
    }

    // ---- roles ----

    /**
     * Makes this node a replica of another node, or changes its primary, because an operator asks for that. The next sync may replace any
     * data. Waits for running commands. The calling thread must hold the locks of all slots or none.
     */
    public void follow(String host, int port) {
        follow(host, port, null, null);
    }

    /** As {@link #follow(String, int)} at the start, but the replica keeps writes that the other node lacks: see {@link LastCopy}. */
    void followAsConfigured(String host, int port) {
        follow(host, port);
        lastCopy.guard();
    }

    /** An operator has asked for the present primary again. This discards the data only if they keep the replica from its sync. */
    public void followAgain() {
        if (lastCopy.blocksSync()) {
            lastCopy.release();
            retry();
        }
    }

    /** As {@link #follow(String, int)}, but accepts only the node with this ID, and no other node at the same address. */
    public void followNode(String nodeId, String host, int port) {
        follow(host, port, nodeId, null);
    }

    /** As {@link #follow(String, int)}, but first asks the other node, a replica of this node, to become the primary. */
    public void handOver(String host, int port, HandOver told) {
        follow(host, port, null, told);
    }

    private void follow(String host, int port, @Nullable String nodeId, @Nullable HandOver told) {
        ReplicationClient current = following;
        if (current != null && current.isTo(host, port, nodeId) && told == null) {
            return;
        }
        Runnable afterwards;
        keyspace.lockAll();
        try {
            afterwards = turnTo(host, port, nodeId, told);
        } finally {
            keyspace.unlockAll();
        }
        afterwards.run();
    }

    /** Changes the primary while all locks are held. Returns the actions that must wait until the locks are released. */
    private synchronized Runnable turnTo(String host, int port, @Nullable String nodeId, @Nullable HandOver told) {
        if (closed) {
            return () -> { };
        }
        boolean demoted = !isReplica();
        CompletableFuture<Void> earlier = turnAway();
        boolean renamed = demoted && dataset.demoted();
        // a primary with a new address is the same primary, so this replica still knows which replicas count
        ReplicationClient former = following;
        if (former == null || nodeId == null || !former.isTo(nodeId)) {
            contact.begin(ids.randomName());
        }
        handOver = told;
        lastCopy.release();
        awaitsFirstSync |= demoted && told == null && !settings.clustered() && keyspace.size() == 0;
        ReplicationClient next = new ReplicationClient(
                this, dataset, host, port, nodeId, told != null, contact.session(), connector, executor, settings, log);
        following = next;
        state = new ReplicationState(host, port, LinkPhase.CONNECT);
        settings.follows(state);
        condition.replica(true);
        refresh();
        boolean connects = started;
        return () -> {
            if (renamed) {
                dataset.tellOfFilesHistory();
            }
            if (demoted) {
                onRoleChange.forEach(Runnable::run);
            }
            onFollow.run();
            if (connects) {
                earlier.thenRun(Uncaught.reporting(next::start));
            }
        };
    }

    /**
     * Makes this node a primary. It continues the history under a new ID. For the calling thread see {@link #follow}. Only for commands
     * that cannot run while the node loads.
     */
    public void lead() {
        if (!tryToLead(ReplicationStatus.NO_EPOCH)) {
            throw Errors.LOADING;
        }
    }

    /**
     * As {@link #lead()}, for the winner of the election in this epoch. It may have won with the offset of a file, so this waits until the
     * file is loaded. Returns false if it has to stop before.
     */
    public boolean lead(long epoch, BooleanSupplier stop) {
        while (!tryToLead(epoch)) {
            log.notice("This node becomes a primary when it has loaded its data");
            while (dataset.inFile()) {
                if (stop.getAsBoolean()) {
                    return false;
                }
                LockSupport.parkNanos(LOAD_POLL_NANOS);
            }
            if (!dataset.synced()) {
                // the node ends, because the other nodes of its shard would copy the loss
                faults.fatal("the promotion", new IllegalStateException("this node was elected with a snapshot that it could not load"));
                return false;
            }
        }
        return true;
    }

    /** Returns false while the data are in a file, and if the voters may have counted on a file that could not be loaded. */
    private boolean tryToLead(long epoch) {
        keyspace.lockAll();
        try {
            synchronized (this) {
                if (!isReplica() || closed) {
                    return true;
                }
                if (dataset.inFile() || epoch != ReplicationStatus.NO_EPOCH && dataset.lostItsClaim()) {
                    return false;
                }
                turnAway();
                following = null;
                handOver = null;
                awaitsFirstSync = false;
                state = ReplicationState.LEADING;
                settings.follows(state);
                dataset.promoted(epoch);
                contact.end();
                condition.replica(false);
                refresh();
            }
        } finally {
            keyspace.unlockAll();
        }
        dataset.tellOfNewName();
        onRoleChange.forEach(Runnable::run);
        return true;
    }

    /** Whether this node has no memory for further changes. */
    boolean isFull() {
        return condition.budget().recount().stops(MemoryConsumer.DATA);
    }

    long diskStallMs() {
        return condition.diskStallMs();
    }

    private void retry() {
        ReplicationClient current = following;
        if (current != null) {
            current.retry();
        }
    }

    /** Makes this node a primary without data. For the calling thread see {@link #follow}. */
    public void discardData() {
        lead();
        dataset.discard();
    }

    /** Stops following the current primary. The result is complete when all links to earlier primaries have ended. */
    @GuardedBy("this")
    private CompletableFuture<Void> turnAway() {
        if (following != null) {
            noteDown();
            before = CompletableFuture.allOf(before, following.stop());
        }
        return before;
    }

    /** Updates the rules for clients after a change of role, link or directives. */
    private synchronized void refresh() {
        condition.restrictions().set(Restriction.READ_ONLY, isReplica() && settings.readOnly());
        condition.restrictions().set(Restriction.STALE, isReplica() && !state.connected() && !settings.servesStale());
        condition.restrictions().set(Restriction.UNSYNCED, awaitsFirstSync);
    }

    private synchronized void hasData() {
        awaitsFirstSync = false;
        refresh();
    }

    private void noteDown() {
        if (state.connected()) {
            contact.down();
        }
    }

    // ---- what the current adherence tells ----

    boolean isCurrent(ReplicationClient asking) {
        return following == asking;
    }

    synchronized void reached(ReplicationClient by, LinkPhase phase) {
        if (following != by) {
            return;
        }
        noteDown();
        state = state.at(phase);
        if (phase == LinkPhase.CONNECTED) {
            contact.up();
            lastCopy.guard();
            awaitsFirstSync = false;
        }
        refresh();
        if (phase == LinkPhase.SYNC || phase == LinkPhase.CONNECTED) {
            onAnswer.accept(phase == LinkPhase.CONNECTED);
        }
    }

    /** The link to the primary's former address may report its last changes late. The next link opens only after that. */
    private boolean isOfThisSession(ReplicationClient by) {
        return following != null && by.session().equals(contact.session());
    }

    synchronized void loaded(ReplicationClient by, long silentMs) {
        if (isOfThisSession(by)) {
            contact.loaded(silentMs);
            hasData();
        }
        if (following == by) {
            lastCopy.guard();
        }
    }

    /** As {@link LastCopy#protect}. */
    void protectLastCopy(Handshake.Step.FullSync sync, SnapshotIntake.Arrival snapshot, BooleanSupplier stop) throws IOException {
        if (!settings.clustered()) {
            lastCopy.protect(sync, snapshot, stop);
        }
    }

    /** As {@link LastCopy#postponesSync}. */
    boolean postponesSync() {
        return lastCopy.postponesSync();
    }

    void takenOver(ReplicationClient by) {
        HandOver told = handOver;
        if (isCurrent(by) && told != null) {
            handOver = null;
            told.done();
        }
    }

    void takeOverRejected(ReplicationClient by) {
        HandOver told = handOver;
        if (isCurrent(by) && told != null) {
            handOver = null;
            told.rejected();
        }
    }

    /** Sets what the loading thread runs, without locks, when the data of a full sync are in place. */
    public void afterFullSync(Runnable task) {
        intake.afterLoad(task);
    }

    SnapshotIntake intake() {
        return intake;
    }

    void erred(String command, String error) {
        streamErrors.increment();
        log.warning("== CRITICAL == This replica is sending an error to its master: '" + log.userData(error)
                + "' after processing the command '" + command + "'");
    }
}
