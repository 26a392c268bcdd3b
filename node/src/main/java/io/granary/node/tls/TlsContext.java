package io.granary.node.tls;

import io.granary.node.config.Configuration;
import io.granary.node.tls.TlsSettings.KeyFiles;
import io.granary.node.tls.TlsSettings.SessionCache;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificates, trusted authorities, protocols and ciphers for new connections. When a directive changes, a new context replaces
 * it, and existing connections keep the old one.
 */
final class TlsContext {

    static final List<String> CIPHERS_OF_1_3 =
            List.of("TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256");

    /**
     * A session lifetime above 7 days, which TLS does not allow. Java then sends no session tickets. There is no other way to
     * turn them off.
     */
    private static final int NO_TICKETS_SECONDS = 8 * 24 * 60 * 60;

    private final SSLContext server;
    private final @Nullable NativeTls nativeServer;
    /** It has sessions of its own, so a client cannot resume its session on the bus, where the name would not be checked again. */
    private final SSLContext bus;
    private final SSLContext client;
    private final String[] protocols;
    private final String[] suites;
    private final List<String> groups;
    private final List<String> disabledCiphers;
    private final boolean prefersServerCiphers;
    private final boolean resumesSessions;
    private final Certificates certificates;
    private final @Nullable String serverRefusal;
    private final @Nullable String clientRefusal;

    private TlsContext(TlsSettings settings) throws TlsFailure, GeneralSecurityException {
        WholeChainTrust trusted = Authorities.trusted(settings.authorityFile(), settings.authorityFolder());
        KeyFiles own = settings.own();
        Credentials credentials = Credentials.read(own.certificate(), own.key(), own.password());
        server = context(credentials, trusted);
        KeyFiles outgoing = settings.outgoing();
        Credentials shown = outgoing == null ? credentials
                : Credentials.read(outgoing.certificate(), outgoing.key(), outgoing.password());
        WholeChainTrust peers = trusted.only(settings.peerNames());
        bus = context(credentials, peers);
        client = context(shown, peers);
        certificates = Certificates.of(List.of(credentials.chain()), List.of(shown.chain()), trusted.certificates());
        serverRefusal = trusted.refusal(credentials.chain(), false);
        clientRefusal = trusted.refusal(shown.chain(), true);
        List<String> supported = Arrays.asList(server.getSupportedSSLParameters().getCipherSuites());
        suites = suites(settings).stream().filter(supported::contains).toArray(String[]::new);
        disabledCiphers = disabledCiphers(settings, supported);
        protocols = settings.protocols().toArray(String[]::new);
        groups = settings.groups();
        prefersServerCiphers = settings.prefersServerCiphers();
        resumesSessions = settings.sessions().on();
        configure(server.getServerSessionContext(), settings.sessions());
        configure(bus.getServerSessionContext(), settings.sessions());
        requireDhParameters(settings.dhParameters());
        nativeServer = NativeTls.of(settings, credentials, shown, trusted, List.of(suites));
    }

    static TlsContext of(TlsSettings settings) throws TlsFailure {
        try {
            return new TlsContext(settings);
        } catch (GeneralSecurityException e) {
            throw new TlsFailure("Failed to configure TLS: " + e.getMessage());
        }
    }

    /** Without credentials, the context shows no certificate. Without {@code trusted}, it trusts the authorities that Java does. */
    static SSLContext context(@Nullable Credentials credentials, @Nullable TrustManager trusted) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                credentials == null ? null : new KeyManager[] {credentials}, trusted == null ? null : new TrustManager[] {trusted}, null);
        return context;
    }

    // ---- ciphers ----

    private static List<String> suites(TlsSettings settings) throws TlsFailure {
        List<String> chosen = new ArrayList<>(CIPHERS_OF_1_3);
        if (!settings.cipherSuites().isEmpty()) {
            chosen = new ArrayList<>(Arrays.asList(settings.cipherSuites().split(":")));
            if (!CIPHERS_OF_1_3.containsAll(chosen)) {
                throw new TlsFailure("Failed to configure ciphersuites: " + settings.cipherSuites());
            }
        }
        List<String> older = CipherList.parse(settings.ciphers().isEmpty() ? "DEFAULT" : settings.ciphers());
        if (older.isEmpty()) {
            throw new TlsFailure("Failed to configure ciphers: " + settings.ciphers());
        }
        chosen.addAll(older);
        return chosen;
    }

    private static List<String> disabledCiphers(TlsSettings settings, List<String> supported) {
        List<String> disabled = new ArrayList<>(CipherList.disabledWords(settings.ciphers(), supported));
        for (String suite : settings.cipherSuites().split(":")) {
            if (!suite.isEmpty() && !supported.contains(suite)) {
                disabled.add(suite);
            }
        }
        return disabled;
    }

    /** The words of {@code tls-ciphers} and {@code tls-ciphersuites} that select only ciphers that Java has disabled. */
    List<String> disabledCiphers() {
        return disabledCiphers;
    }

    private static void configure(SSLSessionContext sessions, SessionCache cache) {
        sessions.setSessionCacheSize(cache.size());
        sessions.setSessionTimeout(cache.on() ? Math.max(1, cache.timeoutSeconds()) : NO_TICKETS_SECONDS);
    }

    /**
     * Checks the file of DH parameters and ignores its content. Java chooses parameters itself, and they are at least as
     * strong. But a wrong file is an error.
     */
    private static void requireDhParameters(@Nullable Path file) throws TlsFailure {
        if (file == null) {
            return;
        }
        try {
            if (PemBlock.read(file).stream().noneMatch(block -> block.label().endsWith("DH PARAMETERS"))) {
                throw new TlsFailure(file + ": failed to read DH params.");
            }
        } catch (IOException e) {
            throw new TlsFailure("Failed to load " + file + ": " + Credentials.reason(e));
        }
    }

    Certificates certificates() {
        return certificates;
    }

    /** Why a node with the same authorities would refuse this one as a client, or as a server; null if it would not. */
    @Nullable String refusal(boolean asClient) {
        return asClient ? clientRefusal : serverRefusal;
    }

    /** Called once a second, by one thread. */
    void tick(long nowNanos) {
        if (nativeServer != null) {
            nativeServer.tick(nowNanos);
        }
    }

    // ---- connections ----

    /** Whether clients may resume the TLS session of an earlier connection. */
    boolean resumesSessions() {
        return resumesSessions;
    }

    /** Creates the engine for the connection of a client at an address. */
    SSLEngine acceptingClient(ClientAuth certificates, @Nullable SocketAddress client, ByteBufAllocator allocator) {
        return nativeServer != null && nativeServer.suits(certificates, client)
                ? nativeServer.accepting(certificates, allocator) : accepting(certificates);
    }

    /** The handshake with a client has succeeded. */
    void accepted(ClientAuth certificates, @Nullable SocketAddress client, SSLSession session) {
        if (nativeServer != null) {
            nativeServer.accepted(certificates, client, session);
        }
    }

    /** The handshake with a client has failed. */
    void refused(ClientAuth certificates, @Nullable SocketAddress client, SSLEngine engine) {
        if (nativeServer != null) {
            nativeServer.refused(certificates, client, engine);
        }
    }

    /** Creates Java's engine for an accepted connection. */
    SSLEngine accepting(ClientAuth certificates) {
        return accepting(server, certificates);
    }

    /** Creates the engine for an accepted link of the bus. */
    SSLEngine acceptingPeer() {
        return accepting(bus, ClientAuth.REQUIRE);
    }

    private SSLEngine accepting(SSLContext context, ClientAuth certificates) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = parameters();
        parameters.setUseCipherSuitesOrder(prefersServerCiphers);
        switch (certificates) {
            case REQUIRE -> parameters.setNeedClientAuth(true);
            case OPTIONAL -> parameters.setWantClientAuth(true);
            case NONE -> { }
        }
        engine.setSSLParameters(parameters);
        return engine;
    }

    /**
     * Creates the engine for a connection to another server. As in Redis, the server's certificate must be trusted, but the
     * name in it matters only with {@code tls-expected-peer-name}.
     */
    SSLEngine dialling() {
        SSLEngine engine = client.createSSLEngine();
        engine.setUseClientMode(true);
        engine.setSSLParameters(parameters());
        return engine;
    }

    /**
     * Creates the engine for a connection to a server that belongs to no cluster. If no authorities are configured, those count that Java
     * trusts. The node shows its certificate if it has one.
     */
    static SSLEngine towardsServer(Configuration configuration) throws TlsFailure {
        Path file = configuration.path("tls-ca-cert-file");
        Path folder = configuration.path("tls-ca-cert-dir");
        KeyFiles outgoing = TlsSettings.keyFiles(configuration, "tls-client-");
        KeyFiles shown = outgoing == null ? TlsSettings.keyFiles(configuration, "tls-") : outgoing;
        try {
            Credentials credentials = shown == null ? null : Credentials.read(shown.certificate(), shown.key(), shown.password());
            WholeChainTrust trusted = file == null && folder == null ? null : Authorities.trusted(file, folder);
            SSLEngine engine = context(credentials, trusted).createSSLEngine();
            engine.setUseClientMode(true);
            return engine;
        } catch (GeneralSecurityException e) {
            throw new TlsFailure("Failed to configure TLS: " + e.getMessage());
        }
    }

    private SSLParameters parameters() {
        SSLParameters parameters = new SSLParameters(suites, protocols);
        if (!groups.isEmpty()) {
            parameters.setNamedGroups(groups.toArray(String[]::new));
        }
        return parameters;
    }
}
