package io.granary.node.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The certificates in use, for the operator who has to renew them.
 *
 * @param server what the node shows to clients
 * @param client what the node shows to other servers; null if it is the same
 * @param authority of all trusted certificates the one that expires first; null if there are none
 * @param issuer of the authorities on which the node's own certificates depend the one that expires first; null if it knows none
 */
public record Certificates(
        X509Certificate server, @Nullable X509Certificate client, @Nullable X509Certificate authority, @Nullable X509Certificate issuer) {

    private static final Comparator<X509Certificate> BY_EXPIRY = Comparator.comparing(X509Certificate::getNotAfter);

    /** Each chain begins with the node's own certificate. */
    static Certificates of(List<X509Certificate> server, List<X509Certificate> client, Collection<X509Certificate> authorities) {
        return new Certificates(
                server.getFirst(), client.getFirst().equals(server.getFirst()) ? null : client.getFirst(),
                authorities.stream().min(BY_EXPIRY).orElse(null),
                Stream.concat(issuers(server, authorities), issuers(client, authorities)).min(BY_EXPIRY).orElse(null));
    }

    /** The authorities above a certificate. If a bundle has an authority twice, the renewed one counts. */
    private static Stream<X509Certificate> issuers(List<X509Certificate> chain, Collection<X509Certificate> authorities) {
        List<X509Certificate> path = new ArrayList<>();
        X509Certificate next = chain.getFirst();
        while (next != null && !path.contains(next)) {
            X509Certificate signed = next;
            path.add(signed);
            next = Stream.concat(chain.stream(), authorities.stream()).filter(each -> hasSigned(each, signed)).max(BY_EXPIRY).orElse(null);
        }
        return path.stream().skip(1);
    }

    static boolean hasSigned(X509Certificate authority, X509Certificate certificate) {
        if (!authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }
}
