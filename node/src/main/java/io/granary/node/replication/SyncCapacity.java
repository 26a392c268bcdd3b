package io.granary.node.replication;

import io.granary.node.condition.NodeCondition;
import io.granary.node.fault.NodeThreads;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.snapshot.Loading;
import io.granary.node.system.HumanBytes;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Checks whether a replica has enough free memory or disk space for a full sync, and reports a shortage before a sync needs it. */
public final class SyncCapacity implements ProblemSource {

    public static final long PERIOD_MS = 1000;

    /** Loaded data takes up to 1 / {@value} more memory than it counts, because of fragmentation. */
    private static final int FRAGMENTATION_DIVISOR = 16;
    /** The replica of a full cache may exceed its {@code maxmemory} by 1 / {@value}. */
    private static final int EXCESS_DIVISOR = 8;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Loading loading;
    private final PrimarySettings settings;
    private final NodeThreads threads;
    private volatile boolean checkingDisk;
    /** Why the next full sync would fail; empty if it would not. */
    private volatile String shortage = "";
    private volatile boolean syncing;
    private volatile boolean loadWaits;

    SyncCapacity(Keyspace keyspace, NodeCondition condition, Loading loading, PrimarySettings settings, NodeThreads threads) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.loading = loading;
        this.settings = settings;
        this.threads = threads;
    }

    // ---- during a sync ----

    void syncing(boolean on) {
        syncing = on;
    }

    /** Whether data of this size fits in addition to the current data. */
    boolean fitsInAddition(long bytes) {
        return condition.budget().request(MemoryConsumer.BACKGROUND, bytes + bytes / FRAGMENTATION_DIVISOR) == Grant.NOW;
    }

    /** Fails unless data of this size fits once the current data is deleted. */
    void requireFitsAlone(long bytes) throws IOException {
        if (bytes > keyspace.memory().size() || bytes > Math.max(keyspace.usedMemory(), condition.budget().sizing().capacityBytes())) {
            throw new IOException("the data take about " + HumanBytes.of(bytes) + ", and do not fit into the memory of this node");
        }
    }

    /** Whether a load that can be given up has no memory for so many further bytes. */
    boolean lacks(long bytes) {
        return !condition.budget().tryReclaim(MemoryConsumer.BACKGROUND, bytes);
    }

    /** Waits while so many further bytes would nearly exhaust even the memory reserve. Returns false if it has to stop. */
    boolean await(long bytes, BooleanSupplier stop) {
        while (!stop.getAsBoolean() && !condition.budget().tryReclaim(MemoryConsumer.DATA, bytes)) {
            loadWaits = true;
            LockSupport.parkNanos(POLL_NANOS);
        }
        loadWaits = false;
        return !stop.getAsBoolean();
    }

    // ---- between syncs ----

    /** Whether this replica could not serve its data as a primary: it is still loading, or would evict keys or reject writes. */
    public boolean isUnfit() {
        long limit = settings.maxMemory();
        return condition.replica() && (syncing ? condition.loading() : limit > 0 && keyspace.usedMemory() - limit > limit / EXCESS_DIVISOR);
    }

    /** The maximum size of the data after decompression; 0 unless it is compressed. */
    long expansionLimit() {
        long limit = settings.maxMemory() == 0 ? Long.MAX_VALUE : settings.maxMemory();
        return keyspace.compression().isOn() ? Math.max(1, Math.min(limit, condition.budget().sizing().dataBytesMax())) : 0;
    }

    /** Checks whether a full sync of the current amount of data would succeed. Never waits for the disk. */
    public void tick() {
        if (syncing || checkingDisk) {
            return;
        }
        long bytes = condition.replica() && condition.budget().isLimited() ? keyspace.usedMemory() : 0;
        if (bytes == 0 || fitsInAddition(bytes)) {
            shortage = "";
        } else if (settings.loadsHow(false, false) == SnapshotIntake.Way.BESIDE) {
            shortage = "repl-diskless-load swapdb allows no file";
        } else {
            checkingDisk = true;
            threads.startVirtual("sync-capacity", () -> {
                shortage = loading.receive().lackOfRoom();
                checkingDisk = false;
            });
        }
    }

    @Override
    public void report(ProblemReport report) {
        String reason = shortage;
        if (loadWaits) {
            report.ifLasting().add(Problem.of(ProblemCode.SYNC_NO_ROOM, Effect.AT_RISK,
                    "cannot finish loading its data, because " + condition.budget().report().shortage()));
        } else if (!reason.isEmpty()) {
            report.ifLasting().add(Problem.of(ProblemCode.SYNC_NO_ROOM, Effect.AT_RISK,
                    "has too little space for a full sync: a second copy of its data does not fit into its memory, and " + reason));
        }
    }
}
