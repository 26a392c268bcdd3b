package io.granary.node.features.compression;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a training is worth its second of CPU time: after a good part of the data has been written. This one rule covers data that
 * grow, and data whose kind changes. Each training in vain doubles the pause before the next one. The pause starts over if
 * the written values compress a fifth worse than before, because a full node cannot wait then.
 */
final class TrainingSchedule {

    /** A dictionary would take more memory than it saves on less data. */
    private static final long BYTES_MIN = 4 << 20;

    /** The saved bytes are a measure of the compressible data. */
    private static final int SAVED_DIVISOR = 4;
    private static final double WORSE = 1.2;
    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    private long writtenBefore;
    private long resultBefore;
    /** The compressed share of the bytes that were written between the last two trainings. */
    private double shareBefore = 1;
    private int dictionariesBefore = 1;
    private long pauseNanos;
    private long endedNanos;

    /**
     * The state of the data.
     *
     * @param writtenBytes the input of all compressions since the start
     * @param resultBytes their output
     * @param dictionaries how many the slots have. Imported slots bring their own
     */
    record Data(long plainBytes, long savedBytes, long writtenBytes, long resultBytes, int dictionaries) {}

    boolean isDue(Data data) {
        return data.plainBytes >= BYTES_MIN && (data.dictionaries > dictionariesBefore
                || data.writtenBytes - writtenBefore >= Math.max(BYTES_MIN, data.savedBytes / SAVED_DIVISOR));
    }

    boolean pauses(Data data, long nowNanos) {
        return pauseNanos > 0 && nowNanos - endedNanos < (isWorse(data) ? PAUSE_NANOS_MIN : pauseNanos);
    }

    private boolean isWorse(Data data) {
        return share(data) > WORSE * shareBefore;
    }

    private double share(Data data) {
        long written = data.writtenBytes - writtenBefore;
        return written < BYTES_MIN ? shareBefore : (double) (data.resultBytes - resultBefore) / written;
    }

    /** Forgets the trainings in vain, because their data are gone. */
    void shortenPause() {
        pauseNanos = Math.min(pauseNanos, PAUSE_NANOS_MIN);
    }

    void began(Data data) {
        pauseNanos = isWorse(data) ? 0 : pauseNanos;
        shareBefore = share(data);
        resultBefore = data.resultBytes;
        writtenBefore = data.writtenBytes;
        dictionariesBefore = data.dictionaries;
    }

    /** A dictionary that has enlarged the data has cost two walks, so the longest pause follows. */
    void reverted(long nowNanos) {
        pauseNanos = PAUSE_NANOS_MAX;
        endedNanos = nowNanos;
    }

    void ended(boolean adopted, long nowNanos) {
        dictionariesBefore = adopted ? 1 : dictionariesBefore;
        pauseNanos = Math.clamp(adopted ? 0 : 2 * pauseNanos, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
        endedNanos = nowNanos;
    }
}
