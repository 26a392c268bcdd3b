package io.granary.slots.hash;

import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.members.MemberFamily;
import org.jspecify.annotations.Nullable;

/** The fields of hashes, for the commands that remove them or concern their expiry. */
final class HashFields extends MemberFamily {

    static final HashFields FAMILY = new HashFields();

    private HashFields() {
        super("H", "DEL", "field", Group.HASH, "7.4.0");
    }

    @Override
    protected @Nullable ExpiringMembers toRead(SlotCall call, int keyArg) {
        return HashValue.toRead(call, keyArg);
    }

    @Override
    protected @Nullable ExpiringMembers toWrite(SlotCall call, int keyArg) {
        return HashValue.toWrite(call, keyArg);
    }

    /** As in Redis, the encoding changes even if no field gets an expiry. */
    @Override
    protected void prepare(ExpiringMembers members) {
        ((HashValue) members).addExpiries();
    }
}
