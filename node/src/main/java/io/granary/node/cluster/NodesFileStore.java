package io.granary.node.cluster;

import io.granary.gossip.GossipSettings;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.machine.Gossip;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.system.Clock;
import io.granary.node.system.Stopwatch;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The nodes file on disk. The file is locked, so that no two nodes share it. A separate thread writes it, because an fsync may take
 * seconds and heartbeats must not wait for it.
 */
final class NodesFileStore {

    /** Called when a generation is stored ({@code failure} is null), or when it cannot be stored. */
    @FunctionalInterface
    interface Outcome {
        void of(long generation, @Nullable IOException failure);
    }

    private record Waiting(Output.Save save, Outcome outcome) {

        /** This save, which also tells the waiting callers of an earlier save that it replaces. */
        Waiting replacing(@Nullable Waiting before) {
            boolean synced = save.synced() || before != null && before.save.synced();
            return new Waiting(new Output.Save(save.generation(), save.text(), synced), outcome);
        }
    }

    private final Disk disk;
    private final AtomicFile file;
    private final List<Path> data;
    private final UnfinishedDeletions unfinished;
    private final NodeLog log;
    private final ExecutorService writer;
    private final AtomicReference<Waiting> waiting = new AtomicReference<>();
    private final Stopwatch diskWait;
    private @Nullable Closeable lock;
    /** Whether the last save that needed an fsync has failed, or the copy after it. Used only by the writer thread. */
    private boolean owed;
    /** Whether the last save has failed. Used only by the writer thread, as the next field. */
    private boolean failed;
    private final List<Runnable> afterSuccess = new ArrayList<>();

    /**
     * @param data files of which at least one exists if the node has ever had keys
     * @param unfinished saved before the nodes file
     */
    NodesFileStore(Disk disk, Path path, List<Path> data, UnfinishedDeletions unfinished, Clock clock, NodeLog log, NodeThreads threads) {
        diskWait = new Stopwatch(clock);
        this.disk = disk;
        writer = threads.vital().with(ThreadPriority.PROMPT).serial("nodes-file");
        this.data = List.copyOf(data);
        this.file = new AtomicFile(disk, path);
        this.unfinished = unfinished;
        this.log = log;
    }

    Path file() {
        return file.file();
    }

    /** Locks the file for this node. */
    void lock() throws IOException {
        Path lockFile = file().resolveSibling(file().getFileName() + ".lock");
        Optional<Closeable> locked;
        try {
            locked = disk.tryLock(lockFile);
        } catch (IOException failure) {
            throw unusable(failure);
        }
        lock = locked.orElseThrow(() -> new IOException("Sorry, the cluster configuration file "
                + file().getFileName() + " is already used by a different Redis Cluster node. Please make sure that "
                + "different nodes use different cluster configuration files."));
    }

    /** The gossip machine with the state of the file, or a new machine if there is no file. */
    Gossip load(GossipSettings settings, RandomGenerator random) throws IOException {
        byte[] current = read(file.file());
        if (isBlank(current) && !hasState()) {
            log.notice("The cluster configuration file " + file() + " is empty, and there is no other state: this is a new node");
            current = null;
        }
        // A copy alone does not count: an operator who removes the file wants a new node.
        return switch (NodesFile.load(current, current == null ? null : read(file.copy()))) {
            case NodesFile.Absent _ -> Gossip.fresh(NodeId.random(random), settings, random);
            case NodesFile.Loaded loaded -> {
                if (settings.witness() && loaded.file().hasPartInData()) {
                    throw new IOException("cluster-witness yes needs a node without slots and without a primary, but " + file()
                            + " has them. Remove the node from its cluster first, or start it with an empty data directory");
                }
                if (loaded.warning() != null) {
                    log.warning("The cluster configuration file " + file() + " is damaged, its copy is used: "
                            + loaded.warning());
                }
                if (!loaded.skipped().isEmpty()) {
                    log.notice("Skipped in the cluster configuration file " + file() + ", as this version does not know it: "
                            + String.join(", ", new TreeSet<>(loaded.skipped())));
                }
                // a power failure that has torn an unsynced save might as well have left the last synced one
                yield Gossip.restored(file.isCopyCurrent() ? loaded.asCurrent() : loaded, settings, random);
            }
            case NodesFile.Refused(String reason) -> throw new IOException(
                    "Unrecoverable error: corrupted cluster config file \"" + file() + "\": " + reason
                            + (isBlank(current) ? ". It is empty, but this node has been part of a cluster or has data: restore"
                                    + " the file, or remove it to start a new node" : ""));
        };
    }

    private static boolean isBlank(byte @Nullable [] content) {
        return content != null && new String(content, StandardCharsets.ISO_8859_1).isBlank();
    }

    /** Whether any file shows that this node has run before. */
    private boolean hasState() {
        return disk.exists(file.copy()) || data.stream().anyMatch(disk::exists);
    }

    private byte @Nullable [] read(Path path) throws IOException {
        try {
            return disk.exists(path) ? disk.read(path) : null;
        } catch (IOException failure) {
            throw unusable(failure);
        }
    }

    private IOException unusable(IOException failure) {
        return new IOException("cluster-config-file " + file() + " cannot be used: " + DiskReason.of(failure), failure);
    }

    /** Writes the file. If an earlier save still waits, this save replaces it, and its outcome counts for both. */
    void save(Output.Save save, Outcome outcome) {
        Waiting next = new Waiting(save, outcome);
        if (waiting.getAndUpdate(next::replacing) == null) {
            writer.execute(() -> {
                diskWait.start();
                write();
                diskWait.stop();
            });
        }
    }

    /** For how long the present save has run; 0 if there is none. From any thread. */
    long diskWaitMs() {
        return diskWait.runningMs();
    }

    /**
     * Runs a short task when the saves that were requested so far are stored. After a failed save, the task waits for one that succeeds. It
     * does not run after {@link #close}.
     */
    void afterSaves(Runnable task) {
        NodeThreads.executeOrDrop(writer, () -> {
            if (failed) {
                afterSuccess.add(task);
            } else {
                task.run();
            }
        });
    }

    private void write() {
        Waiting next = waiting.getAndSet(null);
        Output.Save save = next.save();
        boolean synced = save.synced() || owed;
        byte[] content = save.text().getBytes(StandardCharsets.UTF_8);
        try {
            unfinished.save();
            if (synced) {
                file.replaceBeforeCopy(content);
            } else {
                file.write(content);
            }
        } catch (IOException failure) {
            owed = synced;
            failed = true;
            log.warning("The cluster configuration file " + file() + " cannot be saved: " + failure);
            next.outcome().of(save.generation(), failure);
            return;
        }
        next.outcome().of(save.generation(), null);
        owed = synced && !copied(content);
        failed = false;
        afterSuccess.forEach(Runnable::run);
        afterSuccess.clear();
    }

    /** Writes the copy after the file. No request waits for the copy: a node that starts from it knows whether it may lack a save. */
    private boolean copied(byte[] content) {
        diskWait.start();
        try {
            file.replaceCopy(content);
            return true;
        } catch (IOException failure) {
            log.warning("The copy of the cluster configuration file " + file() + " cannot be saved: " + failure);
            return false;
        }
    }

    /** Writes the save that still waits, and releases the lock of the file. */
    void close() {
        writer.shutdown();
        try {
            writer.awaitTermination(5, TimeUnit.SECONDS);
            if (lock != null) {
                lock.close();
            }
        } catch (IOException failure) {
            log.warning("The lock of " + file() + " cannot be released: " + failure);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
