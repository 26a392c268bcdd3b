package io.granary.node.endurance.feature;

/** The time between two steps or requests of a story, in which its nodes and clients go on. */
public final class Pause {

    private static final int DOUBLINGS_MAX = 7;

    private Pause() {}

    /** Waits before the next attempt: 1 ms after attempt 0, and twice as long after each further one, up to 128 ms. */
    public static void afterAttempt(int attempt) {
        ms(1L << Math.min(attempt, DOUBLINGS_MAX));
    }

    public static void ms(long ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
