package io.granary.slots.array;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that read the elements of an array in a range of indexes. A range may be given backwards. */
public final class ArrayRangeCommands {
    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.ARRAY,
        Command.of("ARGETRANGE", "key start:integer end:integer", ArrayRangeCommands::getRange)
                .doc("8.8.0", "O(N) where N is the length of the range.",
                        "Returns all elements of an array in a range of indexes, with nulls for empty ones.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("ARSCAN", "key start:integer end:integer [LIMIT limit:integer]", ArrayRangeCommands::scan)
                .doc("8.8.0", "O(N) where N is the number of elements in the range.",
                        "Returns the elements of an array in a range of indexes, with their indexes.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("ARGREP", "key start:string end:string <EXACT string | MATCH string | GLOB pattern | RE pattern>"
                                + " [<EXACT string | MATCH string | GLOB pattern | RE pattern> ...]"
                                + " [AND | OR] [LIMIT limit:integer] [WITHVALUES] [NOCASE]",
                        ArrayRangeCommands::grep)
                .doc("8.8.0", "O(N * C) where N is the number of elements in the range and C the cost of the conditions.",
                        "Returns the indexes of the elements of an array that match conditions. The texts of all conditions together may "
                                + "have 1 MB.")
                .arity(-6)
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("AROP", "key start:integer end:integer <SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED>",
                        ArrayAggregate::reply)
                .doc("8.8.0", "O(N) where N is the number of elements in the range.",
                        "Combines the elements of an array in a range of indexes into one number.")
                .arity(-5)
                .flags(READONLY)
                .keys(RO, ACCESS));

    /** The most positions in a reply that contains nulls for empty indexes. */
    private static final long POSITIONS_MAX = 1_000_000;

    private ArrayRangeCommands() {}

    private static void getRange(SlotCall call) {
        long start = ArrayIndex.of(call, 2);
        long end = ArrayIndex.of(call, 3);
        ArrayValue array = ArrayValue.toRead(call);
        long length = (Long.compareUnsigned(start, end) > 0 ? start - end : end - start) + 1;
        if (Long.compareUnsigned(length, POSITIONS_MAX) > 0) {
            throw Errors.err("range exceeds maximum of " + POSITIONS_MAX + " items");
        }
        call.reply().array(length);
        replyAll(call.reply(), array, start, end);
    }

    /** Writes all elements from one index to another, with nulls for the empty ones. */
    static void replyAll(ReplyWriter reply, @Nullable ArrayValue array, long start, long end) {
        int step = Long.compareUnsigned(start, end) > 0 ? -1 : 1;
        ElementRange range = array == null ? null : new ElementRange(array, start, end);
        boolean more = range != null && range.next();
        for (long at = start; at != end + step; at += step) {
            if (range != null && more && range.index() == at) {
                range.element().reply(reply);
                more = range.next();
            } else {
                reply.nullBulk();
            }
        }
    }

    private static void scan(SlotCall call) {
        long start = ArrayIndex.of(call, 2);
        long end = ArrayIndex.of(call, 3);
        long limit = Long.MAX_VALUE;
        if (call.argc() == 6) {
            if (!call.is(4, "LIMIT")) {
                throw Errors.SYNTAX;
            }
            limit = ElementFilter.limit(call, 5);
        } else if (call.argc() != 4) {
            throw Errors.wrongArity("arscan");
        }
        ArrayValue array = ArrayValue.toRead(call);
        if (array == null) {
            call.reply().array(0);
            return;
        }
        long mark = call.reply().buffer().mark();
        long replied = 0;
        ElementRange range = new ElementRange(array, start, end);
        while (replied < limit && range.next()) {
            replyPair(call.reply(), range);
            replied++;
        }
        call.reply().arrayBefore(mark, replied);
    }

    private static void replyPair(ReplyWriter reply, ElementRange range) {
        reply.array(2);
        ArrayIndex.reply(reply, range.index());
        range.element().reply(reply);
    }

    private static void grep(SlotCall call) {
        boolean fromFirst = call.is(2, "-");
        boolean fromLast = call.is(2, "+");
        long start = fromFirst || fromLast ? 0 : ArrayIndex.of(call, 2);
        boolean toFirst = call.is(3, "-");
        boolean toLast = call.is(3, "+");
        long end = toFirst || toLast ? 0 : ArrayIndex.of(call, 3);
        ElementFilter filter = ElementFilter.of(call, 4);
        ArrayValue array = ArrayValue.toRead(call);
        if (array == null) {
            call.reply().array(0);
            return;
        }
        long last = array.length() - 1;
        ElementRange range = new ElementRange(array, fromLast ? last : start, toLast ? last : end);
        long mark = call.reply().buffer().mark();
        long replied = 0;
        while (replied < filter.limit() && range.next()) {
            if (filter.matches(range.element())) {
                if (filter.withValues()) {
                    replyPair(call.reply(), range);
                } else {
                    ArrayIndex.reply(call.reply(), range.index());
                }
                replied++;
            }
        }
        call.reply().arrayBefore(mark, replied);
    }
}
