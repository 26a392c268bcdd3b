package io.granary.node.keymigration;

import io.granary.node.system.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A cache of connections to targets, because the next keys mostly go to the same target. A connection is removed from the cache
 * while it is used, so two transfers to one target have separate connections.
 */
final class TargetConnections implements AutoCloseable {

    /** As in Redis: MIGRATE_SOCKET_CACHE_ITEMS and MIGRATE_SOCKET_CACHE_TTL of cluster.c. */
    private static final int KEPT_MAX = 64;
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Clock clock;
    private final List<Kept> kept = new ArrayList<>();
    private boolean closed;

    private record Kept(String host, int port, TargetConnection connection, long sinceNanos) {}

    TargetConnections(Clock clock) {
        this.clock = clock;
    }

    /** Takes a cached connection out of the cache, or returns null. */
    synchronized @Nullable TargetConnection take(String host, int port) {
        for (int i = kept.size() - 1; i >= 0; i--) {
            if (kept.get(i).host().equals(host) && kept.get(i).port() == port) {
                return kept.remove(i).connection();
            }
        }
        return null;
    }

    /** Puts a connection into the cache. All of its answers must have been read. */
    synchronized void keep(String host, int port, TargetConnection connection) {
        if (closed) {
            connection.close();
            return;
        }
        if (kept.size() == KEPT_MAX) {
            kept.removeFirst().connection().close();
        }
        kept.add(new Kept(host, port, connection, clock.nanos()));
    }

    /** Closes connections that were idle for too long. Called now and then. */
    synchronized void closeIdle() {
        long now = clock.nanos();
        kept.removeIf(each -> {
            boolean idle = now - each.sinceNanos() > KEPT_NANOS;
            if (idle) {
                each.connection().close();
            }
            return idle;
        });
    }

    @Override
    public synchronized void close() {
        closed = true;
        kept.forEach(each -> each.connection().close());
        kept.clear();
    }
}
