package io.granary.node.features.following.link;

import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamServers.Primary;
import io.granary.node.network.ByteConnection;
import io.granary.node.network.Login;
import io.granary.node.replication.BlockingSync;
import io.granary.node.replication.Handshake;
import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.PlainChannel;
import io.granary.resp.ReplyReader;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Receives the snapshot and the replication log of an upstream like a replica, and writes them to files as fast as they arrive. If the
 * connection fails, it resumes with a partial sync. If the upstream no longer has the missing part, a new copy starts, unless
 * {@link Lineage} forbids it.
 */
final class UpstreamReceiver implements AutoCloseable {

    private static final int PIECE_BYTES = 256 * 1024;
    private static final long RETRY_MS = 1000;
    private static final byte[] NEWLINE = {'\n'};

    /** The callbacks to the link. */
    interface Listener {
        /** Called when the upstream has replied to PSYNC. */
        void connected();

        /** Begins a new copy with a snapshot. */
        Copy begin(String id, long offset) throws IOException;

        /** Queries the owners for the offset of the last change that they have of the current copy; 0 if they have none. */
        long lastChangeAtOwners() throws IOException;
    }

    private final FollowPlan plan;
    private final LinkServices services;
    private final Listener listener;
    private final UpstreamServers servers;
    private final Lineage lineage;
    private final Directory directory;
    private final Lag lag;
    private final BacklogEstimate backlog = new BacklogEstimate();
    private final Thread thread;
    private volatile @Nullable Copy copy;
    private volatile @Nullable ByteConnection connection;
    /** Whether the upstream has replied to PSYNC. Redis starts a snapshot only when a waiting replica has been silent for some seconds. */
    private volatile boolean handshakeDone;
    private volatile boolean streams;
    /** When the latest snapshot began to arrive. */
    private volatile long snapshotNanos;
    private volatile @Nullable String problem;
    /** How long to wait before the next copy; 0 if the current one continues. */
    private volatile long newCopyWaitMs;
    private volatile String newCopyReason = "";
    private volatile boolean closed;
    /** Whether the upstream is being polled for its replicas and the end of its log. */
    private volatile boolean polling;

    /**
     * @param directory where the copies are stored
     * @param lag receives the end of the upstream's log
     */
    UpstreamReceiver(FollowPlan plan, UpstreamServers servers, Lineage lineage, LinkServices services, Directory directory,
            Listener listener, Lag lag) {
        this.lineage = lineage;
        this.lag = lag;
        this.directory = directory;
        this.servers = servers;
        this.plan = plan;
        this.services = services;
        this.listener = listener;
        thread = services.threads().unstarted("follow-intake", this::run);
    }

    /** @param known the copy to continue; null for a new one */
    void start(@Nullable Copy known) {
        copy = known;
        thread.start();
    }

    private void run() {
        while (!closed) {
            awaitNewCopy();
            try {
                receive();
            } catch (IOException reason) {
                problem = String.valueOf(reason.getMessage());
            } catch (RuntimeException | Error fault) {
                problem = fault.toString();
                services.faults().report("the connection to a followed server", fault);
            }
            streams = false;
            pause(newCopyWaitMs > 0 ? 0 : RETRY_MS);
        }
    }

    private void awaitNewCopy() {
        long waitMs = newCopyWaitMs;
        if (waitMs > 0) {
            newCopyWaitMs = 0;
            copy = null;
            problem = newCopyReason + "; the copy begins again in " + waitMs / 1000 + " s";
            pause(waitMs);
        }
    }

    private void pause(long ms) {
        try {
            TimeUnit.MILLISECONDS.sleep(closed ? 0 : ms);
        } catch (InterruptedException _) {
            // the link is closed
        }
    }

    private void receive() throws IOException {
        Copy known = copy;
        boolean continues = known != null && known.isContinuable();
        long searchNanos = services.clock().nanos();
        Primary primary = servers.find(continues && known != null ? known.id() : null, lineage::accepts);
        if (lineage.needsOwners(primary)) {
            lineage.ownersHave(listener.lastChangeAtOwners());
        }
        lineage.saw(primary, searchNanos);
        lineage.require(primary);
        try (ByteConnection upstream = services.nodes().openBytes(primary.server().address(), plan.tls())) {
            handshakeDone = false;
            connection = upstream;
            long askedNanos = services.clock().nanos();
            boolean compressed = introduce(upstream);
            Step answer = BlockingSync.perform(upstream, plan.login(),
                    continues && known != null ? new Wish(known.id(), known.log().end() + 1, false) : new Wish(null, -1, false));
            handshakeDone = true;
            listener.connected();
            try (ReplyReader stream = compressed
                    ? ReplyReader.of(PlainChannel.ofCommands(upstream), ByteBuffer.allocateDirect(PIECE_BYTES)) : upstream) {
                Copy current;
                if (answer instanceof Step.FullSync(String id, long offset)) {
                    lineage.admit(primary, id);
                    current = listener.begin(id, offset);
                    lag.onUpstreamEnd(offset, askedNanos);
                    receiveSnapshot(stream, current);
                } else {
                    current = Objects.requireNonNull(known);
                    proceed(current, answer);
                }
                problem = null;
                streams = true;
                receiveLog(stream, current);
            }
        }
    }

    private void proceed(Copy current, Step answer) throws IOException {
        if (answer instanceof Step.Continue(String id) && id != null) {
            if (!current.hasAllSent()) {
                copy = null;
                throw new IOException("the source has failed over together with the node that followed it: the copy begins again");
            }
            current.rename(id);
        }
        services.log().notice("Following " + servers.current() + " from offset " + current.log().end() + " on");
    }

    /**
     * Asks a Granary node not to count this connection as a replica, as for backups. Other servers reply with an error. A standby also
     * announces that it is distant: it requests a compressed log, and a backlog that bridges a network outage. Returns whether the
     * upstream will compress what it sends.
     */
    private boolean introduce(ByteConnection upstream) throws IOException {
        Login login = plan.login();
        if (!login.isEmpty()) {
            upstream.sendEncoded(login.request());
            upstream.line();
        }
        boolean distant = plan.isOfPair();
        List<String> words = new ArrayList<>(List.of("REPLCONF", "backup", "1"));
        if (distant) {
            words.addAll(List.of("distant", "1"));
        }
        if (Codec.areAllAvailable()) {
            words.addAll(List.of("capa", Handshake.capability(Codec.ZSTD)));
        }
        upstream.sendEncoded(RequestEncoder.encode(words.toArray(String[]::new)));
        return upstream.line().equals("+OK") && distant;
    }

    private void receiveSnapshot(ReplyReader upstream, Copy current) throws IOException {
        copy = current;
        problem = null;
        services.threads().startVirtual("follow-keys", () -> current.keysTotal(servers.keys()));
        ReceivedSnapshot snapshot = Objects.requireNonNull(current.snapshot());
        String announcement = upstream.line();
        services.log().notice("Copying the data of " + servers.current() + " at offset " + current.log().end());
        snapshotNanos = services.clock().nanos();
        snapshot.receive(announcement, upstream, disk());
        current.writeJournal();
    }

    private void receiveLog(ReplyReader upstream, Copy current) throws IOException {
        acknowledge();
        DiskSpaceGuard disk = disk();
        AckRequests ackRequests = new AckRequests();
        while (!closed) {
            ByteBuffer piece = upstream.read(Long.MAX_VALUE);
            disk.await(piece.remaining());
            boolean asked = ackRequests.areIn(piece);
            current.log().append(piece);
            if (asked) {
                acknowledge();
            }
        }
    }

    private DiskSpaceGuard disk() {
        return new DiskSpaceGuard(directory, () -> closed, reason -> problem = reason);
    }

    // ---- any thread

    /** Sends a keepalive to the upstream, and closes a connection that has been silent for too long. Called once per second. */
    void tick() {
        if (handshakeDone && !polling) {
            polling = true;
            services.threads().startVirtual("follow-servers", this::poll);
        }
        ByteConnection open = connection;
        if (open == null || !open.isOpen()) {
            return;
        }
        if (open.silentMs() > services.configuration().number("repl-timeout").value() * 1000) {
            problem = "the source is silent";
            open.close();
            return;
        }
        acknowledge();
    }

    private void poll() {
        Copy current = copy;
        long askedNanos = services.clock().nanos();
        Primary primary = servers.poll();
        if (primary != null) {
            backlog.onInfo(primary, askedNanos);
            lineage.saw(primary, askedNanos);
            if (current != null) {
                current.earlierRunnersEnded(primary.end());
                lag.onUpstreamEnd(primary.end(), askedNanos);
            }
        }
        if (servers.isShuttingDown()) {
            acknowledge();
        }
        polling = false;
    }

    private void acknowledge() {
        ByteConnection open = connection;
        Copy current = copy;
        if (open != null && (handshakeDone || open.silentMs() > Handshake.PROBE_AFTER_MS)) {
            try {
                open.sendEncoded(streams && current != null
                        ? RequestEncoder.encode("REPLCONF", "ACK", Long.toString(acknowledged(current))) : NEWLINE);
            } catch (IOException _) {
                // the thread that reads from the connection learns of it as well
            }
        }
    }

    /**
     * FAILOVER without TO chooses the first replica that has acknowledged the whole log, and this node cannot be the next primary. It
     * therefore acknowledges one byte less. WAIT does not notice, because its GETACK comes after the write. Only SHUTDOWN waits for the
     * last byte.
     */
    private long acknowledged(Copy current) {
        return Math.max(0, current.log().end() - (servers.isShuttingDown() ? 0 : 1));
    }

    /** Abandons the current copy, and requests a new snapshot from the upstream after a delay. */
    void renew(long waitMs, String reason) {
        newCopyReason = reason;
        newCopyWaitMs = waitMs;
        disconnect();
    }

    /** Closes the connection. The next one goes to the current primary. */
    void disconnect() {
        ByteConnection open = connection;
        if (open != null) {
            open.close();
        }
    }

    /** Whether the log of the upstream arrives at this moment. */
    boolean streams() {
        return streams;
    }

    /** Why nothing arrives from the upstream, or why the snapshot will not arrive in time; otherwise null. */
    @Nullable String problem() {
        String reason = problem;
        Copy current = copy;
        ReceivedSnapshot snapshot = current == null ? null : current.snapshot();
        return reason != null || current == null || snapshot == null ? reason
                : backlog.overflow(current.log().end(), snapshot.received(), snapshot.expected(), services.clock().nanos() - snapshotNanos);
    }

    /** See {@link BacklogEstimate#breakSeconds}. */
    long breakSeconds() {
        return backlog.breakSeconds();
    }

    @Override
    public void close() {
        closed = true;
        servers.close();
        thread.interrupt();
        disconnect();
        NodeThreads.join(thread);
    }
}
