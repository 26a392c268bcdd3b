package io.granary.node.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** The authorities whose certificates are trusted. */
final class Authorities {

    /** The names that OpenSSL reads, as {@code openssl rehash} makes them, and those that people give to certificates. */
    private static final Pattern FILE_OF_CERTIFICATES = Pattern.compile("[0-9a-f]{8}\\.[0-9]+|.*\\.(?i:crt|pem|cer)");

    private Authorities() {}

    /** Reads the trusted certificates of a file and of all files in a folder. Either may be null. */
    static WholeChainTrust trusted(@Nullable Path file, @Nullable Path folder) throws TlsFailure {
        Set<X509Certificate> authorities = new HashSet<>();
        try {
            if (file != null) {
                authorities.addAll(Credentials.certificates(file));
            }
            if (folder != null) {
                authorities.addAll(inFolder(folder));
            }
            return new WholeChainTrust(authorities);
        } catch (IOException | CertificateException e) {
            throw new TlsFailure("Failed to configure CA certificate(s) file/directory: " + Credentials.reason(e));
        }
    }

    /** Whether an authority of Java's trust store has issued one of these certificates, or is one of them. */
    static boolean anyIsPublic(Collection<X509Certificate> certificates) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init((KeyStore) null);
            Set<X500Principal> known = Stream.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers())
                    .map(X509Certificate::getSubjectX500Principal).collect(Collectors.toSet());
            return certificates.stream().map(X509Certificate::getIssuerX500Principal).anyMatch(known::contains);
        } catch (GeneralSecurityException _) {
            // without a trust store, no authority is known to be dedicated
            return true;
        }
    }

    /** Skips files with other names, such as {@code retired.crt.disabled}, and files without a certificate. */
    private static List<X509Certificate> inFolder(Path folder) throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.filter(Authorities::mayHoldCertificates).toList()) {
                try {
                    found.addAll(Credentials.certificates(file));
                } catch (IOException | CertificateException _) {
                    // not a file of certificates
                }
            }
        }
        return found;
    }

    private static boolean mayHoldCertificates(Path file) {
        return FILE_OF_CERTIFICATES.matcher(file.getFileName().toString()).matches() && Files.isRegularFile(file);
    }
}
