package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;

import io.granary.resp.Segments;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/**
 * The fields of a large hash with their values, or the members of a large set, in the order of a keyed hash.
 *
 * <p>The upper 32 bits of the hash are the <i>position</i> of a field. The position never changes. So a scan that continues at a
 * position sees every field exactly once that exists all the time, even if leaves are split or joined meanwhile.
 *
 * <p>Searches, {@link #at} and {@link #next} make {@link #entry} return what they have found. The bytes that a caller passes to a
 * method must not lie in the same value.
 */
public final class FieldTree extends ExpiringTree {
    private static final long LINE_BYTES = 64;

    private static final long MS_PER_SECOND = 1000;
    /** A leaf has so many members of this length that a search for their bytes is faster than a walk from entry to entry. */
    private static final int SHORT_MEMBER_BYTES = 10;

    /** The bytes that are read ahead, which is as much as most leaves have. Bytes after the end of a shorter leaf are ignored. */
    private static final long TOUCHED_BYTES = 6 * LINE_BYTES;

    private final FieldEntry entry;

    /** The sum of all values that were read only to bring them into the cache. It keeps the compiler from removing these reads. */
    @SuppressWarnings("UnusedVariable")
    private int touched;

    /** @param kind {@link TreeKind#SET} or {@link TreeKind#HASH} */
    public FieldTree(NativeMemory memory, TreeKind kind, FieldHash hash) {
        super(memory, kind, hash, kind == TreeKind.HASH ? FieldLayout.FIELD : FieldLayout.MEMBER);
        this.entry = new FieldEntry(this.memory, form);
    }

    /** The entry that was found last. */
    public FieldEntry entry() {
        return entry;
    }

    // -- search

    /** Finds a field or member; returns false if there is none. */
    public boolean find(MemorySegment field, long offset, int length) {
        return find(field, offset, length, hash.of(field, offset, length));
    }

    /**
     * As {@link #find}, but stays in the leaf of the last search if the field belongs there. This is nearly always so for the entries of
     * another tree, in their order. This tree must be used for nothing else, and the value must not change meanwhile.
     */
    public boolean findNext(MemorySegment field, long offset, int length) {
        long hashed = hash.of(field, offset, length);
        if (position(hashed) < lower || position(hashed) >= upper) {
            descend(position(hashed));
        }
        return search(field, offset, length, hashed);
    }

    private boolean find(MemorySegment field, long offset, int length, long hashed) {
        descend(position(hashed));
        return search(field, offset, length, hashed);
    }

    @Override
    long position(long at, int header) {
        long field = at + FieldLayout.fieldStart(header, form);
        int length = FieldLayout.fieldLength(header);
        return FieldLayout.isInCell(length)
                ? FieldLayout.cellPosition(memory, Reference.read(memory, field)) & 0xFFFFFFFFL
                : position(hash.of(memory, field, length));
    }

    private boolean search(MemorySegment field, long offset, int length, long hashed) {
        MemorySegment m = memory;
        touchLeaf();
        int sought = FieldLayout.sought(FieldLayout.header(hashed, length, 0, false));
        if (form == FieldLayout.MEMBER && length > 0 && length <= SHORT_MEMBER_BYTES && head.expiring() == 0
                && !FieldLayout.mayHaveMember(m, leaf, sought, Segments.getByte(field, offset + length - 1))) {
            return false;
        }
        long end = leafEnd();
        long at = leaf + LEAF_HEADER_BYTES;
        while (at < end) {
            int header = FieldLayout.header(m, at, form);
            if (FieldLayout.sought(header) == sought && isField(at, header, field, offset, length)) {
                entry.show(at);
                return true;
            }
            at += FieldLayout.entryBytes(header, form);
        }
        return false;
    }

    /** Reads the cache lines of the leaf. The reads do not depend on each other, so their cache misses overlap. */
    private void touchLeaf() {
        MemorySegment m = memory;
        if (leaf < m.byteSize() - TOUCHED_BYTES) {
            touched = getInt(m, leaf) + getInt(m, leaf + LINE_BYTES) + getInt(m, leaf + 2 * LINE_BYTES)
                    + getInt(m, leaf + 3 * LINE_BYTES) + getInt(m, leaf + 4 * LINE_BYTES)
                    + getInt(m, leaf + 5 * LINE_BYTES);
        }
    }

    private boolean isField(long at, int header, MemorySegment field, long offset, int length) {
        long start = at + FieldLayout.fieldStart(header, form);
        if (FieldLayout.isInCell(length)) {
            long cell = Reference.read(memory, start);
            return FieldLayout.cellLength(memory, cell) == length
                    && Layouts.equal(memory, cell + FieldLayout.CELL_HEADER_BYTES, field, offset, length);
        }
        return Layouts.equal(memory, start, field, offset, length);
    }

    // -- all entries, random ones, scans

    /** Finds an entry by its number in the order of the tree. The number must be below {@link #size}. */
    public void at(long rank) {
        long left = seek(rank);
        entry.enter(leaf);
        for (long i = 0; i <= left; i++) {
            entry.next();
        }
    }

    /** Moves before the first entry, so that {@link #next} returns it. */
    public void rewind() {
        seek(0);
        entry.enter(leaf);
    }

    /** Moves to the next entry; returns false after the last one. The value must not have changed since {@link #rewind}. */
    public boolean next() {
        while (!entry.next()) {
            if (!nextLeaf()) {
                return false;
            }
            entry.enter(leaf);
        }
        return true;
    }

    /**
     * Visits at least {@code count} entries, or all remaining ones if there are fewer. It always visits whole leaves.
     *
     * @param cursor 0 for a new scan, or the result of the last call
     * @param visitor must not change the value
     * @return the cursor for the next call; 0 at the end
     */
    public long scan(long cursor, long count, Consumer<FieldEntry> visitor) {
        long left = count;
        long position = cursor & (END - 1);
        do {
            descend(position);
            left -= leafElements();
            position = scanLeaf(position, visitor);
        } while (position != 0 && left > 0);
        return position;
    }

    private long scanLeaf(long position, Consumer<FieldEntry> visitor) {
        // The leaf may have been joined with the previous one since the last call.
        boolean whole = lower == position;
        long next = upper == END ? 0 : upper;
        entry.enter(leaf);
        while (entry.next()) {
            if (whole || position(entry.at, entry.header) >= position) {
                visitor.accept(entry);
            }
        }
        return next;
    }

    /** Visits all entries of a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public void readLeaf(long of, Consumer<FieldEntry> visitor) {
        entry.enter(of);
        while (entry.next()) {
            visitor.accept(entry);
        }
    }

    // -- change

    /** Adds a member to a set; returns false if the set already contains it. */
    public boolean add(MemorySegment member, long offset, int length) {
        long hashed = hash.of(member, offset, length);
        if (find(member, offset, length, hashed)) {
            return false;
        }
        put(false, hashed, member, offset, length, member, offset, 0, FieldEntry.NO_EXPIRY);
        return true;
    }

    /**
     * Sets the value of a field; returns whether the field is new.
     *
     * @param expiryMs the field's new expiry as unix time, or {@link FieldEntry#NO_EXPIRY}; it replaces the old expiry
     */
    public boolean put(
            MemorySegment field, long fieldOffset, int fieldLength,
            MemorySegment value, long valueOffset, int valueLength, long expiryMs) {
        long hashed = hash.of(field, fieldOffset, fieldLength);
        boolean found = find(field, fieldOffset, fieldLength, hashed);
        put(found, hashed, field, fieldOffset, fieldLength, value, valueOffset, valueLength, expiryMs);
        return !found;
    }

    private void put(
            boolean found, long hashed, MemorySegment field, long fieldOffset, int fieldLength,
            MemorySegment value, long valueOffset, int valueLength, long expiryMs) {
        boolean expires = expiryMs != FieldEntry.NO_EXPIRY;
        int header = FieldLayout.header(hashed, fieldLength, valueLength, expires);
        int bytes = FieldLayout.entryBytes(header, form);
        while (used(memory, leaf) + bytes - (found ? entry.bytes() : 0) > leafBytesMax
                && split(position(hashed))) {
            if (found) {
                search(field, fieldOffset, fieldLength, hashed);
            }
        }
        long oldValueCell = found ? entry.valueCell() : 0;
        boolean expired = found && entry.expiryMs() != FieldEntry.NO_EXPIRY;
        long fieldCell = found ? entry.fieldCell() : 0;
        long valueCell = 0;
        long at;
        try {
            if (!found && FieldLayout.isInCell(fieldLength)) {
                fieldCell = newCell(hashed, field, fieldOffset, fieldLength);
            }
            if (FieldLayout.isInCell(valueLength)) {
                valueCell = newCell(0, value, valueOffset, valueLength);
            }
            at = found
                    ? splice(entry.at, entry.bytes(), bytes)
                    : splice(leafEnd(), 0, bytes);
        } catch (MemoryExhaustedException e) {
            releaseIfAny(found ? 0 : fieldCell);
            releaseIfAny(valueCell);
            throw e;
        }
        FieldLayout.writeHeader(memory, at, header, form);
        long start = at + FieldLayout.fieldStart(header, form);
        write(start, field, fieldOffset, fieldLength, fieldCell);
        write(start + FieldLayout.bytes(FieldLayout.fieldLength(header)), value, valueOffset, valueLength, valueCell);
        releaseIfAny(oldValueCell);
        if (!found) {
            addElements(1);
        }
        if (expires) {
            FieldLayout.expiryMs(memory, at, form, expiryMs);
            noteExpiry(expiryMs);
        }
        head.expiring(head.expiring() + (expires ? 1 : 0) - (expired ? 1 : 0));
    }

    private long newCell(long hashed, MemorySegment bytes, long offset, int length) {
        long cell = allocate((long) length + FieldLayout.CELL_HEADER_BYTES);
        FieldLayout.writeCell(memory, cell, (int) position(hashed), bytes, offset, length);
        return cell;
    }

    private void write(long at, MemorySegment bytes, long offset, int length, long cell) {
        if (cell != 0) {
            Reference.write(memory, at, cell);
        } else {
            Segments.copy(bytes, offset, memory, at, length);
        }
    }

    private void releaseIfAny(long cell) {
        if (cell != 0) {
            release(cell);
        }
    }

    /** Removes a field or member; returns false if there was none. */
    public boolean remove(MemorySegment field, long offset, int length) {
        if (!find(field, offset, length)) {
            return false;
        }
        remove();
        return true;
    }

    /** Makes sure that there is memory for the removal of the entry that was found. A snapshot may own its leaf. Then find it again. */
    public void prepareRemoval() {
        splice(entry.at, 0, 0);
    }

    /** Removes the entry that {@link #find} or {@link #at} has found. */
    public void remove() {
        long fieldCell = entry.fieldCell();
        long valueCell = entry.valueCell();
        boolean expires = entry.expiryMs() != FieldEntry.NO_EXPIRY;
        splice(entry.at, entry.bytes(), 0);
        releaseIfAny(fieldCell);
        releaseIfAny(valueCell);
        addElements(-1);
        if (expires) {
            head.expiring(head.expiring() - 1);
        }
        settle();
    }

    // -- expiry

    /** Sets the expiry of the field that {@link #find} has found, or removes it with {@link FieldEntry#NO_EXPIRY}. */
    public void setExpiry(long expiryMs) {
        boolean before = entry.expiryMs() != FieldEntry.NO_EXPIRY;
        boolean after = expiryMs != FieldEntry.NO_EXPIRY;
        int header = (entry.header & ~FieldLayout.EXPIRES) | (after ? FieldLayout.EXPIRES : 0);
        int start = form;
        int removed = FieldLayout.fieldStart(entry.header, form) - start;
        int added = FieldLayout.fieldStart(header, form) - start;
        long at = splice(entry.at + start, removed, added) - start;
        FieldLayout.writeHeader(memory, at, header, form);
        entry.show(at);
        head.expiring(head.expiring() + (after ? 1 : 0) - (before ? 1 : 0));
        if (after) {
            FieldLayout.expiryMs(memory, at, form, expiryMs);
            noteExpiry(expiryMs);
        }
    }

    /**
     * The time when {@link #expire} can remove the next field, or {@link FieldEntry#NO_EXPIRY}. The tree only knows the second in
     * which a field expires. So the time is the end of this second.
     */
    public long deadlineMs() {
        return head.expiring() == 0 ? FieldEntry.NO_EXPIRY : (head.earliestExpiryMs() / MS_PER_SECOND + 1) * MS_PER_SECOND;
    }

    /**
     * Removes expired fields. The visitor sees each field before it is removed. A field may remain for up to a second after its
     * expiry.
     *
     * @param visitor must not change the value
     * @return the number of removed fields; if it is less than {@code max}, no more fields have expired
     */
    public int expire(long nowMs, int max, Consumer<FieldEntry> visitor) {
        int removed = 0;
        while (removed < max && head.expiring() > 0 && seekExpired(nowMs)) {
            if (findExpired(nowMs)) {
                // From here on the removal cannot fail, so the visitor may rely on it.
                entry.show(splice(entry.at, 0, 0));
                visitor.accept(entry);
                remove();
                removed++;
            } else {
                refresh();
            }
        }
        return removed;
    }

    /** Visits all expired fields, also those that {@link #expire} still leaves. The visitor must not change the value. */
    public void forEachExpired(long nowMs, Consumer<FieldEntry> visitor) {
        forEachExpiringLeaf(nowMs, each -> {
            entry.enter(each);
            while (nextExpired(nowMs)) {
                visitor.accept(entry);
            }
        });
    }

    private boolean findExpired(long nowMs) {
        entry.enter(leaf);
        return nextExpired(nowMs);
    }

    private boolean nextExpired(long nowMs) {
        while (entry.next()) {
            if (entry.expiryMs() != FieldEntry.NO_EXPIRY && entry.expiryMs() < nowMs) {
                return true;
            }
        }
        return false;
    }
}
