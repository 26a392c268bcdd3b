package io.granary.slots.set;

import io.granary.slots.command.CollectionLimits;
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

    /** @param encoding the encoding with which Redis begins this result; it affects the final encoding */
    SetResult(SlotCall call, Encoding encoding) {
        this.call = call;
        limits = call.settings().limits();
        workbench = call.workbench();
        MemorySegment empty = call.scratch(Long.BYTES);
        int length = SetValue.writeEmpty(empty, encoding);
        long record = workbench.insert(
                empty, 0, 0, HASH, empty, 0, length, encoding.kind(ValueType.SET), SlotCall.NO_EXPIRY);
        set = new SetValue(workbench, record, HASH);
    }

    void add(PackedElement member) {
        set.add(member, limits);
    }

    /** As the other method. A member that is added several times gets the earliest of its expiries. */
    void add(PackedElement member, long expiryMs) {
        set.add(member, limits);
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
        SetCursor cursor = new SetCursor(set);
        boolean only = set.size() > 0;
        while (only && cursor.next()) {
            only = cursor.member().isInteger();
        }
        if (only) {
            set.packIntegers(limits);
        }
    }

    void reply() {
        call.reply().set(set.size());
        SetCommands.replyMembers(call, set);
    }

    /** Stores the set in the first key, and replaces any old value. If the set is empty, removes the key. Replies the size. */
    void store(String event) {
        call.storeResult(1, call.lookupWrite(1), set.record(), set.size(), event);
    }

    @Override
    public void close() {
        workbench.remove(set.record(), HASH);
    }
}
