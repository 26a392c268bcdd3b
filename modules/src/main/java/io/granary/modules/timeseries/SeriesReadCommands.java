package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;
import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.Series;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.RowMemory;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;

/** The commands that read time series by their keys. */
public final class SeriesReadCommands {

    private static final String RANGE = "fromTimestamp:integer toTimestamp:integer " + RangeQuery.OPTIONS;
    private static final String OF_RANGE = "O(log(N)+M) where N is the number of samples, and M the number of those in the range.";
    private static final String OF_KEYS = "That of TS.RANGE for each key.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.TIMESERIES,

            Command.of("TS.GET", "key [LATEST]", SeriesReadCommands::get)
                    .doc("1.0.0", "O(1)", "Returns the latest sample of a time series.")
                    .flags(READONLY, FAST)
                    .keys(RO, ACCESS),

            Command.of("TS.INFO", "key [DEBUG]", SeriesInfo::run)
                    .doc("1.0.0", "O(1)", "Returns the options, labels, rules and size of a time series.")
                    .flags(READONLY, FAST)
                    .keys(RO, ACCESS),

            Command.of("TS.RANGE", "key " + RANGE, (SlotCall call) -> range(call, false))
                    .doc("1.0.0", OF_RANGE, "Returns the samples or aggregates of a time series between two timestamps.")
                    .flags(READONLY)
                    .keys(RO, ACCESS),

            Command.of("TS.REVRANGE", "key " + RANGE, (SlotCall call) -> range(call, true))
                    .doc("1.4.0", OF_RANGE, "As TS.RANGE, from the latest sample to the earliest.")
                    .flags(READONLY)
                    .keys(RO, ACCESS),

            Command.of("TS.NRANGE", "numkeys key [key ...] " + RANGE, (SlotCall call) -> joinedRange(call, false))
                    .doc("8.10.0", OF_KEYS, "Returns a range of several time series, with one row for each timestamp.")
                    .flags(READONLY)
                    .keys(RO, ACCESS),

            Command.of("TS.NREVRANGE", "numkeys key [key ...] " + RANGE, (SlotCall call) -> joinedRange(call, true))
                    .doc("8.10.0", OF_KEYS, "As TS.NRANGE, from the latest sample to the earliest.")
                    .flags(READONLY)
                    .keys(RO, ACCESS),

            Command.of("TS.READ", "key timestamp:integer [BLOCK <milliseconds min_count:integer>] [MAX_COUNT max_count:integer]",
                            BlockingRead::run)
                    .doc("8.10.0", OF_RANGE, "Returns the samples from a timestamp on, and can wait until there are enough.")
                    .flags(READONLY, BLOCKING)
                    .keys(RO, ACCESS));

    /** About the heap for the cursor of one key, with a decoded block. */
    private static final long CURSOR_BYTES = 32 << 10;

    private SeriesReadCommands() {}

    private static void get(SlotCall call) {
        if (call.argc() > 3) {
            throw wrongArity(call.request());
        }
        Series series = SeriesArguments.read(call, 1);
        if (call.argc() == 3 && !call.is(2, "LATEST")) {
            throw error("wrong 3rd argument");
        }
        Sample latest = call.argc() == 3 ? Compactions.Peers.toRead(call).latest(series) : null;
        if (latest != null) {
            SeriesReply.sample(call.reply(), latest.timestamp(), latest.value());
        } else if (series.isEmpty()) {
            call.reply().array(0);
        } else {
            SeriesReply.sample(call.reply(), series.lastTimestamp(), series.lastValue());
        }
    }

    private static void range(SlotCall call, boolean reverse) {
        Series series = SeriesArguments.read(call, 1);
        RangeQuery query = new RangeQuery(call.request(), 2, 1, reverse);
        SeriesReply.rows(call.reply(), rows(call, query, series, 0), query.count());
    }

    private static Rows rows(SlotCall call, RangeQuery query, Series series, int list) {
        return query.rows(series, list, query.wantsLatest() ? Compactions.Peers.toRead(call).latest(series) : null);
    }

    private static void joinedRange(SlotCall call, boolean reverse) {
        CommandException badCount = error("numkeys must be a positive integer");
        long keys = Arguments.integer(call.request(), 1, badCount);
        if (keys <= 0) {
            throw badCount;
        }
        if (keys > call.argc() - 4) {
            throw wrongArity(call.request());
        }
        try (RowMemory memory = new RowMemory(call.keyspace().heapShare())) {
            memory.take(keys * CURSOR_BYTES);
            RangeQuery query = new RangeQuery(call.request(), 2 + (int) keys, (int) keys, reverse);
            List<Rows> inputs = new ArrayList<>();
            for (int i = 0; i < keys; i++) {
                inputs.add(rows(call, query, SeriesArguments.read(call, 2 + i), i));
            }
            writeJoined(call.reply(), inputs, query);
        }
    }

    private static void writeJoined(ReplyWriter reply, List<Rows> inputs, RangeQuery query) {
        int[] firstColumns = new int[inputs.size() + 1];
        for (int i = 0; i < inputs.size(); i++) {
            firstColumns[i + 1] = firstColumns[i] + inputs.get(i).columns();
        }
        double[] row = new double[firstColumns[inputs.size()]];
        Arrays.fill(row, Double.NaN);
        IntConsumer fill = input -> {
            for (int column = firstColumns[input]; column < firstColumns[input + 1]; column++) {
                row[column] = inputs.get(input).value(column - firstColumns[input]);
            }
        };
        MergedRows merged = new MergedRows(inputs, query.isReverse());
        long mark = reply.buffer().mark();
        long written = 0;
        for (; written < query.count() && merged.next(fill); written++) {
            reply.array(2);
            reply.integer(merged.timestamp());
            reply.array(row.length);
            for (double value : row) {
                SeriesReply.value(reply, value);
            }
            Arrays.fill(row, Double.NaN);
        }
        reply.arrayBefore(mark, written);
    }
}
