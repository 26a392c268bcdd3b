package io.granary.node.cluster;

import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/**
 * The slots that this node has lost and whose keys it is still deleting, in a file beside {@code cluster-config-file}. If the process ends
 * before the last deletion is on disk, the next one goes on. Without the file, it would take the keys for data that no other node has, and
 * mark the slot as importing. So a slot enters this file before the nodes file says that the slot is lost.
 */
final class UnfinishedDeletions {

    private final Disk disk;
    private final Path file;
    private final BooleanSupplier appends;
    private final NodeLog log;
    /** Held while the file is written. The bus thread never takes it. */
    private final Object writing = new Object();
    /** The slots whose keys may be deleted now. At the start, these are the slots that the last process has left. */
    private SlotSet due;
    /** The slots whose keys must stay until the nodes file says that they are lost. */
    private SlotSet expected = SlotSet.EMPTY;
    /** Whether the file differs from these slots. */
    private volatile boolean changed;
    /** Whether the last write has failed. Guarded by {@link #writing}. */
    private boolean failing;

    /** @param appends whether the node has an append-only file */
    UnfinishedDeletions(Disk disk, Path nodesFile, BooleanSupplier appends, NodeLog log) {
        this.appends = appends;
        this.disk = disk;
        this.log = log;
        file = nodesFile.resolveSibling(nodesFile.getFileName() + ".lost").toAbsolutePath();
        due = read();
    }

    private SlotSet read() {
        if (!disk.exists(file)) {
            return SlotSet.EMPTY;
        }
        // the file is valid for one start only: later, this node may have other data
        changed = true;
        try {
            byte[] content = disk.read(file);
            return content.length == SlotSet.BYTES ? SlotSet.read(ByteBuffer.wrap(content), 0) : SlotSet.EMPTY;
        } catch (IOException failure) {
            log.warning(file + " cannot be read: " + DiskReason.of(failure));
            return SlotSet.EMPTY;
        }
    }

    synchronized SlotSet due() {
        return due;
    }

    synchronized boolean isExpected(int slot) {
        return expected.contains(slot);
    }

    synchronized boolean contains(int slot) {
        return due.contains(slot) || expected.contains(slot);
    }

    /** The next nodes file will say that these slots are lost. Does no I/O. */
    synchronized void expect(SlotSet lost) {
        expected = expected.plus(lost);
        changed = true;
    }

    /** The keys of these slots may be deleted now. Does no I/O. */
    synchronized void add(SlotSet lost) {
        due = due.plus(lost);
        expected = expected.minus(lost);
        changed = true;
    }

    /** The keys of these slots are deleted, or stay. Does no I/O. */
    synchronized void remove(SlotSet done) {
        due = due.minus(done);
        changed = true;
    }

    /** As {@link #save}, with an append-only file. Otherwise the keys in this node's snapshot may be the only copy on any disk. */
    void saveBeforeNodesFile() {
        if (appends.getAsBoolean()) {
            save();
        }
    }

    /** As {@link #save}, if there is a file. Most deletions end at once and need none. */
    void saveIfKept() {
        synchronized (writing) {
            if (changed && disk.exists(file)) {
                save();
            }
        }
    }

    /** Writes the slots if they have changed. The caller must not hold a lock of a slot. */
    void save() {
        synchronized (writing) {
            if (changed) {
                saveNow();
            }
        }
    }

    private void saveNow() {
        SlotSet now;
        synchronized (this) {
            changed = false;
            now = due.plus(expected);
        }
        try {
            if (!now.isEmpty()) {
                write(now);
            } else if (disk.exists(file)) {
                disk.delete(file);
                // if a loss of power brought the file back, it could name a slot that has new keys
                disk.syncDirectory(Objects.requireNonNull(file.getParent()));
            }
            failing = false;
        } catch (IOException failure) {
            if (!failing) {
                log.warning(file + " cannot be written: " + DiskReason.of(failure));
            }
            failing = true;
            changed = true;
        }
    }

    private void write(SlotSet now) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(SlotSet.BYTES);
        now.write(content, 0);
        try (Replacement replacement = new Replacement(disk, file.resolveSibling(file.getFileName() + ".tmp"), file, 0)) {
            replacement.write(content);
            replacement.commit();
        }
    }
}
