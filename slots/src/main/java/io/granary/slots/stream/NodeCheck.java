package io.granary.slots.stream;

import io.granary.slots.packed.Listpack;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Checks a stream node from a file or another server. {@link EntryCursor} describes its format. */
final class NodeCheck {

    private final MemorySegment memory;
    private final long masterMs;
    private final long masterSequence;
    private long at;
    private boolean valid = true;
    private long fields;
    /** The ID of the latest entry, deleted or not. */
    private long ms;
    private long sequence;
    /** The ID of the latest entry that is not deleted. */
    private long liveMs;
    private long liveSequence;
    private boolean ascending = true;

    private NodeCheck(MemorySegment memory, long listpack, StreamId master) {
        this.memory = memory;
        this.masterMs = master.ms();
        this.masterSequence = master.sequence();
        this.at = Listpack.first(listpack);
    }

    /**
     * Checks a node. Returns null if it is damaged.
     *
     * @param length the length of the listpack
     * @param before the last entry of the previous nodes that is not deleted
     */
    static @Nullable NodeCheck of(MemorySegment memory, long listpack, long length, StreamId master, StreamId before) {
        if (!Listpack.isValid(memory, listpack, length) || !master.isAfter(before)) {
            return null;
        }
        NodeCheck check = new NodeCheck(memory, listpack, master);
        check.run(before);
        return check.valid ? check : null;
    }

    /** The ID of the last entry that is not deleted, in this node or before it. */
    StreamId lastEntry() {
        return new StreamId(liveMs, liveSequence);
    }

    /** Whether the deleted entries are in order, too. After an XSETID in Redis, or in Granary up to 0.4.0, they may not be. */
    boolean isAscending() {
        return ascending;
    }

    private void run(StreamId before) {
        ms = before.ms();
        sequence = before.sequence();
        liveMs = ms;
        liveSequence = sequence;
        long entries = shortest();
        long deleted = shortest();
        fields = integer();
        valid &= entries >= 0 && deleted >= 0 && fields >= 0;
        skip(fields);
        valid &= integer() == 0;
        while (valid && !Listpack.isEnd(memory, at)) {
            if ((entry() & EntryCursor.DELETED) == 0) {
                entries--;
            } else {
                deleted--;
            }
        }
        valid &= entries == 0 && deleted == 0;
    }

    /** Checks the present entry, and returns its flags. */
    private long entry() {
        long flags = shortest();
        long entryMs = masterMs + integer();
        long entrySequence = masterSequence + integer();
        valid &= (flags & ~(EntryCursor.DELETED | EntryCursor.NODE_FIELDS)) == 0
                && StreamId.compare(entryMs, entrySequence, liveMs, liveSequence) > 0
                && StreamId.compare(entryMs, entrySequence, masterMs, masterSequence) >= 0;
        ascending &= StreamId.compare(entryMs, entrySequence, ms, sequence) > 0;
        ms = entryMs;
        sequence = entrySequence;
        if ((flags & EntryCursor.DELETED) == 0) {
            liveMs = ms;
            liveSequence = sequence;
        }
        boolean nodeFields = (flags & EntryCursor.NODE_FIELDS) != 0;
        long own = nodeFields ? fields : integer();
        valid &= own >= 0 && own <= Integer.MAX_VALUE;
        skip(nodeFields ? own : 2 * own);
        valid &= integer() == NodeWriter.elements((int) own, nodeFields);
        return flags;
    }

    /** Reads an integer that is changed in place later. Therefore it must have the shortest possible encoding. */
    private long shortest() {
        long from = at;
        long value = integer();
        valid &= at - from == Listpack.elementBytes(value);
        return value;
    }

    private long integer() {
        if (!valid || Listpack.isEnd(memory, at) || !Listpack.isInteger(memory, at)) {
            valid = false;
            return 0;
        }
        long value = Listpack.integer(memory, at);
        at = Listpack.next(memory, at);
        return value;
    }

    private void skip(long count) {
        for (long i = 0; i < count && valid; i++) {
            valid = !Listpack.isEnd(memory, at);
            at = valid ? Listpack.next(memory, at) : at;
        }
    }
}
