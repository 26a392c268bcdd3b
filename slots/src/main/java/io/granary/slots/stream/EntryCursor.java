package io.granary.slots.stream;

import io.granary.resp.ReplyWriter;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IdTree;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/**
 * Iterates over the entries of a stream between two IDs, in either direction. It skips deleted entries. The entries must not
 * change meanwhile, but consumer groups may.
 *
 * <p>A leaf of the tree is what Redis calls a node of the stream (t_stream.c). It is a sequence of elements:
 *
 * <pre>
 * entries | deleted entries | number of fields | the fields | 0, then for each entry:
 * flags | milliseconds - those of the master ID | sequence - that of the master ID
 *       | values of the node's fields, or number of fields and each field with its value
 *       | number of the entry's elements before this one
 * </pre>
 */
public final class EntryCursor {

    /** The flags of an entry: whether it is deleted, and whether it has the same fields as its node. */
    static final long DELETED = 1;

    static final long NODE_FIELDS = 2;

    private final IdTree tree;
    private final MemorySegment memory;
    private final boolean backwards;
    private long lowMs;
    private long lowSequence;
    private long highMs;
    private long highSequence;

    // The present node:
    private int nodeFields;
    private long nodeFieldsAt;
    private long firstEntry;

    /** The start of the next entry. When the cursor goes backwards, the end of the next entry. 0 after the last one. */
    private long next;

    // The present entry:
    private long entry;
    private long flags;
    private long ms;
    private long sequence;
    private int fields;
    private long content;

    /** @param tree shows the stream, and must not be used for anything else meanwhile */
    EntryCursor(IdTree tree, boolean backwards) {
        this.tree = tree;
        this.memory = tree.memory();
        this.backwards = backwards;
    }

    /** Restarts the cursor for the entries from one ID to another, both included. Returns this cursor. */
    public EntryCursor range(StreamId low, StreamId high) {
        return range(low.ms(), low.sequence(), high.ms(), high.sequence());
    }

    private EntryCursor range(long fromMs, long fromSequence, long toMs, long toSequence) {
        lowMs = fromMs;
        lowSequence = fromSequence;
        highMs = toMs;
        highSequence = toSequence;
        if (backwards) {
            tree.seek(toMs, toSequence);
        } else {
            tree.seek(fromMs, fromSequence);
        }
        next = 0;
        if (tree.hasLeaf()) {
            enterNode();
            if (!backwards) {
                approach();
            }
        }
        return this;
    }

    /**
     * Skips entries of the first node that are before the lower ID. The search begins where a reader has stopped, or at the end of
     * the node if the ID is closer to it. Most consumers read one entry after the other, or the latest ones.
     */
    private void approach() {
        long fromMs = tree.masterMs();
        if (tree.mark() > 0) {
            read(firstEntry + tree.mark());
            if (StreamId.compare(ms, sequence, lowMs, lowSequence) <= 0) {
                next = entry;
                fromMs = ms;
            }
        }
        long end = tree.end();
        long start = entryBefore(memory, end);
        read(start);
        if (StreamId.compare(ms, sequence, lowMs, lowSequence) < 0) {
            next = end;
            return;
        }
        if (StreamId.compare(lowMs, lowSequence, fromMs, -1) <= 0 || Long.compareUnsigned(lowMs - fromMs, (ms - fromMs) >>> 1) <= 0) {
            return;
        }
        while (StreamId.compare(ms, sequence, lowMs, lowSequence) >= 0) {
            next = start;
            if (start == firstEntry) {
                return;
            }
            start = entryBefore(memory, start);
            read(start);
        }
    }

    /**
     * Makes the next search for an ID behind the present entry begin here. Entries never move within their node, except all together.
     */
    void stopHere() {
        tree.mark((int) (entry - firstEntry));
    }

    /** The start of the entry that ends at an offset. */
    static long entryBefore(MemorySegment memory, long at) {
        long last = Listpack.previous(memory, at);
        long start = last;
        for (long i = Listpack.integer(memory, last); i > 0; i--) {
            start = Listpack.previous(memory, start);
        }
        return start;
    }

    /** Moves to the entry with this ID. Returns false if it does not exist. */
    public boolean find(long atMs, long atSequence) {
        return range(atMs, atSequence, atMs, atSequence).next();
    }

    private void enterNode() {
        long at = Listpack.skip(memory, tree.first(), 2);
        nodeFields = (int) Listpack.integer(memory, at);
        nodeFieldsAt = Listpack.next(memory, at);
        firstEntry = Listpack.skip(memory, nodeFieldsAt, nodeFields + 1);
        next = backwards ? tree.end() : firstEntry;
    }

    /** Moves to the next entry. The first call moves to the first entry. Returns false after the last entry. */
    public boolean next() {
        while (next != 0) {
            if (backwards ? next == firstEntry : Listpack.isEnd(memory, next)) {
                if (backwards ? tree.previous() : tree.next()) {
                    enterNode();
                } else {
                    next = 0;
                }
                continue;
            }
            if (backwards) {
                next = entryBefore(memory, next);
                read(next);
            } else {
                read(next);
                next = Listpack.skip(memory, content, elements() + 1);
            }
            boolean isPast = backwards
                    ? StreamId.compare(ms, sequence, lowMs, lowSequence) < 0
                    : StreamId.compare(ms, sequence, highMs, highSequence) > 0;
            if (isPast) {
                next = 0;
            } else if ((flags & DELETED) == 0 && (backwards
                    ? StreamId.compare(ms, sequence, highMs, highSequence) <= 0
                    : StreamId.compare(ms, sequence, lowMs, lowSequence) >= 0)) {
                return true;
            }
        }
        return false;
    }

    private void read(long start) {
        entry = start;
        flags = Listpack.integer(memory, start);
        long at = Listpack.next(memory, start);
        ms = tree.masterMs() + Listpack.integer(memory, at);
        at = Listpack.next(memory, at);
        sequence = tree.masterSequence() + Listpack.integer(memory, at);
        content = Listpack.next(memory, at);
        if (hasNodeFields()) {
            fields = nodeFields;
        } else {
            fields = (int) Listpack.integer(memory, content);
            content = Listpack.next(memory, content);
        }
    }

    private boolean hasNodeFields() {
        return (flags & NODE_FIELDS) != 0;
    }

    /** The number of elements in the entry's content. */
    private int elements() {
        return hasNodeFields() ? fields : 2 * fields;
    }

    // -- the entry

    /** The stored length of the entry, for a cursor that moves forwards. */
    long bytes() {
        return next - entry;
    }

    /** The offset of the entry from the first element of the node. */
    long place() {
        return entry - tree.first();
    }

    public long ms() {
        return ms;
    }

    public long sequence() {
        return sequence;
    }

    public StreamId id() {
        return new StreamId(ms, sequence);
    }

    /** The number of fields. */
    public int fields() {
        return fields;
    }

    /** Passes each field, and then its value, to the visitor. */
    public void forEach(Consumer<PackedElement> visitor) {
        PackedElement element = new PackedElement();
        long field = nodeFieldsAt;
        long at = content;
        for (int i = 0; i < fields; i++) {
            if (hasNodeFields()) {
                visitor.accept(element.read(memory, field));
                field = Listpack.next(memory, field);
            } else {
                visitor.accept(element.read(memory, at));
                at = Listpack.next(memory, at);
            }
            visitor.accept(element.read(memory, at));
            at = Listpack.next(memory, at);
        }
    }

    /** Replies all fields and values in one array. */
    public void replyFields(ReplyWriter reply) {
        reply.array(2L * fields);
        long field = nodeFieldsAt;
        long at = content;
        for (int i = 0; i < fields; i++) {
            if (hasNodeFields()) {
                reply(reply, field);
                field = Listpack.next(memory, field);
            } else {
                reply(reply, at);
                at = Listpack.next(memory, at);
            }
            reply(reply, at);
            at = Listpack.next(memory, at);
        }
    }

    private void reply(ReplyWriter reply, long element) {
        if (Listpack.isInteger(memory, element)) {
            reply.bulkInteger(Listpack.integer(memory, element));
        } else {
            reply.bulk(memory, Listpack.stringOffset(memory, element), Listpack.stringLength(memory, element));
        }
    }
}
