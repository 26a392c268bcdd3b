package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.SlotMarkers;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.features.following.link.LinkStatus.Phase;
import io.granary.node.features.following.link.Place.Stage;
import io.granary.node.features.following.link.RunnerStore.Receiver;
import io.granary.node.features.following.link.UpstreamServers.Server;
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
 * The link of this node to one upstream. One thread receives ({@link Intake}), another brings what has arrived to the owners of the slots
 * ({@link CopySteps}), and stores how far it has come ({@link RunnerStore}).
 */
public final class Link implements Intake.Listener, AutoCloseable {

    private static final long RETRY_MS = 200;
    private static final long STORED_MS = 1000;
    private static final int PING_BYTES_MAX = 1024;
    private static final int BUSY_SECONDS = 4;
    /** The upstream pays for each new copy, so the time between them grows. */
    private static final long NEW_COPY_MS = 5000;
    private static final long NEW_COPY_MS_MAX = 600_000;

    private final FollowPlan plan;
    private final UpstreamKind kind;
    /** The name beside the stored state; empty for an upstream without cluster mode. */
    private final String shardName;
    private final CopyNumbers copyNumbers;
    private final LinkServices services;
    private final Folder folder;
    private final Target target;
    private final UpstreamServers servers;
    private final Lineage lineage;
    private final Intake intake;
    private final OwnerConnections connections;
    private final Lag lag = new Lag();
    private final Signal news = new Signal();
    private final Thread thread;
    /** Empty until the link has found or begun a copy. */
    private final AtomicReference<@Nullable PresentCopy> present = new AtomicReference<>();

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

    /** Names this run of the link. It is final before the intake starts. */
    private String runner = UUID.randomUUID().toString();
    /** Only for the thread of the link. */
    private long newCopyMs = NEW_COPY_MS / 2;
    /** Only for {@link #tick}. */
    private long lastArrivedBytes;

    /**
     * @param shardName the name of the link to a shard of a cluster; empty for an upstream without cluster mode
     * @param isNew whether a stored state is out of date
     * @param copyNumbers shared by all links
     * @param files the parent of the folders of all links
     */
    Link(FollowPlan plan, UpstreamKind kind, String shardName, boolean isNew, UpstreamShard shard, CopyNumbers copyNumbers,
            LinkServices services, Folder files) {
        this.plan = plan;
        this.kind = kind;
        this.shardName = shardName;
        this.shard = shard;
        this.copyNumbers = copyNumbers;
        this.services = services;
        folder = files.subfolder(shardName.isEmpty() ? "link" : shardName);
        target = new Target(plan, shard);
        lineage = new Lineage(target.isStandby());
        servers = new UpstreamServers(plan, kind.questions(plan), shard, services);
        intake = new Intake(plan, kind, servers, lineage, services, folder, this, lag);
        connections = new OwnerConnections(services);
        thread = services.threads().unstarted("follow-steps", () -> run(isNew));
    }

    void start() {
        thread.start();
    }

    private void run(boolean isNew) {
        try (intake; RunnerStore stored = services.store(plan)) {
            LinkState known = read(stored);
            copyNumbers.seen(Math.max(plan.firstCopyNumber(), known == null ? 0 : known.copyNumber()));
            intake.start(resume(isNew ? null : known, stored));
            while (!closed) {
                PresentCopy now = present.get();
                if (now == null || now.copy().isClosed()) {
                    news.await(RETRY_MS);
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

    /** Makes the copy of the last runner the present one. Returns null if this node cannot continue it. */
    private @Nullable Copy resume(@Nullable LinkState found, RunnerStore stored) throws IOException {
        LinkState ofPlan = found != null && found.copyNumber() >= plan.firstCopyNumber() ? found : null;
        if (ofPlan != null) {
            lineage.inherit(ofPlan);
            incomplete = !ofPlan.isContinuable();
        }
        Copy copy = open(ofPlan, stored);
        if (copy != null && copy.start().stage() == Stage.LOG) {
            // before the intake asks whether a primary has all changes of the copy
            lineage.adopt(copy);
        }
        if (found != null) {
            servers.inherit(found.servers());
            if (copy != null) {
                present.set(new PresentCopy(copy, new Checkpoint(
                        copy.start(), SlotCopies.parse(found.slots()), LastSteps.parse(found.last()), services.clock().nanos())));
            }
        }
        return copy;
    }

    /** Opens the files of an earlier run of this node, or else notes in the cluster that this node receives from now on. */
    private @Nullable Copy open(@Nullable LinkState state, RunnerStore stored) throws IOException {
        Receiver last = stored.receiver(shardName);
        if (state != null && last != null) {
            Copy own = Copy.reopen(state, folder, last.run(), news);
            if (own != null) {
                runner = last.run();
                services.log().notice("Going on with the received log of " + name() + " up to offset " + own.log().end());
                return own;
            }
        }
        folder.delete();
        folder.create();
        // no step is sent before a later runner would learn of this one
        stored.write(shardName, new Receiver(runner));
        services.awaitStored(STORED_MS);
        if (state == null || !state.isContinuable()) {
            return null;
        }
        Copy resumed = Copy.resume(state, folder, runner, news);
        if (last == null && kind.swapsRoles()) {
            // a planned switch has stored the state, and no runner has sent a step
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

    /** Makes the new copy the present one. */
    @Override
    public Copy begin(String id, long offset) throws IOException {
        PresentCopy former = present.get();
        if (former != null) {
            former.copy().close();
        }
        Copy copy = Copy.begin(copyNumbers.next(), id, offset, folder, runner, news);
        Checkpoint start = new Checkpoint(
                copy.start(), SlotCopies.of(target.slots(shard), copy.number()), new long[Slot.COUNT], services.clock().nanos());
        present.set(former == null ? new PresentCopy(copy, start) : former.next(copy, start));
        if (closed) {
            copy.close();
        }
        news.raise();
        return copy;
    }

    @Override
    public long lastChangeAtOwners() throws IOException {
        PresentCopy now = present.get();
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
                .mapToLong(slot -> Place.offsetOf(markers.position(slot))).max().orElse(0);
    }

    /** Changes what is known of a copy, unless another one has replaced it. */
    private void update(Copy copy, UnaryOperator<PresentCopy> change) {
        present.updateAndGet(now -> now != null && now.copy() == copy ? change.apply(now) : now);
    }

    /** Sends a copy to the owners, until it is closed. */
    private void send(Copy copy, Checkpoint first, RunnerStore stored) throws InterruptedException, IOException {
        moved = target.isPart() ? new MovedSlots(plan, servers, this::slots, copyNumbers, copy, folder, news, services) : null;
        try (SnapshotNames names = new SnapshotNames(folder)) {
            Checkpoint start = first.place().stage() == Stage.LOG ? first : awaitSnapshot(copy, first, names, stored);
            if (start == null) {
                return;
            }
            CopySteps steps = new CopySteps(copy, names, target, start, moved, new LeftOut(plan.leaveOut()),
                    new ClusterFunctions(services), services, () -> owners(copy), news, place -> confirmed(copy, place, stored));
            update(copy, now -> now.sentBy(steps));
            steps.run();
        } catch (StepException refused) {
            services.log().notice("This node gives up the link to " + name() + ": " + refused.refusal().text());
            if (refused.refusal() instanceof StepRefusal.Superseded) {
                // If this node is still the runner, no other one continues this copy
                stored.write(shardName, LinkState.begun(copy.number(), servers.known(), "", lineage.text()));
            }
            throw refused;
        } catch (CopyFailure failure) {
            services.log().warning("The copy of " + name() + " has to begin again: " + failure.reason());
            copy.fail(failure.reason());
            boolean lasted = copy.number() < FollowPlan.copyNumberAt(services.clock().unixMs() - 2 * NEW_COPY_MS_MAX);
            newCopyMs = lasted ? NEW_COPY_MS : Math.min(NEW_COPY_MS_MAX, 2 * newCopyMs);
            intake.renew(newCopyMs, failure.reason());
        }
    }

    /**
     * Waits until the snapshot of a new copy can replace the keys, and then stores which slots it refills. Until then, the owners keep
     * their keys, and a next runner finds the state of the former copy. Returns where the steps begin, or null if the copy was given up.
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
        return new Owners(services, owner -> connections.dial(owner, name(), copy.number()), news);
    }

    /** The owners have everything up to a checkpoint. */
    private void confirmed(Copy copy, Checkpoint checkpoint, RunnerStore stored) {
        incomplete = checkpoint.place().stage() != Stage.LOG;
        update(copy, now -> now.at(checkpoint));
        connections.confirmed();
        problem = null;
        Place place = checkpoint.place();
        if (place.stage() == Stage.LOG) {
            try {
                stored.update(shardName, copy.number(), services.clock().nanos(), () -> new LinkState(
                        copy.number(), copy.id(), place.offset(), place.database(), servers.known(),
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
        intake.tick();
        lineage.sample(services.clock().nanos());
        connections.closeAbandoned();
        PresentCopy now = present.get();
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
        PresentCopy now = present.get();
        if (now != null && now.offset() >= 0) {
            lag.measure(now.copy().log().end(), now.offset(), services.clock().nanos());
        }
    }

    public LinkStatus status() {
        measureLag();
        PresentCopy now = present.get();
        String upstream = servers.present().toString();
        if (now == null) {
            return new LinkStatus(name(), upstream, Phase.CONNECTING, 0, -1, 0, 0, 0, -1, 0, Lag.UNKNOWN, firstProblem(null), 0, null,
                    isHeld(), incomplete, Reserve.UNKNOWN);
        }
        CopySteps steps = now.steps();
        ReceivedSnapshot snapshot = now.copy().snapshot();
        long end = now.copy().log().end();
        return new LinkStatus(
                name(), upstream, now.offset() < 0 ? Phase.COPYING : Phase.FOLLOWING, steps == null ? 0 : steps.keys(),
                now.copy().keysTotal(), snapshot == null ? 0 : snapshot.received(), snapshot == null ? 0 : snapshot.expected(),
                bytesPerSecond, now.offset(), end, intake.streams() ? lag.ms(end, now.offset(), services.clock().nanos()) : Lag.UNKNOWN,
                firstProblem(steps), now.repetitions(), now.repetitionReason(), isHeld(), incomplete, intake.breakSeconds());
    }

    /** Why the link stands still. A problem with the upstream comes first. */
    private @Nullable String firstProblem(@Nullable CopySteps steps) {
        if (lost) {
            return "the source no longer has " + shard.primary() + ", and may have lost its data. " + kind.adviceIfHeld();
        }
        String ofIntake = intake.problem();
        if (ofIntake != null) {
            return lineage.isHeld() ? ofIntake + ". " + kind.adviceIfHeld() : ofIntake;
        }
        return Stream.of(connections.problem(), steps == null ? null : steps.problem(), problem)
                .filter(Objects::nonNull).findFirst().orElse(null);
    }

    private boolean isHeld() {
        return lost || lineage.isHeld();
    }

    /** Tells whether the primary has the history of the copy, and learns whether the shard is lost. */
    void compare(LostShards shards) {
        boolean refuses = lineage.isHeld();
        if (refuses || intake.streams()) {
            shards.hasHistory(shard, !refuses);
        }
        lost = shards.includes(shard);
    }

    /** As {@link Lineage#wasSeenSince}. */
    boolean sawHistorySince(long nanos) {
        return lineage.wasSeenSince(nanos);
    }

    /** As {@link Lineage#release}. */
    boolean copyAgain() {
        return lineage.release();
    }

    /** Whether the present copy has this replication ID. Offsets of different histories cannot be compared. */
    public boolean follows(String id) {
        PresentCopy now = present.get();
        return now != null && now.copy().id().equals(id);
    }

    /** What the owners have confirmed; null until they have a whole snapshot. Also after the end of the link. */
    public @Nullable Applied applied() {
        PresentCopy now = present.get();
        return now == null || now.offset() < 0 ? null : new Applied(now.copy().id(), now.confirmed());
    }

    /** The end of the log that has arrived; -1 if the link has nothing that the owners could get without the upstream. */
    public long arrived() {
        PresentCopy now = present.get();
        return now == null || !now.copy().isContinuable() ? -1 : now.copy().log().end();
    }

    /** Whether the link has ended by itself. */
    boolean hasEnded() {
        return thread.getState() == Thread.State.TERMINATED;
    }

    /** Whether the owners and their replicas have everything up to an offset of the upstream. */
    public boolean hasReached(long offset) {
        PresentCopy now = present.get();
        return now != null && !now.copy().isClosed() && now.offset() >= Math.max(0, offset) && hasAllSlots();
    }

    /** Whether the owners have all slots that belong to the upstream now. */
    boolean hasAllSlots() {
        return has(shard.slots());
    }

    /** Whether the owners have exactly these slots from the upstream. */
    public boolean has(SlotSet slots) {
        PresentCopy now = present.get();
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

    /** As {@link UpstreamServers#promoted}. */
    public List<Server> promotedReplicas() {
        return servers.promoted();
    }

    /** The upstream says which servers and slots the shard has now. */
    void told(UpstreamShard now) {
        if (!now.slots().equals(shard.slots())) {
            news.raise();
        }
        // a primary that has lost its power does not close the connection, and writes may pause until the link has left it
        boolean leaves = kind.swapsRoles() && !now.primary().equals(shard.primary()) && !now.primary().equals(servers.present());
        shard = now;
        servers.told(now);
        if (leaves) {
            intake.disconnect();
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
        intake.close();
        try {
            PresentCopy last = present.get();
            if (last != null && keepsFiles) {
                last.copy().leave();
            } else if (last != null) {
                last.copy().close();
            }
            thread.join();
            if (!keepsFiles) {
                folder.delete();
            }
        } catch (IOException reason) {
            services.log().warning("The files of the link to " + name() + " cannot be deleted: " + reason.getMessage());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
