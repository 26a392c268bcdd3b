package io.granary.node.network;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.unix.IntegerUnixChannelOption;

/** {@code socket-mark-id}: the mark by which a packet filter knows a listening socket and its connections. */
public final class SocketMark {

    // <sys/socket.h> of Linux
    private static final int SOL_SOCKET = 1;
    private static final int SO_MARK = 36;

    private final int mark;
    private final NodeLog log;

    public SocketMark(Configuration configuration, NodeLog log) {
        this.mark = (int) configuration.number("socket-mark-id").value();
        this.log = log;
    }

    /** Marks a socket. As in Redis, the node goes on if the system refuses this. */
    public void apply(Channel listening) {
        try {
            if (mark != 0 && !listening.config().setOption(new IntegerUnixChannelOption("SO_MARK", SOL_SOCKET, SO_MARK), mark)) {
                warn(listening, "this io-transport has no marks");
            }
        } catch (ChannelException refused) {
            warn(listening, String.valueOf(refused.getMessage()));
        }
    }

    private void warn(Channel listening, String reason) {
        log.warning("socket-mark-id is not set on " + listening.localAddress() + ": " + reason);
    }
}
