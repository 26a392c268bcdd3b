package io.granary.node.warmup;

import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import io.granary.node.config.StandalonePorts;
import io.granary.node.process.Server;
import io.granary.node.process.StartFailure;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A node in this process that serves the warm-up. It has those settings of the real node that decide which code a request runs. Its ports
 * are on the loopback interface, and each of them demands a secret that never leaves the process's own connections.
 */
final class TemporaryNode implements Closeable {

    private static final List<String> INHERITED = List.of(
            "cluster-enabled", "cluster-keyspace-events", "notify-keyspace-events", "appendonly", "appendfsync", "maxmemory-policy",
            "io-transport", "latency-monitor-threshold", "slowlog-log-slower-than", "compression");
    private static final List<String> TLS_FILES = List.of("tls-cert-file", "tls-key-file");
    private static final List<String> TLS_TEXTS = List.of("tls-key-file-pass", "tls-protocols", "tls-ciphers", "tls-ciphersuites");

    /** The script needs a tenth of this. */
    static final String MAXMEMORY = "64mb";

    private final @Nullable NodeTls tls;
    private final String secret;
    private final int port;
    private final int busPort;
    private final int standalonePort;
    private final Server server;
    private int tlsPort;
    private @Nullable WorkloadClient admin;

    /**
     * Starts the node.
     *
     * @param own the configuration of the real node
     * @param tls that of the real node; without it, all clients use plain connections
     */
    TemporaryNode(Configuration own, @Nullable NodeTls tls, String secret, BiFunction<Configuration, Disk, Server> nodes)
            throws IOException {
        this.tls = tls;
        this.secret = secret;
        try (ServerSocket plain = anyPort(); ServerSocket bus = anyPort(); ServerSocket standalone = anyPort();
                ServerSocket encrypted = anyPort()) {
            port = plain.getLocalPort();
            busPort = bus.getLocalPort();
            standalonePort = StandalonePorts.count(own.text("standalone-port")) == 0 ? 0 : standalone.getLocalPort();
            tlsPort = tls == null || own.number("tls-port").value() == 0 ? 0 : encrypted.getLocalPort();
        }
        server = nodes.apply(configuration(own), new NoDisk());
        boolean started = false;
        try {
            server.start();
            started = true;
        } catch (StartFailure failure) {
            throw new IOException(failure.getMessage(), failure);
        } finally {
            if (!started) {
                server.stop();
            }
        }
    }

    private static ServerSocket anyPort() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getByName(WorkloadClient.HOST));
    }

    private Configuration configuration(Configuration own) throws IOException {
        List<String> words = new ArrayList<>(List.of(
                "--bind", WorkloadClient.HOST, "--port", Integer.toString(port), "--cluster-port", Integer.toString(busPort),
                "--standalone-port", Integer.toString(standalonePort), "--tls-port", Integer.toString(tlsPort), "--tls-auth-clients", "no",
                "--requirepass", secret, "--masterauth", secret, "--cluster-bus-secret", secret,
                "--io-threads", Long.toString(Math.min(2, own.number("io-threads").value())),
                "--maxmemory", own.number("maxmemory").value() == 0 ? "0" : MAXMEMORY, "--repl-backlog-size", "1mb", "--disable-thp", "yes",
                "--save", "", "--repl-diskless-sync-delay", "0", "--undo-flush-seconds", "0",
                // the collector would copy 9 MB of histograms while real clients wait; the AOT cache has the profile of their code
                "--latency-tracking", "no"));
        for (String name : INHERITED) {
            words.addAll(List.of("--" + name, Objects.requireNonNull(own.rawValue(name), name)));
        }
        // temporary nodes have no zones, and nothing to share
        words.addAll(List.of("--cluster-promise", own.promise() == Promise.OFF ? "off" : "on", "--cluster-shared", ""));
        for (String name : TLS_FILES) {
            Path file = own.path(name);
            words.addAll(List.of("--" + name, file == null ? "" : file.toAbsolutePath().toString()));
        }
        Configuration configuration = Configuration.of(words.toArray(String[]::new));
        configuration.note("dir", NoDisk.DIRECTORY);
        for (String name : TLS_TEXTS) {
            configuration.note(name, own.text(name).raw());
        }
        return configuration;
    }

    int port() {
        return port;
    }

    int busPort() {
        return busPort;
    }

    /** Client 0 needs no slow handshake. Client 1 uses the standalone server, and others use TLS, if the real node has such ports. */
    WorkloadClient open(int client) throws IOException {
        if (client == 1 && standalonePort != 0) {
            return new WorkloadClient(standalonePort, secret, null);
        }
        if (client > 0 && tlsPort != 0) {
            try {
                return new WorkloadClient(tlsPort, secret, tls);
            } catch (IOException _) {
                // a node that dials no other one need not trust its own certificate
                tlsPort = 0;
            }
        }
        return new WorkloadClient(port, secret, null);
    }

    /** Sends an inline command. */
    String ask(String request) throws IOException {
        if (admin == null) {
            admin = new WorkloadClient(port, secret, null);
            admin.ask("PING");
        }
        return admin.ask(request);
    }

    /** As {@link #ask}, for a request that must succeed. */
    void require(String request) throws IOException {
        String reply = ask(request);
        if (reply.startsWith("-")) {
            throw new IOException(request + ": " + reply.substring(1, reply.indexOf('\r')));
        }
    }

    /** The rest of the line that follows a text in the reply; empty without that text. */
    String field(String request, String before) throws IOException {
        String reply = ask(request);
        int at = reply.indexOf(before);
        return at < 0 ? "" : reply.substring(at + before.length(), reply.indexOf('\r', at + before.length()));
    }

    String id() throws IOException {
        return field("CLUSTER MYID", "\n");
    }

    @Override
    public void close() throws IOException {
        server.stop();
        if (admin != null) {
            admin.close();
        }
    }
}
