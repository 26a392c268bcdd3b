package io.granary.node.endurance.feature;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/** The time between two steps or requests of a story, in which its nodes and clients go on. */
public final class Pause {

    private static final int DOUBLINGS_MAX = 7;

    private Pause() {}

    /** Waits before the next attempt: 1 ms after attempt 0, and twice as long after each further one, up to 128 ms. */
    public static void afterAttempt(int attempt) {
        ms(1L << Math.min(attempt, DOUBLINGS_MAX));
    }

    /** Polls a condition. Returns false after the timeout. The pause gets the number of the attempt, as {@link #afterAttempt} does. */
    public static boolean until(BooleanSupplier condition, long timeoutMs, IntConsumer pause) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        for (int attempt = 0; !condition.getAsBoolean(); attempt++) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            pause.accept(attempt);
        }
        return true;
    }

    public static void ms(long ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
