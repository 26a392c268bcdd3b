package io.granary.node.slotmigration;

import java.util.Locale;

/** The state of a slot migration on one of its two nodes, with the names of Valkey 9. */
enum JobState {
    /** The source waits for its turn, or connects. */
    CONNECTING,
    /** The target prepares, and removes any keys that it has in the slots. */
    READING_ESTABLISH_RESPONSE,
    /** The source waits for the end of another snapshot. */
    WAITING_TO_SNAPSHOT,
    SNAPSHOTTING,
    /** The snapshot was sent, and changes follow. */
    REPLICATING,
    /** Another job of the source is handing over, or the majority or the target is late. */
    WAITING_TO_PAUSE,
    /** Writes to the slots wait until the target has all of them. */
    FAILOVER_PAUSED,
    /** The source has granted the slots, or the target claims them. */
    FAILOVER_GRANTED,

    /** The target prepares. */
    WAITING_FOR_ACK,
    RECEIVING_SNAPSHOT,
    WAITING_FOR_PAUSED,
    /** The target has everything. */
    FAILOVER_REQUESTED,
    /** The target removes the data of a failed migration. */
    CLEANING_UP,

    SUCCESS,
    CANCELLED,
    FAILED;

    String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Whether the migration has ended. */
    boolean isFinal() {
        return this == SUCCESS || this == CANCELLED || this == FAILED;
    }
}
