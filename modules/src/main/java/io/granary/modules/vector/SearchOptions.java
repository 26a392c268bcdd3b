package io.granary.modules.vector;

import io.granary.modules.vector.filter.ExpressionException;
import io.granary.modules.vector.filter.FilterExpression;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The options of VSIM. */
final class SearchOptions {

    private static final int CANDIDATES_DEFAULT = 100;

    /** The number of elements that a filter may look at for each wanted one. */
    private static final int FILTER_EFFORT = 100;

    private static final int FILTER_BYTES_MAX = 1 << 16;

    private static final double EVERY_DISTANCE = 2;

    boolean withScores;
    boolean withAttributes;

    /** Whether the vector is compared with every element. */
    boolean exact;

    long count = 10;
    int candidates = CANDIDATES_DEFAULT;

    /** The greatest distance of a result, from 0 to 1. */
    float distanceMax = (float) EVERY_DISTANCE;

    /** Null without FILTER. */
    @Nullable FilterExpression filter;

    private long filterEffort;

    /** The number of candidates to look at with a filter. */
    long filterEffort() {
        return filterEffort > 0 ? filterEffort : count > Long.MAX_VALUE / FILTER_EFFORT ? Long.MAX_VALUE : count * FILTER_EFFORT;
    }

    static SearchOptions of(SlotCall call, int first) {
        SearchOptions options = new SearchOptions();
        for (int i = first; i < call.argc(); i++) {
            boolean last = i + 1 == call.argc();
            if (call.is(i, "WITHSCORES")) {
                options.withScores = true;
            } else if (call.is(i, "WITHATTRIBS")) {
                options.withAttributes = true;
            } else if (call.is(i, "TRUTH")) {
                options.exact = true;
            } else if (!call.is(i, "NOTHREAD") && (last || !options.readValue(call, i++))) {
                throw new CommandException("ERR syntax error in VSIM command");
            }
        }
        return options;
    }

    /** Reads an option with a value; returns false if there is no such option. */
    private boolean readValue(SlotCall call, int option) {
        int value = option + 1;
        if (call.is(option, "COUNT")) {
            count = Arguments.atLeast(1, call.request(), value, "invalid COUNT");
        } else if (call.is(option, "EPSILON")) {
            double distance = Arguments.decimal(call.request(), value, new CommandException("ERR invalid EPSILON"));
            if (distance <= 0) {
                throw new CommandException("ERR invalid EPSILON");
            }
            distanceMax = (float) distance;
        } else if (call.is(option, "EF")) {
            candidates = AddOptions.number(call, value, 1, AddOptions.CANDIDATES_MAX, "ERR invalid EF");
        } else if (call.is(option, "FILTER-EF")) {
            filterEffort = Arguments.atLeast(1, call.request(), value, "invalid FILTER-EF");
        } else if (call.is(option, "FILTER")) {
            filter = filter(call, value);
        } else {
            return false;
        }
        return true;
    }

    private static FilterExpression filter(SlotCall call, int argument) {
        if (call.request().length(argument) > FILTER_BYTES_MAX) {
            throw new CommandException("ERR the FILTER expression has more than " + FILTER_BYTES_MAX + " bytes");
        }
        String text = new String(call.request().toBytes(argument), StandardCharsets.ISO_8859_1);
        try {
            return FilterExpression.of(text);
        } catch (ExpressionException e) {
            String rest = text.substring(e.position() < text.length() ? e.position() : 0);
            throw new CommandException("ERR syntax error in FILTER expression near: " + rest);
        }
    }
}
