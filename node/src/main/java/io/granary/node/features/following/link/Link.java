package io.granary.node.features.following.link;

import io.granary.gossip.Backoff;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.SlotMarkers;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.features.following.link.LinkStatus.Phase;
import io.granary.node.features.following.link.ResumePoint.Stage;
import io.granary.node.features.following.link.RunnerStore.Receiver;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.system.Signal;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The link of this node to one upstream. One thread receives ({@link UpstreamReceiver}). Another sends what has arrived to the owners of
 * the slots ({@link CopySteps}), and stores its progress ({@link RunnerStore}).
 */
public final class Link implements UpstreamReceiver.Listener, AutoCloseable {

    private static final long RETRY_MS = 200;
    private static final long STORED_MS = 1000;
    private static final int PING_BYTES_MAX = 1024;
    private static final int BUSY_SECONDS = 4;
    /** Each new copy is expensive for the upstream, so they have an exponential backoff. */
    private static final Backoff NEW_COPY_MS = new Backoff(5000, 600_000);

    private final FollowPlan plan;
    private final UpstreamKind kind;
    /** The name under which the state is stored; empty for an upstream without cluster mode. */
    private final String shardName;
    private final CopyNumbers copyNumbers;
    private final LinkServices services;
    private final Directory directory;
    private final Target target;
    private final UpstreamServers servers;
    private final Lineage lineage;
    private final UpstreamReceiver upstreamReceiver;
    private final OwnerConnections connections;
    private final Lag lag = new Lag();
    private final Signal wakeup = new Signal();
    private final Thread thread;
    /** Empty until the link has found or begun a copy. */
    private final AtomicReference<@Nullable CurrentCopy> current = new AtomicReference<>();

    private volatile UpstreamShard shard;
    /** Belongs to the copy that the thread sends, which another one may have replaced. Null unless the upstream is a cluster. */
    private volatile @Nullable MovedSlots moved;
    /** The slots during a take-over; otherwise null. */
    private volatile @Nullable SlotSet keptSlots;
    /** Why the stored state cannot be read or written, or null. */
    private volatile @Nullable String problem;
    /** Whether the owners may lack keys, because no snapshot was loaded to its end since the slots were cleared. */
    private volatile boolean incomplete = true;

    private volatile boolean lost;
    private volatile long bytesPerSecond;
    private volatile int busySeconds;
    private volatile boolean closed;

    /** Identifies this run of the link. It is final before the receiver starts. */
    private String runner = UUID.randomUUID().toString();
    /** Only for the thread of the link. */
    private long newCopyMs;
    /** Only for {@link #tick}. */
    private long lastArrivedBytes;

    /**
     * @param shardName the name of the link to a shard of a cluster; empty for an upstream without cluster mode
     * @param isNew whether a stored state is outdated
     * @param copyNumbers shared by all links
     * @param files the parent of the directories of all links
     */
    Link(FollowPlan plan, UpstreamKind kind, String shardName, boolean isNew, UpstreamShard shard, CopyNumbers copyNumbers,
            LinkServices services, Directory files) {
        this.plan = plan;
        this.kind = kind;
        this.shardName = shardName;
        this.shard = shard;
        this.copyNumbers = copyNumbers;
        this.services = services;
        directory = files.subdirectory(shardName.isEmpty() ? "link" : shardName);
        target = new Target(plan, shard);
        lineage = new Lineage(target.isStandby());
        servers = new UpstreamServers(plan, kind.queries(plan), shard, services);
        upstreamReceiver = new UpstreamReceiver(plan, servers, lineage, services, directory, this, lag);
        connections = new OwnerConnections(services);
        thread = services.threads().unstarted("follow-steps", () -> run(isNew));
    }

    void start() {
        thread.start();
    }

    private void run(boolean isNew) {
        try (upstreamReceiver; RunnerStore stored = services.store(plan)) {
            LinkState known = read(stored);
            copyNumbers.seen(Math.max(plan.firstCopyNumber(), known == null ? 0 : known.copyNumber()));
            upstreamReceiver.start(resume(isNew ? null : known, stored));
            while (!closed) {
                CurrentCopy now = current.get();
                if (now == null || now.copy().isClosed()) {
                    wakeup.await(RETRY_MS);
                } else {
                    send(now.copy(), now.confirmed(), stored);
                }
            }
        } catch (InterruptedException _) {
            // the link is closed
        } catch (IOException reason) {
            services.log().warning("Following " + name() + " has failed: " + reason.getMessage());
        } catch (RuntimeException | Error fault) {
            services.faults().report("the link to a followed server", fault);
        }
    }

    /** Reads the state of the link as soon as this node may. */
    private @Nullable LinkState read(RunnerStore stored) throws InterruptedException {
        while (true) {
            try {
                return stored.link(shardName);
            } catch (IOException reason) {
                problem = reason.getMessage();
                TimeUnit.MILLISECONDS.sleep(RETRY_MS);
            }
        }
    }

    /** Makes the copy of the last runner the current one. Returns null if this node cannot continue it. */
    private @Nullable Copy resume(@Nullable LinkState found, RunnerStore stored) throws IOException {
        LinkState ofPlan = found != null && found.copyNumber() >= plan.firstCopyNumber() ? found : null;
        if (ofPlan != null) {
            lineage.inherit(ofPlan);
            incomplete = !ofPlan.isContinuable();
        }
        Copy copy = open(ofPlan, stored);
        if (copy != null && copy.start().stage() == Stage.LOG) {
            // before the receiver checks whether a primary has all changes of the copy
            lineage.adopt(copy);
        }
        if (found != null) {
            servers.inherit(found.servers());
            if (copy != null) {
                current.set(new CurrentCopy(copy, new Checkpoint(
                        copy.start(), SlotCopies.parse(found.slots()), LastSteps.parse(found.last()), services.clock().nanos())));
            }
        }
        return copy;
    }

    /** Opens the files of an earlier run of this node, or else records in the cluster that this node receives from now on. */
    private @Nullable Copy open(@Nullable LinkState state, RunnerStore stored) throws IOException {
        Receiver last = stored.receiver(shardName);
        if (state != null && last != null) {
            Copy own = Copy.reopen(state, directory, last.run(), wakeup);
            if (own != null) {
                runner = last.run();
                services.log().notice("Continuing with the received log of " + name() + " up to offset " + own.log().end());
                return own;
            }
        }
        directory.delete();
        directory.create();
        // no step is sent before a later runner would learn of this one
        stored.write(shardName, new Receiver(runner));
        services.awaitStored(STORED_MS);
        if (state == null || !state.isContinuable()) {
            return null;
        }
        Copy resumed = Copy.resume(state, directory, runner, wakeup);
        if (last == null && target.isStandby()) {
            // a switchover has stored the state, and no runner has sent a step
            resumed.earlierRunnersEnded(state.offset());
        }
        return resumed;
    }

    @Override
    public void connected() {
        MovedSlots reading = moved;
        if (reading != null) {
            reading.reconnect();
        }
    }

    /** Makes the new copy the current one. */
    @Override
    public Copy begin(String id, long offset) throws IOException {
        CurrentCopy former = current.get();
        if (former != null) {
            former.copy().close();
        }
        Copy copy = Copy.begin(copyNumbers.next(), id, offset, directory, runner, wakeup);
        Checkpoint start = new Checkpoint(
                copy.start(), SlotCopies.of(target.slots(shard), copy.number()), new long[Slot.COUNT], services.clock().nanos());
        current.set(former == null ? new CurrentCopy(copy, start) : former.next(copy, start));
        if (closed) {
            copy.close();
        }
        wakeup.raise();
        return copy;
    }

    @Override
    public long lastChangeAtOwners() throws IOException {
        CurrentCopy now = current.get();
        if (now == null) {
            return 0;
        }
        ClusterView view = services.view().get();
        for (NodeView owner : view.nodes()) {
            if (owner.is(NodeFlag.FAIL) && view.ownedBy(owner).intersects(now.confirmed().slots())) {
                throw new IOException("Node " + owner.address() + " of this site has failed, and may have changes that the primary lacks");
            }
        }
        SlotMarkers markers = new OwnerMarkers(services).read(view, false);
        long[] copies = now.confirmed().copyNumbers();
        return IntStream.of(now.confirmed().slots().toArray()).filter(slot -> markers.copyNumber(slot) == copies[slot])
                .mapToLong(slot -> ResumePoint.offsetOf(markers.position(slot))).max().orElse(0);
    }

    /** Updates the state of a copy, unless another one has replaced it. */
    private void update(Copy copy, UnaryOperator<CurrentCopy> change) {
        current.updateAndGet(now -> now != null && now.copy() == copy ? change.apply(now) : now);
    }

    /** Sends a copy to the owners, until it is closed. */
    private void send(Copy copy, Checkpoint first, RunnerStore stored) throws InterruptedException, IOException {
        moved = target.isPart() ? new MovedSlots(plan, servers, this::slots, copyNumbers, copy, directory, wakeup, services) : null;
        try (SnapshotNames names = new SnapshotNames(directory)) {
            Checkpoint start = first.point().stage() == Stage.LOG ? first : awaitSnapshot(copy, first, names, stored);
            if (start == null) {
                return;
            }
            LeftOut leftOut = new LeftOut(plan.leaveOut());
            CopySteps steps = new CopySteps(copy, names, target, start, moved, leftOut, new ClusterFunctions(services, leftOut),
                    services, () -> owners(copy), wakeup, point -> confirmed(copy, point, stored));
            update(copy, now -> now.sentBy(steps));
            steps.run();
        } catch (StepException refused) {
            services.log().notice("This node abandons the link to " + name() + ": " + refused.refusal().text());
            if (refused.refusal() instanceof StepRefusal.Superseded) {
                // If this node is still the runner, no other one continues this copy
                stored.write(shardName, LinkState.begun(copy.number(), servers.known(), "", lineage.text()));
            }
            throw refused;
        } catch (CopyFailure failure) {
            services.log().warning("The copy of " + name() + " has to begin again: " + services.log().userData(failure.reason()));
            copy.fail(failure.reason());
            boolean lasted = copy.number() < FollowPlan.copyNumberAt(services.clock().unixMs() - 2 * NEW_COPY_MS.most());
            newCopyMs = NEW_COPY_MS.after(lasted ? 0 : newCopyMs);
            upstreamReceiver.renew(newCopyMs, failure.reason());
        }
    }

    /**
     * Waits until the snapshot of a new copy can replace the keys, and then stores which slots it refills. Until then, the owners keep
     * their keys, and the next runner finds the state of the previous copy. Returns where the steps begin, or null if the copy was
     * abandoned.
     */
    private @Nullable Checkpoint awaitSnapshot(Copy copy, Checkpoint first, SnapshotNames names, RunnerStore stored)
            throws IOException, CopyFailure {
        if (lineage.isEmpty()) {
            // a shard that had no slots for a while has a state that is out of date
            stored.write(shardName, LinkState.begun(copy.number(), servers.known(), SlotCopies.text(first.copyNumbers()), ""));
        }
        SnapshotCheck check = new SnapshotCheck(
                target, new LeftOut(plan.leaveOut()), names, services.databases(target), () -> closed || copy.isClosed());
        if (!check.run(Objects.requireNonNull(copy.snapshot()))) {
            return null;
        }
        Checkpoint start = first.only(check.slots());
        incomplete = true;
        lineage.adopt(copy);
        stored.write(shardName, LinkState.begun(copy.number(), servers.known(), SlotCopies.text(start.copyNumbers()), lineage.text()));
        return start;
    }

    private Owners owners(Copy copy) {
        return new Owners(services, owner -> connections.dial(owner, name(), copy.number()), wakeup);
    }

    /** Called when the owners have everything up to a checkpoint. */
    private void confirmed(Copy copy, Checkpoint checkpoint, RunnerStore stored) {
        incomplete = checkpoint.point().stage() != Stage.LOG;
        update(copy, now -> now.at(checkpoint));
        connections.confirmed();
        problem = null;
        ResumePoint point = checkpoint.point();
        if (point.stage() == Stage.LOG) {
            try {
                stored.update(shardName, copy.number(), services.clock().nanos(), () -> new LinkState(
                        copy.number(), copy.id(), point.offset(), point.database(), servers.known(),
                        SlotCopies.text(checkpoint.copyNumbers()),
                        LastSteps.text(checkpoint.copyNumbers(), checkpoint.previous(), services.view().get()), lineage.text()));
            } catch (IOException reason) {
                problem = reason.getMessage();
            }
        }
    }

    // ---- any thread

    /** Called once a second. */
    void tick() {
        upstreamReceiver.tick();
        lineage.sample(services.clock().nanos());
        connections.closeAbandoned();
        CurrentCopy now = current.get();
        MovedSlots reading = moved;
        connections.closeIfSilent(now != null && now.awaitsOwners() && (reading == null || !reading.awaitsUpstream()));
        if (reading != null) {
            reading.closeIfSilent();
        }
        long arrivedBytes = now == null ? 0 : now.arrivedBytes();
        bytesPerSecond = Math.max(0, arrivedBytes - lastArrivedBytes);
        lastArrivedBytes = arrivedBytes;
        busySeconds = bytesPerSecond > PING_BYTES_MAX ? BUSY_SECONDS : Math.max(0, busySeconds - 1);
    }

    /** Whether more than pings have arrived in the last seconds. */
    public boolean receivesData() {
        return busySeconds > 0;
    }

    /** Called several times a second. */
    void measureLag() {
        CurrentCopy now = current.get();
        if (now != null && now.offset() >= 0) {
            lag.measure(now.copy().log().end(), now.offset(), services.clock().nanos());
        }
    }

    public LinkStatus status() {
        measureLag();
        CurrentCopy now = current.get();
        String upstream = servers.current().toString();
        if (now == null) {
            return new LinkStatus(name(), upstream, Phase.CONNECTING, 0, -1, 0, 0, 0, -1, 0, Lag.UNKNOWN, firstProblem(null), 0, null,
                    isHeld(), incomplete, BacklogEstimate.UNKNOWN);
        }
        CopySteps steps = now.steps();
        ReceivedSnapshot snapshot = now.copy().snapshot();
        long end = now.copy().log().end();
        return new LinkStatus(
                name(), upstream, now.offset() < 0 ? Phase.COPYING : Phase.FOLLOWING, steps == null ? 0 : steps.keys(),
                now.copy().keysTotal(), snapshot == null ? 0 : snapshot.received(), snapshot == null ? 0 : snapshot.expected(),
                bytesPerSecond, now.offset(), end,
                upstreamReceiver.streams() ? lag.ms(end, now.offset(), services.clock().nanos()) : Lag.UNKNOWN,
                firstProblem(steps), now.repetitions(), now.repetitionReason(), isHeld(), incomplete, upstreamReceiver.breakSeconds());
    }

    /** Why the link is stalled. A problem with the upstream comes first. */
    private @Nullable String firstProblem(@Nullable CopySteps steps) {
        if (lost) {
            return "the source no longer has " + shard.primary() + ", and may have lost its data. " + kind.adviceIfHeld();
        }
        String ofReceiver = upstreamReceiver.problem();
        if (ofReceiver != null) {
            return lineage.isHeld() ? ofReceiver + ". " + kind.adviceIfHeld() : ofReceiver;
        }
        return Stream.of(connections.problem(), steps == null ? null : steps.problem(), problem)
                .filter(Objects::nonNull).findFirst().orElse(null);
    }

    private boolean isHeld() {
        return lost || lineage.isHeld();
    }

    /** Reports whether the primary has the history of the copy, and learns whether the shard is lost. */
    void compare(LostShards shards) {
        boolean refuses = lineage.isHeld();
        if (refuses || upstreamReceiver.streams()) {
            shards.hasHistory(shard, !refuses);
        }
        lost = shards.includes(shard);
    }

    /** See {@link Lineage#wasSeenSince}. */
    boolean sawHistorySince(long nanos) {
        return lineage.wasSeenSince(nanos);
    }

    /** See {@link Lineage#release}. */
    boolean copyAgain() {
        return lineage.release();
    }

    /** Whether the current copy has this replication ID. Offsets of different histories are not comparable. */
    public boolean follows(String id) {
        CurrentCopy now = current.get();
        return now != null && now.copy().id().equals(id);
    }

    /** What the owners have confirmed; null until they have a whole snapshot. Remains valid after the link has ended. */
    public @Nullable Applied applied() {
        CurrentCopy now = current.get();
        return now == null || now.offset() < 0 ? null : new Applied(now.copy().id(), now.confirmed());
    }

    /** The end of the log that has arrived; -1 if the link has nothing that the owners could get without the upstream. */
    public long arrived() {
        CurrentCopy now = current.get();
        return now == null || !now.copy().isContinuable() ? -1 : now.copy().log().end();
    }

    /** Whether the link has ended by itself. */
    boolean hasEnded() {
        return thread.getState() == Thread.State.TERMINATED;
    }

    /** Whether the owners and their replicas have everything up to an offset of the upstream. */
    public boolean hasReached(long offset) {
        CurrentCopy now = current.get();
        return now != null && !now.copy().isClosed() && now.offset() >= Math.max(0, offset) && hasAllSlots();
    }

    /** Whether the owners have all slots that belong to the upstream now. */
    boolean hasAllSlots() {
        return has(shard.slots());
    }

    /** Whether the owners have exactly these slots from the upstream. */
    public boolean has(SlotSet slots) {
        CurrentCopy now = current.get();
        return !target.isPart() || (now != null && now.complete().equals(slots));
    }

    /** During a take-over, the link neither drops slots nor copies others, whatever moves at the upstream. */
    public void keepSlots(boolean keeps) {
        keptSlots = keeps ? shard.slots() : null;
    }

    private SlotSet slots() {
        SlotSet kept = keptSlots;
        return kept == null ? shard.slots() : kept;
    }

    UpstreamShard shard() {
        return shard;
    }

    public String name() {
        return shardName.isEmpty() ? plan.host() + ":" + plan.port() : shardName;
    }

    /** The primary of the shard and its replicas. */
    public List<Server> servers() {
        return servers.known();
    }

    /** See {@link UpstreamServers#promoted}. */
    public List<Server> promotedReplicas() {
        return servers.promoted();
    }

    /** Adopts the servers and slots that the upstream now reports for the shard. */
    void onTopology(UpstreamShard now) {
        if (!now.slots().equals(shard.slots())) {
            wakeup.raise();
        }
        // a primary that has lost power does not close the connection, and writes may be paused until the link has left it
        boolean leaves = target.isStandby() && !now.primary().equals(shard.primary()) && !now.primary().equals(servers.current());
        shard = now;
        servers.onTopology(now);
        if (leaves) {
            upstreamReceiver.disconnect();
        }
    }

    /** Ends the link, because this node stops. It continues with its files if it is the next runner again. */
    void leave() {
        end(true);
    }

    /** Ends the link. The next runner continues it. */
    @Override
    public void close() {
        end(false);
    }

    private void end(boolean keepsFiles) {
        closed = true;
        thread.interrupt();
        upstreamReceiver.close();
        try {
            CurrentCopy last = current.get();
            if (last != null && keepsFiles) {
                last.copy().leave();
            } else if (last != null) {
                last.copy().close();
            }
            thread.join();
            if (!keepsFiles) {
                directory.delete();
            }
        } catch (IOException reason) {
            services.log().warning("The files of the link to " + name() + " cannot be deleted: " + reason.getMessage());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
