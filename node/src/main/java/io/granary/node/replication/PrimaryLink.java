package io.granary.node.replication;

import io.granary.node.log.NodeLog;
import io.granary.node.network.PeerRefusal;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.network.SocketReason;
import io.granary.node.replay.StreamException;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.snapshot.ShadowLoad;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.HeldLongException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One connection of this node to its primary. It begins with the handshake ({@link Handshake}). A snapshot may follow
 * ({@link SnapshotTransfer}), and then the replication stream ({@link PrimaryStream}). A link that has ended is not used again.
 *
 * <p>All of this runs on the connection's event loop, except the loading of a snapshot.
 */
final class PrimaryLink extends ChannelInboundHandlerAdapter implements SnapshotTransfer.Outcome {

    /** The maximum length of a line in the handshake and before a snapshot, in bytes. */
    private static final int LINE_BYTES_MAX = 4096;
    private static final int SHOWN_CHARS = 64;

    /** Bytes of the stream that came during the load are applied in parts of this size, which fit into the event loop's buffer. */
    private static final int EARLY_SLICE_BYTES = 32 * 1024;

    private static final long TICK_MS = 1000;
    private static final long FULL_POLL_MS = 10;
    private static final String TURNED_AWAY = "this node has turned away";
    private static final byte[] NEWLINE = {'\n'};

    private enum Stage { DIALOGUE, ANNOUNCEMENT, TRANSFER, LOADING, STREAM, OVER }

    private final ReplicationClient owner;
    private final Replication replication;
    private final PrimaryConnector connector;
    private final Handshake handshake;
    private final Clock clock;
    private final LongSupplier timeoutMs;
    private final NodeLog log;
    private final LineGatherer lines = new LineGatherer(LINE_BYTES_MAX);

    private volatile @Nullable ChannelFuture connecting;
    private volatile @Nullable Channel channel;
    private @Nullable Future<?> ticks;
    private Stage stage = Stage.DIALOGUE;
    private Handshake.Step.@Nullable FullSync place;
    private volatile @Nullable SnapshotTransfer transfer;
    private volatile @Nullable PrimaryStream stream;
    /** Bytes of the stream that came before the snapshot was loaded, or null. */
    private @Nullable ByteBuf early;
    private volatile long heardNanos;
    /** The last tick at which this link did not read. The silence before it ages the data, but is no fault of the primary. */
    private long pausedNanos;
    private @Nullable LinkEnd end;
    /** Whether a thread is loading a snapshot. The link has not ended before that thread is done. */
    private boolean loading;
    private boolean closed;

    PrimaryLink(
            ReplicationClient owner, Replication replication, PrimaryConnector connector, Handshake handshake, LongSupplier timeoutMs,
            NodeLog log) {
        this.owner = owner;
        this.replication = replication;
        this.connector = connector;
        this.handshake = handshake;
        this.timeoutMs = timeoutMs;
        this.log = log;
        clock = replication.clock();
        heardNanos = clock.nanos();
        pausedNanos = heardNanos;
    }

    // ---- from any thread ----

    /** Begins to connect. */
    void open(InetSocketAddress address) {
        int patienceMs = (int) Math.min(Integer.MAX_VALUE, timeoutMs.getAsLong());
        ChannelFuture attempt = connector.connect(address, patienceMs, this);
        connecting = attempt;
        attempt.addListener(_ -> {
            if (!attempt.isSuccess()) {
                String reason = "Error condition on socket for SYNC: " + SocketReason.of(attempt.cause());
                owner.endLink(this, new LinkEnd(LinkEnd.Kind.LOST, reason));
            }
        });
        if (!owner.current(this)) {
            // the owner gave the link up before there was a connection to close
            close();
        }
    }

    /** Closes the link, even if it is still connecting. The owner no longer treats it as the current link. */
    void close() {
        Channel open = channel;
        ChannelFuture attempt = connecting;
        if (open != null) {
            open.eventLoop().execute(() -> end(LinkEnd.Kind.SUPERSEDED, TURNED_AWAY));
        } else if (attempt != null) {
            attempt.channel().close();
        }
    }

    /** The snapshot that is being received, or null. */
    @Nullable SnapshotTransfer transfer() {
        return transfer;
    }

    /** The connection, which has been made. */
    private Channel channel() {
        return Objects.requireNonNull(channel);
    }

    /** How long ago the primary last sent something, in milliseconds. */
    long silentMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - heardNanos);
    }

    // ---- the connection's life ----

    @Override
    public void channelActive(ChannelHandlerContext context) {
        channel = context.channel();
        heardNanos = clock.nanos();
        if (!owner.current(this)) {
            end(LinkEnd.Kind.SUPERSEDED, TURNED_AWAY);
            return;
        }
        ticks = context.executor().scheduleAtFixedRate(this::guardedTick, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
        owner.reached(this, LinkPhase.HANDSHAKE);
        send(handshake.opening());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        channel = context.channel();
        end(LinkEnd.Kind.LOST, "the connection was closed by the master");
        closed = true;
        if (ticks != null) {
            ticks.cancel(false);
        }
        context.fireChannelInactive();
        finish();
    }

    @Override
    @SuppressWarnings("deprecation") // the end of the link is told with its reason
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        channel = context.channel();
        if (cause instanceof IOException) {
            end(LinkEnd.Kind.LOST, SocketReason.of(cause));
        } else if (cause instanceof HeldLongException) {
            end(LinkEnd.Kind.LATER, "a script of this node does not end");
        } else {
            end(LinkEnd.Kind.NEEDS_FULL_SYNC, cause.toString());
            // pass it on to the session of the primary, which reports it
            context.fireExceptionCaught(cause);
        }
    }

    private void guardedTick() {
        try {
            tick();
        } catch (RuntimeException | Error fault) {
            // the event loop would only stop the ticks
            channel().pipeline().fireExceptionCaught(fault);
        }
    }

    /** Runs once a second. Sends a sign of life, and ends the link if the primary was silent for too long. */
    private void tick() {
        long now = clock.nanos();
        if (stage == Stage.LOADING || !channel().config().isAutoRead()) {
            pausedNanos = now;
        }
        if (Math.min(silentMs(), TimeUnit.NANOSECONDS.toMillis(now - pausedNanos)) > timeoutMs.getAsLong()) {
            end(LinkEnd.Kind.LOST, switch (stage) {
                case STREAM -> "MASTER timeout: no data nor PING received...";
                case ANNOUNCEMENT, TRANSFER -> "Timeout receiving bulk data from MASTER... If the problem persists try to"
                        + " set the 'repl-timeout' parameter in redis.conf to a larger value.";
                default -> "Timeout connecting to the MASTER...";
            });
        } else if (stage == Stage.STREAM) {
            Objects.requireNonNull(stream).acknowledge();
        } else if (stage == Stage.DIALOGUE ? silentMs() > Handshake.PROBE_AFTER_MS : stage != Stage.OVER) {
            send(NEWLINE);
        }
    }

    private void send(byte[] bytes) {
        Channel open = channel();
        open.writeAndFlush(Unpooled.wrappedBuffer(bytes), open.voidPromise());
    }

    /** More of the replication log is on disk. If the primary has asked for that, it gets an acknowledgement. From any thread. */
    void synced() {
        PrimaryStream now = stream;
        if (now != null && now.hasUnsentFsync()) {
            channel().eventLoop().execute(() -> {
                if (stage == Stage.STREAM) {
                    now.acknowledge();
                }
            });
        }
    }

    private void end(LinkEnd.Kind kind, String reason) {
        end(kind, reason, PeerRefusal.OTHER);
    }

    /** Ends the link. Only the first reason counts. */
    private void end(LinkEnd.Kind kind, String reason, PeerRefusal refusal) {
        if (stage == Stage.OVER) {
            return;
        }
        stage = Stage.OVER;
        end = new LinkEnd(kind, reason, refusal);
        // a snapshot that has arrived completely is still loaded: the next link continues from there
        SnapshotTransfer begun = transfer;
        if (begun != null && (!begun.whole() || kind == LinkEnd.Kind.SUPERSEDED)) {
            begun.abort(reason);
        }
        channel().close();
    }

    private void finish() {
        if (!closed || loading || end == null) {
            return;
        }
        PrimaryStream last = stream;
        if (last != null) {
            last.close();
        }
        dropEarly();
        owner.endLink(this, end);
        end = null;
    }

    private void dropEarly() {
        if (early != null) {
            early.release();
            early = null;
        }
    }

    // ---- bytes in ----

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        heardNanos = clock.nanos();
        try {
            while (in.isReadable() && stage != Stage.OVER) {
                take(in);
            }
        } catch (StreamException e) {
            broken(e);
        } finally {
            in.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        try {
            if (stage == Stage.STREAM) {
                Objects.requireNonNull(stream).applyGathered();
                if (channel().config().isAutoRead()) {
                    readUnlessFull();
                }
            }
        } catch (StreamException e) {
            broken(e);
        }
        context.fireChannelReadComplete();
    }

    /**
     * A replica may neither evict nor refuse a change. So a full one leaves the stream with its primary, as a slow one does. It does not
     * wait for ever, because the deletions that would make room may be in this stream.
     */
    private void readUnlessFull() {
        if (stage != Stage.STREAM) {
            return;
        }
        boolean full = replication.isFull();
        if (channel().config().isAutoRead() == full) {
            heardNanos = clock.nanos();
            channel().config().setAutoRead(!full);
        }
        if (full && silentMs() > timeoutMs.getAsLong()) {
            end(LinkEnd.Kind.FAULT, "this node has had no room for the master's stream below its memory-limit");
        } else if (full) {
            Future<?> _ = channel().eventLoop().schedule(this::readUnlessFull, FULL_POLL_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void take(ByteBuf in) throws StreamException {
        switch (stage) {
            case DIALOGUE, ANNOUNCEMENT -> takeLine(in);
            case TRANSFER -> receive(in);
            case LOADING -> {
                ByteBuf kept = early == null ? channel().alloc().directBuffer() : early;
                early = kept;
                kept.writeBytes(in);
            }
            case STREAM -> {
                Objects.requireNonNull(stream).receive(in);
                in.skipBytes(in.readableBytes());
            }
            case OVER -> { }
        }
    }

    private void takeLine(ByteBuf in) {
        String line = lines.next(in);
        if (line == null && lines.isTooLong()) {
            end(LinkEnd.Kind.FAULT, "no Redis answers like this: '" + lines.beginning(SHOWN_CHARS) + "...'");
        } else if (line != null && stage == Stage.DIALOGUE) {
            answered(line);
        } else if (line != null) {
            announced(line, in);
        }
    }

    private void answered(String line) {
        PeerRefusal refusal = line.startsWith("-") ? PeerRefusal.of(line.substring(1)) : PeerRefusal.OTHER;
        switch (handshake.answered(line)) {
            case Handshake.Step.Send(byte[] requests) -> send(requests);
            case Handshake.Step.Wait _ -> { }
            case Handshake.Step.Retry(String reason) -> end(LinkEnd.Kind.LATER, reason, refusal);
            case Handshake.Step.Refuse(String reason) -> end(LinkEnd.Kind.FAULT, reason, refusal);
            case Handshake.Step.FullSync full -> {
                log.notice("Full resync from master: " + full.id() + ":" + full.offset());
                accepted();
                owner.reached(this, LinkPhase.SYNC);
                place = full;
                stage = Stage.ANNOUNCEMENT;
            }
            case Handshake.Step.Continue(String id) -> {
                log.notice("Successful partial resynchronization with master.");
                accepted();
                if (owner.goesOn(this, id)) {
                    beginStream();
                } else {
                    end(LinkEnd.Kind.SUPERSEDED, TURNED_AWAY);
                }
            }
        }
    }

    boolean leadsToRedis() {
        return handshake.isWithRedis();
    }

    private void accepted() {
        if (!handshake.oddities().isEmpty()) {
            log.notice(handshake.oddities());
        }
        owner.accepted(this);
    }

    // ---- the snapshot ----

    private void announced(String announcement, ByteBuf in) {
        if (announcement.isEmpty()) {
            return;
        }
        if (announcement.startsWith("-")) {
            end(LinkEnd.Kind.LATER, "MASTER aborted replication with an error: " + announcement.substring(1));
            return;
        }
        SnapshotTransfer begun = SnapshotTransfer.of(announcement, channel().alloc(), this::roomAgain);
        if (begun == null) {
            end(LinkEnd.Kind.FAULT, "Bad protocol from MASTER, the first byte is not '$' (we received '" + announcement
                    + "'), are you sure the host and port are right?");
            return;
        }
        log.notice("MASTER <-> REPLICA sync: receiving " + (begun.expected() > 0
                ? begun.expected() + " bytes from master" : "streamed RDB from master with EOF"));
        transfer = begun;
        stage = Stage.TRANSFER;
        loading = true;
        begun.start(replication.intake(), this, replication.faults().threads());
        receive(in);
    }

    private void receive(ByteBuf in) {
        SnapshotTransfer begun = Objects.requireNonNull(transfer);
        boolean room = begun.receive(in);
        if (begun.whole()) {
            stage = Stage.LOADING;
        }
        channel().config().setAutoRead(room && stage == Stage.TRANSFER);
    }

    private void roomAgain() {
        channel().eventLoop().execute(() -> {
            if (stage == Stage.TRANSFER) {
                channel().config().setAutoRead(true);
            }
        });
    }

    @Override
    public void prepare(SnapshotIntake.Arrival snapshot, BooleanSupplier stop) throws IOException {
        if (owner.current(this)) {
            replication.protectLastCopy(Objects.requireNonNull(place), snapshot, stop);
        }
    }

    @Override
    public boolean claim(ReceivedFile file, ReceivedFile.Content content) {
        return owner.claim(this, file, content, Objects.requireNonNull(place));
    }

    @Override
    public boolean loaded(ShadowLoad data, LoadedRdb rdb) {
        return owner.swapIn(this, data, rdb, Objects.requireNonNull(place));
    }

    @Override
    public void succeeded() {
        channel().eventLoop().execute(this::beginStream);
    }

    @Override
    public void failed(String reason) {
        channel().eventLoop().execute(() -> end(
                LinkEnd.Kind.FAULT, "Failed trying to load the MASTER synchronization DB: " + reason));
    }

    @Override
    public void over() {
        channel().eventLoop().execute(() -> {
            loading = false;
            transfer = null;
            finish();
        });
    }

    // ---- the stream ----

    private void beginStream() {
        if (stage == Stage.OVER) {
            return;
        }
        PrimaryStream begun = new PrimaryStream(this, owner, replication, connector, channel(), log);
        stream = begun;
        stage = Stage.STREAM;
        owner.reached(this, LinkPhase.CONNECTED);
        begun.acknowledge();
        try {
            while (early != null && early.isReadable() && stage == Stage.STREAM) {
                begun.apply(early.readSlice(Math.min(EARLY_SLICE_BYTES, early.readableBytes())));
            }
            channel().config().setAutoRead(true);
            readUnlessFull();
        } catch (StreamException e) {
            broken(e);
        } catch (RuntimeException | Error fault) {
            channel().pipeline().fireExceptionCaught(fault);
        }
        dropEarly();
    }

    private void broken(StreamException e) {
        end(e.needsFullSync() ? LinkEnd.Kind.NEEDS_FULL_SYNC : e.isPostponed() ? LinkEnd.Kind.LATER : LinkEnd.Kind.FAULT,
                "the master's stream cannot be applied: " + e.getMessage());
    }
}
