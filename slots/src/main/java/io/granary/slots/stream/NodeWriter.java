package io.granary.slots.stream;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.setByte;

import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.IdTree;
import java.lang.foreign.MemorySegment;

/** Adds entries to the nodes of a stream and marks entries as deleted. {@link EntryCursor} describes a node. */
final class NodeWriter {
    /** The number of elements of an entry in addition to its fields and values: the flags and the two parts of the ID. */
    private static final int ENTRY_ELEMENTS = 3;

    /** The maximum size of a node in bytes, independent of the configuration. */
    static final long NODE_BYTES_MAX = 1 << 30;

    private final IdTree tree;
    private final MemorySegment memory;

    NodeWriter(IdTree tree) {
        this.tree = tree;
        this.memory = tree.memory();
    }

    // -- append

    /**
     * Adds an entry at the end.
     *
     * @param firstArg the first field; from there to the end of the request, fields and values alternate
     */
    void append(StreamId id, Request request, int firstArg, CollectionLimits limits) {
        tree.seekLast();
        if (!tree.hasLeaf() || isFull(limits) || !appendToNode(id, request, firstArg, bytesMax(limits))) {
            addNode(id, request, firstArg);
        }
    }

    private boolean isFull(CollectionLimits limits) {
        return limits.streamNodeEntries() != 0 && tree.entries() + deleted() >= limits.streamNodeEntries();
    }

    private static long bytesMax(CollectionLimits limits) {
        return limits.streamNodeBytes() == 0 ? NODE_BYTES_MAX : Math.min(limits.streamNodeBytes(), NODE_BYTES_MAX);
    }

    private long deleted() {
        return Listpack.integer(memory, Listpack.next(memory, tree.first()));
    }

    private void addNode(StreamId id, Request request, int firstArg) {
        int fields = (request.count() - firstArg) / 2;
        long bytes = Listpack.elementBytes(1) + Listpack.elementBytes(0) + Listpack.elementBytes(fields)
                + elementBytes(request, firstArg, 2) + Listpack.elementBytes(0)
                + entryBytes(0, 0, request, firstArg, true);
        long at = tree.addLeaf(id.ms(), id.sequence(), bytes, 1);
        at = Listpack.write(1, memory, at);
        at = Listpack.write(0, memory, at);
        at = Listpack.write(fields, memory, at);
        for (int i = firstArg; i < request.count(); i += 2) {
            at = write(request, i, at);
        }
        at = Listpack.write(0, memory, at);
        writeEntry(0, 0, request, firstArg, true, at);
    }

    /** Returns false if the node would need more than {@code bytesMax} bytes of memory. Then it is unchanged. */
    private boolean appendToNode(StreamId id, Request request, int firstArg, long bytesMax) {
        long ms = id.ms() - tree.masterMs();
        long sequence = id.sequence() - tree.masterSequence();
        boolean nodeFields = hasFieldsOfNode(request, firstArg);
        long bytes = entryBytes(ms, sequence, request, firstArg, nodeFields);
        long entries = tree.entries();
        long before = Listpack.elementBytes(entries);
        long growth = Listpack.elementBytes(entries + 1) - before;
        if (tree.bytes() + bytes + growth > bytesMax) {
            return false;
        }
        long at = tree.append(bytes + growth);
        if (growth > 0) {
            long behindCount = tree.first() + before;
            Segments.copy(memory, behindCount, memory, behindCount + growth, at - behindCount);
        }
        Listpack.write(entries + 1, memory, tree.first());
        writeEntry(ms, sequence, request, firstArg, nodeFields, at + growth);
        return true;
    }

    private boolean hasFieldsOfNode(Request request, int firstArg) {
        long at = Listpack.skip(memory, tree.first(), 2);
        if (Listpack.integer(memory, at) != (request.count() - firstArg) / 2) {
            return false;
        }
        for (int i = firstArg; i < request.count(); i += 2) {
            at = Listpack.next(memory, at);
            if (!Listpack.isEqual(memory, at, request.bytes(), request.offset(i), request.length(i))) {
                return false;
            }
        }
        return true;
    }

    private static long entryBytes(long ms, long sequence, Request request, int firstArg, boolean nodeFields) {
        int fields = (request.count() - firstArg) / 2;
        return Listpack.elementBytes(EntryCursor.NODE_FIELDS) + Listpack.elementBytes(ms) + Listpack.elementBytes(sequence)
                + (nodeFields ? elementBytes(request, firstArg + 1, 2)
                        : Listpack.elementBytes(fields) + elementBytes(request, firstArg, 1))
                + Listpack.elementBytes(elements(fields, nodeFields));
    }

    /** The number of elements of an entry, without the element that contains this number. */
    static int elements(int fields, boolean nodeFields) {
        return ENTRY_ELEMENTS + (nodeFields ? fields : 1 + 2 * fields);
    }

    private static long elementBytes(Request request, int from, int step) {
        long bytes = 0;
        for (int i = from; i < request.count(); i += step) {
            bytes += Listpack.elementBytes(request.bytes(), request.offset(i), request.length(i));
        }
        return bytes;
    }

    private void writeEntry(long ms, long sequence, Request request, int firstArg, boolean nodeFields, long into) {
        int fields = (request.count() - firstArg) / 2;
        long at = Listpack.write(nodeFields ? EntryCursor.NODE_FIELDS : 0, memory, into);
        at = Listpack.write(ms, memory, at);
        at = Listpack.write(sequence, memory, at);
        if (!nodeFields) {
            at = Listpack.write(fields, memory, at);
        }
        for (int i = nodeFields ? firstArg + 1 : firstArg; i < request.count(); i += nodeFields ? 2 : 1) {
            at = write(request, i, at);
        }
        Listpack.write(elements(fields, nodeFields), memory, at);
    }

    private long write(Request request, int i, long at) {
        return Listpack.write(request.bytes(), request.offset(i), request.length(i), memory, at);
    }

    // -- delete

    /** Marks the present entry of a cursor as deleted. If the node has no other entry, removes the node. */
    void delete(EntryCursor entry) {
        if (tree.entries() == 1) {
            tree.removeLeaf();
        } else {
            mark(entry.place() + countDeleted(1));
        }
    }

    /** Updates the number of deleted entries in the node. Returns by how many bytes this moves the entries. */
    private long countDeleted(long count) {
        long first = tree.first();
        long entries = tree.entries() - count;
        long deleted = deleted() + count;
        long before = Listpack.skip(memory, first, 2) - first;
        long after = Listpack.elementBytes(entries) + Listpack.elementBytes(deleted);
        long at = tree.replace(first, before, after, -count);
        Listpack.write(deleted, memory, Listpack.write(entries, memory, at));
        return after - before;
    }

    private void mark(long place) {
        long flags = tree.first() + place;
        // the flags are always encoded in a single byte
        setByte(memory, flags, (byte) (getByte(memory, flags) | EntryCursor.DELETED));
    }

    /**
     * Makes sure that no deleted entry is after an ID. The last entry that is not deleted must not be after it. Searches rely on ascending
     * IDs, also of deleted entries.
     */
    void forgetDeletedAfter(StreamId id) {
        tree.seekLast();
        if (tree.hasLeaf() && lastOfNode().isAfter(id)) {
            forgetDeleted();
        }
    }

    /** Removes the deleted entries from the current node. The first entry stays if it has the master ID. */
    void forgetDeleted() {
        long countOfFields = Listpack.skip(memory, tree.first(), 2);
        int fields = (int) Listpack.integer(memory, countOfFields);
        long firstEntry = Listpack.skip(memory, countOfFields, fields + 2);
        try (NativeBytes kept = new NativeBytes()) {
            kept.append(memory, countOfFields, firstEntry - countOfFields);
            long deleted = 0;
            for (long at = firstEntry; at < tree.end(); ) {
                long flags = Listpack.integer(memory, at);
                boolean nodeFields = (flags & EntryCursor.NODE_FIELDS) != 0;
                int own = nodeFields ? fields : (int) Listpack.integer(memory, Listpack.skip(memory, at, ENTRY_ELEMENTS));
                long next = Listpack.skip(memory, at, elements(own, nodeFields) + 1);
                if ((flags & EntryCursor.DELETED) == 0 || (at == firstEntry && hasMasterId(at))) {
                    kept.append(memory, at, next - at);
                    deleted += flags & EntryCursor.DELETED;
                }
                at = next;
            }
            long from = Listpack.next(memory, tree.first());
            long at = tree.replace(from, tree.end() - from, Listpack.elementBytes(deleted) + kept.length(), 0);
            Segments.copy(kept.segment(), 0, memory, Listpack.write(deleted, memory, at), kept.length());
            tree.mark(0);
        }
    }

    private boolean hasMasterId(long entry) {
        return idOf(entry).equals(new StreamId(tree.masterMs(), tree.masterSequence()));
    }

    private StreamId lastOfNode() {
        return idOf(EntryCursor.entryBefore(memory, tree.end()));
    }

    private StreamId idOf(long entry) {
        long ms = Listpack.next(memory, entry);
        return new StreamId(tree.masterMs() + Listpack.integer(memory, ms),
                tree.masterSequence() + Listpack.integer(memory, Listpack.next(memory, ms)));
    }

    /** Removes entries from the beginning of the stream. */
    void trim(StreamTrim trim) {
        long removed = 0;
        if (trim.byLength()) {
            tree.seekFirst();
        } else {
            tree.openFirst();
        }
        while (tree.size() > 0 && !(trim.byLength() && tree.size() <= trim.length())) {
            long entries = tree.entries();
            if (trim.limit() > 0 && removed + entries > trim.limit()) {
                return;
            }
            if (!coversNode(trim)) {
                if (!trim.approximate()) {
                    trimNode(trim);
                }
                return;
            }
            tree.removeLeaf();
            removed += entries;
            tree.seekFirst();
        }
    }

    /** Whether the trim removes all entries of the node. */
    boolean coversNode(StreamTrim trim) {
        if (trim.byLength()) {
            return tree.size() - tree.entries() >= trim.length();
        }
        StreamId last = lastOfNode();
        return trim.isBefore(last.ms(), last.sequence());
    }

    /** Removes entries of the first node. */
    private void trimNode(StreamTrim trim) {
        long inNode = tree.entries();
        long most = trim.byLength() ? Math.min(inNode, tree.size() - trim.length()) : inNode;
        EntryCursor entries = new EntryCursor(tree, false).range(StreamId.MIN, StreamId.MAX);
        long removed = 0;
        while (removed < most && entries.next() && (trim.byLength() || trim.isBefore(entries.ms(), entries.sequence()))) {
            removed++;
        }
        tree.seekFirst();
        if (removed == inNode) {
            tree.removeLeaf();
        } else if (removed > 0) {
            countDeleted(removed);
            entries.range(StreamId.MIN, StreamId.MAX);
            for (long i = 0; i < removed && entries.next(); i++) {
                mark(entries.place());
            }
        }
    }
}
