package io.granary.node.features.compare;

/**
 * The place and the name of a key.
 *
 * @param database the index in the keyspace, or {@link #NO_DATABASE}
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record StoredKey(int database, int slot, byte[] name) {

    /** Only the other node has the database. */
    static final int NO_DATABASE = -1;

    private static final int BYTES_BESIDE_NAME = 128;

    /** About what the key and its digest take. */
    long heapBytes() {
        return (long) name.length + BYTES_BESIDE_NAME;
    }
}
