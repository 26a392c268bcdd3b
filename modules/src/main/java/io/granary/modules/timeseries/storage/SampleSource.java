package io.granary.modules.timeseries.storage;

/** The samples of a series, block by block. The series may change between two reads. */
@FunctionalInterface
public interface SampleSource {

    /** There is no further block. */
    long END = -1;

    /**
     * Appends the unexpired samples of the block to which a timestamp belongs, in ascending order.
     *
     * @return the timestamp for the next block in this direction, or {@link #END}
     */
    long read(long timestamp, boolean reverse, Samples into);
}
