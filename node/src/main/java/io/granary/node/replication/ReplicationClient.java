package io.granary.node.replication;

import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ShadowLoad;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node connected to one primary: it opens a new link each time the last one ends.
 *
 * <p>After a link is lost, the first attempt follows at once, the next after a tenth of a second, and so on up to a second. Some
 * faults do not go away soon, such as a broken snapshot or an unknown command in the stream. Then the next attempt follows after a
 * quarter of a second, and the delay doubles each time, because a full sync costs the primary much. If the stream fails again
 * after each full sync, the delay grows to an hour. The applied data stay in any case, unless {@code repl-diskless-load} demands
 * that they are deleted for a snapshot that is known to be complete.
 */
final class ReplicationClient implements LinkOwner {

    private static final long SOON_MS = 100;
    private static final long SOON_MS_MAX = 1000;
    private static final long AFTER_FAULT_MS = 250;
    private static final long AFTER_FAULT_MS_MAX = 32_000;
    /** The longest delay if the stream fails again and again, as with a primary that sends commands of a newer version. */
    private static final long AFTER_STREAMS_MS_MAX = 3_600_000;

    /** If a link was up for so many milliseconds, its end does not count as a repeated failure. */
    private static final long STEADY_MS = 60_000;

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
    private final CompletableFuture<Void> over = new CompletableFuture<>();

    private volatile @Nullable PrimaryLink link;
    /** The next attempt while it is scheduled. */
    private @Nullable ScheduledFuture<?> next;
    private volatile boolean stopped;
    /** When the current link came up; 0 if none is up. */
    private volatile long upSinceNanos;
    private volatile boolean up;
    private boolean takesOver;
    private boolean needsAll;
    private long faultOffset = -1;
    private int soon;
    private int faults;
    /** How many streams in succession this node could not apply. Each of them may cost the primary a full sync. */
    private int failedStreams;
    private volatile @Nullable LinkEnd told;
    /** Whether the log already says that a full sync is needed. One line is enough for all attempts. */
    private boolean saidNothingKnown;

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

    // ---- from any thread ----

    /** Opens the first link. */
    void start() {
        log.notice("Connecting to MASTER " + host + ":" + port);
        later(0);
    }

    /** Whether this object follows that primary. */
    boolean isTo(String otherHost, int otherPort, @Nullable String otherNodeId) {
        return host.equals(otherHost) && port == otherPort && Objects.equals(nodeId, otherNodeId);
    }

    /** Whether this object follows that node, at any address. */
    boolean isTo(String otherNodeId) {
        return otherNodeId.equals(nodeId);
    }

    String session() {
        return session;
    }

    /** Stops following the primary. The result is complete when the link and its threads have ended. */
    CompletableFuture<Void> stop() {
        PrimaryLink open;
        synchronized (this) {
            stopped = true;
            open = link;
        }
        if (open == null) {
            over.complete(null);
        } else {
            open.close();
        }
        return over;
    }

    /** The snapshot that is being received, or null. */
    @Nullable SnapshotTransfer transfer() {
        PrimaryLink open = link;
        return open == null ? null : open.transfer();
    }

    /** Why the last link has ended; null before that, and while the link is up. */
    @Nullable LinkEnd lastEnd() {
        return told;
    }

    /** How long the primary of a link that is up has been silent, in milliseconds; -1 while none is up. */
    long silentMs() {
        PrimaryLink open = link;
        return up && open != null ? open.silentMs() : -1;
    }

    /** How long ago the primary last sent a part of the snapshot, in milliseconds. */
    long transferSilentMs() {
        PrimaryLink open = link;
        return open == null ? 0 : open.silentMs();
    }

    /** If the next attempt is scheduled, makes it at once: the cause of the failure may be gone. */
    synchronized void retry() {
        if (next != null && next.cancel(false)) {
            faults = 0;
            failedStreams = 0;
            later(0);
        }
    }

    // ---- link after link ----

    private synchronized void later(long delayMs) {
        try {
            next = executor.schedule(this::attempt, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // the node shuts down
            over.complete(null);
        }
    }

    /** Makes an attempt. If a fault ends it, another attempt follows. Otherwise this replica would wait for ever. */
    private void attempt() {
        try {
            connect();
        } catch (RuntimeException | Error fault) {
            replication.faults().report("the connection to the primary", fault);
            endLink(link, new LinkEnd(LinkEnd.Kind.FAULT, "the attempt to connect has failed: " + fault));
        }
    }

    private void connect() {
        InetSocketAddress address = new InetSocketAddress(host, port);
        PrimaryLink next;
        synchronized (this) {
            if (stopped) {
                over.complete(null);
                return;
            }
            Handshake handshake = new Handshake(settings.introduction(session, dataset.hasPromisedData()), wish(), nodeId);
            next = new PrimaryLink(this, connector, handshake, replication.clock(), settings::timeoutMs);
            link = next;
        }
        if (address.isUnresolved()) {
            ended(next, new LinkEnd(LinkEnd.Kind.LOST, "the address of " + host + " is not known"));
            return;
        }
        replication.reached(this, LinkPhase.CONNECTING);
        next.open(address);
    }

    /** The point at which this node wants to continue. */
    private Handshake.Wish wish() {
        ReplicationLog history = dataset.history();
        boolean knows = !needsAll && history.hasHistory();
        if (knows) {
            log.notice("Trying a partial resynchronization (request " + history.ids().id() + ":" + (history.offset() + 1)
                    + ").");
        } else if (!saidNothingKnown) {
            log.notice("Partial resynchronization not possible (no cached master)");
        }
        saidNothingKnown = !knows;
        return new Handshake.Wish(knows ? history.ids().id() : null, history.offset() + 1, takesOver);
    }

    @Override
    public void ended(PrimaryLink ended, LinkEnd end) {
        endLink(ended, end);
    }

    /** Plans the next attempt, once for each link. */
    private void endLink(@Nullable PrimaryLink ended, LinkEnd end) {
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
                over.complete(null);
                return;
            }
            faults = upMs > STEADY_MS ? 0 : faults;
            soon = upMs > SOON_MS_MAX ? 0 : soon;
            delayMs = delayMs(end, wasUp, upMs);
            tell(end, wasUp, delayMs);
            rejected = takesOver && (end.kind() == LinkEnd.Kind.LATER || end.kind() == LinkEnd.Kind.FAULT);
        }
        if (end.kind() == LinkEnd.Kind.NEEDS_FULL_SYNC) {
            // Half of a transaction may have been applied: neither this node nor a replica of it may continue from here.
            dataset.changeId();
        }
        replication.reached(this, LinkPhase.CONNECT);
        if (rejected) {
            replication.takeOverRejected(this);
        }
        later(delayMs);
    }

    private long delayMs(LinkEnd end, boolean wasUp, long upMs) {
        return switch (end.kind()) {
            case LOST, LATER, SUPERSEDED -> upMs > SOON_MS_MAX ? 0 : Math.min(SOON_MS_MAX, SOON_MS << Math.min(soon++, 10));
            case FAULT, NEEDS_FULL_SYNC -> {
                long offset = replication.offset();
                // the stream has failed at the same offset twice, or has no room: a full sync may succeed where the stream cannot
                needsAll |= end.kind() == LinkEnd.Kind.NEEDS_FULL_SYNC || (wasUp && (offset == faultOffset || isFull()));
                faultOffset = offset;
                long afterFaultMs = Math.min(AFTER_FAULT_MS_MAX, AFTER_FAULT_MS << Math.min(faults++, 10));
                if (!wasUp) {
                    yield afterFaultMs;
                }
                failedStreams = upMs > AFTER_STREAMS_MS_MAX ? 0 : failedStreams;
                yield Math.max(afterFaultMs, Math.min(AFTER_STREAMS_MS_MAX, AFTER_FAULT_MS << Math.min(2 * failedStreams++, 20)));
            }
        };
    }

    /** Logs a problem once, and not again while the same problem lasts. */
    private void tell(LinkEnd end, boolean wasUp, long delayMs) {
        boolean fault = end.kind() == LinkEnd.Kind.FAULT || end.kind() == LinkEnd.Kind.NEEDS_FULL_SYNC;
        if (fault) {
            log.warning("MASTER " + host + ":" + port + ": " + end.reason() + (dataset.present()
                    ? "; the data stay as they are" : "; there are no data now") + ". Trying again in " + delayMs + " ms");
        } else if (wasUp) {
            log.notice("Connection with master lost: " + end.reason());
            log.notice("Reconnecting to MASTER " + host + ":" + port);
        } else if (!end.equals(told)) {
            log.notice("MASTER " + host + ":" + port + ": " + end.reason());
        } else {
            log.verbose("MASTER " + host + ":" + port + ": " + end.reason());
        }
        told = end;
    }

    // ---- what a link tells ----

    @Override
    public boolean current(PrimaryLink asking) {
        return !stopped && link == asking && replication.isCurrent(this);
    }

    @Override
    public void reached(PrimaryLink by, LinkPhase phase) {
        synchronized (this) {
            if (link != by) {
                return;
            }
            if (phase == LinkPhase.CONNECTED) {
                up = true;
                upSinceNanos = replication.clock().nanos();
                told = null;
                saidNothingKnown = false;
            }
        }
        replication.reached(this, phase);
    }

    @Override
    public void accepted(PrimaryLink by) {
        boolean asked;
        synchronized (this) {
            asked = takesOver;
            takesOver = false;
        }
        if (asked) {
            replication.takenOver(this);
        }
    }

    @Override
    public boolean goesOn(PrimaryLink by, String id) {
        return dataset.goesOn(() -> current(by), id);
    }

    @Override
    public SnapshotIntake intake() {
        return replication.intake();
    }

    @Override
    public NodeThreads threads() {
        return replication.faults().threads();
    }

    @Override
    public boolean claim(PrimaryLink by, ReceivedFile file, ReceivedFile.Content content, Handshake.Step.FullSync place) {
        boolean claimed = dataset.claim(() -> current(by), file, content, place);
        if (claimed) {
            hasCopy(by);
        }
        return claimed;
    }

    @Override
    public boolean swapIn(PrimaryLink by, ShadowLoad data, LoadedRdb rdb, Handshake.Step.FullSync place) {
        boolean swapped = dataset.swapIn(() -> current(by), data, rdb, place);
        if (swapped) {
            hasCopy(by);
        }
        return swapped;
    }

    private void hasCopy(PrimaryLink by) {
        synchronized (this) {
            needsAll = false;
            faultOffset = -1;
        }
        replication.loaded(this, by.silentMs());
    }

    @Override
    public int streamDatabase() {
        return Math.max(0, dataset.history().database());
    }

    @Override
    public long offset() {
        return replication.offset();
    }

    @Override
    public long offsetOnDisk() {
        return replication.offsetOnDisk();
    }

    @Override
    public boolean syncsEachWrite() {
        return replication.syncsEachWrite();
    }

    @Override
    public boolean mayConfirm() {
        return replication.mayConfirm();
    }

    @Override
    public long maxMemory() {
        return settings.maxMemory();
    }

    @Override
    public long expansionLimit() {
        return replication.room().expansionLimit();
    }

    @Override
    public long priority() {
        return settings.priority();
    }

    @Override
    public boolean isFull() {
        return replication.isFull();
    }

    @Override
    public long diskStallMs() {
        return replication.diskStallMs();
    }

    /** More of the replication log is on disk. From any thread. */
    void synced() {
        PrimaryLink open = link;
        if (open != null && up) {
            open.synced();
        }
    }

    @Override
    public void applied(MemorySegment bytes, long from, long length, int database) {
        dataset.history().appendRaw(bytes, from, length, database);
    }

    @Override
    public void appliedSome() {
        dataset.history().wake();
    }

    @Override
    public void diverged() {
        dataset.leaveHistory();
    }

    @Override
    public void erred(String command, String error) {
        replication.erred(command, error);
    }

    @Override
    public void leftOut(String definition) {
        log.warning("MASTER <-> REPLICA sync: left out '" + definition
                + "' of the primary, because this version has no search indexes. The keys are complete.");
    }

    @Override
    public void notice(String line) {
        log.notice(line);
    }
}
