package io.granary.tools.cluster;

import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A point in time at which a wait ends. */
public final class Deadline {

    private static final long POLL_MS_MIN = 25;
    private static final long POLL_MS_MAX = 250;
    /** Between these limits, a pause lasts this part of the wait so far. So it delays the result by at most a tenth. */
    private static final int POLL_DIVISOR = 10;
    private static final long SURVEY_INTERVAL_MS_MAX = 1000;
    /** The minimum number of surveys before a wait without progress ends. */
    private static final int SURVEYS = 4;

    private final long startedNs = System.nanoTime();
    private final long lengthNs;
    private final @Nullable SyncProgress progress;

    private Deadline(long lengthNs, @Nullable SyncProgress progress) {
        this.lengthNs = lengthNs;
        this.progress = progress;
    }

    public static Deadline inSeconds(int seconds) {
        return inMs(seconds * 1000L);
    }

    public static Deadline inMs(long ms) {
        return new Deadline(ms * 1_000_000, null);
    }

    /** A deadline that starts again whenever one of the nodes makes {@linkplain SyncProgress progress}. Only one thread may use it. */
    public static Deadline withoutProgress(long ms, Supplier<Survey> nodes) {
        return withoutProgress(ms, nodes, _ -> { });
    }

    /** @param renewed is called each time the deadline starts again */
    public static Deadline withoutProgress(long ms, Supplier<Survey> nodes, Consumer<Survey> renewed) {
        return new Deadline(ms * 1_000_000, new SyncProgress(nodes, renewed, Math.min(SURVEY_INTERVAL_MS_MAX, ms / SURVEYS) * 1_000_000));
    }

    /** A deadline of the same length that counts only the time without progress; this one if it already does. */
    Deadline renewedBy(Supplier<Survey> nodes) {
        return progress == null ? withoutProgress(lengthNs / 1_000_000, nodes) : this;
    }

    /** The earlier of this deadline and a deadline {@code seconds} from now. */
    Deadline orSooner(int seconds) {
        return new Deadline(Math.min(seconds * 1_000_000_000L, lengthNs - countedNs()), null);
    }

    public double elapsedSeconds() {
        return (System.nanoTime() - startedNs) / 1e9;
    }

    public boolean passed() {
        return countedNs() > lengthNs;
    }

    private long countedNs() {
        return progress == null ? System.nanoTime() - startedNs : progress.idleNs();
    }

    /** The condition that {@link #await} waits for. An exception ends the wait. */
    public interface Condition {
        boolean holds() throws IOException;
    }

    /** A step on the way to a {@link Condition}. */
    public interface Step {
        void take() throws IOException;
    }

    /**
     * As {@link #await(Condition)}, but repeats a step each time this number of seconds has passed and the condition still does
     * not hold.
     */
    public boolean await(Condition condition, int seconds, Step step) throws IOException {
        while (!orSooner(seconds).await(condition)) {
            if (passed()) {
                return false;
            }
            step.take();
        }
        return true;
    }

    /** Polls the condition. Returns false if the deadline passes before the condition holds. */
    public boolean await(Condition condition) throws IOException {
        return poll(condition::holds, holds -> holds);
    }

    /** What {@link #poll} asks again and again. An exception ends the wait. */
    public interface Probe<T> {
        T take() throws IOException;
    }

    /**
     * Returns the first result that is wanted, or the last one if the deadline passes. The pauses grow, because many probes survey all
     * nodes, and would slow the work that they wait for.
     */
    public <T> T poll(Probe<T> probe, Predicate<T> wanted) throws IOException {
        long beganNs = System.nanoTime();
        T last = probe.take();
        while (!wanted.test(last) && !passed()) {
            try {
                Thread.sleep(Math.clamp((System.nanoTime() - beganNs) / 1_000_000 / POLL_DIVISOR, POLL_MS_MIN, POLL_MS_MAX));
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                break;
            }
            last = probe.take();
        }
        return last;
    }

    /** Sleeps. An interrupt ends the pause with an {@link IOException}, and the thread stays interrupted. */
    public static void pause(long ms) throws IOException {
        pause(ms, "interrupted");
    }

    /** As {@link #pause(long)}, with this message for the exception. */
    public static void pause(long ms, String message) throws IOException {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(message, e);
        }
    }
}
