package io.granary.node.simulation;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/** A socket as the operating system of a host has it. No method waits. All hosts have the loopback address, and differ in their ports. */
abstract sealed class Endpoint permits TcpSocket, TcpListener {

    final Network network;
    final Host host;
    /** Fired when the socket may have become ready. A selector sets its own. */
    Signal signal = new Signal();
    /** 0 until the socket is bound. */
    int port;
    boolean closed;

    Endpoint(Network network, Host host) {
        this.network = network;
        this.host = host;
        host.endpoints().add(this);
    }

    static InetSocketAddress address(int port) {
        return port == 0 ? null : new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    /** The operations of {@link java.nio.channels.SelectionKey} that would not wait. */
    abstract int readyOperations();

    void close() {
        closed = true;
        host.endpoints().remove(this);
        signal.fire();
    }

    /** The process ends without closing the socket. */
    abstract void endWithProcess(boolean withoutPower);
}
