package io.granary.sources;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** A web service with HTTP/2 over TLS (RFC 9113). It answers each request with the same value, after a short time. */
final class Http2Server implements AutoCloseable {

    private static final String PASSWORD = "secret";
    private static final int PREFACE_BYTES = 24;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int MAX_CONCURRENT_STREAMS = 3;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;
    /** {@code :status 200}, an entry of the static table of RFC 7541. */
    private static final byte[] STATUS_200 = {(byte) 0x88};
    private static final long ANSWER_MS = 20;

    private final SSLContext tls;
    private final SSLServerSocket listener;
    private final int streamsMax;
    private final AtomicInteger connections = new AtomicInteger();
    private final Set<SSLSocket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<SSLSocket> silent = ConcurrentHashMap.newKeySet();

    /** @param streamsMax how many requests a connection may have at the same time */
    Http2Server(int streamsMax, Path folder) throws IOException, GeneralSecurityException, InterruptedException {
        this.streamsMax = streamsMax;
        tls = tls(folder.resolve("keys"));
        listener = (SSLServerSocket) tls.getServerSocketFactory().createServerSocket(0, 100, InetAddress.getLoopbackAddress());
        SSLParameters parameters = listener.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        listener.setSSLParameters(parameters);
        Thread.ofVirtual().start(this::accept);
    }

    /** A key for this machine, which is trusted. */
    private static SSLContext tls(Path file) throws IOException, GeneralSecurityException, InterruptedException {
        Process keytool = new ProcessBuilder(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-genkeypair", "-alias", "a", "-keyalg", "EC",
                "-dname", "CN=localhost", "-ext", "san=ip:127.0.0.1", "-storetype", "PKCS12", "-keystore", file.toString(),
                "-storepass", PASSWORD)).redirectErrorStream(true).start();
        String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (keytool.waitFor() != 0) {
            throw new IOException(output);
        }
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            keys.load(in, PASSWORD.toCharArray());
        }
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(keys, PASSWORD.toCharArray());
        TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trusted.init(keys);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
        return context;
    }

    SSLContext tls() {
        return tls;
    }

    String url() {
        return "https://127.0.0.1:" + listener.getLocalPort() + "/";
    }

    /** The number of connections that it has accepted. */
    int connections() {
        return connections.get();
    }

    /** Answers nothing more on the connections that are open now. */
    void fallSilent() {
        silent.addAll(sockets);
    }

    private void accept() {
        try {
            while (true) {
                SSLSocket socket = (SSLSocket) listener.accept();
                Thread.ofVirtual().start(() -> serve(socket));
            }
        } catch (IOException _) {
            // the server is closed
        }
    }

    private void serve(SSLSocket socket) {
        try (socket; DataInputStream in = new DataInputStream(socket.getInputStream());
                DataOutputStream out = new DataOutputStream(socket.getOutputStream())) {
            in.readNBytes(PREFACE_BYTES);
            sockets.add(socket);
            connections.incrementAndGet();
            frame(socket, out, SETTINGS, 0, 0, new byte[] {0, MAX_CONCURRENT_STREAMS, 0, 0, 0, (byte) streamsMax});
            while (true) {
                int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
                int type = in.readUnsignedByte();
                int flags = in.readUnsignedByte();
                int stream = in.readInt();
                byte[] payload = in.readNBytes(length);
                if ((type == SETTINGS && (flags & ACK) == 0) || (type == PING && (flags & ACK) == 0)) {
                    frame(socket, out, type, ACK, 0, type == PING ? payload : new byte[0]);
                } else if ((type == HEADERS || type == DATA) && (flags & END_STREAM) != 0) {
                    Thread.ofVirtual().start(() -> answer(socket, out, stream));
                }
            }
        } catch (IOException _) {
            // the client has closed the connection
        } finally {
            sockets.remove(socket);
        }
    }

    private void answer(SSLSocket socket, DataOutputStream out, int stream) {
        try {
            Thread.sleep(ANSWER_MS);
            frame(socket, out, HEADERS, END_HEADERS, stream, STATUS_200);
            frame(socket, out, DATA, END_STREAM, stream, "value".getBytes(StandardCharsets.US_ASCII));
        } catch (IOException | InterruptedException _) {
            // as above
        }
    }

    private void frame(SSLSocket socket, DataOutputStream out, int type, int flags, int stream, byte[] payload) throws IOException {
        if (silent.contains(socket)) {
            return;
        }
        synchronized (out) {
            out.writeByte(payload.length >> 16);
            out.writeShort(payload.length);
            out.writeByte(type);
            out.writeByte(flags);
            out.writeInt(stream);
            out.write(payload);
            out.flush();
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (SSLSocket socket : sockets) {
            socket.close();
        }
    }
}
