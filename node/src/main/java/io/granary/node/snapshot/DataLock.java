package io.granary.node.snapshot;

import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps other servers from loading or overwriting a data file of this node. Data files are replaced by renaming, so the lock is on an
 * empty file beside them. That file is never deleted, because another server may have opened it. From any thread.
 */
public final class DataLock implements AutoCloseable {

    private final Disk disk;
    private final NodeLog log;
    private final String directive;
    private @Nullable Path locked;
    private @Nullable Closeable lock;

    /** Another server has locked the file. */
    public static final class InUseException extends IOException {
        private static final long serialVersionUID = 1L;

        private InUseException(Path file, String directive) {
            super(file + " is in use by another server. Give each server its own 'dir' or '" + directive + "'");
        }
    }

    /** @param directive sets the name of the data file */
    public DataLock(Disk disk, NodeLog log, String directive) {
        this.disk = disk;
        this.log = log;
        this.directive = directive;
    }

    /** Locks a data file in place of the previous one. A read-only directory, or a file system without locks, is used without a lock. */
    public synchronized void acquire(Path file) throws InUseException {
        if (holds(file)) {
            return;
        }
        Optional<Closeable> next;
        try {
            next = disk.tryLock(lockFile(file));
        } catch (IOException reason) {
            log.warning(file + " cannot be locked against other servers: " + DiskReason.of(reason));
            return;
        }
        if (next.isEmpty()) {
            throw new InUseException(file, directive);
        }
        close();
        lock = next.get();
        locked = file;
    }

    /** Checks that no other server has locked a data file, which this node only reads. Creates no file. */
    synchronized void requireFree(Path file) throws InUseException {
        if (!holds(file) && disk.exists(lockFile(file))) {
            acquire(file);
            close();
        }
    }

    private boolean holds(Path file) {
        return file.equals(locked);
    }

    private static Path lockFile(Path file) {
        return file.resolveSibling(file.getFileName() + ".lock");
    }

    @Override
    public synchronized void close() {
        try {
            if (lock != null) {
                lock.close();
            }
        } catch (IOException reason) {
            log.warning("The lock of " + locked + " cannot be released: " + DiskReason.of(reason));
        }
        lock = null;
        locked = null;
    }
}
