package io.granary.node.replication.replicas;

import io.granary.gossip.NodeId;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ClientText;
import io.granary.node.client.ClientThread;
import io.granary.node.client.Follower;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.replication.LogReader;
import io.granary.persistence.codec.Codec;
import io.granary.slots.command.FeatureLevel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one replica, with the state of the replica.
 *
 * <p>A replica either waits for a full sync, receives it, and is then online. Or it continues from its offset and is online at
 * once. An online replica is sent the log ({@link LogSender}). All bytes are written on the event loop of the connection.
 */
public final class ReplicaLink implements Follower, ReplicaProgress {

    private static final byte[] NEWLINE = {'\n'};

    /** The event loop of the connection, which also serves other clients. */
    private static final SendGathering.Loop LOOP = new SendGathering.Loop() {
        @Override
        public long calmTurns() {
            return ClientThread.idleTurns();
        }

        @Override
        public void beforeSleep(Runnable action) {
            ClientThread.beforeSleep(action);
        }
    };

    public enum Phase {
        /** The replica waits for the start of a snapshot or for its complete file, or receives a snapshot while it is made. */
        WAITING("wait_bgsave"),
        /** The replica receives the file with the snapshot. */
        SENDING("send_bulk"),
        /** The replica has loaded the snapshot and is sent the log. */
        ONLINE("online");

        private final String text;

        Phase(String text) {
            this.text = text;
        }

        /** The name in INFO. */
        public String text() {
            return text;
        }
    }

    private final Replicas replicas;
    private final ClientSession session;
    private final Channel channel;
    private final ReplicaCapabilities terms;
    private final @Nullable Codec snapshotCodec;
    /** Whether the replica has used SYNC. Such a replica never acknowledges an offset. */
    private final boolean silent;
    private final long sinceNanos;

    private volatile Phase phase = Phase.WAITING;
    private volatile boolean gone;
    private volatile long ackedOffset;
    /** Whether the replica has acknowledged an offset. It may do so before this node regards it as online. */
    private volatile boolean acknowledged;
    private volatile boolean loading;
    /** From the start of the snapshot until the replica acknowledges an offset while few bytes wait for it. */
    private volatile boolean inFullSync;
    private volatile long fsyncedOffset;
    private volatile boolean syncsEachWrite;
    private volatile long safeOffset;
    private volatile long heardNanos;
    private volatile long overSoftLimitSince;
    /** Since when the replica has been in sync. Only for {@link #inStepNanos}. */
    private long inStepSinceNanos;
    private final AtomicBoolean dropped = new AtomicBoolean();

    private final LogSender sender;
    private final ReplicaSpeed speed = new ReplicaSpeed();
    private final WriteThrottle.Account account;

    // For a snapshot that is sent while it is made.
    private final AtomicLong snapshotPendingBytes = new AtomicLong();
    private volatile long snapshotProgressNanos;

    ReplicaLink(Replicas replicas, ClientSession session, ReplicaCapabilities terms, boolean silent) {
        this.replicas = replicas;
        this.session = session;
        this.channel = session.channel();
        this.terms = terms;
        snapshotCodec = terms.snapshotCodec(replicas.settings().codecs());
        this.silent = silent;
        sender = new LogSender(replicas.acknowledgements(), replicas.counts(), channel,
                new SendGathering(channel, replicas::nanos, LOOP), this::lost);
        sinceNanos = replicas.nanos();
        account = new WriteThrottle.Account(replicas.offset(), sinceNanos);
        heardNanos = sinceNanos;
        snapshotProgressNanos = sinceNanos;
        inStepSinceNanos = sinceNanos;
    }

    // ---- state ----

    public Phase phase() {
        return phase;
    }

    @Override
    public boolean isOnline() {
        return phase == Phase.ONLINE;
    }

    ReplicaCapabilities terms() {
        return terms;
    }

    /**
     * The feature level of the replica. A client that makes a backup has no level, like a file. Such a client takes only a
     * snapshot, says that it is a backup, or has used SYNC.
     */
    FeatureLevel level() {
        return silent || terms.snapshotOnly() || terms.backup() ? FeatureLevel.LATEST : terms.level();
    }

    /** How many databases of the cluster the replica has. A backup takes them all. */
    int databases() {
        return silent || terms.snapshotOnly() || terms.backup() ? Integer.MAX_VALUE : terms.databases();
    }

    boolean isGone() {
        return gone;
    }

    /** When the replica asked for a sync. */
    long sinceNanos() {
        return sinceNanos;
    }

    /** The address that the replica has announced, or that of its connection. */
    public String address() {
        if (!terms.address().isEmpty()) {
            return terms.address();
        }
        return session.profile().hostText();
    }

    /** The port on which the replica serves clients; 0 if it has not told it. */
    public int port() {
        return terms.port();
    }

    /** The name of the replica in the server's log. */
    public String name() {
        return address() + ":" + (port() == 0 ? "<unknown-replica-port>" : String.valueOf(port()));
    }

    /** The name of the replica in CLIENT LIST. */
    String text() {
        return ClientText.of(session);
    }

    @Override
    public long ackedOffset() {
        return ackedOffset;
    }

    @Override
    public long fsyncedOffset() {
        return fsyncedOffset;
    }

    /** Whether a write is safe at the replica only when it is on its disk, as the last acknowledgement has said. */
    boolean syncsEachWrite() {
        return syncsEachWrite;
    }

    /** The offset up to which the log is as safe at the replica as its {@code appendfsync} demands. */
    long safeOffset() {
        return safeOffset;
    }

    /** The node ID of the replica and its session; null if it has not told them. */
    public @Nullable NodeId identity() {
        return terms.identity();
    }

    boolean isFrom(InetAddress host, int listeningPort) {
        return host.equals(session.profile().host()) && listeningPort == port();
    }

    /** Whether both replicas have told the same node ID. Only Granary tells it, and only in a cluster. */
    boolean isOfSameNode(ReplicaLink other) {
        NodeId mine = identity();
        NodeId its = other.identity();
        return mine != null && its != null && mine.equals(its);
    }

    @Override
    public long lagSeconds() {
        return phase == Phase.ONLINE ? TimeUnit.NANOSECONDS.toSeconds(replicas.nanos() - heardNanos) : 0;
    }

    /** The {@code maxmemory} of the replica; 0 if it has none, or has not told it. */
    public long maxMemory() {
        return terms.maxMemory();
    }

    /** As {@link ReplicaSpeed#bytesPerNano}. */
    double bytesPerNano() {
        return speed.bytesPerNano(replicas.nanos());
    }

    WriteThrottle.Account account() {
        return account;
    }

    boolean maySlowWriters() {
        return replicas.settings().throttleLagNanos() != 0 && !terms.backup() && !account.isExempt();
    }

    /** Whether writers have waited for this replica in the last seconds. */
    public boolean slowsWriters() {
        return account.hasWaitedRecently(replicas.nanos());
    }

    boolean timedOut(long timeoutNanos) {
        // a distant replica sends newlines while it receives its snapshot
        boolean speaks = phase == Phase.ONLINE || phase == Phase.SENDING && terms.distant();
        return speaks && !silent && replicas.nanos() - heardNanos > timeoutNanos;
    }

    @Override
    public long waitingBytes() {
        return sender.behind() + snapshotPendingBytes.get();
    }

    /** The part of {@link #waitingBytes} that is not on disk. */
    long memoryBytes() {
        // in this order, so that bytes that are fetched meanwhile are not too many
        long diskBytes = sender.diskBytes();
        return waitingBytes() - diskBytes;
    }

    /** The bytes that count for {@code client-output-buffer-limit}. While the disk takes the rest, the backlog does not. */
    long limitedBytes() {
        ReplicaSettings settings = replicas.settings();
        return settings.limitsOnlyMemory() && sender.diskBytes() > 0 ? memoryBytes() - settings.backlogBytes() : waitingBytes();
    }

    /** Moves waiting bytes to disk if they take too much memory. Any thread may call this. */
    void checkSpool() {
        sender.checkSpool();
    }

    /**
     * For how long the replica has been in sync: it has loaded its data, and never more than half of the allowed bytes have waited
     * for it. One thread calls this once a second.
     */
    long inStepNanos(OutputBufferLimits.Limit limit) {
        long now = replicas.nanos();
        // only a replica that has loaded its snapshot acknowledges offsets
        boolean follows = phase == Phase.ONLINE && (silent || ackedOffset > 0);
        if (!follows || limit.hard() != 0 && waitingBytes() > limit.hard() / 2) {
            inStepSinceNanos = now;
        }
        return now - inStepSinceNanos;
    }

    /** Whether the replica is further behind than the limit allows, now or for too long. */
    boolean tooSlow(OutputBufferLimits.Limit limit, long allowance) {
        long waiting = limitedBytes();
        if (limit.hard() != 0 && waiting > times(limit.hard(), allowance)) {
            return true;
        }
        if (limit.soft() == 0 || waiting <= times(limit.soft(), allowance)) {
            overSoftLimitSince = 0;
            return false;
        }
        long now = replicas.nanos();
        if (overSoftLimitSince == 0) {
            overSoftLimitSince = now;
        }
        return now - overSoftLimitSince > TimeUnit.SECONDS.toNanos(limit.softSeconds());
    }

    private static long times(long bytes, long allowance) {
        return bytes > Long.MAX_VALUE / allowance ? Long.MAX_VALUE : bytes * allowance;
    }

    // ---- start and end ----

    /** Makes the connection one of a replica. */
    void attach() {
        session.follow(this);
        if (replicas.settings().delaying()) {
            channel.config().setOption(ChannelOption.TCP_NODELAY, false);
        }
    }

    /** Disconnects a replica that is too slow. Returns false if it was disconnected before. Any thread may call this. */
    boolean drop() {
        boolean first = dropped.compareAndSet(false, true);
        if (first) {
            close();
        }
        return first;
    }

    /** Closes the connection. The caller has logged the reason. Any thread may call this. */
    void close() {
        session.close();
    }

    @Override
    public void gone() {
        gone = true;
        sender.close();
        replicas.left(this);
    }

    /** Runs a task on the event loop of the connection. Does nothing if the node is stopping. */
    private void onLoop(Runnable task) {
        if (!channel.eventLoop().isShuttingDown()) {
            channel.eventLoop().execute(task);
        }
    }

    private ByteBuf buffer(byte[] bytes) {
        return channel.alloc().directBuffer(bytes.length).writeBytes(bytes);
    }

    private ByteBuf ascii(String text) {
        return ByteBufUtil.writeAscii(channel.alloc(), text);
    }

    /** The codec of this replica's snapshot, or null. */
    @Nullable Codec snapshotCodec() {
        return snapshotCodec;
    }

    /** The answer to PSYNC has been written. */
    private void answered() {
        if (terms.distant()) {
            channel.pipeline().addLast(new Compression(terms.codec(), replicas::nanos));
        }
    }

    private void place(LogReader from) {
        UnsentLog unsent = new UnsentLog(from, replicas.settings(), this::maySlowWriters, () -> inFullSync, sender::sendSoon);
        sender.place(from, replicas.spools().open(unsent));
    }

    // ---- partial sync ----

    /** Continues from the offset of the replica. Call this on its event loop. */
    void goOn(LogReader from, String historyId) {
        place(from);
        heardNanos = replicas.nanos();
        // at once, because no further bytes may follow for a while
        channel.writeAndFlush(
                ascii(terms.renames() ? "+CONTINUE " + historyId + "\r\n" : "+CONTINUE\r\n"), channel.voidPromise());
        answered();
        phase = Phase.ONLINE;
        replicas.changed();
        sender.start();
    }

    // ---- full sync ----

    /** Tells the replica the offset of its snapshot. Later entries wait in the log. Any thread may call this. */
    void announce(String historyId, long offset, LogReader from) {
        onLoop(() -> {
            if (gone) {
                from.close();
                return;
            }
            if (terms.snapshotOnly()) {
                from.close();
            } else {
                inFullSync = !silent;
                place(from);
            }
            if (!silent) {
                channel.writeAndFlush(ascii("+FULLRESYNC " + historyId + ' ' + offset + "\r\n"), channel.voidPromise());
                answered();
            }
        });
    }

    /** Sends a newline, so that the waiting replica does not time out. Any thread may call this. */
    void keepAlive() {
        onLoop(() -> {
            if (!gone && phase == Phase.WAITING) {
                channel.writeAndFlush(buffer(NEWLINE), channel.voidPromise());
            }
        });
    }

    /** The number of bytes of a snapshot that the socket has not taken yet. Any thread may ask. */
    long snapshotPendingBytes() {
        return snapshotPendingBytes.get();
    }

    /** Whether bytes of a snapshot wait, and the socket has taken none for this time. Any thread may ask. */
    boolean snapshotStuck(long timeoutNanos) {
        return snapshotPendingBytes.get() > 0 && replicas.nanos() - snapshotProgressNanos > timeoutNanos;
    }

    /**
     * Sends bytes of a snapshot and releases them. Calls {@code sent} when the socket has taken them. Any thread may call this.
     */
    void snapshot(ByteBuf bytes, Runnable sent) {
        int length = bytes.readableBytes();
        if (snapshotPendingBytes.getAndAdd(length) == 0) {
            snapshotProgressNanos = replicas.nanos();
        }
        if (channel.eventLoop().isShuttingDown()) {
            bytes.release();
            return;
        }
        channel.eventLoop().execute(() -> channel.writeAndFlush(bytes).addListener(_ -> {
            snapshotPendingBytes.addAndGet(-length);
            snapshotProgressNanos = replicas.nanos();
            replicas.counts().sent(length);
            sent.run();
        }));
    }

    /**
     * All bytes of a snapshot that was sent while it was made are handed over. The log follows when the replica reports that it has
     * found the end.
     */
    void snapshotSent() {
        onLoop(() -> {
            if (gone) {
                return;
            }
            if (terms.snapshotOnly()) {
                closeBehindSnapshot();
            } else {
                replicas.log().notice("Streamed RDB transfer with replica " + name() + " succeeded (socket). Waiting for"
                        + " REPLCONF ACK from replica to enable streaming");
                online();
                if (acknowledged) {
                    sender.start();
                }
            }
        });
    }

    /** Sends the file with a snapshot, followed by the log. Any thread may call this. */
    void sendFile(SnapshotFile file) {
        onLoop(() -> {
            if (gone) {
                file.release();
                return;
            }
            heardNanos = replicas.nanos();
            phase = Phase.SENDING;
            channel.write(ascii("$" + file.length() + "\r\n"), channel.voidPromise());
            sendFile(file, 0);
        });
    }

    private void sendFile(SnapshotFile file, long from) {
        if (gone) {
            file.release();
        } else if (from == file.length()) {
            file.release();
            fileSent();
        } else {
            ByteBuf part = file.read(from, channel.alloc());
            if (part == null) {
                replicas.log().warning("Read error sending DB to replica " + name());
                file.release();
                close();
                return;
            }
            int length = part.readableBytes();
            channel.writeAndFlush(part).addListener(_ -> {
                replicas.counts().sent(length);
                onLoop(() -> sendFile(file, from + length));
            });
        }
    }

    private void fileSent() {
        if (terms.snapshotOnly()) {
            closeBehindSnapshot();
        } else {
            online();
            sender.start();
        }
    }

    private void closeBehindSnapshot() {
        replicas.log().notice("RDB transfer completed, rdb only replica (" + name() + ") should be disconnected asap");
        channel.writeAndFlush(channel.alloc().buffer(0)).addListener(_ -> session.close());
    }

    private void online() {
        heardNanos = replicas.nanos();
        phase = Phase.ONLINE;
        replicas.log().notice("Synchronization with replica " + name() + " succeeded");
        replicas.changed();
    }

    /**
     * The replica has acknowledged an offset. Called on its event loop.
     *
     * @param always whether a write is safe at the replica only when it is on its disk
     */
    void acknowledge(long offset, long fsynced, boolean always) {
        if (offset > ackedOffset) {
            ackedOffset = offset;
            speed.advanced(offset, replicas.offset(), waitingBytes() > 0, replicas.nanos());
        }
        fsyncedOffset = Math.max(fsyncedOffset, fsynced);
        safeOffset = Math.max(safeOffset, always ? fsynced : offset);
        syncsEachWrite = always;
        acknowledged = true;
        loading = false;
        if (phase == Phase.ONLINE) {
            if (inFullSync && sender.behind() <= WriteThrottle.WAITING_BYTES_MIN) {
                inFullSync = false;
            }
            sender.start();
            replicas.quorum().acknowledged();
            replicas.acknowledgements().acknowledged();
        }
    }

    // ---- the log ----

    /**
     * Makes the sender check for new bytes. Any thread may call this. If there is nothing new, it costs a few reads. For {@code
     * first} see {@link LogSender#wake}.
     */
    void wake(boolean first) {
        sender.wake(first);
    }

    /** See {@link LogSender#sendIfOnLoop}. */
    void sendIfOnLoop() {
        sender.sendIfOnLoop();
    }

    /**
     * A replica that has received the whole snapshot and loads it for a long time sends only empty lines. They prevent that it is
     * dropped as silent.
     */
    @Override
    public void heard() {
        heardNanos = replicas.nanos();
        loading = !acknowledged;
    }

    @Override
    public boolean hasAcknowledged() {
        return acknowledged;
    }

    @Override
    public boolean isLoading() {
        return loading;
    }

    @Override
    public void writable() {
        sender.send();
    }

    private void lost(String reason) {
        if (drop()) {
            replicas.log().notice("Disconnecting replica " + name() + ": " + reason);
        }
    }
}
