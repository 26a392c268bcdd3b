package io.granary.node.aof;

import io.granary.node.aof.FileAges.Relation;
import io.granary.node.aof.OrderMark.Superseded;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.node.snapshot.DataLock;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.ReplacedFiles;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Decides whether a node starts from its RDB file or from its append-only file. It loads the newer one, because {@code appendonly} may have
 * changed since they were written.
 *
 * <p>For the node's own files, the {@link OrderMark} always has the answer. Other files come from an operator, an earlier release or Redis,
 * which all expect that {@code appendonly} selects one. The node does so, unless their history shows that an enabled append-only file is
 * stale ({@link FileAges}). It keeps a copy of the other file if that may have data of its own. A time never selects a file: it can only
 * make the node refuse to start.
 *
 * <p>A node never ignores an operator's RDB file silently. It refuses to start, or in a cluster, where the newest data of the shard count
 * anyway, reports the file: see {@link ReplacedFiles}.
 */
final class FileChoice {

    private enum Source { RDB, AOF }

    private final Disk disk;
    private final AofFolders folders;
    private final AofFolder folder;
    private final OrderMark order;
    private final Loading rdb;
    private final AofSettings settings;
    private final ReplacedFiles copies;
    private final NodeLog log;

    FileChoice(Disk disk, AofFolders folders, Loading rdb, AofSettings settings, ReplacedFiles copies, NodeLog log) {
        this.disk = disk;
        this.folders = folders;
        folder = folders.current();
        order = folder.order();
        this.rdb = rdb;
        this.settings = settings;
        this.copies = copies;
        this.log = log;
    }

    /** Locks the append-only file if it is this node's, and returns whether the node has to load it. */
    boolean choosesAof() throws StartFailure {
        try {
            if (settings.enabled()) {
                folders.lock(folder);
            }
            List<Path> parts = folder.storedParts();
            if (parts.isEmpty() || (!settings.enabled() && !claimsDisabledAof())) {
                return false;
            }
            requireOwnAof();
            Source source = rdb.hasFile() ? ofBoth(parts) : withoutRdb();
            if (source == Source.AOF && entersClusterMode()) {
                source = withoutCommandsOfSingleServer(parts);
            }
            record(source);
            if (source != selected() && (source == Source.AOF || rdb.hasFile())) {
                log.warning("Loading " + (source == Source.AOF ? aofPath() : rdb.file()) + " although 'appendonly' is "
                        + (settings.enabled() ? "yes" : "no") + ", because it has the newest data");
            }
            return source == Source.AOF;
        } catch (DataLock.InUseException refusal) {
            throw new StartFailure(DiskReason.of(refusal));
        } catch (IOException reason) {
            if (!settings.enabled() && !settings.keepsNoFiles() && isAofKnownToBeNewer()) {
                throw new StartFailure(aofPath() + " has the newest data, but cannot be read: " + DiskReason.of(reason),
                        "Repair it, or move it out of the directory to start without its data.");
            }
            // if the selected file is the damaged one, its load fails
            log.warning(rdb.file() + " and " + aofPath() + " cannot be compared, so 'appendonly' decides: " + DiskReason.of(reason));
            return settings.enabled() && folder.isStored();
        }
    }

    /** Servers that never asked for an append-only file may share a directory, and differ only in their {@code dbfilename}. */
    private void requireOwnAof() throws IOException, StartFailure {
        String other = settings.isEnabledChosen() ? null : order.rdbNameOfOtherServer();
        if (other != null) {
            throw new StartFailure(aofPath() + " belongs to a server with 'dbfilename " + other + "'.",
                    "Give each server its own 'dir' or 'appenddirname'. If this is the same server, start it with 'appendonly yes'.");
        }
    }

    /** A cluster node that has lost only its nodes file still has the shared state beside it. */
    private boolean entersClusterMode() {
        return settings.clustered() && !settings.isEnabledChosen() && settings.clusterFiles().stream().noneMatch(disk::exists);
    }

    /** A cluster node cannot replay a command with keys of several slots. */
    private Source withoutCommandsOfSingleServer(List<Path> parts) throws IOException, StartFailure {
        FileAges ages = new FileAges(disk, rdb.file(), parts);
        if (!ages.hasCommands()) {
            return Source.AOF;
        }
        if (ages.relation() == Relation.EQUAL) {
            return Source.RDB;
        }
        throw new StartFailure(aofPath() + " has the newest data, and may have commands that a cluster node cannot replay.",
                "Start the server once without cluster mode, and stop it with SHUTDOWN SAVE. If the files are those of a cluster node, "
                        + "start it with 'appendonly yes'.");
    }

    private boolean isAofKnownToBeNewer() {
        try {
            return folder.isStored() && Superseded.NOTHING.equals(order.ofPresentRdb());
        } catch (IOException _) {
            // the caller reports that the files cannot be compared
            return false;
        }
    }

    /** Locks an append-only file that is off, and returns whether the node may load it. Without the mark, it may be another server's. */
    private boolean claimsDisabledAof() throws IOException {
        Superseded latest = order.ofLatestRdb();
        if (latest != null) {
            try {
                folders.lock(folder);
            } catch (DataLock.InUseException _) {
                log.notice(aofPath() + " is not loaded, because another server uses it");
                return false;
            }
            if (!settings.keepsNoFiles()) {
                return true;
            }
            // the data of this process will be newer than both files
            if (!folder.isAmong(latest)) {
                order.remove();
            }
        }
        log.warning(aofPath() + " is not loaded, because 'appendonly' is no. If it has the newest data of this node, stop the node, "
                + "move " + settings.rdbName() + " out of the directory, and start it with 'appendonly yes'");
        return false;
    }

    /** An operator who deletes the RDB file does not want older data back. */
    private Source withoutRdb() throws IOException {
        Superseded present = rdb.isDeleted() ? null : order.ofPresentRdb();
        Superseded superseded = present == null ? order.ofLatestRdb() : present;
        return !settings.enabled() && superseded != null && folder.isAmong(superseded) ? Source.RDB : Source.AOF;
    }

    private Source ofBoth(List<Path> parts) throws IOException, StartFailure {
        boolean rdbReplaced = rdb.isReplaced();
        boolean aofReplaced = folder.isReplaced();
        if (aofReplaced && !rdbReplaced) {
            return keepingTheOther(selected());
        }
        Superseded superseded = rdbReplaced ? null : order.ofPresentRdb();
        if (superseded != null) {
            return folder.isAmong(superseded) ? Source.RDB : Source.AOF;
        }
        FileAges ages = new FileAges(disk, rdb.file(), parts);
        Relation relation = ages.relation();
        if (relation == Relation.EQUAL) {
            return selected();
        }
        if (relation == Relation.RDB_CONTINUES) {
            return Source.RDB;
        }
        if (!settings.enabled()) {
            return keepingTheOther(Source.RDB);
        }
        // if Redis has continued the append-only file, it has also saved the RDB file
        if (rdbReplaced && !aofReplaced && !ages.endsWithoutOffset()) {
            return besideOperatorsRdb();
        }
        return relation == Relation.AOF_CONTINUES ? afterUnmarkedRdb() : ofDifferentHistories(ages, relation);
    }

    private Source besideOperatorsRdb() throws StartFailure {
        if (!settings.clustered()) {
            throw refusal(rdb.file() + " was replaced while this node was down, and " + aofPath() + " has other data.");
        }
        return Source.AOF;
    }

    /** Without its own mark, the RDB file may be an earlier save that an operator has restored. */
    private Source afterUnmarkedRdb() {
        return rdb.hasOwnMark() && !rdb.isReplaced() ? Source.AOF : keepingTheOther(Source.AOF);
    }

    private Source ofDifferentHistories(FileAges ages, Relation relation) throws IOException, StartFailure {
        if (folder.isObsolete() && !rdb.isObsolete()) {
            return Source.RDB;
        }
        if (relation == Relation.RDB_FORKS) {
            return keepingTheOther(Source.RDB);
        }
        // only an explicit line has made Redis or an earlier release use the append-only file
        Source used = settings.isEnabledChosen() ? Source.AOF : Source.RDB;
        if (used == Source.AOF ? ages.rdbSeemsNewer() : ages.aofSeemsNewer()) {
            throw refusal("This node cannot tell whether " + rdb.file() + " or " + aofPath() + " has the newest data.");
        }
        return keepingTheOther(used);
    }

    /** Without a record, the next start decides in the same way. No save or first base file succeeds before the mark can be written. */
    private void record(Source source) {
        try {
            Superseded known = order.ofPresentRdb();
            if (source == Source.RDB) {
                order.set(folder.stored());
                folder.checkOrigin(_ -> { });
            } else if (known == null || folder.isAmong(known)) {
                order.set(Superseded.NOTHING);
            } else {
                // a killed process may not have synced what makes the append-only file newer
                order.set(known);
            }
        } catch (IOException reason) {
            log.warning("The order of " + rdb.file() + " and " + aofPath() + " cannot be recorded: " + DiskReason.of(reason));
        }
    }

    private Source selected() {
        return settings.enabled() ? Source.AOF : Source.RDB;
    }

    /** The next save or rewrite replaces the file that is not loaded. */
    private Source keepingTheOther(Source source) {
        if (source == Source.AOF) {
            copies.keepOlder(rdb.file(), aofPath());
        } else {
            copies.keepOlder(aofPath(), rdb.file());
        }
        return source;
    }

    private Path aofPath() {
        return folder.hasSingleFile() ? folder.singleFile() : folder.path();
    }

    private StartFailure refusal(String reason) {
        Path aof = aofPath().getFileName();
        Path snapshot = rdb.file().getFileName();
        return new StartFailure(reason, "To load " + snapshot + ", move " + aof + " out of the directory. To load " + aof + ", move "
                + snapshot + " out of it. Then start the node again.");
    }
}
