package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.DoubleParser;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The arguments and errors that several commands share. A keyword counts at any position, also where it could be a label. */
final class SeriesArguments {

    static final int ABSENT = -1;

    static final CommandException NO_KEY = error("the key does not exist");
    static final CommandException INVALID_TIMESTAMP = error("invalid timestamp");

    private static final CommandException WRONG_TYPE = Errors.err(Errors.WRONG_TYPE.text());
    private static final CommandException INVALID_VALUE = error("invalid value");

    private SeriesArguments() {}

    static CommandException error(String text) {
        return Errors.err("TSDB: " + text);
    }

    /** Some errors of the module lack the code {@code ERR}. */
    static CommandException bareError(String text) {
        return new CommandException("TSDB: " + text);
    }

    static CommandException wrongArity(Request request) {
        return Errors.wrongArity(request.toText(0).toLowerCase(Locale.ROOT));
    }

    /** Whether a look-up has found a series. Throws an error if the key has another type. */
    static boolean exists(SlotCall call, long record) {
        if (record != SlotStore.NONE && call.store().type(record) != ValueType.TIME_SERIES.code) {
            throw WRONG_TYPE;
        }
        return call.isPresent(record, ValueType.TIME_SERIES);
    }

    static Series read(SlotCall call, int key) {
        return Series.of(call.store(), require(call, call.lookupRead(key)), call.trees().bytes());
    }

    static SeriesEditor edit(SlotCall call, int key) {
        return SeriesEditor.of(call.store(), require(call, call.lookupWrite(key)), call.trees().bytes());
    }

    private static long require(SlotCall call, long record) {
        if (!exists(call, record)) {
            throw NO_KEY;
        }
        return record;
    }

    /** The first argument from {@code from} on that is a keyword, or {@link #ABSENT}. */
    static int find(Request request, String keyword, int from) {
        for (int i = from; i < request.count(); i++) {
            if (request.is(i, keyword)) {
                return i;
            }
        }
        return ABSENT;
    }

    /** An integer argument that may be missing. */
    static long integer(Request request, int argument, CommandException invalid) {
        if (argument >= request.count()) {
            throw invalid;
        }
        return Arguments.integer(request, argument, invalid);
    }

    static boolean isTimestamp(Request request, int argument) {
        return argument < request.count() && Arguments.isInteger(request, argument) && request.at(argument, 0) != '-';
    }

    static long timestamp(Request request, int argument, String invalid) {
        if (!isTimestamp(request, argument)) {
            throw error(invalid);
        }
        return Arguments.integer(request, argument);
    }

    /** The value of a sample: NaN, or a finite number in the syntax of JSON. */
    static double value(Request request, int argument) {
        if (isJsonNumber(request, argument)) {
            double value = DoubleParser.parse(request.bytes(), request.offset(argument), request.length(argument));
            if (Double.isFinite(value)) {
                return value;
            }
        } else if (request.is(argument, "NAN") || request.is(argument, "-NAN") || request.is(argument, "+NAN")) {
            return Double.NaN;
        }
        throw INVALID_VALUE;
    }

    /** Checks what {@link DoubleParser} would accept beyond that syntax. */
    private static boolean isJsonNumber(Request request, int argument) {
        int first = at(request, argument, 0) == '-' ? 1 : 0;
        int end = first;
        while (isDigit(at(request, argument, end))) {
            end++;
        }
        int next = at(request, argument, end);
        boolean integerPart = end == first + 1 || (end > first && at(request, argument, first) != '0');
        return integerPart && (next == ABSENT || next == 'e' || next == 'E' || (next == '.' && isDigit(at(request, argument, end + 1))));
    }

    private static int at(Request request, int argument, int index) {
        return index < request.length(argument) ? Byte.toUnsignedInt(request.at(argument, index)) : ABSENT;
    }

    private static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    /** The policy after a keyword, or null without the keyword. */
    static @Nullable DuplicatePolicy policy(Request request, String keyword, int from) {
        int at = find(request, keyword, from);
        if (at == ABSENT) {
            return null;
        }
        if (at + 1 == request.count()) {
            throw error("Couldn't parse DUPLICATE_POLICY");
        }
        DuplicatePolicy policy = DuplicatePolicy.named(request.toText(at + 1));
        if (policy == null) {
            throw error("Unknown DUPLICATE_POLICY");
        }
        return policy;
    }

    /** Parses a list such as {@code min,max}. */
    static List<Aggregator> aggregators(String list) {
        List<Aggregator> aggregators = new ArrayList<>();
        for (String name : list.split(",", Aggregator.values().length + 3)) {
            Aggregator aggregator = Aggregator.named(name);
            if (name.isEmpty()) {
                throw error("Empty aggregation type in list");
            } else if (aggregators.size() > Aggregator.values().length) {
                throw error("Too many aggregation types");
            } else if (aggregator == null) {
                throw error("Unknown aggregation type");
            }
            aggregators.add(aggregator);
        }
        return aggregators;
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    static String key(SlotStore store, long record) {
        return new String(store.key(record), StandardCharsets.ISO_8859_1);
    }
}
