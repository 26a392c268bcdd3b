package io.granary.node.aof;

import io.granary.node.replication.ReplicationIds;
import io.granary.node.snapshot.RdbHeader;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.IncrementTail;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Compares an RDB file with an append-only file, without loading them. Their replication history decides if they have a common one.
 * Otherwise the times in their headers do, and as a last resort their modification times, unless a copy has reset these.
 */
final class FileAges {

    /** The RDB file states its time in whole seconds. */
    private static final long PRECISION_MS = 1000;

    private final Disk disk;
    private final Path rdbFile;
    private final RdbHeader rdb;
    private final List<Path> parts;
    private final RdbHeader base;
    /** The replication IDs of the append-only file, latest last. */
    private final List<String> ids = new ArrayList<>();
    /** Where the append-only file ends; {@link IncrementTail#UNKNOWN} if Redis or Valkey has written its end. */
    private long offset = IncrementTail.UNKNOWN;

    /** Which file is newer. */
    enum Newer { RDB, AOF, NEITHER, UNKNOWN }

    /** @param parts the files of the append-only file in their order, at least one */
    FileAges(Disk disk, Path rdbFile, List<Path> parts) throws IOException {
        this.disk = disk;
        this.rdbFile = rdbFile;
        this.parts = parts;
        rdb = RdbHeader.read(disk, rdbFile);
        boolean hasSnapshot = AofFolder.beginsWithSnapshot(disk, parts.getFirst());
        base = hasSnapshot ? RdbHeader.read(disk, parts.getFirst()) : RdbHeader.NONE;
        ReplicationPoint point = base.point();
        if (point != null) {
            ids.addAll(ancestorsOf(point));
            ids.add(point.id());
            offset = point.offset();
        }
        for (Path part : parts.subList(hasSnapshot ? 1 : 0, parts.size())) {
            IncrementTail.Histories histories = IncrementTail.histories(disk, part);
            ids.addAll(histories.ids());
            if (histories.continuedWithoutOffsets()) {
                offset = IncrementTail.UNKNOWN;
            } else if (!histories.ids().isEmpty()) {
                offset = IncrementTail.offset(disk, part);
            }
        }
    }

    private static List<String> ancestorsOf(ReplicationPoint point) {
        return point.ancestors().isEmpty() ? List.of() : List.of(point.ancestors().split("=[^,]*,?"));
    }

    /** Whether Granary has written the end of the append-only file. */
    boolean aofHasOffset() {
        return offset != IncrementTail.UNKNOWN;
    }

    /** The file whose history includes all of the other one. */
    Newer byHistory() {
        ReplicationPoint point = rdb.point();
        if (point == null || !aofHasOffset()) {
            return Newer.UNKNOWN;
        }
        if (point.offset() >= offset && ReplicationIds.of(point.id()).inheriting(point.ancestors()).includes(ids.getLast(), offset + 1)) {
            return point.offset() > offset ? Newer.RDB : Newer.NEITHER;
        }
        return point.offset() <= offset && ids.contains(point.id()) ? Newer.AOF : Newer.UNKNOWN;
    }

    /** The file that was written last, if {@link #byHistory} does not tell. The other one may have writes of its own. */
    Newer byTime() throws IOException {
        ReplicationPoint point = rdb.point();
        if (point != null && aofHasOffset() && ancestorsOf(point).contains(ids.getLast())) {
            // a later process has started from an older RDB file, and has ignored the append-only file
            return Newer.RDB;
        }
        long rdbWrittenMs = disk.modifiedMs(rdbFile);
        long savedMs = rdb.createdSeconds() < 0 ? rdbWrittenMs : TimeUnit.SECONDS.toMillis(rdb.createdSeconds());
        if (TimeUnit.SECONDS.toMillis(base.createdSeconds()) > savedMs) {
            return Newer.AOF;
        }
        long aofWrittenMs = disk.modifiedMs(parts.getFirst());
        // A copy resets the modification times. An original base file was complete before the next snapshot began.
        boolean original = aofWrittenMs < savedMs || (!baseIsOlder() && rdbWrittenMs < savedMs + PRECISION_MS);
        for (Path part : parts) {
            aofWrittenMs = disk.size(part) == 0 ? aofWrittenMs : Math.max(aofWrittenMs, disk.modifiedMs(part));
        }
        if (aofWrittenMs < savedMs) {
            return Newer.RDB;
        }
        if (original && aofWrittenMs > rdbWrittenMs) {
            return Newer.AOF;
        }
        // Redis may have appended to its file during the save. Granary has not, because such a save has an offset of that file.
        if (original && aofHasOffset() && aofWrittenMs < rdbWrittenMs) {
            return Newer.RDB;
        }
        // a process that had continued the append-only file after the save would have added a replication ID
        ReplicationPoint ofBase = base.point();
        return savedWithoutAof() && ofBase != null && ofBase.id().equals(ids.getLast()) ? Newer.RDB : Newer.UNKNOWN;
    }

    /** Whether the RDB file was saved after the base file, while the append-only file was off. That may have been continued later. */
    boolean savedWithoutAof() {
        return aofHasOffset() && baseIsOlder();
    }

    private boolean baseIsOlder() {
        return base.createdSeconds() >= 0 && base.createdSeconds() < rdb.createdSeconds();
    }
}
