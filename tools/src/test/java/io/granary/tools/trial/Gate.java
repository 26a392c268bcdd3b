package io.granary.tools.trial;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.locks.LockSupport;

/** A proxy port in front of one port of a node. */
final class Gate implements AutoCloseable {

    private static final int BACKLOG = 128;
    private static final int CONNECT_MS = 2000;
    private static final long PAUSE_NANOS = 1_000_000;

    private final Network network;
    private final int node;
    private final int target;
    private final ServerSocket listener;

    /** @param target the port of the node behind this gate */
    Gate(Network network, int node, int target) throws IOException {
        this.network = network;
        this.node = node;
        this.target = target;
        listener = new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().name("gate to " + target).start(this::admit);
    }

    int port() {
        return listener.getLocalPort();
    }

    private void admit() {
        while (!listener.isClosed()) {
            try {
                Socket dialler = listener.accept();
                Thread.ofVirtual().start(() -> lead(dialler));
            } catch (IOException _) {
                // the gate is closed, or the client disconnected before it was accepted, or the process has no room for more
                // connections
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private void lead(Socket dialler) {
        Socket dialled = new Socket();
        try {
            dialled.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target), CONNECT_MS);
            dialled.setTcpNoDelay(true);
            dialler.setTcpNoDelay(true);
            new ProxiedConnection(network, node, dialler, dialled).begin();
        } catch (IOException _) {
            ProxiedConnection.close(dialler);
            ProxiedConnection.close(dialled);
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException _) {
            // the gate accepts no more connections, so an error does not matter
        }
    }
}
