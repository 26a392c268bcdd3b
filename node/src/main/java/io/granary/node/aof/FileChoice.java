package io.granary.node.aof;

import io.granary.node.aof.FileAges.Newer;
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
 * changed since they were written. The first of these rules that applies decides:
 *
 * <ol>
 * <li>The {@link OrderMark} says which file is newer, unless an operator has replaced one.
 * <li>The node loads an operator's file if {@code appendonly} selects it.
 * <li>The history of one file includes the other: see {@link FileAges}.
 * <li>One file was written later. The node keeps a copy of the other one, which may have writes of its own.
 * <li>The configuration shows which file the previous server has used. Otherwise the node refuses to start.
 * </ol>
 *
 * <p>An append-only file that is off is a candidate only if the node has save points, and the mark shows that the file is its own.
 *
 * <p>A node never ignores an operator's RDB file silently. It refuses to start, or in a cluster, where the newest data of the shard count
 * anyway, reports an older file: see {@link ReplacedFiles}.
 */
final class FileChoice {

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
            if (parts.isEmpty() || (!settings.enabled() && !claims(parts))) {
                return false;
            }
            // an operator who deletes the RDB file does not want older data back
            boolean aof = rdb.hasFile() ? newer(parts) == Newer.AOF : settings.enabled() || !order.supersedes(parts);
            if (aof) {
                order.aofIsNewer();
            } else {
                order.rdbIsNewerThan(parts);
            }
            if (aof != settings.enabled() && (aof || rdb.hasFile())) {
                log.warning("Loading " + (aof ? folder.path() : rdb.file()) + " although 'appendonly' is " + (aof ? "no" : "yes")
                        + ", because it has the newest data");
            }
            return aof;
        } catch (DataLock.InUseException refusal) {
            throw new StartFailure(DiskReason.of(refusal));
        } catch (IOException reason) {
            // if the selected file is the damaged one, its load fails
            log.warning(rdb.file() + " and " + folder.path() + " cannot be compared, so 'appendonly' decides: " + DiskReason.of(reason));
            return settings.enabled() && folder.isStored();
        }
    }

    /**
     * Locks an append-only file that is off, and returns whether the node may load it. Without the mark, the file may be another server's,
     * or be stale although it continues the history of the RDB file.
     */
    private boolean claims(List<Path> parts) throws IOException {
        if (order.namesThisRdb()) {
            try {
                folders.lock(folder);
            } catch (DataLock.InUseException _) {
                log.notice(folder.path() + " is not loaded, because another server uses it");
                return false;
            }
            if (!settings.keepsNoFiles()) {
                return true;
            }
            // the data of this process will be newer than both files
            if (!order.supersedes(parts)) {
                order.remove();
            }
        }
        log.warning(folder.path() + " is not loaded, because 'appendonly' is no. If it has the newest data of this node, stop the node, "
                + "move " + settings.rdbName() + " out of the directory, and start it with 'appendonly yes'");
        return false;
    }

    private Newer newer(List<Path> parts) throws IOException, StartFailure {
        if (order.supersedes(parts)) {
            return Newer.RDB;
        }
        boolean rdbReplaced = rdb.isReplaced();
        if (settings.enabled() && !rdbReplaced && folder.isReplaced()) {
            return keepingTheOther(Newer.AOF);
        }
        if (!rdbReplaced && order.knowsRdb()) {
            return aofAfterRdb();
        }
        FileAges ages = new FileAges(disk, rdb.file(), parts);
        // if Redis has continued the append-only file, it has also saved the RDB file
        if (rdbReplaced && ages.aofHasOffset()) {
            return withOperatorsRdb(ages);
        }
        if (rdb.isObsolete() != folder.isObsolete()) {
            return folder.isObsolete() ? Newer.RDB : Newer.AOF;
        }
        return switch (ages.byHistory()) {
            case RDB -> Newer.RDB;
            case AOF -> aofAfterRdb();
            case NEITHER -> selected();
            case UNKNOWN -> keepingTheOther(later(ages));
        };
    }

    /** Without its mark, an RDB file that {@code appendonly} selects may be an earlier save that an operator has restored. */
    private Newer aofAfterRdb() {
        return settings.enabled() || rdb.hasOwnMark() ? Newer.AOF : keepingTheOther(Newer.AOF);
    }

    private Newer selected() {
        return settings.enabled() ? Newer.AOF : Newer.RDB;
    }

    private Newer withOperatorsRdb(FileAges ages) throws IOException, StartFailure {
        Newer newer = ages.byHistory();
        if (newer == Newer.RDB) {
            return Newer.RDB;
        }
        if (newer == Newer.NEITHER) {
            return selected();
        }
        if (!settings.enabled()) {
            return keepingTheOther(Newer.RDB);
        }
        if (settings.clustered() && (newer == Newer.AOF || ages.byTime() == Newer.AOF)) {
            return Newer.AOF;
        }
        throw refusal(rdb.file() + " was replaced while this node was down, and " + folder.path() + " has other data.");
    }

    private Newer later(FileAges ages) throws IOException, StartFailure {
        Newer newer = ages.byTime();
        if (newer != Newer.UNKNOWN) {
            return newer;
        }
        // only an explicit line has made Redis or an earlier release use the append-only file
        boolean askedForAof = settings.isEnabledChosen() && settings.enabled();
        if (ages.savedWithoutAof() ? !askedForAof : settings.isEnabledChosen()) {
            return askedForAof ? Newer.AOF : Newer.RDB;
        }
        throw refusal("This node cannot tell whether " + rdb.file() + " or " + folder.path() + " has the newest data.");
    }

    /** The next save or rewrite replaces the file that is not loaded. */
    private Newer keepingTheOther(Newer newer) {
        if (newer == Newer.AOF) {
            copies.keepOlder(rdb.file(), folder.path());
        } else {
            copies.keepOlder(folder.exists() ? folder.path() : folder.singleFile(), rdb.file());
        }
        return newer;
    }

    private StartFailure refusal(String reason) {
        Path aof = (folder.exists() ? folder.path() : folder.singleFile()).getFileName();
        Path snapshot = rdb.file().getFileName();
        return new StartFailure(reason, "To load " + snapshot + ", move " + aof + " out of the directory. To load " + aof + ", move "
                + snapshot + " out of it. Then start the node again.");
    }
}
