package io.granary.node.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The names of {@code tls-expected-peer-name}, of which the certificate of another node must have one. The rules are those of OpenSSL, as
 * Redis uses it. The common name counts only in a certificate without DNS names. A {@code *} in a certificate stands for one whole label.
 * An expected name that begins with a dot stands for all names below it.
 *
 * @param expected in lower case; empty if the name does not matter
 */
record PeerNames(List<String> expected) {

    static final PeerNames ANY = new PeerNames(List.of());

    /** The type of a DNS name among the alternative names (RFC 5280). */
    static final Integer DNS_NAME = 2;
    private static final Pattern WILDCARD = Pattern.compile("\\*(\\.[a-z0-9-]+){2,}");
    private static final Pattern FIRST_LABEL = Pattern.compile("^[a-z0-9-]+");

    static PeerNames of(String directive) {
        return new PeerNames(Arrays.stream(directive.toLowerCase(Locale.ROOT).split(" ")).filter(name -> !name.isEmpty()).toList());
    }

    void check(X509Certificate certificate) throws CertificateException {
        if (!expected.isEmpty() && !areIn(certificate)) {
            throw new CertificateException("the certificate has no name of tls-expected-peer-name");
        }
    }

    /** Whether a certificate has one of the names. */
    boolean areIn(X509Certificate certificate) throws CertificateException {
        List<String> names = alternativeNames(certificate, DNS_NAME);
        return (names.isEmpty() ? CommonName.all(certificate.getSubjectX500Principal()) : names).stream().anyMatch(this::match);
    }

    static List<String> alternativeNames(X509Certificate certificate, Integer type) throws CertificateException {
        Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
        return alternatives == null ? List.of()
                : alternatives.stream().filter(name -> type.equals(name.getFirst())).map(name -> String.valueOf(name.get(1))).toList();
    }

    /** Whether a name in a certificate is an expected one. */
    boolean match(String certified) {
        // Java would turn some other letters into those of ASCII
        if (!certified.chars().allMatch(letter -> letter >= ' ' && letter <= '~')) {
            return false;
        }
        String name = certified.toLowerCase(Locale.ROOT);
        return expected.stream().anyMatch(wanted -> wanted.length() > 1 && wanted.startsWith(".") ? name.endsWith(wanted)
                : name.equals(WILDCARD.matcher(name).matches() ? FIRST_LABEL.matcher(wanted).replaceFirst("*") : wanted));
    }
}
