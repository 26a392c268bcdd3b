package io.granary.slots.list;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.POP;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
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
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on both ends of lists: pushes, pops, and moves from one list to another. */
public final class ListCommands {

    private static final String PUSH_COMPLEXITY =
            "O(1) for each element added, so O(N) to add N elements when the command is called with multiple arguments.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.LIST,
        Command.of("LPUSH", "key element [element ...]", (SlotCall call) -> push(call, ListEnd.LEFT, false))
                .doc("1.0.0", PUSH_COMPLEXITY, "Prepends elements to a list, which is created if the key is missing.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT)
                .history("2.4.0", "Accepts multiple `element` arguments."),
        Command.of("RPUSH", "key element [element ...]", (SlotCall call) -> push(call, ListEnd.RIGHT, false))
                .doc("1.0.0", PUSH_COMPLEXITY, "Appends elements to a list, which is created if the key is missing.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT)
                .history("2.4.0", "Accepts multiple `element` arguments."),
        Command.of("LPUSHX", "key element [element ...]", (SlotCall call) -> push(call, ListEnd.LEFT, true))
                .doc("2.2.0", PUSH_COMPLEXITY, "Prepends elements to a list that exists.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT)
                .history("4.0.0", "Accepts multiple `element` arguments."),
        Command.of("RPUSHX", "key element [element ...]", (SlotCall call) -> push(call, ListEnd.RIGHT, true))
                .doc("2.2.0", PUSH_COMPLEXITY, "Appends elements to a list that exists.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT)
                .history("4.0.0", "Accepts multiple `element` arguments."),
        Command.of("LPOP", "key [count]", (SlotCall call) -> pop(call, ListEnd.LEFT))
                .doc("1.0.0", "O(N) where N is the number of elements returned",
                        "Removes the first elements of a list and returns them.")
                .flags(WRITE, FAST, POP)
                .keys(RW, ACCESS, DELETE)
                .history("6.2.0", "Added the `count` argument."),
        Command.of("RPOP", "key [count]", (SlotCall call) -> pop(call, ListEnd.RIGHT))
                .doc("1.0.0", "O(N) where N is the number of elements returned",
                        "Removes the last elements of a list and returns them.")
                .flags(WRITE, FAST, POP)
                .keys(RW, ACCESS, DELETE)
                .history("6.2.0", "Added the `count` argument."),
        Command.of("LMPOP", "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", ListCommands::lmpop)
                .doc("7.0.0", "O(N+M) where N is the number of provided keys and M is the number of elements returned.",
                        "Removes elements from the first list that has any and returns them.")
                .flags(WRITE, POP)
                .keys(RW, ACCESS, DELETE),
        Command.of("LMOVE", "source destination <LEFT | RIGHT> <LEFT | RIGHT>", ListCommands::lmove)
                .doc("6.2.0", "O(1)", "Moves an element from one list to another and returns it.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT),
        Command.of("RPOPLPUSH", "source destination", (SlotCall call) -> replyMoved(call, ListEnd.RIGHT, ListEnd.LEFT))
                .doc("1.2.0", "O(1)", "Moves the last element of a list to the front of another and returns it.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT)
                .deprecated("6.2.0", "`LMOVE` with the `RIGHT` and `LEFT` arguments"));

    private ListCommands() {}

    // -- push

    private static void push(SlotCall call, ListEnd end, boolean onlyIfPresent) {
        Request request = call.request();
        ListValue found = ListValue.toWrite(call, 1);
        if (found == null && onlyIfPresent) {
            DeliveryLog.apply(call);
            call.reply().integer(0);
            return;
        }
        ListValue list = found != null ? found : ListValue.create(call, 1);
        list.grow(call.argc() - 2L, Arguments.bytes(request, 2), call.settings().limits());
        int i = 2;
        try {
            for (; i < call.argc(); i++) {
                list.push(end, request.bytes(), request.offset(i), request.length(i));
                call.changedMany(1);
            }
        } catch (MemoryExhaustedException full) {
            call.keepPart(list.record(), list.size() == 0, i, end.pushed);
            throw full;
        }
        call.alsoChanged(call.store(), 1, end.pushed);
        call.reply().integer(list.size());
    }

    // -- pop

    private static void pop(SlotCall call, ListEnd end) {
        if (call.argc() > 3) {
            throw Errors.wrongArity(end.popped);
        }
        boolean many = call.argc() == 3;
        long count = many ? Arguments.count(call.request(), 2) : 1;
        ListValue list = ListValue.toWrite(call, 1);
        if (list == null) {
            if (many) {
                call.reply().nullArray();
            } else {
                call.reply().nullBulk();
            }
        } else if (many) {
            popAndReply(call, 1, list, end, count);
        } else {
            popElements(call, 1, list, end, 1);
        }
    }

    /** Replies the elements as an array, and removes them. */
    static void popAndReply(SlotCall call, int keyArg, ListValue list, ListEnd end, long count) {
        long popped = Math.min(count, list.size());
        call.reply().array(popped);
        if (popped > 0) {
            popElements(call, keyArg, list, end, popped);
        }
    }

    /** Replies elements one by one, and removes them. The list must have this many. */
    static void popElements(SlotCall call, int keyArg, ListValue list, ListEnd end, long count) {
        try (PoppedElements.Builder popped = DeliveryLog.beginPop(call, end.origin, list.record())) {
            ListCursor cursor = list.readFrom(end == ListEnd.LEFT ? 0 : list.size() - 1, end == ListEnd.RIGHT && count > 1);
            for (long i = 0; i < count && cursor.next(); i++) {
                cursor.element().reply(call.reply());
                if (popped != null) {
                    popped.add(cursor.element());
                }
            }
            removeAtEnd(call, keyArg, list, end, count);
            DeliveryLog.endPop(call, popped);
        }
    }

    private static void removeAtEnd(SlotCall call, int keyArg, ListValue list, ListEnd end, long count) {
        long size = list.size();
        // The last elements go with their key. A job queue would otherwise move its record for each job.
        if (count < size) {
            list.remove(end == ListEnd.LEFT ? 0 : size - count, count);
        }
        call.changed(keyArg, end.popped, count);
        if (count < size) {
            list.shrink(call.settings().limits());
        } else {
            call.removeEmpty(keyArg, list.record());
        }
    }

    /** Updates a list after a removal. An empty list loses its key. A list that has become small may get its first encoding again. */
    static void afterRemoval(SlotCall call, int keyArg, ListValue list) {
        if (list.size() == 0) {
            call.removeEmpty(keyArg, list.record());
        } else {
            list.shrink(call.settings().limits());
        }
    }

    private static void lmpop(SlotCall call) {
        if (!popFirst(call, MultiPop.of(call, 1, ListEnd::of))) {
            call.reply().nullArray();
        }
    }

    /** Pops from the first existing list, and replies its key and the elements. Returns false if none of the lists exists. */
    static boolean popFirst(SlotCall call, MultiPop<ListEnd> pop) {
        Request request = call.request();
        for (int i = pop.firstKey(); i < pop.behindKeys(); i++) {
            ListValue list = ListValue.toWrite(call, i);
            if (list != null) {
                long popped = Math.min(pop.count(), list.size());
                call.reply().array(2);
                call.reply().bulk(request.bytes(), request.offset(i), request.length(i));
                popAndReply(call, i, list, pop.end(), pop.count());
                if (call.recording()) {
                    call.rewrite(3).arg(pop.end().popCommand).arg(request, i).arg(popped);
                }
                return true;
            }
        }
        return false;
    }

    // -- move

    private static void lmove(SlotCall call) {
        ListEnd from = ListEnd.of(call, 3);
        replyMoved(call, from, ListEnd.of(call, 4));
    }

    private static void replyMoved(SlotCall call, ListEnd from, ListEnd to) {
        if (!move(call, from, to)) {
            call.reply().nullBulk();
        }
    }

    /** Moves an element and replies it. Returns false, without a reply, if the source does not exist. */
    static boolean move(SlotCall call, ListEnd from, ListEnd to) {
        ListValue source = ListValue.toWrite(call, 1);
        if (source == null) {
            return false;
        }
        long targetRecord = call.lookupWrite(2);
        ListValue target = targetRecord == source.record() ? source : ListValue.of(call, 2, targetRecord);
        long moved = from == ListEnd.LEFT ? 0 : source.size() - 1;
        source.prepareRemoval(moved, 1);
        ListCursor cursor = source.from(moved, false);
        cursor.next();
        try (Arena arena = new GatedArena()) {
            // the element is copied, because a change may move the list that contains it
            MemorySegment copy = cursor.element().copyIn(arena);
            pushMoved(call, target, to, copy, (int) copy.byteSize());
            call.reply().bulk(copy, 0, copy.byteSize());
        }
        if (target == source && to == ListEnd.LEFT && from == ListEnd.LEFT) {
            source.remove(1, 1);
        } else if (target == source && from == ListEnd.RIGHT && to == ListEnd.RIGHT) {
            source.remove(source.size() - 2, 1);
        } else {
            source.remove(from == ListEnd.LEFT ? 0 : source.size() - 1, 1);
        }
        call.changed(1, from.popped);
        afterRemoval(call, 1, source);
        return true;
    }

    private static void pushMoved(SlotCall call, @Nullable ListValue found, ListEnd end, MemorySegment element, int length) {
        ListValue target = found != null ? found : ListValue.create(call, 2);
        target.grow(1, length, call.settings().limits());
        try {
            target.push(end, element, 0, length);
        } catch (MemoryExhaustedException full) {
            if (found == null) {
                call.store().remove(target.record(), call.hash(2));
            }
            throw full;
        }
        call.alsoChanged(call.store(), 2, end.pushed);
    }
}
