package io.granary.node.replication.replicas;

import io.granary.node.replication.LogReader;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends the log to one replica, on the event loop of its connection, in rounds. A round begins when the socket has taken the
 * previous one. So bytes that have to wait are in the log, which all replicas share, and not in the buffer of the connection.
 */
final class LogSender {

    /** The length of a round in bytes, at most. */
    private static final int ROUND_BYTES = 512 * 1024;

    private final Acknowledgements acknowledgements;
    private final SyncCounts counts;
    private final Channel channel;
    private final Runnable onLost;
    private final SendGathering gathering;
    private final Runnable look = this::send;
    private volatile LogReader reader;
    private volatile boolean closed;
    /** Whether this sender had nothing to send. Then the next writer wakes it. */
    private final AtomicBoolean idle = new AtomicBoolean();
    private boolean flushing;
    private boolean started;

    /** @param onLost called when the history that this sender reads was dropped */
    LogSender(Acknowledgements acknowledgements, SyncCounts counts, Channel channel, SendGathering gathering, Runnable onLost) {
        this.acknowledgements = acknowledgements;
        this.counts = counts;
        this.channel = channel;
        this.gathering = gathering;
        this.onLost = onLost;
    }

    /** Sets the position in the log at which {@link #start} begins. Call this on the event loop. */
    void place(LogReader from) {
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
        return at == null ? 0 : at.behind();
    }

    /**
     * Checks for new bytes if this sender is idle. Any thread may call this. If there is nothing new, it costs a few reads.
     *
     * @param first whether to send at once if the event loop is not busy. Then the replica gets a write before the client gets its
     *     reply, so a read on the replica finds the write. The caller must hold no lock
     */
    void wake(boolean first) {
        LogReader at = reader;
        boolean more = at != null && idle.get() && (at.behind() > 0 || acknowledgements.asks());
        if (more && idle.compareAndSet(true, false)) {
            if (first && channel.eventLoop().inEventLoop() && gathering.isCalm()) {
                send();
            } else {
                onLoop();
            }
        }
    }

    private void onLoop() {
        if (!channel.eventLoop().isShuttingDown()) {
            channel.eventLoop().execute(look);
        }
    }

    /** Sends a round, unless the previous one is still on its way. Call this on the event loop. */
    void send() {
        if (flushing || !started || closed) {
            return;
        }
        acknowledgements.askForThoseWhoWait();
        long from = reader.offset();
        long to = from + reader.behind();
        if (to > from && !acknowledgements.askedBetween(from, to)) {
            gathering.begin();
        }
        ByteBuf part = reader.next(ROUND_BYTES);
        if (part == null) {
            rest();
            return;
        }
        int round = part.readableBytes();
        ByteBuf next;
        while (round < ROUND_BYTES && (next = reader.next(ROUND_BYTES - round)) != null) {
            channel.write(part, channel.voidPromise());
            part = next;
            round += next.readableBytes();
        }
        flushing = true;
        int bytes = round;
        ChannelFuture flushed = channel.writeAndFlush(part);
        if (flushed.isDone()) {
            sent(from, bytes);
        } else {
            flushed.addListener(_ -> sent(from, bytes));
        }
    }

    private void sent(long from, int bytes) {
        flushing = false;
        counts.sent(bytes);
        if (acknowledgements.askedBetween(from, reader.offset())) {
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
            onLost.run();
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
            at.close();
        }
    }
}
