package io.granary.node.tls;

import io.granary.node.config.BadValueException;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.StandalonePorts;
import io.granary.node.config.TextSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.Complaints;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.StartFailure;
import io.granary.node.system.Clock;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the connections of one node as the {@code tls-*} directives say. A changed directive or a reloaded file applies to
 * new connections, and only if all values fit together.
 *
 * <p>A handshake costs a thousand times as much as a command, mostly for signatures. Separate threads make the signatures. They
 * get a smaller share of a core than the event loops. So connected clients are not delayed when many others reconnect at once.
 * Links between nodes have threads of their own, because they must be established even while many clients connect.
 */
public final class NodeTls implements AutoCloseable {

    /** The directives on which a context depends. */
    private static final List<String> TEXTS = List.of(
            "tls-cert-file", "tls-key-file", "tls-key-file-pass", "tls-client-cert-file", "tls-client-key-file",
            "tls-client-key-file-pass", "tls-dh-params-file", "tls-ca-cert-file", "tls-ca-cert-dir", "tls-protocols", "tls-ciphers",
            "tls-ciphersuites", "tls-groups", "tls-expected-peer-name");
    private static final List<String> FLAGS =
            List.of("tls-replication", "tls-cluster", "tls-prefer-server-ciphers", "tls-session-caching");
    private static final List<String> NUMBERS = List.of("tls-session-cache-size", "tls-session-cache-timeout");

    private static final String REFUSAL = "Unable to update TLS configuration. Check server logs.";

    private static final int CLIENTS_HANDSHAKE_MS = 60_000;
    private static final int PEERS_HANDSHAKE_MS = 10_000;
    /** How long a closing connection waits for a peer that does not read. */
    private static final int GOODBYE_MS = 1000;

    private final Configuration configuration;
    private final LongSetting port;
    private final List<TextSetting> standalonePorts;
    private final BooleanSetting replication;
    private final BooleanSetting cluster;
    private final ChoiceSetting clientCertificates;
    private final ChoiceSetting users;
    private final NodeLog log;
    private final Complaints complaints;
    private final HandshakeTasks clientHandshakes;
    private final HandshakeTasks peerHandshakes;
    private final LongSetting reloadSeconds;
    private final Clock clock;
    private volatile @Nullable TlsContext context;
    /** The {@link FileStamps} of the files in the current context. */
    private volatile String loadedFiles = "";
    /** Why the changed files could not be loaded; null if the files are those in use. */
    private volatile @Nullable String reloadFailure;
    private long lookedNanos;

    public NodeTls(Configuration configuration, Clock clock, NodeLog log, NodeThreads threads) {
        this.configuration = configuration;
        this.log = log;
        this.clock = clock;
        reloadSeconds = configuration.number("tls-auto-reload-interval");
        port = configuration.number("tls-port");
        standalonePorts = List.of(configuration.text("standalone-tls-port"), configuration.text("standalone-replica-tls-port"));
        replication = configuration.flag("tls-replication");
        cluster = configuration.flag("tls-cluster");
        clientCertificates = configuration.choice("tls-auth-clients");
        users = configuration.choice("tls-auth-clients-user");
        complaints = new Complaints("%d more TLS handshakes failed", log, clock);
        clientHandshakes = new HandshakeTasks(Math.max(1, Runtime.getRuntime().availableProcessors() / 2),
                "tls-clients-", threads.with(ThreadPriority.BATCH));
        peerHandshakes = new HandshakeTasks(1, "tls-peers-", threads);
        ChangeListener reload = this::reload;
        TEXTS.forEach(name -> configuration.text(name).onChange(reload));
        FLAGS.forEach(name -> configuration.flag(name).onChange(reload));
        NUMBERS.forEach(name -> configuration.number(name).onChange(reload));
    }

    // ---- the context ----

    /** Reads certificates and keys, if any connection uses TLS. */
    public void start() throws StartFailure {
        if (isWanted()) {
            try {
                read();
            } catch (TlsFailure failure) {
                throw new StartFailure(failure.getMessage(), "Failed to configure TLS. Check logs for more info.");
            }
        }
    }

    private boolean isWanted() {
        return port.value() != 0 || replication.value() || cluster.value()
                || standalonePorts.stream().anyMatch(ports -> StandalonePorts.count(ports) > 0);
    }

    private void reload() throws BadValueException {
        if (isWanted()) {
            load();
        } else {
            context = null;
        }
    }

    private TlsContext load() throws BadValueException {
        try {
            return read();
        } catch (TlsFailure failure) {
            log.warning(String.valueOf(failure.getMessage()));
            throw new BadValueException(REFUSAL);
        }
    }

    private synchronized TlsContext read() throws TlsFailure {
        String files = FileStamps.of(configuration);
        TlsContext read = TlsContext.of(TlsSettings.of(configuration));
        context = read;
        loadedFiles = files;
        reloadFailure = null;
        String refusal = refusalByPeers();
        if (refusal != null) {
            log.warning("This node " + refusal);
        }
        if (!read.disabledCiphers().isEmpty()) {
            log.warning("Java's security settings (jdk.tls.disabledAlgorithms) disable ciphers of tls-ciphers or tls-ciphersuites: "
                    + String.join(" ", read.disabledCiphers()));
        }
        return read;
    }

    /** Ends old sessions, and reloads changed files as often as {@code tls-auto-reload-interval} says. Called once a second. */
    public void tick() {
        TlsContext known = context;
        if (known != null) {
            known.tick(clock.nanos());
        }
        long seconds = reloadSeconds.value();
        if (seconds != 0 && context != null && clock.nanos() - lookedNanos >= TimeUnit.SECONDS.toNanos(seconds)) {
            lookedNanos = clock.nanos();
            peerHandshakes.handshake().execute(this::loadChangedFiles);
        }
    }

    private void loadChangedFiles() {
        if (FileStamps.of(configuration).equals(loadedFiles)) {
            reloadFailure = null;
            return;
        }
        try {
            read();
            log.notice("The files for TLS have changed, and were loaded again");
        } catch (TlsFailure failure) {
            // Perhaps only one of two files was replaced so far. The old files stay in use until the next check.
            reloadFailure = String.valueOf(failure.getMessage());
            log.warning(String.valueOf(failure.getMessage()));
        }
    }

    @Nullable String reloadFailure() {
        return reloadFailure;
    }

    /**
     * Why the other nodes of the cluster will refuse the certificates of this one, if they trust the same authorities. The text continues
     * the node's name. Null if they will not.
     */
    @Nullable String refusalByPeers() {
        TlsContext known = context;
        if (known == null || !configuration.flag("cluster-enabled").value() || (!forCluster() && !forReplication())) {
            return null;
        }
        String asServer = known.refusal(false);
        String asClient = forCluster() || !clientCertificates.is("no") ? known.refusal(true) : null;
        String beginning = "has a certificate that other nodes will refuse ";
        return asServer != null ? beginning + "when they connect (" + asServer + ")"
                : asClient != null ? beginning + "when it connects (" + asClient + "). It needs one for clients, or tls-client-cert-file"
                : null;
    }

    /** The certificates for new connections; null if no connection uses TLS. */
    public @Nullable Certificates certificates() {
        TlsContext known = context;
        return known == null ? null : known.certificates();
    }

    /** Loads the certificates if that has not happened yet. If that fails, {@code CONFIG SET tls-port} is refused. */
    public void require() throws BadValueException {
        if (context == null) {
            load();
        }
    }

    private TlsContext current() {
        TlsContext current = context;
        if (current == null) {
            throw new IllegalStateException("TLS is not configured");
        }
        return current;
    }

    /** Whether links between primaries and replicas are encrypted: {@code tls-replication}. */
    public boolean forReplication() {
        return replication.value();
    }

    /** Whether the links of the cluster's bus are encrypted: {@code tls-cluster}. */
    public boolean forCluster() {
        return cluster.value();
    }

    // ---- connections of event loops ----

    /**
     * Encrypts a newly accepted connection of a client. The other handlers of the connection must be added after this call.
     *
     * @param named receives the user that the client's certificate names, if there is one: {@code tls-auth-clients-user}
     */
    public void acceptClient(Channel client, Consumer<String> named) {
        TlsContext current = current();
        ClientAuth wanted = switch (clientCertificates.value()) {
            case "no" -> ClientAuth.NONE;
            case "optional" -> ClientAuth.OPTIONAL;
            default -> ClientAuth.REQUIRE;
        };
        // BoringSSL would let a client in without its user if it did not know the kind of the client's key
        SSLEngine engine = wanted == ClientAuth.OPTIONAL && users.is("CN")
                ? current.accepting(wanted) : current.acceptingClient(wanted, client.remoteAddress(), client.alloc());
        secure(client, engine, clientHandshakes.handshake(), CLIENTS_HANDSHAKE_MS, () -> {
            current.accepted(wanted, client.remoteAddress(), engine.getSession());
            if (users.is("CN")) {
                CommonName.of(engine.getSession()).ifPresent(named);
            }
            if (!current.resumesSessions()) {
                engine.getSession().invalidate();
            }
        }, cause -> {
            if (cause instanceof SSLHandshakeException) {
                current.refused(wanted, client.remoteAddress(), engine);
            }
            complaints.add("Error accepting a client connection: " + cause.getMessage()
                    + " (addr=" + address(client.remoteAddress()) + " laddr=" + address(client.localAddress()) + ")");
        });
    }

    private static String address(SocketAddress address) {
        return address instanceof InetSocketAddress inet ? NetUtil.toSocketAddressString(inet) : String.valueOf(address);
    }

    /** Encrypts a connection from another node of the cluster. The node must send a certificate. */
    public void acceptPeer(Channel peer, Consumer<Throwable> refused) {
        secure(peer, current().acceptingPeer(), peerHandshakes.handshake(), PEERS_HANDSHAKE_MS, () -> { }, refused);
    }

    /** Encrypts a connection from this node to another one. */
    public void dial(Channel channel) {
        secure(channel, current().dialling(), peerHandshakes.handshake(), PEERS_HANDSHAKE_MS, () -> { },
                cause -> complaints.add("TLS handshake with " + address(channel.remoteAddress()) + " failed: " + cause.getMessage()));
    }

    /**
     * Encrypts a connection to a server that belongs to no cluster. The node need not use TLS for anything else.
     *
     * @throws IOException if the certificates of this node cannot be read
     */
    public Consumer<Channel> towardsServer() throws IOException {
        SSLEngine engine;
        try {
            engine = TlsContext.towardsServer(configuration);
        } catch (TlsFailure failure) {
            throw new IOException(failure.getMessage(), failure);
        }
        return channel -> secure(channel, engine, peerHandshakes.handshake(), PEERS_HANDSHAKE_MS, () -> { }, _ -> { });
    }

    // ---- connections of threads that wait ----

    /** Encrypts a connection to another server. */
    public TlsStream dial(TlsStream.Wire connected, long timeoutMs) throws IOException {
        TlsStream stream = new TlsStream(current().dialling(), connected);
        stream.handshake(timeoutMs);
        return stream;
    }

    private static void secure(
            Channel channel, SSLEngine engine, Executor tasks, int patienceMs, Runnable secured, Consumer<Throwable> refused) {
        SslHandler handler = new SslHandler(engine, false, tasks);
        handler.setHandshakeTimeoutMillis(patienceMs);
        handler.setCloseNotifyFlushTimeoutMillis(GOODBYE_MS);
        channel.pipeline().addLast(handler, new SecuredConnection(secured, refused));
    }

    @Override
    public void close() {
        clientHandshakes.close();
        peerHandshakes.close();
    }
}
