package io.granary.node.warmup;

import io.granary.node.tls.NodeTls;
import io.granary.node.tls.TlsStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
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
    private static final int READ_BYTES = 8192;

    private final SocketChannel channel = SocketChannel.open();
    private final ByteBuffer in = ByteBuffer.allocate(READ_BYTES);
    private final TlsStream.Wire plain = new Plain();
    private @Nullable TlsStream encrypted;

    /** @param tls null for a plain connection */
    WorkloadClient(int port, String password, @Nullable NodeTls tls) throws IOException {
        try {
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            channel.socket().setSoTimeout(TIMEOUT_MS);
            channel.socket().connect(new InetSocketAddress(HOST, port), TIMEOUT_MS);
            if (tls != null) {
                encrypted = tls.dial(plain, TIMEOUT_MS);
            }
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
        ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
        if (encrypted == null) {
            plain.write(bytes, TIMEOUT_MS);
        } else {
            encrypted.write(bytes, TIMEOUT_MS);
        }
    }

    private void receive(@Nullable StringBuilder replies) throws IOException {
        String latest = "";
        while (!latest.contains(END_MARKER)) {
            in.clear();
            if ((encrypted == null ? plain.read(in, TIMEOUT_MS) : encrypted.read(in, TIMEOUT_MS)) < 0) {
                throw new EOFException("the node has closed a connection");
            }
            String read = new String(in.array(), 0, in.position(), StandardCharsets.ISO_8859_1);
            latest = latest.substring(Math.max(0, latest.length() - END_MARKER.length())) + read;
            if (replies != null) {
                replies.append(read);
            }
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private final class Plain implements TlsStream.Wire {

        /** Only the stream of the socket has a timeout. */
        @Override
        public int read(ByteBuffer into, long timeoutMs) throws IOException {
            int count = channel.socket().getInputStream().read(into.array(), into.arrayOffset() + into.position(), into.remaining());
            into.position(into.position() + Math.max(0, count));
            return count;
        }

        @Override
        public void write(ByteBuffer from, long timeoutMs) throws IOException {
            while (from.hasRemaining()) {
                channel.write(from);
            }
        }
    }
}
