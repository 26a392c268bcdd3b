package io.granary.slots.set;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.ElementScan;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.RandomRanks;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that return or remove random members of a set, and SSCAN. */
public final class SetRandomCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SET,
        Command.of("SPOP", "key [count]", SetRandomCommands::spop)
                .doc("1.0.0", "Without the count argument O(1), otherwise O(N) where N is the value of the passed count.",
                        "Removes random members from a set and returns them.")
                .flags(WRITE, FAST)
                .keys(RW, ACCESS, DELETE)
                .tips("nondeterministic_output")
                .history("3.2.0", "Added the `count` argument."),
        Command.of("SRANDMEMBER", "key [count]", SetRandomCommands::srandmember)
                .doc("1.0.0", "Without the count argument O(1), otherwise O(N) where N is the absolute value of the passed "
                        + "count.", "Returns random members of a set.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output")
                .history("2.6.0", "Added the optional `count` argument."),
        Command.of("SSCAN", "key cursor [MATCH pattern] [COUNT count]", SetRandomCommands::sscan)
                .doc("2.8.0", "O(1) for every call. O(N) for a complete iteration, including enough command calls for the "
                        + "cursor to return back to 0. N is the number of elements inside the collection.",
                        "Iterates over the members of a set.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output"));

    /** The maximum number of members in one replicated SREM. */
    private static final int REPLICATED_MEMBERS_MAX = 1024;

    private SetRandomCommands() {}

    private static void spop(SlotCall call) {
        if (call.argc() == 2) {
            popOne(call);
        } else if (call.argc() == 3) {
            popMany(call);
        } else {
            throw Errors.SYNTAX;
        }
    }

    /** Removes the expired members, if this node may do so. Returns null if the client then sees no member. */
    private static @Nullable SetValue withoutExpired(SlotCall call, @Nullable SetValue set) {
        return set == null || SetMembers.FAMILY.removeExpired(call, 1, set) || set.visibleSize() == 0 ? null : set;
    }

    private static void popOne(SlotCall call) {
        SetValue set = withoutExpired(call, SetValue.toWrite(call, 1));
        if (set == null) {
            call.reply().nullBulk();
            return;
        }
        PackedElement member = new PackedElement();
        long index = any(call, set, member);
        member.reply(call.reply());
        NativeBytes removed = call.buffer(0);
        removed.append(member.bytes(), member.offset(), member.length());
        set.removeAt(index);
        if (call.recording()) {
            call.rewrite(3).arg("SREM").arg(call.request(), 1).argCopy(removed.segment(), 0, removed.length());
        }
        call.changed(1, "spop");
        if (set.size() == 0) {
            call.removeEmpty(1, set.record());
        }
    }

    private static void popMany(SlotCall call) {
        long count = Arguments.count(call.request(), 2);
        SetValue set = withoutExpired(call, SetValue.toWrite(call, 1));
        if (set == null || count == 0) {
            call.reply().set(0);
            return;
        }
        long size = set.visibleSize();
        call.reply().set(Math.min(count, size));
        if (count >= size) {
            SetCommands.replyMembers(call, set);
            call.changed(1, "spop", size);
            call.removeEmpty(1, set.record());
            if (call.recording()) {
                call.rewriteAsDeletion(call.settings().lazyServerDelete());
            }
            return;
        }
        try {
            for (long left = count; left > 0; ) {
                left -= popSome(call, set, (int) Math.min(left, REPLICATED_MEMBERS_MAX));
            }
        } finally {
            if (call.changes() > 0) {
                call.alsoChanged(call.store(), 1, "spop");
            }
        }
    }

    /** Removes and replies members, at most {@code most}. Returns their number. If memory runs out, replicates those that are removed. */
    private static int popSome(SlotCall call, SetValue set, int most) {
        PackedElement member = new PackedElement();
        long[] ranks = RandomRanks.distinct(call.random(), set.size(), most);
        if (set.hasExpiries()) {
            ranks = Arrays.stream(ranks).filter(rank -> {
                set.at(rank, member);
                return set.isVisible(set.expiryMs());
            }).toArray();
        }
        int count = ranks.length;
        if (count == 0) {
            return 0;
        }
        NativeBytes removed = call.buffer(0);
        ListpackBuilder members = new ListpackBuilder(removed);
        long end = removed.length();
        int left = count;
        try {
            for (; left > 0; left--) {
                set.at(ranks[left - 1], member);
                member.reply(call.reply());
                members.add(member.bytes(), member.offset(), member.length());
                set.removeAt(ranks[left - 1]);
                end = removed.length();
            }
        } finally {
            call.changedMany(count - left);
            if (call.recording() && left < count) {
                Listpack.writeEnd(removed.resize(end + 1), end);
                call.rewrite(2 + count - left).arg("SREM").arg(call.request(), 1).elements(removed.segment(), 0);
            }
        }
        return count;
    }

    private static void srandmember(SlotCall call) {
        if (call.argc() > 3) {
            throw Errors.SYNTAX;
        }
        boolean many = call.argc() == 3;
        long count = many ? Arguments.signedCount(call.request(), 2) : 1;
        SetValue set = withoutExpired(call, SetValue.toRead(call, 1));
        if (!many) {
            if (set == null) {
                call.reply().nullBulk();
            } else {
                replyAny(call, set, new PackedElement());
            }
        } else if (set == null || count == 0) {
            call.reply().array(0);
        } else if (count < 0) {
            replyWithRepetition(call, set, -count);
        } else if (count >= set.visibleSize()) {
            call.reply().array(set.visibleSize());
            SetCommands.replyMembers(call, set);
        } else {
            replyDistinct(call, set, count);
        }
    }

    /**
     * Reads a random member that the client sees, and returns its index. A large set may still contain members that have expired less
     * than a second ago.
     */
    private static long any(SlotCall call, SetValue set, PackedElement into) {
        long index;
        do {
            index = call.random().nextLong(set.size());
            set.at(index, into);
        } while (!set.isVisible(set.expiryMs()));
        return index;
    }

    private static void replyAny(SlotCall call, SetValue set, PackedElement member) {
        any(call, set, member);
        member.reply(call.reply());
    }

    private static void replyWithRepetition(SlotCall call, SetValue set, long count) {
        PackedElement member = new PackedElement();
        call.reply().array(count);
        for (long i = 0; i < count; i++) {
            replyAny(call, set, member);
        }
    }

    private static void replyDistinct(SlotCall call, SetValue set, long count) {
        call.reply().array(count);
        if (set.isLarge() && RandomRanks.areFew(set.size(), count) && set.visibleSize() == set.size()) {
            PackedElement member = new PackedElement();
            RandomRanks.forEach(call.random(), set.size(), count, rank -> {
                set.at(rank, member);
                member.reply(call.reply());
            });
            return;
        }
        SetCursor cursor = new SetCursor(set);
        long[] next = {0};
        RandomRanks.forEach(call.random(), set.visibleSize(), count, rank -> {
            for (; next[0] <= rank; next[0]++) {
                cursor.next();
            }
            cursor.member().reply(call.reply());
        });
    }

    private static void sscan(SlotCall call) {
        ElementScan scan = ElementScan.of(call, ValueType.SET);
        SetValue set = SetValue.toRead(call, 1);
        scan.begin(set != null);
        scan.end(set == null ? 0 : set.scan(scan.cursor(), scan.count(), member -> reply(call, scan, member)));
    }

    private static void reply(SlotCall call, ElementScan scan, PackedElement member) {
        if (scan.matches(member.bytes(), member.offset(), member.length())) {
            member.reply(call.reply());
            scan.replied(1);
        }
    }
}
