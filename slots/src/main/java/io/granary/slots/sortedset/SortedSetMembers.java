package io.granary.slots.sortedset;

import io.granary.resp.DoubleText;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.members.MemberFamily;
import io.granary.slots.packed.PackedElement;
import org.jspecify.annotations.Nullable;

/** The members of sorted sets, for the commands on their expiry. */
final class SortedSetMembers extends MemberFamily {

    static final SortedSetMembers FAMILY = new SortedSetMembers();

    private SortedSetMembers() {
        super("Z", "REM", "member", Group.SORTED_SET, "Granary 0.1.0");
    }

    /** Replicates the expiry of a member. Only while the call is recording. */
    static void repeatExpiry(SlotCall call, int keyArg, PackedElement member, long expiryMs) {
        call.rewrite(6).arg("ZPEXPIREAT").arg(call.request(), keyArg).arg(expiryMs).arg("MEMBERS").arg(1).argCopy(member);
    }

    /**
     * Replicates the score and the expiry that a member has. This is for a member that got only a part of its new data before memory ran
     * out.
     *
     * @param persisted whether the member may have lost its expiry
     */
    static void repeatState(SlotCall call, int keyArg, SortedSetValue set, PackedElement member, boolean persisted) {
        set.find(member.bytes(), member.offset(), member.length());
        call.alsoChanged(call.store(), keyArg, "zadd");
        if (!call.recording()) {
            return;
        }
        call.rewrite(4).arg("ZADD").arg(call.request(), keyArg).arg(DoubleText.of(set.score())).argCopy(member);
        if (set.expiryMs() != ExpiringMembers.NO_EXPIRY) {
            repeatExpiry(call, keyArg, member, set.expiryMs());
        } else if (persisted) {
            repeatPersist(call, keyArg, member);
        }
    }

    /** Replicates that a member has lost its expiry. Only while the call is recording. */
    static void repeatPersist(SlotCall call, int keyArg, PackedElement member) {
        call.rewrite(5).arg("ZPERSIST").arg(call.request(), keyArg).arg("MEMBERS").arg(1).argCopy(member);
    }

    @Override
    protected @Nullable ExpiringMembers toRead(SlotCall call, int keyArg) {
        return SortedSetValue.toSearch(call, keyArg);
    }

    @Override
    protected @Nullable ExpiringMembers toWrite(SlotCall call, int keyArg) {
        return SortedSetValue.toWrite(call, keyArg);
    }
}
