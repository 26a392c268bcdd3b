package io.granary.node.slotmigration;

import io.granary.node.system.Clock;
import java.io.IOException;

/** Measures how long an {@link Export} has been waiting for its target. Another thread ends the migration if that takes too long. */
final class TargetTimeout {

    private final Clock clock;
    private final MigrationSettings settings;
    /** When the wait has begun, in nanoseconds of the clock; 0 if there is none. */
    private volatile long startNanos;

    /** Gets an answer from the target. */
    interface Exchange {
        String run() throws IOException;
    }

    TargetTimeout(Clock clock, MigrationSettings settings) {
        this.clock = clock;
        this.settings = settings;
    }

    void start() {
        startNanos = clock.nanos() | 1;
    }

    void stop() {
        startNanos = 0;
    }

    String await(Exchange exchange) throws IOException {
        start();
        try {
            return exchange.run();
        } finally {
            stop();
        }
    }

    /** From any thread. */
    boolean hasExpired() {
        long since = startNanos;
        return since != 0 && clock.nanos() - since > settings.patienceNanos();
    }
}
