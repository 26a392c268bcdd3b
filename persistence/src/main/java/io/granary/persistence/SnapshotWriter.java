package io.granary.persistence;

import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** Writes all data, key by key, in a format that servers can read: as an RDB, or as commands. */
public interface SnapshotWriter extends AutoCloseable {

    /**
     * Announces that some hashes have fields with an expiry, which older versions of the format do not support. Must be called
     * before {@link #begin}.
     */
    default void expectExpiringFields() {}

    /** Writes the beginning, with the facts about the data as a whole. */
    void begin(RdbOrigin origin) throws IOException;

    /** Writes the code of a function library. All libraries come before all keys. */
    void function(byte[] code) throws IOException;

    /** Selects the database of the following keys. {@link #database} was already called for it. */
    void select(int index) throws IOException;

    /**
     * Selects the database of the following keys. {@code keys} and {@code expiring} are approximate numbers of its keys, and of
     * those with an expiry.
     */
    void database(int index, long keys, long expiring) throws IOException;

    /** Writes the time since the last access to the next key, for a node with an LRU policy. */
    void idle(long seconds) throws IOException;

    /** Writes the LFU counter of the next key, from 0 to 255, for a node with an LFU policy. */
    void frequency(int counter) throws IOException;

    /** Announces that no policy evicts the next key. */
    void blessed();

    /**
     * Writes a key and its value, both in native memory.
     *
     * @param encoding from the record of the key
     * @param expiryMs unix time in milliseconds, or -1 for none
     */
    void value(
            MemorySegment key, long keyOffset, long keyLength, ValueType type, Encoding encoding,
            MemorySegment value, long valueOffset, long valueLength, long expiryMs) throws IOException;

    /** Writes a key with a long string. All its pieces must follow, and then {@link #endLargeValue}. */
    void longString(MemorySegment key, long keyOffset, long keyLength, long length, long expiryMs) throws IOException;

    /** Writes the next bytes of a long string. */
    void piece(MemorySegment bytes, long offset, long length) throws IOException;

    /**
     * Writes a key with a large value. All parts of the value must follow before anything else is written.
     *
     * @param trees have {@linkplain Trees#open opened} the value
     */
    void largeValue(
            MemorySegment key, long keyOffset, long keyLength, ValueType type, ValueHead value, Trees trees, long expiryMs)
            throws IOException;

    /** Writes the next part of a large value: a listpack that begins at offset 0. */
    void part(MemorySegment listpack) throws IOException;

    /**
     * Must be called after the last part of a large value. Afterwards, the arguments of the earlier calls for this value may
     * become invalid.
     */
    void endLargeValue() throws IOException;

    /** Writes the limit of the collection that was written last. */
    void limit(MemorySegment key, long keyOffset, long keyLength, CollectionLimit limit) throws IOException;

    /** Notes that the snapshot lacks a key because its value is damaged, if the format has room for notes. */
    default void leftOut(String key) throws IOException {}

    /** Sends all data that were written so far to the channel. */
    void flush() throws IOException;

    /** Writes the end of the snapshot. When this method returns, all bytes have been written to the channel. */
    void end() throws IOException;

    /** Releases the buffers. The channel stays open. */
    @Override
    void close();
}
