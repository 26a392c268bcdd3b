package io.granary.modules.timeseries.storage;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Applies an aggregator to the samples of one bucket after another. Its state is an array of words in the order of an RDB file.
 * The order of the floating-point operations is part of the format, because it determines the last digits of the results.
 */
public final class Accumulator {

    /** The result so far; for AVG and the variances, the sum. */
    private static final int RESULT = 0;

    // MIN, MAX and RANGE
    private static final int HIGHEST = 0;
    private static final int LOWEST = 1;

    // AVG. After an overflow, the first word is the mean.
    private static final int DIVISOR = 1;
    private static final int OVERFLOWED = 2;

    // FIRST
    private static final int UNSET = 1;

    // variances
    private static final int SQUARES = 1;
    private static final int COUNT = 2;

    // TWA. The first word is the area under the line through the samples, between the times COVERED_FROM and COVERED_TO.
    private static final int PREVIOUS_TIME = 1;
    private static final int PREVIOUS_VALUE = 2;
    private static final int ENTRY_TIME = 3;
    private static final int EXIT_TIME = 4;
    private static final int COVERED_FROM = 5;
    private static final int COVERED_TO = 6;
    private static final int NO_PREDECESSOR = 7;
    private static final int ADDED = 8;

    /** A term is not subtracted from a sum if its rounding error exceeds this fraction of the remainder. */
    private static final double CANCELLATION_MAX = 1e-6;

    /** Sums that differ by less than this fraction may have the same terms. */
    private static final double REORDERING_MAX = 1e-10;

    private final Aggregator aggregator;
    private final boolean reverse;
    private final long[] state;
    private boolean hasSamples;

    /** @param reverse whether the samples come in descending order */
    public Accumulator(Aggregator aggregator, boolean reverse) {
        this.aggregator = aggregator;
        this.reverse = reverse;
        state = new long[aggregator.stateWords()];
        begin(0, 0);
    }

    /** Continues with a stored state. */
    public Accumulator(Aggregator aggregator, long[] state, boolean hasSamples) {
        this.aggregator = aggregator;
        this.reverse = false;
        this.state = state;
        this.hasSamples = hasSamples;
    }

    /** Continues with the result of a closed bucket. Returns null if the state has more than the result. */
    public static @Nullable Accumulator ofResult(Aggregator aggregator, double result) {
        Accumulator resumed = new Accumulator(aggregator, false);
        switch (aggregator) {
            case MIN -> resumed.set(LOWEST, result);
            case MAX -> resumed.set(HIGHEST, result);
            case SUM, COUNT, COUNT_NAN, COUNT_ALL, FIRST, LAST -> resumed.set(RESULT, result);
            case AVG, RANGE, STD_P, STD_S, VAR_P, VAR_S, TWA -> {
                return null;
            }
        }
        resumed.hasSamples = true;
        return resumed;
    }

    public Accumulator copy() {
        return new Accumulator(aggregator, state.clone(), hasSamples);
    }

    public Aggregator aggregator() {
        return aggregator;
    }

    /** For TWA, the time from which the bucket has a value. */
    public long coveredFrom() {
        return state[COVERED_FROM];
    }

    public long[] state() {
        return state;
    }

    /** Whether the bucket has a sample that the aggregator accepts. Otherwise there is no {@link #result}. */
    public boolean hasSamples() {
        return hasSamples;
    }

    /** Begins a bucket between two times. */
    public void begin(long from, long to) {
        Arrays.fill(state, 0);
        hasSamples = false;
        switch (aggregator) {
            case MIN, MAX, RANGE -> {
                set(HIGHEST, -Double.MAX_VALUE);
                set(LOWEST, Double.MAX_VALUE);
            }
            case FIRST -> state[UNSET] = 1;
            case TWA -> {
                state[ENTRY_TIME] = reverse ? to : from;
                state[EXIT_TIME] = reverse ? from : to;
                state[NO_PREDECESSOR] = 1;
            }
            default -> { }
        }
    }

    /** As {@link #begin}, for the bucket with the next sample. TWA keeps the last sample of the previous bucket. */
    public void advance(long from, long to) {
        Sample last = aggregator == Aggregator.TWA && hasSamples ? new Sample(state[PREVIOUS_TIME], get(PREVIOUS_VALUE)) : null;
        begin(from, to);
        precede(last);
    }

    /** Tells TWA the sample that comes before the bucket, if there is one. */
    public void precede(@Nullable Sample sample) {
        if (aggregator == Aggregator.TWA && sample != null) {
            state[PREVIOUS_TIME] = sample.timestamp();
            set(PREVIOUS_VALUE, sample.value());
            state[NO_PREDECESSOR] = 0;
        }
    }

    /** Tells TWA the sample that comes after the bucket. */
    public void follow(long timestamp, double value) {
        if (aggregator == Aggregator.TWA && hasSamples && !Double.isNaN(value)) {
            addArea(interpolate(timestamp, value, state[EXIT_TIME]) + get(PREVIOUS_VALUE), state[EXIT_TIME] - state[PREVIOUS_TIME]);
            state[COVERED_TO] = state[EXIT_TIME];
        }
    }

    public void add(long timestamp, double value) {
        if (!aggregator.accepts(value)) {
            return;
        }
        switch (aggregator) {
            case MIN, MAX, RANGE -> {
                set(HIGHEST, aggregator != Aggregator.MIN && value > get(HIGHEST) ? value : get(HIGHEST));
                set(LOWEST, aggregator != Aggregator.MAX && value < get(LOWEST) ? value : get(LOWEST));
            }
            case SUM -> set(RESULT, get(RESULT) + value);
            case COUNT, COUNT_NAN, COUNT_ALL -> set(RESULT, get(RESULT) + 1);
            case AVG -> addToMean(value);
            case FIRST -> {
                set(RESULT, state[UNSET] != 0 || reverse ? value : get(RESULT));
                state[UNSET] = 0;
            }
            case LAST -> set(RESULT, hasSamples && reverse ? get(RESULT) : value);
            case STD_P, STD_S, VAR_P, VAR_S -> {
                set(RESULT, get(RESULT) + value);
                set(SQUARES, get(SQUARES) + value * value);
                state[COUNT]++;
            }
            case TWA -> addWeighted(timestamp, value);
        }
        hasSamples = true;
    }

    /**
     * Replaces the value of a sample that was added, for the aggregators that ignore the order of the samples. Returns false if the new
     * result depends on the other samples. The state is then undefined.
     */
    public boolean replace(double old, double value) {
        if (!aggregator.accepts(old)) {
            add(0, value);
            return true;
        }
        return switch (aggregator) {
            case COUNT, COUNT_NAN, COUNT_ALL -> {
                set(RESULT, get(RESULT) - (aggregator.accepts(value) ? 0 : 1));
                hasSamples = get(RESULT) > 0;
                yield true;
            }
            case MIN, MAX, RANGE -> {
                boolean losesExtreme = value < old ? aggregator != Aggregator.MIN && old >= get(HIGHEST)
                        : aggregator != Aggregator.MAX && old <= get(LOWEST);
                add(0, value);
                yield !losesExtreme;
            }
            case SUM -> replaceTerm(RESULT, old, value);
            case AVG -> state[OVERFLOWED] == 0 && replaceTerm(RESULT, old, value);
            case STD_P, STD_S, VAR_P, VAR_S -> replaceTerm(RESULT, old, value) && replaceTerm(SQUARES, old * old, value * value);
            case FIRST, LAST, TWA -> false;
        };
    }

    /** For the aggregators that sum or count: compares the numbers of samples in two states, or for SUM their magnitudes. */
    public int compareTerms(Accumulator other) {
        double difference = terms() - other.terms();
        return Math.abs(difference) <= REORDERING_MAX * terms() ? 0 : (int) Math.signum(difference);
    }

    private double terms() {
        return switch (aggregator) {
            case AVG -> get(DIVISOR);
            case STD_P, STD_S, VAR_P, VAR_S -> (double) state[COUNT];
            default -> Math.abs(get(RESULT));
        };
    }

    /** Returns false if the old term was so large that the sum has lost the other terms. */
    private boolean replaceTerm(int word, double old, double term) {
        set(word, get(word) - old + term);
        return Math.ulp(old) <= CANCELLATION_MAX * Math.max(1, Math.abs(get(word)));
    }

    /**
     * Inserts a sample into the open bucket of TWA, or replaces one. Returns false as {@link #replace} does.
     *
     * @param before the previous number, which was added
     * @param after the next number, if there is one
     */
    public boolean reroute(Sample before, @Nullable Sample old, Sample added, @Nullable Sample after) {
        state[ADDED] += old == null ? 1 : 0;
        if (after == null) {
            state[COVERED_TO] = added.timestamp();
            state[PREVIOUS_TIME] = added.timestamp();
            set(PREVIOUS_VALUE, added.value());
        }
        double oldArea = old == null ? area(before, after) : area(before, old) + area(old, after);
        return replaceTerm(RESULT, oldArea, area(before, added) + area(added, after));
    }

    private static double area(Sample from, @Nullable Sample to) {
        return to == null ? 0 : (from.value() + to.value()) * (double) (to.timestamp() - from.timestamp()) / 2;
    }

    private void addToMean(double value) {
        double count = get(DIVISOR) + 1;
        double before = get(RESULT);
        set(DIVISOR, count);
        if (state[OVERFLOWED] != 0) {
            set(RESULT, before * ((count - 1) / count) + value / count);
        } else if (Double.isInfinite(before + value)) {
            set(RESULT, before / count + value / count);
            state[OVERFLOWED] = 1;
        } else {
            set(RESULT, before + value);
        }
    }

    private void addWeighted(long timestamp, double value) {
        if (state[ADDED]++ > 0) {
            addArea(get(PREVIOUS_VALUE) + value, timestamp - state[PREVIOUS_TIME]);
        } else if (state[NO_PREDECESSOR] != 0) {
            state[COVERED_FROM] = timestamp;
        } else {
            state[COVERED_FROM] = state[ENTRY_TIME];
            addArea(interpolate(timestamp, value, state[ENTRY_TIME]) + value, timestamp - state[ENTRY_TIME]);
        }
        state[COVERED_TO] = timestamp;
        state[PREVIOUS_TIME] = timestamp;
        set(PREVIOUS_VALUE, value);
    }

    private void addArea(double bothSides, long duration) {
        set(RESULT, get(RESULT) + bothSides * Math.abs((double) duration) / 2);
    }

    /** The value at a time between the previous sample and this one. */
    private double interpolate(long timestamp, double value, long at) {
        return reverse ? interpolate(timestamp, value, state[PREVIOUS_TIME], get(PREVIOUS_VALUE), at)
                : interpolate(state[PREVIOUS_TIME], get(PREVIOUS_VALUE), timestamp, value, at);
    }

    /** The value at a time on the line from an earlier sample to a later one. */
    public static double interpolate(long fromTime, double fromValue, long toTime, double toValue, long at) {
        return fromValue + (double) (at - fromTime) * (toValue - fromValue) / (double) (toTime - fromTime);
    }

    public double result() {
        return switch (aggregator) {
            case SUM, COUNT, COUNT_NAN, COUNT_ALL, FIRST, LAST -> get(RESULT);
            case MIN -> get(LOWEST);
            case MAX -> get(HIGHEST);
            case RANGE -> get(HIGHEST) - get(LOWEST);
            case AVG -> state[OVERFLOWED] != 0 ? get(RESULT) : get(RESULT) / get(DIVISOR);
            case VAR_P -> variance();
            case VAR_S -> sampleVariance();
            case STD_P -> Math.sqrt(variance());
            case STD_S -> Math.sqrt(sampleVariance());
            case TWA -> state[COVERED_TO] == state[COVERED_FROM] ? get(PREVIOUS_VALUE)
                    : get(RESULT) / Math.abs((double) (state[COVERED_TO] - state[COVERED_FROM]));
        };
    }

    private double variance() {
        double count = (double) state[COUNT];
        double sum = get(RESULT);
        double mean = sum / count;
        return (get(SQUARES) - 2 * sum * sum / count + mean * mean * count) / count;
    }

    private double sampleVariance() {
        return state[COUNT] == 1 ? 0 : variance() * (double) state[COUNT] / (double) (state[COUNT] - 1);
    }

    private double get(int word) {
        return Double.longBitsToDouble(state[word]);
    }

    private void set(int word, double number) {
        state[word] = Double.doubleToLongBits(number);
    }
}
