package io.granary.slots.sortedset;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import io.granary.slots.tree.ScoreTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The sorted set in a record, as a command reads and changes it. The caller holds the slot's lock.
 *
 * <p>A small sorted set is a listpack of members and scores, sorted by score, even if the encoding is called "skiplist". The expiry of
 * a member lies beside its score ({@link PackedScore}). A set of more than {@link PackedValue#BYTES_MAX} is a {@link ScoreTree}. A
 * sorted set is never left empty: a command that removes the last member removes the key.
 */
public final class SortedSetValue extends ScoredMembers {

    /** A set whose expired members are visible. */
    SortedSetValue(SlotStore store, long record, long hash, Trees trees) {
        this(store, record, hash, trees, 0);
    }

    SortedSetValue(SlotStore store, long record, long hash, Trees trees, long visibleFromMs) {
        super(store, record, hash, trees, visibleFromMs);
    }

    /** The sorted set of a key for a command that only reads it, or null if the key does not exist. */
    public static @Nullable SortedSetValue toRead(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupRead(keyArg));
    }

    /** As {@link #toRead}, for a command that only searches for members by name. It does not remove expired members first. */
    public static @Nullable SortedSetValue toSearch(SlotCall call, int keyArg) {
        return view(call, keyArg, call.lookupRead(keyArg));
    }

    /** The sorted set of a key for a command that changes it, or null if the key does not exist. */
    static @Nullable SortedSetValue toWrite(SlotCall call, int keyArg) {
        SortedSetValue set = view(call, keyArg, call.lookupWrite(keyArg));
        return set == null || SortedSetMembers.FAMILY.replaceExpired(call, keyArg, set) ? null : set;
    }

    /**
     * The sorted set in the record that a look-up of the key for reading has returned, or null if the key does not exist. Removes the
     * expired members if this node may do so. So later calls need not skip them, and replicas do not use them.
     */
    public static @Nullable SortedSetValue of(SlotCall call, int keyArg, long record) {
        SortedSetValue set = view(call, keyArg, record);
        return set == null || SortedSetMembers.FAMILY.removeExpired(call, keyArg, set) || set.size() == 0 ? null : set;
    }

    private static @Nullable SortedSetValue view(SlotCall call, int keyArg, long record) {
        return call.isPresent(record, ValueType.SORTED_SET)
                ? new SortedSetValue(call.store(), record, call.hash(keyArg), call.trees(), call.visibleFromMs()) : null;
    }

    /** Creates an empty sorted set for a key that does not exist. The caller must add a member at once. */
    static SortedSetValue create(SlotCall call, int keyArg) {
        long record = call.putEmptyListpack(keyArg, ValueType.SORTED_SET);
        return new SortedSetValue(call.store(), record, call.hash(keyArg), call.trees());
    }

    /** A second view of this set. Use it for an iteration during which this object is also accessed. */
    SortedSetValue forWalk() {
        return isLarge() ? new SortedSetValue(store, record, hash, store.newTrees(), visibleFromMs) : this;
    }

    private ScoreTree membersToChange() {
        store.keep(record);
        return members();
    }

    // -- changes

    /** Chooses the encoding before a command adds members. {@code members} counts all members in the command, new or not. */
    void expect(long members, CollectionLimits limits) {
        if (members > limits.sortedSetEntries()) {
            callSkiplist();
        }
    }

    /** Changes the name of the encoding to "skiplist", as Redis does for a large set, and for a set that SORT has read. */
    public void callSkiplist() {
        if (encoding() == Encoding.LISTPACK) {
            store.encoding(record, Encoding.SKIPLIST.scored(expires()).code);
        }
    }

    /**
     * Changes the name of the encoding from "skiplist" to "listpack" at the end of an operation. In a listpack, zeros have no sign.
     *
     * @param signedZero false if no score is -0. Then no score has to be parsed
     */
    void callListpack(boolean signedZero) {
        store.encoding(record, Encoding.LISTPACK.scored(expires()).code);
        if (isLarge() || !signedZero) {
            return;
        }
        PackedValue members = new PackedValue(store, record, hash);
        for (long place = Listpack.HEADER_BYTES; place < members.endPlace(); ) {
            long scorePlace = Listpack.next(memory, start() + place) - start();
            if (PackedScore.read(memory, start() + scorePlace) == 0) {
                replaceScore(members, scorePlace, 0, PackedScore.expiryMs(memory, start() + scorePlace));
                record = members.record();
            }
            place = Listpack.next(memory, start() + scorePlace) - start();
        }
    }

    /**
     * Adds a member that {@link #find} has just looked for without success. Its memory must not belong to this set, and its
     * score must not be NaN.
     */
    void add(MemorySegment member, long offset, int length, double itsScore, CollectionLimits limits) {
        if (length > limits.sortedSetValueBytes() || size() >= limits.sortedSetEntries()) {
            callSkiplist();
        }
        double stored = stored(itsScore);
        if (isLarge()) {
            membersToChange().add(stored, member, offset, length);
            return;
        }
        PackedValue members = new PackedValue(store, record, hash);
        insert(members, placeOf(members, stored, member, offset, length), member, offset, length, stored, NO_EXPIRY);
        record = members.record();
        growIfTooLarge();
    }

    /** See {@link ScoreTree#addDescending}. The set must be large, and its encoding "skiplist". */
    long addDescending(MemorySegment bytes, long first) {
        return isEmpty() ? first : membersToChange().addDescending(bytes, first);
    }

    /** The place for a new member. Members are often added in ascending order, so this method tries the end first. */
    private long placeOf(PackedValue members, double itsScore, MemorySegment member, long offset, int length) {
        long end = members.endPlace();
        if (PackedOrder.isBehindAll(memory, start(), start() + end, itsScore, member, offset, length)) {
            return end;
        }
        PackedOrder order = order();
        return order.place(order.countBelow(itsScore, member, offset, length), end);
    }

    /** Changes the score of the member that {@link #find} has just found. The new score must not be NaN. */
    void setScore(MemorySegment member, long offset, int length, double itsScore) {
        double newScore = stored(itsScore);
        if (isLarge()) {
            membersToChange().setScore(newScore);
            return;
        }
        PackedValue members = new PackedValue(store, record, hash);
        PackedOrder order = order();
        int rank = order.rank(found);
        int newRank = order.countBelow(newScore, member, offset, length);
        long old = found - start();
        long bytes = members.bytes();
        long place = order.place(newRank, members.endPlace());
        replaceScore(members, Listpack.next(memory, found) - start(), newScore, expiryMs());
        if (newRank != rank && newRank != rank + 1) {
            long behind = Listpack.skip(memory, members.start() + old, PackedOrder.STEP) - members.start();
            members.move(old, behind, newRank < rank ? place : place + members.bytes() - bytes);
        }
        record = members.record();
        growIfTooLarge();
    }

    /**
     * Sets the score and the expiry of a member. The score must not be NaN, and the member's memory must not belong to this set.
     *
     * @param itsExpiryMs unix time in milliseconds, or {@link #NO_EXPIRY}
     */
    void put(PackedElement member, double itsScore, long itsExpiryMs, CollectionLimits limits) {
        put(find(member.bytes(), member.offset(), member.length()), member, itsScore, itsExpiryMs, limits);
    }

    /** As the other method, with the result of {@link #find}. A packed set needs no search for a member that is known to be new. */
    void put(boolean present, PackedElement member, double itsScore, long itsExpiryMs, CollectionLimits limits) {
        long before = present ? expiryMs() : NO_EXPIRY;
        if (!present) {
            add(member.bytes(), member.offset(), member.length(), itsScore, limits);
        } else if (score() != itsScore) {
            setScore(member.bytes(), member.offset(), member.length(), itsScore);
        }
        if (before != itsExpiryMs) {
            expire(member.bytes(), member.offset(), member.length(), itsExpiryMs, limits);
        }
    }

    /** The score as Redis stores it. In a listpack, a zero loses its sign. */
    private double stored(double of) {
        return encoding() == Encoding.LISTPACK ? of + 0.0 : of;
    }

    private long insert(
            PackedValue members, long place, MemorySegment member, long offset, int length, double itsScore, long itsExpiryMs) {
        if (itsExpiryMs == NO_EXPIRY && PackedScore.isInteger(itsScore)) {
            return members.insert(place, member, offset, length, (long) itsScore);
        }
        PackedScore written = written(itsScore, itsExpiryMs);
        return members.insert(place, member, offset, length, written.bytes(), 0, written.length());
    }

    private void replaceScore(PackedValue members, long place, double newScore, long itsExpiryMs) {
        if (itsExpiryMs == NO_EXPIRY && PackedScore.isInteger(newScore)) {
            members.replace(place, (long) newScore);
        } else {
            PackedScore written = written(newScore, itsExpiryMs);
            members.replace(place, written.bytes(), 0, written.length());
        }
    }

    private PackedScore written(double itsScore, long itsExpiryMs) {
        return itsExpiryMs == NO_EXPIRY ? trees.packedScore().write(itsScore) : trees.packedScore().write(itsScore, itsExpiryMs);
    }

    private void removeAt(PackedValue members, long place, long count) {
        long from = members.start() + place;
        long elements = count * PackedOrder.STEP;
        members.remove(place, Listpack.skip(memory, from, (int) elements) - members.start(), elements);
    }

    @Override
    public boolean remove(MemorySegment member, long offset, int length) {
        boolean removed = isLarge() ? membersToChange().remove(member, offset, length) : find(member, offset, length);
        if (removed && !isLarge()) {
            PackedValue members = new PackedValue(store, record, hash);
            removeAt(members, found - start(), 1);
            record = members.record();
        }
        if (removed) {
            noteExpiries();
        }
        return removed;
    }

    /** Removes {@code count} members from a rank on. The set must have as many, and may be empty afterwards. */
    void removeRanks(long first, long count) {
        if (isLarge()) {
            ScoreTree members = membersToChange();
            for (long left = count; left > 0; ) {
                members.at(first);
                left -= members.remove(left);
            }
        } else if (count > 0) {
            PackedValue members = new PackedValue(store, record, hash);
            removeAt(members, order().place((int) first, 0), count);
            record = members.record();
        }
        noteExpiries();
    }

    /** Converts a packed set into a tree if it is larger than a packed value may be. If memory runs out, it stays packed. */
    void growIfTooLarge() {
        if (!isLarge() && store.valueLength(record) > PackedValue.BYTES_MAX) {
            grow();
        }
    }

    /** Converts a packed set of any size into a tree. */
    void grow() {
        SortedSetCursor packed =
                new SortedSetCursor(memory, start(), 0, Listpack.count(memory, start()) / PackedOrder.STEP, false, 0);
        ScoreTree members = trees.sortedSet();
        record = TreeGrowth.grow(members, store, record, hash, () -> {
            while (packed.next()) {
                PackedElement member = packed.member();
                members.put(packed.score(), member.bytes(), member.offset(), member.length());
                if (packed.expiryMs() != NO_EXPIRY) {
                    members.find(member.bytes(), member.offset(), member.length());
                    members.setExpiry(packed.expiryMs());
                }
            }
        });
    }

    // -- expiry

    @Override
    public void expire(MemorySegment member, long offset, int length, long newExpiryMs, CollectionLimits limits) {
        if (isLarge()) {
            ScoreTree members = membersToChange();
            members.find(member, offset, length);
            members.setExpiry(newExpiryMs);
        } else {
            find(member, offset, length);
            PackedValue members = new PackedValue(store, record, hash);
            replaceScore(members, Listpack.next(memory, found) - start(), score(), newExpiryMs);
            record = members.record();
            growIfTooLarge();
        }
        store.encoding(record, encoding().scored(true).code);
        noteExpiries();
    }

    /** After a change, updates the encoding, which shows whether any member expires, and tells the store when the next one does. */
    void noteExpiries() {
        if (expires()) {
            changed();
            if (!noteDeadline()) {
                store.encoding(record, encoding().code);
            }
        }
    }

    private long earliestMs() {
        if (isLarge()) {
            return members().deadlineMs();
        }
        long earliestMs = NO_EXPIRY;
        for (long at = Listpack.first(start()); !Listpack.isEnd(memory, at); at = Listpack.skip(memory, at, PackedOrder.STEP)) {
            long itsExpiryMs = PackedScore.expiryMs(memory, Listpack.next(memory, at));
            if (itsExpiryMs != NO_EXPIRY && (earliestMs == NO_EXPIRY || itsExpiryMs < earliestMs)) {
                earliestMs = itsExpiryMs;
            }
        }
        return earliestMs;
    }

    @Override
    public boolean noteDeadline() {
        long deadlineMs = earliestMs();
        if (deadlineMs != NO_EXPIRY) {
            store.fieldDeadlines().note(hash, deadlineMs);
        }
        return deadlineMs != NO_EXPIRY;
    }

    @Override
    public boolean mayHaveExpired(long nowMs) {
        long deadlineMs = expires() ? earliestMs() : NO_EXPIRY;
        return deadlineMs != NO_EXPIRY && deadlineMs < nowMs;
    }

    @Override
    public int expire(long nowMs, int max, Consumer<PackedElement> visitor) {
        if (!mayHaveExpired(nowMs)) {
            return 0;
        }
        PackedElement member = new PackedElement();
        int removed = 0;
        if (isLarge()) {
            removed = membersToChange().expire(nowMs, max, entry ->
                    visitor.accept(member.read(entry.memory(), entry.memberOffset(), entry.memberLength())));
        } else {
            long place = Listpack.HEADER_BYTES;
            while (removed < max && !Listpack.isEnd(memory, start() + place)) {
                long at = start() + place;
                long itsExpiryMs = PackedScore.expiryMs(memory, Listpack.next(memory, at));
                if (itsExpiryMs == NO_EXPIRY || itsExpiryMs >= nowMs) {
                    place = Listpack.skip(memory, at, PackedOrder.STEP) - start();
                    continue;
                }
                visitor.accept(member.read(memory, at));
                PackedValue members = new PackedValue(store, record, hash);
                removeAt(members, place, 1);
                record = members.record();
                removed++;
            }
        }
        noteExpiries();
        return removed;
    }
}
