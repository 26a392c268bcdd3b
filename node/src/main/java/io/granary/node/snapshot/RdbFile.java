package io.granary.node.snapshot;

import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Writes a snapshot to the node's RDB file. The data go to a temporary file first, which replaces the old file when it is complete
 * and on disk.
 */
final class RdbFile implements ChunkSink {

    /** The bytes between two fsyncs, as in Redis, so that the last fsync is short. */
    private static final long SYNC_BYTES = 4 << 20;

    private final Disk disk;
    private final DiskBudget.Claim space;
    private final Path target;
    private final Path temporary;
    private final OwnMark own;
    private final DataLock lock;
    private final Saves.Announcement announcement;
    private final long syncBytes;
    private final NodeLog log;
    private final Consumer<Throwable> outcome;
    private final Runnable released;
    private Replacement replacement;
    private boolean whole;

    /**
     * @param steady whether to call fsync regularly while the file is written
     * @param outcome called once with the result: null if the file is in its place
     * @param released called after {@code outcome}, when another snapshot may begin; the save has to be counted before that
     */
    RdbFile(
            Disk disk, DiskBudget budget, Path target, OwnMark own, DataLock lock, Saves.Announcement announcement, boolean steady,
            NodeLog log, Consumer<Throwable> outcome, Runnable released) {
        this.disk = disk;
        space = budget.claimForSave(target);
        this.target = target;
        this.own = own;
        this.lock = lock;
        this.announcement = announcement;
        temporary = target.resolveSibling(LeftoverFiles.name(ProcessHandle.current().pid()));
        syncBytes = steady ? SYNC_BYTES : 0;
        this.log = log;
        this.outcome = outcome;
        this.released = released;
    }

    @Override
    public void chunk(ByteBuf bytes) throws IOException {
        try {
            if (replacement == null) {
                lock.acquire(target);
                replacement = new Replacement(disk, temporary, target, syncBytes);
            }
            replacement.write(bytes.nioBuffer());
            space.grown(replacement.bytes());
        } finally {
            bytes.release();
        }
    }

    @Override
    public void done() throws IOException {
        announcement.announce(temporary, target);
        whole = true;
        own.remove();
        replacement.commit();
        replacement.close();
        space.completed();
        own.set(target, 0);
        log.notice("DB saved on disk");
        outcome.accept(null);
    }

    @Override
    public void failed(Throwable reason) {
        if (reason instanceof IOException failure) {
            log.warning(complaint(DiskReason.of(failure)));
        }
        try {
            if (replacement != null) {
                replacement.close();
            }
        } catch (IOException second) {
            log.warning("The temporary file " + temporary + " cannot be removed: " + DiskReason.of(second));
        }
        space.abandoned();
        outcome.accept(reason);
    }

    @Override
    public void released() {
        released.run();
    }

    private String complaint(String reason) {
        if (replacement == null) {
            return "Failed opening the temp RDB file " + temporary.getFileName() + " (in server root dir "
                    + temporary.getParent() + ") for saving: " + reason;
        }
        return whole
                ? "Error moving temp DB file " + temporary.getFileName() + " on the final destination "
                        + target.getFileName() + " (in server root dir " + target.getParent() + "): " + reason
                : "Write error while saving DB to the disk(" + temporary.getFileName() + "): " + reason;
    }
}
