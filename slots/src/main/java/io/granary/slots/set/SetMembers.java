package io.granary.slots.set;

import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.members.MemberFamily;
import org.jspecify.annotations.Nullable;

/** The members of sets, for the commands on their expiry. */
final class SetMembers extends MemberFamily {

    static final SetMembers FAMILY = new SetMembers();

    private SetMembers() {
        super("S", "REM", "member", Group.SET, "8.12.0");
    }

    @Override
    protected @Nullable ExpiringMembers toRead(SlotCall call, int keyArg) {
        return SetValue.toRead(call, keyArg);
    }

    @Override
    protected @Nullable ExpiringMembers toWrite(SlotCall call, int keyArg) {
        return SetValue.toWrite(call, keyArg);
    }
}
