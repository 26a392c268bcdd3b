package io.granary.slots.set;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.FieldCollection;
import io.granary.slots.command.PackedScan;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.IntegerSet;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldEntry;
import io.granary.slots.tree.FieldTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The set in a record, as a command reads and changes it. A set of few integers is an intset, and any other small set is a
 * listpack. The encoding changes at the limits of Redis: see t_set.c. A large set is a {@link FieldTree}. The caller
 * holds the slot's lock.
 *
 * <p>A set is never left empty: a command that removes the last member removes the key.
 */
public final class SetValue extends FieldCollection implements ExpiringMembers {

    /** Members that expire before this time are invisible to the client; 0 if it sees all of them. */
    private final long visibleFromMs;

    private long expiryMs = NO_EXPIRY;
    /** The tree for {@link #containsNext}, from its first call on. */
    private @Nullable FieldTree searched;

    /** @param hash the keyed hash of the key */
    public SetValue(SlotStore store, long record, long hash) {
        this(store, record, hash, store.newTrees(), 0);
    }

    SetValue(SlotStore store, long record, long hash, Trees trees, long visibleFromMs) {
        super(store, record, hash, trees, 1);
        this.visibleFromMs = visibleFromMs;
    }

    /** The set of a key for a command that only reads it, or null if the key does not exist. */
    public static @Nullable SetValue toRead(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupRead(keyArg));
    }

    /** The set of a key for a command that changes it, or null if the key does not exist. */
    static @Nullable SetValue toWrite(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupWrite(keyArg));
    }

    /** The set in the record that a look-up of the key has returned, or null if the key does not exist. */
    public static @Nullable SetValue of(SlotCall call, int keyArg, long record) {
        return call.isPresent(record, ValueType.SET)
                ? new SetValue(call.store(), record, call.hash(keyArg), call.trees(), call.visibleFromMs()) : null;
    }

    /** As {@link #of}, for a command that stores the members elsewhere. Removes the expired ones, so that replicas do not use them. */
    public static @Nullable SetValue asSource(SlotCall call, int keyArg, long record) {
        SetValue set = of(call, keyArg, record);
        if (set == null || SetMembers.FAMILY.removeExpired(call, keyArg, set)) {
            return null;
        }
        if (set.isLarge() && call.mayRemoveExpired() && set.mayHaveExpired(call.nowMs())) {
            set.removeExpiredInThisSecond(call, keyArg);
        }
        return SetMembers.removeIfEmpty(call, keyArg, set) ? null : set;
    }

    /** The usual removal leaves these members, because a tree knows only the second of an expiry. */
    private void removeExpiredInThisSecond(SlotCall call, int keyArg) {
        try (NativeBytes names = new NativeBytes()) {
            ListpackBuilder list = new ListpackBuilder(names);
            tree().forEachExpired(call.nowMs(), each -> list.add(each.memory(), each.fieldOffset(), each.fieldLength()));
            list.end();
            PackedElement member = new PackedElement();
            for (long at = Listpack.first(0); !Listpack.isEnd(names.segment(), at); at = Listpack.skip(names.segment(), at, 1)) {
                member.read(names.segment(), at);
                remove(member.bytes(), member.offset(), member.length());
                if (call.recording()) {
                    call.precede(3).arg("SREM").arg(call.request(), keyArg).argCopy(member);
                }
                call.store().expiredField();
            }
            if (list.count() > 0) {
                call.alsoChanged(call.store(), keyArg, "sexpired");
            }
        }
    }

    /**
     * Creates an empty set for a key that does not exist. The caller must add a member at once.
     *
     * @param integer whether the first member is an integer
     * @param members how many members the command will add
     */
    static SetValue create(SlotCall call, int keyArg, boolean integer, long members) {
        CollectionLimits limits = call.settings().limits();
        Encoding encoding = integer && members <= limits.setIntegers() ? Encoding.INTSET
                : members <= limits.setEntries() ? Encoding.LISTPACK : Encoding.HASHTABLE;
        MemorySegment empty = call.scratch(IntegerSet.HEADER_BYTES);
        long record = call.put(call.store(), keyArg, SlotStore.NONE, empty, 0, writeEmpty(empty, encoding),
                encoding.kind(ValueType.SET), SlotCall.NO_EXPIRY);
        return new SetValue(call.store(), record, call.hash(keyArg), call.trees(), call.visibleFromMs());
    }

    static int writeEmpty(MemorySegment into, Encoding encoding) {
        if (encoding == Encoding.INTSET) {
            IntegerSet.writeHeader(into, 0, Short.BYTES, 0);
            return IntegerSet.HEADER_BYTES;
        }
        Listpack.writeEmpty(into, 0);
        return Listpack.EMPTY_BYTES;
    }

    /** Whether the members are stored as an intset in the format of Redis. */
    boolean isIntegerSet() {
        return store.encoding(record) == Encoding.INTSET.code;
    }

    @Override
    protected FieldTree treeOfType() {
        return trees.set();
    }

    /** A separate tree for members of large sets. Use it for an iteration during which this set is also accessed. */
    FieldTree newTree() {
        return store.newTrees().set();
    }

    MemorySegment memory() {
        return memory;
    }

    @Override
    public long size() {
        if (isLarge()) {
            return tree().size();
        }
        return isIntegerSet() ? IntegerSet.count(memory, start()) : Listpack.count(memory, start()) / step();
    }

    /** The number of members that the client sees. On a replica, for example, expired members remain until the primary removes them. */
    long visibleSize() {
        if (!mayHaveExpired(visibleFromMs)) {
            return size();
        }
        long visible = 0;
        SetCursor cursor = new SetCursor(this);
        while (cursor.next()) {
            visible++;
        }
        return visible;
    }

    boolean isVisible(long memberExpiryMs) {
        return memberExpiryMs == NO_EXPIRY || memberExpiryMs >= visibleFromMs;
    }

    /** Whether the client sees this member. Afterwards, {@link #expiryMs} returns its expiry. */
    public boolean contains(MemorySegment bytes, long offset, int length) {
        return find(bytes, offset, length) && isVisible(expiryMs);
    }

    @Override
    public boolean find(MemorySegment bytes, long offset, int length) {
        expiryMs = NO_EXPIRY;
        if (isLarge()) {
            FieldTree members = tree();
            boolean present = members.find(bytes, offset, length);
            expiryMs = present ? members.entry().expiryMs() : NO_EXPIRY;
            return present;
        }
        if (isIntegerSet()) {
            return IntegerText.is(bytes, offset, length)
                    && IntegerSet.find(memory, start(), IntegerText.parse(bytes, offset, length)) >= 0;
        }
        found = Listpack.find(memory, Listpack.first(start()), step(), bytes, offset, length);
        expiryMs = found >= 0 ? expiryOf(found) : NO_EXPIRY;
        return found >= 0;
    }

    @Override
    public long expiryMs() {
        return expiryMs;
    }

    public boolean contains(PackedElement member) {
        return contains(member.bytes(), member.offset(), member.length());
    }

    /** As {@link #contains}, for one member of another set after the other. This set must not change from the first call to the last. */
    boolean containsNext(PackedElement member) {
        if (!isLarge()) {
            return contains(member);
        }
        if (searched == null) {
            searched = open(newTree());
        }
        boolean present = searched.findNext(member.bytes(), member.offset(), member.length());
        expiryMs = present ? searched.entry().expiryMs() : NO_EXPIRY;
        return present && isVisible(expiryMs);
    }

    /** The member at an index below {@link #size}. Afterwards, {@link #expiryMs} returns its expiry. */
    PackedElement at(long index, PackedElement into) {
        expiryMs = NO_EXPIRY;
        if (isLarge()) {
            FieldTree members = tree();
            members.at(index);
            expiryMs = members.entry().expiryMs();
            return read(members.entry(), into);
        }
        if (isIntegerSet()) {
            return into.read(IntegerSet.get(memory, start(), (int) index));
        }
        long element = Listpack.skip(memory, Listpack.first(start()), (int) index * step());
        expiryMs = expiryOf(element);
        return into.read(memory, element);
    }

    /** Visits the members for one call of SSCAN. Returns the next cursor, or 0 at the end. */
    long scan(long cursor, long count, Consumer<PackedElement> visitor) {
        if (isIntegerSet()) {
            for (SetCursor all = new SetCursor(this); all.next(); ) {
                visitor.accept(all.member());
            }
            return 0;
        }
        PackedElement member = new PackedElement();
        if (!isLarge()) {
            return PackedScan.scan(store, record, step(), cursor, count, element -> {
                if (isVisible(expiryOf(element))) {
                    visitor.accept(member.read(memory, element));
                }
            });
        }
        return tree().scan(cursor, count, entry -> {
            if (isVisible(entry.expiryMs())) {
                visitor.accept(read(entry, member));
            }
        });
    }

    static PackedElement read(FieldEntry member, PackedElement into) {
        return into.read(member.memory(), member.fieldOffset(), member.fieldLength());
    }

    // -- changes

    /** Chooses the encoding before a command adds members. {@code members} counts all members in the command, new or not. */
    void expect(long members, CollectionLimits limits) {
        if (members > (isIntegerSet() ? limits.setIntegers() : limits.setEntries())) {
            packAs(encoding().hashtable());
        }
    }

    /** Adds a member. Its memory must not belong to this set. Returns whether the member is new. */
    boolean add(MemorySegment bytes, long offset, int length, CollectionLimits limits) {
        return add(bytes, offset, length, false, limits);
    }

    /** @param isNew whether the caller knows that the set lacks the member. A packed set then needs no walk over all others */
    boolean add(MemorySegment bytes, long offset, int length, boolean isNew, CollectionLimits limits) {
        if (isLarge()) {
            return treeToChange().add(bytes, offset, length);
        }
        boolean added = pack(bytes, offset, length, isNew, limits);
        growIfTooLarge();
        return added;
    }

    /** Gives this empty set the members of a large one without expiries, a leaf at a time. */
    void copy(SetValue large) {
        long head = trees.copy(large.store.head(large.record), store);
        try {
            record = store.attach(record, hash, head, Encoding.HASHTABLE.code);
        } catch (MemoryExhaustedException e) {
            store.discard(head);
            throw e;
        }
    }

    @Override
    protected void addAllTo(FieldTree members) {
        for (SetCursor packed = SetCursor.ofAll(this); packed.next(); ) {
            PackedElement member = packed.member();
            members.put(member.bytes(), member.offset(), member.length(), member.bytes(), member.offset(), 0, packed.expiryMs());
        }
    }

    private boolean pack(MemorySegment bytes, long offset, int length, boolean isNew, CollectionLimits limits) {
        if (isIntegerSet()) {
            if (IntegerText.is(bytes, offset, length)) {
                return add(IntegerText.parse(bytes, offset, length), limits);
            }
            boolean small = size() < limits.setEntries() && length <= limits.setValueBytes()
                    && IntegerMembers.longestText(memory, start()) <= limits.setValueBytes();
            packAs(small ? Encoding.LISTPACK : Encoding.HASHTABLE);
        }
        PackedValue members = new PackedValue(store, record, hash);
        if (!isNew && find(bytes, offset, length)) {
            return false;
        }
        if (encoding().isCompact() && (size() >= limits.setEntries() || length > limits.setValueBytes())) {
            members.encoding(encoding().hashtable());
        }
        if (hasExpiries()) {
            members.insert(members.endPlace(), bytes, offset, length, 0);
        } else {
            members.insert(members.endPlace(), bytes, offset, length);
        }
        record = members.record();
        return true;
    }

    boolean add(PackedElement member, CollectionLimits limits) {
        return add(member.bytes(), member.offset(), member.length(), limits);
    }

    private boolean add(long value, CollectionLimits limits) {
        int place = IntegerSet.find(memory, start(), value);
        if (place >= 0) {
            return false;
        }
        if (IntegerSet.count(memory, start()) < limits.setIntegers()) {
            record = IntegerMembers.insert(store, record, hash, -1 - place, value);
            return true;
        }
        packAs(Encoding.HASHTABLE);
        PackedValue members = new PackedValue(store, record, hash);
        members.insert(members.endPlace(), value);
        record = members.record();
        return true;
    }

    @Override
    public boolean remove(MemorySegment bytes, long offset, int length) {
        if (isLarge()) {
            boolean removed = treeToChange().remove(bytes, offset, length);
            noteExpiries();
            return removed;
        }
        if (isIntegerSet()) {
            int index = IntegerText.is(bytes, offset, length)
                    ? IntegerSet.find(memory, start(), IntegerText.parse(bytes, offset, length)) : -1;
            if (index >= 0) {
                removeAt(index);
            }
            return index >= 0;
        }
        boolean present = find(bytes, offset, length);
        if (present) {
            removeElement(found);
        }
        return present;
    }

    /** Makes sure that there is memory for the removal of a member, which must exist. */
    void prepareRemoval(MemorySegment bytes, long offset, int length) {
        if (isLarge()) {
            FieldTree members = treeToChange();
            members.find(bytes, offset, length);
            members.prepareRemoval();
        }
    }

    /** Removes the member at an index, see {@link #at}. */
    void removeAt(long index) {
        if (isLarge()) {
            FieldTree members = treeToChange();
            members.at(index);
            members.remove();
            noteExpiries();
            return;
        }
        if (isIntegerSet()) {
            record = IntegerMembers.removeAt(store, record, hash, index);
        } else {
            removeElement(Listpack.skip(memory, Listpack.first(start()), (int) index * step()));
        }
    }

    private void removeElement(long element) {
        removePacked(element);
        noteExpiries();
    }

    // -- expiry

    @Override
    public void expire(MemorySegment bytes, long offset, int length, long newExpiryMs, CollectionLimits limits) {
        if (isIntegerSet()) {
            boolean small = size() <= limits.setEntries() && limits.setValueBytes() >= IntegerText.BYTES_MAX;
            packAs(small ? Encoding.LISTPACK : Encoding.HASHTABLE);
        }
        addExpiries();
        if (isLarge()) {
            FieldTree members = treeToChange();
            members.find(bytes, offset, length);
            members.setExpiry(newExpiryMs);
        } else {
            find(bytes, offset, length);
            long old = found - start();
            long place = placeFor(newExpiryMs);
            PackedValue members = new PackedValue(store, record, hash);
            long end = members.insert(place, bytes, offset, length, Math.max(0, newExpiryMs));
            record = members.record();
            removeFormer(old, place, end);
            growIfTooLarge();
        }
        noteExpiries();
    }

    // -- encoding

    /** Gives the members another encoding. An intset becomes a listpack. */
    private void packAs(Encoding encoding) {
        if (isIntegerSet()) {
            record = IntegerMembers.toListpack(store, record, hash, encoding);
        } else {
            store.encoding(record, encoding.code);
        }
    }

    /** Converts the set into an intset if all members are integers, and not too many. */
    void packIntegers(CollectionLimits limits) {
        if (isIntegerSet() || hasExpiries() || size() == 0 || size() > Math.min(limits.setIntegers(), COMPACT_BYTES_MAX / Long.BYTES)) {
            return;
        }
        long[] values = new long[(int) size()];
        SetCursor cursor = new SetCursor(this);
        for (int i = 0; cursor.next(); i++) {
            if (!cursor.member().isInteger()) {
                return;
            }
            values[i] = cursor.member().integer();
        }
        record = IntegerMembers.overwrite(store, record, hash, values);
    }
}
