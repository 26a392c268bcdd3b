package io.granary.node.simulation;

import io.granary.node.client.SendQueue;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * One end of a connection, with the rules of TCP. Packets arrive in order, after a delay. A packet that cannot pass is sent again later,
 * so a cut loses no bytes. The sender may be ahead of the reader by a window. A packet for a closed socket is answered with a reset.
 */
final class TcpSocket extends Endpoint {

    private static final String RESET = "Connection reset by peer";
    private static final String REFUSED = "Connection refused";
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(13);

    private final Queue<Packet> outgoing = new ArrayDeque<>();
    private final Queue<ByteBuffer> received = new ArrayDeque<>();
    /** Null before the connection is asked for. */
    private Host remoteHost;
    private int remotePort;
    /** Null until the other host has got the first packet. */
    private TcpSocket peer;
    private boolean connected;
    /** The bytes that the peer has not read yet. */
    private int unread;
    /** The bytes that have not reached the peer, and since when none of them has. */
    private int unacknowledged;
    private long progressNanos;
    private boolean inputEnded;
    private boolean outputEnded;
    private long stalledUntilNanos;
    /** Why the connection is broken; null while it is not. */
    private String failure;

    /** @param arrival what happens at the other host */
    private record Packet(long dueNanos, Runnable arrival) {}

    TcpSocket(Network network, Host host) {
        super(network, host);
    }

    int remotePort() {
        return remotePort;
    }

    // ---- the beginning ----

    void connect(int to) throws IOException {
        if (host.isEnding()) {
            throw new SocketException("Network is unreachable");
        }
        port = network.ephemeralPort();
        remotePort = to;
        remoteHost = network.hostOf(to, host);
        send(this::arrive);
    }

    private void arrive() {
        if (closed) {
            return;
        }
        peer = new TcpSocket(network, remoteHost);
        peer.peer = this;
        peer.port = remotePort;
        peer.remoteHost = host;
        peer.remotePort = port;
        peer.connected = true;
        TcpListener listener = network.listener(remoteHost, remotePort);
        if (listener == null || host.isRejectedTowards(remoteHost)) {
            peer.vanish();
            peer.send(() -> fail(REFUSED));
        } else {
            listener.arrived(peer);
            peer.send(() -> {
                connected = true;
                signal.fire();
            });
        }
    }

    /** Whether the connection has been made. Throws the reason if it cannot be made. */
    boolean finishConnect() throws IOException {
        if (!connected && failure != null) {
            throw failure.equals(REFUSED) ? new ConnectException(failure) : new SocketException(failure);
        }
        return connected;
    }

    // ---- bytes ----

    /** Returns how many bytes the socket has taken. */
    int write(ByteBuffer bytes) throws IOException {
        if (failure != null || outputEnded) {
            throw new SocketException(failure != null ? failure : "Broken pipe");
        }
        byte[] taken = new byte[Math.min(bytes.remaining(), network.windowBytes() - unread)];
        if (taken.length > 0) {
            bytes.get(taken);
            unread += taken.length;
            if (!host.isOfClients() && !remoteHost.isOfClients()) {
                // INFO tells the test's clients figures of the real JVM
                network.scheduler().trace(Arrays.hashCode(taken));
            }
            int first = network.firstPiece(taken.length);
            sendBytes(ByteBuffer.wrap(taken, 0, first));
            if (first < taken.length) {
                sendBytes(ByteBuffer.wrap(taken, first, taken.length - first));
            }
        }
        return taken.length;
    }

    private void sendBytes(ByteBuffer piece) {
        progressNanos = unacknowledged == 0 ? network.scheduler().nowNanos() : progressNanos;
        unacknowledged += piece.remaining();
        send(piece.remaining(), () -> {
            if (peer.closed || peer.failure != null) {
                peer.send(() -> fail(RESET));
            } else {
                unacknowledged -= piece.remaining();
                progressNanos = network.scheduler().nowNanos();
                peer.received.add(piece);
                peer.signal.fire();
            }
        });
    }

    /** Returns the number of bytes, or -1 at the end of the stream. */
    int read(ByteBuffer into) throws IOException {
        if (received.isEmpty()) {
            if (failure != null) {
                throw new SocketException(failure);
            }
            return inputEnded ? -1 : 0;
        }
        int count = 0;
        while (into.hasRemaining() && !received.isEmpty()) {
            ByteBuffer piece = received.element();
            int length = Math.min(piece.remaining(), into.remaining());
            into.put(piece.slice(piece.position(), length));
            count += length;
            if (!piece.position(piece.position() + length).hasRemaining()) {
                received.remove();
            }
        }
        if (peer.unread == network.windowBytes()) {
            peer.signal.fire();
        }
        peer.unread -= count;
        return count;
    }

    /** See {@link SendQueue}. An acknowledgement takes no time. */
    long sendQueue() {
        boolean silent = unacknowledged > 0 && network.scheduler().nowNanos() - progressNanos > SILENCE_NANOS;
        return failure != null ? SendQueue.RESET : silent ? SendQueue.SILENT : unacknowledged;
    }

    long unacknowledged() {
        return unacknowledged;
    }

    int available() {
        return received.stream().mapToInt(ByteBuffer::remaining).sum();
    }

    @Override
    int readyOperations() {
        if (failure != null || closed) {
            return SelectionKey.OP_CONNECT | SelectionKey.OP_READ | SelectionKey.OP_WRITE;
        }
        return !connected ? 0 : SelectionKey.OP_CONNECT | (inputEnded || !received.isEmpty() ? SelectionKey.OP_READ : 0)
                | (unread < network.windowBytes() ? SelectionKey.OP_WRITE : 0);
    }

    // ---- packets ----

    private void send(Runnable arrival) {
        send(0, arrival);
    }

    private void send(int bytes, Runnable arrival) {
        long delayNanos = network.latencyNanos() + host.delayNanos() + remoteHost.delayNanos() + host.carry(remoteHost, bytes);
        if (isBetweenNodes() && network.loses(Math.max(host.lostShare(), remoteHost.lostShare()))) {
            delayNanos += network.retransmissionNanos();
        }
        outgoing.add(new Packet(network.scheduler().nowNanos() + delayNanos, arrival));
        if (outgoing.size() == 1) {
            network.scheduler().after(delayNanos, this::deliver);
        }
    }

    private void deliver() {
        while (!outgoing.isEmpty()) {
            long leftNanos = Math.max(outgoing.element().dueNanos, stalledUntilNanos) - network.scheduler().nowNanos();
            boolean passes = host.reaches(remoteHost) && (peer != null || mayShakeHands());
            if (leftNanos > 0 || !passes) {
                network.scheduler().after(leftNanos > 0 ? leftNanos : network.retransmissionNanos(), this::deliver);
                return;
            }
            outgoing.remove().arrival.run();
        }
    }

    void stallUntil(long nanos) {
        if (peer != null && isBetweenNodes()) {
            stalledUntilNanos = nanos;
            peer.stalledUntilNanos = nanos;
        }
    }

    /** The handshake needs both directions. */
    private boolean mayShakeHands() {
        return remoteHost.reaches(host) && !(isBetweenNodes() && (host.dropsHandshakes() || remoteHost.dropsHandshakes()));
    }

    private boolean isBetweenNodes() {
        return !host.isOfClients() && !remoteHost.isOfClients() && host != remoteHost;
    }

    // ---- the end ----

    void shutDownOutput() {
        if (!outputEnded && failure == null && peer != null) {
            send(() -> {
                peer.inputEnded = true;
                peer.signal.fire();
            });
        }
        outputEnded = true;
    }

    @Override
    void close() {
        if (closed) {
            return;
        }
        if (!received.isEmpty()) {
            abort();
        } else {
            shutDownOutput();
            vanish();
        }
    }

    /** Closes the socket with a reset. */
    void abort() {
        if (peer != null) {
            send(() -> peer.fail(RESET));
        }
        vanish();
    }

    /** Closes the socket, and does not tell the peer. */
    private void vanish() {
        received.clear();
        if (peer == null) {
            outgoing.clear();
        }
        super.close();
    }

    private void fail(String reason) {
        failure = failure == null ? reason : failure;
        signal.fire();
    }

    void resetIfWith(Host other) {
        if (remoteHost == other && peer != null) {
            outgoing.clear();
            peer.outgoing.clear();
            fail(RESET);
            peer.fail(RESET);
        }
    }

    /** After a loss of power, another node keeps its half of the connection until it sends. The clients of the test get a reset. */
    @Override
    void endWithProcess(boolean withoutPower) {
        if (!withoutPower) {
            close();
        } else {
            outgoing.clear();
            if (remoteHost != null && remoteHost.isOfClients()) {
                abort();
            } else {
                vanish();
                if (peer != null && !peer.connected && !peer.closed && peer.failure == null) {
                    peer.repeatHandshake();
                }
            }
        }
        fail(RESET);
    }

    /** The answer to the first packet is lost, so TCP sends this packet again. */
    private void repeatHandshake() {
        peer = null;
        network.scheduler().after(network.retransmissionNanos(), () -> send(this::arrive));
    }
}
