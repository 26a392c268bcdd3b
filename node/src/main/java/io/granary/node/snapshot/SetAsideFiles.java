package io.granary.node.snapshot;

import io.granary.node.config.Configuration;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The RDB files in which a replica keeps its data before a full sync from a primary that has lost writes. The node never loads or deletes
 * them, and reports them until an operator removes them.
 */
public final class SetAsideFiles implements ProblemSource {

    private static final String INFIX = ".set-aside-";
    private static final long SYNC_BYTES = 4 << 20;
    private static final long POLL_MS = 10;

    private final Snapshots snapshots;
    private final DiskBudget budget;
    private final Saves saves;
    private final Disk disk;
    private final Clock clock;
    private final NodeLog log;
    private final Configuration configuration;
    private final List<Path> files = new CopyOnWriteArrayList<>();

    SetAsideFiles(Snapshots snapshots, DiskBudget budget, Saves saves, Disk disk, Clock clock, NodeLog log, Configuration configuration) {
        this.snapshots = snapshots;
        this.budget = budget;
        this.saves = saves;
        this.disk = disk;
        this.clock = clock;
        this.log = log;
        this.configuration = configuration;
    }

    /** A node without save points and append-only file is a cache, which leaves no files. */
    private boolean isEnabled() {
        return saves.hasPoints() || configuration.flag("appendonly").value();
    }

    /** Finds the files of earlier processes. */
    public void find() {
        if (!isEnabled()) {
            return;
        }
        Path rdb = saves.target().toAbsolutePath();
        try {
            disk.list(Objects.requireNonNull(rdb.getParent())).stream().filter(name -> name.startsWith(rdb.getFileName() + INFIX))
                    .sorted().map(rdb::resolveSibling).forEach(files::add);
        } catch (IOException reason) {
            log.warning("Could not look for data that were set aside: " + DiskReason.of(reason));
        }
    }

    /** Saves the data to a new file unless the node is a cache, and waits until it is on disk. The calling thread holds no lock. */
    public void save(BooleanSupplier stop) throws IOException {
        if (!isEnabled()) {
            log.warning("The primary may have lost writes. This replica discards them too, because it has no data files");
            return;
        }
        DiskSpace space = budget.measure();
        // the data of the primary need their space, too
        if (space != null && space.freeBytes() < (2 * space.snapshotBytes()) + space.marginBytes()) {
            throw new IOException("the disk is nearly full");
        }
        Path rdb = saves.target().toAbsolutePath();
        Path file = rdb.resolveSibling(rdb.getFileName() + INFIX + clock.unixMs());
        NewFile sink = new NewFile(file);
        // without a replication ID, a primary that starts from this file begins a history of its own
        while (snapshots.stream(RdbForm.FILE.with(snapshots.codecs().next()), () -> null, sink).isEmpty()) {
            if (stop.getAsBoolean()) {
                throw new IOException("the full sync has ended");
            }
            NodeThreads.sleep(POLL_MS);
        }
        sink.await();
        files.add(file);
        log.warning("The primary may have lost writes, so this replica has saved its data as " + file + " before the full sync. "
                + ProblemCode.DATA_SET_ASIDE.advice());
    }

    @Override
    public void report(ProblemReport report) {
        files.removeIf(file -> !disk.exists(file));
        if (!files.isEmpty()) {
            report.add(Problem.of(ProblemCode.DATA_SET_ASIDE, Effect.AT_RISK, "may have the last copy of writes that its primary has lost, "
                    + "in " + files.stream().map(Path::toString).collect(Collectors.joining(" and "))));
        }
    }

    private final class NewFile implements ChunkSink {

        private final Path file;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private @Nullable Replacement content;
        private @Nullable Throwable failure;

        NewFile(Path file) {
            this.file = file;
        }

        @Override
        public void begin() throws IOException {
            content = new Replacement(disk, file.resolveSibling(LeftoverFiles.name(ProcessHandle.current().pid())), file, SYNC_BYTES);
        }

        @Override
        public void chunk(ByteBuf bytes) throws IOException {
            try {
                Objects.requireNonNull(content).write(bytes.nioBuffer());
            } finally {
                bytes.release();
            }
        }

        @Override
        public void done() throws IOException {
            Objects.requireNonNull(content).commit();
        }

        @Override
        public void failed(Throwable reason) {
            failure = reason;
            try {
                if (content != null) {
                    content.close();
                }
            } catch (IOException second) {
                log.warning("The temporary file of " + file + " cannot be removed: " + DiskReason.of(second));
            }
        }

        @Override
        public void released() {
            ended.complete(null);
        }

        void await() throws IOException {
            ended.join();
            if (failure != null) {
                throw failure instanceof IOException reason ? reason : new IOException("the snapshot was cancelled", failure);
            }
        }
    }
}
