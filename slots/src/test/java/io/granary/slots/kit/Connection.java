package io.granary.slots.kit;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.ProtocolException;
import io.granary.resp.RequestEncoder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The client of the tests, for Granary and for other servers. It can send any bytes, and reads only when the test wants it to. */
public final class Connection implements Conversation {

    private static final String REDIS_VERSION = "redis_version:";
    private static final String VALKEY_VERSION = "valkey_version:";

    private final Socket socket;
    private final FrameDecoder decoder = new FrameDecoder();
    private final byte[] received;

    /** The reply to INFO SERVER; null until it is needed. */
    private @Nullable String info;

    private Connection(Socket socket, int readBytes) {
        this.socket = socket;
        received = new byte[readBytes];
    }

    /** Connects, and asks the server for its version. So this method fails unless the server answers. */
    public static Connection to(int port) throws IOException {
        Socket socket = new Socket();
        try {
            Connection connection = new Connection(connect(socket, InetAddress.getLoopbackAddress(), port), 16 * 1024);
            connection.version();
            return connection;
        } catch (UncheckedIOException e) {
            socket.close();
            throw e.getCause();
        }
    }

    /** Connects, and sends nothing: for a server with a password, and for tests that count requests. */
    public static Connection raw(int port) {
        return raw(InetAddress.getLoopbackAddress(), port);
    }

    public static Connection raw(Listening server) {
        return raw(server.port());
    }

    public static Connection raw(InetAddress host, int port) {
        return over(connect(new Socket(), host, port));
    }

    /** A raw client with a receive buffer of this size, as far as the operating system allows it. */
    public static Connection raw(int port, int receiveBytes) {
        Socket socket = new Socket();
        try {
            socket.setReceiveBufferSize(receiveBytes);
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
        return over(connect(socket, InetAddress.getLoopbackAddress(), port));
    }

    /** A raw client on a connection that the test has opened, such as one with TLS. */
    public static Connection over(Socket socket) {
        return new Connection(socket, 64 * 1024).timeoutMs(TIMEOUT_MS);
    }

    private static Socket connect(Socket socket, InetAddress host, int port) {
        try {
            socket.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setTcpNoDelay(true);
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** This client's address as the server sees it. */
    public String localAddress() {
        return "127.0.0.1:" + socket.getLocalPort();
    }

    /** Sends a text. Each character is one byte. */
    public Connection send(String text) {
        return send(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public Connection send(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
            return this;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends a request. */
    public Connection request(String... arguments) {
        return send(RequestEncoder.encode(arguments));
    }

    /** Sends a request, and returns the reply as redis-cli would print it. */
    public String cli(String... arguments) {
        return request(arguments).reply();
    }

    /** Sends a request of texts, and returns the reply. */
    public Frame ask(String... arguments) {
        return request(arguments).frame();
    }

    @Override
    public Frame ask(List<byte[]> arguments) {
        return send(RequestEncoder.encode(arguments.toArray(byte[][]::new))).frame();
    }

    @Override
    public List<Frame> askAll(List<List<byte[]>> requests) {
        ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
        requests.forEach(request -> pipeline.writeBytes(RequestEncoder.encode(request.toArray(byte[][]::new))));
        send(pipeline.toByteArray());
        return requests.stream().map(_ -> frame()).toList();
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
            timeoutMs(TIMEOUT_MS);
        }
    }

    /** Sets how long the client waits for a reply; with 0, there is no limit. */
    public Connection timeoutMs(int ms) {
        try {
            socket.setSoTimeout(ms);
            return this;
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
    public void resp3(boolean on) {
        ask("HELLO", on ? "3" : "2");
    }

    @Override
    public void configure(String directive, String value) {
        Frame reply = ask("CONFIG", "SET", directive, value);
        if (reply.isError()) {
            throw new IllegalStateException("CONFIG SET " + directive + " " + value + ": " + CliText.of(reply));
        }
    }

    private String info() {
        if (info == null) {
            info = ask("INFO", "server").text();
        }
        return info;
    }

    @Override
    public String version() {
        String field = isValkey() ? VALKEY_VERSION : REDIS_VERSION;
        String line = info().lines().filter(each -> each.startsWith(field)).findFirst().orElseThrow();
        String[] numbers = line.substring(field.length()).strip().split("\\.");
        return numbers[0] + "." + numbers[1];
    }

    @Override
    public boolean isValkey() {
        return info().contains(VALKEY_VERSION);
    }

    @Override
    public boolean isGranary() {
        return info().contains("granary_version:");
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
