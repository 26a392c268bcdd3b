package io.granary.node.snapshot;

import io.granary.node.config.BadValueException;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.config.SavePoints;
import io.granary.node.config.SavePoints.SavePoint;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Saves the data to the node's RDB file: on request, when a save point is reached, and before the node shuts down.
 *
 * <p>A save does not stop the node, not even SAVE: only the client of that command waits. The file contains the data of the moment
 * when the save began. Later changes belong to the next save.
 */
public final class Saves {

    /** How long save points wait after a failed save, as in Redis. */
    private static final long RETRY_MS = 5_000;
    /** The same after a save has yielded to the append-only file. No client waits for the next one. */
    private static final long RETRY_AFTER_YIELDING_MS = 60_000;

    private final Snapshots snapshots;
    private final Disk disk;
    private final DiskBudget budget;
    private final FileMark mark;
    private final OwnMark own;
    private final DataLock lock;
    private final Clock clock;
    private final NodeLog log;
    private final Configuration configuration;
    private final LongSupplier changes;
    private final Supplier<ReplicationPoint> position;
    private final TextSetting points;
    private final BooleanSetting steady;
    private final BooleanSetting stopsWrites;
    private final AtomicReference<SaveState> state;
    private Consumer<Boolean> refusal = _ -> { };
    private Order order = () -> (_, _) -> { };
    private volatile Announcement announcement = order.atTheCut();
    /**
     * Whether a save has to begin soon. Set without the monitor: FLUSHALL sets it while it locks slots, and a thread that begins a
     * save holds the monitor and may be waiting for these slots.
     */
    private final AtomicBoolean scheduled = new AtomicBoolean();
    /** The snapshot of the current background save, or null. */
    private volatile @Nullable RdbStream background;
    /** Completes when another snapshot may begin after the latest background save. */
    private volatile CompletableFuture<Void> backgroundEnd = CompletableFuture.completedFuture(null);
    /** The same for the latest one that FLUSHALL has scheduled or cancelled. */
    private volatile CompletableFuture<Void> flushEnd = backgroundEnd;
    private final Queue<Runnable> waitingForFlush = new ConcurrentLinkedQueue<>();
    private volatile long lastTryMs;
    /** Whether the {@link DiskBudget} has stopped the last save. */
    private volatile boolean yielded;
    /** Whether the node has abandoned the last save for lack of memory, and whether it still has to repeat that save. */
    private volatile boolean abandoned;
    private volatile boolean repeats;
    private long changesAtTheCut;
    /** How often FLUSHALL has deleted what the file has, so that the file must be replaced. */
    private final AtomicInteger flushes = new AtomicInteger();
    private int flushesAtTheCut;
    private volatile int flushesSaved;
    private @Nullable ReplicationPoint pointAtTheCut;
    private final AtomicLong cuts = new AtomicLong();
    /** The value of {@link #cuts} when the last save has succeeded. */
    private volatile long cutsSaved;
    /** The value of {@link #cuts} at the last {@link #slotsArrived}, or -1. */
    private volatile long cutsAtArrival = -1;

    /**
     * @param changes the number of changes since the start
     * @param position the replication ID and offset, called at the moment of the snapshot with all slots locked; null if there is
     *     no replication log
     */
    public Saves(
            Snapshots snapshots, Disk disk, DiskBudget budget, FileMark mark, OwnMark own, DataLock lock, Clock clock, NodeLog log,
            Configuration configuration, LongSupplier changes, Supplier<ReplicationPoint> position) {
        this.snapshots = snapshots;
        this.disk = disk;
        this.budget = budget;
        this.mark = mark;
        this.own = own;
        this.lock = lock;
        this.clock = clock;
        this.log = log;
        this.configuration = configuration;
        this.changes = changes;
        this.position = position;
        points = configuration.text("save");
        steady = configuration.flag("rdb-save-incremental-fsync");
        stopsWrites = configuration.flag("stop-writes-on-bgsave-error");
        state = new AtomicReference<>(SaveState.atStart(clock.unixMs()));
        snapshots.onTurn(this::due);
        points.onChange(this::refuseOrAllow);
        stopsWrites.onChange(this::refuseOrAllow);
        ChangeListener moved = this::targetChanged;
        configuration.text("dir").onChange(moved);
        configuration.text("dbfilename").onChange(moved);
    }

    /** Locks the file at the start. A node without save points locks it only at its first save, so such nodes can share a directory. */
    public void lockFile() throws StartFailure {
        try {
            if (hasPoints()) {
                lock.acquire(target());
            } else if (disk.exists(target())) {
                lock.requireFree(target());
            }
        } catch (DataLock.InUseException inUse) {
            throw new StartFailure(DiskReason.of(inUse));
        }
    }

    private void targetChanged() throws BadValueException {
        try {
            if (hasPoints()) {
                lock.acquire(target());
            }
        } catch (DataLock.InUseException inUse) {
            throw new BadValueException(DiskReason.of(inUse));
        }
    }

    /** Records whether a new RDB file is newer than the append-only file. */
    @FunctionalInterface
    public interface Order {

        /** Called at the moment that the new file shows, while the data cannot change. */
        Announcement atTheCut();
    }

    /** Gets a complete file before it is renamed to {@code target}. May wait for the disk. An exception makes the save fail. */
    @FunctionalInterface
    public interface Announcement {
        void announce(Path next, Path target) throws IOException;
    }

    public void orderBy(Order recorder) {
        order = recorder;
    }

    /** The replication ID and offset of the data; null if there is no replication log. All slots are locked. */
    public ReplicationPoint position() {
        return position.get();
    }

    /** The results of the saves so far. */
    public SaveState state() {
        return Objects.requireNonNull(state.get());
    }

    /** Adds a listener that is told whether writes of clients have to be refused, because the data cannot be saved. */
    public void onRefusal(Consumer<Boolean> listener) {
        refusal = listener;
    }

    private void refuseOrAllow() {
        refusal.accept(stopsWrites.value() && hasPoints() && state().failing() && !yielded && !abandoned);
    }

    /** Whether the last save has left its disk space to an append-only file that has all data. */
    public boolean hasYielded() {
        return yielded && budget.hasIntactAppendOnlyFile();
    }

    /** Whether the node saves by itself. */
    public boolean hasPoints() {
        return !points.isEmpty();
    }

    /** The number of changes since the last save. */
    public long unsavedChanges() {
        return Math.max(0, changes.getAsLong() - state().savedChanges());
    }

    // ---- by request ----

    /** Whether any snapshot is running, including those for replicas. */
    public boolean underWay() {
        return snapshots.running();
    }

    /** Whether a save has to wait for a slot migration or for a rewrite of the append-only file. */
    public boolean waitsForMove() {
        return snapshots.lent();
    }

    /** Whether the save of a FLUSHALL is due or running, or the save that it has cancelled has not ended yet. */
    public boolean isFlushing() {
        return flushes.get() != flushesSaved || !flushEnd.isDone();
    }

    /** Runs a task at once, or on {@code later} when the save of a FLUSHALL has ended. No such save begins during the task. */
    public synchronized void afterFlush(Executor later, Runnable task) {
        if (flushEnd.isDone()) {
            task.run();
            return;
        }
        waitingForFlush.add(() -> later.execute(() -> afterFlush(later, task)));
        if (flushEnd.isDone()) {
            wakeWaiting();
        }
    }

    private void wakeWaiting() {
        for (Runnable next = waitingForFlush.poll(); next != null; next = waitingForFlush.poll()) {
            next.run();
        }
    }

    /** Starts a background save (BGSAVE). Returns false while another snapshot is running. */
    public synchronized boolean begin() {
        long startedMs = clock.unixMs();
        CompletableFuture<Void> end = new CompletableFuture<>();
        Optional<RdbStream> begun = stream(failure -> ended(failure, startedMs), () -> {
            end.complete(null);
            wakeWaiting();
        });
        if (begun.isEmpty()) {
            return false;
        }
        backgroundEnd = end;
        background = begun.get();
        lastTryMs = startedMs;
        repeats = false;
        log.notice("Background saving started by pid " + ProcessHandle.current().pid());
        return true;
    }

    private void ended(@Nullable Throwable failure, long startedMs) {
        synchronized (this) {
            background = null;
        }
        long seconds = (clock.unixMs() - startedMs) / 1000;
        if (failure == null) {
            log.notice("Background saving terminated with success");
            flushesSaved = flushesAtTheCut;
            state.updateAndGet(before -> before.saved(clock.unixMs(), changesAtTheCut).lasted(seconds));
        } else {
            boolean givenUp = failure instanceof InterruptedException;
            log.warning(givenUp ? "Background saving was given up" : "Background saving error");
            state.updateAndGet(before -> (givenUp ? before : before.failed(reason(failure))).lasted(seconds));
            repeats = failure instanceof AbandonedSnapshotException;
        }
        refuseOrAllow();
    }

    private static String reason(Throwable failure) {
        String reason = failure instanceof IOException refused ? DiskReason.of(refused) : failure.toString();
        return reason.replaceAll("\\p{Cntrl}", " ");
    }

    /** As {@link #begin()}, and reports on another thread whether the save has succeeded (SAVE). */
    public synchronized boolean begin(Outcome outcome) {
        boolean[] saved = new boolean[1];
        return stream(failure -> {
            if (failure == null) {
                flushesSaved = flushesAtTheCut;
                state.updateAndGet(before -> before.saved(clock.unixMs(), changesAtTheCut));
                refuseOrAllow();
                saved[0] = true;
            }
        }, () -> outcome.ended(saved[0])).isPresent();
    }

    /** Whether a save has succeeded. */
    @FunctionalInterface
    public interface Outcome {
        void ended(boolean saved);
    }

    private Optional<RdbStream> stream(Consumer<Throwable> outcome, Runnable released) {
        // Each save serves as the scheduled one. A FLUSHALL after this line schedules another.
        boolean wasScheduled = scheduled.getAndSet(false);
        RdbForm form = RdbForm.FILE.with(snapshots.codecs().next());
        Optional<RdbStream> begun = snapshots.stream(form, this::cut, file(form, outcome, released));
        if (begun.isEmpty() && wasScheduled) {
            schedule();
        }
        begun.ifPresent(_ -> state.updateAndGet(SaveState::begun));
        // A client that is told that the save has begun knows that later changes are not in it.
        begun.ifPresent(RdbStream::awaitCut);
        return begun;
    }

    private ReplicationPoint cut() {
        cuts.incrementAndGet();
        changesAtTheCut = changes.getAsLong();
        flushesAtTheCut = flushes.get();
        announcement = order.atTheCut();
        pointAtTheCut = position.get();
        return pointAtTheCut;
    }

    private RdbFile file(RdbForm form, Consumer<Throwable> ended, Runnable released) {
        Path target = target();
        return new RdbFile(disk, budget, target, own, lock, (next, to) -> announcement.announce(next, to), steady.value(), log, failure -> {
            // a cancelled save does not change the last result
            if (!(failure instanceof InterruptedException)) {
                yielded = failure instanceof DiskBudget.Reserved;
                abandoned = failure instanceof AbandonedSnapshotException;
            }
            if (failure == null) {
                cutsSaved = cuts.get();
                snapshots.codecs().rdbFileHas(form.codec());
            }
            ended.accept(failure);
        }, released);
    }

    /** How many saves have reached the moment that they show. */
    public long cuts() {
        return cuts.get();
    }

    /** Whether the file shows a later moment than so many {@link #cuts}, or there is no file and none is being written. */
    public boolean hasNothingOlder(long earlierCuts) {
        return cutsSaved > earlierCuts || !snapshots.running() && !disk.exists(target());
    }

    /** The path of the RDB file. */
    public Path target() {
        return Objects.requireNonNull(configuration.path("dbfilename"));
    }

    /**
     * After FLUSHALL, cancels the current save, so that the memory of the deleted keys is freed. If there are save points,
     * schedules a save of the empty databases at once: the file must not bring the keys back.
     */
    void flushed(int database) {
        RdbStream saving = background;
        if (saving != null && database == Keyspace.ALL) {
            flushEnd = backgroundEnd;
            saving.abort();
        }
        if (database < 0 && hasPoints()) {
            flushes.incrementAndGet();
            schedule();
        }
    }

    /**
     * Schedules a save after a full sync has replaced this node's data. The old file belongs to another history. After a restart it
     * could claim a higher offset than all other nodes have, although its data are obsolete. In Redis, the file of a replica is the
     * one that its primary has sent. A running save ends, because it would keep the old data in memory.
     */
    public void replaced() {
        RdbStream saving = background;
        if (saving != null) {
            saving.abort();
        }
        if (saving != null || hasPoints() || disk.exists(target())) {
            schedule();
        }
    }

    /**
     * Makes the snapshot that has {@link #replaced} the data this node's file, in place of a save. Returns false if the node keeps no file.
     * Snapshots must be barred.
     */
    public boolean adopt(ReceivedFile file) throws IOException {
        if (!hasPoints() && !disk.exists(target())) {
            return false;
        }
        lock.acquire(target());
        order.atTheCut().announce(file.path(), target());
        own.remove();
        file.moveTo(target());
        snapshots.codecs().rdbFileHas(file.codec());
        own.set(target(), 0);
        scheduled.set(false);
        cutsSaved = cuts.incrementAndGet();
        flushesSaved = flushes.get();
        state.updateAndGet(before -> before.saved(clock.unixMs(), changes.getAsLong()));
        refuseOrAllow();
        return true;
    }

    /** Slots have moved here, and their former owner has deleted their keys. With save points, a save is due until one has them. */
    public void slotsArrived() {
        cutsAtArrival = cuts.get();
    }

    /** Starts a save as soon as no other snapshot is running. From any thread, whatever locks it holds. */
    public void schedule() {
        scheduled.set(true);
    }

    /** The background save that {@link #cancel} has found. A needed one replaces a file with deleted keys, and goes on. */
    public enum Cancelled { RUNNING, SCHEDULED, NEEDED, NONE }

    /**
     * Cancels the running background save, or the scheduled one if none is running. The former file stays. Does not take the monitor,
     * because an EXEC may call this while it locks slots: see {@link #scheduled}.
     */
    public Cancelled cancel() {
        RdbStream saving = background;
        if (saving == null && !scheduled.get()) {
            return Cancelled.NONE;
        }
        if (flushes.get() != flushesSaved) {
            return Cancelled.NEEDED;
        }
        if (saving != null) {
            log.notice("Background saving will be aborted due to user request");
            saving.abort();
            return Cancelled.RUNNING;
        }
        log.notice("Scheduled background saving will be cancelled due to user request");
        scheduled.set(false);
        return Cancelled.SCHEDULED;
    }

    // ---- by itself ----

    /** Starts a save if one is due. Called now and then. */
    public synchronized void tick() {
        budget.tick();
        if (snapshots.busy()) {
            return;
        }
        if (scheduled.get()) {
            boolean forFlush = flushes.get() != flushesSaved;
            if (begin() && forFlush) {
                flushEnd = backgroundEnd;
            }
            return;
        }
        SavePoint reached = reached(clock.unixMs());
        if (reached != null) {
            log.notice(reached.changes() + " changes in " + reached.seconds() + " seconds. Saving...");
            begin();
        } else if (isDueForSlots(clock.unixMs())) {
            log.notice("Slots have moved to this shard. Saving...");
            begin();
        } else if (isDueAgain(clock.unixMs())) {
            log.notice("The last save was abandoned for lack of memory. Saving...");
            begin();
        }
    }

    private boolean due() {
        return isDueWithin(0);
    }

    /** Whether a save is due, or will be without further changes in so many milliseconds. */
    public boolean isDueWithin(long ms) {
        long thenMs = clock.unixMs() + ms;
        return scheduled.get() || reached(thenMs) != null || isDueForSlots(thenMs) || isDueAgain(thenMs);
    }

    private boolean isDueAgain(long nowMs) {
        return repeats && state().failing() && !waitsAfterFailure(nowMs);
    }

    private boolean isDueForSlots(long nowMs) {
        return cutsSaved <= cutsAtArrival && hasPoints() && !waitsAfterFailure(nowMs);
    }

    private boolean waitsAfterFailure(long nowMs) {
        return state().failing() && nowMs - lastTryMs <= (hasYielded() ? RETRY_AFTER_YIELDING_MS : RETRY_MS);
    }

    /** The save point that is reached at a time, or null. Always null for a while after a failed save. */
    private @Nullable SavePoint reached(long nowMs) {
        SaveState now = state();
        if (waitsAfterFailure(nowMs)) {
            return null;
        }
        long unsaved = unsavedChanges();
        for (SavePoint point : points()) {
            if (unsaved >= point.changes() && nowMs - now.savedMs() > point.seconds() * 1000) {
                return point;
            }
        }
        return null;
    }

    private List<SavePoint> points() {
        return SavePoints.of(points.value());
    }

    /**
     * Saves on this thread, which may hold locks of slots. Returns whether the save has succeeded. No other snapshot may be
     * running.
     */
    public boolean saveHere() {
        boolean[] saved = new boolean[1];
        RdbForm form = RdbForm.FILE.with(snapshots.codecs().next());
        RdbFile file = file(form, failure -> saved[0] = failure == null, () -> { });
        if (!snapshots.streamHere(form, this::cut, file)) {
            return false;
        }
        if (saved[0]) {
            flushesSaved = flushesAtTheCut;
            state.updateAndGet(before -> before.begun().saved(clock.unixMs(), changesAtTheCut));
            refuseOrAllow();
        }
        return saved[0];
    }

    /**
     * Saves before the node shuts down, as {@link #saveHere}. Then marks the file as complete, because the node acknowledges no
     * more writes.
     */
    public boolean saveAtTheEnd() {
        if (!saveHere()) {
            return false;
        }
        try {
            if (configuration.flag("cluster-enabled").value()) {
                mark.set(disk.size(target()), pointAtTheCut);
            }
        } catch (IOException failure) {
            log.warning("The RDB file could not be marked as complete, and will be compared with what replicas have: "
                    + DiskReason.of(failure));
        }
        return true;
    }

    /** Whether SHUTDOWN without an option saves the data. */
    public boolean savesAtTheEnd() {
        return hasPoints();
    }

    /** Resets the number of saves (CONFIG RESETSTAT). */
    public void resetCount() {
        state.updateAndGet(SaveState::uncounted);
    }
}
