package io.granary.node.snapshot;

import io.granary.node.config.Configuration;
import io.granary.node.config.TextSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.spool.Spools;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the disk space for the next rewrite of the append-only file. Only a rewrite shrinks that file, and it first needs space for a new
 * base. A node that has lost this space fills its volume, and then refuses all writes. So the other consumers yield:
 *
 * <ul>
 *   <li>The incremental file is rewritten early. If it outgrows its share during the rewrite, writes wait for the new base.
 *   <li>A burst of writes waits for the next measurement.
 *   <li>A save stops with {@link Reserved}, and the former RDB file stays.
 *   <li>The operator gets a warning while the next snapshot still fits, also without an append-only file.
 * </ul>
 *
 * <p>{@link DiskSpace} has the rules. A disk may hang, so event loops only read the latest measurement of another thread.
 */
public final class DiskBudget implements AutoCloseable {

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long SCARCE_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long SAVE_STEP_BYTES = 256 << 10;
    private static final long MEMORY_STEP_BYTES = 1 << 20;

    /** The append-only file, as the budget sees it. From any thread. */
    public interface AppendedFiles {

        Path directory();

        /** The length of the files that an automatic rewrite would replace. It may wait for the disk. */
        long replaceableBytes() throws IOException;

        /** A counter that grows as the files do. */
        long appendedBytes();

        /** Lets further changes wait once the files have passed this value of {@link #appendedBytes}, until the next call. */
        void pauseAfter(long appendedBytes);

        /** Whether the files contain all data, and can be written. */
        boolean isIntact();
    }

    /** Ends a save that would take the space of the append-only file. */
    static final class Reserved extends IOException {
        private static final long serialVersionUID = 1L;

        Reserved() {
            super("the remaining disk space is reserved for the append-only file");
        }
    }

    /** The length of a snapshot, and the memory that its data took. */
    private record Sample(long fileBytes, long dataBytes) {

        /** Additional data may not be compressible. */
        long estimate(long presentDataBytes) {
            return presentDataBytes >= dataBytes ? fileBytes + presentDataBytes - dataBytes
                    : (long) ((double) fileBytes * presentDataBytes / dataBytes);
        }
    }

    private final Disk disk;
    private final Spools spools;
    private final Configuration configuration;
    private final TextSetting savePoints;
    private final LongSupplier dataBytes;
    private final Clock clock;
    private final ExecutorService meter;
    private final AtomicBoolean measuring = new AtomicBoolean();
    private volatile @Nullable AppendedFiles appended;
    private volatile Sample sample = new Sample(0, 0);
    private volatile long temporaryBytes;
    private volatile @Nullable DiskSpace latest;
    private volatile long measuredNanos;
    private volatile long measuredAppendedBytes;

    DiskBudget(Disk disk, Spools spools, Configuration configuration, LongSupplier dataBytes, Clock clock, ExecutorService meter) {
        this.disk = disk;
        this.spools = spools;
        this.configuration = configuration;
        this.dataBytes = dataBytes;
        this.clock = clock;
        this.meter = meter;
        savePoints = configuration.text("save");
        measuredNanos = clock.nanos();
        // a file with another compression does not predict the next one
        configuration.choice("rdbcompression").onChange(() -> sample = new Sample(0, 0));
    }

    /** @param files null while the append-only file is off */
    public void protect(@Nullable AppendedFiles files) {
        appended = files;
    }

    /** Whether a restart would find all data without the RDB file. */
    boolean hasIntactAppendOnlyFile() {
        AppendedFiles files = appended;
        return files != null && files.isIntact();
    }

    /** The latest measurement; null if the node writes no files by itself, or the system does not tell. */
    public @Nullable DiskSpace latest() {
        return writesFiles() ? latest : null;
    }

    private boolean writesFiles() {
        return appended != null || !savePoints.isEmpty();
    }

    /** Starts a measurement if one is due. Called now and then. */
    void tick() {
        if (!writesFiles() || !isOutdated() || !measuring.compareAndSet(false, true)) {
            return;
        }
        NodeThreads.executeOrDrop(meter, () -> {
            measure();
            measuring.set(false);
        });
    }

    private boolean isOutdated() {
        DiskSpace known = latest;
        AppendedFiles files = appended;
        if (files != null && Math.abs(files.appendedBytes() - measuredAppendedBytes)
                > (known == null ? 0 : known.measurementStepBytes())) {
            return true;
        }
        return clock.nanos() - measuredNanos >= (known != null && known.isScarce() ? SCARCE_PERIOD_NANOS : PERIOD_NANOS);
    }

    /** Asks the disk; null if it does not tell. Not for an event loop. */
    public @Nullable DiskSpace measure() {
        AppendedFiles files = appended;
        measuredNanos = clock.nanos();
        measuredAppendedBytes = files == null ? 0 : files.appendedBytes();
        DiskSpace measured;
        try {
            long replaceableBytes = files == null ? 0 : files.replaceableBytes();
            Disk.Space space = disk.space(files == null ? configuration.directory() : files.directory());
            long snapshotBytes = sample.estimate(dataBytes.getAsLong());
            measured = space.totalBytes() == 0 ? null : new DiskSpace(
                    space.usableBytes() + temporaryBytes, space.totalBytes(), snapshotBytes, Math.max(0, replaceableBytes - snapshotBytes));
        } catch (IOException _) {
            // the next write to this disk reports the reason
            measured = null;
        }
        latest = measured;
        if (files != null) {
            files.pauseAfter(measured == null ? Long.MAX_VALUE : measuredAppendedBytes + measured.unmeasuredBytesMax());
        }
        return measured;
    }

    /** Accounts for a new base file of the append-only file. */
    public Claim claimForBase() {
        return new Claim(null);
    }

    /** Accounts for a save that will replace this file. */
    Claim claimForSave(Path target) {
        return new Claim(target);
    }

    /** The space of the temporary file of one snapshot. For the thread of this snapshot. */
    public final class Claim {

        private final @Nullable Path savedFile;
        private final long dataBytesAtStart = dataBytes.getAsLong();
        private long bytes;
        private long checkedBytes;

        private Claim(@Nullable Path savedFile) {
            this.savedFile = savedFile;
        }

        /** The file has reached this length. An exception ends the snapshot. */
        public void grown(long fileBytes) throws IOException {
            if (fileBytes / MEMORY_STEP_BYTES != bytes / MEMORY_STEP_BYTES) {
                spools.requireMemoryForFile(MEMORY_STEP_BYTES);
            }
            bytes = fileBytes;
            AppendedFiles files = appended;
            if (savedFile == null || files == null) {
                temporaryBytes = bytes;
            } else if (bytes - checkedBytes >= SAVE_STEP_BYTES) {
                checkedBytes = bytes;
                yieldTo(files, savedFile);
            }
        }

        private void yieldTo(AppendedFiles files, Path target) throws IOException {
            if (disk.shareSpace(target.toAbsolutePath().resolveSibling("."), files.directory())) {
                temporaryBytes = bytes;
                DiskSpace space = measure();
                if (space != null && !space.allowsSave(bytes, disk.exists(target) ? disk.size(target) : 0)) {
                    throw new Reserved();
                }
            }
        }

        /** The file is in its place. */
        public void completed() {
            temporaryBytes = 0;
            // a base file may consist of commands, so a save does not predict it
            if (savedFile == null || appended == null) {
                sample = new Sample(bytes, dataBytesAtStart);
            }
        }

        /** The file is deleted. */
        public void abandoned() {
            temporaryBytes = 0;
            if (bytes > sample.estimate(dataBytesAtStart)) {
                sample = new Sample(bytes, dataBytesAtStart);
            }
        }
    }

    @Override
    public void close() {
        meter.close();
    }
}
