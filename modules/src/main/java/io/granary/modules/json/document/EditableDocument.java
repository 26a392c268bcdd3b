package io.granary.modules.json.document;

import java.lang.foreign.MemorySegment;

/** The bytes of a document that is being changed. */
public abstract class EditableDocument {

    /** Shows the current bytes. Subclasses select them after each change. */
    protected final Document document = new Document();

    /** Reads the current bytes. */
    public final Document document() {
        return document;
    }

    /**
     * Replaces bytes from a position on. If there is no memory, the document does not change.
     *
     * @param from memory outside of the document
     */
    public abstract void replace(long at, long removed, MemorySegment from, long offset, long added);

    /** Makes sure that a later {@link #write} to these bytes needs no memory. */
    public abstract void own(long at, long count);

    /** Overwrites bytes. */
    public abstract void write(long at, MemorySegment from, long offset, long count);
}
