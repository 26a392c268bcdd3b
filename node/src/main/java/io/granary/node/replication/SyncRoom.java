package io.granary.node.replication;

import io.granary.node.condition.NodeCondition;
import io.granary.node.fault.NodeThreads;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.process.MemoryPressure;
import io.granary.node.snapshot.Loading;
import io.granary.node.system.HumanBytes;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Whether a replica has the memory or the disk for a full sync. It reports a lack before a sync needs the room. */
public final class SyncRoom implements ProblemSource {

    public static final long PERIOD_MS = 1000;

    /** Loaded data take up to this part more than they count, because their pages are not full. */
    private static final int GAP_PARTS = 16;
    /** The replica of a full cache may be above its {@code maxmemory} by this part. */
    private static final int EXCESS_PARTS = 8;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Loading loading;
    private final PrimarySettings settings;
    private final NodeThreads threads;
    private volatile boolean asksDisk;
    /** Why the next full sync would fail; empty if it would not. */
    private volatile String lack = "";
    private volatile boolean syncing;
    private volatile boolean loadWaits;

    SyncRoom(Keyspace keyspace, NodeCondition condition, Loading loading, PrimarySettings settings, NodeThreads threads) {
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

    /** Whether data of this size fit beside the present ones. */
    boolean fitsBeside(long bytes) {
        return condition.budget().roomBytes() >= bytes + bytes / GAP_PARTS;
    }

    /** Fails unless data of this size fit in the place of the present ones. */
    void requireInstead(long bytes) throws IOException {
        if (bytes > keyspace.memory().size() || bytes > Math.max(keyspace.usedMemory(), condition.budget().sizing().capacityBytes())) {
            throw new IOException("the data take about " + HumanBytes.of(bytes) + ", and do not fit into the memory of this node");
        }
    }

    boolean isUsedUp() {
        return !condition.budget().tryReclaim(0);
    }

    /** Waits while even the reserve is nearly gone. Returns false if it has to stop. */
    boolean await(BooleanSupplier stop) {
        while (!stop.getAsBoolean() && isUsedUp() && condition.budget().pressure().reaches(MemoryPressure.FULL)) {
            loadWaits = true;
            LockSupport.parkNanos(POLL_NANOS);
        }
        loadWaits = false;
        return !stop.getAsBoolean();
    }

    // ---- between syncs ----

    /** Whether this replica could not serve its data as a primary: it still has to load them, or would evict keys or refuse writes. */
    public boolean isUnfit() {
        long limit = settings.maxMemory();
        return condition.replica() && (syncing ? condition.loading() : limit > 0 && keyspace.usedMemory() - limit > limit / EXCESS_PARTS);
    }

    /** How large the data may become when they expand; 0 unless they are compressed. */
    long expansionLimit() {
        long limit = settings.maxMemory() == 0 ? Long.MAX_VALUE : settings.maxMemory();
        return keyspace.compression().isOn() ? Math.max(1, Math.min(limit, condition.budget().sizing().dataBytesMax())) : 0;
    }

    /** Checks whether a full sync of data like the present ones would succeed. Never waits for the disk. */
    public void tick() {
        if (syncing || asksDisk) {
            return;
        }
        long bytes = condition.replica() && condition.budget().isLimited() ? keyspace.usedMemory() : 0;
        if (bytes == 0 || fitsBeside(bytes)) {
            lack = "";
        } else if (settings.loadsHow(false, false) == SnapshotIntake.Way.BESIDE) {
            lack = "repl-diskless-load swapdb allows no file";
        } else {
            asksDisk = true;
            threads.startVirtual("sync-room", () -> {
                lack = loading.receive().lackOfRoom();
                asksDisk = false;
            });
        }
    }

    @Override
    public void report(ProblemReport report) {
        String reason = lack;
        if (loadWaits) {
            report.ifLasting().add(Problem.of(ProblemCode.SYNC_NO_ROOM, Effect.AT_RISK,
                    "cannot finish the load of its data, because " + condition.budget().report().shortage()));
        } else if (!reason.isEmpty()) {
            report.ifLasting().add(Problem.of(ProblemCode.SYNC_NO_ROOM, Effect.AT_RISK,
                    "has no room for a full sync: a second copy of its data does not fit into its memory, and " + reason));
        }
    }
}
