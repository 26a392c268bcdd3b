package io.granary.node.tls;

import java.net.Socket;
import java.security.InvalidAlgorithmParameterException;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts a peer if each certificate of its chain is valid, up to a self-signed authority of the bundle. OpenSSL checks the same.
 * Java by itself trusts every certificate of a bundle: an authority that has expired, and an intermediate one whose root is
 * missing. Here, the intermediate authorities of the bundle only help to build the chain.
 */
final class WholeChainTrust extends X509ExtendedTrustManager {

    /** What Java passes as the kind of the key exchange in TLS 1.3. */
    private static final String KIND_OF_TLS_1_3 = "UNKNOWN";

    private final Collection<X509Certificate> bundle;
    private final Set<X509Certificate> roots;
    private final PeerNames names;
    private volatile @Nullable Current current;

    /** Java's own check, for the roots that were valid at the last handshake. */
    private record Current(Set<X509Certificate> roots, X509ExtendedTrustManager trust) {}

    WholeChainTrust(Collection<X509Certificate> bundle) {
        this(bundle, bundle.stream().filter(WholeChainTrust::isSelfSigned).collect(Collectors.toUnmodifiableSet()), PeerNames.ANY);
    }

    private WholeChainTrust(Collection<X509Certificate> bundle, Set<X509Certificate> roots, PeerNames names) {
        this.bundle = bundle;
        this.roots = roots;
        this.names = names;
    }

    /** Trusts the same authorities, but only peers with one of these names. */
    WholeChainTrust only(PeerNames expected) {
        return new WholeChainTrust(bundle, roots, expected);
    }

    Collection<X509Certificate> certificates() {
        return bundle;
    }

    private static boolean isSelfSigned(X509Certificate certificate) {
        return Certificates.hasSigned(certificate, certificate);
    }

    private static boolean isValidNow(X509Certificate certificate) {
        try {
            certificate.checkValidity();
            return true;
        } catch (CertificateExpiredException | CertificateNotYetValidException _) {
            return false;
        }
    }

    /** Roots expire, and become valid, while the node runs. */
    private X509ExtendedTrustManager now() throws CertificateException {
        Set<X509Certificate> valid = roots.stream().filter(WholeChainTrust::isValidNow).collect(Collectors.toUnmodifiableSet());
        Current known = current;
        if (known == null || !known.roots.equals(valid)) {
            known = new Current(valid, trust(valid));
            current = known;
        }
        return known.trust;
    }

    private X509ExtendedTrustManager trust(Set<X509Certificate> valid) throws CertificateException {
        if (valid.isEmpty()) {
            throw new CertificateException("no trusted authority is self-signed and valid now");
        }
        try {
            PKIXBuilderParameters parameters = new PKIXBuilderParameters(
                    valid.stream().map(root -> new TrustAnchor(root, null)).collect(Collectors.toSet()), null);
            parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(bundle)));
            parameters.setRevocationEnabled(false);
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(new CertPathTrustManagerParameters(parameters));
            return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (InvalidAlgorithmParameterException | NoSuchAlgorithmException e) {
            throw new CertificateException(e);
        }
    }

    /** Why a chain is not trusted now, as that of a client or a server; null if it is. */
    @Nullable String refusal(X509Certificate[] chain, boolean ofClient) {
        try {
            if (ofClient) {
                checkClientTrusted(chain, KIND_OF_TLS_1_3);
            } else {
                checkServerTrusted(chain, KIND_OF_TLS_1_3);
            }
            return null;
        } catch (CertificateException refused) {
            return String.valueOf(refused.getMessage());
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind) throws CertificateException {
        now().checkClientTrusted(chain, kind);
        names.check(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, @Nullable Socket socket) throws CertificateException {
        now().checkClientTrusted(chain, kind, socket);
        names.check(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, @Nullable SSLEngine engine) throws CertificateException {
        now().checkClientTrusted(chain, kind, engine);
        names.check(chain[0]);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind) throws CertificateException {
        now().checkServerTrusted(chain, kind);
        names.check(chain[0]);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, @Nullable Socket socket) throws CertificateException {
        now().checkServerTrusted(chain, kind, socket);
        names.check(chain[0]);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, @Nullable SSLEngine engine) throws CertificateException {
        now().checkServerTrusted(chain, kind, engine);
        names.check(chain[0]);
    }

    /** The authorities that a client sees when it chooses its certificate. It may have one of an intermediate authority. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return bundle.toArray(X509Certificate[]::new);
    }
}
