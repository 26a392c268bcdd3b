package io.granary.node.cluster;

import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.DataChange;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Gossip;
import io.granary.gossip.wire.BusEncoder;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.BooleanSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.Complaints;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PeerNetwork;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.SocketMark;
import io.granary.node.network.SourceAddress;
import io.granary.node.pubsub.EventForwarding;
import io.granary.node.pubsub.PubSub;
import io.granary.node.system.Clock;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.Disk;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the gossip machine on the bus thread. The driver gives the machine its inputs: the time, messages of the bus, results of
 * disk writes, and requests of operators. It carries out the machine's outputs in their order. Other threads read only
 * {@link #view()}.
 *
 * <p>The machine's clock is set to unix time once, at the start, and then follows the monotonic clock: a jump of the wall clock
 * must not make nodes fail.
 */
public final class GossipDriver {

    /** The time between two ticks, unless the machine lets them be rare. */
    private static final long TICK_MS = 100;
    private static final long APPLIED_POLL_MS = 1;
    private static final long APPLIED_WAIT_MS = 5000;
    private static final int MIN_CONNECT_TIMEOUT_MS = 5000;
    private static final long START_TIMEOUT_S = 30;
    static final Output.Answer STOPPED = new Output.Answer(0, null, "ERR the server is shutting down");

    private final GossipSettings initialSettings;
    private final NodesFileStore store;
    private final UnfinishedDeletions unfinished;
    private final RandomGenerator random;
    private final Clock clock;
    private final Consumer<Throwable> broken;
    private final NodeLog log;
    private final long clockAnchorMs;
    private final Complaints complaints;
    private final ClusterBus bus;
    private final BusGuard guard;
    private final PublishedView shown;
    private final UnsupportedPeers unsupported;
    private final LinkEvents links;
    private final PubSub pubsub;
    private final CompletableFuture<Void> firstSave = new CompletableFuture<>();
    private final Map<Long, CompletableFuture<Output.Answer>> questions = new HashMap<>();
    private @Nullable Gossip machine;
    private @Nullable EventForwarder events;
    private Consumer<Map<NodeId, String>> versions = _ -> { };
    private volatile Consumer<NodeId> onRestart = _ -> { };
    /** Set by {@link #start}, before the machine exists. */
    @SuppressWarnings("NullAway.Init")
    private ReplicationOrders replication;
    private final LeaseDemand leaseDemand;
    private @Nullable Future<?> ticking;
    private @Nullable Future<?> awaiting;
    private long lastQuestion;
    private long nodeTimeoutMs;
    /** The state of replication that the machine knows. */
    private ReplicationStatus told = ReplicationStatus.UNLINKED;
    /** Whether the messages of this node tell its position. */
    private boolean tellsPosition;

    /** The delay of the next tick. */
    private long tickMs;

    /**
     * @param nodesFile the directive cluster-config-file, resolved against the data directory
     * @param data files of which at least one exists if the node has ever had keys
     * @param source the local address for connections to other nodes
     * @param network the connections to other nodes
     * @param dropKeys gets the slots whose keys are to be deleted; must return quickly
     * @param unfinished gets these slots before the nodes file is saved
     * @param broken called once if the machine contradicts itself, which is a bug of Granary: the node has to stop
     */
    GossipDriver(
            GossipSettings settings,
            Path nodesFile,
            List<Path> data,
            Disk disk,
            RandomGenerator random,
            Clock clock,
            SourceAddress source,
            PeerNetwork network,
            NodeTls tls,
            PeerProtection protection,
            BusGuard guard,
            Consumer<int[]> dropKeys,
            UnfinishedDeletions unfinished,
            Consumer<Throwable> broken,
            PubSub pubsub,
            NodeLog log, NodeThreads threads) {
        this.initialSettings = settings;
        this.nodeTimeoutMs = settings.nodeTimeoutMs();
        this.store = new NodesFileStore(disk, nodesFile, data, unfinished, clock, log, threads);
        this.guard = guard;
        this.unfinished = unfinished;
        this.random = random;
        this.clock = clock;
        this.broken = broken;
        this.leaseDemand = new LeaseDemand(clock);
        this.log = log;
        this.clockAnchorMs = clock.unixMs() - TimeUnit.NANOSECONDS.toMillis(clock.nanos());
        this.complaints = new Complaints("Dropped %d more messages of the cluster bus that made no sense", log, clock);
        this.unsupported = new UnsupportedPeers(this::view, clock, complaints);
        this.links = new LinkEvents(this, pubsub, clock, complaints, unsupported, log);
        this.bus = new ClusterBus(links, source, network, tls, protection, guard, complaints, log, threads);
        // a source that restarts with its grant may take the slots back, so it keeps their keys until the end of the grant is on disk
        this.shown = new PublishedView(slots -> store.afterSaves(() -> dropKeys.accept(slots)), this::tell, clock);
        this.pubsub = pubsub;
        pubsub.relay(new BusMessages(bus, complaints, () -> machine, this::view));
    }

    /** Locks the nodes file against other nodes. Call this before {@link #start}. */
    void lock() throws IOException {
        store.lock();
    }

    /**
     * Loads the nodes file, listens on the bus port and starts the gossip machine.
     *
     * @param busPort the port to listen on; other nodes may be told another one
     * @param ownReplication carries out what the machine decides about replication
     * @throws IOException if the node cannot start, with the line that the operator is to read
     */
    public void start(List<BindAddress> addresses, int busPort, SocketMark mark, ReplicationOrders ownReplication) throws IOException {
        replication = ownReplication;
        replication.onLeaseNeeded(() -> tell(() -> leaseUsed(true)));
        boolean started = false;
        try {
            machine = store.load(initialSettings, random);
            bus.bind(addresses, busPort, mark);
            run(() -> {
                handle(new Input.Started());
                replication.inspectFiles();
                handle(new Input.Replicated(replication.status()));
                handle(replication.hasWholeFiles() ? new Input.StartedWhole() : new Input.StartedBehind());
                // not before: what a peer says is for a machine that knows itself
                bus.letIn();
                scheduleTick(TICK_MS);
            });
            firstSave.get(START_TIMEOUT_S, TimeUnit.SECONDS);
            started = true;
        } catch (ExecutionException failure) {
            throw new IOException(Objects.requireNonNull(failure.getCause()).getMessage(), failure);
        } catch (TimeoutException failure) {
            throw new IOException("The cluster configuration file " + store.file() + " could not be saved in "
                    + START_TIMEOUT_S + " seconds", failure);
        } catch (InterruptedException failure) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while starting", failure);
        } finally {
            if (!started) {
                stop();
            }
        }
    }

    /** The cluster as it looks now; never null once started. */
    public ClusterView view() {
        return shown.view();
    }

    /** As {@link NodesFileStore#diskWaitMs}. */
    long diskWaitMs() {
        return store.diskWaitMs();
    }

    /** As of the last view or tick. From any thread. */
    DiagnosedView diagnosed() {
        return shown.diagnosed();
    }

    /** Forwards keyspace events to the nodes whose clients want them, while {@code enabled} is set. Call this before {@link #start}. */
    EventForwarding forwardEvents(BooleanSetting enabled) {
        events = new EventForwarder(enabled, bus, pubsub, complaints, () -> machine);
        pubsub.onEventInterest(() -> tell(() -> tickWithin(TICK_MS)));
        return events;
    }

    /**
     * Waits until the view of the cluster meets a condition, at most {@code mostMs}. Returns the latest view. Not for the bus
     * thread.
     */
    public ClusterView await(Predicate<ClusterView> wanted, long mostMs) throws InterruptedException {
        return shown.await(wanted, mostMs);
    }

    /** Tells the other nodes which version of the shared document this node has; empty if it shares nothing. */
    void shareVersion(String version) {
        run(() -> handle(new Input.SharedVersion(version)));
    }

    /** Sets the listener that regularly gets the versions of the other nodes, on the bus thread. It must return quickly. */
    void onSharedVersions(Consumer<Map<NodeId, String>> told) {
        versions = told;
    }

    UnsupportedPeers unsupportedPeers() {
        return unsupported;
    }

    /** As {@link PublishedView#onOwnersChange}. */
    public void onOwnersChange(Consumer<SlotSet> told) {
        shown.onOwnersChange(told);
    }

    /** As {@link PublishedView#onServingLess}. */
    public void onServingLess(Runnable told) {
        shown.onServingLess(told);
    }

    /** As {@link Cluster#onRestart}. */
    void onRestart(Consumer<NodeId> told) {
        onRestart = told;
    }

    /** Asks the machine for a change, and waits for its answer. Not to be called on the bus's thread. */
    public Output.Answer ask(OperatorRequest request) {
        return order(request).join();
    }

    /** Asks the machine for a change; its answer comes on the bus's thread. */
    public CompletableFuture<Output.Answer> order(OperatorRequest request) {
        CompletableFuture<Output.Answer> answer = new CompletableFuture<>();
        try {
            run(() -> {
                if (machine == null) {
                    answer.complete(STOPPED);
                } else {
                    questions.put(++lastQuestion, answer);
                    handle(new Input.Asked(lastQuestion, request));
                }
            });
        } catch (RejectedExecutionException _) {
            answer.complete(STOPPED);
        }
        return answer;
    }

    /** Gives the machine the present settings. The result is complete when the view shows them. */
    CompletableFuture<Void> reconfigure(ClusterSettings directives) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        run(() -> {
            try {
                GossipSettings settings = directives.gossip();
                nodeTimeoutMs = settings.nodeTimeoutMs();
                handle(new Input.Reconfigured(settings));
            } finally {
                done.complete(null);
            }
        });
        return done;
    }

    /** {@code cluster-link-sendbuf-limit}: 0 for none. */
    public void sendLimit(long bytes) {
        run(() -> bus.sendLimit(bytes));
    }

    /** Drops arriving messages of this type, for tests. A negative type drops none. */
    public void drop(long type) {
        run(() -> links.drop(type));
    }

    /** Does not wait for the bus thread. */
    LinkCounts linkCounts() {
        return new LinkCounts(bus.linkCount(), bus.sendLimitExceeded());
    }

    /** @param limitExceeded how many links were closed for having too many bytes to send */
    public record LinkCounts(int open, long limitExceeded) {}

    /** The output buffers of the bus links, by the number of the link. */
    public LinkBuffers linkBuffers() {
        CompletableFuture<LinkBuffers> buffers = new CompletableFuture<>();
        run(() -> {
            Map<Long, Long> pending = new HashMap<>();
            bus.links().forEach(link -> pending.put(link.number(), link.pendingBytes()));
            buffers.complete(new LinkBuffers(Map.copyOf(pending), bus.sendLimitExceeded()));
        });
        return buffers.join();
    }

    /**
     * @param pendingBytes bytes that wait to be sent, by link
     * @param limitExceeded how many links were closed for having too many
     */
    public record LinkBuffers(Map<Long, Long> pendingBytes, long limitExceeded) {}

    /** Closes the bus without telling the other nodes. To them it looks as if this node had crashed. */
    public void stop() {
        if (bus.isStopped()) {
            return;
        }
        // first the machine, so that it wants nothing saved any more; then the disk, whose answers the thread still takes
        CompletableFuture.runAsync(this::forgetMachine, bus.thread()).join();
        store.close();
        bus.stop();
    }

    private void forgetMachine() {
        pubsub.flushRelay();
        cancel(ticking);
        cancel(awaiting);
        machine = null;
        questions.values().forEach(question -> question.complete(STOPPED));
        questions.clear();
    }

    private static void cancel(@Nullable Future<?> task) {
        if (task != null) {
            task.cancel(false);
        }
    }

    Executor thread() {
        return bus.thread();
    }

    // ---- the machine, on the bus thread ----

    /** Runs a task on the bus thread soon. From any thread. */
    void run(Runnable task) {
        bus.thread().execute(() -> guarded(task));
    }

    /**
     * As {@link #run}, for news of clients, and of the thread that changes the node's role. They still come after the bus of a stopping
     * node has ended, and have no effect then.
     */
    private void tell(Runnable task) {
        bus.execute(() -> guarded(task));
    }

    /** Runs a task that uses the machine. If the machine contradicts itself, the node stops. */
    void guarded(Runnable task) {
        try {
            task.run();
            bus.flush();
        } catch (RuntimeException | Error fault) {
            log.warning("The cluster's state machine failed, this node has to stop", fault);
            firstSave.completeExceptionally(fault);
            broken.accept(fault);
        }
    }

    /** Lets the machine renew the lease only while clients write. On the bus thread. */
    private void leaseUsed(boolean now) {
        if (leaseDemand.update(now)) {
            handle(new Input.LeaseDemand(leaseDemand.needed()));
        }
        replication.leaseRests(!leaseDemand.needed() && view().ok());
    }

    /** Schedules the next tick. An input of the running tick may have scheduled one already, which this one replaces. */
    private void scheduleTick(long delayMs) {
        cancel(ticking);
        tickMs = delayMs;
        ticking = bus.thread().schedule(() -> guarded(this::tick), delayMs, TimeUnit.MILLISECONDS);
    }

    /** Replaces the next tick by an earlier one if it has a longer delay. */
    private void tickWithin(long delayMs) {
        if (machine != null && delayMs < tickMs) {
            scheduleTick(delayMs);
        }
    }

    private void tick() {
        complaints.settle();
        guard.tick();
        leaseUsed(replication.takeLeaseUse());
        handle(new Input.Replicated(replication.status()));
        handle(new Input.Tick());
        replication.patience(nodeTimeoutMs);
        if (events != null && machine != null) {
            events.update(machine, this::handle);
        }
        if (machine != null) {
            versions.accept(machine.sharedVersions());
            scheduleTick(machine.tickMs());
        }
    }

    private long nowMs() {
        return clockAnchorMs + TimeUnit.NANOSECONDS.toMillis(clock.nanos());
    }

    /** Gives the machine an input, and carries out what it decides. After the end of the node, nothing happens. */
    void handle(Input input) {
        boolean rare = tickMs > TICK_MS;
        if (rare && !(input instanceof Input.Tick) && !(input instanceof Input.Replicated)) {
            ReplicationStatus status = replication.status();
            if (status.offset() != told.offset() || status.linked() != told.linked()) {
                handle(new Input.Replicated(status));
            }
        }
        told = input instanceof Input.Replicated(ReplicationStatus status) ? status : told;
        if (machine != null) {
            List<Output> outputs = machine.handle(nowMs(), input);
            outputs.forEach(this::noteLostSlots);
            outputs.forEach(this::carryOut);
            if (input instanceof Input.Tick) {
                shown.diagnose(machine.diagnostics());
            }
        }
        if (rare && machine != null) {
            tickWithin(machine.tickMs());
        }
    }

    /** Gives the machine a message that has arrived on a link. */
    void handleMessage(long link, BusMessage message) {
        ReplicationStatus status = replication.status();
        if (tellsPosition && (status.offset() != told.offset() || !status.log().equals(told.log()))) {
            // a candidate relies on the offset in the answer
            handle(new Input.Replicated(status));
        }
        if (message instanceof BusMessage.Heartbeat) {
            unfinished.onHeartbeat(message.header(), status);
        }
        handle(new Input.Received(link, message));
    }

    /** Counts a message that the machine does not see. */
    void countReceived(MessageType type) {
        if (machine != null) {
            machine.countReceived(type);
        }
    }

    private void noteLostSlots(Output output) {
        if (output instanceof Output.Publish(ClusterView next)) {
            unfinished.published(next);
        } else if (output instanceof Output.DropKeys(int[] slots)) {
            unfinished.expect(SlotSet.of(slots));
        }
    }

    private void publish(ClusterView view) {
        shown.publish(new DiagnosedView(view, Objects.requireNonNull(machine).diagnostics()), replication);
        SlotSet inherited = unfinished.takeInherited();
        if (!inherited.isEmpty()) {
            shown.drop(inherited.toArray());
        }
    }

    private void promote(long epoch) {
        // a replica that has just returned may be elected before the next tick, and has to know whether it lacks changes of the document
        if (machine != null) {
            versions.accept(machine.sharedVersions());
        }
        shown.promote(epoch, replication);
    }

    private void carryOut(Output output) {
        switch (output) {
            case Output.Connect(long link, String host, int busPort) when unsupported.contains(BusGuard.target(host, busPort)) ->
                run(() -> handle(new Input.LinkDown(link, false)));
            case Output.Connect(long link, String host, int busPort) -> bus.connect(link, host, busPort, connectTimeoutMs());
            case Output.Send(long link, BusMessage message) -> bus.send(link, BusEncoder.encode(message));
            case Output.Close(long link) -> bus.close(link);
            case Output.Save save -> store.save(save, this::saved);
            case Output.Publish(ClusterView view) -> publish(view);
            case Output.Restarted(NodeId node) -> onRestart.accept(node);
            case Output.DropKeys(int[] slots) -> shown.drop(slots);
            case Output.Promote(long epoch) -> promote(epoch);
            case Output.Reelected(long epoch) -> replication.reelected(epoch);
            case Output.InSyncChanged(InSyncState state) -> inSyncChanged(state);
            case Output.Follow(NodeId primary, String host, int port) -> replication.follow(primary, host, port);
            case Output.PauseWrites(long forMs) -> replication.pauseWrites(forMs, this::paused);
            case Output.ResumeWrites _ -> replication.resumeWrites();
            case Output.AwaitOffset(long offset) -> awaitOffset(offset);
            case Output.Lease(long untilMs) -> lease(untilMs);
            case Output.DataChanged(DataChange change) -> replication.dataChanged(change);
            case Output.Answer answer -> Objects.requireNonNull(questions.remove(answer.number())).complete(answer);
            case Output.Log(Output.Level level, String text) -> write(level, text);
        }
    }

    /** A TCP handshake takes one round trip, which may be up to half the node timeout. */
    private int connectTimeoutMs() {
        return Math.clamp(nodeTimeoutMs / 2, MIN_CONNECT_TIMEOUT_MS, Integer.MAX_VALUE);
    }

    private void inSyncChanged(InSyncState state) {
        tellsPosition = !state.copies().isEmpty();
        replication.inSyncChanged(state, input -> tell(() -> handle(input)));
    }

    private void paused(long offset) {
        tell(() -> handle(new Input.WritesPaused(offset)));
    }

    /**
     * Checks the replication offset often, until it is reached, the machine waits for another offset, or the longest time of a
     * manual failover is over.
     */
    private void awaitOffset(long offset) {
        cancel(awaiting);
        long endMs = nowMs() + APPLIED_WAIT_MS;
        awaiting = bus.thread().scheduleAtFixedRate(() -> guarded(() -> {
            if (machine == null || replication.status().offset() >= offset || nowMs() > endMs) {
                cancel(awaiting);
                handle(new Input.Replicated(replication.status()));
            }
        }), 0, APPLIED_POLL_MS, TimeUnit.MILLISECONDS);
    }

    /**
     * Sets the end of the write lease. The lease ends at the beginning of that millisecond, so it never lasts longer here than the
     * machine has said.
     */
    private void lease(long untilMs) {
        if (untilMs == Long.MAX_VALUE) {
            replication.leaseForEver();
        } else if (untilMs == Long.MIN_VALUE) {
            replication.leaseLost();
        } else {
            replication.lease(TimeUnit.MILLISECONDS.toNanos(untilMs - clockAnchorMs));
        }
    }

    private void saved(long generation, @Nullable IOException failure) {
        run(() -> {
            if (failure == null) {
                firstSave.complete(null);
                handle(new Input.Saved(generation));
            } else {
                firstSave.completeExceptionally(failure);
                handle(new Input.SaveFailed(generation, failure.getMessage()));
            }
        });
    }

    private void write(Output.Level level, String text) {
        switch (level) {
            case DEBUG -> log.debug(text);
            case VERBOSE -> log.verbose(text);
            case NOTICE -> log.notice(text);
            case WARNING -> log.warning(text);
        }
    }
}
