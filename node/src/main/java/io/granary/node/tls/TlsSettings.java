package io.granary.node.tls;

import io.granary.node.config.Configuration;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The values of the {@code tls-*} directives that a context is made of, read at one moment.
 *
 * @param protocols as Java names them
 */
record TlsSettings(
        KeyFiles own, @Nullable KeyFiles outgoing, @Nullable Path authorityFile, @Nullable Path authorityFolder,
        List<String> protocols, String ciphers, String cipherSuites, List<String> groups, boolean prefersServerCiphers,
        SessionCache sessions, @Nullable Path dhParameters, PeerNames peerNames) {

    private static final List<String> PROTOCOLS = List.of("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3");

    /** The files of a certificate and its key, and the password of the key, which may be empty. */
    record KeyFiles(Path certificate, Path key, String password) {}

    /** {@code tls-session-caching} and the two directives beside it. */
    record SessionCache(boolean on, int size, int timeoutSeconds) {}

    static TlsSettings of(Configuration configuration) throws TlsFailure {
        KeyFiles own = keyFiles(configuration, "tls-");
        if (configuration.path("tls-cert-file") == null) {
            throw new TlsFailure("No tls-cert-file configured!");
        }
        if (own == null) {
            throw new TlsFailure("No tls-key-file configured!");
        }
        Path authorityFile = configuration.path("tls-ca-cert-file");
        Path authorityFolder = configuration.path("tls-ca-cert-dir");
        boolean needsAuthorities = !configuration.choice("tls-auth-clients").is("no")
                || configuration.flag("tls-cluster").value() || configuration.flag("tls-replication").value();
        if (needsAuthorities && authorityFile == null && authorityFolder == null) {
            throw new TlsFailure("Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster,"
                    + " tls-replication or tls-auth-clients are enabled!");
        }
        return new TlsSettings(
                own, keyFiles(configuration, "tls-client-"), authorityFile, authorityFolder,
                protocols(configuration.text("tls-protocols").value()),
                configuration.text("tls-ciphers").value(),
                configuration.text("tls-ciphersuites").value(),
                NamedGroups.parse(configuration.text("tls-groups").value()),
                configuration.flag("tls-prefer-server-ciphers").value(),
                new SessionCache(
                        configuration.flag("tls-session-caching").value(),
                        configuration.number("tls-session-cache-size").intValue(),
                        configuration.number("tls-session-cache-timeout").intValue()),
                configuration.path("tls-dh-params-file"),
                PeerNames.of(configuration.text("tls-expected-peer-name").value()));
    }

    static @Nullable KeyFiles keyFiles(Configuration configuration, String prefix) {
        Path certificate = configuration.path(prefix + "cert-file");
        Path key = configuration.path(prefix + "key-file");
        return certificate == null || key == null ? null
                : new KeyFiles(certificate, key, configuration.text(prefix + "key-file-pass").value());
    }

    private static List<String> protocols(String words) throws TlsFailure {
        if (words.isEmpty()) {
            return List.of("TLSv1.2", "TLSv1.3");
        }
        List<String> chosen = new ArrayList<>();
        for (String word : words.split(" ", -1)) {
            chosen.add(PROTOCOLS.stream().filter(known -> known.toLowerCase(Locale.ROOT).equals(word.toLowerCase(Locale.ROOT)))
                    .findFirst().orElseThrow(() -> new TlsFailure("Invalid tls-protocols specified. "
                            + "Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.")));
        }
        return Collections.unmodifiableList(chosen);
    }
}
