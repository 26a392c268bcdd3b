package io.granary.node.aof;

import io.granary.node.snapshot.ChunkSink;
import io.granary.node.snapshot.DiskBudget;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.Replacement;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes a snapshot to the base file of the append-only file. The file gets its final name when it is complete and on disk. */
final class BaseFile implements ChunkSink {

    /** The bytes between two fsyncs, so that the last fsync is short. */
    private static final long SYNC_BYTES = 4 << 20;

    private final Disk disk;
    private final DiskBudget.Claim space;
    private final long syncBytes;
    private final Outcome outcome;
    private final Runnable replaced;
    private @Nullable Replacement replacement;

    /** Prepares the file, and gets the result of the snapshot, once. On the thread of the snapshot. */
    interface Outcome {

        /** The snapshot begins. No slot is locked. Returns the path of the base file. An exception makes the rewrite fail. */
        Path begin() throws IOException;

        /** The base file is in its place, with this length. An exception makes the rewrite fail. */
        void written(long bytes) throws IOException;

        /** There is no new base file, for this reason. */
        void failed(Throwable reason);

        /** Called after {@link #written} or {@link #failed}: another snapshot may begin. */
        void over();
    }

    /**
     * @param steady whether to call fsync regularly while the file is written
     * @param replaced called when this file has replaced the former base
     */
    BaseFile(Disk disk, DiskBudget budget, boolean steady, Outcome outcome, Runnable replaced) {
        this.disk = disk;
        space = budget.claimForBase();
        syncBytes = steady ? SYNC_BYTES : 0;
        this.outcome = outcome;
        this.replaced = replaced;
    }

    @Override
    public void begin() throws IOException {
        Path target = outcome.begin();
        Path temporary = target.resolveSibling("temp-rewriteaof-bg-" + ProcessHandle.current().pid() + ".aof");
        replacement = new Replacement(disk, temporary, target, syncBytes);
    }

    @Override
    public void chunk(ByteBuf bytes) throws IOException {
        try {
            Objects.requireNonNull(replacement).write(bytes.nioBuffer());
            space.grown(replacement.bytes());
        } finally {
            bytes.release();
        }
    }

    @Override
    public void done() throws IOException {
        Replacement whole = Objects.requireNonNull(replacement);
        whole.commit();
        whole.close();
        space.completed();
        outcome.written(whole.bytes());
        replaced.run();
    }

    @Override
    public void failed(Throwable reason) {
        try {
            if (replacement != null) {
                replacement.close();
            }
        } catch (IOException second) {
            reason.addSuppressed(second);
        }
        space.abandoned();
        outcome.failed(reason);
    }

    @Override
    public void released() {
        outcome.over();
    }
}
