package io.granary.node.process;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The request to shut the process down. It comes from a signal, from SHUTDOWN or from a fault. The main thread waits for it.
 * The node refuses the request if it cannot save its data; after that, a new request can come.
 */
public final class Shutdown {

    private static final long POLL_MS = 10;

    private Wish wish;
    /** The callbacks of all requests to shut down. They run if the process stays up. */
    private final List<Runnable> refusals = new ArrayList<>();
    private volatile boolean failed;
    private boolean heldUp;
    private boolean aborted;

    /** Whether the data is saved at the end. */
    public enum Saving {
        /** The data is saved if there are save points. */
        BY_SAVE_POINTS,
        ALWAYS,
        NEVER
    }

    /**
     * How the process must shut down.
     *
     * @param hurried whether the node skips the wait for lagging replicas
     * @param forced whether the node exits even if it cannot save the data
     * @param safe whether the node stays up if it is a primary with slots; {@code forced} overrides this
     * @param handsOver whether a replica in the cluster takes over first
     * @param signalled whether a signal is the reason, whose sender would not hear of a refusal
     * @param refused runs if the process stays up
     */
    public record Wish(
            Saving saving, boolean hurried, boolean forced, boolean safe, boolean handsOver, boolean signalled, Runnable refused) {

        /**
         * Parses the options of a shutdown.
         *
         * @param words any of {@code save}, {@code nosave}, {@code now}, {@code force}, {@code safe} and {@code failover}, in lower
         *     case and separated by spaces; other words are ignored
         */
        public static Wish of(String words, Runnable refused) {
            String spaced = ' ' + words + ' ';
            Saving saving = spaced.contains(" save ") ? Saving.ALWAYS
                    : spaced.contains(" nosave ") ? Saving.NEVER : Saving.BY_SAVE_POINTS;
            return new Wish(
                    saving, spaced.contains(" now "), spaced.contains(" force "), spaced.contains(" safe "),
                    spaced.contains(" failover "), false, refused);
        }

        public Wish bySignal() {
            return new Wish(saving, hurried, forced, safe, handsOver, true, refused);
        }
    }

    /**
     * Requests an orderly shutdown and returns at once. If there is already a request, its options stay in force, and both
     * callers share its result. From any thread.
     */
    public synchronized void request(Wish next) {
        refusals.add(next.refused());
        if (wish == null) {
            wish = next;
            aborted = false;
            notifyAll();
        }
    }

    /**
     * Requests an immediate exit after a fault. The node saves nothing more, because its data in memory may be wrong. From any
     * thread.
     */
    public synchronized void fail() {
        failed = true;
        notifyAll();
    }

    /** Removes a callback that need not learn of a refused shutdown any more. */
    public synchronized void forget(Runnable refused) {
        refusals.remove(refused);
    }

    /** Cancels the shutdown. This is possible only while {@link #holdUp} waits. Returns whether the shutdown was cancelled. */
    public synchronized boolean abort() {
        boolean possible = heldUp && !aborted;
        aborted |= possible;
        notifyAll();
        return possible;
    }

    /**
     * Delays the shutdown until a condition is met.
     *
     * @param over whether the condition is met; called repeatedly
     * @return false if the shutdown was cancelled meanwhile
     */
    public synchronized boolean holdUp(BooleanSupplier over) {
        heldUp = true;
        try {
            while (!aborted && !failed && !over.getAsBoolean()) {
                wait(POLL_MS);
            }
        } catch (InterruptedException _) {
            // As below, no thread has a reason to interrupt this one. The wait ends.
        } finally {
            heldUp = false;
        }
        return !aborted;
    }

    public synchronized boolean isRequested() {
        return failed || wish != null;
    }

    /** Whether the process exits because of a fault. */
    public boolean isFailed() {
        return failed;
    }

    /** Waits for a request to shut down, but no longer than this time. Returns whether there is one. */
    synchronized boolean await(long ms) {
        if (!isRequested()) {
            try {
                wait(ms);
            } catch (InterruptedException _) {
                // as below
            }
        }
        return isRequested();
    }

    /** Waits for a request to shut down. Returns null after a fault. */
    synchronized Wish await() {
        while (!isRequested()) {
            try {
                wait();
            } catch (InterruptedException _) {
                // No thread has a reason to interrupt the main thread. Only a request to shut down ends the wait.
            }
        }
        return failed ? null : wish;
    }

    /** Drops a request that has failed or was cancelled, and tells all its callers. */
    void refuse() {
        List<Runnable> refused;
        synchronized (this) {
            refused = List.copyOf(refusals);
            refusals.clear();
            wish = null;
        }
        refused.forEach(Runnable::run);
    }
}
