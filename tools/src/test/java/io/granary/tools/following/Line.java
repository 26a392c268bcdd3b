package io.granary.tools.following;

import io.granary.tools.client.Address;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A port that leads to a server, and can be cut off from it. */
final class Line implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final ServerSocket door = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final LongAdder received = new LongAdder();
    private volatile Address end;
    private volatile boolean cut;
    private final AtomicReference<@Nullable Trigger> trigger = new AtomicReference<>();
    /** The first connection over which so many bytes arrive fails. */
    private volatile long failsAt = Long.MAX_VALUE;

    private record Trigger(String text, Runnable action) {}

    Line(Address end) throws IOException {
        this.end = end;
        Thread.ofVirtual().start(this::accept);
    }

    Address address() {
        return Address.local(door.getLocalPort());
    }

    /** From now on, the line leads to another server. */
    void leadTo(Address server) {
        end = server;
    }

    /** How many bytes the server has sent over this line. */
    long receivedBytes() {
        return received.sum();
    }

    /** Closes all connections and refuses new ones. */
    void cut() {
        cut = true;
        sockets.forEach(Line::closeQuietly);
    }

    /** The first connection over which the server sends so many bytes fails. Later ones do not. */
    void failAfter(long bytes) {
        failsAt = bytes;
    }

    /** Whether that has not happened yet. */
    boolean willFail() {
        return failsAt != Long.MAX_VALUE;
    }

    void mend() {
        cut = false;
    }

    /** Runs an action once, just before the next short message with this text passes. */
    void before(String text, Runnable action) {
        trigger.set(new Trigger(text, action));
    }

    /** A message may come in pieces. So this method gets the end of the bytes that have passed, and returns the new end. */
    private String runTrigger(String passed, byte[] bytes, int length) {
        Trigger due = trigger.get();
        if (due == null) {
            return "";
        }
        String text = passed + new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
        if (text.contains(due.text()) && trigger.compareAndSet(due, null)) {
            due.action().run();
        }
        return text.substring(Math.max(0, text.length() - due.text().length() + 1));
    }

    private void accept() {
        try {
            while (true) {
                Socket client = door.accept();
                if (cut) {
                    closeQuietly(client);
                } else {
                    Thread.ofVirtual().start(() -> connect(client));
                }
            }
        } catch (IOException _) {
            // closed: the test ends
        }
    }

    private void connect(Socket client) {
        sockets.add(client);
        try (client; Socket server = new Socket(end.host(), end.port())) {
            sockets.add(server);
            if (cut) {
                return;
            }
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            LongAdder ofServer = new LongAdder();
            Thread back = Thread.ofVirtual().start(() -> pass(server, client, bytes -> {
                received.add(bytes);
                ofServer.add(bytes);
                failIfDue(ofServer.sum(), server);
            }));
            pass(client, server, _ -> { });
            back.join();
            sockets.remove(server);
        } catch (IOException _) {
            // one end has closed the connection
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            sockets.remove(client);
        }
    }

    private void failIfDue(long bytes, Socket server) {
        if (bytes >= failsAt) {
            failsAt = Long.MAX_VALUE;
            closeQuietly(server);
        }
    }

    private void pass(Socket from, Socket to, IntConsumer count) {
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] buffer = new byte[BUFFER_BYTES];
            String passed = "";
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                passed = runTrigger(passed, buffer, length);
                out.write(buffer, 0, length);
                count.accept(length);
            }
        } catch (IOException _) {
            // one end has closed the connection
        }
        closeQuietly(from);
        closeQuietly(to);
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException _) {
            // it is of no use any more
        }
    }

    @Override
    public void close() throws IOException {
        door.close();
        cut();
    }
}
