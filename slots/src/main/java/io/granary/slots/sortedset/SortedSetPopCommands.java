package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.POP;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.DeliveryLog;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.MultiPop;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.PoppedElements;
import java.util.List;

/** The commands that remove the members with the lowest or the highest scores and return them. */
public final class SortedSetPopCommands {

    private static final String POP_COMPLEXITY =
            "O(log(N)*M) with N being the number of elements in the sorted set, and M being the number of elements popped.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZPOPMIN", "key [count]", (SlotCall call) -> pop(call, ScoreEnd.MIN))
                .doc("5.0.0", POP_COMPLEXITY, "Removes the members with the lowest scores and returns them.")
                .flags(WRITE, FAST, POP)
                .keys(RW, ACCESS, DELETE),
        Command.of("ZPOPMAX", "key [count]", (SlotCall call) -> pop(call, ScoreEnd.MAX))
                .doc("5.0.0", POP_COMPLEXITY, "Removes the members with the highest scores and returns them.")
                .flags(WRITE, FAST, POP)
                .keys(RW, ACCESS, DELETE),
        Command.of("ZMPOP", "numkeys key [key ...] <MIN | MAX> [COUNT count]", SortedSetPopCommands::zmpop)
                .doc("7.0.0", "O(K) + O(M*log(N)) where K is the number of provided keys, N being the number of elements in the "
                        + "sorted set, and M being the number of elements popped.",
                        "Removes members from the first sorted set that has any and returns them.")
                .flags(WRITE, POP)
                .keys(RW, ACCESS, DELETE));

    private SortedSetPopCommands() {}

    /** The end of a sorted set at which a command removes members. */
    enum ScoreEnd {
        MIN("ZPOPMIN", "zpopmin"),
        MAX("ZPOPMAX", "zpopmax");

        private static final ScoreEnd[] ALL = values();

        final String command;
        final String event;

        ScoreEnd(String command, String event) {
            this.command = command;
            this.event = event;
        }

        static ScoreEnd of(SlotCall call, int arg) {
            return Arguments.named(call.request(), arg, ALL, Errors.SYNTAX);
        }
    }

    private static void pop(SlotCall call, ScoreEnd end) {
        if (call.argc() > 3) {
            throw Errors.SYNTAX;
        }
        boolean many = call.argc() == 3;
        long count = many ? Arguments.count(call.request(), 2) : 1;
        SortedSetValue set = SortedSetValue.toWrite(call, 1);
        if (set == null || count == 0) {
            call.reply().array(0);
            return;
        }
        long popped = Math.min(count, set.size());
        boolean pairs = many && call.reply().resp3();
        call.reply().array(pairs ? popped : popped * 2);
        popAndReply(call, 1, set, end, popped, pairs);
    }

    /** Removes members and replies them with their scores, as pairs if requested. The set must have this many members. */
    static void popAndReply(SlotCall call, int keyArg, SortedSetValue set, ScoreEnd end, long count, boolean pairs) {
        long size = set.size();
        try (PoppedElements.Builder popped = DeliveryLog.beginPop(call, PoppedElements.Origin.SORTED_SET, set.record())) {
            SortedSetCursor cursor = set.cursor(end == ScoreEnd.MIN ? 0 : size - 1, count, end == ScoreEnd.MAX);
            while (cursor.next()) {
                if (pairs) {
                    call.reply().array(2);
                }
                cursor.member().reply(call.reply());
                call.reply().dbl(cursor.score());
                if (popped != null) {
                    popped.add(cursor.member(), cursor.score());
                }
            }
            MemberRemoval.remove(call, keyArg, set, end == ScoreEnd.MIN ? 0 : size - count, count, end.event);
            DeliveryLog.endPop(call, popped);
        }
    }

    private static void zmpop(SlotCall call) {
        if (!popFirst(call, MultiPop.of(call, 1, ScoreEnd::of))) {
            call.reply().nullArray();
        }
    }

    /** Pops from the first existing sorted set, and replies its key and the members. Returns false if none of the sets exists. */
    static boolean popFirst(SlotCall call, MultiPop<ScoreEnd> pop) {
        Request request = call.request();
        for (int i = pop.firstKey(); i < pop.behindKeys(); i++) {
            SortedSetValue set = SortedSetValue.toWrite(call, i);
            if (set != null) {
                long popped = Math.min(pop.count(), set.size());
                call.reply().array(2);
                call.reply().bulk(request.bytes(), request.offset(i), request.length(i));
                call.reply().array(popped);
                popAndReply(call, i, set, pop.end(), popped, true);
                if (call.recording()) {
                    call.rewrite(3).arg(pop.end().command).arg(request, i).arg(popped);
                }
                return true;
            }
        }
        return false;
    }
}
