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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The RDB files in which a replica keeps its data before a full sync from a primary that has lost writes. The node never loads them, and
 * reports them until an operator removes them.
 *
 * <p>Each restart of a Redis primary with an append-only file adds a file, so the node keeps only three. The oldest has the first loss,
 * the largest outlasts a primary that restarts empty again and again, and the newest has the latest loss.
 */
public final class SetAsideFiles implements ProblemSource {

    private static final String INFIX = ".set-aside-";
    /** Leaves out what an operator has made of such a file, for example a compressed copy. */
    private static final Pattern TIME = Pattern.compile("[0-9]+");
    private static final int FILES_MAX = 3;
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
        String prefix = rdb.getFileName() + INFIX;
        try {
            disk.list(Objects.requireNonNull(rdb.getParent())).stream()
                    .filter(name -> name.startsWith(prefix) && TIME.matcher(name.substring(prefix.length())).matches())
                    .sorted().map(rdb::resolveSibling).forEach(files::add);
        } catch (IOException reason) {
            log.warning("Could not look for data that were set aside: " + DiskReason.of(reason));
        }
    }

    /** Whether the disk has space for a new file, and for so many further bytes. Not for an event loop. */
    public boolean fits(long furtherBytes) {
        DiskSpace space = isEnabled() ? budget.measure() : null;
        return space == null || space.freeBytes() >= space.snapshotBytes() + furtherBytes + space.marginBytes();
    }

    /**
     * Saves the data to a new file unless the node is a cache, and waits until it is on disk. The calling thread holds no lock.
     *
     * @param furtherBytes the space that must remain for the data of the primary
     */
    public void save(long furtherBytes, BooleanSupplier stop) throws IOException {
        if (!isEnabled()) {
            log.warning("The primary may have lost writes. This replica discards them too, because it has no data files");
            return;
        }
        if (!fits(furtherBytes)) {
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
        try {
            deleteSurplus();
        } catch (IOException reason) {
            log.warning("Could not delete older data that were set aside: " + DiskReason.of(reason));
        }
    }

    private void deleteSurplus() throws IOException {
        List<Path> present = files.stream().filter(disk::exists).toList();
        if (present.size() <= FILES_MAX) {
            return;
        }
        // if the oldest or the newest file is the largest of all, the next largest one stays, too
        List<Path> surplus = new ArrayList<>(present.subList(1, present.size() - 1));
        Path largest = surplus.getFirst();
        for (Path file : surplus) {
            largest = disk.size(file) > disk.size(largest) ? file : largest;
        }
        surplus.remove(largest);
        for (Path file : surplus) {
            disk.delete(file);
            files.remove(file);
            log.warning("Deleted " + file + ", because only the oldest, the largest and the newest data that were set aside are kept");
        }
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
