package io.granary.node.client;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import java.util.function.LongSupplier;

/**
 * The receipts of a client that is connected to this node: the acknowledgements of its TCP. Where the system does not tell them, the bytes
 * count that the socket has taken.
 *
 * <p>They also count when the connection ends without a FIN of the client. If this node closes it, the system still sends them. And Jedis
 * closes each connection with a reset, which acknowledges nothing, even if it has read the reply. A FIN does acknowledge what the client
 * has got. So what remains unacknowledged after a FIN was sent to a client that had given up.
 */
public final class SocketReceipts implements Receipts {

    private final Channel channel;
    private final LongSupplier written;
    private final LongSupplier waiting;
    private long taken;
    private long received;
    private boolean inputEnded;
    private boolean over;

    /**
     * @param written the bytes that were passed to the connection, before encryption
     * @param waiting at least those of them that the socket has not taken
     */
    public SocketReceipts(Channel channel, LongSupplier written, LongSupplier waiting) {
        this.channel = channel;
        this.written = written;
        this.waiting = waiting;
    }

    @Override
    public long received() {
        return received;
    }

    @Override
    public boolean isFinal() {
        return over;
    }

    /** Closes the connection of a dead client. */
    @Override
    public void look() {
        if (over || !channel.isActive()) {
            return;
        }
        flushed();
        long queued = SendQueue.bytes(channel);
        if (queued == SendQueue.SILENT) {
            over = true;
            abort();
        } else if (queued == SendQueue.RESET) {
            long lost = SendQueue.bytesAtReset(channel);
            if (lost != SendQueue.UNKNOWN) {
                acknowledgedExcept(lost);
            }
            // otherwise the next read tells whether a FIN came first
            over = inputEnded;
        } else {
            acknowledgedExcept(Math.max(0, queued));
        }
    }

    private void acknowledgedExcept(long queued) {
        received = Math.max(received, written.getAsLong() - waiting.getAsLong() - queued);
    }

    /** Discards the unacknowledged replies, because their elements return to their queues. */
    private void abort() {
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException _) {
            // another thread has closed the socket
        }
        channel.close();
    }

    @Override
    public void flushed() {
        // a failed write closes the connection, and drops the waiting bytes
        if (channel.isActive()) {
            taken = Math.max(taken, written.getAsLong() - waiting.getAsLong());
        }
    }

    @Override
    public void inputEnded() {
        inputEnded = true;
        look();
    }

    @Override
    public void closed() {
        if (!over && !inputEnded) {
            received = Math.max(received, taken);
        }
        over = true;
    }
}
