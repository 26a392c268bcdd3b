package io.granary.tools.granary;

import io.granary.node.tls.TlsClient;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.RedisUri;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the user and the password at a server outside of the cluster, whose keys the cluster gets. */
final class SourceLogin {

    private static final String PASSWORD = "GRANARY_FROM_PASSWORD";

    @Option(names = {"--from-user", "--cluster-from-user"}, paramLabel = "NAME",
            description = "the user to authenticate as at the source server")
    private @Nullable String user;

    @Option(names = {"--from-pass", "--from-password", "--cluster-from-pass"}, paramLabel = "PASSWORD", parameterConsumer = AnyText.class,
            description = "the source server's password (default: the environment variable " + PASSWORD + ")")
    private @Nullable String password;

    @Option(names = {"--from-askpass", "--cluster-from-askpass"},
            description = "prompt for the source server's password",
            interactive = true, arity = "0", prompt = "Password of the server: ")
    private @Nullable String typedPassword;

    /** @param tls null for an unencrypted connection */
    Access access(RedisUri server, @Nullable TlsClient tls, int timeoutMs) {
        String given = Stream.of(typedPassword, password, server.password(), System.getenv(PASSWORD))
                .filter(Objects::nonNull).findFirst().orElse(null);
        return new Access(user != null ? user : server.user(), given, tls, timeoutMs);
    }

    /** The error of the server, with advice if it asks for a password. */
    static IOException refused(Address server, ErrorReply refused) {
        String advice = refused.is("NOAUTH") ? " (--from-pass, or " + PASSWORD + ")" : "";
        return new IOException("server " + server + ": " + refused.getMessage() + advice, refused);
    }
}
