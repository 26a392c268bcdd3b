package io.granary.node.aof;

import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.DataLock;
import io.granary.persistence.disk.Disk;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Finds the folder of the append-only file according to the directives. There is one object for each folder, so that a manifest
 * is never replaced by an older one.
 */
final class AofFolders implements AutoCloseable {

    private final Disk disk;
    private final AofSettings settings;
    private final NodeLog log;
    private final DataLock lock;
    private @Nullable AofFolder latest;

    AofFolders(Disk disk, AofSettings settings, NodeLog log) {
        this.disk = disk;
        this.settings = settings;
        this.log = log;
        lock = new DataLock(disk, log, "appenddirname");
    }

    /** The folder now: {@code dir} may change. */
    synchronized AofFolder current() {
        Path path = settings.folder();
        String fileName = settings.fileName();
        AofFolder folder = latest;
        if (folder == null || !folder.is(path, fileName)) {
            folder = new AofFolder(disk, path, fileName, settings.stem(), settings::rdbName, log);
            latest = folder;
        }
        return folder;
    }

    /** Locks a folder against other servers, in place of the previous one. */
    void lock(AofFolder folder) throws DataLock.InUseException {
        lock.acquire(folder.stem());
    }

    /** The current folder if this node has locked it; otherwise null. */
    @Nullable AofFolder locked() {
        AofFolder folder = current();
        return lock.holds(folder.stem()) ? folder : null;
    }

    @Override
    public void close() {
        lock.close();
    }
}
