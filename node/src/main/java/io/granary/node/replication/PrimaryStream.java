package io.granary.node.replication;

import io.granary.gossip.ReplicaPriority;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.network.PrimarySession;
import io.granary.node.replay.StreamException;
import io.granary.node.replay.StreamFollower;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.lang.foreign.MemorySegment;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replication stream after the initial sync. Applies its bytes on the connection's event loop, and sends acknowledgements to the
 * primary.
 *
 * <p>An acknowledgement is {@code REPLCONF ACK applied [FACK synced [FSYNC always]] [MAXMEMORY bytes]}. With FSYNC, the write quorum of the
 * primary counts the synced offset instead of the applied one. MAXMEMORY is sent only when the limit has changed. Other servers ignore
 * both. They also ignore {@code REPLCONF ACK LEAVING}, with which a replica that shuts down asks the write quorum not to wait for it.
 */
final class PrimaryStream implements StreamFollower, AutoCloseable {

    /** After this many bytes, the primary gets an unsolicited acknowledgement, from which it measures the throughput of this replica. */
    private static final int PROGRESS_BYTES = 512 * 1024;

    private final PrimaryLink link;
    private final ReplicationClient owner;
    private final Replication replication;
    private final ReplicationLog history;
    private final Channel channel;
    private final NodeLog log;
    private final PrimarySession session;
    /** Whether the primary has sent REPLCONF GETACK. */
    private boolean ackRequested;
    /** Whether the session has buffered bytes that it has not tried to apply. */
    private boolean gathered;
    /** The offset at the last REPLCONF GETACK. */
    private volatile long ackRequestOffset;
    /** The synced offset in the last acknowledgement. The next fields hold the other values that were last sent. */
    private volatile long sentSyncedOffset;
    private volatile boolean sentFsyncAlways;
    private long sentMaxMemory;
    private long sentExpansionLimit;
    private long sentStallMs;
    private long sentPriority = ReplicaPriority.DEFAULT;
    private long sentOffset;

    PrimaryStream(
            PrimaryLink link, ReplicationClient owner, Replication replication, PrimaryConnector connector, Channel channel, NodeLog log) {
        this.link = link;
        this.owner = owner;
        this.replication = replication;
        this.channel = channel;
        this.log = log;
        history = replication.history();
        session = connector.follow(channel, this);
        session.isRedis(link.leadsToRedis());
        session.select(Math.max(0, history.database()));
    }

    /** Like {@link #apply}, but the bytes may be buffered for further reads, at most until {@link #applyGathered}. */
    void receive(ByteBuf read) throws StreamException {
        if (session.gathers(read)) {
            gathered = true;
        } else {
            apply(read);
        }
    }

    void applyGathered() throws StreamException {
        if (gathered) {
            apply(Unpooled.EMPTY_BUFFER);
        }
    }

    /**
     * Applies the bytes of one socket read. One acknowledgement answers all REPLCONF GETACK in it, because it contains the latest
     * offset.
     */
    void apply(ByteBuf read) throws StreamException {
        gathered = false;
        try {
            session.read(read);
        } finally {
            boolean asked = ackRequested;
            if (asked) {
                ackRequested = false;
                // in this order: an fsync that the acknowledgement misses must see the request
                ackRequestOffset = history.offset();
            }
            if ((asked && !answersAfterFsync()) || history.offset() - sentOffset >= PROGRESS_BYTES) {
                acknowledge();
            }
            history.wake();
        }
    }

    /** Whether a write quorum counts only what is on this node's disk, and an fsync that will be acknowledged is about to begin. */
    private boolean answersAfterFsync() {
        if (!history.confirmed() || !sentFsyncAlways || !replication.syncsEachWrite()) {
            return false;
        }
        long onDisk = replication.offsetOnDisk();
        return onDisk > 0 && onDisk < history.offset() && replication.diskStallMs() == 0;
    }

    /** Sends the applied offset and the offset on disk to the primary. */
    void acknowledge() {
        sentOffset = history.offset();
        String offset = Long.toString(sentOffset);
        boolean always = replication.syncsEachWrite();
        long onDisk = replication.offsetOnDisk();
        sentFsyncAlways = always;
        sentSyncedOffset = onDisk;
        if (!replication.mayConfirm()) {
            channel.writeAndFlush(Unpooled.wrappedBuffer(RequestEncoder.encode("REPLCONF", "ACK", "LEAVING")), channel.voidPromise());
            return;
        }
        String[] args = onDisk < 0 ? new String[] {"REPLCONF", "ACK", offset}
                : always ? new String[] {"REPLCONF", "ACK", offset, "FACK", Long.toString(onDisk), "FSYNC", "always"}
                : new String[] {"REPLCONF", "ACK", offset, "FACK", Long.toString(onDisk)};
        long stallMs = replication.diskStallMs();
        if (stallMs != sentStallMs) {
            sentStallMs = stallMs;
            args = Stream.concat(Stream.of(args), Stream.of("DISK-STALL", Long.toString(stallMs))).toArray(String[]::new);
        }
        long priority = replication.settings().priority();
        if (priority != sentPriority) {
            sentPriority = priority;
            args = Stream.concat(Stream.of(args), Stream.of("PRIORITY", Long.toString(priority))).toArray(String[]::new);
        }
        long expansionLimit = replication.room().expansionLimit();
        if (expansionLimit != sentExpansionLimit) {
            sentExpansionLimit = expansionLimit;
            args = Stream.concat(Stream.of(args), Stream.of("EXPANSION-LIMIT", Long.toString(expansionLimit))).toArray(String[]::new);
        }
        long maxMemory = replication.settings().maxMemory();
        if (maxMemory != sentMaxMemory) {
            sentMaxMemory = maxMemory;
            args = Stream.concat(Stream.of(args), Stream.of("MAXMEMORY", Long.toString(maxMemory))).toArray(String[]::new);
        }
        channel.writeAndFlush(Unpooled.wrappedBuffer(RequestEncoder.encode(args)), channel.voidPromise());
    }

    /**
     * Whether the primary may be waiting for this node's disk, and another acknowledgement would report progress. Each fsync counts, even
     * one that ends before the last request: under load, a slow disk never reaches that. Thread-safe.
     */
    boolean hasUnsentFsync() {
        long sent = sentSyncedOffset;
        return sent < ackRequestOffset && (replication.offsetOnDisk() > sent || (sentFsyncAlways && !replication.syncsEachWrite()));
    }

    @Override
    public void close() {
        session.close();
    }

    // ---- callbacks while the stream is applied ----

    @Override
    public boolean current() {
        return owner.current(link);
    }

    @Override
    public boolean takesRows() {
        return true;
    }

    @Override
    public void applied(MemorySegment bytes, long from, long length, int database) {
        history.appendRaw(bytes, from, length, database);
    }

    @Override
    public boolean asks(Request request) {
        return request.is(0, "REPLCONF") && request.count() > 1 && request.is(1, "GETACK");
    }

    @Override
    public long asked(Request request) {
        ackRequested = true;
        history.committedUpTo(CommitNotice.offsetIn(request));
        return 0;
    }

    @Override
    public boolean trimsSlots() {
        return true;
    }

    @Override
    public void diverged() {
        replication.dataset().leaveHistory();
    }

    @Override
    public void erred(String command, String error) {
        replication.erred(command, error);
    }

    @Override
    public void refused(@Nullable String command, String error) {
        replication.erred(command == null ? "<unknown>" : command, error);
    }

    @Override
    public void leftOut(String definition) {
        log.warning("MASTER <-> REPLICA sync: left out '" + definition
                + "' of the primary, because this version has no search indexes. The keys are complete.");
    }

    @Override
    public void warn(String line) {
        log.notice("Warning: " + line);
    }
}
