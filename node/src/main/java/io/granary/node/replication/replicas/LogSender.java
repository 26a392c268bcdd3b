package io.granary.node.replication.replicas;

import io.granary.node.replication.LogReader;
import io.granary.node.spool.Spool;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Sends the log to one replica, on the event loop of its connection, in rounds. A round begins when the socket has taken the
 * previous one. So bytes that have to wait are in the log, which all replicas share, or on disk ({@link Spool}), and not in the
 * buffer of the connection.
 */
final class LogSender {

    /** A round ends with the block that reaches this length, in bytes. */
    private static final int ROUND_BYTES = 512 * 1024;

    /** A full round does not wait for other clients. Its bytes would leave the processor's cache, and the log would need new pages. */
    static final int PROMPT_BYTES = ROUND_BYTES;
    static final int PROMPT_BYTES_MAX = 2 * ROUND_BYTES;

    private final Acknowledgements acknowledgements;
    private final SyncCounts counts;
    private final Channel channel;
    private final Consumer<String> onLost;
    private final SendGathering gathering;
    private final Runnable look = this::send;
    private volatile LogReader reader;
    private volatile Spool spool;
    /** The offset of the last byte that was passed to the connection. */
    private volatile long offset;
    private volatile boolean closed;
    /** Whether this sender had nothing to send. Then the next writer wakes it. */
    private final AtomicBoolean idle = new AtomicBoolean();
    private boolean flushing;
    private boolean started;

    /** @param onLost gets the reason when the next bytes are no longer there */
    LogSender(Acknowledgements acknowledgements, SyncCounts counts, Channel channel, SendGathering gathering, Consumer<String> onLost) {
        this.acknowledgements = acknowledgements;
        this.counts = counts;
        this.channel = channel;
        this.gathering = gathering;
        this.onLost = onLost;
    }

    /** Sets the position in the log at which {@link #start} begins, and the spool that reads from there. Call this on the event loop. */
    void place(LogReader from, Spool through) {
        offset = from.offset();
        spool = through;
        reader = from;
    }

    /** Starts to send, if the position is set and sending has not started yet. Call this on the event loop. */
    void start() {
        if (!started && reader != null) {
            started = true;
            send();
        }
    }

    /** The number of bytes in the log that were not sent yet. Any thread may ask. */
    long behind() {
        LogReader at = reader;
        return at == null ? 0 : Math.max(0, at.end() - offset);
    }

    /** The part of {@link #behind} that is on disk. Any thread may ask. */
    long diskBytes() {
        LogReader at = reader;
        return at == null ? 0 : spool.diskBytes() + at.spilledBytes();
    }

    /** As {@link Spool#check}. */
    void checkSpool() {
        if (reader != null) {
            spool.check();
        }
    }

    /**
     * Checks for new bytes if this sender is idle. Any thread may call this. If there is nothing new, it costs a few reads.
     *
     * @param first whether to send at once if the event loop is not busy, or if many bytes are new. Then the replica gets a write
     *     before the client gets its reply, so a read on the replica finds the write. The caller must hold no lock
     */
    void wake(boolean first) {
        if (first && hasFreshRound() && channel.eventLoop().inEventLoop()) {
            send();
        }
        boolean more = idle.get() && (reader.end() > offset || acknowledgements.asks());
        if (more && idle.compareAndSet(true, false)) {
            if (!first || !channel.eventLoop().inEventLoop()) {
                sendSoon();
                return;
            }
            if (gathering.isCalm()) {
                send();
            } else {
                sendSoon();
            }
        }
    }

    /** Sends at once if this sender is idle, and the caller is its event loop. The caller must hold no lock. */
    void sendIfOnLoop() {
        if (channel.eventLoop().inEventLoop() && idle.compareAndSet(true, false)) {
            send();
        }
    }

    /** A replica that is far behind gets its rounds in tasks. Otherwise each reply would wait for one. */
    private boolean hasFreshRound() {
        long bytes = behind();
        return bytes >= PROMPT_BYTES && bytes <= PROMPT_BYTES_MAX;
    }

    /** Any thread may call this. */
    void sendSoon() {
        if (!channel.eventLoop().isShuttingDown()) {
            channel.eventLoop().execute(look);
        }
    }

    /** Sends a round, unless the previous one is still on its way. Call this on the event loop. */
    void send() {
        if (!closed && reader != null && spool.failure() != null) {
            onLost.accept(spool.failure());
            return;
        }
        if (flushing || !started || closed) {
            return;
        }
        acknowledgements.askForThoseWhoWait();
        long from = offset;
        long to = reader.end();
        ByteBuf part = spool.poll();
        if (part == null) {
            if (!spool.awaitsDisk()) {
                rest();
            }
            return;
        }
        if (mayGather(from, to)) {
            gathering.begin();
        } else {
            gathering.awaitSleep();
        }
        int round = part.readableBytes();
        ByteBuf next;
        while (round < ROUND_BYTES && (next = spool.poll()) != null) {
            channel.write(part, channel.voidPromise());
            part = next;
            round += next.readableBytes();
        }
        offset = from + round;
        flushing = true;
        int bytes = round;
        ChannelFuture flushed = channel.writeAndFlush(part);
        if (flushed.isDone()) {
            sent(from, bytes);
        } else {
            flushed.addListener(_ -> sent(from, bytes));
        }
    }

    private boolean mayGather(long from, long to) {
        return to > from && to - from < PROMPT_BYTES && !acknowledgements.askedBetween(from, to);
    }

    private void sent(long from, int bytes) {
        flushing = false;
        counts.sent(bytes);
        if (acknowledgements.askedBetween(from, offset)) {
            gathering.hurry();
        } else {
            gathering.written();
        }
        if (!closed) {
            // The next round is a later task, so bytes that are appended meanwhile are sent together.
            rest();
        }
    }

    /** Makes this sender idle, unless a writer has just appended bytes and has not seen that the sender is idle. */
    private void rest() {
        if (reader.lost()) {
            onLost.accept("its history was given up");
            return;
        }
        idle.set(true);
        wake(false);
    }

    /** Gives up the position in the log, because the connection is closed. Call this on the event loop. */
    void close() {
        closed = true;
        LogReader at = reader;
        if (at != null) {
            spool.close();
            at.close();
        }
    }
}
