package io.granary.node.tls;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Encrypts the connections of a client program. It checks who has signed the certificate of a node, and its {@link ServerIdentity}. */
public final class TlsClient {

    private final SSLContext context;
    private final Options options;
    private final @Nullable X509Certificate ownCertificate;
    private final ServerIdentity identity;
    private final Map<InetSocketAddress, String> hostnames = new ConcurrentHashMap<>();

    private TlsClient(Options options) throws TlsFailure, GeneralSecurityException {
        this.options = options;
        Credentials credentials = options.certificate() == null || options.key() == null ? null
                : Credentials.read(options.certificate(), options.key(), "");
        ownCertificate = credentials == null ? null : credentials.chain()[0];
        TrustManager trusted = trusted(options);
        context = TlsContext.context(credentials, trusted);
        identity = new ServerIdentity(options.typed(), options.serverName(),
                () -> !(trusted instanceof WholeChainTrust bundle) || Authorities.anyIsPublic(bundle.certificates()));
    }

    /**
     * What the options of redis-cli say.
     *
     * @param authorities a file with trusted authorities, {@code authorityFolder} a folder; without either it is Java's own list
     * @param certificate shown to nodes that want one, with its key; null for none
     * @param serverName what a node is asked for that has certificates for several names; null for its address
     * @param trustsAll whether any certificate of a node will do
     * @param typed the unresolved addresses that the user has typed; other threads may add to them
     */
    public record Options(
            @Nullable Path authorities, @Nullable Path authorityFolder, @Nullable Path certificate, @Nullable Path key,
            @Nullable String serverName, boolean trustsAll, Collection<InetSocketAddress> typed) {}

    /** Reads the files; the message of a failure is for the user. */
    public static TlsClient of(Options options) throws IOException {
        try {
            return new TlsClient(options);
        } catch (TlsFailure | GeneralSecurityException e) {
            throw new IOException(e.getMessage());
        }
    }

    private static @Nullable TrustManager trusted(Options options) throws TlsFailure {
        if (options.trustsAll()) {
            return new TrustsAll();
        }
        return options.authorities() == null && options.authorityFolder() == null ? null
                : Authorities.trusted(options.authorities(), options.authorityFolder());
    }

    /** Also accepts a certificate for the hostname that a verified member has reported for the node at an address. */
    public void expect(String host, int port, String hostname) {
        hostnames.put(InetSocketAddress.createUnresolved(host, port), hostname);
    }

    /** Encrypts a connection. When the returned socket is closed, the connection closes, too. */
    public Socket secure(Socket connected, String host) throws IOException {
        List<String> typedHosts = identity.typedHosts(host, connected.getInetAddress(), connected.getPort());
        SSLSocket socket = (SSLSocket) context.getSocketFactory()
                .createSocket(connected, typedHosts.isEmpty() ? host : typedHosts.getFirst(), connected.getPort(), true);
        String serverName = options.serverName();
        if (serverName != null) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(serverName)));
            socket.setSSLParameters(parameters);
        }
        socket.startHandshake();
        try {
            // a server that presents the certificate of this client has its private key, as in the pods of one cluster
            if (!options.trustsAll() && socket.getSession().getPeerCertificates()[0] instanceof X509Certificate presented
                    && !presented.equals(ownCertificate)) {
                String hostname = hostnames.get(InetSocketAddress.createUnresolved(host, connected.getPort()));
                identity.check(presented, host, typedHosts, hostname);
            }
        } catch (CertificateException refused) {
            throw new SSLHandshakeException(refused.getMessage());
        }
        return socket;
    }

    /** For {@code --insecure}. */
    private static final class TrustsAll extends X509ExtendedTrustManager {

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String kind) {
            // any will do
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String kind, @Nullable Socket socket) {
            // any will do
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String kind, @Nullable SSLEngine engine) {
            // any will do
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String kind) {
            throw new IllegalStateException("a client has no clients");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String kind, @Nullable Socket socket) {
            throw new IllegalStateException("a client has no clients");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String kind, @Nullable SSLEngine engine) {
            throw new IllegalStateException("a client has no clients");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
