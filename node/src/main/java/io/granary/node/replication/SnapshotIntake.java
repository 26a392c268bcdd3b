package io.granary.node.replication;

import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.log.NodeLog;
import io.granary.node.network.BytePipe;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.process.SystemLimit;
import io.granary.node.snapshot.AnnouncedRdb;
import io.granary.node.snapshot.LoadNotice;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.Persistence;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ShadowLoad;
import io.granary.node.snapshot.Snapshots;
import io.granary.node.snapshot.StoppableChannel;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.PlainChannel;
import io.granary.persistence.rdb.RdbReader;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryExhaustedException;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Loads the snapshot of a full sync, in the way that {@code repl-diskless-load} demands.
 *
 * <p>One way keeps serving the old data until the new data are complete. This takes the memory of both. The other way first stores
 * the snapshot in a file and reads it once, to check that it is complete, contains only known types and fits into memory. Then the
 * file takes the place of the old data ({@link Dataset#claim}), and only a shutdown ends its load. This takes disk space instead of memory,
 * and clients wait while the file is loaded. In both ways an incomplete or damaged snapshot changes nothing.
 *
 * <p>The size that the primary announces chooses the way. It may be wrong, so each load also watches the memory. A load beside the old data
 * stops, and the next attempt uses the file. The load of a claimed file waits for memory instead, because the file is the only copy.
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
    private final Dataset dataset;
    private final Loading loading;
    private final Snapshots snapshots;
    private final PrimaryConnector connector;
    private final PrimarySettings settings;
    private final NodeLog log;
    private final SyncCapacity room;
    private volatile boolean closed;
    private volatile Runnable afterLoad = () -> { };
    /** Whether the last attempt has run out of memory beside the old data. */
    private volatile boolean outgrown;
    /** Whether the present attempt has been refused memory. */
    private volatile boolean exhausted;

    /** Where the new data are stored while they arrive. */
    enum Way {
        /** In memory, beside the old data, which are still served. */
        BESIDE,
        /** In memory. There are no old data. Clients wait unless the snapshot is small. */
        ONTO_NOTHING,
        /** In a file. Clients wait while it replaces the old data, unless it is small. */
        BY_FILE
    }

    /**
     * A complete snapshot.
     *
     * @param point what it says about its history
     * @param bytes the disk space that its data need
     * @param onDisk whether a received file has already taken this space
     */
    record Arrival(@Nullable ReplicationPoint point, long bytes, boolean onDisk) {}

    /** Decides whether the snapshot is still needed. Called by the loading thread. */
    interface Receiver {

        /** A snapshot is about to replace the old data. An exception prevents that. May wait for the disk. */
        void prepare(Arrival snapshot, BooleanSupplier stop) throws IOException;

        /** The file is checked and may replace the old data. Returns whether it did. */
        boolean claim(ReceivedFile file, ReceivedFile.Content content);

        /** The new data are loaded and may replace the old data. Returns whether they did. */
        boolean loaded(ShadowLoad data, LoadedRdb rdb);
    }

    /** What becomes of loaded data. Returns false if they are not needed any more. */
    private interface Use {
        boolean of(ShadowLoad data, LoadedRdb rdb) throws IOException;
    }

    SnapshotIntake(
            Keyspace keyspace, Dataset dataset, NodeCondition condition, Persistence persistence, PrimaryConnector connector,
            PrimarySettings settings, SyncCapacity room, NodeLog log) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.dataset = dataset;
        loading = persistence.loading();
        snapshots = persistence.snapshots();
        this.connector = connector;
        this.settings = settings;
        this.room = room;
        this.log = log;
    }

    /**
     * Loads a snapshot, and blocks until it is loaded.
     *
     * @param length the number of bytes that will come, or {@link RdbReader#UNKNOWN_LENGTH}
     * @return whether the receiver has accepted the snapshot
     * @throws IOException if the snapshot cannot be used, with the reason
     */
    boolean take(BytePipe pipe, long length, Receiver receiver) throws IOException {
        // the memory and the waiting clients depend on the plain bytes, so the readers below get only those
        try (PlainChannel plain = PlainChannel.ofRdb(pipe, 0)) {
            AnnouncedRdb source = new AnnouncedRdb(plain);
            Codec codec = plain.codec();
            if (codec != null) {
                log.notice("MASTER <-> REPLICA sync: the snapshot is compressed with " + codec.word());
            }
            return take(pipe, plain, source, codec == null ? length : RdbReader.UNKNOWN_LENGTH, receiver);
        }
    }

    private boolean take(BytePipe pipe, PlainChannel plain, AnnouncedRdb source, long length, Receiver receiver) throws IOException {
        Use swap = (data, rdb) -> {
            requireEnd(pipe, plain);
            receiver.prepare(new Arrival(rdb.replication(), rdb.bytes(), false), () -> closed || pipe.hasFailed());
            return receiver.loaded(data, rdb);
        };
        // without old data, a file would save no memory
        Way way = settings.loadsHow(isEmpty(), !outgrown && (isEmpty() || room.fitsInAddition(source.memoryBytes())));
        outgrown = false;
        exhausted = false;
        room.syncing(true);
        try {
            return switch (way) {
                case BESIDE -> {
                    condition.restrictions().set(Restriction.ASYNC_LOADING, true);
                    yield load(withinMemory(source), length, LoadNotice.BESIDE, this::outgrows, swap);
                }
                case ONTO_NOTHING -> load(
                        new NoticedSource(withinMemory(source), settings.unnoticedBytes(), this::haveClientsWait), length,
                        LoadNotice.NONE, this::outgrows, swap);
                case BY_FILE -> takeByFile(pipe, plain, source, receiver);
            };
        } catch (MemoryExhaustedException full) {
            throw new IOException("a value of the snapshot fits neither into the free memory nor on the disk", full);
        } catch (IOException stopped) {
            if (!exhausted || closed || pipe.hasFailed()) {
                throw stopped;
            }
            outgrown = way == Way.BESIDE;
            throw new IOException("the snapshot does not fit beside the old data, because "
                    + condition.budget().report().shortage(), stopped);
        } finally {
            room.syncing(false);
            condition.restrictions().set(Restriction.ASYNC_LOADING, false);
            condition.restrictions().set(Restriction.LOADING, false);
        }
    }

    private static void requireEnd(BytePipe pipe, PlainChannel plain) throws IOException {
        plain.finish();
        if (plain.unread().length > 0) {
            throw new IOException("there are bytes after the end of the RDB");
        }
        pipe.requireEnd();
    }

    void afterLoad(Runnable task) {
        afterLoad = task;
    }

    /** The node shuts down. */
    void close() {
        closed = true;
    }

    private boolean isEmpty() {
        return keyspace.size() == 0;
    }

    private ReadableByteChannel withinMemory(ReadableByteChannel source) {
        return new StoppableChannel(source, () -> outgrows(0));
    }

    private boolean outgrows(long bytes) {
        exhausted = exhausted || room.lacks(bytes);
        return exhausted;
    }

    private void haveClientsWait() {
        condition.restrictions().set(Restriction.LOADING, true);
        loading.notice(LoadNotice.WAIT);
    }

    private boolean load(ReadableByteChannel source, long length, LoadNotice notice, LongPredicate refuses, Use use) throws IOException {
        log.notice("MASTER <-> REPLICA sync: Loading DB in memory"
                + (notice == LoadNotice.BESIDE ? ", beside the old data" : ""));
        try (ShadowLoad data = loading.shadow(true, notice)) {
            LoadedRdb rdb = data.load(source, length, refuses);
            if (rdb.unread().length > 0) {
                throw new IOException("there are bytes after the end of the RDB");
            }
            boolean used = use.of(data, rdb);
            if (used) {
                afterLoad.run();
                log.notice("MASTER <-> REPLICA sync: Finished with success, " + rdb.keys() + " keys in " + rdb.bytes() + " bytes");
            }
            return used;
        }
    }

    private boolean takeByFile(BytePipe pipe, PlainChannel plain, AnnouncedRdb rdb, Receiver receiver) throws IOException {
        BooleanSupplier stop = pipe::hasFailed;
        try (ReceivedFile file = loading.receive()) {
            file.fill(file.isInMemory() ? withinMemory(rdb) : rdb);
            requireEnd(pipe, plain);
            ReceivedFile.Content content = file.check(keyspace.numbers()::hasInFile, stop);
            try (ReadableByteChannel stored = file.open(); PlainChannel source = PlainChannel.ofRdb(stored, file.length())) {
                boolean small = Math.max(content.leastBytes(), file.plainLength()) < settings.unnoticedBytes();
                if (!small) {
                    // a node without data risks nothing with the low estimate
                    room.requireFitsAlone(Math.clamp(isEmpty() ? 0 : rdb.memoryBytes(), content.leastBytes(), content.mostBytes()));
                }
                receiver.prepare(new Arrival(content.point(), file.length(), true), () -> closed || pipe.hasFailed());
                return small ? load(new StoppableChannel(source, stop), file.plainLength(), LoadNotice.NONE,
                                new SystemLimit(condition.budget())::isExceededBy, receiver::loaded)
                        : replaceBy(file, content, source, receiver);
            }
        }
    }

    private boolean replaceBy(ReceivedFile file, ReceivedFile.Content content, ReadableByteChannel source, Receiver receiver)
            throws IOException {
        condition.restrictions().set(Restriction.LOADING, true);
        if (!everybodyWaits()) {
            throw new IOException("a command has not ended for " + ROUND_MS_MAX + " ms");
        }
        try {
            // a snapshot would show no keys at the offset of the file
            if (!snapshots.bar()) {
                throw new IOException("this node shuts down");
            }
            log.notice("MASTER <-> REPLICA sync: Flushing old data");
            return receiver.claim(file, content) && loadClaimed(source, file.plainLength());
        } finally {
            if (dataset.inFile()) {
                dataset.lose();
            }
            snapshots.unbar();
        }
    }

    private boolean loadClaimed(ReadableByteChannel source, long length) throws IOException {
        while (keyspace.reclaim()) {
            if (closed) {
                return false;
            }
        }
        LongPredicate givesUp = bytes -> !room.await(bytes, () -> closed);
        return load(new StoppableChannel(source, () -> givesUp.test(0)), length, LoadNotice.WAIT, givesUp, (data, _) -> {
            dataset.fill(data);
            return true;
        });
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
