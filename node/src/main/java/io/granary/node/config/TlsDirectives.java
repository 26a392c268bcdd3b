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
            port("tls-port", 0, "The port for TLS clients; 0 for none.").effective().ofNode(),
            file("tls-cert-file",
                    "The certificate of the node with its chain (PEM). CONFIG SET with the same name loads the file again.").ofNode(),
            file("tls-key-file", "The private key of the node (PEM).").ofNode(),
            optionalText("tls-key-file-pass", "The password of the private key.").effective().ofNode(),
            file("tls-client-cert-file",
                    "The certificate for connections that the node opens; by default the certificate of the node.").ofNode(),
            file("tls-client-key-file", "The private key for connections that the node opens.").ofNode(),
            optionalText("tls-client-key-file-pass", "The password of that private key.").effective().ofNode(),
            file("tls-dh-params-file",
                    "Diffie-Hellman parameters. The node checks the file, but uses the parameters of Java.").ofNode(),
            file("tls-ca-cert-file", "The trusted CA certificates (PEM).").ofNode(),
            file("tls-ca-cert-dir",
                    "A directory of trusted CA certificates, named `*.crt`, `*.pem` or `*.cer`, or as by `openssl rehash`.").ofNode(),
            choice("tls-auth-clients", "yes",
                    "Whether clients need a certificate. With `optional`, only invalid certificates are refused.", "no", "yes",
                    "optional").effective(),
            flag("tls-replication", false,
                    "Uses TLS for the connection to the primary. `replicaof` must then contain its TLS port.").effective().ofNode(),
            flag("tls-cluster", false, "Uses TLS for the cluster bus and MIGRATE.").effective().ofNode(),
            Directive.of("tls-expected-peer-name", FreeText.optional(TextRule.PEER_NAMES), "",
                    "The certificate of another node must have one of these DNS names: on the bus, and when this node connects to it. "
                            + "`.example.com` stands for all names below it. Clients and followed servers need none.").effective().ofNode(),
            optionalText("tls-protocols", "The accepted versions of TLS; empty for `TLSv1.2 TLSv1.3`.").effective(),
            optionalText("tls-ciphers", "The accepted ciphers for TLS 1.2, as a cipher list of OpenSSL.").effective(),
            optionalText("tls-ciphersuites", "The accepted cipher suites for TLS 1.3, separated by colons.").effective(),
            flag("tls-prefer-server-ciphers", false, "Uses the order of ciphers of the node, not of the client.").effective(),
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
