package io.granary.node.features.following.link;

import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** One copy of an upstream, as far as it has arrived: the snapshot and the replication log after it. */
final class Copy implements AutoCloseable {

    private static final String SNAPSHOT = "snapshot.rdb";

    private final Folder folder;
    /** Names this node as the receiver of the files. */
    private final String runner;
    private final long number;
    private final Place start;
    private final @Nullable ReceivedSnapshot snapshot;
    private final ReceivedLog log;
    private volatile String id;
    /** No runner has sent steps from after this offset, except those that the log contains. */
    private volatile long sentMax;
    private volatile long keysTotal = -1;
    private volatile @Nullable String failure;
    private volatile boolean closed;

    private Copy(
            Folder folder, String runner, long number, String id, Place start, @Nullable ReceivedSnapshot snapshot, ReceivedLog log,
            long sentMax) {
        this.folder = folder;
        this.runner = runner;
        this.number = number;
        this.id = id;
        this.start = start;
        this.snapshot = snapshot;
        this.log = log;
        this.sentMax = sentMax;
    }

    /** A new copy. The snapshot is that of an offset. */
    static Copy begin(long number, String id, long offset, Folder folder, String runner, Signal news) throws IOException {
        Journal.of(runner, number, id, 0).write(folder);
        ReceivedLog log = new ReceivedLog(folder, offset, news);
        try {
            ReceivedSnapshot snapshot = new ReceivedSnapshot(folder.disk(), folder.file(SNAPSHOT));
            return new Copy(folder, runner, number, id, Place.first(offset), snapshot, log, 0);
        } catch (IOException failure) {
            log.close();
            throw failure;
        }
    }

    /** A copy that another runner has brought up to an offset. */
    static Copy resume(LinkState state, Folder folder, String runner, Signal news) throws IOException {
        Journal.of(runner, state.copyNumber(), state.id(), 0).write(folder);
        return new Copy(folder, runner, state.copyNumber(), state.id(), Place.inLog(state.offset(), state.database()), null,
                new ReceivedLog(folder, state.offset(), news), Long.MAX_VALUE);
    }

    /**
     * The copy that an earlier run of this node has received. Returns null if its files do not have everything that the owners lack.
     *
     * @param runner the last runner of the link
     */
    static @Nullable Copy reopen(LinkState state, Folder folder, String runner, Signal news) throws IOException {
        Journal journal = Journal.read(folder);
        if (journal == null || !journal.runner().equals(runner) || journal.copyNumber() != state.copyNumber()) {
            return null;
        }
        ReceivedLog log = ReceivedLog.reopen(folder, news);
        if (log == null) {
            return null;
        }
        Disk disk = folder.disk();
        Path file = folder.file(SNAPSHOT);
        if (state.isContinuable() && log.reaches(state.offset())) {
            return new Copy(folder, runner, state.copyNumber(), journal.id(), Place.inLog(state.offset(), state.database()), null, log, 0);
        }
        if (!state.isContinuable() && journal.snapshotBytes() > 0 && disk.exists(file) && disk.size(file) == journal.snapshotBytes()) {
            // the owners leave out the keys that they have
            return new Copy(folder, runner, state.copyNumber(), journal.id(), Place.first(log.start()), ReceivedSnapshot.reopen(disk, file),
                    log, 0);
        }
        log.leave();
        return null;
    }

    /** Writes what the files contain. */
    private void note() throws IOException {
        Journal.of(runner, number, id, snapshot != null && snapshot.isComplete() ? snapshot.received() : 0).write(folder);
    }

    long number() {
        return number;
    }

    /** Where this node begins to send steps. */
    Place start() {
        return start;
    }

    /** The replication ID of the upstream at the end of the log. */
    String id() {
        return id;
    }

    /** From here on, the log has another replication ID, because another server continues it. */
    void rename(String newId) throws IOException {
        id = newId;
        note();
    }

    /**
     * Whether the log contains each change that was sent to an owner. An earlier runner may have sent changes that this one has not
     * received yet. If another server continued the log from here, it could have other changes in their place, and the owners would leave
     * them out.
     */
    boolean hasAllSent() {
        return log.end() >= sentMax;
    }

    /** Earlier runners have ended before the log of the upstream was at this offset. */
    void earlierRunnersEnded(long offset) {
        sentMax = Math.min(sentMax, offset);
    }

    /** The snapshot; null if another runner has sent all of it. */
    @Nullable ReceivedSnapshot snapshot() {
        return snapshot;
    }

    /** How many keys the snapshot has, or about as many; -1 if that is not known. */
    long keysTotal() {
        return keysTotal;
    }

    void keysTotal(long keys) {
        keysTotal = keys;
    }

    /** The whole snapshot has arrived. */
    void snapshotArrived() throws IOException {
        note();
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

    /** Gives the copy up, because the owners cannot get all of it. */
    void fail(String reason) throws IOException {
        failure = reason;
        close();
    }

    /** Why the copy has failed; null if it has not. */
    @Nullable String failure() {
        return failure;
    }

    /** Ends the work with the copy. Its files stay for the next run of this node. From any thread. */
    void leave() throws IOException {
        closed = true;
        log.leave();
        if (snapshot != null) {
            snapshot.leave();
        }
    }

    /** Gives the copy up and deletes its files. From any thread. */
    @Override
    public void close() throws IOException {
        closed = true;
        log.close();
        if (snapshot != null) {
            snapshot.close();
        }
    }
}
