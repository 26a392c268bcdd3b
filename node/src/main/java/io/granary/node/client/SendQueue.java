package io.granary.node.client;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/** Asks Linux how much of what a socket has taken the peer has not acknowledged. */
public final class SendQueue {

    /** The system does not tell. */
    public static final long UNKNOWN = -1;
    /** The connection was reset, which has emptied the queue. See {@link #bytesAtReset}. */
    public static final long RESET = -2;
    /** The peer has not answered for so long that it is regarded as dead. */
    public static final long SILENT = -3;

    /** The pauses double from at least 200 ms, so these take at least 12 s. A peer that only does not read causes none. */
    private static final int RETRANSMISSIONS_MAX = 6;

    /** A machine needs longer for a reboot, and a live peer acknowledges a split reply if it was silent for half as long. */
    static final int SILENCE_MS = 1000;

    // <linux/tcp.h>: the option TCP_INFO, and the offsets in struct tcp_info
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_INFO = 11;
    private static final int TCP_CLOSE = 7;
    private static final int STATE = 0;
    private static final int RETRANSMITS = 2;
    private static final int SND_MSS = 16;
    private static final int UNACKED = 24;
    private static final int LAST_DATA_SENT = 44;
    private static final int LAST_DATA_RECV = 52;
    private static final int LAST_ACK_RECV = 56;
    private static final int BYTES_ACKED = 120;
    private static final int NOTSENT_BYTES = 144;
    private static final int BYTES_SENT = 200;
    private static final int BYTES_RETRANS = 208;
    private static final RawUnixChannelOption OPTION =
            new RawUnixChannelOption("TCP_INFO", IPPROTO_TCP, TCP_INFO, BYTES_RETRANS + Long.BYTES);
    private static final boolean LINUX = System.getProperty("os.name").equals("Linux");

    private SendQueue() {}

    /** An upper bound for the unacknowledged bytes, which is 0 if there are none, or one of the constants. A system call. */
    static long bytes(Channel channel) {
        ByteBuffer info = info(channel);
        if (info == null) {
            return UNKNOWN;
        }
        if (info.get(STATE) == TCP_CLOSE) {
            return RESET;
        }
        return Byte.toUnsignedInt(info.get(RETRANSMITS)) >= RETRANSMISSIONS_MAX ? SILENT
                : (long) info.getInt(UNACKED) * info.getInt(SND_MSS) + info.getInt(NOTSENT_BYTES);
    }

    /** The bytes that were unacknowledged when the connection was reset, or {@link #UNKNOWN}. A system call. */
    static long bytesAtReset(Channel channel) {
        ByteBuffer info = info(channel);
        // Linux counts the sent bytes since 4.19
        if (info == null || info.getLong(BYTES_SENT) == 0) {
            return UNKNOWN;
        }
        // an acknowledged FIN counts as a byte
        long inFlight = Math.max(0, info.getLong(BYTES_SENT) - info.getLong(BYTES_RETRANS) - info.getLong(BYTES_ACKED));
        return inFlight + info.getInt(NOTSENT_BYTES);
    }

    /** Whether the peer was last heard at least {@link #SILENCE_MS} before the latest bytes were sent to it. A system call. */
    static boolean wasSilent(Channel channel) {
        ByteBuffer info = info(channel);
        return info != null
                && Math.min(info.getInt(LAST_DATA_RECV), info.getInt(LAST_ACK_RECV)) - info.getInt(LAST_DATA_SENT) >= SILENCE_MS;
    }

    private static @Nullable ByteBuffer info(Channel channel) {
        try {
            ByteBuffer info = LINUX && channel instanceof SocketChannel ? channel.config().getOption(OPTION) : null;
            return info == null ? null : info.clear().order(ByteOrder.nativeOrder());
        } catch (ChannelException _) {
            // another thread has closed the socket, or a sandbox lacks the option
            return null;
        }
    }
}
