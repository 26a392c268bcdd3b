package io.granary.node.network;

import io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.io.InterruptedIOException;

/** Waits for connections that this node opens. Not for an event loop. */
final class Connecting {

    private Connecting() {}

    /** Waits until a connection is made. Closes it if that fails. */
    static void await(ChannelFuture connecting, long timeoutMs) throws IOException {
        try {
            if (!connecting.await(timeoutMs)) {
                throw new IOException("no reply in time");
            }
            requireNoFailure(connecting);
        } catch (InterruptedException _) {
            connecting.channel().close();
            throw interrupted();
        } catch (IOException failure) {
            connecting.channel().close();
            throw failure;
        }
    }

    /** Throws the reason if a connection could not be made. */
    static void requireNoFailure(ChannelFuture connecting) throws IOException {
        Throwable cause = connecting.cause();
        if (cause != null) {
            throw cause instanceof NodeConnection.Refusal refusal ? refusal : new IOException(SocketReason.of(cause), cause);
        }
    }

    /** The failure of a thread that was interrupted while it waited. */
    static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("the thread was interrupted");
    }
}
