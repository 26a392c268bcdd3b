package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.ABSENT;
import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.find;
import static io.granary.modules.timeseries.SeriesArguments.integer;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.Sample;
import io.granary.modules.timeseries.storage.SampleSource;
import io.granary.modules.timeseries.storage.Series;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The range and the options that {@code TS.RANGE} and the commands for several series share, for one request. */
final class RangeQuery {

    static final String OPTIONS = "[LATEST] [FILTER_BY_TS timestamp:integer [timestamp:integer ...]] "
            + "[FILTER_BY_VALUE <min:double max:double>] [COUNT count] [ALIGN align:string] "
            + "[AGGREGATION <aggregators:string bucketDuration:integer [BUCKETTIMESTAMP bt:string] [EMPTY]>]";

    static final CommandException BAD_AGGREGATION = error("Couldn't parse AGGREGATION");
    static final CommandException BAD_DURATION = error("bucketDuration must be greater than zero");

    /** Two samples may have billions of empty buckets between them. A request may return so many, and some more for each series. */
    private static final long EMPTY_BUCKETS_MAX = 1_000_000;
    private static final long EMPTY_BUCKETS_OF_SERIES = 1000;

    private final boolean reverse;
    private final long from;
    private final long to;
    private final boolean latest;
    private final long count;
    private final SampleFilter filter;

    /** One list for each argument with aggregators; empty without AGGREGATION. */
    private final List<List<Aggregator>> aggregators = new ArrayList<>();

    private Buckets buckets = new Buckets(1, 0);
    private boolean reportsEmpty;
    private long reportedOffset;
    private long emptyBucketsLeft = EMPTY_BUCKETS_MAX;

    /**
     * @param first the argument with the start of the range
     * @param lists the number of arguments with aggregators
     */
    RangeQuery(Request request, int first, int lists, boolean reverse) {
        this.reverse = reverse;
        int options = first + 2;
        int aggregation = find(request, "AGGREGATION", options);
        if (aggregation != ABSENT && lists > 1) {
            checkLists(request, aggregation + 1, lists);
        }
        from = from(request, first);
        to = to(request, first + 1);
        latest = find(request, "LATEST", options) != ABSENT;
        count = count(request, options, aggregation, lists);
        if (aggregation != ABSENT) {
            readAggregation(request, options, aggregation + 1, lists);
        }
        buckets = new Buckets(buckets.duration(), alignment(request, first));
        filter = SampleFilter.parse(request, options);
    }

    static long from(Request request, int argument) {
        return request.is(argument, "-") ? 0 : SeriesArguments.timestamp(request, argument, "wrong fromTimestamp");
    }

    static long to(Request request, int argument) {
        return request.is(argument, "+") ? Long.MAX_VALUE : SeriesArguments.timestamp(request, argument, "wrong toTimestamp");
    }

    private static void checkLists(Request request, int first, int lists) {
        CommandException mismatch = error("the number of AGGREGATION arguments must be equal to numkeys");
        for (int i = first; i < first + lists; i++) {
            if (i >= request.count() || Arguments.isInteger(request, i)) {
                throw mismatch;
            }
            if (request.length(i) == 0) {
                throw error("Unknown aggregation type");
            }
            SeriesArguments.aggregators(request.toText(i));
        }
        if (first + lists < request.count() && Aggregator.named(request.toText(first + lists)) != null) {
            throw mismatch;
        }
    }

    /** COUNT is also the name of an aggregator and of a reducer. */
    private static long count(Request request, int options, int aggregation, int lists) {
        int at = find(request, "COUNT", options);
        while (at != ABSENT && ((aggregation != ABSENT && at > aggregation && at <= aggregation + lists) || request.is(at - 1, "REDUCE"))) {
            at = find(request, "COUNT", at + 1);
        }
        if (at == ABSENT) {
            return Long.MAX_VALUE;
        }
        if (at + 1 == request.count()) {
            throw error("COUNT argument is missing");
        }
        long count = Arguments.integer(request, at + 1, error("Couldn't parse COUNT"));
        if (count < 1) {
            throw error("Invalid COUNT value");
        }
        return count;
    }

    private void readAggregation(Request request, int options, int firstList, int lists) {
        int afterDuration = firstList + lists + 1;
        buckets = new Buckets(integer(request, afterDuration - 1, BAD_AGGREGATION), 0);
        for (int i = firstList; i < firstList + lists; i++) {
            aggregators.add(SeriesArguments.aggregators(request.toText(i)));
        }
        if (buckets.duration() <= 0) {
            throw BAD_DURATION;
        }
        int empty = find(request, "EMPTY", options);
        reportsEmpty = empty != ABSENT;
        if (reportsEmpty && empty != afterDuration && empty != afterDuration + 2) {
            throw error("EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag");
        }
        int reported = find(request, "BUCKETTIMESTAMP", options);
        if (reported != ABSENT) {
            if (reported != afterDuration && reported != afterDuration + 1) {
                throw error("BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag");
            }
            reportedOffset = switch (word(request, reported + 1)) {
                case "start", "-" -> 0;
                case "mid", "~" -> buckets.duration() / 2;
                case "end", "+" -> buckets.duration();
                default -> throw error("unknown BUCKETTIMESTAMP parameter");
            };
        }
    }

    private long alignment(Request request, int first) {
        int at = find(request, "ALIGN", first + 2);
        if (at == ABSENT) {
            return 0;
        }
        String word = word(request, at + 1);
        boolean atStart = word.equals("start") || word.equals("-");
        boolean atEnd = word.equals("end") || word.equals("+");
        long alignment = atStart ? from : atEnd ? to : SeriesArguments.timestamp(request, at + 1, "unknown ALIGN parameter");
        if (aggregators.isEmpty()) {
            throw error("ALIGN parameter can only be used with AGGREGATION");
        } else if (atStart && request.is(first, "-")) {
            throw error("start alignment can only be used with explicit start timestamp");
        } else if (atEnd && request.is(first + 1, "+")) {
            throw error("end alignment can only be used with explicit end timestamp");
        }
        return alignment;
    }

    private static String word(Request request, int argument) {
        if (argument == request.count()) {
            throw wrongArity(request);
        }
        return request.toText(argument).toLowerCase(Locale.ROOT);
    }

    /**
     * The rows of a series. The caller applies {@link #count}.
     *
     * @param list the index of its aggregators
     * @param openBucket the sample that {@code LATEST} adds
     */
    Rows rows(SampleSource source, int list, @Nullable Sample openBucket) {
        emptyBucketsLeft += EMPTY_BUCKETS_OF_SERIES;
        SampleCursor samples = new SampleCursor(source, from, to, reverse, filter, openBucket);
        return aggregators.isEmpty() ? samples : new AggregatedRows(this, aggregators.get(list), source, samples);
    }

    /** About the number of rows of a series. */
    int estimateRows(Series series) {
        long rows = series.estimateSamples(from, to);
        if (!aggregators.isEmpty()) {
            long span = Math.max(0, Math.min(to, series.lastTimestamp()) - Math.max(from, series.storedFrom()));
            long spanned = Math.min(span / buckets.duration(), Integer.MAX_VALUE) + 1;
            rows = reportsEmpty ? spanned : Math.min(rows, spanned);
        }
        return Math.clamp(Math.min(rows, count), 0, Integer.MAX_VALUE);
    }

    void countEmptyBucket() {
        if (--emptyBucketsLeft < 0) {
            throw error("the reply would have more than " + EMPTY_BUCKETS_MAX + " empty buckets. Use COUNT, or longer buckets");
        }
    }

    /** Those of the first list. */
    List<Aggregator> aggregators() {
        return aggregators.isEmpty() ? List.of() : aggregators.getFirst();
    }

    boolean isReverse() {
        return reverse;
    }

    long from() {
        return from;
    }

    long to() {
        return to;
    }

    boolean wantsLatest() {
        return latest;
    }

    long count() {
        return count;
    }

    SampleFilter filter() {
        return filter;
    }

    Buckets buckets() {
        return buckets;
    }

    boolean reportsEmpty() {
        return reportsEmpty;
    }

    /** The distance from the start of a bucket to the timestamp of its row. */
    long reportedOffset() {
        return reportedOffset;
    }
}
