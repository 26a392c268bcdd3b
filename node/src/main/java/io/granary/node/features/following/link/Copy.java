package io.granary.node.features.following.link;

import io.granary.node.features.following.link.StoredLink.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** One copy of a source, as far as it has arrived: the snapshot and the replication log behind it. */
final class Copy implements AutoCloseable {

    private static final String SNAPSHOT = "snapshot.rdb";

    private final Path folder;
    /** Names this node as the receiver of the files. */
    private final String runner;
    private final long term;
    private final Place start;
    private final @Nullable ReceivedSnapshot snapshot;
    private final ReceivedLog log;
    private volatile String id;
    /** No runner has sent steps from behind this offset, except those that the log contains. */
    private volatile long sentMax;
    private volatile long keysTotal = -1;
    private volatile boolean closed;

    private Copy(
            Path folder, String runner, long term, String id, Place start, @Nullable ReceivedSnapshot snapshot, ReceivedLog log, long sentMax) {
        this.folder = folder;
        this.runner = runner;
        this.term = term;
        this.id = id;
        this.start = start;
        this.snapshot = snapshot;
        this.log = log;
        this.sentMax = sentMax;
    }

    /** A new copy. The snapshot is that of an offset. */
    static Copy begin(long term, String id, long offset, Path folder, String runner, Signal news) throws IOException {
        ReceivedSnapshot snapshot = new ReceivedSnapshot(folder.resolve(SNAPSHOT));
        Copy copy = new Copy(folder, runner, term, id, Place.first(offset), snapshot, new ReceivedLog(folder, offset, news), 0);
        copy.note();
        return copy;
    }

    /** A copy that another runner has brought up to an offset. */
    static Copy resume(State state, Path folder, String runner, Signal news) throws IOException {
        Copy copy = new Copy(folder, runner, state.term(), state.id(), Place.inLog(state.offset(), state.database()), null,
                new ReceivedLog(folder, state.offset(), news), Long.MAX_VALUE);
        copy.note();
        return copy;
    }

    /**
     * The copy that an earlier run of this node has received. Returns null if its files do not have everything that the owners lack.
     *
     * @param runner the last runner of the link
     */
    static @Nullable Copy reopen(State state, Path folder, String runner, Signal news) throws IOException {
        Journal journal = Journal.read(folder);
        if (journal == null || !journal.runner().equals(runner) || journal.term() != state.term()) {
            return null;
        }
        ReceivedLog log = ReceivedLog.reopen(folder, news);
        if (log == null) {
            return null;
        }
        Path file = folder.resolve(SNAPSHOT);
        if (state.isContinuable() && log.reaches(state.offset())) {
            return new Copy(folder, runner, state.term(), journal.id(), Place.inLog(state.offset(), state.database()), null, log, 0);
        }
        if (!state.isContinuable() && journal.snapshotBytes() > 0 && Files.exists(file) && Files.size(file) == journal.snapshotBytes()) {
            // the owners leave out the keys that they have
            return new Copy(folder, runner, state.term(), journal.id(), Place.first(log.start()), ReceivedSnapshot.reopen(file), log, 0);
        }
        log.leave();
        return null;
    }

    /** Writes what the files contain. */
    private void note() throws IOException {
        Journal.of(runner, term, id, snapshot != null && snapshot.isComplete() ? snapshot.received() : 0).write(folder);
    }

    long term() {
        return term;
    }

    /** Where this node begins to send steps. */
    Place start() {
        return start;
    }

    /** The replication ID of the source at the end of the log. */
    String id() {
        return id;
    }

    /** From here on, the log has another replication ID, because another server continues it. */
    void rename(String newId) throws IOException {
        id = newId;
        note();
    }

    /**
     * Whether the log contains each change that was sent to an owner. An earlier runner may have sent changes that this one has not received
     * yet. If another server continued the log from here, it could have other changes in their place, and the owners would leave them out.
     */
    boolean hasAllSent() {
        return log.end() >= sentMax;
    }

    /** Earlier runners have ended before the log of the source was at this offset. */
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

    /** Whether the source can continue the log where it ends. */
    boolean isContinuable() {
        return !closed && (snapshot == null || snapshot.isComplete());
    }

    boolean isClosed() {
        return closed;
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
