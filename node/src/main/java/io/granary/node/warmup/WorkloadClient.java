package io.granary.node.warmup;

import io.granary.node.network.SocketClient;
import io.granary.node.tls.NodeTls;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A client of a node on this machine. It decodes no replies, because the JVM would compile that code, too. It ends its requests with an
 * ECHO, and reads until its reply has arrived.
 */
final class WorkloadClient implements Closeable {

    static final String HOST = "127.0.0.1";

    private static final String END_MARKER = "^end\r\n";
    private static final String ECHO = "*2\r\n$4\r\nECHO\r\n$4\r\n" + END_MARKER;
    private static final int TIMEOUT_MS = 10_000;

    private final SocketClient client;

    /** @param tls null for a plain connection */
    WorkloadClient(int port, String password, @Nullable NodeTls tls) throws IOException {
        client = SocketClient.open(new InetSocketAddress(HOST, port), tls, TIMEOUT_MS);
        try {
            if (!password.isEmpty()) {
                write("*2\r\n$4\r\nAUTH\r\n$" + password.length() + "\r\n" + password + "\r\n");
            }
        } catch (IOException failure) {
            close();
            throw failure;
        }
    }

    /** Sends one request of plain words, and returns all that has arrived since the last one. */
    String ask(String request) throws IOException {
        StringBuilder replies = new StringBuilder();
        send(request + "\r\n");
        receive(replies);
        return replies.toString();
    }

    /** Sends requests. {@link #await} has to follow. */
    void send(String requests) throws IOException {
        write(requests + ECHO);
    }

    /** Waits for the replies, and drops them. */
    void await() throws IOException {
        receive(null);
    }

    /** Sends text that may end inside a request. {@link #send} has to follow. */
    void write(String text) throws IOException {
        client.sendEncoded(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private void receive(@Nullable StringBuilder replies) throws IOException {
        String latest = "";
        while (!latest.contains(END_MARKER)) {
            ByteBuffer piece = client.read(Long.MAX_VALUE);
            String read = new String(piece.array(), piece.arrayOffset(), piece.remaining(), StandardCharsets.ISO_8859_1);
            latest = latest.substring(Math.max(0, latest.length() - END_MARKER.length())) + read;
            if (replies != null) {
                replies.append(read);
            }
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
