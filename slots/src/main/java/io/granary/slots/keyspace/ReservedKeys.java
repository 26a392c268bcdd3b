package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getByte;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** Keys in which the server keeps data of its own, such as changes that a database has to get. They are never evicted. */
public final class ReservedKeys {
    /** The beginning of the names of keys with changes. */
    public static final String PREFIX = "__granary:queue:";

    /** The beginning of the names of streams with changes that a database has refused. Apart from eviction, they are ordinary keys. */
    public static final String REJECTED = "__granary:rejected:";

    /** The beginning of the names of keys with the definitions of search indexes. */
    public static final String INDEXES = "__granary:indexes";

    /** The beginning of the names of keys that say how far this cluster has followed another server. */
    public static final String FOLLOWING = "__granary:following:";

    /** The beginning of the names with which a comparison marks a point of the replication log. No such key is stored. */
    public static final String MARK = "__granary:mark:";
    /** The beginning of the names with which the replication log carries delivery records. No such key is stored. */
    public static final String DELIVERY = "__granary:delivery:";

    private static final byte[] DELIVERY_BYTES = DELIVERY.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] MARK_BYTES = MARK.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] BYTES = PREFIX.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] REJECTED_BYTES = REJECTED.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] INDEXES_BYTES = INDEXES.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] FOLLOWING_BYTES = FOLLOWING.getBytes(StandardCharsets.US_ASCII);

    private ReservedKeys() {}

    /** Whether a key is one of them. */
    public static boolean contains(MemorySegment key, long offset, int length) {
        return isQueue(key, offset, length) || isHidden(key, offset, length) || isMark(key, offset, length)
                || isOfDelivery(key, offset, length);
    }

    /** Whether a name carries delivery records in the replication log. */
    public static boolean isOfDelivery(MemorySegment key, long offset, int length) {
        return length > DELIVERY_BYTES.length && beginsWith(DELIVERY_BYTES, key, offset);
    }

    /** Whether a name marks a point of the replication log. */
    public static boolean isMark(MemorySegment key, long offset, int length) {
        return length > MARK_BYTES.length && beginsWith(MARK_BYTES, key, offset);
    }

    /**
     * Whether programs must not find a key: many of them delete all keys that KEYS and SCAN return, and in Redis there is nothing like
     * these keys.
     */
    public static boolean isHidden(MemorySegment key, long offset, int length) {
        return hasIndexes(key, offset, length) || isOfFollowing(key, offset, length);
    }

    /** Whether a key says how far this cluster has followed another server. */
    public static boolean isOfFollowing(MemorySegment key, long offset, int length) {
        return length > FOLLOWING_BYTES.length && beginsWith(FOLLOWING_BYTES, key, offset);
    }

    /** Whether a key contains the definitions of search indexes. */
    public static boolean hasIndexes(MemorySegment key, long offset, int length) {
        return length >= INDEXES_BYTES.length && beginsWith(INDEXES_BYTES, key, offset);
    }

    /** Whether a key contains changes that a database has to get. */
    public static boolean isQueue(MemorySegment key, long offset, int length) {
        return length > BYTES.length && beginsWith(BYTES, key, offset);
    }

    private static boolean beginsWith(byte[] prefix, MemorySegment key, long offset) {
        // the first byte is enough for nearly all keys
        return getByte(key, offset) == prefix[0]
                && MemorySegment.mismatch(key, offset, offset + prefix.length, MemorySegment.ofArray(prefix), 0, prefix.length) < 0;
    }

    static boolean isNeverEvicted(SlotStore store, long record) {
        MemorySegment memory = store.memory();
        long offset = store.keyOffset(record);
        int length = store.keyLength(record);
        return contains(memory, offset, length) || (length > REJECTED_BYTES.length && beginsWith(REJECTED_BYTES, memory, offset));
    }
}
