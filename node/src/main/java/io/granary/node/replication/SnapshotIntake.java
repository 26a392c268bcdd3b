package io.granary.node.replication;

import io.granary.node.condition.NodeCondition;
import io.granary.node.log.NodeLog;
import io.granary.node.network.BytePipe;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.snapshot.LoadNotice;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.ShadowLoad;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.concurrent.TimeUnit;

/**
 * Loads the snapshot of a full sync, in the way that {@code repl-diskless-load} demands.
 *
 * <p>One way keeps serving the old data until the new data are complete. This takes the memory of both. The other way first stores
 * the snapshot in a file and reads it once, to check that it is complete and contains only known types. Only then it deletes the
 * old data. This takes disk space instead of memory, and clients wait while the file is loaded. In both ways an incomplete or
 * damaged snapshot changes nothing.
 *
 * <p>Clients do not have to wait during the first {@code loading-process-events-interval-bytes} of a load. Redis serves no client
 * while it loads these bytes, so clients of a small database never see the LOADING error and do not expect it. Granary serves the
 * old data meanwhile.
 */
final class SnapshotIntake {

    /** How long a running command may take after clients were told to wait, in milliseconds. */
    private static final long ROUND_MS_MAX = TimeUnit.SECONDS.toMillis(60);

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Loading loading;
    private final PrimaryConnector connector;
    private final PrimarySettings settings;
    private final NodeLog log;

    /** Where the new data are stored while they arrive. */
    enum Way {
        /** In memory, beside the old data, which are still served. */
        BESIDE,
        /** In memory. There are no old data. Clients wait unless the snapshot is small. */
        ONTO_NOTHING,
        /** In a file. Clients wait while it replaces the old data, unless it is small. */
        BY_FILE
    }

    /** Decides whether the snapshot is still needed. Called by the loading thread. */
    interface Receiver {

        /** The new data are known to be complete, so the old data may be deleted. Returns whether they were deleted. */
        boolean makeRoom();

        /** The new data are loaded and may replace the old data. Returns whether they did. */
        boolean loaded(ShadowLoad data, LoadedRdb rdb);
    }

    SnapshotIntake(
            Keyspace keyspace, NodeCondition condition, Loading loading, PrimaryConnector connector,
            PrimarySettings settings, NodeLog log) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.loading = loading;
        this.connector = connector;
        this.settings = settings;
        this.log = log;
    }

    /**
     * Loads a snapshot, and blocks until it is loaded.
     *
     * @param length the number of bytes that will come, or {@link io.granary.persistence.rdb.RdbReader#UNKNOWN_LENGTH}
     * @return whether the receiver has accepted the snapshot
     * @throws IOException if the snapshot cannot be used, with the reason
     */
    boolean take(BytePipe pipe, long length, Receiver receiver) throws IOException {
        try {
            return switch (settings.loadsHow(isEmpty())) {
                case BESIDE -> {
                    condition.loadingBeside(true);
                    yield load(pipe, pipe, length, LoadNotice.BESIDE, receiver);
                }
                case ONTO_NOTHING ->
                    load(new NoticedSource(pipe, settings.unnoticedBytes(), this::haveClientsWait), pipe, length,
                            LoadNotice.NONE, receiver);
                case BY_FILE -> takeByFile(pipe, receiver);
            };
        } finally {
            condition.loadingBeside(false);
            condition.loading(false);
        }
    }

    private boolean isEmpty() {
        return keyspace.size() == 0;
    }

    private void haveClientsWait() {
        condition.loading(true);
        loading.notice(LoadNotice.WAIT);
    }

    private boolean load(ReadableByteChannel source, BytePipe pipe, long length, LoadNotice notice, Receiver receiver)
            throws IOException {
        log.notice("MASTER <-> REPLICA sync: Loading DB in memory"
                + (notice == LoadNotice.BESIDE ? ", beside the old data" : ""));
        try (ShadowLoad data = loading.shadow(true, notice)) {
            LoadedRdb rdb = data.load(source, length);
            if (rdb.unread().length > 0) {
                throw new IOException("there are bytes after the end of the RDB");
            }
            pipe.requireEnd();
            return receiver.loaded(data, rdb);
        }
    }

    private boolean takeByFile(BytePipe pipe, Receiver receiver) throws IOException {
        try (ReceivedFile file = ReceivedFile.of(pipe, settings.folder())) {
            if (file.requireLoadable(keyspace.numbers()::hasInFile) < settings.unnoticedBytes()) {
                return load(file.reading(), pipe, file.length(), LoadNotice.NONE, receiver);
            }
            condition.loading(true);
            if (!everybodyWaits()) {
                throw new IOException("a command has not ended for " + ROUND_MS_MAX + " ms");
            }
            log.notice("MASTER <-> REPLICA sync: Flushing old data");
            if (!receiver.makeRoom()) {
                return false;
            }
            while (keyspace.reclaim()) {
                pipe.requireWhole();
            }
            return load(file.reading(), pipe, file.length(), LoadNotice.WAIT, receiver);
        }
    }

    /**
     * Waits until all running commands have ended, because none of them may see the data disappear. Returns false if that takes too
     * long.
     */
    private boolean everybodyWaits() throws IOException {
        try {
            return connector.awaitRound(ROUND_MS_MAX);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
