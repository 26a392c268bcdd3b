package io.granary.node.snapshot;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.codec.PlainChannel;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.rdb.RdbException;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Loads the data of a node: its file at the start, and the snapshots of its primary. */
public final class Loading implements ObsoleteFiles.Files {

    private static final String FATAL = "Fatal error loading the DB, check server logs. Exiting.";

    private final SnapshotServices services;
    private final Disk disk;
    private final Clock clock;
    private final NodeLog log;
    private final Configuration configuration;
    private final FileMark complete;
    private final FileMark obsolete;
    private final OwnMark own;
    private volatile @Nullable ShadowLoad current;
    /** The load of several files that the current load is a part of, or null. */
    private volatile @Nullable LoadProgress whole;
    private volatile @Nullable LoadedRdb last;
    private volatile @Nullable LoadedRdb atStart;
    private volatile LoadNotice notice = LoadNotice.NONE;

    Loading(SnapshotServices services, Disk disk, FileMark complete, OwnMark own, NodeLog log, Configuration configuration) {
        this.services = services;
        this.disk = disk;
        this.complete = complete;
        this.own = own;
        this.log = log;
        this.configuration = configuration;
        clock = services.clock();
        obsolete = FileMark.obsolete(disk, this::file);
    }

    // ---- at the start ----

    /** Removes the temporary files of earlier processes. */
    public void removeLeftovers() {
        LeftoverFiles.remove(file().toAbsolutePath().getParent(), log);
        LeftoverFiles.remove(configuration.directory().resolve(configuration.text("appenddirname").value()), log);
    }

    /** Whether there is a file to load at the start that is not empty. */
    public boolean hasFile() {
        Path file = file();
        try {
            return disk.exists(file) && disk.size(file) > 0;
        } catch (IOException _) {
            // The length is unknown; the attempt to read the file will show the reason.
            return true;
        }
    }

    /**
     * Checks the node's file before it is loaded: does it contain all writes that this node has ever acknowledged? Only an orderly
     * shutdown guarantees that. If the file has no replication offset, it may be older than the node's first replica. Then the
     * replicas, if there are any, have more data.
     */
    public FileFacts inspect() {
        if (!hasFile()) {
            return FileFacts.NONE;
        }
        ReplicationPoint point = null;
        long bytes = 0;
        try {
            bytes = disk.size(file());
            point = point();
        } catch (IOException _) {
            // the attempt to load the file will show the reason
        }
        return FileFacts.of(complete.isSet(bytes, point), obsolete.isSet(bytes, point), point == null ? 0 : point.offset(),
                point == null ? null : point.id());
    }

    /** Whether there is a file that is not the one that this node has left. */
    public boolean isReplaced() {
        // earlier releases renew only the mark of a complete file
        return hasFile() && own.contradicts(file(), 0) && !inspect().whole();
    }

    /** Whether this node has left a file that is gone. */
    public boolean isDeleted() {
        return !hasFile() && own.contradicts(file(), 0);
    }

    /** Whether {@link #isReplaced} can tell an operator's file from the node's own. */
    public boolean hasOwnMark() {
        return own.exists();
    }

    /** From now on the file counts as the node's own. */
    public void markAsOwn() {
        if (hasFile()) {
            noteCodec();
        }
        try {
            if (own.contradicts(file(), 0)) {
                // the new mark is not synced, and a power failure must not bring back the old one
                own.remove();
            }
        } catch (IOException failure) {
            log.warning("Can't remove the mark beside the RDB file " + file() + ": " + DiskReason.of(failure));
        }
        own.set(file(), 0);
    }

    /** A node that loads its append-only file never reads the RDB file, but INFO shows its codec. */
    private void noteCodec() {
        try (ReadableByteChannel source = disk.open(file()); PlainChannel plain = PlainChannel.ofRdb(source, 0)) {
            plain.read(ByteBuffer.allocate(1));
            codecs().rdbFileHas(plain.codec());
        } catch (IOException _) {
            // its load reports the reason
        }
    }

    /** The replication ID and offset in the file; null if there are none. */
    private @Nullable ReplicationPoint point() throws IOException {
        return RdbHeader.read(disk, file()).point();
    }

    @Override
    public boolean isObsolete() throws IOException {
        return hasFile() && obsolete.isSet(disk.size(file()), point());
    }

    @Override
    public void mark(boolean asObsolete) throws IOException {
        if (!asObsolete) {
            obsolete.remove();
        } else if (hasFile()) {
            obsolete.set(disk.size(file()), point());
        }
    }

    /**
     * What is known about a file before it is loaded.
     *
     * @param whole whether the file contains all acknowledged writes
     * @param obsolete whether a full sync had already replaced these data: see {@link ObsoleteFiles}
     * @param offset the replication offset that the node may claim; 0 if it is not known
     * @param id the replication ID that belongs to this offset; null if it is not known
     */
    public record FileFacts(boolean whole, boolean obsolete, long offset, @Nullable String id) {

        /** Nothing is known, or there is no file. */
        public static final FileFacts NONE = new FileFacts(false, false, 0, null);

        /** The facts about a file whose log ends at an offset. */
        public static FileFacts of(boolean whole, boolean obsolete, long offset, @Nullable String id) {
            return new FileFacts(whole && !obsolete, obsolete, obsolete ? Math.min(ObsoleteFiles.CLAIM, offset) : offset, id);
        }
    }

    /** The path of the RDB file. */
    public Path file() {
        return Objects.requireNonNull(configuration.path("dbfilename"));
    }

    /**
     * Loads the node's file, if there is one, into the empty databases.
     *
     * @param replica whether this node is a replica: then its primary decides when keys expire
     * @param stop called during the load; returns whether the node has to shut down
     * @throws StartFailure if the file cannot be read, is damaged, or contains something that this version does not support
     */
    public void start(boolean replica, BooleanSupplier stop) throws StartFailure {
        Path file = file();
        long start = clock.nanos();
        try (ReadableByteChannel source = disk.open(file); ShadowLoad load = shadow(replica, LoadNotice.WAIT)) {
            load.allowExpansion();
            LoadedRdb loaded = load.loadFile(new StoppableChannel(source, stop), disk.size(file));
            tellProducer(loaded);
            if (load.hasSkipped()) {
                keepDamaged(file);
            }
            load.swapIn(() -> { });
            atStart = loaded;
            codecs().rdbFileHas(loaded.codec());
            removeMark();
            log.notice("Done loading RDB, keys loaded: " + loaded.keys() + ", keys expired: " + loaded.expired() + ".");
            log.notice(String.format(Locale.ROOT, "DB loaded from disk: %.3f seconds",
                    (double) (clock.nanos() - start) / TimeUnit.SECONDS.toNanos(1)));
        } catch (NoSuchFileException _) {
            removeMark();
            log.verbose("There is no RDB file " + file);
        } catch (StoppableChannel.Stopped _) {
            throw new StartFailure("Received shutdown signal during loading, exiting now.");
        } catch (RdbException refusal) {
            throw new StartFailure("The RDB file " + file + " cannot be loaded: " + refusal.getMessage(), FATAL);
        } catch (IOException failure) {
            throw new StartFailure(
                    "Fatal error: can't open the RDB file " + file + " for reading: " + DiskReason.of(failure), FATAL);
        }
    }

    /**
     * Keeps the file that was loaded at the start under a second name, in place of an earlier such file. Call this before the first save.
     *
     * @param lost the slots whose loaded keys this node is about to delete. Their new owner may have lost them before it has saved
     */
    public void keepFile(SlotSet lost) {
        if (atStart == null || lost.isEmpty()) {
            return;
        }
        Path file = file().toAbsolutePath();
        Path kept = file.resolveSibling(file.getFileName() + ".moved");
        String ranges = lost.toString().replace(' ', ',');
        String found = "The RDB file has keys of slots that this node has given away: " + ranges + ". ";
        try {
            link(file, kept);
            log.warning(found + "It is kept as " + kept + ". If the new owner lacks these keys, run: granary restore HOST:PORT " + kept
                    + " --ranges " + ranges);
        } catch (IOException | UnsupportedOperationException failure) {
            log.warning(found + "It cannot be kept as " + kept + ": " + failure
                    + ". If the new owner lacks these keys, copy the file before the next save");
        }
    }

    /** Whether the operator has allowed to load a file without its damaged values. */
    public boolean skipsDamaged() {
        return services.skipsDamaged();
    }

    /** Keeps a file that was not loaded completely under a second name, because the next save or rewrite removes it. */
    public void keepDamaged(Path file) {
        Path kept = file().toAbsolutePath().resolveSibling(file.getFileName() + ".damaged");
        String found = file.getFileName() + " was loaded without its damaged values. ";
        try {
            link(file, kept);
            log.warning(found + "It is kept as " + kept + ". Run BGSAVE, or BGREWRITEAOF for an append-only file, and then remove "
                    + SkippedValues.DIRECTIVE);
        } catch (IOException | UnsupportedOperationException failure) {
            log.warning(found + "It cannot be kept as " + kept + ": " + failure + ". Copy it before the next save");
        }
    }

    private void link(Path file, Path kept) throws IOException {
        Path temporary = kept.resolveSibling(kept.getFileName() + ".tmp");
        disk.delete(temporary);
        disk.link(file, temporary);
        disk.move(temporary, kept);
        // a rename does nothing if both names refer to the same file
        disk.delete(temporary);
        disk.syncDirectory(Objects.requireNonNull(kept.getParent()));
    }

    /** Removes the end mark, because from here on the data may be newer than the file. */
    public void removeMark() throws StartFailure {
        try {
            complete.remove();
        } catch (IOException failure) {
            throw new StartFailure("Can't remove the mark beside the RDB file " + file() + ": " + DiskReason.of(failure));
        }
    }

    private void tellProducer(LoadedRdb loaded) {
        if (!loaded.producer().isEmpty()) {
            log.notice("Loading RDB produced by version " + loaded.producer());
        }
    }

    /**
     * Loads the node's file on this thread, while all slots are locked.
     *
     * @param replica whether this node is a replica
     * @param flush whether the data of the file replace the current data; otherwise they are added
     * @param replacing whether added keys may replace existing ones
     * @throws IOException if the file cannot be loaded; the data are unchanged then
     */
    public void reload(boolean replica, boolean flush, boolean replacing) throws IOException {
        Path file = file();
        try (ReadableByteChannel source = disk.open(file); ShadowLoad load = shadow(replica, LoadNotice.WAIT)) {
            codecs().rdbFileHas(load.loadFile(source, disk.size(file)).codec());
            if (flush) {
                load.swapIn(() -> { });
            } else {
                load.mergeIn(replacing);
            }
        }
    }

    public FileCodecs codecs() {
        return services.codecs();
    }

    /** Deletes all data and functions, but reserves space for the same keys. All slots are locked. */
    public void empty() {
        try (ShadowLoad nothing = shadow(true, LoadNotice.WAIT)) {
            nothing.expectPresentKeys();
            nothing.swapIn(() -> { });
        }
    }

    /** The content of the file that was loaded at the start; null if there was none. */
    public @Nullable LoadedRdb atStart() {
        return atStart;
    }

    /** The file for a snapshot of the primary. There is one at a time. */
    public ReceivedFile receive() {
        return new ReceivedFile(
                services, disk, file().toAbsolutePath().resolveSibling(LeftoverFiles.nameOfSync(ProcessHandle.current().pid())));
    }

    /**
     * Starts a load into a second set of databases.
     *
     * @param keepExpired whether to keep expired keys, because the primary will remove them
     * @param taken what clients notice of the load
     */
    public ShadowLoad shadow(boolean keepExpired, LoadNotice taken) {
        notice = taken;
        ShadowLoad load = new ShadowLoad(services, keepExpired, log::warning, this::ended);
        current = load;
        return load;
    }

    private void ended(ShadowLoad load, @Nullable LoadedRdb loaded) {
        if (loaded != null) {
            last = loaded;
        }
        if (current == load) {
            current = null;
        }
    }

    /** Changes what clients notice of the current load. */
    public void notice(LoadNotice taken) {
        notice = taken;
    }

    /** What clients notice of the current load. */
    LoadNotice notice() {
        return notice;
    }

    /** Starts a load of several files. Clients have to wait until {@link #end}. */
    public void begin(LoadProgress ofAllFiles) {
        notice = LoadNotice.WAIT;
        whole = ofAllFiles;
    }

    /** The load of several files has ended. */
    public void end() {
        whole = null;
    }

    /** The progress of the current load; null if there is none. */
    @Nullable LoadProgress current() {
        LoadProgress all = whole;
        return all == null ? current : all;
    }

    /** The result of the last load, or null. */
    @Nullable LoadedRdb last() {
        return last;
    }
}
