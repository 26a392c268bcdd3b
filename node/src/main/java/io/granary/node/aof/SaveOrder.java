package io.granary.node.aof;

import io.granary.node.aof.AofState.Phase;
import io.granary.node.aof.OrderMark.Superseded;
import io.granary.node.fault.NodeThreads;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.snapshot.Saves;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * Records each new RDB file in the {@link OrderMark}.
 *
 * <p>An append-only file that has all data is synced up to the moment of the save. So it stays the newer file, also after a power failure,
 * and also if an operator cuts off its last commands. If it cannot be synced, the RDB file is newer until the append-only file catches up.
 */
final class SaveOrder implements Saves.Order {

    private static final long POLL_MS = 1;
    private static final long SYNC_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final AofFolders folders;
    private final AofState state;
    private final ReplicationLog history;
    private final Clock clock;
    private final LongPredicate synced;
    private volatile boolean writerRuns;

    /** @param synced whether the append-only file is on disk up to an offset; hurries the next fsync if it is not */
    SaveOrder(AofFolders folders, AofState state, ReplicationLog history, Clock clock, LongPredicate synced) {
        this.folders = folders;
        this.state = state;
        this.history = history;
        this.clock = clock;
        this.synced = synced;
    }

    /** Sets whether a thread may still write to the append-only file. */
    void writerRuns(boolean runs) {
        writerRuns = runs;
    }

    @Override
    public Saves.Announcement atTheCut() {
        boolean aofHasAllData = state.complete();
        boolean hasHistory = state.possible();
        long offset = history.offset();
        return (next, target) -> {
            AofFolder folder = folders.locked();
            // no start compares files of different directories
            if (folder != null && Objects.equals(folder.path().getParent(), target.toAbsolutePath().getParent())) {
                folder.order().announce(next, target, aofHasAllData ? untilSynced(folder, offset) : superseded(folder, hasHistory));
            }
        };
    }

    private Superseded untilSynced(AofFolder folder, long offset) throws IOException {
        long deadline = clock.nanos() + SYNC_NANOS;
        while (!synced.test(offset)) {
            if (state.phase() != Phase.ON || !state.failure().isEmpty() || clock.nanos() - deadline >= 0) {
                return folder.stored().before(offset);
            }
            NodeThreads.sleep(POLL_MS);
        }
        return Superseded.NOTHING;
    }

    /** A replica without a history has received nothing since its start. It may be empty because its append-only file is damaged. */
    private Superseded superseded(AofFolder folder, boolean hasHistory) throws IOException {
        Superseded asBefore = hasHistory ? null : folder.order().ofPresentRdb();
        if (asBefore != null) {
            return asBefore;
        }
        return writerRuns ? folder.stored().atAnyLength() : folder.stored();
    }
}
