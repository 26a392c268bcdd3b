package io.granary.node.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslEngine;
import io.netty.handler.ssl.OpenSslPrivateKeyMethod;
import io.netty.handler.ssl.OpenSslServerContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.OpenSslX509KeyManagerFactory;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.io.IOException;
import java.net.SocketAddress;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the connections of clients with BoringSSL, which takes half of the CPU time of Java's engine for short requests. Java still
 * checks the certificates and makes the signatures, on the threads for handshakes, so a handshake delays no event loop by more than the
 * exchange of the session's key.
 *
 * <p>Java's engine remains in use where BoringSSL is missing, or where it could not do the same as the directives say: BoringSSL has
 * neither Diffie-Hellman without elliptic curves nor a choice of ciphers for TLS 1.3, and it cannot be told to resume no session.
 *
 * <p>BoringSSL asks clients for certificates with RSA keys and with keys on the curves P-256 and P-384 only. A client with another one
 * behaves as if it had none. So Java's engine also serves if a known certificate has another key, since clients may then have the same,
 * and until it has seen that a client's host is one of the {@link SuitableHosts}.
 */
final class NativeTls {

    private static final Set<String> PROTOCOLS = Set.of("TLSv1.2", "TLSv1.3");
    private static final Set<Integer> CURVES_BITS = Set.of(256, 384);
    /** The ciphers that both engines have. All of them have forward secrecy. */
    private static final Pattern CIPHER = Pattern.compile("TLS_(AES|CHACHA20)_.*|TLS_ECDHE_.*(_GCM_|CHACHA20).*");

    /** One context for each value of {@code tls-auth-clients}: a session that began without a certificate must not resume with another. */
    private final Map<ClientAuth, OpenSslServerContext> contexts = new EnumMap<>(ClientAuth.class);
    private final Map<ClientAuth, OpenSslSessionTicketKey> ticketKeys = new EnumMap<>(ClientAuth.class);
    private final Map<ClientAuth, SuitableHosts> hosts = new EnumMap<>(ClientAuth.class);
    private final SecureRandom random = new SecureRandom();
    private final boolean prefersServerCiphers;
    private final long ticketKeyNanos;
    private long ticketKeysRenewedNanos;

    private NativeTls(TlsSettings settings, Credentials own, TrustManager trust, List<String> suites)
            throws IOException, GeneralSecurityException {
        prefersServerCiphers = settings.prefersServerCiphers();
        ticketKeyNanos = TimeUnit.SECONDS.toNanos(sessionSeconds(settings)) / 2;
        for (ClientAuth certificates : ClientAuth.values()) {
            contexts.put(certificates, context(settings, own, trust, suites, certificates));
            hosts.put(certificates, new SuitableHosts());
        }
        renewTicketKeys();
    }

    private static int sessionSeconds(TlsSettings settings) {
        return Math.max(1, settings.sessions().timeoutSeconds());
    }

    /**
     * The engines for these settings; null if Java's engine must be used.
     *
     * @param outgoing the certificate that this node shows to other servers; they may be nodes with the same settings
     * @param suites the ciphers that Java would accept, in the order of preference
     */
    static @Nullable NativeTls of(
            TlsSettings settings, Credentials own, Credentials outgoing, X509TrustManager trust, List<String> suites) {
        boolean usual = settings.ciphers().isEmpty() && settings.cipherSuites().isEmpty() && settings.dhParameters() == null
                && settings.groups().isEmpty()
                && settings.sessions().on() && PROTOCOLS.containsAll(settings.protocols()) && suites.containsAll(TlsContext.CIPHERS_OF_1_3)
                && Stream.of(own.chain(), outgoing.chain(), trust.getAcceptedIssuers()).flatMap(Stream::of)
                        .allMatch(NativeTls::hasUsualKey);
        if (!usual || !OpenSsl.isAvailable() || !"BoringSSL".equals(OpenSsl.versionString())) {
            return null;
        }
        try {
            return new NativeTls(settings, own, trust, suites);
        } catch (IOException | GeneralSecurityException _) {
            // Java has accepted the same files, and can use them
            return null;
        }
    }

    /** Whether BoringSSL would accept a signature of this key from a client. */
    private static boolean hasUsualKey(X509Certificate certificate) {
        return switch (certificate.getPublicKey()) {
            case RSAPublicKey key -> key.getAlgorithm().equals("RSA");
            case ECPublicKey key -> CURVES_BITS.contains(key.getParams().getCurve().getField().getFieldSize());
            default -> false;
        };
    }

    private static OpenSslServerContext context(
            TlsSettings settings, Credentials own, TrustManager trust, List<String> suites, ClientAuth certificates)
            throws IOException, GeneralSecurityException {
        OpenSslServerContext context = (OpenSslServerContext) SslContextBuilder
                .forServer(OpenSslX509KeyManagerFactory.newKeyless(own.chain()))
                .option(OpenSslContextOption.PRIVATE_KEY_METHOD, new Signatures(own.key()))
                .sslProvider(SslProvider.OPENSSL)
                .trustManager(trust)
                .protocols(settings.protocols())
                .ciphers(suites.stream().filter(CIPHER.asMatchPredicate()).toList(), SupportedCipherSuiteFilter.INSTANCE)
                .clientAuth(certificates)
                .build();
        context.sessionContext().setSessionCacheSize(settings.sessions().size());
        context.sessionContext().setSessionTimeout(sessionSeconds(settings));
        return context;
    }

    /**
     * Ends the sessions that are older than {@code tls-session-cache-timeout}. BoringSSL would resume a session of TLS 1.3 for two
     * days, so each key for its tickets is used for half of the timeout, and valid for the other half. Called once a second.
     */
    void tick(long nowNanos) {
        if (ticketKeysRenewedNanos == 0) {
            ticketKeysRenewedNanos = nowNanos;
        } else if (nowNanos - ticketKeysRenewedNanos >= ticketKeyNanos) {
            ticketKeysRenewedNanos = nowNanos;
            renewTicketKeys();
        }
    }

    private void renewTicketKeys() {
        contexts.forEach((certificates, context) -> {
            OpenSslSessionTicketKey next = new OpenSslSessionTicketKey(random(OpenSslSessionTicketKey.NAME_SIZE),
                    random(OpenSslSessionTicketKey.HMAC_KEY_SIZE), random(OpenSslSessionTicketKey.AES_KEY_SIZE));
            OpenSslSessionTicketKey last = ticketKeys.put(certificates, next);
            if (last == null) {
                context.sessionContext().setTicketKeys(next);
            } else {
                context.sessionContext().setTicketKeys(next, last);
            }
        });
    }

    private byte[] random(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Whether BoringSSL can serve the clients at an address. */
    boolean suits(ClientAuth certificates, @Nullable SocketAddress client) {
        return hosts(certificates).contains(client);
    }

    /** A client has connected, with either engine. */
    void accepted(ClientAuth certificates, @Nullable SocketAddress client, SSLSession session) {
        if (!suits(certificates, client)) {
            hosts(certificates).note(client, isUsual(session));
        }
    }

    /** The handshake with a client has failed. If that was BoringSSL's engine, Java may know what it lacks. */
    void refused(ClientAuth certificates, @Nullable SocketAddress client, SSLEngine engine) {
        if (engine instanceof OpenSslEngine) {
            hosts(certificates).note(client, false);
        }
    }

    private SuitableHosts hosts(ClientAuth certificates) {
        return Objects.requireNonNull(hosts.get(certificates));
    }

    private static boolean isUsual(SSLSession session) {
        if (!CIPHER.matcher(session.getCipherSuite()).matches()) {
            return false;
        }
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate own && hasUsualKey(own);
        } catch (SSLPeerUnverifiedException _) {
            // a client without a certificate
            return true;
        }
    }

    /** Creates the engine for an accepted connection. */
    SSLEngine accepting(ClientAuth certificates, ByteBufAllocator allocator) {
        SSLEngine engine = Objects.requireNonNull(contexts.get(certificates)).newEngine(allocator);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setUseCipherSuitesOrder(prefersServerCiphers);
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** The signatures of handshakes with one key. BoringSSL calls this class in a task, so not on the event loop. */
    private record Signatures(PrivateKey key) implements OpenSslPrivateKeyMethod {

        @Override
        public byte[] sign(SSLEngine engine, int scheme, byte[] text) throws GeneralSecurityException {
            return SignatureScheme.of(scheme).sign(key, text);
        }

        /** Only ciphers without forward secrecy need this, and the contexts have none. */
        @Override
        public byte[] decrypt(SSLEngine engine, byte[] text) throws GeneralSecurityException {
            throw new GeneralSecurityException("The client has chosen a cipher that this node does not offer");
        }
    }
}
