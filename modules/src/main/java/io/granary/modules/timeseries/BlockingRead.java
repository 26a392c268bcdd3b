package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.ABSENT;
import static io.granary.modules.timeseries.SeriesArguments.bareError;
import static io.granary.modules.timeseries.SeriesArguments.find;
import static io.granary.modules.timeseries.SeriesArguments.integer;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;

import io.granary.modules.timeseries.storage.SampleSource;
import io.granary.modules.timeseries.storage.Series;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import org.jspecify.annotations.Nullable;

/**
 * TS.READ. A blocked client runs it again after each change of its key, and at its deadline, when it gets the samples that exist.
 *
 * @param from negative if no sample can follow
 * @param deadlineMs unix time; 0 for none
 */
record BlockingRead(long from, long minCount, long maxCount, long deadlineMs) {

    private static final int TIMESTAMP = 2;
    private static final int FIRST_OPTION = 3;

    private static final CommandException BAD_BLOCK = bareError("BLOCK milliseconds must be a non-negative integer");
    private static final CommandException BAD_MAX_COUNT = bareError("MAX_COUNT must be a positive integer");

    static void run(SlotCall call) {
        Request request = call.request();
        int block = find(request, "BLOCK", FIRST_OPTION);
        int limit = find(request, "MAX_COUNT", FIRST_OPTION);
        if (call.argc() != FIRST_OPTION + (block == ABSENT ? 0 : 3) + (limit == ABSENT ? 0 : 2)) {
            throw wrongArity(request);
        }
        long timeoutMs = block == ABSENT ? 0 : integer(request, block + 1, BAD_BLOCK);
        long minCount = block == ABSENT ? 0 : integer(request, block + 2, BAD_BLOCK);
        if (timeoutMs < 0) {
            throw BAD_BLOCK;
        } else if (block != ABSENT && minCount <= 0) {
            throw bareError("BLOCK min_count must be a positive integer");
        }
        long maxCount = limit == ABSENT ? Long.MAX_VALUE : integer(request, limit + 1, BAD_MAX_COUNT);
        if (maxCount <= 0) {
            throw BAD_MAX_COUNT;
        } else if (minCount > maxCount) {
            throw bareError("BLOCK min_count must be <= MAX_COUNT");
        }
        boolean relative = call.is(TIMESTAMP, "+") || call.is(TIMESTAMP, "$");
        if (!relative && !call.is(TIMESTAMP, "-") && !SeriesArguments.isTimestamp(request, TIMESTAMP)) {
            throw bareError("invalid timestamp");
        }
        Series series = open(call);
        long deadlineMs = timeoutMs == 0 || timeoutMs > Long.MAX_VALUE - call.nowMs() ? 0 : call.nowMs() + timeoutMs;
        new BlockingRead(relative ? resolve(call, series) : RangeQuery.from(request, TIMESTAMP), minCount, maxCount, deadlineMs)
                .answer(call, series, false);
    }

    private static long resolve(SlotCall call, @Nullable Series series) {
        return series == null || series.isEmpty() ? 0 : series.lastTimestamp() + (call.is(TIMESTAMP, "$") ? 1 : 0);
    }

    private static @Nullable Series open(SlotCall call) {
        long record = call.lookupRead(1);
        return call.isPresent(record, ValueType.TIME_SERIES) ? Series.of(call.store(), record, call.trees().bytes()) : null;
    }

    private void again(SlotCall call) {
        Series series = open(call);
        answer(call, series, series == null || (deadlineMs != 0 && call.nowMs() >= deadlineMs));
    }

    private void answer(SlotCall call, @Nullable Series series, boolean last) {
        if (last || minCount == 0 || (series != null && from >= 0 && series.hasSamples(from, minCount))) {
            SeriesReply.rows(call.reply(), samples(series), maxCount);
        } else if (!call.await(new KeyWait(1, 2, ValueType.TIME_SERIES, 0, this::again, true, this, deadlineMs, this::resolved))) {
            throw bareError("blocking TS.READ (with BLOCK) is not allowed inside MULTI, EVAL, or a deny-blocking context");
        }
    }

    private SampleCursor samples(@Nullable Series series) {
        return new SampleCursor(series == null || from < 0 ? (_, _, _) -> SampleSource.END : series, from, Long.MAX_VALUE, false);
    }

    private byte[] resolved(Request request, int argument) {
        return argument == TIMESTAMP && from >= 0 ? SeriesArguments.bytes(Long.toString(from)) : request.toBytes(argument);
    }
}
