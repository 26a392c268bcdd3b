package io.granary.slots.set;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.PackedElement;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;

/** The commands that intersect, unite and subtract sets. A result is built outside of the keyspace, and stored when it is complete. */
public final class SetAlgebraCommands {

    /** So many sets of a request keep their position between two searches. Each position takes about 500 bytes of the heap. */
    private static final int KEPT_POSITIONS_MAX = 16;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SET,
        Command.of("SINTER", "key [key ...]", SetAlgebraCommands::sinter)
                .doc("1.0.0", "O(N*M) worst case where N is the cardinality of the smallest set and M is the number of "
                        + "sets.", "Returns the members that all of several sets have.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"),
        Command.of("SINTERCARD", "numkeys key [key ...] [LIMIT limit]", SetAlgebraCommands::sintercard)
                .doc("7.0.0", "O(N*M) worst case where N is the cardinality of the smallest set and M is the number of "
                        + "sets.", "Returns the number of members that all of several sets have.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("SINTERSTORE", "destination key [key ...]", SetAlgebraCommands::sinterstore)
                .doc("1.0.0", "O(N*M) worst case where N is the cardinality of the smallest set and M is the number of "
                        + "sets.", "Stores the members that all of several sets have in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS),
        Command.of("SUNION", "key [key ...]", (SlotCall call) -> reply(call, SetAlgebraCommands::unite))
                .doc("1.0.0", "O(N) where N is the total number of elements in all given sets.",
                        "Returns the members of several sets.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"),
        Command.of("SUNIONCARD", "numkeys key [key ...] [APPROX] [LIMIT limit]", (SlotCall call) -> count(call, true))
                .doc("8.10.0", "O(N) where N is the total number of elements in all given sets.",
                        "Returns the number of members of several sets. `APPROX` also counts exactly.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("SDIFFCARD", "numkeys key [key ...] [LIMIT limit]", (SlotCall call) -> count(call, false))
                .doc("8.10.0", "O(N) where N is the total number of elements in all given sets.",
                        "Returns the number of members of the first of several sets that no other has.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("SUNIONSTORE", "destination key [key ...]",
                (SlotCall call) -> store(call, "sunionstore", SetAlgebraCommands::unite))
                .doc("1.0.0", "O(N) where N is the total number of elements in all given sets.",
                        "Stores the members of several sets in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS),
        Command.of("SDIFF", "key [key ...]", (SlotCall call) -> reply(call, SetAlgebraCommands::subtract))
                .doc("1.0.0", "O(N) where N is the total number of elements in all given sets.",
                        "Returns the members of the first of several sets that no other has.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"),
        Command.of("SDIFFSTORE", "destination key [key ...]",
                (SlotCall call) -> store(call, "sdiffstore", SetAlgebraCommands::subtract))
                .doc("1.0.0", "O(N) where N is the total number of elements in all given sets.",
                        "Stores the members of the first of several sets that no other has in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS));

    private SetAlgebraCommands() {}

    /** The sets of some keys, with null for each missing key. As in Redis, all keys are looked up and checked first. */
    private static SetValue[] sets(SlotCall call, int firstKey, int behindLast) {
        SetValue[] sets = new SetValue[behindLast - firstKey];
        for (int i = 0; i < sets.length; i++) {
            sets[i] = SetValue.toRead(call, firstKey + i);
        }
        return sets;
    }

    /** The sets from which a command makes another one. Expired members are removed first, so that replicas do not use them either. */
    private static SetValue[] sources(SlotCall call) {
        for (int i = 2; i < call.argc(); i++) {
            SetValue.asSource(call, i, call.lookupRead(i));
        }
        return sets(call, 2, call.argc());
    }

    // -- intersection

    private static void sinter(SlotCall call) {
        SetValue[] sets = sets(call, 1, call.argc());
        long mark = call.reply().buffer().mark();
        long count = intersect(sets, Long.MAX_VALUE, (member, _) -> member.reply(call.reply()));
        call.reply().setBefore(mark, count);
    }

    private static void sintercard(SlotCall call) {
        int behindKeys = behindKeys(call);
        long limit = limit(call, behindKeys, false);
        call.reply().integer(intersect(sets(call, 2, behindKeys), limit, (_, _) -> { }));
    }

    /** Reads the options of a command that counts members. Returns the most members to count. */
    private static long limit(SlotCall call, int firstOption, boolean mayApproximate) {
        long limit = 0;
        for (int i = firstOption; i < call.argc(); i++) {
            if (call.is(i, "LIMIT") && i + 1 < call.argc()) {
                limit = Arguments.atLeast(0, call.request(), ++i, "LIMIT can't be negative");
            } else if (!mayApproximate || !call.is(i, "APPROX")) {
                throw Errors.SYNTAX;
            }
        }
        return limit == 0 ? Long.MAX_VALUE : limit;
    }

    /** The argument behind the keys. The first argument is their number. */
    private static int behindKeys(SlotCall call) {
        long keys = Arguments.atLeast(1, call.request(), 1, "numkeys should be greater than 0");
        if (keys > call.argc() - 2) {
            throw Errors.err("Number of keys can't be greater than number of args");
        }
        return 2 + (int) keys;
    }

    private static void sinterstore(SlotCall call) {
        SetValue[] sets = sources(call);
        try (SetResult result = new SetResult(call, Encoding.LISTPACK)) {
            intersect(sets, Long.MAX_VALUE, result::addNew);
            result.packIntegers();
            result.store("sinterstore");
        }
    }

    /** Visits the members that all sets contain, each with its earliest expiry in any set, at most {@code limit}. Returns their number. */
    private static long intersect(SetValue[] sets, long limit, ObjLongConsumer<PackedElement> visitor) {
        if (Arrays.asList(sets).contains(null)) {
            return 0;
        }
        Arrays.sort(sets, Comparator.comparingLong(SetValue::size));
        SetCursor cursor = new SetCursor(sets[0]);
        long count = 0;
        while (count < limit && cursor.next()) {
            if (inAll(sets, cursor.member())) {
                visitor.accept(cursor.member(), earliest(sets, cursor.expiryMs()));
                count++;
            }
        }
        return count;
    }

    private static boolean inAll(SetValue[] sets, PackedElement member) {
        for (int i = 1; i < sets.length; i++) {
            if (!contains(sets, i, member)) {
                return false;
            }
        }
        return true;
    }

    /** The earliest expiry of the member that was found in all sets. */
    private static long earliest(SetValue[] sets, long inFirst) {
        long earliestMs = inFirst;
        for (int i = 1; i < sets.length; i++) {
            earliestMs = ExpiringMembers.earlier(sets[i].expiryMs(), earliestMs);
        }
        return earliestMs;
    }

    // -- union and difference

    private static void reply(SlotCall call, BiConsumer<SetValue[], SetResult> operation) {
        SetValue[] sets = sets(call, 1, call.argc());
        try (SetResult result = new SetResult(call, Encoding.INTSET)) {
            operation.accept(sets, result);
            result.reply();
        }
    }

    private static void store(SlotCall call, String event, BiConsumer<SetValue[], SetResult> operation) {
        SetValue[] sets = sources(call);
        try (SetResult result = new SetResult(call, Encoding.INTSET)) {
            operation.accept(sets, result);
            result.store(event);
        }
    }

    private static void unite(SetValue[] sets, SetResult result) {
        int largest = 0;
        long most = 0;
        for (int i = 0; i < sets.length; i++) {
            if (sets[i] != null && result.canCopy(sets[i]) && sets[i].size() > most) {
                largest = i;
                most = sets[i].size();
            }
        }
        Collections.swap(Arrays.asList(sets), 0, largest);
        for (SetValue set : sets) {
            if (set != null) {
                result.addAll(set);
            }
        }
    }

    /** Replies the number of members in a union or a difference, or the limit if there are more. */
    private static void count(SlotCall call, boolean ofUnion) {
        int behindKeys = behindKeys(call);
        long most = limit(call, behindKeys, ofUnion);
        SetValue[] sets = sets(call, 2, behindKeys);
        call.reply().integer(ofUnion ? countUnion(call, sets, most) : countDifference(sets, most));
    }

    private static long countUnion(SlotCall call, SetValue[] sets, long most) {
        try (SetResult result = new SetResult(call, Encoding.INTSET)) {
            for (SetValue set : sets) {
                SetCursor cursor = set == null ? null : new SetCursor(set);
                while (cursor != null && result.size() < most && cursor.next()) {
                    result.add(cursor.member());
                }
            }
            return result.size();
        }
    }

    private static long countDifference(SetValue[] sets, long most) {
        long count = 0;
        SetCursor cursor = sets[0] == null ? null : new SetCursor(sets[0]);
        while (cursor != null && count < most && cursor.next()) {
            count += inNoOther(sets, cursor.member()) ? 1 : 0;
        }
        return count;
    }

    private static void subtract(SetValue[] sets, SetResult result) {
        if (sets[0] == null) {
            return;
        }
        SetCursor cursor = new SetCursor(sets[0]);
        while (cursor.next()) {
            if (inNoOther(sets, cursor.member())) {
                result.addNew(cursor.member(), cursor.expiryMs());
            }
        }
    }

    private static boolean inNoOther(SetValue[] sets, PackedElement member) {
        for (int i = 1; i < sets.length; i++) {
            if (sets[i] != null && contains(sets, i, member)) {
                return false;
            }
        }
        return true;
    }

    private static boolean contains(SetValue[] sets, int i, PackedElement member) {
        return i <= KEPT_POSITIONS_MAX ? sets[i].containsNext(member) : sets[i].contains(member);
    }
}
