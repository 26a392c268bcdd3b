package io.granary.node.features.following.link;

import io.granary.node.system.Signal;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** One copy of an upstream, as far as it has been received: the snapshot and the replication log after it. */
final class Copy implements AutoCloseable {

    private static final String SNAPSHOT = "snapshot.rdb";

    private final Directory directory;
    /** Identifies this node as the receiver of the files. */
    private final String runner;
    private final long number;
    private final ResumePoint start;
    private final @Nullable ReceivedSnapshot snapshot;
    private final ReceivedLog log;
    private volatile String id;
    /** No runner has sent steps from after this offset, except those that the log contains. */
    private volatile long sentMax;
    private volatile long keysTotal = -1;
    private volatile @Nullable String failure;
    private volatile boolean closed;

    private Copy(
            Directory directory, String runner, long number, String id, ResumePoint start, @Nullable ReceivedSnapshot snapshot,
                    ReceivedLog log,
            long sentMax) {
        this.directory = directory;
        this.runner = runner;
        this.number = number;
        this.id = id;
        this.start = start;
        this.snapshot = snapshot;
        this.log = log;
        this.sentMax = sentMax;
    }

    /** A new copy, whose snapshot was taken at an offset. */
    static Copy begin(long number, String id, long offset, Directory directory, String runner, Signal wakeup) throws IOException {
        Journal.of(runner, number, id, 0).write(directory);
        ReceivedLog log = new ReceivedLog(directory, offset, wakeup);
        try {
            ReceivedSnapshot snapshot = new ReceivedSnapshot(directory.disk(), directory.file(SNAPSHOT));
            return new Copy(directory, runner, number, id, ResumePoint.first(offset), snapshot, log, 0);
        } catch (IOException failure) {
            log.close();
            throw failure;
        }
    }

    /** A copy that another runner has brought up to an offset. */
    static Copy resume(LinkState state, Directory directory, String runner, Signal wakeup) throws IOException {
        Journal.of(runner, state.copyNumber(), state.id(), 0).write(directory);
        return new Copy(directory, runner, state.copyNumber(), state.id(), ResumePoint.inLog(state.offset(), state.database()), null,
                new ReceivedLog(directory, state.offset(), wakeup), Long.MAX_VALUE);
    }

    /**
     * The copy that an earlier run of this node has received. Returns null if its files do not have everything that the owners lack.
     *
     * @param runner the last runner of the link
     */
    static @Nullable Copy reopen(LinkState state, Directory directory, String runner, Signal wakeup) throws IOException {
        Journal journal = Journal.read(directory);
        if (journal == null || !journal.runner().equals(runner) || journal.copyNumber() != state.copyNumber()) {
            return null;
        }
        ReceivedLog log = ReceivedLog.reopen(directory, wakeup);
        if (log == null) {
            return null;
        }
        Disk disk = directory.disk();
        Path file = directory.file(SNAPSHOT);
        if (state.isContinuable() && log.reaches(state.offset())) {
            return new Copy(directory, runner, state.copyNumber(), journal.id(), ResumePoint.inLog(state.offset(), state.database()), null,
                    log, 0);
        }
        if (!state.isContinuable() && journal.snapshotBytes() > 0 && disk.exists(file) && disk.size(file) == journal.snapshotBytes()) {
            // the owners skip the keys that they have
            return new Copy(directory, runner, state.copyNumber(), journal.id(), ResumePoint.first(log.start()),
                    ReceivedSnapshot.reopen(disk, file),
                    log, 0);
        }
        log.leave();
        return null;
    }

    /** Writes the journal that describes the files. The receiver calls this when the whole snapshot has arrived. */
    void writeJournal() throws IOException {
        Journal.of(runner, number, id, snapshot != null && snapshot.isComplete() ? snapshot.received() : 0).write(directory);
    }

    long number() {
        return number;
    }

    /** Where this node begins to send steps. */
    ResumePoint start() {
        return start;
    }

    /** The replication ID of the upstream at the end of the log. */
    String id() {
        return id;
    }

    /** Switches to a new replication ID, because another server continues the log. */
    void rename(String newId) throws IOException {
        id = newId;
        writeJournal();
    }

    /**
     * Whether the log contains each change that was sent to an owner. An earlier runner may have sent changes that this one has not
     * received yet. If another server continued the log from here, it could have different changes at these offsets, and the owners would
     * skip them.
     */
    boolean hasAllSent() {
        return log.end() >= sentMax;
    }

    /** Records that earlier runners have ended before the log of the upstream reached this offset. */
    void earlierRunnersEnded(long offset) {
        sentMax = Math.min(sentMax, offset);
    }

    /** The snapshot; null if another runner has sent all of it. */
    @Nullable ReceivedSnapshot snapshot() {
        return snapshot;
    }

    /** The approximate number of keys in the snapshot; -1 if it is unknown. */
    long keysTotal() {
        return keysTotal;
    }

    void keysTotal(long keys) {
        keysTotal = keys;
    }

    ReceivedLog log() {
        return log;
    }

    /** Deletes the files that are only needed up to an offset of the log. */
    void deleteTo(long offset) throws IOException {
        log.deleteTo(offset);
        if (snapshot != null) {
            snapshot.delete();
        }
    }

    /** Whether the upstream can continue the log where it ends. */
    boolean isContinuable() {
        return !closed && (snapshot == null || snapshot.isComplete());
    }

    boolean isClosed() {
        return closed;
    }

    /** Abandons the copy, because the owners cannot get all of it. */
    void fail(String reason) throws IOException {
        failure = reason;
        close();
    }

    /** Why the copy has failed; null if it has not. */
    @Nullable String failure() {
        return failure;
    }

    /** Closes the copy, and keeps its files for the next run of this node. Thread-safe. */
    void leave() throws IOException {
        closed = true;
        log.leave();
        if (snapshot != null) {
            snapshot.leave();
        }
    }

    /** Abandons the copy and deletes its files. Thread-safe. */
    @Override
    public void close() throws IOException {
        closed = true;
        log.close();
        if (snapshot != null) {
            snapshot.close();
        }
    }
}
