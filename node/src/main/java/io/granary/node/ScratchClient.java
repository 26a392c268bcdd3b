package io.granary.node;

import io.granary.resp.RequestEncoder;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;

/** A connection to a {@link ScratchNode}. It does not use Netty, so that the JVM compiles Netty's code for the server's use alone. */
final class ScratchClient implements AutoCloseable {

    private static final int TIMEOUT_MS = 30_000;

    private final Socket socket = new Socket(Proxy.NO_PROXY);
    private final InputStream in;

    ScratchClient(InetSocketAddress address, String password) throws IOException {
        try {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.connect(address, TIMEOUT_MS);
            in = new BufferedInputStream(socket.getInputStream());
            call("AUTH", password);
        } catch (IOException failure) {
            socket.close();
            throw failure;
        }
    }

    void call(String... words) throws IOException {
        send(RequestEncoder.encode(words));
        skipReply();
    }

    void send(byte[] requests) throws IOException {
        socket.getOutputStream().write(requests);
    }

    /** Waits for the next reply of RESP2. An error is an exception. */
    void skipReply() throws IOException {
        int type = in.read();
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\r'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        in.skipNBytes(1);
        if (type == '-') {
            throw new IOException(line.toString());
        }
        int length = type == '$' || type == '*' ? Integer.parseInt(line, 0, line.length(), 10) : -1;
        if (type == '$' && length >= 0) {
            in.skipNBytes(length + 2L);
        }
        for (int i = 0; type == '*' && i < length; i++) {
            skipReply();
        }
    }

    /** Drops all bytes that have arrived. */
    void skipAvailable() throws IOException {
        in.skipNBytes(in.available());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
