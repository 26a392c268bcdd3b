package io.granary.tools.granary;

import io.granary.node.config.DecodedText;
import io.granary.node.tls.TlsClient;
import io.granary.tools.client.Access;
import io.granary.tools.client.Caller;
import io.granary.tools.client.RedisUri;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options for the user, the password and TLS, which every verb that talks to nodes has. */
final class Credentials {

    @Option(names = "--user", paramLabel = "NAME", description = "the user to authenticate as")
    private @Nullable String user;

    @Option(names = {"-a", "--password", "--pass"}, paramLabel = "PASSWORD", parameterConsumer = AnyText.class,
            description = "the password of the nodes (default: the environment variable GRANARY_PASSWORD or REDISCLI_AUTH)")
    private @Nullable String password;

    @Option(names = "--askpass", description = "prompt for the password",
            interactive = true, arity = "0", prompt = "Password of the cluster: ")
    private @Nullable String typedPassword;

    @Option(names = "--no-auth-warning", hidden = true, description = "for calls written for redis-cli; there is no warning")
    @SuppressWarnings("UnusedVariable")
    private boolean withoutWarning;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init")
    private CommandSpec spec;

    /** Takes the user and the password that a node's address contains. All nodes of a cluster have the same. */
    void add(RedisUri node) {
        expect(node);
        if (node.encrypted()) {
            tls.turnOn();
        }
        if (node.password() != null) {
            boolean others = given() && !(node.password().equals(explicitPassword()) && Objects.equals(node.user(), user));
            Usage.require(spec, !others, "several passwords or users are given, but a cluster has one for all nodes");
            user = node.user();
            password = node.password();
        }
    }

    /** Notes a server that the user has named. Its certificate must not be that of another host. */
    void expect(RedisUri server) {
        tls.expect(server.address());
    }

    /** The TLS settings for a server outside of the cluster if the user named it with {@code rediss://}, else null. */
    @Nullable TlsClient tlsFor(RedisUri server) {
        return server.encrypted() ? tls.forOthers() : null;
    }

    /** Whether a password was given on the command line. A password in the environment does not count. */
    boolean given() {
        return explicitPassword() != null;
    }

    private @Nullable String explicitPassword() {
        return typedPassword != null ? typedPassword : password;
    }

    Access access(int timeoutMs) {
        String given = Stream.of(explicitPassword(), Environment.secret("GRANARY_PASSWORD", false, spec), System.getenv("REDISCLI_AUTH"))
                .filter(each -> each != null && !each.isEmpty()).findFirst().orElse(null);
        Usage.require(spec, given == null || !DecodedText.isDamaged(given), DecodedText.reason("the password"));
        // the user and the previous password in the environment belong to the password there
        return new Access(user != null || given() ? user : Environment.text("GRANARY_USER"), given, tls.client(), timeoutMs,
                new Caller(Suggestion.of(), false, repeated()),
                given() ? null : Environment.secret("GRANARY_PREVIOUS_PASSWORD", true, spec));
    }

    /** The same options for the next command. It asks for a password that was typed in this one. */
    private String repeated() {
        return (user == null ? "" : " --user " + Suggestion.word(user)) + (given() ? " --askpass" : "") + tls.repeated();
    }
}
