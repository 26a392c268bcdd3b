package io.granary.node.cluster;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Lets a replica take over before this primary shuts down: SHUTDOWN FAILOVER, {@code shutdown-on-sigterm failover}. If no replica takes
 * over in time, the primary shuts down without a failover.
 */
public final class FailoverBeforeShutdown {

    private static final long POLL_MS = 5;
    /** After the failover, this node redirects clients to the new primary for this long. */
    private static final long REDIRECTS_MS = 200;
    /** The clients of the standalone server continue at the new primary. This takes longer on a busy machine. */
    private static final long CLIENTS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Succession succession;
    private final Clock clock;
    private final BooleanSupplier hasStandaloneClients;

    /** @param hasStandaloneClients whether clients of the standalone server inside the cluster still depend on this node */
    public FailoverBeforeShutdown(Succession succession, Clock clock, BooleanSupplier hasStandaloneClients) {
        this.succession = succession;
        this.clock = clock;
        this.hasStandaloneClients = hasStandaloneClients;
    }

    /** Returns when a replica has become the primary, or when none will. Must not be called on an event loop. */
    public void run() {
        try {
            // a replica with an objection is still better than no primary
            if (succession.handOver("before shutting down", succession.candidates(0))) {
                Thread.sleep(REDIRECTS_MS);
                awaitClients();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void awaitClients() throws InterruptedException {
        long end = clock.nanos() + CLIENTS_NANOS;
        while (hasStandaloneClients.getAsBoolean() && clock.nanos() - end < 0) {
            Thread.sleep(POLL_MS);
        }
    }
}
