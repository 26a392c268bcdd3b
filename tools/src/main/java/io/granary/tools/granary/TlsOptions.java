package io.granary.tools.granary;

import io.granary.node.tls.TlsClient;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The TLS options of every command that connects to nodes. Their names are those of redis-cli. */
final class TlsOptions {

    @Option(names = "--tls", description = "use TLS; a rediss://HOST:PORT address does the same")
    private boolean on;

    @Option(names = "--cacert", paramLabel = "FILE",
            description = "a file of trusted CA certificates (PEM; default: the Java trust store)")
    private @Nullable Path authorities;

    @Option(names = "--cacertdir", paramLabel = "DIR", description = "a directory of trusted CA certificates")
    private @Nullable Path authorityFolder;

    @Option(names = "--cert", paramLabel = "FILE", description = "the client certificate (PEM)")
    private @Nullable Path certificate;

    @Option(names = "--key", paramLabel = "FILE", description = "the private key of this certificate")
    private @Nullable Path key;

    @Option(names = "--sni", paramLabel = "HOST",
            description = "the server name to send to the node (SNI), and to accept in its certificate")
    private @Nullable String serverName;

    @Option(names = "--insecure", description = "skip certificate verification")
    private boolean trustsAll;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init")
    private CommandSpec spec;

    private @Nullable TlsClient client;
    private boolean usedElsewhere;
    private final Set<InetSocketAddress> typed = ConcurrentHashMap.newKeySet();

    /** Notes an address that the user has typed. */
    void expect(Address address) {
        typed.add(InetSocketAddress.createUnresolved(address.host(), address.port()));
    }

    /** Enables TLS, because the user named a node with {@code rediss://}. */
    void turnOn() {
        on = true;
    }

    /** The TLS settings for connections to the cluster; null for unencrypted connections. */
    @Nullable TlsClient client() {
        boolean others = trustsAll || Stream.of(authorities, authorityFolder, certificate, key, serverName).anyMatch(Objects::nonNull);
        boolean encrypted = on || Environment.flag("GRANARY_TLS", spec);
        Usage.require(spec, encrypted || usedElsewhere || !others,
                "--cacert, --cacertdir, --cert, --key, --sni and --insecure need --tls");
        return encrypted ? made() : null;
    }

    /** The TLS settings for a connection to a server outside of the cluster. */
    TlsClient forOthers() {
        usedElsewhere = true;
        return made();
    }

    /** The same options for the next command. */
    String repeated() {
        return (on ? " --tls" : "") + repeated("--cacert", authorities) + repeated("--cacertdir", authorityFolder)
                + repeated("--cert", certificate)
                + repeated("--key", key) + repeated("--sni", serverName) + (trustsAll ? " --insecure" : "");
    }

    private static String repeated(String option, @Nullable Object value) {
        return value == null ? "" : " " + option + " " + Suggestion.word(value.toString());
    }

    private static @Nullable Path orVariable(@Nullable Path option, String variable) {
        String file = Environment.text(variable);
        return option != null || file == null ? option : Path.of(file);
    }

    private TlsClient made() {
        Path ownCertificate = orVariable(certificate, "GRANARY_TLS_CERT");
        Path ownKey = orVariable(key, "GRANARY_TLS_KEY");
        Usage.require(spec, (ownCertificate == null) == (ownKey == null), "--cert and --key need each other");
        if (client == null) {
            try {
                client = TlsClient.of(new TlsClient.Options(
                        orVariable(authorities, "GRANARY_TLS_CACERT"), authorityFolder, ownCertificate, ownKey,
                        serverName != null ? serverName : Environment.text("GRANARY_TLS_SNI"), trustsAll, typed));
            } catch (IOException e) {
                throw new ParameterException(spec.commandLine(), e.getMessage(), e);
            }
        }
        return client;
    }
}
