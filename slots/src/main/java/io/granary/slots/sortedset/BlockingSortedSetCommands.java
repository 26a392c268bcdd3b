package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.POP;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.MultiPop;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.sortedset.SortedSetPopCommands.ScoreEnd;
import java.util.List;

/** The pops that wait for a member if there is none. They are replicated as their variants that do not wait. */
public final class BlockingSortedSetCommands {

    private static final String TIMEOUT_IS_A_DOUBLE = "`timeout` is interpreted as a double instead of an integer.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("BZPOPMIN", "key [key ...] timeout", BlockingSortedSetCommands::bzpopmin)
                .doc("5.0.0", "O(log(N)) with N being the number of elements in the sorted set.",
                        "Removes the member with the lowest score from the first sorted set that has any, and waits for one if "
                        + "none has.")
                .flags(WRITE, FAST, BLOCKING, POP)
                .keys(RW, ACCESS, DELETE)
                .history("6.0.0", TIMEOUT_IS_A_DOUBLE),
        Command.of("BZPOPMAX", "key [key ...] timeout", BlockingSortedSetCommands::bzpopmax)
                .doc("5.0.0", "O(log(N)) with N being the number of elements in the sorted set.",
                        "Removes the member with the highest score from the first sorted set that has any, and waits for one if "
                        + "none has.")
                .flags(WRITE, FAST, BLOCKING, POP)
                .keys(RW, ACCESS, DELETE)
                .history("6.0.0", TIMEOUT_IS_A_DOUBLE),
        Command.of("BZMPOP", "timeout numkeys key [key ...] <MIN | MAX> [COUNT count]", BlockingSortedSetCommands::bzmpop)
                .doc("7.0.0", "O(K) + O(M*log(N)) where K is the number of provided keys, N being the number of elements in the "
                        + "sorted set, and M being the number of elements popped.",
                        "Removes members from the first sorted set that has any, and waits for one if none has.")
                .flags(WRITE, BLOCKING, POP)
                .keys(RW, ACCESS, DELETE));

    private BlockingSortedSetCommands() {}

    private static void bzpopmin(SlotCall call) {
        pop(call, ScoreEnd.MIN, BlockingSortedSetCommands::bzpopmin);
    }

    private static void bzpopmax(SlotCall call) {
        pop(call, ScoreEnd.MAX, BlockingSortedSetCommands::bzpopmax);
    }

    private static void pop(SlotCall call, ScoreEnd end, Body<SlotCall> again) {
        int timeoutArg = call.argc() - 1;
        long timeoutMs = KeyWait.timeoutMs(call, timeoutArg);
        Request request = call.request();
        for (int i = 1; i < timeoutArg; i++) {
            SortedSetValue set = SortedSetValue.toWrite(call, i);
            if (set != null) {
                call.reply().array(3);
                call.reply().bulk(request.bytes(), request.offset(i), request.length(i));
                SortedSetPopCommands.popAndReply(call, i, set, end, 1, false);
                if (call.recording()) {
                    call.rewrite(2).arg(end.command).arg(request, i);
                }
                return;
            }
        }
        call.awaitOrReply(new KeyWait(1, timeoutArg, ValueType.SORTED_SET, timeoutMs, again));
    }

    private static void bzmpop(SlotCall call) {
        MultiPop<ScoreEnd> pop = MultiPop.of(call, 2, ScoreEnd::of);
        long timeoutMs = KeyWait.timeoutMs(call, 1);
        if (!SortedSetPopCommands.popFirst(call, pop)) {
            call.awaitOrReply(
                    new KeyWait(pop.firstKey(), pop.behindKeys(), ValueType.SORTED_SET, timeoutMs, BlockingSortedSetCommands::bzmpop));
        }
    }
}
