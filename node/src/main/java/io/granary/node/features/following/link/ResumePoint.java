package io.granary.node.features.following.link;

import io.granary.node.features.following.Marker;

/**
 * A point between two steps of a copy, from which it can resume.
 *
 * @param stage which part of the copy comes next
 * @param batches the batches of the snapshot before this point
 * @param database the database that the upstream has selected
 * @param offset the offset of the upstream before this point
 */
public record ResumePoint(Stage stage, long batches, int database, long offset) {

    /** The parts of a copy. */
    enum Stage {
        /** The slots lose the keys that the snapshot lacks. */
        CLEAR,
        SNAPSHOT,
        /** The replication log after the snapshot. */
        LOG
    }

    /** The position of the step with the unit that ends at an offset of the log. */
    public static long position(long offset) {
        return Marker.FIRST_OF_LOG + offset;
    }

    /** The offset at which the unit of a step ends; 0 for a step of a snapshot. */
    static long offsetOf(long position) {
        return Math.max(0, position - Marker.FIRST_OF_LOG);
    }

    /** The beginning of a copy. */
    static ResumePoint first(long offset) {
        return new ResumePoint(Stage.CLEAR, 0, 0, offset);
    }

    static ResumePoint inLog(long offset, int database) {
        return new ResumePoint(Stage.LOG, 0, database, offset);
    }
}
