package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An entry of a node's slow log, as the dashboard and the CLI show it.
 *
 * @param id the number of the entry on its node
 * @param atSeconds Unix time
 * @param client the address of the client, and its name if it has one; empty if the node does not report it
 */
record SlowCall(long id, long atSeconds, long usec, String command, String client) {

    /** How many entries are read from a node: the default of {@code slowlog-max-len}. */
    static final int ASKED = 128;

    /** The name of the connections over which the dashboard reads keys and statistics. */
    static final String OWN_CLIENT = "granary-dashboard";

    private static final int KEPT = 50;
    private static final int CHARACTERS_SHOWN = 300;
    private static final int ADDRESS = 4;
    private static final int NAME = 5;

    /** The latest and the slowest of the entries of a reply and of the earlier ones, which the node may have dropped. */
    static List<SlowCall> all(Frame reply, List<SlowCall> earlier) {
        List<SlowCall> calls = Stream.concat(parse(reply).stream(), earlier.stream()).distinct().toList();
        return latestAndSlowest(calls, KEPT, SlowCall::atSeconds, SlowCall::usec);
    }

    /** The union of the {@code count} latest calls and the {@code count} slowest. */
    static <T> List<T> latestAndSlowest(List<T> calls, int count, ToLongFunction<T> time, ToLongFunction<T> duration) {
        return Stream.of(time, duration).flatMap(field -> calls.stream().sorted(Comparator.comparingLong(field).reversed()).limit(count))
                .distinct().toList();
    }

    /** The entries of a reply without the dashboard's own commands. On a busy machine these are slow, too, and would hide the others. */
    static List<SlowCall> parse(Frame reply) {
        return reply.items().stream().map(Frame::items).filter(fields -> !text(fields, NAME).equals(OWN_CLIENT)).map(SlowCall::of)
                .filter(call -> !Question.isOne(call.command())).toList();
    }

    private static SlowCall of(List<Frame> fields) {
        String command = fields.get(3).items().stream().map(ReadableText::of).collect(Collectors.joining(" "));
        String name = text(fields, NAME);
        return new SlowCall(number(fields.get(0)), number(fields.get(1)), number(fields.get(2)),
                ReadableText.shortened(command, CHARACTERS_SHOWN), text(fields, ADDRESS) + (name.isEmpty() ? "" : " (" + name + ")"));
    }

    private static String text(List<Frame> fields, int index) {
        return index < fields.size() ? ReadableText.of(fields.get(index)) : "";
    }

    private static long number(Frame field) {
        return Long.parseLong(field.text());
    }
}
