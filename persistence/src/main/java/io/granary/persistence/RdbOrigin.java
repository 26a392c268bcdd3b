package io.granary.persistence;

import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.SavedDeliveries;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The origin of an RDB file, from its auxiliary fields.
 *
 * @param redisVersion the version of Redis that the writer states, {@code redis-ver}
 * @param createdUnixSeconds {@code ctime}
 * @param usedMemoryBytes {@code used-mem}: the memory of the data without compression
 * @param replication the last position in the replication log that the data include, or null
 * @param aofBase whether the RDB is the base of an append-only file
 * @param sourceVersion the highest version of a change for a source, {@value io.granary.persistence.RdbOrigin#SOURCE_VERSION}; 0 for none
 * @param imports a text for each unfinished import of slots, {@value io.granary.persistence.RdbOrigin#IMPORT}
 * @param ownedSlots the slots that the writer owned as a whole, {@value io.granary.persistence.RdbOrigin#OWNED_SLOTS}; empty for none
 * @param storedMemoryBytes the memory of the data with compression, {@value io.granary.persistence.RdbOrigin#STORED_MEMORY}
 * @param compression the slots that compress their values in memory
 * @param deliveries the records of pops whose replies may not have arrived, {@value io.granary.persistence.RdbOrigin#DELIVERY}
 */
public record RdbOrigin(
        String redisVersion, long createdUnixSeconds, long usedMemoryBytes, @Nullable ReplicationPoint replication, boolean aofBase,
        long sourceVersion, List<String> imports, String ownedSlots, long storedMemoryBytes, List<Compression.State> compression,
        List<SavedDeliveries.Entry> deliveries) {

    /** The name of an auxiliary field that other servers ignore. */
    public static final String SOURCE_VERSION = "granary-source-version";
    /** The name of a further such field, which may occur several times. */
    public static final String IMPORT = "granary-import";
    /** The name of a further such field, which may occur several times. */
    public static final String DELIVERY = "granary-delivery";
    /** The name of the field that follows each {@link #DELIVERY}. */
    public static final String POPPED = "granary-popped";
    /** The name of a further such field, with a text such as {@code 0-5460 7000}. */
    public static final String OWNED_SLOTS = "granary-slots";

    /** The name of a further such field: see {@link ReplicationPoint#ancestors}. */
    public static final String ANCESTORS = "granary-former-ids";
    /** The name of a further such field: see {@link ReplicationPoint#committedOffset}. */
    public static final String COMMITTED_OFFSET = "granary-committed-offset";
    /** The name of a further such field, which only a writer with compressed slots adds. */
    public static final String STORED_MEMORY = "granary-stored-mem";

    /** The origin of data without changes for sources, imports, slots, compression and deliveries. */
    public RdbOrigin(String redisVersion, long createdUnixSeconds, long usedMemoryBytes, @Nullable ReplicationPoint replication,
            boolean aofBase) {
        this(redisVersion, createdUnixSeconds, usedMemoryBytes, replication, aofBase, 0, List.of(), "", usedMemoryBytes, List.of(),
                List.of());
    }

    /**
     * A position in a replication log.
     *
     * @param id the replication ID, 40 hexadecimal digits
     * @param offset the offset of the last byte that the data include
     * @param database the database that the log has selected at this offset, by its number in an RDB
     * @param ancestors the former IDs of the history, each with the first offset that it does not cover: {@code ID=1001,ID=52}; empty for
     *     none
     * @param committedOffset the offset up to which a write quorum is known to have committed the log; 0 for none
     */
    public record ReplicationPoint(String id, long offset, int database, String ancestors, long committedOffset) {

        /** A position in a history without former IDs. */
        public ReplicationPoint(String id, long offset, int database) {
            this(id, offset, database, "", 0);
        }
    }
}
