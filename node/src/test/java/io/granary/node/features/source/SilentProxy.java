package io.granary.node.features.source;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** Passes connections on to a server. It can let connections fall silent without closing them, as a host does that has vanished. */
final class SilentProxy implements AutoCloseable {

    private final ServerSocket listener;
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile int target;
    private volatile boolean silentFromNowOn;

    SilentProxy(int target) {
        this.target = target;
        try {
            listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Thread.ofVirtual().start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Whether new connections get no answer. */
    void silent(boolean on) {
        silentFromNowOn = on;
    }

    /** Lets all open connections fall silent, and passes on new ones to another port. */
    void failOver(int newTarget) {
        silent.addAll(connections);
        target = newTarget;
    }

    /** The number of accepted connections that are still open. */
    int open() {
        return connections.size();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                connections.add(client);
                if (silentFromNowOn) {
                    silent.add(client);
                }
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
                Thread.ofVirtual().start(() -> copy(client, server, client));
                Thread.ofVirtual().start(() -> copy(server, client, client));
            }
        } catch (IOException _) {
            // the proxy is closed
        }
    }

    private void copy(Socket from, Socket to, Socket client) {
        try (from; to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] buffer = new byte[1 << 16];
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                if (!silent.contains(client)) {
                    out.write(buffer, 0, read);
                }
            }
            if (silent.contains(client) && from != client) {
                // the client must not notice that the server is gone
                closed.await();
            }
        } catch (IOException | InterruptedException _) {
            // the other direction ends, too
        } finally {
            connections.remove(client);
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
            closed.countDown();
            for (Socket each : connections) {
                each.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
