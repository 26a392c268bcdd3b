package io.granary.slots.keyspace;

import io.granary.slots.tree.CutNote;

/**
 * Receives the large values of a snapshot one after the other. Each value consists of its beginning, its leaves in order, its
 * other parts, and its end.
 *
 * <p>The thread that walks through the snapshot calls the visitor without any lock, so the visitor may wait for I/O. An exception
 * ends the current step of the walk.
 */
public interface LargeValueVisitor {

    /** @param value describes the value and its key; valid until {@link #ends} */
    void begins(CutNote value);

    /** Receives the next leaf. The leaf is read in place and does not change until the call returns. */
    void leaf(long leaf, long elements);

    /**
     * Receives a part of the data that the value has beside its elements, after all leaves. Returns whether there is more. The
     * data lies in the tree below the value, which does not change until this method has returned false.
     */
    default boolean rest() {
        return false;
    }

    void ends();

    /**
     * Receives the next piece of a {@linkplain SnapshotVisitor#wholeStringBytesMax long string}. No other large value comes between its
     * first and its last piece.
     *
     * @param position of the piece in the string
     * @param offset of the piece in the memory of the string; valid until the call returns
     */
    default void piece(CutString string, int position, long offset, int length) {
        throw new IllegalStateException("this snapshot takes no string in pieces");
    }
}
