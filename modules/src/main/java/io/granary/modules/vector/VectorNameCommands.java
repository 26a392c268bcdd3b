package io.granary.modules.vector;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.vector.graph.VectorGraph;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.RandomRanks;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.Layouts;
import io.granary.slots.tree.NameOrder;
import java.util.List;

/** VRANDMEMBER and VRANGE: elements by chance, and in the order of their names. */
public final class VectorNameCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.VECTOR_SET,
        Command.of("VRANDMEMBER", "key [count]", VectorNameCommands::random)
                .doc("8.0.0", "O(N) where N is the absolute value of the count.", "Returns random elements of a vector set.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output"),
        Command.of("VRANGE", "key start:string end:string [count]", VectorNameCommands::range)
                .doc("8.4.0", "O(log(N)+M) where N is the number of elements in the vector set and M the number of elements returned.",
                        "Returns the elements of a vector set within a range of names.")
                .flags(READONLY)
                .keys(RO, ACCESS));

    private VectorNameCommands() {}

    // -- VRANDMEMBER

    private static void random(SlotCall call) {
        if (call.argc() > 3) {
            throw Errors.wrongArity("VRANDMEMBER");
        }
        boolean many = call.argc() == 3;
        long count = many ? Arguments.integer(call.request(), 2, new CommandException("ERR COUNT value is not an integer")) : 1;
        if (count == Long.MIN_VALUE) {
            throw Errors.OUT_OF_RANGE;
        }
        VectorGraph graph = VectorSetValue.read(call);
        if (graph == null || graph.size() == 0 || count == 0) {
            if (many) {
                call.reply().array(0);
            } else {
                call.reply().nullBulk();
            }
        } else if (!many) {
            VectorReadCommands.replyName(call, graph, 1 + call.random().nextInt(graph.size()));
        } else if (count < 0) {
            call.reply().array(-count);
            for (long i = count; i < 0; i++) {
                VectorReadCommands.replyName(call, graph, 1 + call.random().nextInt(graph.size()));
            }
        } else {
            replyDifferent(call, graph, (int) Math.min(count, graph.size()));
        }
    }

    private static void replyDifferent(SlotCall call, VectorGraph graph, int count) {
        call.reply().array(count);
        RandomRanks.forEach(
                call.random(), graph.size(), count, rank -> VectorReadCommands.replyName(call, graph, 1 + (int) rank));
    }

    // -- VRANGE

    private static void range(SlotCall call) {
        Request request = call.request();
        if (call.argc() > 5) {
            throw Errors.wrongArity("VRANGE");
        }
        long count = call.argc() < 5 ? -1 : Arguments.integer(request, 4, new CommandException("ERR invalid COUNT value"));
        requireBound(call, 2, "ERR invalid start range format");
        requireBound(call, 3, "ERR invalid end range format");
        if (call.is(2, "+") || call.is(3, "-")) {
            throw new CommandException("ERR '-' can only be used as first argument, '+' only as second");
        }
        VectorGraph graph = VectorSetValue.read(call);
        long mark = call.reply().buffer().mark();
        long replied = 0;
        if (graph != null) {
            NameOrder names = graph.names();
            boolean more = call.is(2, "-") ? names.seekFirst() : seekStart(request, graph, names);
            for (; more && replied != count && isBeforeEnd(call, graph, names.number()); more = names.next()) {
                VectorReadCommands.replyName(call, graph, names.number());
                replied++;
            }
        }
        call.reply().arrayBefore(mark, replied);
    }

    /** A bound is {@code -}, {@code +}, or a name after a bracket, which includes it, or a parenthesis. */
    private static void requireBound(SlotCall call, int argument, String refusal) {
        boolean open = call.is(argument, "-") || call.is(argument, "+");
        if (!open && (call.request().length(argument) < 2
                || (!isIncluded(call.request(), argument) && call.request().at(argument, 0) != '('))) {
            throw new CommandException(refusal);
        }
    }

    private static boolean isIncluded(Request request, int argument) {
        return request.at(argument, 0) == '[';
    }

    private static boolean seekStart(Request request, VectorGraph graph, NameOrder names) {
        boolean found = names.seekFrom(request.bytes(), request.offset(2) + 1L, request.length(2) - 1);
        boolean excluded = found && !isIncluded(request, 2) && compare(request, 2, graph, names.number()) == 0;
        return excluded ? names.next() : found;
    }

    private static boolean isBeforeEnd(SlotCall call, VectorGraph graph, int number) {
        if (call.is(3, "+")) {
            return true;
        }
        int order = compare(call.request(), 3, graph, number);
        return order < 0 || (order == 0 && isIncluded(call.request(), 3));
    }

    /** Compares the name of an element with the name in a bound. */
    private static int compare(Request request, int argument, VectorGraph graph, int number) {
        return Layouts.compare(graph.memory(), graph.nameOffset(number), graph.nameLength(number),
                request.bytes(), request.offset(argument) + 1L, request.length(argument) - 1);
    }
}
