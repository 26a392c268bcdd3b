package io.granary.slots.list;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;

/** The commands that read and change elements of a list by their index or value. */
public final class ListElementCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.LIST,
        Command.of("LLEN", "key", ListElementCommands::llen)
                .doc("1.0.0", "O(1)", "Returns the length of a list.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("LINDEX", "key index", ListElementCommands::lindex)
                .doc("1.0.0", "O(N) where N is the number of elements to traverse to get to the element at index. This makes "
                        + "asking for the first or the last element of the list O(1).",
                        "Returns the element of a list at an index.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("LRANGE", "key start stop", ListElementCommands::lrange)
                .doc("1.0.0", "O(S+N) where S is the distance of start offset from HEAD for small lists, from nearest end "
                        + "(HEAD or TAIL) for large lists; and N is the number of elements in the specified range.",
                        "Returns a range of elements of a list.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("LPOS", "key element [RANK rank] [COUNT num-matches] [MAXLEN len]", ListElementCommands::lpos)
                .doc("6.0.6", "O(N) where N is the number of elements in the list, for the average case. When searching for "
                        + "elements near the head or the tail of the list, or when the MAXLEN option is provided, the command "
                        + "may run in constant time.", "Returns the index of matching elements in a list.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("LSET", "key index element", ListElementCommands::lset)
                .doc("1.0.0", "O(N) where N is the length of the list. Setting either the first or the last element of the "
                        + "list is O(1).", "Sets the element of a list at an index.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE),
        Command.of("LINSERT", "key <BEFORE | AFTER> pivot element", ListElementCommands::linsert)
                .doc("2.2.0", "O(N) where N is the number of elements to traverse before seeing the value pivot. This means "
                        + "that inserting somewhere on the left end on the list (head) can be considered O(1) and inserting "
                        + "somewhere on the right end (tail) is O(N).",
                        "Inserts an element before or after another element of a list.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT),
        Command.of("LTRIM", "key start stop", ListElementCommands::ltrim)
                .doc("1.0.0", "O(N) where N is the number of elements to be removed by the operation.",
                        "Removes elements from both ends of a list, and the key with the last one.")
                .flags(WRITE)
                .keys(RW, DELETE),
        Command.of("LREM", "key count element", ListElementCommands::lrem)
                .doc("1.0.0", "O(N+M) where N is the length of the list and M is the number of elements removed.",
                        "Removes elements of a list that have a value, and the key with the last one.")
                .flags(WRITE)
                .keys(RW, DELETE));

    private ListElementCommands() {}

    private static void llen(SlotCall call) {
        ListValue list = ListValue.toRead(call, 1);
        call.reply().integer(list == null ? 0 : list.size());
    }

    private static void lindex(SlotCall call) {
        ListValue list = ListValue.toRead(call, 1);
        if (list == null) {
            call.reply().nullBulk();
            return;
        }
        long index = fromFront(call.integerArg(2), list.size());
        if (index < 0 || index >= list.size()) {
            call.reply().nullBulk();
        } else {
            ListCursor cursor = list.readFrom(index, false);
            cursor.next();
            cursor.element().reply(call.reply());
        }
    }

    /** Converts an index into one that counts from the first element. A negative index counts from the end of the list. */
    private static long fromFront(long index, long size) {
        return index < 0 ? index + size : index;
    }

    private static void lrange(SlotCall call) {
        long start = call.integerArg(2);
        long stop = call.integerArg(3);
        ListValue list = ListValue.toRead(call, 1);
        long size = list == null ? 0 : list.size();
        long first = Math.max(0, fromFront(start, size));
        long last = Math.min(size - 1, fromFront(stop, size));
        if (list == null || first > last) {
            call.reply().array(0);
            return;
        }
        call.reply().array(last - first + 1);
        ListCursor cursor = list.readFrom(first, false);
        for (long i = first; i <= last && cursor.next(); i++) {
            cursor.element().reply(call.reply());
        }
    }

    // -- LPOS

    private static void lpos(SlotCall call) {
        ListSearch search = ListSearch.of(call);
        ListValue list = ListValue.toRead(call, 1);
        if (search.many()) {
            long mark = call.reply().buffer().mark();
            long found = list == null ? 0 : search.run(list, index -> call.reply().integer(index));
            call.reply().arrayBefore(mark, found);
        } else if (list == null || search.run(list, index -> call.reply().integer(index)) == 0) {
            call.reply().nullBulk();
        }
    }

    // -- changes

    private static void lset(SlotCall call) {
        Request request = call.request();
        ListValue list = ListValue.toWrite(call, 1);
        if (list == null) {
            throw Errors.NO_SUCH_KEY;
        }
        long index = fromFront(call.integerArg(2), list.size());
        list.grow(1, request.length(3), call.settings().limits());
        if (index < 0 || index >= list.size()) {
            throw Errors.INDEX_OUT_OF_RANGE;
        }
        list.replace(index, request.bytes(), request.offset(3), request.length(3));
        list.shrink(call.settings().limits());
        call.changed(1, "lset");
        call.reply().ok();
    }

    private static void linsert(SlotCall call) {
        boolean after = call.is(2, "AFTER");
        if (!after && !call.is(2, "BEFORE")) {
            throw Errors.SYNTAX;
        }
        Request request = call.request();
        ListValue list = ListValue.toWrite(call, 1);
        if (list == null) {
            call.reply().integer(0);
            return;
        }
        list.grow(1, request.length(4), call.settings().limits());
        long index = 0;
        ListCursor cursor = list.from(0, false);
        while (cursor.next()) {
            if (cursor.element().isEqual(request.bytes(), request.offset(3), request.length(3))) {
                list.insert(after ? index + 1 : index, request.bytes(), request.offset(4), request.length(4));
                call.changed(1, "linsert");
                call.reply().integer(list.size());
                return;
            }
            index++;
        }
        call.reply().integer(-1);
    }

    private static void ltrim(SlotCall call) {
        long start = call.integerArg(2);
        long stop = call.integerArg(3);
        ListValue list = ListValue.toWrite(call, 1);
        if (list != null) {
            long size = list.size();
            long first = Math.max(0, fromFront(start, size));
            long last = Math.clamp(fromFront(stop, size), -1, size - 1);
            long kept = Math.max(0, last - first + 1);
            if (kept == 0) {
                list.remove(0, size);
            } else {
                list.remove(last + 1, size - last - 1);
                removeFirst(call, list, first, last, size);
            }
            call.changed(1, "ltrim", size - kept);
            ListCommands.afterRemoval(call, 1, list);
        }
        call.reply().ok();
    }

    /** Removes the elements in front of those that LTRIM keeps. If memory runs out, replicates that those behind them are removed. */
    private static void removeFirst(SlotCall call, ListValue list, long first, long last, long size) {
        try {
            list.remove(0, first);
        } catch (MemoryExhaustedException full) {
            if (list.size() < size) {
                call.changed(1, "ltrim", size - list.size());
                if (call.recording()) {
                    call.rewrite(4).arg("LTRIM").arg(call.request(), 1).arg(0).arg(last);
                }
            }
            throw full;
        }
    }

    private static void lrem(SlotCall call) {
        Request request = call.request();
        long count = Arguments.signedCount(call.request(), 2);
        ListValue list = ListValue.toWrite(call, 1);
        if (list != null) {
            long size = list.size();
            try {
                list.removeEqual(request.bytes(), request.offset(3), request.length(3),
                        count == 0 ? Long.MAX_VALUE : Math.abs(count), count < 0);
            } catch (MemoryExhaustedException full) {
                long removed = size - list.size();
                if (removed > 0 && call.recording()) {
                    call.rewrite(4).arg("LREM").arg(request, 1).arg(count < 0 ? -removed : removed).arg(request, 3);
                }
                reportRemoved(call, removed);
                throw full;
            }
            if (reportRemoved(call, size - list.size())) {
                ListCommands.afterRemoval(call, 1, list);
            }
        }
        call.reply().integer(call.changes());
    }

    private static boolean reportRemoved(SlotCall call, long removed) {
        if (removed > 0) {
            call.changed(1, "lrem", removed);
        }
        return removed > 0;
    }
}
