package io.granary.node.replication;

import io.granary.gossip.Backoff;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ShadowLoad;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node connected to one primary, by opening a new link whenever the last one closes.
 *
 * <p>After a lost link, the first retry follows at once, the next after a tenth of a second, and so on with exponential backoff up to a
 * second. Some errors persist, such as a corrupt snapshot or an unknown command in the stream. The backoff then starts at a quarter of a
 * second, because a full sync is expensive for the primary. If the stream fails again after each full sync, it grows to an hour. The
 * applied data is kept in any case, unless {@code repl-diskless-load} requires its deletion for a snapshot that is known to be complete.
 */
final class ReplicationClient {

    private static final Backoff RETRY_MS = new Backoff(100, 1000);
    private static final Backoff ERROR_RETRY_MS = new Backoff(250, 32_000);
    /** The backoff if the stream fails repeatedly, as with a primary that sends commands of a newer version. */
    private static final Backoff STREAM_RETRY_MS = new Backoff(250, 3_600_000);

    /** If a link was up for this long, its loss does not count as a repeated failure. */
    private static final long STABLE_MS = 60_000;

    private final Replication replication;
    private final Dataset dataset;
    private final String host;
    private final int port;
    private final @Nullable String nodeId;
    private final String session;
    private final PrimaryConnector connector;
    private final ScheduledExecutorService executor;
    private final PrimarySettings settings;
    private final NodeLog log;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    private volatile @Nullable PrimaryLink link;
    /** The next attempt while it is scheduled. */
    private @Nullable ScheduledFuture<?> next;
    private volatile boolean stopped;
    /** When the current link came up; 0 if none is up. */
    private volatile long upSinceNanos;
    private volatile boolean up;
    private boolean takesOver;
    private boolean needsFullSync;
    private long faultOffset = -1;
    private int retries;
    private int faults;
    /** The number of consecutive streams that this node could not apply. Each of them may cost the primary a full sync. */
    private int failedStreams;
    private volatile @Nullable LinkEnd lastEnd;
    /** Whether the need for a full sync has been logged. One line is enough for all attempts. */
    private boolean loggedNoCachedPrimary;

    /**
     * @param nodeId the node ID of the primary, or null
     * @param takesOver whether the other node is asked to become the primary first
     * @param session a random ID, which stays the same while this process follows the same primary
     */
    ReplicationClient(
            Replication replication, Dataset dataset, String host, int port, @Nullable String nodeId, boolean takesOver,
            String session, PrimaryConnector connector, ScheduledExecutorService executor, PrimarySettings settings, NodeLog log) {
        this.replication = replication;
        this.dataset = dataset;
        this.host = host;
        this.port = port;
        this.nodeId = nodeId;
        this.takesOver = takesOver;
        this.session = session;
        this.connector = connector;
        this.executor = executor;
        this.settings = settings;
        this.log = log;
    }

    // ---- thread-safe methods ----

    /** Opens the first link. */
    void start() {
        log.notice("Connecting to MASTER " + host + ":" + port);
        scheduleAttempt(0);
    }

    /** Whether this client replicates that primary. */
    boolean isTo(String otherHost, int otherPort, @Nullable String otherNodeId) {
        return host.equals(otherHost) && port == otherPort && Objects.equals(nodeId, otherNodeId);
    }

    /** Whether this client replicates that node, at any address. */
    boolean isTo(String otherNodeId) {
        return otherNodeId.equals(nodeId);
    }

    String session() {
        return session;
    }

    /** Stops the replication. The result completes when the link and its threads have ended. */
    CompletableFuture<Void> stop() {
        PrimaryLink open;
        synchronized (this) {
            stopped = true;
            open = link;
        }
        if (open == null) {
            closed.complete(null);
        } else {
            open.close();
        }
        return closed;
    }

    /** The snapshot that is being received, or null. */
    @Nullable SnapshotTransfer transfer() {
        PrimaryLink open = link;
        return open == null ? null : open.transfer();
    }

    /** Why the last link was closed; null before that, and while the link is up. */
    @Nullable LinkEnd lastEnd() {
        return lastEnd;
    }

    /** The time since the last data from the primary, in milliseconds; -1 while no link is up. */
    long silentMs() {
        PrimaryLink open = link;
        return up && open != null ? open.silentMs() : -1;
    }

    /** How long ago the primary last sent a part of the snapshot, in milliseconds. */
    long transferSilentMs() {
        PrimaryLink open = link;
        return open == null ? 0 : open.silentMs();
    }

    /** Runs a scheduled attempt at once, because the cause of the failure may be gone. */
    synchronized void retry() {
        if (next != null && next.cancel(false)) {
            faults = 0;
            failedStreams = 0;
            scheduleAttempt(0);
        }
    }

    // ---- reconnecting ----

    private synchronized void scheduleAttempt(long delayMs) {
        try {
            next = executor.schedule(this::attempt, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // the node shuts down
            closed.complete(null);
        }
    }

    /** Makes an attempt, and schedules another one after an internal error. Otherwise this replica would wait forever. */
    private void attempt() {
        try {
            connect();
        } catch (RuntimeException | Error fault) {
            replication.faults().report("the connection to the primary", fault);
            endLink(link, new LinkEnd(LinkEnd.Kind.FAULT, "the connection attempt failed: " + fault));
        }
    }

    private void connect() {
        if (!stopped && replication.postponesSync()) {
            scheduleAttempt(RETRY_MS.most());
            return;
        }
        InetSocketAddress address = new InetSocketAddress(host, port);
        PrimaryLink next;
        synchronized (this) {
            if (stopped) {
                closed.complete(null);
                return;
            }
            Handshake handshake = new Handshake(
                    settings.introduction(session, dataset.hasPromisedData(), dataset.history().committedOffset()), psyncRequest(), nodeId);
            next = new PrimaryLink(this, replication, connector, handshake, settings::timeoutMs, log);
            link = next;
        }
        if (address.isUnresolved()) {
            endLink(next, new LinkEnd(LinkEnd.Kind.LOST, "the address of " + host + " is not known"));
            return;
        }
        replication.reached(this, LinkPhase.CONNECTING);
        next.open(address);
    }

    /** The arguments of PSYNC. */
    private Handshake.Wish psyncRequest() {
        ReplicationLog history = dataset.history();
        boolean canResume = !needsFullSync && history.hasHistory();
        if (canResume) {
            log.notice("Trying a partial resynchronization (request " + history.ids().id() + ":" + (history.offset() + 1)
                    + ").");
        } else if (!loggedNoCachedPrimary) {
            log.notice("Partial resynchronization not possible (no cached master)");
        }
        loggedNoCachedPrimary = !canResume;
        return new Handshake.Wish(canResume ? history.ids().id() : null, history.offset() + 1, takesOver);
    }

    /** The link has ended and its memory is free. Schedules the next attempt, once per link. From any thread. */
    void endLink(@Nullable PrimaryLink ended, LinkEnd end) {
        long delayMs;
        boolean rejected;
        synchronized (this) {
            if (link != ended) {
                return;
            }
            boolean wasUp = up;
            long upMs = wasUp ? TimeUnit.NANOSECONDS.toMillis(replication.clock().nanos() - upSinceNanos) : 0;
            up = false;
            link = null;
            if (stopped) {
                closed.complete(null);
                return;
            }
            faults = upMs > STABLE_MS ? 0 : faults;
            retries = upMs > RETRY_MS.most() ? 0 : retries;
            delayMs = delayMs(end, wasUp, upMs);
            logEnd(end, wasUp, delayMs);
            rejected = takesOver && (end.kind() == LinkEnd.Kind.LATER || end.kind() == LinkEnd.Kind.FAULT);
        }
        if (end.kind() == LinkEnd.Kind.NEEDS_FULL_SYNC) {
            // Half of a transaction may have been applied, so neither this node nor its replicas may continue from this offset.
            dataset.changeId();
        }
        replication.reached(this, LinkPhase.CONNECT);
        if (rejected) {
            replication.takeOverRejected(this);
        }
        scheduleAttempt(delayMs);
    }

    private long delayMs(LinkEnd end, boolean wasUp, long upMs) {
        return switch (end.kind()) {
            case LOST, LATER, SUPERSEDED -> upMs > RETRY_MS.most() ? 0 : RETRY_MS.doubled(retries++);
            case FAULT, NEEDS_FULL_SYNC -> {
                long offset = replication.offset();
                // the stream has failed twice at the same offset, or this node is out of memory: a full sync may succeed instead
                needsFullSync |= end.kind() == LinkEnd.Kind.NEEDS_FULL_SYNC || (wasUp && (offset == faultOffset || replication.isFull()));
                faultOffset = offset;
                long backoffMs = ERROR_RETRY_MS.doubled(faults++);
                if (!wasUp) {
                    yield backoffMs;
                }
                failedStreams = upMs > STREAM_RETRY_MS.most() ? 0 : failedStreams;
                yield Math.max(backoffMs, STREAM_RETRY_MS.doubled(2 * failedStreams++));
            }
        };
    }

    /** Logs why a link was closed. A repeated reason is logged only at level verbose. */
    private void logEnd(LinkEnd end, boolean wasUp, long delayMs) {
        boolean fault = end.kind() == LinkEnd.Kind.FAULT || end.kind() == LinkEnd.Kind.NEEDS_FULL_SYNC;
        if (fault) {
            log.warning("MASTER " + host + ":" + port + ": " + end.reason() + (dataset.present()
                    ? "; the data stay as they are" : "; there are no data now") + ". Trying again in " + delayMs + " ms");
        } else if (wasUp) {
            log.notice("Connection with master lost: " + end.reason());
            log.notice("Reconnecting to MASTER " + host + ":" + port);
        } else if (!end.equals(lastEnd)) {
            log.notice("MASTER " + host + ":" + port + ": " + end.reason());
        } else {
            log.verbose("MASTER " + host + ":" + port + ": " + end.reason());
        }
        lastEnd = end;
    }

    // ---- callbacks of the link: on its event loop, unless they say otherwise ----

    /**
     * Whether the link is still the current one. If the caller holds a slot's lock, the answer stays true until it releases the
     * lock.
     */
    boolean current(PrimaryLink caller) {
        return !stopped && link == caller && replication.isCurrent(this);
    }

    /** The link has reached another phase. */
    void reached(PrimaryLink by, LinkPhase phase) {
        synchronized (this) {
            if (link != by) {
                return;
            }
            if (phase == LinkPhase.CONNECTED) {
                up = true;
                upSinceNanos = replication.clock().nanos();
                lastEnd = null;
                loggedNoCachedPrimary = false;
            }
        }
        replication.reached(this, phase);
    }

    /** The primary has accepted this node as its replica, with a full or a partial sync. */
    void accepted(PrimaryLink by) {
        boolean failoverRequested;
        synchronized (this) {
            failoverRequested = takesOver;
            takesOver = false;
        }
        if (failoverRequested) {
            replication.takenOver(this);
        }
    }

    /**
     * A partial sync was accepted: the stream continues after this node's offset. {@code id} is the new replication ID, or null.
     * Returns false if the link is no longer the current one.
     */
    boolean goesOn(PrimaryLink by, @Nullable String id) {
        return dataset.goesOn(() -> current(by), id);
    }

    /** Makes a checked file this node's copy. Returns false if the link is no longer the current one. Called by the loading thread. */
    boolean claim(PrimaryLink by, ReceivedFile file, ReceivedFile.Content content, Handshake.Step.FullSync position) {
        boolean claimed = dataset.claim(() -> current(by), file, content, position);
        if (claimed) {
            onSnapshotLoaded(by);
        }
        return claimed;
    }

    /**
     * Replaces this node's data by a snapshot. Returns false if the link is no longer the current one. Called by the loading
     * thread.
     */
    boolean swapIn(PrimaryLink by, ShadowLoad data, LoadedRdb rdb, Handshake.Step.FullSync position) {
        boolean swapped = dataset.swapIn(() -> current(by), data, rdb, position);
        if (swapped) {
            onSnapshotLoaded(by);
        }
        return swapped;
    }

    private void onSnapshotLoaded(PrimaryLink by) {
        synchronized (this) {
            needsFullSync = false;
            faultOffset = -1;
        }
        replication.loaded(this, by.silentMs());
    }

    /** Called when more of the replication log is on disk. Thread-safe. */
    void synced() {
        PrimaryLink open = link;
        if (open != null && up) {
            open.synced();
        }
    }
}
