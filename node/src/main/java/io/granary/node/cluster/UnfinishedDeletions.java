package io.granary.node.cluster;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClusterView;
import io.granary.gossip.HandOvers;
import io.granary.gossip.ReplicationStatus;
import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The slots that this node has lost and whose keys it is still deleting, in a file next to {@code cluster-config-file}. If the process
 * exits before the last deletion is on disk, the next one continues. Without the file, it would mistake the keys for data that no other
 * node has, and mark the slot as importing. A slot is therefore added to this file before the nodes file records its loss.
 *
 * <p>A slot that has <em>moved</em> as a whole to another shard stays in the file for longer: until the data files contain the deletions
 * ({@link SavedDeletions}), or until the slot comes back. A slot that migrates key by key is never recorded in this way, because the keys
 * that remain here may be the only copy. A replica records the moved slots of its shard ({@link HeldSlots}), and deletes what is left of
 * them when it is promoted.
 *
 * <p>The file has two bitmaps: the slots whose keys are being deleted, and the slots that have moved. Release 0.2 wrote only the first.
 */
final class UnfinishedDeletions {

    private final Disk disk;
    private final Path file;
    private final NodeLog log;
    /** Held while the file is written. The bus thread never takes it. */
    private final Object writing = new Object();
    /** The slots whose keys may be deleted now. At the start, these are the slots that the last process has left. */
    private SlotSet due = SlotSet.EMPTY;
    /** The slots whose keys must stay until the nodes file says that they are lost. */
    private SlotSet expected = SlotSet.EMPTY;
    private SlotSet moved = SlotSet.EMPTY;
    private long moves;
    /** The moved slots whose keys a primary other than this process was to delete, and that have not been empty since. */
    private SlotSet inherited = SlotSet.EMPTY;
    private final HeldSlots held = new HeldSlots();
    /** The latest view of the gossip machine; null before the first. */
    private @Nullable ClusterView view;
    /** Whether the file differs from these slots. */
    private volatile boolean changed;
    /** Whether the last write has failed. Guarded by {@link #writing}. */
    private boolean failing;

    UnfinishedDeletions(Disk disk, Path nodesFile, NodeLog log) {
        this.disk = disk;
        this.log = log;
        file = nodesFile.resolveSibling(nodesFile.getFileName() + ".lost").toAbsolutePath();
        if (disk.exists(file)) {
            // the first bitmap is valid for one start only: later, this node may have other data
            changed = true;
            read();
        }
    }

    private void read() {
        try {
            ByteBuffer content = ByteBuffer.wrap(disk.read(file));
            boolean both = content.limit() == 2 * SlotSet.BYTES;
            due = both || content.limit() == SlotSet.BYTES ? SlotSet.read(content, 0) : SlotSet.EMPTY;
            moved = both ? SlotSet.read(content, SlotSet.BYTES) : SlotSet.EMPTY;
        } catch (IOException failure) {
            log.warning(file + " cannot be read: " + DiskReason.of(failure));
        }
    }

    synchronized SlotSet due() {
        return due;
    }

    /** The slots that have moved to another shard, and whose keys the data files may still have. */
    synchronized SlotSet moved() {
        return moved;
    }

    /** Grows each time that slots may have joined {@link #moved}. */
    synchronized long moves() {
        return moves;
    }

    /** Like {@link #moved}, without the slots that are being imported again. A primary deletes their keys after its start. */
    synchronized SlotSet movedAndNotImported() {
        SlotSet away = view == null || view.myself().isPrimary() ? moved : SlotSet.EMPTY;
        for (HandOvers.Import each : (view == null ? HandOvers.NONE : view.handOvers()).imports()) {
            away = away.minus(each.slots());
        }
        return away;
    }

    synchronized boolean isExpected(int slot) {
        return expected.contains(slot);
    }

    synchronized boolean contains(int slot) {
        return due.contains(slot) || expected.contains(slot) || moved.contains(slot);
    }

    /** Announces that the next nodes file will record these slots as lost. Does no I/O. */
    synchronized void expect(SlotSet lost) {
        ClusterView now = view;
        expected = expected.plus(lost);
        moved = now == null ? moved : moved.plus(lost.filter(slot -> now.myself().isPrimary() && HeldSlots.isElsewhere(now, slot)));
        moves++;
        changed = true;
    }

    /**
     * Drops the moved slots that may get keys again, and records those that this replica's primary has lost, before the nodes file shows
     * the reason. Does no I/O.
     */
    synchronized void published(ClusterView next) {
        ClusterView before = view == null ? next : view;
        boolean begins = !next.myself().isPrimary() && (view == null || before.myself().isPrimary());
        boolean unchanged = next.ownersAs(view) && next.importing().isEmpty() && next.myself().isPrimary() == before.myself().isPrimary();
        view = next;
        if (!next.myself().shard().equals(before.myself().shard())) {
            forget(SlotSet.ALL);
        } else if (!unchanged) {
            if (begins) {
                held.begin(before);
                inherited = moved;
            }
            inherited = inherited.plus(held.takeMoved(before, next));
            keep(moved.plus(inherited).filter(slot -> HeldSlots.isElsewhere(next, slot)));
        }
    }

    /** Called when this replica has loaded a snapshot at whose time its primary owned these slots. Does no I/O. */
    synchronized void synced(SlotSet ofPrimary) {
        if (view != null) {
            held.synced(ofPrimary, view);
        }
    }

    /** Handles a heartbeat. Does no I/O. */
    synchronized void onHeartbeat(BusHeader header, ReplicationStatus own) {
        if (view != null) {
            held.onHeartbeat(header, view, own);
        }
    }

    /**
     * Called before this replica gets keys of these slots, even if its shard does not own them. Writes the file if it lists one of them.
     */
    void mayGetKeys(SlotSet slots) {
        forget(slots);
        save();
    }

    private synchronized void forget(SlotSet slots) {
        held.release(slots);
        keep(moved.minus(slots));
    }

    private void keep(SlotSet away) {
        inherited = inherited.and(away);
        if (!away.equals(moved)) {
            moved = away;
            moves++;
            changed = true;
        }
    }

    /** The moved slots whose keys this node must delete on behalf of a former primary, once no hand-over needs them. Does no I/O. */
    synchronized SlotSet takeInherited() {
        if (inherited.isEmpty() || view == null || !view.myself().isPrimary()) {
            return SlotSet.EMPTY;
        }
        SlotSet taken = inherited.minus(view.handOvers().kept());
        inherited = inherited.minus(taken);
        return taken;
    }

    /**
     * Records that these slots were empty, so that later keys are not stale, unless {@link #moves} has grown since the check. Does no I/O.
     */
    synchronized void emptied(SlotSet empty, long movesAtCheck) {
        if (moves == movesAtCheck) {
            inherited = inherited.minus(empty);
        }
    }

    /** The data files have no keys of these slots any more, unless {@link #moves} has grown since the check. Does no I/O. */
    synchronized void saved(SlotSet gone, long movesAtCheck) {
        if (moves == movesAtCheck) {
            moved = moved.minus(gone);
            changed = true;
        }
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

    /** Like {@link #save}, if there is a file. */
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
        SlotSet deleting;
        SlotSet away;
        synchronized (this) {
            changed = false;
            deleting = due.plus(expected);
            away = moved;
        }
        try {
            if (!deleting.isEmpty() || !away.isEmpty()) {
                write(deleting, away);
            } else if (disk.exists(file)) {
                disk.delete(file);
                // if a power failure brought the file back, it could list a slot that has new keys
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

    private void write(SlotSet deleting, SlotSet away) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(2 * SlotSet.BYTES);
        deleting.write(content, 0);
        away.write(content, SlotSet.BYTES);
        try (Replacement replacement = new Replacement(disk, file.resolveSibling(file.getFileName() + ".tmp"), file, 0)) {
            replacement.write(content);
            replacement.commit();
        }
    }
}
