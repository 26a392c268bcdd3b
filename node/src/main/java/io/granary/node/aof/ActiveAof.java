package io.granary.node.aof;

import io.granary.node.client.ReplyGate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.snapshot.DiskBudget;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The parts of the append-only file that exist while it is written: its folder and its writer, whose events change the state. */
final class ActiveAof implements LogWriter.Listener, DiskBudget.AppendedFiles, AutoCloseable {

    private final AofFolder folder;
    private final AofState state;
    private final AofSettings settings;
    private final LogWriter writer;
    private final ReplicationLog history;
    private final NodeCondition condition;
    private final ReplyGate gate;
    private final Supplier<String> ids;
    private final Runnable onSynced;
    private final Runnable onIncomplete;
    /** The length of the files before the {@link #increments}, in bytes. */
    private volatile long earlierBytes;
    /** The last one or two incremental files. After a rewrite has begun, the writer still completes the former one. */
    private volatile List<IncrementFile> increments = List.of();

    /**
     * @param ids random names for histories, 40 hexadecimal digits each
     * @param onSynced called from any thread when more of the log is on disk
     * @param onIncomplete called from any thread when a new base file is needed: the history was replaced, or the disk has lost something
     */
    ActiveAof(
            AofFolder folder, AofState state, ReplicationLog history, AofSettings settings, NodeCondition condition,
            ReplyGate gate, Supplier<String> ids, Clock clock, NodeLog log, Runnable onSynced, Runnable onIncomplete, NodeThreads threads) {
        this.folder = folder;
        this.state = state;
        this.settings = settings;
        this.history = history;
        this.condition = condition;
        this.gate = gate;
        this.ids = ids;
        this.onSynced = onSynced;
        this.onIncomplete = onIncomplete;
        writer = new LogWriter(history, settings, state::end, gate::waits, clock, log, this, threads);
        state.writtenBy(writer);
        history.recorded(true);
        writer.start();
        gate.onWaiting(writer::hurry);
    }

    AofFolder folder() {
        return folder;
    }

    LogWriter writer() {
        return writer;
    }

    /** The length of all files, in bytes. */
    long bytes() {
        long bytes = earlierBytes;
        for (IncrementFile file : increments) {
            bytes += file.bytes();
        }
        return bytes;
    }

    private void count(IncrementFile next) {
        List<IncrementFile> former = increments;
        increments = former.isEmpty() ? List.of(next) : List.of(former.getLast(), next);
        if (former.size() > 1) {
            earlierBytes += former.getFirst().bytes();
        }
    }

    /**
     * Writes the replication log to this file from here on. Returns null if there is no log. All slots are locked.
     *
     * @param historyId the replication ID of the file's current content; null if the file is empty
     * @param continues whether the manifest names the file behind others that have all changes so far
     */
    @Nullable LogCopy continueIn(IncrementFile file, @Nullable String historyId, boolean continues) {
        if (!condition.replica() && !history.active()) {
            history.activate(ids.get());
        }
        if (!history.hasHistory()) {
            return null;
        }
        String id = historyId == null ? history.ids().id() : historyId;
        int database = historyId == null ? history.lastDatabaseInFile() : -1;
        LogCopy copy = new LogCopy(history, file, Objects.requireNonNull(history.reader(history.offset())), id, database, continues);
        if (continues) {
            count(file);
        }
        writer.continueIn(copy);
        return copy;
    }

    /**
     * A base file is complete, and the manifest names it. Returns false if the history has ended meanwhile.
     *
     * @param copy what follows the base file
     * @param bytes the length of all files except the one that is being written
     */
    boolean completed(LogCopy copy, long bytes) {
        if (!state.baseCompleted(copy, writer)) {
            return false;
        }
        increments = List.of(copy.file());
        earlierBytes = bytes;
        writer.covered(copy);
        onSynced.run();
        return true;
    }

    /**
     * There will be no base file before this copy.
     *
     * @param copy what should have followed the base file
     */
    void failed(LogCopy copy) {
        writer.uncovered(copy);
    }

    /**
     * Gives up the files if more than so many bytes of the log wait for them. The log keeps these bytes in memory. On a primary, clients
     * wait for the file, but a replica gets the changes of its primary as fast as ever.
     */
    void limit(long bytesMax) {
        if (writer.abandon(bytesMax)) {
            state.filesBroken();
        }
    }

    // ---- what the disk budget asks ----

    @Override
    public Path directory() {
        return folder.path();
    }

    @Override
    public long replaceableBytes() throws IOException {
        return settings.rewritePercentage() == 0 || settings.keepsHistory() ? 0 : folder.size();
    }

    @Override
    public long appendedBytes() {
        return writer.allowance().appendedBytes();
    }

    @Override
    public void pauseAfter(long appendedBytes) {
        writer.allowance().pauseAfter(appendedBytes);
        writer.wake();
    }

    @Override
    public boolean isIntact() {
        return state.phase() == AofState.Phase.ON && state.failure().isEmpty();
    }

    // ---- what the writer tells ----

    @Override
    public void progressed() {
        state.progressed();
        onSynced.run();
    }

    @Override
    public void failing(@Nullable String reason) {
        state.failing(reason);
    }

    @Override
    public void lost(boolean replaced) {
        if (!replaced) {
            state.filesBroken();
        }
        onIncomplete.run();
    }

    /** Stops the writer, even if some changes were not written yet. */
    @Override
    public void close() {
        gate.onWaiting(() -> { });
        writer.close();
        history.recorded(false);
    }
}
