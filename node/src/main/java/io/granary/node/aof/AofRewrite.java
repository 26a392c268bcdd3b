package io.granary.node.aof;

import io.granary.node.log.NodeLog;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.AofManifest.Part;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A rewrite of the append-only file: a new base file, and the incremental file for all changes after the moment that the base file
 * shows.
 *
 * <p>If the current files contain all data, the new incremental file is added to the manifest before any change is written to it.
 * So after a crash, the old base file and all incremental files are loaded. Otherwise the manifest names the new incremental file
 * only together with the new base file.
 */
final class AofRewrite implements BaseFile.Outcome {

    private final ActiveAof aof;
    private final AofState state;
    private final Disk disk;
    private final NodeLog log;
    private final String baseSuffix;
    private final Progress progress;
    /** What a rewrite that has begun has prepared. */
    private volatile @Nullable Plan plan;
    private volatile @Nullable LogCopy copy;

    /** Follows the rewrite, on the thread of the snapshot. */
    interface Progress {

        void begun();

        /** The changes during the rewrite take disk space, which they keep even if it fails. */
        default void continuesWithin(DiskAllowance allowance) {}

        /** @param bytes the length of all files now */
        void succeeded(long bytes);

        void failed(Throwable reason);

        /** Called after success or failure: another snapshot may begin. */
        void over(AofFolder folder);
    }

    /**
     * @param part the new incremental file
     * @param manifest the manifest that will name the new base file and this part
     * @param continues whether the present manifest names this part, so that it continues the present files
     */
    private record Plan(Part part, IncrementFile file, AofManifest manifest, boolean continues) {}

    /** @param baseSuffix the ending of the base file's name */
    AofRewrite(ActiveAof aof, AofState state, Disk disk, NodeLog log, String baseSuffix, Progress progress) {
        this.aof = aof;
        this.state = state;
        this.disk = disk;
        this.log = log;
        this.baseSuffix = baseSuffix;
        this.progress = progress;
    }

    /** Creates the incremental file. */
    @Override
    public Path begin() throws IOException {
        progress.begun();
        AofFolder folder = aof.folder();
        folder.create();
        boolean continues = state.complete();
        if (!continues) {
            folder.beforeFirstBase();
        }
        AofManifest longer = folder.manifest().withIncrement(folder.fileName());
        Part part = longer.increments().getLast();
        Plan made = new Plan(
                part, IncrementFile.create(disk, folder.file(part)), longer.rewritten(folder.fileName(), baseSuffix, 1), continues);
        plan = made;
        if (made.continues()) {
            folder.replace(longer);
            progress.continuesWithin(aof.writer().allowance());
        }
        return folder.file(made.manifest().newBase());
    }

    /**
     * Called at the moment that the base file shows, with all slots locked. From here on, changes are written to the new
     * incremental file. If the data were replaced since {@link #begin}, the file stays empty: the manifest names it behind the old data.
     */
    @Nullable ReplicationPoint cut() {
        Plan made = plan;
        LogCopy begun = made == null || (made.continues() && !state.complete())
                ? null
                : aof.continueIn(made.file(), null, made.continues());
        copy = begun;
        return begun == null ? null : begun.point();
    }

    @Override
    public void written(long bytes) throws IOException {
        LogCopy begun = copy;
        if (begun == null || begun.over()) {
            throw new IOException("the data were replaced meanwhile, or the new incremental file is broken");
        }
        Plan made = Objects.requireNonNull(plan);
        aof.folder().rebase(made.manifest());
        if (aof.completed(begun, bytes)) {
            progress.succeeded(bytes + made.file().bytes());
            log.notice("Background AOF rewrite finished successfully");
        }
    }

    @Override
    public void failed(Throwable reason) {
        progress.failed(reason);
        Plan made = plan;
        try {
            LogCopy begun = copy;
            // a file that the manifest names belongs to the files from now on, even if it stays empty
            if (made != null && !aof.folder().names(made.part())) {
                discard(made);
            } else if (begun != null) {
                aof.failed(begun);
            } else if (made != null) {
                made.file().close();
            }
        } catch (IOException second) {
            log.warning("The AOF file " + made.part().name() + " cannot be removed: " + DiskReason.of(second));
        }
    }

    private void discard(Plan made) throws IOException {
        LogCopy begun = copy;
        if (begun == null) {
            made.file().close();
        } else {
            aof.writer().drop(begun);
        }
        disk.delete(aof.folder().file(made.part()));
    }

    @Override
    public void over() {
        progress.over(aof.folder());
    }
}
