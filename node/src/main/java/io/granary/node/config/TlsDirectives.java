package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.optionalText;
import static io.granary.node.config.Directive.path;
import static io.granary.node.config.Directive.port;

import java.util.List;

/** The directives about TLS. */
final class TlsDirectives {
    static final List<Directive> TABLE = List.of(
            port("tls-port", 0, "The port for TLS clients; 0 disables it.").effective().ofNode(),
            file("tls-cert-file", "The node's certificate chain (PEM). CONFIG SET with the same path reloads the file.").ofNode(),
            file("tls-key-file", "The private key of the node (PEM).").ofNode(),
            optionalText("tls-key-file-pass", "The passphrase for `tls-key-file`.").effective().ofNode(),
            file("tls-client-cert-file", "The client certificate for outgoing connections. Defaults to `tls-cert-file`.").ofNode(),
            file("tls-client-key-file", "The private key for `tls-client-cert-file`.").ofNode(),
            optionalText("tls-client-key-file-pass", "The passphrase for `tls-client-key-file`.").effective().ofNode(),
            file("tls-dh-params-file",
                    "Diffie-Hellman parameters. The node validates the file, but uses Java's built-in parameters.").ofNode(),
            file("tls-ca-cert-file", "The trusted CA certificates (PEM).").ofNode(),
            file("tls-ca-cert-dir",
                    "A directory of trusted CA certificates, named `*.crt`, `*.pem` or `*.cer`, or as by `openssl rehash`.").ofNode(),
            choice("tls-auth-clients", "yes",
                    "Requires client certificates (mutual TLS). With `optional`, only invalid certificates are rejected.", "no", "yes",
                    "optional").effective(),
            flag("tls-replication", false,
                    "Uses TLS for the connection to the primary. `replicaof` must then contain its TLS port.").effective().ofNode(),
            flag("tls-cluster", false, "Uses TLS for the cluster bus and MIGRATE.").effective().ofNode(),
            Directive.of("tls-expected-peer-name", FreeText.optional(TextRule.PEER_NAMES), "",
                    "Requires one of these DNS names in other nodes' certificates, on the cluster bus and on outgoing connections. "
                            + "`.example.com` matches all subdomains. Clients and followed servers are exempt.").effective().ofNode(),
            optionalText("tls-protocols", "The allowed TLS versions; empty for `TLSv1.2 TLSv1.3`.").effective(),
            optionalText("tls-ciphers", "The allowed ciphers for TLS 1.2, in OpenSSL's cipher list format.").effective(),
            optionalText("tls-ciphersuites", "The allowed cipher suites for TLS 1.3, separated by colons.").effective(),
            optionalText("tls-groups", "The allowed key exchange groups, separated by colons: `X25519`, `X448`, `P-256`, `P-384`, `P-521` "
                    + "and `ffdhe2048` to `ffdhe8192`. Another group is an error unless `?` precedes it.").effective(),
            flag("tls-prefer-server-ciphers", false, "Prefers the server's cipher order to the client's.").effective(),
            flag("tls-session-caching", true,
                    "Lets clients resume TLS sessions, which makes their next handshake cheaper.").effective(),
            number("tls-session-cache-size", 0, Integer.MAX_VALUE, 20480,
                    "The maximum number of cached TLS sessions; 0 for no limit.")
                    .effective(),
            number("tls-session-cache-timeout", 0, Integer.MAX_VALUE, 300,
                    "Seconds after which a cached TLS session expires.").effective());

    private static Directive file(String name, String summary) {
        return path(name, summary).reloaded().effective();
    }

    private TlsDirectives() { }
}
