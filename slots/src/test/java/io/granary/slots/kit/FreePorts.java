package io.granary.slots.kit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Ports for the servers of other makers. They lie below those of {@code NodePorts}, and below the range from which the system takes the
 * ports of clients.
 *
 * <p>Several JVMs run tests at the same time, and a test must not reach the server of another one. So each JVM claims a block of ports: it
 * listens on the first port of the block until it ends. It uses the other ports one after the other, and begins again at the end.
 */
public final class FreePorts {

    private static final int LEAST = 10_100;
    private static final int END = 12_600;
    private static final int BLOCK = 100;
    private static final int BUS_DISTANCE = 10_000;

    private static final ServerSocket CLAIM = claim();

    /** The place in the block of the port that was tried last. */
    private static int last;

    private FreePorts() {}

    /** A port that is free, as is the one of the cluster bus above it. */
    public static synchronized int next() {
        for (int i = 1; i < BLOCK; i++) {
            last = last % (BLOCK - 1) + 1;
            int port = CLAIM.getLocalPort() + last;
            if (isFree(port) && isFree(port + BUS_DISTANCE)) {
                return port;
            }
        }
        throw new IllegalStateException("all " + (BLOCK - 1) + " ports after " + CLAIM.getLocalPort() + " are in use");
    }

    private static ServerSocket claim() {
        for (int first = LEAST; first < END; first += BLOCK) {
            try {
                return listen(first);
            } catch (IOException _) {
                // another JVM has this block
            }
        }
        throw new IllegalStateException("other processes have claimed the ports from " + LEAST + " to " + (END - 1));
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    private static boolean isFree(int port) {
        try (ServerSocket _ = listen(port)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
