package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.sortedset.MemberRange.Ranks;
import io.granary.slots.sortedset.SortedSetPopCommands.ScoreEnd;
import java.util.List;

/** ZMOVE, BZMOVE and ZMOVEMEMBER of Redis 8.12: they move members with their scores from one sorted set to another. */
public final class SortedSetMoveCommands {

    private static final String COMPLEXITY =
            "O(log(N)*M) with N being the number of elements in both sorted sets, and M being the number of elements moved.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZMOVE", "source destination <MIN | MAX | BYSCORE min:double max:double> [COUNT count]",
                        SortedSetMoveCommands::zmove)
                .doc("8.12.0", COMPLEXITY, "Moves members of a sorted set by their scores to another, and returns them.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, UPDATE)
                .arity(-4),
        Command.of("BZMOVE", "source destination <MIN | MAX> timeout [COUNT count]", SortedSetMoveCommands::bzmove)
                .doc("8.12.0", COMPLEXITY,
                        "Moves members of a sorted set by their scores to another, and waits for one if there is none.")
                .flags(WRITE, DENYOOM, BLOCKING)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, UPDATE),
        Command.of("ZMOVEMEMBER", "source destination [NX | XX] MEMBERS <nummembers member [member ...]>",
                        SortedSetMoveCommands::zmovemember)
                .doc("8.12.0", COMPLEXITY, "Moves members of a sorted set to another, and returns them.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, UPDATE));

    private static final int SOURCE = 1;
    private static final int MODE = 3;
    private static final String COUNT_REFUSAL = "count should be greater than 0";

    private SortedSetMoveCommands() {}

    private static long count(SlotCall call, int arg) {
        if (arg == call.argc()) {
            return 0;
        }
        if (arg + 2 != call.argc() || !call.is(arg, "COUNT")) {
            throw Errors.SYNTAX;
        }
        return Arguments.atLeast(1, call.request(), arg + 1, COUNT_REFUSAL);
    }

    private static void zmove(SlotCall call) {
        if (call.is(MODE, "BYSCORE")) {
            if (call.argc() < MODE + 3) {
                throw Errors.SYNTAX;
            }
            MemberRange range = MemberRange.ByScore.of(call.request(), MODE + 1, MODE + 2);
            long count = count(call, MODE + 3);
            SortedSetValue source = SortedSetValue.toWrite(call, SOURCE);
            if (source == null) {
                call.reply().nullArray();
                return;
            }
            Ranks ranks = range.in(source);
            move(call, source, new Selection(ranks.from(), count == 0 ? ranks.count() : Math.min(count, ranks.count()), false));
            return;
        }
        ScoreEnd end = ScoreEnd.of(call, MODE);
        if (!moveEnd(call, end, count(call, MODE + 1))) {
            call.reply().nullArray();
        }
    }

    private static void bzmove(SlotCall call) {
        ScoreEnd end = ScoreEnd.of(call, MODE);
        long timeoutMs = KeyWait.timeoutMs(call, MODE + 1);
        long count = count(call, MODE + 2);
        if (!moveEnd(call, end, count)) {
            call.awaitOrReply(new KeyWait(SOURCE, SOURCE + 1, ValueType.SORTED_SET, timeoutMs, SortedSetMoveCommands::bzmove));
        }
    }

    private static boolean moveEnd(SlotCall call, ScoreEnd end, long count) {
        SortedSetValue source = SortedSetValue.toWrite(call, SOURCE);
        if (source == null) {
            return false;
        }
        long moved = Math.min(Math.max(1, count), source.size());
        move(call, source, end == ScoreEnd.MIN ? new Selection(0, moved, false) : new Selection(source.size() - 1, moved, true));
        return true;
    }

    /** Neighbouring members of a set, from a rank on. */
    private record Selection(long first, long count, boolean descending) {}

    private static void move(SlotCall call, SortedSetValue source, Selection selection) {
        try (MemberList selected = new MemberList(); MemberMove move = new MemberMove(call, source)) {
            SortedSetCursor cursor = source.cursor(selection.first, selection.count, selection.descending);
            while (cursor.next()) {
                selected.add(cursor.member(), cursor.score(), cursor.expiryMs());
            }
            selected.end();
            selected.forEach(move::move);
            move.end();
        }
    }

    private static void zmovemember(SlotCall call) {
        Request request = call.request();
        int at = MODE;
        boolean onlyNew = false;
        boolean onlyPresent = false;
        for (; at < call.argc() && !call.is(at, "MEMBERS"); at++) {
            if (call.is(at, "NX")) {
                onlyNew = true;
            } else if (call.is(at, "XX")) {
                onlyPresent = true;
            } else {
                throw Errors.SYNTAX;
            }
        }
        if (at + 1 >= call.argc()) {
            throw Errors.err("Mandatory argument MEMBERS is missing");
        }
        if (onlyNew && onlyPresent) {
            throw Errors.err("XX and NX options at the same time are not compatible");
        }
        int first = at + 2;
        long members = Arguments.atLeast(1, request, at + 1, "Number of members must be a positive integer");
        if (members != call.argc() - first) {
            throw Errors.err("The `nummembers` parameter must match the number of arguments");
        }
        SortedSetValue source = SortedSetValue.toWrite(call, SOURCE);
        if (source == null) {
            call.reply().nullArray();
            return;
        }
        PackedElement member = new PackedElement();
        try (MemberMove move = new MemberMove(call, source)) {
            for (int i = first; i < call.argc(); i++) {
                member.read(request.bytes(), request.offset(i), request.length(i));
                boolean wanted = (!onlyNew && !onlyPresent) || move.targetHas(member) == onlyPresent;
                if (wanted && source.find(member.bytes(), member.offset(), member.length())) {
                    move.move(member, source.score(), source.expiryMs());
                }
            }
            move.end();
        }
    }
}
