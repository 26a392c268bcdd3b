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

/** Compares an RDB file with an append-only file by their replication history, without loading them. */
final class FileAges {

    private final RdbHeader rdb;
    private final RdbHeader base;
    /** The replication IDs of the append-only file, latest last. */
    private final List<String> ids = new ArrayList<>();
    /** Where the append-only file ends; {@link IncrementTail#UNKNOWN} if Redis or Valkey has written its end. */
    private long offset = IncrementTail.UNKNOWN;

    /** How the histories of the files are related. */
    enum Relation {
        EQUAL,
        /** The RDB file has all writes of the append-only file, and more. */
        RDB_CONTINUES,
        AOF_CONTINUES,
        /** A later process has ignored the end of the append-only file, and has saved writes of its own. */
        RDB_FORKS,
        UNKNOWN
    }

    /** @param parts the files of the append-only file in their order, at least one */
    FileAges(Disk disk, Path rdbFile, List<Path> parts) throws IOException {
        rdb = disk.exists(rdbFile) ? RdbHeader.read(disk, rdbFile) : RdbHeader.NONE;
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

    Relation relation() {
        ReplicationPoint point = rdb.point();
        if (point == null || offset == IncrementTail.UNKNOWN) {
            return Relation.UNKNOWN;
        }
        ReplicationIds ofRdb = ReplicationIds.of(point.id()).inheriting(point.ancestors());
        if (point.offset() >= offset && ofRdb.includes(ids.getLast(), offset + 1)) {
            return point.offset() > offset ? Relation.RDB_CONTINUES : Relation.EQUAL;
        }
        // an ID under which nothing was written is not in the append-only file, but its predecessor is
        if (point.offset() <= offset && ids.stream().anyMatch(id -> ofRdb.includes(id, point.offset() + 1))) {
            return Relation.AOF_CONTINUES;
        }
        return ancestorsOf(point).contains(ids.getLast()) && !aofSeemsNewer() ? Relation.RDB_FORKS : Relation.UNKNOWN;
    }

    /** Whether the base file states a later time than the RDB file. */
    boolean aofSeemsNewer() {
        return rdb.createdSeconds() >= 0 && base.createdSeconds() > rdb.createdSeconds();
    }

    /**
     * Whether an RDB file of {@link Relation#UNKNOWN} history states a later time than the base file. If Granary had saved it while the
     * append-only file was on, the history would show that. Files of Redis have no history, so their times suggest nothing.
     */
    boolean rdbSeemsNewer() {
        ReplicationPoint point = rdb.point();
        // early releases saved no former IDs
        boolean renamed = point != null && point.offset() == offset;
        return base.point() != null && offset != IncrementTail.UNKNOWN && !renamed && rdb.createdSeconds() > base.createdSeconds();
    }

    /** Whether commands may follow the base file. */
    boolean hasCommands() {
        ReplicationPoint point = base.point();
        return point == null || point.offset() != offset;
    }

    /** Whether Redis or Valkey has written the end of the append-only file. */
    boolean endsWithoutOffset() {
        return offset == IncrementTail.UNKNOWN;
    }
}
