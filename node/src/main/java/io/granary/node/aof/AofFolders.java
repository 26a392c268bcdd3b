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
    private final DataLock lock;
    private @Nullable AofFolder latest;
    private volatile @Nullable AofFolder locked;

    AofFolders(Disk disk, AofSettings settings, NodeLog log) {
        this.disk = disk;
        this.settings = settings;
        lock = new DataLock(disk, log, "appenddirname");
    }

    /** The folder now: {@code dir} may change. */
    synchronized AofFolder current() {
        Path path = settings.folder();
        String fileName = settings.fileName();
        AofFolder own = locked;
        AofFolder folder = own != null && own.is(path, fileName) ? own : latest;
        if (folder == null || !folder.is(path, fileName)) {
            folder = new AofFolder(disk, path, fileName, settings.stem(), settings::rdbName);
            latest = folder;
        }
        return folder;
    }

    /** Locks a folder against other servers, in place of the previous one. */
    void lock(AofFolder folder) throws DataLock.InUseException {
        lock.acquire(folder.stem());
        locked = folder;
    }

    /** The folder that this node has locked last; null if there is none. */
    @Nullable AofFolder locked() {
        return locked;
    }

    @Override
    public void close() {
        locked = null;
        lock.close();
    }
}
