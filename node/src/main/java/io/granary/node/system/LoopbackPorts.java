package io.granary.node.system;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** The ports of the loopback interface. */
public final class LoopbackPorts {

    private static final int CONNECT_TIMEOUT_MS = 1000;

    private LoopbackPorts() {}

    /**
     * Whether a node can listen on a port without taking the clients of another program. A successful bind does not prove this: macOS and
     * BSD allow it beside a listener on all addresses.
     */
    public static boolean isFree(int port) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (Socket client = new Socket(Proxy.NO_PROXY)) {
            // The socket does not listen: a process that the JVM starts at this moment would keep it open, and answer the client.
            try (Socket bound = new Socket(Proxy.NO_PROXY)) {
                bound.setReuseAddress(true);
                bound.bind(new InetSocketAddress(loopback, port));
            }
            client.connect(new InetSocketAddress(loopback, port), CONNECT_TIMEOUT_MS);
            return false;
        } catch (IOException failure) {
            // some firewalls drop the connections to closed ports
            return failure instanceof ConnectException || failure instanceof SocketTimeoutException;
        }
    }
}
