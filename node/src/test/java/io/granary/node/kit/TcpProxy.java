package io.granary.node.kit;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A TCP proxy for a local port. It forwards all bytes until the test injects a fault. */
public final class TcpProxy implements AutoCloseable {
    private static final int BACKLOG = 128;
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int CONNECT_MS = 2000;
    private static final long RETRY_NANOS = 1_000_000;
    private static final long UNLIMITED = Long.MAX_VALUE;

    private final ServerSocket listener;
    private final IntSupplier targets;
    private final Supplier<Filter> filters;
    private final Set<Link> links = ConcurrentHashMap.newKeySet();
    private final AtomicInteger accepted = new AtomicInteger();
    private final AtomicLong creditBytes = new AtomicLong(UNLIMITED);
    private final AtomicReference<@Nullable Trigger> trigger = new AtomicReference<>();
    private volatile long failsAtBytes = UNLIMITED;
    private volatile boolean cut;
    private volatile boolean silencesNew;

    /** Decides which bytes of one connection arrive. Each direction calls it on its own thread. */
    public interface Filter {
        /** Returns false to drop the bytes, and blocks to delay them. The length is -1 at the end of the stream. */
        boolean passes(boolean toServer, byte[] bytes, int length) throws InterruptedException;
    }

    private record Trigger(String text, Runnable action) {}

    public TcpProxy(int target) {
        this(target, () -> (_, _, _) -> true);
    }

    /** Each connection gets a new filter. */
    public TcpProxy(int target, Supplier<Filter> filters) {
        this(() -> target, filters);
    }

    /** A load balancer: each connection also gets its own target port. */
    public TcpProxy(IntSupplier targets, Supplier<Filter> filters) {
        this.targets = targets;
        this.filters = filters;
        try {
            listener = new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        Thread.startVirtualThread(this::accept);
    }

    /** A load balancer that sends each connection to the next of the ports that are in service. */
    public static TcpProxy roundRobin(Supplier<List<Integer>> ports) {
        AtomicInteger connections = new AtomicInteger();
        return new TcpProxy(() -> {
            List<Integer> targets = ports.get();
            return targets.get(connections.getAndIncrement() % targets.size());
        }, () -> (_, _, _) -> true);
    }

    public int port() {
        return listener.getLocalPort();
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    public int acceptedConnections() {
        return accepted.get();
    }

    public int openConnections() {
        return links.size();
    }

    /** Closes all connections. Clients can reconnect at once. */
    public void disconnect() {
        List.copyOf(links).forEach(Link::close);
    }

    /** Closes all connections, and each new one until {@link #heal}. */
    public void cut() {
        cut = true;
        disconnect();
    }

    /** Drops all further bytes of the open connections, as if the server's host had vanished. */
    public void silenceOpenConnections() {
        links.forEach(link -> link.silent = true);
    }

    /** Drops all bytes of the connections that are opened before {@link #heal}. */
    public void silenceNewConnections() {
        silencesNew = true;
    }

    /** After this total, closes each connection on which the server sends more, until {@link #heal}. */
    public void limitServerBytes(long bytes) {
        creditBytes.set(bytes);
    }

    public void heal() {
        cut = false;
        silencesNew = false;
        creditBytes.set(UNLIMITED);
    }

    /** Closes only the first connection on which the server sends so many bytes. */
    public void failOnceAfter(long bytes) {
        failsAtBytes = bytes;
    }

    /** Whether the fault of {@link #failOnceAfter} is still pending. */
    public boolean willFail() {
        return failsAtBytes != UNLIMITED;
    }

    /** Runs an action once, just before this text passes in either direction. */
    public void before(String text, Runnable action) {
        trigger.set(new Trigger(text, action));
    }

    /** Whether an open connection has lost bytes. */
    public boolean hasLostBytes() {
        return links.stream().anyMatch(link -> link.lossy);
    }

    public void disconnectLossy() {
        links.stream().filter(link -> link.lossy).forEach(Link::close);
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Link link = new Link(listener.accept());
                accepted.incrementAndGet();
                // in this order, so that a concurrent cut cannot miss the link
                links.add(link);
                if (cut) {
                    link.close();
                } else {
                    Thread.startVirtualThread(link::connect);
                }
            } catch (IOException _) {
                // the proxy is closed, or the process has no free file descriptor
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /** The text may span several reads. So this method gets the tail of the earlier bytes, and returns the new tail. */
    private String runTrigger(String tail, byte[] bytes, int length) {
        Trigger due = trigger.get();
        if (due == null) {
            return "";
        }
        String text = tail + new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
        if (text.contains(due.text()) && trigger.compareAndSet(due, null)) {
            due.action().run();
        }
        return text.substring(Math.max(0, text.length() - due.text().length() + 1));
    }

    /** One proxied connection, with a thread for each direction. */
    private final class Link {
        private final Socket client;
        private final Socket server = new Socket();
        private final Filter filter = filters.get();
        private volatile boolean silent = silencesNew;
        private volatile boolean lossy;

        Link(Socket client) {
            this.client = client;
        }

        void connect() {
            try {
                server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targets.getAsInt()), CONNECT_MS);
                client.setTcpNoDelay(true);
                server.setTcpNoDelay(true);
                Thread.startVirtualThread(() -> forward(server, client, false));
                forward(client, server, true);
            } catch (IOException _) {
                close();
            }
        }

        private void forward(Socket from, Socket to, boolean toServer) {
            try {
                copy(from, to, toServer);
                if (toServer && !silent) {
                    // a client that has closed its side still gets the replies
                    to.shutdownOutput();
                } else if (toServer || !silent) {
                    close();
                }
            } catch (IOException | InterruptedException _) {
                close();
            }
        }

        /** Returns at the end of the stream. */
        private void copy(Socket from, Socket to, boolean toServer) throws IOException, InterruptedException {
            byte[] buffer = new byte[BUFFER_BYTES];
            String tail = "";
            boolean gap = false;
            long copied = 0;
            while (true) {
                // a read ends at the limit, so that the bytes before the limit arrive
                int most = toServer ? BUFFER_BYTES : Math.clamp(creditBytes.get(), 1, BUFFER_BYTES);
                int length = from.getInputStream().read(buffer, 0, most);
                boolean passes = filter.passes(toServer, buffer, length) && !silent;
                if (length < 0) {
                    return;
                } else if (!passes) {
                    gap = true;
                    lossy = true;
                } else if (gap || (!toServer && creditBytes.addAndGet(-length) < 0)) {
                    throw new IOException("TCP delivers no bytes after lost ones");
                } else {
                    tail = runTrigger(tail, buffer, length);
                    to.getOutputStream().write(buffer, 0, length);
                    copied += length;
                    if (!toServer && copied >= failsAtBytes) {
                        failsAtBytes = UNLIMITED;
                        close();
                    }
                }
            }
        }

        void close() {
            links.remove(this);
            closeQuietly(client);
            closeQuietly(server);
        }
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException _) {
            // the socket is not used again
        }
    }

    @Override
    public void close() {
        closeQuietly(listener);
        cut();
    }
}
