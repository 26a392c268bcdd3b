package io.granary.node.tls;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the connections of a client program. Like redis-cli, it checks who has signed the certificate of a node, but not the
 * host name in it.
 */
public final class TlsClient {

    private final SSLContext context;
    private final @Nullable String serverName;

    private TlsClient(SSLContext context, @Nullable String serverName) {
        this.context = context;
        this.serverName = serverName;
    }

    /**
     * What the options of redis-cli say.
     *
     * @param authorities a file with trusted authorities, {@code authorityFolder} a folder; without either it is Java's own list
     * @param certificate shown to nodes that want one, with its key; null for none
     * @param serverName what a node is asked for that has certificates for several names; null for its address
     * @param trustsAll whether any certificate of a node will do
     */
    public record Options(
            @Nullable Path authorities, @Nullable Path authorityFolder, @Nullable Path certificate, @Nullable Path key,
            @Nullable String serverName, boolean trustsAll) {}

    /** Reads the files; the message of a failure is for the user. */
    public static TlsClient of(Options options) throws IOException {
        try {
            Credentials credentials = options.certificate() == null || options.key() == null ? null
                    : Credentials.read(options.certificate(), options.key(), "");
            return new TlsClient(TlsContext.context(credentials, trusted(options)), options.serverName());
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

    /** Encrypts a connection. When the returned socket is closed, the connection closes, too. */
    public Socket secure(Socket connected, String host) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(connected, host, connected.getPort(), true);
        if (serverName != null) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(serverName)));
            socket.setSSLParameters(parameters);
        }
        socket.startHandshake();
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
