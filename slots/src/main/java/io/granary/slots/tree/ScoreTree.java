package io.granary.slots.tree;

import io.granary.slots.memory.Evacuation;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/**
 * The members of a large sorted set. They can be found by score and by name.
 *
 * <p>Each member lies in its own cell. Two trees refer to this cell: this tree, in the order of scores, and a {@link MemberTree}
 * below it. Searches make {@link #entry} return what they have found. The rank of an entry is its number in the order of scores,
 * from 0 on. The bytes that a caller passes to a method must not lie in the same value.
 */
public final class ScoreTree extends ScoreOrder {

    private final FieldHash hash;
    private final MemberTree members;
    private final ExpiryTree expiries;
    private final ScoreEntry entry;
    private final CellList scanned = new CellList();

    public ScoreTree(NativeMemory memory, FieldHash hash) {
        super(memory, TreeKind.SORTED_SET);
        this.hash = hash;
        this.members = new MemberTree(memory, hash);
        this.expiries = new ExpiryTree(memory, members);
        this.entry = new ScoreEntry(this.memory);
    }

    @Override
    public long create(CellOwner owner) {
        long made = super.create(owner);
        createBelow(members);
        return made;
    }

    @Override
    public void open(CellOwner owner, long of) {
        super.open(owner, of);
        members.open(below, head.below());
    }

    /** The member that was found last. */
    public ScoreEntry entry() {
        return entry;
    }

    // -- search

    /** Finds a member; returns false if there is none. */
    public boolean find(MemorySegment member, long offset, int length) {
        long cell = members.find(member, offset, length, hash.of(member, offset, length));
        if (cell != 0) {
            entry.show(cell, MemberCell.score(memory, cell));
        }
        return cell != 0;
    }

    /** The rank of the member that {@link #find} has found. */
    public long rank() {
        seekEntry(entry.cell(), entry.score());
        return elementsBefore() + index;
    }

    /** The number of members with a lower score, or also with the same score if {@code orEqual}. */
    public long countBelow(double score, boolean orEqual) {
        seekScore(score, orEqual);
        return elementsBefore() + index;
    }

    /** The number of different scores that are lower, or also the same if {@code orEqual}. */
    public long differentBelow(double score, boolean orEqual) {
        seekScore(score, orEqual);
        return differentBefore(entryAt(index));
    }

    /**
     * The number of members below the given bytes, or also equal to them if {@code orEqual}. All members of the set must have the
     * same score.
     */
    public long countBelow(MemorySegment member, long offset, int length, boolean orEqual) {
        if (size() == 0) {
            return 0;
        }
        seek(0);
        seekMember(ScoreEntry.score(memory, entryAt(0)), member, offset, length);
        boolean equal = index < leafCount()
                && MemberCell.equal(memory, ScoreEntry.cell(memory, entryAt(index)), member, offset, length);
        return elementsBefore() + index + (equal && orEqual ? 1 : 0);
    }

    // -- in order

    /** Finds the member with a rank. The rank must be below {@link #size}. */
    public void at(long rank) {
        index = (int) seek(rank);
        show();
    }

    private void show() {
        long at = entryAt(index);
        entry.show(ScoreEntry.cell(memory, at), ScoreEntry.score(memory, at));
    }

    /** Moves to the next member; returns false after the last one. The value must not have changed since {@link #at}. */
    public boolean next() {
        if (index + 1 < leafCount()) {
            index++;
        } else if (nextLeaf()) {
            index = 0;
        } else {
            return false;
        }
        show();
        return true;
    }

    /** Moves to the previous member; otherwise as {@link #next}. */
    public boolean previous() {
        if (index > 0) {
            index--;
        } else if (previousLeaf()) {
            index = leafCount() - 1;
        } else {
            return false;
        }
        show();
        return true;
    }

    /** As {@link FieldTree#scan}. */
    public long scan(long cursor, long count, Consumer<ScoreEntry> visitor) {
        scanned.shortenTo(0);
        long next = cursor & (HashedTree.END - 1);
        do {
            next = members.scan(next, scanned);
        } while (next != 0 && scanned.size() < count);
        for (int i = 0; i < scanned.size(); i++) {
            entry.show(scanned.get(i), MemberCell.score(memory, scanned.get(i)));
            visitor.accept(entry);
        }
        return next;
    }

    /**
     * Visits the members of a leaf that a snapshot reads, in their order. The leaf may belong to another value than the selected
     * one.
     */
    public void readLeaf(long of, Consumer<ScoreEntry> visitor) {
        long end = of + used(memory, of);
        for (long at = of + LEAF_HEADER_BYTES; at < end; at += ScoreEntry.BYTES) {
            entry.show(ScoreEntry.cell(memory, at), ScoreEntry.score(memory, at));
            visitor.accept(entry);
        }
    }

    // -- change

    /** Adds a member that the last {@link #find} has not found. The score must not be NaN. */
    public void add(double score, MemorySegment member, long offset, int length) {
        add(score, member, offset, length, hash.of(member, offset, length));
    }

    /** Sets the score of the member that {@link #find} has found. The score must not be NaN. */
    public void setScore(double score) {
        if (entry.score() != score) {
            change(entry.cell(), entry.score(), score);
            entry.show(entry.cell(), score);
        }
    }

    /**
     * Sets the score of a member, and adds the member if it is new. The score must not be NaN. Returns whether the member is new.
     */
    public boolean put(double score, MemorySegment member, long offset, int length) {
        long hashed = hash.of(member, offset, length);
        long cell = members.find(member, offset, length, hashed);
        if (cell == 0) {
            add(score, member, offset, length, hashed);
            return true;
        }
        double before = MemberCell.score(memory, cell);
        if (before != score) {
            change(cell, before, score);
        }
        return false;
    }

    private void add(double score, MemorySegment member, long offset, int length, long hashed) {
        long cell = addByName(score, member, offset, length, hashed);
        try {
            insert(cell, score);
        } catch (MemoryExhaustedException e) {
            releaseFound(cell);
            throw e;
        }
    }

    /** Makes the cell of a member that the last search has not found, and adds it only to the tree below. */
    private long addByName(double score, MemorySegment member, long offset, int length, long hashed) {
        long cell = allocate(MemberCell.bytes(length, FieldEntry.NO_EXPIRY));
        MemberCell.write(memory, cell, score, member, offset, length, FieldEntry.NO_EXPIRY);
        try {
            members.add(cell, hashed);
        } catch (MemoryExhaustedException e) {
            release(cell);
            throw e;
        }
        return cell;
    }

    /**
     * Adds members of a listpack with their scores, a leaf at a time, as long as each one is new, does not expire, and belongs before all
     * others. Files and payloads have this order. The set must not be empty.
     *
     * @param first the element of the first member to add
     * @return the element of the first member that was not added, or the end of the listpack
     */
    public long addDescending(MemorySegment bytes, long first) {
        PackedElement member = new PackedElement();
        CellList cells = new CellList();
        long at = first;
        int room;
        do {
            room = seekFirst();
            long lowest = ScoreEntry.cell(memory, entryAt(0));
            cells.shortenTo(0);
            try {
                while (cells.size() < room && !Listpack.isEnd(bytes, at) && (lowest = addBefore(lowest, bytes, at, member)) != 0) {
                    cells.add(lowest);
                    at = Listpack.skip(bytes, at, 2);
                }
                if (cells.size() > 0) {
                    insertFirst(cells);
                }
            } catch (MemoryExhaustedException e) {
                for (int i = 0; i < cells.size(); i++) {
                    findByName(cells.get(i));
                    releaseFound(cells.get(i));
                }
                throw e;
            }
        } while (cells.size() == room);
        return at;
    }

    /** As {@link #addByName}, for a packed member that is new, does not expire, and belongs before the member in a cell. Otherwise 0. */
    private long addBefore(long cell, MemorySegment bytes, long element, PackedElement member) {
        long packedScore = Listpack.next(bytes, element);
        double score = PackedScore.read(bytes, packedScore);
        MemorySegment name = member.read(bytes, element).bytes();
        boolean before = score < MemberCell.score(memory, cell)
                || (score == MemberCell.score(memory, cell)
                        && MemberCell.compare(memory, cell, name, member.offset(), member.length()) > 0);
        if (!before || PackedScore.expires(bytes, packedScore)) {
            return 0;
        }
        long hashed = hash.of(name, member.offset(), member.length());
        boolean isNew = members.find(name, member.offset(), member.length(), hashed) == 0;
        return isNew ? addByName(score, name, member.offset(), member.length(), hashed) : 0;
    }

    /** Searches the tree below for the member in a cell. Returns its hash. */
    private long findByName(long cell) {
        int length = MemberCell.length(memory, cell);
        long offset = MemberCell.offset(memory, cell);
        long hashed = hash.of(memory, offset, length);
        members.find(memory, offset, length, hashed);
        return hashed;
    }

    @Override
    void leafWasCopied() {
        for (int i = 0; i < leafCount(); i++) {
            long cell = ScoreEntry.cell(memory, entryAt(i));
            members.add(cell, findByName(cell));
            if (MemberCell.expiryMs(memory, cell) != FieldEntry.NO_EXPIRY) {
                expiries().add(cell);
            }
        }
    }

    private void change(long cell, double before, double after) {
        seekEntry(cell, before);
        // A snapshot may own the leaf. Copy it now, so that the removal below cannot fail.
        splice(entryAt(index), 0, 0);
        if (!moveInLeaf(cell, after)) {
            insert(cell, after);
            removeEntry(cell, before);
        }
        MemberCell.score(memory, cell, after);
    }

    /** Removes a member; returns false if there was none. */
    public boolean remove(MemorySegment member, long offset, int length) {
        if (!find(member, offset, length)) {
            return false;
        }
        removeEntry(entry.cell(), entry.score());
        releaseFound(entry.cell());
        return true;
    }

    /**
     * Removes the member that {@link #at} has found, and those after it in the same leaf, at most {@code max} in all. Returns their
     * number.
     */
    public int remove(long max) {
        int count = (int) Math.min(max, leafCount() - index);
        own();
        for (int i = index; i < index + count; i++) {
            long cell = ScoreEntry.cell(memory, entryAt(i));
            findByName(cell);
            releaseFound(cell);
        }
        removeEntries(count);
        return count;
    }

    /**
     * Copies the leaf of the member that {@link #at} has found if a snapshot still has to read it, so that the member can be removed
     * without memory.
     */
    public void own() {
        splice(entryAt(index), 0, 0);
    }

    /** Removes the member that was found last by its name from the trees below, and releases its cell. */
    private void releaseFound(long cell) {
        members.remove();
        forgetExpiry(cell);
        release(cell);
    }

    /** Moves the cell of a member for an evacuation, and returns its address. The caller corrects the reference in the leaf of scores. */
    long moveMember(long cell, Evacuation evacuation) {
        // Both searches read the old cell, so they come first.
        findByName(cell);
        long expiring = MemberCell.expiryMs(memory, cell) == FieldEntry.NO_EXPIRY ? 0 : expiries().entryOf(cell);
        long moved = evacuation.move(cell);
        members.replace(moved);
        if (expiring != 0) {
            ScoreEntry.cell(memory, expiring, moved);
        }
        return moved;
    }

    // -- expiry

    private ExpiryTree expiries() {
        expiries.open();
        return expiries;
    }

    private void forgetExpiry(long cell) {
        if (MemberCell.expiryMs(memory, cell) != FieldEntry.NO_EXPIRY) {
            expiries().remove(cell);
            head.expiring(head.expiring() - 1);
        }
    }

    /** Sets the expiry of the member that {@link #find} has found, or removes it with {@link FieldEntry#NO_EXPIRY}. */
    public void setExpiry(long expiryMs) {
        if (entry.expiryMs() == expiryMs) {
            // Two cells with the same member and the same expiry could not be told apart in the tree of the expiries.
            return;
        }
        long old = entry.cell();
        int length = MemberCell.length(memory, old);
        long cell = allocate(MemberCell.bytes(length, expiryMs));
        boolean expires = expiryMs != FieldEntry.NO_EXPIRY;
        boolean noted = false;
        MemberCell.write(memory, cell, entry.score(), memory, MemberCell.offset(memory, old), length, expiryMs);
        try {
            if (expires) {
                expiries().add(cell);
                noted = true;
            }
            seekEntry(old, entry.score());
            // copies the leaf if it belongs to a snapshot
            splice(entryAt(index), 0, 0);
        } catch (MemoryExhaustedException e) {
            if (noted) {
                expiries().remove(cell);
            }
            release(cell);
            throw e;
        }
        ScoreEntry.cell(memory, entryAt(index), cell);
        members.replace(cell);
        forgetExpiry(old);
        if (expires) {
            head.expiring(head.expiring() + 1);
            long earliestMs = head.earliestExpiryMs();
            head.earliestExpiryMs(earliestMs == FieldEntry.NO_EXPIRY ? expiryMs : Math.min(earliestMs, expiryMs));
        }
        entry.show(cell, entry.score());
        release(old);
    }

    /** The time when the next member expires, or {@link FieldEntry#NO_EXPIRY}. */
    public long deadlineMs() {
        return head.expiring() == 0 ? FieldEntry.NO_EXPIRY : MemberCell.expiryMs(memory, expiries().at(0));
    }

    /** The number of members that have expired. */
    public long countExpired(long nowMs) {
        return expiries().countBefore(nowMs);
    }

    /** The rank of an expired member. Expired members are numbered in the order of their expiries, from 0 on. */
    public long rankOfExpired(long number) {
        long cell = expiries().at(number);
        seekEntry(cell, MemberCell.score(memory, cell));
        return elementsBefore() + index;
    }

    /**
     * Removes at most {@code max} expired members, and returns their number. The visitor sees each one first, and must not change the
     * value.
     */
    public int expire(long nowMs, int max, Consumer<ScoreEntry> visitor) {
        int removed = (int) Math.min(max, countExpired(nowMs));
        for (int i = 0; i < removed; i++) {
            long cell = expiries().at(0);
            entry.show(cell, MemberCell.score(memory, cell));
            seekEntry(cell, entry.score());
            // From here on the removal cannot fail, so the visitor may rely on it.
            splice(entryAt(index), 0, 0);
            visitor.accept(entry);
            remove(1);
        }
        return removed;
    }
}
