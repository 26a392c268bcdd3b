package io.granary.node.simulation;

import java.net.BindException;
import java.nio.channels.SelectionKey;
import java.util.ArrayDeque;
import java.util.Queue;

/** A socket that listens on a port. */
final class TcpListener extends Endpoint {

    private final Queue<TcpSocket> backlog = new ArrayDeque<>();

    TcpListener(Network network, Host host) {
        super(network, host);
    }

    void bind(int wanted) throws BindException {
        port = network.bind(this, wanted);
    }

    void arrived(TcpSocket connection) {
        backlog.add(connection);
        signal.fire();
    }

    /** Null if no connection waits. */
    TcpSocket accept() {
        return backlog.poll();
    }

    @Override
    int readyOperations() {
        return backlog.isEmpty() ? 0 : SelectionKey.OP_ACCEPT;
    }

    @Override
    void close() {
        super.close();
        backlog.forEach(TcpSocket::abort);
        backlog.clear();
    }

    @Override
    void endWithProcess(boolean withoutPower) {
        // the host also ends the waiting connections
        backlog.clear();
        close();
    }
}
