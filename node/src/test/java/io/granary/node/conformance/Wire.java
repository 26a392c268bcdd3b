package io.granary.node.conformance;

import io.granary.node.kit.LiveServer;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.ProtocolException;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** A client that can send any bytes, and reads only when the test wants it to. */
public final class Wire implements AutoCloseable {

    private static final int REPLY_MS_MAX = 30_000;

    private final Socket socket;
    private final FrameDecoder decoder = new FrameDecoder();
    private final byte[] received = new byte[64 * 1024];

    private Wire(Socket socket) {
        this.socket = socket;
    }

    /** A client on a connection that the test has opened, such as one with TLS. */
    public static Wire over(Socket socket) throws SocketException {
        socket.setSoTimeout(REPLY_MS_MAX);
        return new Wire(socket);
    }

    public static Wire to(LiveServer server) {
        return to(server.port());
    }

    public static Wire to(int port) {
        return to(port, 0);
    }

    /** A client that waits for a reply without a time limit. */
    public static Wire patient(int port) {
        Wire wire = to(port);
        try {
            wire.socket.setSoTimeout(0);
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
        return wire;
    }

    public static Wire to(InetAddress host, int port) {
        return to(host, port, 0);
    }

    /** A client with a receive buffer of this size, as far as the operating system allows it. With 0, the system chooses the size. */
    public static Wire to(int port, int receiveBytes) {
        return to(InetAddress.getLoopbackAddress(), port, receiveBytes);
    }

    private static Wire to(InetAddress host, int port, int receiveBytes) {
        Socket socket = new Socket();
        try {
            if (receiveBytes > 0) {
                socket.setReceiveBufferSize(receiveBytes);
            }
            socket.connect(new InetSocketAddress(host, port), REPLY_MS_MAX);
            socket.setSoTimeout(REPLY_MS_MAX);
            socket.setTcpNoDelay(true);
            return new Wire(socket);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** This client's address as the server sees it. */
    public String localAddress() {
        return "127.0.0.1:" + socket.getLocalPort();
    }

    /** Sends a text. Each character is one byte. */
    public Wire send(String text) {
        return send(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public Wire send(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends a request. */
    public Wire request(String... arguments) {
        return send(RequestEncoder.encode(arguments));
    }

    /** Sends a request, and returns the reply as redis-cli would print it. */
    public String ask(String... arguments) {
        return request(arguments).reply();
    }

    /** The next reply as redis-cli would print it. */
    public String reply() {
        return CliText.of(frame());
    }

    /** The next reply. */
    public Frame frame() {
        try {
            Frame reply = decoder.next();
            while (reply == null) {
                int read = socket.getInputStream().read(received);
                if (read < 0) {
                    throw new IOException("the server closed the connection");
                }
                decoder.feed(received, 0, read);
                reply = decoder.next();
            }
            return reply;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether no reply arrives within this time. */
    public boolean isSilent(int ms) {
        try {
            if (decoder.next() != null) {
                return false;
            }
            socket.setSoTimeout(ms);
            int read = socket.getInputStream().read(received);
            if (read > 0) {
                decoder.feed(received, 0, read);
            }
            return false;
        } catch (SocketTimeoutException _) {
            return true;
        } catch (ProtocolException e) {
            throw new AssertionError(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            restoreTimeout();
        }
    }

    private void restoreTimeout() {
        try {
            socket.setSoTimeout(REPLY_MS_MAX);
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns everything up to the end of the stream. The server must close the connection. */
    public String rest() {
        StringBuilder rest = new StringBuilder();
        try {
            while (true) {
                int read = socket.getInputStream().read(received);
                if (read < 0) {
                    return rest.toString();
                }
                rest.append(new String(received, 0, read, StandardCharsets.ISO_8859_1));
            }
        } catch (SocketTimeoutException e) {
            throw new AssertionError("the connection stays open, after " + rest, e);
        } catch (SocketException _) {
            return rest.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Closes the sending side of the connection. The server reads the end of the stream, and can still write. */
    public void sendNoMore() {
        try {
            socket.shutdownOutput();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Closes the connection with a reset. The client refuses everything that the server still sends. */
    public void reset() {
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
