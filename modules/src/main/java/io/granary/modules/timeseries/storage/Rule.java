package io.granary.modules.timeseries.storage;

import java.nio.BufferUnderflowException;
import org.jspecify.annotations.Nullable;

/** A compaction rule of a source series, with the state of its open bucket. */
public final class Rule {

    /** No bucket is open. */
    public static final long NO_BUCKET = -1;

    /** About the length of a rule without the name of its destination. */
    private static final int FIXED_BYTES = 128;

    private final Buckets buckets;
    private Accumulator accumulator;
    private String destination;
    private long openBucket;

    /** @param openBucket the first timestamp of the open bucket, or {@link #NO_BUCKET} */
    public Rule(String destination, Buckets buckets, Accumulator accumulator, long openBucket) {
        this.destination = destination;
        this.buckets = buckets;
        this.accumulator = accumulator;
        this.openBucket = openBucket;
    }

    public Rule(String destination, Buckets buckets, Aggregator aggregator) {
        this(destination, buckets, new Accumulator(aggregator, false), NO_BUCKET);
    }

    public String destination() {
        return destination;
    }

    public void destination(String renamed) {
        destination = renamed;
    }

    public Buckets buckets() {
        return buckets;
    }

    public Accumulator accumulator() {
        return accumulator;
    }

    public void accumulator(Accumulator corrected) {
        accumulator = corrected;
    }

    public long openBucket() {
        return openBucket;
    }

    public void openBucket(long firstTimestamp) {
        openBucket = firstTimestamp;
    }

    /** The aggregate of the open bucket, or null if there is none. */
    public @Nullable Sample latest() {
        boolean hasResult = accumulator.hasSamples() || accumulator.aggregator().counts();
        return openBucket != NO_BUCKET && hasResult ? new Sample(openBucket, accumulator.result()) : null;
    }

    public boolean isValid() {
        return buckets.duration() > 0 && buckets.alignment() >= 0 && openBucket >= NO_BUCKET;
    }

    /** What the rule counts for {@link Series#METADATA_BYTES_MAX}. */
    public int bytes() {
        return FIXED_BYTES + destination.length();
    }

    void write(FieldWriter out) {
        out.text(destination).number(buckets.duration()).number(buckets.alignment()).number(accumulator.aggregator().code())
                .number(openBucket + 1).number(accumulator.hasSamples() ? 1 : 0).words(accumulator.state(), accumulator.state().length);
    }

    static Rule read(FieldReader in) {
        String destination = in.text();
        Buckets buckets = new Buckets(in.number(), in.number());
        Aggregator aggregator = Aggregator.of(in.number());
        if (aggregator == null) {
            throw new BufferUnderflowException();
        }
        long openBucket = in.number() - 1;
        boolean hasSamples = in.number() != 0;
        return new Rule(destination, buckets, new Accumulator(aggregator, in.words(aggregator.stateWords()), hasSamples), openBucket);
    }
}
