package io.granary.slots.sortedset;

import io.granary.resp.DoubleText;
import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.members.MemberFamily;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.PackedElement;
import org.jspecify.annotations.Nullable;

/** Moves members with their expiries from the sorted set of the first key to that of the second, and replies them. */
final class MemberMove implements AutoCloseable {

    private static final int SOURCE = 1;
    private static final int TARGET = 2;

    /** In the list of moved members, the expiry of a member that has lost its expiry in the target. */
    private static final long PERSISTED = 0;

    private final SlotCall call;
    private final SortedSetValue source;
    private final MemberList moved = new MemberList();
    private final boolean same;
    private @Nullable SortedSetValue target;

    /** Throws an error if the target has a value of another type. */
    MemberMove(SlotCall call, SortedSetValue source) {
        this.call = call;
        this.source = source;
        target = SortedSetValue.toWrite(call, TARGET);
        same = target != null && target.record() == source.record();
    }

    boolean targetHas(PackedElement member) {
        return target != null && target.find(member.bytes(), member.offset(), member.length());
    }

    /** Moves a member. Its memory must not belong to one of the sets. Does nothing if both keys are the same. */
    void move(PackedElement member, double score, long expiryMs) {
        if (same) {
            return;
        }
        boolean persists = expiryMs == ExpiringMembers.NO_EXPIRY && targetHas(member)
                && target != null && target.expiryMs() != ExpiringMembers.NO_EXPIRY;
        try {
            if (target == null) {
                target = SortedSetValue.create(call, TARGET);
            }
            target.put(member, score, expiryMs, call.settings().limits());
            source.remove(member.bytes(), member.offset(), member.length());
            moved.add(member, score, persists ? PERSISTED : expiryMs);
        } catch (MemoryExhaustedException full) {
            moved.end();
            SortedSetValue reached = targetHas(member) ? target : null;
            report();
            if (reached != null) {
                SortedSetMembers.repeatState(call, TARGET, reached, member, persists);
            }
            throw full;
        }
    }

    /** Replies the moved members, or null if there are none. */
    void end() {
        moved.end();
        if (moved.count() == 0) {
            call.reply().nullArray();
            return;
        }
        report();
        call.reply().array(moved.count());
        moved.forEach((member, score, _) -> {
            call.reply().array(2);
            member.reply(call.reply());
            call.reply().dbl(score);
        });
    }

    private void report() {
        if (target != null && target.size() == 0) {
            // there was no memory for its first member
            call.store().remove(target.record(), call.hash(TARGET));
        }
        if (moved.count() > 0) {
            call.changedMany(moved.count());
            call.alsoChanged(call.store(), SOURCE, "zrem");
            call.alsoChanged(call.store(), TARGET, "zadd");
            if (call.recording()) {
                repeat((int) moved.count());
            }
            MemberFamily.removeIfEmpty(call, SOURCE, source);
        }
    }

    /** Replicates the move with commands of Redis 7.4, unless members expire. */
    private void repeat(int count) {
        Effects removal = call.rewrite(2 + count).arg("ZREM").arg(call.request(), SOURCE);
        moved.forEach((member, _, _) -> removal.argCopy(member));
        Effects addition = call.rewrite(2 + 2 * count).arg("ZADD").arg(call.request(), TARGET);
        moved.forEach((member, score, _) -> addition.arg(DoubleText.of(score)).argCopy(member));
        moved.forEach((member, _, expiryMs) -> {
            if (expiryMs == PERSISTED) {
                SortedSetMembers.repeatPersist(call, TARGET, member);
            } else if (expiryMs != ExpiringMembers.NO_EXPIRY) {
                SortedSetMembers.repeatExpiry(call, TARGET, member, expiryMs);
            }
        });
    }

    @Override
    public void close() {
        moved.close();
    }
}
