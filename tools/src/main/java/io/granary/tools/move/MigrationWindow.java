package io.granary.tools.move;

import java.io.InterruptedIOException;

/**
 * Limits how many migrations of a plan run at a time. At first there is no limit. The usual cause of a failure is that the machines are
 * overloaded, so each failure halves the number, and each success adds one.
 */
final class MigrationWindow {

    private long limit = Integer.MAX_VALUE;
    private int running;

    /** Waits until a further migration may begin. */
    synchronized void enter() throws InterruptedIOException {
        try {
            while (isFull()) {
                wait();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while slots were moved");
        }
        running++;
    }

    synchronized boolean isFull() {
        return running >= limit;
    }

    synchronized void leave(boolean success) {
        limit = success ? limit + 1 : Math.max(1, Math.min(limit, running) / 2);
        running--;
        notifyAll();
    }
}
