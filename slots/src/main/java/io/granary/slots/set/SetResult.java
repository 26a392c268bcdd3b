package io.granary.slots.set;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;

/** The result of a set operation. It stays outside of the keyspace until it is stored or replied. */
final class SetResult implements AutoCloseable {

    private static final int HASH = 1;

    private final SlotCall call;
    private final CollectionLimits limits;
    private final SlotStore workbench;
    private final SetValue set;
    private final GrowingResult growth;

    /** @param encoding the encoding with which Redis begins this result; it affects the final encoding */
    SetResult(SlotCall call, Encoding encoding) {
        this.call = call;
        limits = call.settings().limits();
        workbench = call.workbench();
        growth = GrowingResult.inPlace(call);
        MemorySegment empty = call.scratch(Long.BYTES);
        int length = SetValue.writeEmpty(empty, encoding);
        long record = workbench.insert(
                empty, 0, 0, HASH, empty, 0, length, encoding.kind(ValueType.SET), SlotCall.NO_EXPIRY);
        set = new SetValue(workbench, record, HASH);
    }

    void add(PackedElement member) {
        growth.add(member.length());
        set.add(member, limits);
    }

    /** Adds a member that the result does not have yet. */
    void addNew(PackedElement member, long expiryMs) {
        add(member, true, expiryMs);
    }

    /** Whether a result with the members of this set is a tree that is called "hashtable", in whatever order it gets its members. */
    boolean canCopy(SetValue source) {
        return source.isLarge() && !source.hasExpiries() && source.size() > Math.max(limits.setEntries(), limits.setIntegers());
    }

    /** Adds the members of a set. A member that is added several times gets the earliest of its expiries. */
    void addAll(SetValue source) {
        boolean first = size() == 0;
        if (first && canCopy(source)) {
            growth.add(call.store().memoryUsage(source.record()));
            set.copy(source);
            return;
        }
        for (SetCursor cursor = new SetCursor(source); cursor.next(); ) {
            add(cursor.member(), first, cursor.expiryMs());
        }
    }

    private void add(PackedElement member, boolean isNew, long expiryMs) {
        growth.add(member.length());
        set.add(member.bytes(), member.offset(), member.length(), isNew, limits);
        if (expiryMs != ExpiringMembers.NO_EXPIRY) {
            set.find(member.bytes(), member.offset(), member.length());
            if (set.expiryMs() == ExpiringMembers.NO_EXPIRY || set.expiryMs() > expiryMs) {
                set.expire(member.bytes(), member.offset(), member.length(), expiryMs, limits);
            }
        }
    }

    long size() {
        return set.size();
    }

    /** Converts the set into an intset if all members are integers. */
    void packIntegers() {
        set.packIntegers(limits);
    }

    void reply() {
        call.reply().set(set.size());
        SetCommands.replyMembers(call, set);
    }

    /** Stores the set in the first key, and replaces any old value. If the set is empty, removes the key. Replies the size. */
    void store(String event) {
        call.storeResult(1, call.lookupWrite(1), set.record(), set.size(), event);
    }

    /** Frees a tree at once, because event loops could make them faster than housekeeping frees them. */
    @Override
    public void close() {
        if (set.isLarge()) {
            set.open(set.treeOfType()).destroy();
            workbench.forget(set.record());
        }
        workbench.remove(set.record(), HASH);
    }
}
