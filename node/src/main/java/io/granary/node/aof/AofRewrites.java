package io.granary.node.aof;

import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.DiskBudget;
import io.granary.node.snapshot.DiskSpace;
import io.granary.node.snapshot.RdbForm;
import io.granary.node.snapshot.RdbStream;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.Snapshots;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Rewrites the append-only file (BGREWRITEAOF). Only one rewrite runs at a time. Each one writes a snapshot as the new base file. */
final class AofRewrites implements AofRewrite.Progress, AutoCloseable {

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Disk disk;
    private final DiskBudget budget;
    private final AofFolders folders;
    private final Snapshots snapshots;
    private final Supplier<ReplicationPoint> position;
    private final AofState state;
    private final AofSettings settings;
    private final RewriteSchedule schedule;
    private final Executor files;
    private final Clock clock;
    private final NodeLog log;

    private volatile @Nullable RdbStream stream;
    /** The incremental file that has to leave disk space for the running rewrite. */
    private volatile DiskAllowance.@Nullable Share limited;
    /** Why the last rewrite has failed; null if it has not. */
    private volatile @Nullable String failure;
    private volatile long retryNanos;
    private volatile boolean closed;

    /**
     * @param position the replication ID and offset of a snapshot; null if there is no replication log
     * @param files runs tasks soon that may wait for the disk
     */
    AofRewrites(
            Disk disk, DiskBudget budget, AofFolders folders, Snapshots snapshots, Supplier<ReplicationPoint> position, AofState state,
            AofSettings settings, RewriteSchedule schedule, Executor files, Clock clock, NodeLog log) {
        this.disk = disk;
        this.budget = budget;
        this.folders = folders;
        this.snapshots = snapshots;
        this.position = position;
        this.state = state;
        this.settings = settings;
        this.schedule = schedule;
        this.files = files;
        this.clock = clock;
        this.log = log;
        retryNanos = clock.nanos();
    }

    /** Why the last rewrite has failed; null if it has not. */
    @Nullable String failure() {
        return failure;
    }

    /**
     * Whether a rewrite has to begin, because the files do not contain all data or have grown too much, or because a client has
     * asked for it.
     *
     * @param aof null while the append-only file is disabled
     */
    boolean isDue(@Nullable ActiveAof aof) {
        if (state.rewriteRuns() || closed || snapshots.running()) {
            return false;
        }
        return switch (state.phase()) {
            case OFF -> schedule.due(0);
            case FIRST_BASE, ON -> aof != null && state.possible() && !aof.writer().turning()
                    && (state.phase() == AofState.Phase.ON ? schedule.due(aof.bytes()) : clock.nanos() - retryNanos >= 0);
            case ENDING -> false;
        };
    }

    /** Whether the first base file has to wait, because another snapshot is running. */
    boolean isPostponed() {
        return state.awaitsFirstBase() && !state.rewriting();
    }

    boolean delaysWrites() {
        DiskAllowance.Share share = limited;
        return share != null && share.isExceeded();
    }

    void beginIfDue(@Nullable ActiveAof aof) {
        if (!isDue(aof)) {
            return;
        }
        String suffix = settings.baseSuffix();
        if (aof == null) {
            begin(suffix, position, new LoneBase(folders, suffix, this));
        } else {
            if (state.phase() == AofState.Phase.ON) {
                schedule.announce(aof.bytes());
            }
            AofRewrite next = new AofRewrite(aof, state, disk, log, suffix, this);
            begin(suffix, next::cut, next);
        }
    }

    private void begin(String suffix, Supplier<@Nullable ReplicationPoint> cut, BaseFile.Outcome outcome) {
        state.rewriteBegun();
        RdbForm form = suffix.equals("rdb") ? RdbForm.AOF_BASE.with(snapshots.codecs().next()) : RdbForm.AOF_COMMANDS;
        BaseFile base = new BaseFile(disk, budget, settings.steadyRewrite(), outcome, () -> snapshots.codecs().baseHas(form.codec()));
        stream = snapshots.stream(form, cut, base).orElse(null);
        if (stream == null) {
            // another snapshot was faster
            state.rewriteOver();
        }
    }

    /** A rewrite whose base file exists already. */
    void adopt(ActiveAof aof, ReceivedFile base) throws IOException {
        AofRewrite rewrite = new AofRewrite(aof, state, disk, log, "rdb", this);
        try {
            base.moveTo(rewrite.begin());
            rewrite.cut();
            rewrite.written(base.length());
            snapshots.codecs().baseHas(base.codec());
        } catch (IOException reason) {
            rewrite.failed(reason);
            throw reason;
        } finally {
            rewrite.over();
        }
        if (!settings.baseSuffix().equals("rdb")) {
            schedule.request();
        }
    }

    /** Cancels the running rewrite. */
    void abort() {
        RdbStream begun = stream;
        if (begun != null) {
            begun.abort();
        }
    }

    // ---- how one begins and ends ----

    @Override
    public void begun() {
        schedule.begun();
        log.notice("Background append only file rewriting started by pid " + ProcessHandle.current().pid());
    }

    @Override
    public void continuesWithin(DiskAllowance allowance) {
        DiskSpace space = budget.measure();
        if (space != null) {
            limited = allowance.limit(space.incrementBytesMax());
        }
    }

    @Override
    public void succeeded(long bytes) {
        failure = null;
        schedule.succeeded(bytes);
    }

    @Override
    public void failed(Throwable reason) {
        if (reason instanceof InterruptedException) {
            schedule.givenUp();
            log.warning("Background AOF rewrite was given up");
            return;
        }
        retryNanos = clock.nanos() + RETRY_NANOS;
        schedule.failed();
        String told = reason instanceof IOException ofDisk ? DiskReason.of(ofDisk) : String.valueOf(reason);
        failure = told;
        log.warning("Background AOF rewrite terminated with error: " + told);
    }

    @Override
    public void over(AofFolder folder) {
        DiskAllowance.Share share = limited;
        limited = null;
        boolean keepsHistory = settings.keepsHistory();
        // the order matters: waiting changes and the next rewrite need the space of the replaced files
        files.execute(() -> {
            if (!keepsHistory) {
                deleteHistory(folder);
            }
            budget.measure();
            if (share != null) {
                share.end();
            }
        });
        state.rewriteOver();
    }

    private void deleteHistory(AofFolder folder) {
        try {
            folder.deleteHistory();
        } catch (IOException reason) {
            log.warning("Files that a rewrite has replaced cannot be removed: " + DiskReason.of(reason));
        }
    }

    /** Prevents further rewrites. */
    @Override
    public void close() {
        closed = true;
    }
}
