package io.granary.tools.granary;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.following.MonitoredServer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for an old server whose address a Sentinel knows. */
final class SentinelOptions {

    private static final String PASSWORD = "GRANARY_SENTINEL_PASSWORD";

    @Option(names = "--sentinel-name", paramLabel = "NAME",
            description = "the service name at the Sentinel OLD (default: the only one it monitors)")
    private @Nullable String name;

    @Option(names = "--sentinel-user", paramLabel = "NAME", description = "the user to authenticate as at the Sentinel")
    private @Nullable String user;

    @Option(names = "--sentinel-pass", paramLabel = "PASSWORD", parameterConsumer = AnyText.class,
            description = "the password of the Sentinel OLD (default: the environment variable " + PASSWORD
                    + ", else the login of the server, else none)")
    private @Nullable String password;

    /** Whether an option says that the address is that of a Sentinel. */
    boolean areGiven() {
        return name != null || user != null || password != null;
    }

    /** The options for a command that is suggested. It has no logins. */
    List<String> words() {
        return name == null ? List.of() : List.of("--sentinel-name", name);
    }

    /** The server that a Sentinel names; empty if the address is not that of a Sentinel. */
    Optional<MonitoredServer> ask(Address old, Access ofServer) throws IOException {
        String own = password != null ? password : System.getenv(PASSWORD);
        if (own == null && user != null) {
            throw new IOException("--sentinel-user needs --sentinel-pass, or " + PASSWORD);
        }
        Access ofSentinel = new Access(user, own, ofServer.tls(), ofServer.timeoutMs());
        if (own != null && areGiven()) {
            return Optional.of(askSentinel(old, ofSentinel));
        }
        try {
            return isSentinel(old, ofServer) ? Optional.of(askSentinel(old, ofServer)) : Optional.empty();
        } catch (ErrorReply refused) {
            if (!refused.is("NOAUTH", "WRONGPASS")) {
                throw SourceLogin.refused(old, refused);
            }
            if (acceptsAsSentinel(old, ofSentinel)) {
                return Optional.of(askSentinel(old, ofSentinel));
            }
            throw new IOException(SourceLogin.refused(old, refused).getMessage()
                    + " (for a Sentinel with its own password: --sentinel-pass)", refused);
        }
    }

    /** For a Sentinel that has another password than the server, or has none and does not know the user of the server. */
    private boolean acceptsAsSentinel(Address old, Access ofSentinel) throws IOException {
        try {
            return isSentinel(old, ofSentinel);
        } catch (ErrorReply _) {
            return false;
        }
    }

    private boolean isSentinel(Address old, Access access) throws IOException {
        try (Connection connection = Connection.open(old, access)) {
            return areGiven() || connection.text("INFO").contains("\nsentinel_masters:");
        }
    }

    private MonitoredServer askSentinel(Address sentinel, Access access) throws IOException {
        try (Connection connection = Connection.open(sentinel, access)) {
            return MonitoredServer.ask(connection, name);
        } catch (IOException failure) {
            String advice = failure instanceof ErrorReply reply && reply.is("NOAUTH") ? " (--sentinel-pass, or " + PASSWORD + ")" : "";
            throw new IOException("Sentinel " + sentinel + ": " + failure.getMessage() + advice, failure);
        }
    }
}
