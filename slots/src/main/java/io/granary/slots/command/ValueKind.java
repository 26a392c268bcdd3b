package io.granary.slots.command;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * The operations of one value type that the rest of the server uses. RDB files, DUMP, slot migrations, COPY and digests need only
 * this interface and the bytes of a value. {@link io.granary.slots.types.ValueKinds} lists the types.
 */
public interface ValueKind {

    ValueType type();

    /** The lowest feature level of a replica that can receive a value with this encoding. */
    default FeatureLevel since(Encoding encoding) {
        return FeatureLevel.REDIS;
    }

    /**
     * The encoding of a value that comes from a file or from another server. Most types have only one.
     *
     * @param form the format of its bytes: {@link Encoding#LISTPACK}, {@link Encoding#LISTPACK_EXPIRING},
     *     {@link Encoding#INTSET}, or {@link Encoding#RAW} for a string
     */
    default Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        return Encoding.RAW;
    }

    /** Adapts a value from a file or a payload to its key, and to the format that the limits ask for. Returns the record. */
    default long applyLimits(SlotStore store, long record, long hash, CollectionLimits limits) {
        return record;
    }

    /** Whether bytes from a peer are a packed value of this type, in which no length or offset points outside of the value. */
    default boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        return Listpack.isValid(bytes, offset, length) && Listpack.count(bytes, offset) % together(encoding) == 0;
    }

    /** The number of listpack elements for each element of a packed collection: its value, score or expiry follows it. */
    default int together(Encoding encoding) {
        return 1;
    }

    /** As {@link #together}, for the parts of a large value. */
    default int togetherInPart(Encoding encoding) {
        return together(encoding);
    }

    /** The number of elements. A value without elements counts as one. */
    default long size(SlotStore store, long record) {
        return 1;
    }

    /** Passes the elements of a value to a digest. */
    void digest(SlotStore store, long record, ValueDigest digest);

    /** Passes what a value has beside its elements, and what its replicas have, too. DEBUG DIGEST leaves this out, as in Redis. */
    default void digestRest(SlotStore store, long record, ValueDigest digest) {
        // Most types have only elements.
    }

    /**
     * The elements of a value as housekeeping removes them when they have expired. Only called for encodings with
     * {@link Encoding#expires}.
     */
    default ExpiringValue expiring(SlotStore store, long record, Trees trees) {
        throw new IllegalStateException("no element of a " + type().text() + " expires");
    }

    /** The other keys of the slot that a command on this value may read or change, although it does not name them. */
    default List<byte[]> linkedKeys(SlotStore store, long record) {
        return List.of();
    }

    /** Appends a packed value from another node in its most compact form. Returns false if the bytes have this form. */
    default boolean writeNewForm(MemorySegment bytes, long offset, long length, NativeBytes into) {
        return false;
    }

    /** Whether {@link #writeNewForm} may write anything. */
    default boolean hasNewForm() {
        return false;
    }

    // -- large values; a type without trees does not override these methods

    /** Converts a packed value to a tree if it is too large for a record. Returns the record, which may have moved. */
    default long grow(SlotStore store, long record, long hash) {
        return record;
    }

    /** Called after a value from a file or another server was stored. Of the values that come in parts, only for a {@link ByteKind}. */
    default void arrived(SlotStore store, long record, long hash) {
        // Types override this if their store needs more data about a value than the record contains.
    }

    /**
     * Whether a value from a file or another server becomes a tree at once, so that it never has to fit into a record. If so,
     * {@link #tree} creates this tree.
     */
    default boolean arrivesAsTree(long length) {
        return false;
    }

    /**
     * Creates the tree for a packed value from a file or another server. Returns the tree's head. No record refers to the head
     * yet.
     *
     * @throws CommandException if the listpack is valid, but does not contain a value of this type
     */
    default long tree(SlotStore store, MemorySegment bytes, long offset, long length) {
        throw new IllegalStateException("a " + type().text() + " begins as a packed value");
    }

    /** As the other method. The buffer may lose its bytes meanwhile, so that a long value is not in memory twice. */
    default long tree(SlotStore store, NativeBytes bytes) {
        return tree(store, bytes.segment(), 0, bytes.length());
    }

    /**
     * Packs the elements of a leaf in the format of a small value of this type. So code that writes, sends or copies a large
     * value can treat it as a sequence of small ones.
     *
     * @param value the head of the value, either the current one or the one at the cut of a snapshot
     */
    default void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        throw neverLarge();
    }

    /** Whether a result of {@link #pack} is valid. The listpack begins at offset 0. */
    default boolean isValidPart(MemorySegment part, long length) {
        return Listpack.isValid(part, 0, length);
    }

    /**
     * Packs the data that a value has beside its leaves. {@code trees} gives access to the current value, or to the value at the
     * cut of a snapshot.
     */
    default PartSource rest(Trees trees) {
        return PartSource.NONE;
    }

    /**
     * Adds packed elements that the value does not contain yet. Returns the record, which may have moved.
     *
     * @param limits the limits beyond which the encoding changes; {@link CollectionLimits#NONE} keeps the encoding
     */
    default long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        throw neverLarge();
    }

    /** Records a request that adds packed elements to the key of a record. */
    default void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        throw neverLarge();
    }

    private IllegalStateException neverLarge() {
        return new IllegalStateException("a " + type().text() + " has no tree");
    }
}
