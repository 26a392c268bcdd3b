package io.granary.slots.list;

import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.POP;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.MultiPop;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import java.util.List;

/** The pops and moves that wait for an element if there is none. They are replicated as their variants that do not wait. */
public final class BlockingListCommands {

    private static final String TIMEOUT_IS_A_DOUBLE = "`timeout` is interpreted as a double instead of an integer.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.LIST,
        Command.of("BLPOP", "key [key ...] timeout", BlockingListCommands::blpop)
                .doc("2.0.0", "O(N) where N is the number of provided keys.",
                        "Removes the first element of the first list that has any, and waits for one if none has.")
                .flags(WRITE, BLOCKING, POP)
                .keys(RW, ACCESS, DELETE)
                .history("6.0.0", TIMEOUT_IS_A_DOUBLE),
        Command.of("BRPOP", "key [key ...] timeout", BlockingListCommands::brpop)
                .doc("2.0.0", "O(N) where N is the number of provided keys.",
                        "Removes the last element of the first list that has any, and waits for one if none has.")
                .flags(WRITE, BLOCKING, POP)
                .keys(RW, ACCESS, DELETE)
                .history("6.0.0", TIMEOUT_IS_A_DOUBLE),
        Command.of("BLMPOP", "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", BlockingListCommands::blmpop)
                .doc("7.0.0", "O(N+M) where N is the number of provided keys and M is the number of elements returned.",
                        "Removes elements from the first list that has any, and waits for one if none has.")
                .flags(WRITE, BLOCKING, POP)
                .keys(RW, ACCESS, DELETE),
        Command.of("BLMOVE", "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout", BlockingListCommands::blmove)
                .doc("6.2.0", "O(1)", "Moves an element from one list to another, and waits for one if there is none.")
                .flags(WRITE, DENYOOM, BLOCKING)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT),
        Command.of("BRPOPLPUSH", "source destination timeout", BlockingListCommands::brpoplpush)
                .doc("2.2.0", "O(1)", "Moves the last element of a list to the front of another, and waits for one if there is "
                        + "none.")
                .flags(WRITE, DENYOOM, BLOCKING)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT)
                .history("6.0.0", TIMEOUT_IS_A_DOUBLE)
                .deprecated("6.2.0", "`BLMOVE` with the `RIGHT` and `LEFT` arguments"));

    private BlockingListCommands() {}

    private static void blpop(SlotCall call) {
        pop(call, ListEnd.LEFT, BlockingListCommands::blpop);
    }

    private static void brpop(SlotCall call) {
        pop(call, ListEnd.RIGHT, BlockingListCommands::brpop);
    }

    private static void pop(SlotCall call, ListEnd end, Body<SlotCall> again) {
        int timeoutArg = call.argc() - 1;
        long timeoutMs = KeyWait.timeoutMs(call, timeoutArg);
        Request request = call.request();
        for (int i = 1; i < timeoutArg; i++) {
            ListValue list = ListValue.toWrite(call, i);
            if (list != null) {
                call.reply().array(2);
                call.reply().bulk(request.bytes(), request.offset(i), request.length(i));
                ListCommands.popElements(call, i, list, end, 1);
                if (call.recording()) {
                    call.rewrite(2).arg(end.popCommand).arg(request, i);
                }
                return;
            }
        }
        call.awaitOrReply(new KeyWait(1, timeoutArg, ValueType.LIST, timeoutMs, again));
    }

    private static void blmpop(SlotCall call) {
        MultiPop<ListEnd> pop = MultiPop.of(call, 2, ListEnd::of);
        long timeoutMs = KeyWait.timeoutMs(call, 1);
        if (!ListCommands.popFirst(call, pop)) {
            call.awaitOrReply(new KeyWait(pop.firstKey(), pop.behindKeys(), ValueType.LIST, timeoutMs, BlockingListCommands::blmpop));
        }
    }

    /** Makes the client wait for an element. If it may not wait, as in a transaction, replies at once that there is none. */
    private static void awaitMove(SlotCall call, long timeoutMs, Body<SlotCall> again) {
        if (!call.await(new KeyWait(1, 2, ValueType.LIST, timeoutMs, again))) {
            call.reply().nullBulk();
        }
    }

    private static void blmove(SlotCall call) {
        ListEnd from = ListEnd.of(call, 3);
        ListEnd to = ListEnd.of(call, 4);
        long timeoutMs = KeyWait.timeoutMs(call, 5);
        if (!ListCommands.move(call, from, to)) {
            awaitMove(call, timeoutMs, BlockingListCommands::blmove);
        } else if (call.recording()) {
            Request request = call.request();
            call.rewrite(5).arg("LMOVE").arg(request, 1).arg(request, 2).arg(request, 3).arg(request, 4);
        }
    }

    private static void brpoplpush(SlotCall call) {
        long timeoutMs = KeyWait.timeoutMs(call, 3);
        if (!ListCommands.move(call, ListEnd.RIGHT, ListEnd.LEFT)) {
            awaitMove(call, timeoutMs, BlockingListCommands::brpoplpush);
        } else if (call.recording()) {
            call.rewrite(3).arg("RPOPLPUSH").arg(call.request(), 1).arg(call.request(), 2);
        }
    }
}
