package io.granary.node.aof;

import io.granary.node.log.NodeLog;
import io.granary.node.network.FileClient;
import io.granary.node.process.StartFailure;
import io.granary.node.replay.StreamFollower;
import io.granary.node.replication.Replication;
import io.granary.node.snapshot.DataLock;
import io.granary.node.snapshot.FileMark;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.Persistence;
import io.granary.node.snapshot.ReplacedFiles;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.AofManifest;
import io.granary.persistence.aof.AofManifest.Part;
import io.granary.persistence.aof.ManifestException;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Loads the append-only file when the node starts. If it is enabled, the node then continues the files of the earlier process. */
final class AofStart {

    private final Disk disk;
    private final AofFolders folders;
    private final Persistence persistence;
    private final Replication replication;
    private final Keyspace keyspace;
    private final AofSettings settings;
    private final RewriteSchedule schedule;
    private final Clock clock;
    private final NodeLog log;
    private final Function<AofFolder, ActiveAof> turnOn;
    private volatile boolean chosen;

    /** @param turnOn enables the append-only file in a folder */
    AofStart(
            Disk disk, AofFolders folders, Persistence persistence, Replication replication, Keyspace keyspace,
            AofSettings settings, RewriteSchedule schedule, Clock clock, NodeLog log, Function<AofFolder, ActiveAof> turnOn) {
        this.disk = disk;
        this.folders = folders;
        this.persistence = persistence;
        this.replication = replication;
        this.keyspace = keyspace;
        this.settings = settings;
        this.schedule = schedule;
        this.clock = clock;
        this.log = log;
        this.turnOn = turnOn;
    }

    /** Decides which files the node loads: see {@link FileChoice}. */
    void choose(ReplacedFiles copies) throws StartFailure {
        chosen = new FileChoice(disk, folders, persistence.loading(), settings, copies, log).choosesAof();
        if (settings.keepsNoFiles()) {
            removeMark();
            // such a node shares its directory with any other server
            folders.close();
        }
    }

    /** Whether the node starts from these files, and not from the RDB file. */
    boolean isChosen() {
        return chosen;
    }

    /** Removes the mark of an orderly shutdown from files that the node does not continue, because its data will be newer. */
    void removeMark() throws StartFailure {
        AofFolder folder = folders.locked();
        Part last = folder == null ? null : folder.manifest().current();
        try {
            if (folder != null && last != null) {
                complete(folder, last).remove();
            }
        } catch (IOException reason) {
            throw new StartFailure("Can't remove the mark beside the append-only file: " + DiskReason.of(reason));
        }
    }

    /** Locks the folder, and reads it as it is on disk now. */
    AofFolder folder() throws StartFailure {
        AofFolder folder = folders.current();
        try {
            folders.lock(folder);
            folder.read();
            if (folder.hasSingleFile()) {
                folder.takeOver();
                log.notice("Successfully migrated an old-style AOF file (" + settings.fileName() + ") into the AOF directory.");
            }
            return folder;
        } catch (DataLock.InUseException refusal) {
            throw new StartFailure(DiskReason.of(refusal));
        } catch (ManifestException refusal) {
            throw new StartFailure("*** FATAL AOF MANIFEST FILE ERROR ***",
                    "Reading the manifest file, at line " + refusal.lineNumber(), ">>> '" + refusal.line() + "'",
                    String.valueOf(refusal.getMessage()));
        } catch (IOException reason) {
            throw new StartFailure("Fatal error: can't open the AOF manifest: " + DiskReason.of(reason));
        }
    }

    /** Checks the files before they are loaded, or the RDB file if there are none. */
    Loading.FileFacts inspect() {
        try {
            if (!chosen) {
                return persistence.loading().inspect();
            }
            AofFolder folder = folder();
            Part last = folder.manifest().current();
            // an earlier release leaves the mark in place while it runs with the files off
            boolean whole = settings.enabled() && last != null && complete(folder, last).isSet(folder.size(last), null);
            return Loading.FileFacts.of(whole, folder.isObsolete(), folder.offset(), folder.historyId());
        } catch (StartFailure | IOException _) {
            // the attempt to load them will show the reason
            return Loading.FileFacts.NONE;
        }
    }

    void checkOrigin(Consumer<Path> keeper) {
        try {
            folder().checkOrigin(keeper);
        } catch (StartFailure | IOException _) {
            // the attempt to load the files will show the reason
        }
    }

    FileMark complete(AofFolder folder, Part last) {
        return FileMark.complete(disk, () -> folder.file(last));
    }

    /**
     * Loads the files into the empty databases, and continues their history.
     *
     * <p>If the files are damaged, a primary does not start. A replica starts without data, because it can get all data from its
     * primary.
     *
     * @param client creates the client that runs the commands
     * @param replica whether this node is a replica
     * @param stop called now and then; returns whether the node has to shut down
     */
    void load(Function<StreamFollower, FileClient> client, boolean replica, BooleanSupplier stop) throws StartFailure {
        persistence.loading().removeMark();
        try {
            load(client, stop);
        } catch (StartFailure damage) {
            if (!replica || stop.getAsBoolean()) {
                throw damage;
            }
            damage.lines().forEach(log::warning);
            log.warning("This replica starts without data, and needs a full sync. The files stay as they are until then.");
            replication.discardOwnData();
            if (settings.enabled()) {
                var _ = turnOn.apply(folders.current());
            }
        }
    }

    private void load(Function<StreamFollower, FileClient> client, BooleanSupplier stop) throws StartFailure {
        AofFolder folder = folder();
        AofLoader loader = new AofLoader(disk, folder, persistence.loading(), replication, settings, clock, log, stop, client);
        ReplicationPoint point = loader.load();
        replication.restore(point);
        if (!settings.enabled()) {
            removeMark();
            return;
        }
        try {
            goOn(folder, loader.resumable() && point != null ? point.id() : null);
        } catch (IOException reason) {
            throw new StartFailure("Can't open the append-only file: " + DiskReason.of(reason));
        }
    }

    /** Loads the files again and replaces the data of a running node: see {@link AppendOnlyFile#reload}. */
    void reload(AofFolder folder, Function<StreamFollower, FileClient> client) throws StartFailure {
        if (folder.manifest().loaded().isEmpty()) {
            throw new StartFailure("There is no append-only file.");
        }
        // a rewrite that ends meanwhile must not delete these files
        synchronized (folder) {
            persistence.loading().empty();
            new AofLoader(disk, folder, persistence.loading(), null, settings, clock, log, () -> false, client).load();
        }
    }

    /**
     * Continues to write after the loaded files.
     *
     * @param historyId the replication ID of the last incremental file; null if a new incremental file is needed
     */
    private void goOn(AofFolder folder, @Nullable String historyId) throws IOException {
        folder.secure();
        folder.markAsOwn();
        Part last = folder.manifest().current();
        if (last == null || historyId == null) {
            AofManifest longer = folder.manifest().withIncrement(settings.fileName());
            last = longer.increments().getLast();
            IncrementFile.create(disk, folder.file(last)).close();
            folder.replace(longer);
        }
        complete(folder, last).remove();
        IncrementFile file = IncrementFile.open(disk, folder.file(last));
        Part base = folder.manifest().base();
        schedule.base(base == null ? 0 : folder.size(base));
        ActiveAof aof = turnOn.apply(folder);
        LogCopy copy;
        keyspace.lockAll();
        try {
            copy = aof.continueIn(file, file.bytes() == 0 ? null : historyId, true);
        } finally {
            keyspace.unlockAll();
        }
        if (copy == null) {
            // this replica needs a full sync
            file.close();
        } else {
            aof.completed(copy, folder.size() - file.bytes());
        }
    }
}
