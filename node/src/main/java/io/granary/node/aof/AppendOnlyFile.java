package io.granary.node.aof;

import io.granary.node.aof.AofState.Phase;
import io.granary.node.client.ReplyGate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.FileClient;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryPart;
import io.granary.node.process.StartFailure;
import io.granary.node.replay.StreamFollower;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.snapshot.DiskBudget;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.Persistence;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ReplacedFiles;
import io.granary.node.snapshot.Snapshots;
import io.granary.node.system.Clock;
import io.granary.persistence.aof.AofManifest.Part;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The append-only file of a node, as the rest of the node sees it. {@link AofState} says what the file promises at each moment.
 * This class makes the files follow: it opens and closes them, and starts rewrites.
 *
 * <p>A new append-only file first needs a base file. Until that is complete, the new incremental file is not in the manifest. So
 * after a crash, the previous files are loaded. One thread handles whole files, or the thread of the snapshot, but never an event
 * loop.
 */
public final class AppendOnlyFile implements ObsoleteFiles.Files, AutoCloseable {

    private static final long POLL_MS = 10;
    private static final long COMPLAINT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Snapshots snapshots;
    private final DiskBudget budget;
    private final ReplicationLog history;
    private final NodeCondition condition;
    private final AofState state;
    private final Supplier<ReplyGate> gate;
    private final Supplier<String> ids;
    private final Clock clock;
    private final NodeLog log;
    private final AofSettings settings;
    private final RewriteSchedule schedule;
    private final AofFolders folders;
    private final AofStart start;
    private final AofRewrites rewrites;
    private final SaveOrder order;
    private final NodeThreads threads;
    private final ExecutorService files;

    /** The open files; null if there are none. Changed by one thread at a time, which follows the state. */
    private volatile @Nullable ActiveAof active;
    /** Whether this process has loaded or written the files. The next start may load them even if they are off. */
    private volatile boolean opened;
    /** When the next attempt to open the files may begin. */
    private volatile long openNanos;
    private volatile boolean closed;
    private Runnable onDisabled = () -> { };
    private Runnable onSynced = () -> { };

    /**
     * @param gate called when the file is enabled
     * @param ids random replication IDs, 40 hexadecimal digits each
     */
    public AppendOnlyFile(
            Disk disk, Persistence persistence, Replication replication, Keyspace keyspace, NodeCondition condition,
            Supplier<ReplyGate> gate, Supplier<String> ids, Clock clock, NodeLog log, Configuration configuration, NodeThreads threads) {
        this.condition = condition;
        this.gate = gate;
        this.ids = ids;
        this.clock = clock;
        this.log = log;
        this.threads = threads;
        files = threads.vital().serial("aof-files");
        snapshots = persistence.snapshots();
        budget = persistence.budget();
        settings = new AofSettings(configuration, snapshots::running);
        schedule = new RewriteSchedule(settings, snapshots::slotsArrive, budget::latest, clock, log);
        history = replication.history();
        state = new AofState(history, settings, condition, gate);
        folders = new AofFolders(disk, settings, log);
        rewrites = new AofRewrites(
                disk, budget, folders, snapshots, persistence.saves()::position, state, settings, schedule, this::soon, clock, log);
        start = new AofStart(disk, folders, persistence, replication, keyspace, settings, schedule, clock, log, this::open);
        openNanos = clock.nanos();
        history.onDropped(this::dataReplaced);
        history.onMore(this::streamed);
        snapshots.onEnd(this::wake);
        order = new SaveOrder(folders, state, history, clock, this::hasNothingOlder);
        persistence.saves().orderBy(order);
        settings.onEnabled(this::enabledChanged);
        settings.onSync(state::progressed);
    }

    /** Sets the listener that is called when the append-only file was disabled. */
    public void onDisabled(Runnable told) {
        onDisabled = told;
    }

    /** Sets the listener that is called when more of the replication log is on disk. */
    public void onSynced(Runnable told) {
        onSynced = told;
    }

    /**
     * The replication log has grown. On a replica, this wakes the writer. On a primary, the writer is woken later, once for all
     * clients that wait for their replies.
     */
    private void streamed() {
        if (condition.replica()) {
            wake();
        }
    }

    /** A running rewrite would keep the old data in memory, and delay the base file of the new data. */
    private void dataReplaced() {
        state.dataReplaced();
        rewrites.abort();
    }

    private void wake() {
        ActiveAof now = active;
        if (now != null) {
            now.writer().wake();
        }
    }

    // ---- the start ----

    /** Whether the directory has an append-only file. */
    public boolean isStored() {
        return folders.current().isStored();
    }

    /** Locks the files, and decides whether the node loads them or the RDB file. Call this before the other methods for the start. */
    public void choose(ReplacedFiles copies) throws StartFailure {
        start.choose(copies);
        opened = start.isChosen();
    }

    /** Whether the node starts from these files, and not from the RDB file. */
    public boolean isChosen() {
        return start.isChosen();
    }

    /** Checks the files before they are loaded, or the RDB file if there are none. */
    public Loading.FileFacts inspect() {
        return start.inspect();
    }

    /** Hands the folder to a keeper if it does not have the files that this node has left. Call this before they are loaded. */
    public void checkOrigin(Consumer<Path> keeper) {
        start.checkOrigin(keeper);
    }

    /**
     * Loads the files into the empty databases, and continues their history: see {@link AofStart}.
     *
     * @param client creates the client that runs the commands
     * @param replica whether this node is a replica: then it starts without data if the files are damaged
     * @param stop called now and then; returns whether the node has to shut down
     */
    public void load(Function<StreamFollower, FileClient> client, boolean replica, BooleanSupplier stop) throws StartFailure {
        start.load(client, replica, stop);
    }

    /**
     * Replaces the data of the running node by the content of the files. The locks of all slots are held. If a file is damaged, the
     * data before the damage are loaded.
     *
     * @param client creates the client that runs the commands
     * @throws StartFailure if there are no files, they do not contain all data, or they are damaged
     */
    void reload(Function<StreamFollower, FileClient> client) throws StartFailure {
        ActiveAof now = active;
        if (now != null && (!state.complete() || !flush(now))) {
            throw new StartFailure("The append-only file does not hold all data yet.");
        }
        start.reload(now == null ? start.folder() : now.folder(), client);
    }

    @Override
    public boolean isObsolete() {
        AofFolder folder = ownFolder();
        return folder != null && folder.isObsolete();
    }

    @Override
    public void mark(boolean obsolete) throws IOException {
        AofFolder folder = ownFolder();
        if (folder != null) {
            folder.mark(obsolete);
        }
    }

    /** The files that the next start may load, even if they are off; null if there are none. */
    private @Nullable AofFolder ownFolder() {
        ActiveAof now = active;
        return now != null ? now.folder() : folders.locked();
    }

    private ActiveAof open(AofFolder folder) {
        order.writerRuns(true);
        ActiveAof aof = new ActiveAof(
                folder, state, history, settings, condition, gate.get(), ids, clock, log, () -> onSynced.run(), () -> soon(this::look),
                threads);
        active = aof;
        budget.protect(aof);
        opened = true;
        return aof;
    }

    /**
     * Enables the append-only file at the start if it is configured and was not loaded. Returns when the file contains all data, so
     * that it will also contain every write that is acknowledged later.
     *
     * @param stop called now and then; returns whether the node has to shut down
     */
    public void start(BooleanSupplier stop) throws StartFailure {
        start.removeMark();
        if (!state.enabled() || active != null) {
            return;
        }
        open(start.folder());
        while (state.phase() == Phase.FIRST_BASE && state.possible() && !stop.getAsBoolean()) {
            look();
            NodeThreads.sleep(POLL_MS);
            // a node that has become a replica meanwhile writes its base file after the full sync
            if (rewrites.failure() != null && state.possible()) {
                throw new StartFailure("Can't create the append only file: " + rewrites.failure(),
                        "Set 'dir' to a writable directory with free space, or run without files: save \"\" and no 'appendonly yes'.");
            }
        }
    }

    // ---- turned on and off, and rewritten, while the node runs ----

    /** Runs a task soon that may wait for the disk. From any thread, whatever locks it holds. */
    private void soon(Runnable task) {
        NodeThreads.executeOrDrop(files, task);
    }

    /** As {@link #soon}, for a task that begins a rewrite. INFO shows the rewrite as running from here on. */
    private void beginSoon(Runnable task) {
        if (!snapshots.running()) {
            state.rewriteAccepted();
        }
        soon(() -> {
            task.run();
            state.rewriteTried();
        });
    }

    /** Starts what is due. Called ten times a second, or once in an idle node. */
    public void tick() {
        ActiveAof aof = active;
        wake();
        if (aof != null && condition.replica()) {
            long waiting = aof.writer().unwrittenBytes();
            // the writer may get on meanwhile, so the limit is well below the bytes that wait
            aof.limit(condition.budget().request(MemoryPart.LOG, waiting) == Grant.NEVER ? waiting / 2 : settings.waitingBytesMax());
        }
        if (state.phase() == Phase.ENDING || state.enabled() != (aof != null)) {
            soon(this::follow);
        } else if (rewrites.isDue(aof)) {
            soon(this::look);
        }
    }

    /** Whether {@link #tick} must not be late, because a rewrite is wanted or changes are not written yet. */
    public boolean isUrgent() {
        ActiveAof aof = active;
        return schedule.requested() || (state.phase() != Phase.OFF && state.phase() != Phase.ON)
                || state.enabled() != (aof != null) || (aof != null && aof.writer().unwrittenBytes() > 0);
    }

    private synchronized void look() {
        rewrites.beginIfDue(active);
    }

    /** CONFIG SET appendonly. The state changes at once, and the files follow it. */
    private void enabledChanged() {
        if (settings.enabled()) {
            state.turnOn();
            beginSoon(this::follow);
        } else {
            state.turnOff();
            soon(this::follow);
        }
    }

    /** Opens or closes the files, as the state demands. */
    private synchronized void follow() {
        if (closed) {
            return;
        }
        if (state.phase() == Phase.ENDING) {
            end(active);
        } else if (state.enabled() && active == null && clock.nanos() - openNanos >= 0) {
            // a base file alone, which was begun while the append-only file was off
            rewrites.abort();
            try {
                open(start.folder());
            } catch (StartFailure refusal) {
                openNanos = clock.nanos() + COMPLAINT_NANOS;
                refusal.lines().forEach(log::warning);
            }
        }
        look();
    }

    /** Writes the last changes to disk and closes the files, which stay as they are. */
    private void end(@Nullable ActiveAof aof) {
        rewrites.abort();
        long last = state.end();
        if (aof != null && state.complete()) {
            flush(aof);
        }
        if (state.ended(last)) {
            active = null;
            budget.protect(null);
            if (aof != null) {
                aof.close();
            }
            order.writerRuns(false);
            schedule.cancel();
            onDisabled.run();
        }
    }

    /**
     * Makes the snapshot that has replaced the data the base file. Returns false if the append-only file is off. Snapshots must be barred,
     * and the replication log must stay at the offset of this one.
     */
    public synchronized boolean adopt(ReceivedFile base) throws IOException {
        ActiveAof aof = active;
        if (aof == null || !state.enabled()) {
            return false;
        }
        while (aof.writer().turning() && !closed) {
            wake();
            NodeThreads.sleep(POLL_MS);
        }
        rewrites.adopt(aof, base);
        return true;
    }

    // ---- what clients ask ----

    /** Whether the append-only file is enabled, even if its base file is not written yet. */
    public boolean enabled() {
        return state.enabled();
    }

    public boolean rewriting() {
        return state.rewriting();
    }

    /** Whether changes wait for the running rewrite, because it needs the remaining disk space. */
    public boolean waitsForSpace() {
        return rewrites.delaysWrites();
    }

    /** Requests a rewrite. Returns whether it can begin at once. */
    public boolean requestRewrite() {
        opened = true;
        schedule.request();
        boolean atOnce = !snapshots.running();
        beginSoon(this::look);
        return atOnce;
    }

    /** The offset of the last byte of the replication log that is on disk; 0 while the files do not contain all data. */
    public long syncedOffset() {
        return state.syncedOffset();
    }

    /** Whether a write is safe on this node only when it is on disk: {@code appendfsync always}. */
    public boolean syncsEachWrite() {
        return state.syncsEachWrite();
    }

    /** Whether all data up to an offset of the replication log are on disk. */
    boolean isOnDisk(long offset) {
        return state.isOnDisk(offset);
    }

    /**
     * Whether all data up to an offset of the replication log are on disk, or need not be there. If they are not, this call hurries the
     * next fsync: ask again. From any thread.
     */
    public boolean makeDurable(long offset) {
        ActiveAof now = active;
        if (now == null || !state.complete() || settings.sync() == AofSettings.Sync.NO || state.isOnDisk(offset)) {
            return true;
        }
        now.writer().demandSync();
        return false;
    }

    /**
     * Whether a start cannot load data from before an offset of the replication log out of these files. If it can, this call hurries the
     * next fsync, whatever {@code appendfsync} says. From any thread.
     */
    public boolean hasNothingOlder(long offset) {
        if (!opened || state.isOnDisk(offset)) {
            return true;
        }
        ActiveAof now = active;
        if (now != null) {
            now.writer().demandSync();
        }
        return false;
    }

    public AofFigures figures() {
        ActiveAof now = active;
        return new AofFigures(
                enabled(), schedule.requested() || rewrites.isPostponed(), schedule.lastSeconds(),
                state.rewriting() ? Math.max(0, schedule.currentSeconds()) : -1, schedule.lastFailed(),
                schedule.count(), schedule.failures(), state.failure(), now == null ? 0 : now.bytes(),
                schedule.baseBytes(), now == null ? 0 : now.writer().unwrittenBytes(),
                now == null || !now.writer().syncs().running() ? 0 : 1, now == null ? 0 : now.writer().syncs().delays());
    }

    /** For how long the present write or fsync of the incremental file has run; 0 if there is none. */
    public long diskWaitMs() {
        ActiveAof now = active;
        return now == null ? 0 : now.writer().diskWaitMs();
    }

    /** Resets the counters: CONFIG RESETSTAT. */
    public void resetCounts() {
        schedule.resetCount();
        ActiveAof now = active;
        if (now != null) {
            now.writer().syncs().resetDelays();
        }
    }

    // ---- the end ----

    /** Whether the files do not contain all data yet, although they can. A shutdown or a crash would lose data. */
    public boolean awaitsFirstBase() {
        return state.awaitsFirstBase();
    }

    /** Whether several rewrites in a row have failed, or none can begin because the folder cannot be opened. */
    public boolean rewritesKeepFailing() {
        return schedule.keepsFailing() || clock.nanos() - openNanos < 0;
    }

    /** Writes all changes so far to disk. Returns whether that has succeeded. Not for an event loop. */
    private boolean flush(ActiveAof aof) {
        log.notice("Calling fsync() on the AOF file.");
        boolean flushed = aof.writer().drain(DRAIN_NANOS);
        if (!flushed) {
            log.warning("Fail to fsync the AOF file");
        }
        return flushed;
    }

    /**
     * Writes all changes to disk and marks the files as complete. Call this when the node acknowledges no more writes.
     *
     * @return whether the files on disk contain all data
     */
    public boolean end() {
        ActiveAof now = active;
        if (now == null || !state.complete() || !flush(now) || state.phase() != Phase.ON) {
            return false;
        }
        Part last = now.folder().manifest().current();
        try {
            if (last != null) {
                start.complete(now.folder(), last).set(now.folder().size(last), null);
                now.folder().markAsOwn();
            }
        } catch (IOException reason) {
            log.warning("The append-only file could not be marked as complete: " + DiskReason.of(reason));
        }
        return true;
    }

    @Override
    public void close() {
        closed = true;
        rewrites.close();
        files.close();
        ActiveAof last = active;
        if (last != null) {
            last.close();
        }
        folders.close();
    }
}
