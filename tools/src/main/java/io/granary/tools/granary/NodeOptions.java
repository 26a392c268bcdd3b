package io.granary.tools.granary;

import io.granary.tools.client.Address;
import io.granary.tools.client.RedisUri;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options with which redis-cli names a node. */
final class NodeOptions {

    @Option(names = "-h", paramLabel = "HOST",
            description = "the host of any node of the cluster, as for redis-cli (default: 127.0.0.1)")
    private @Nullable String host;

    @Option(names = "-p", paramLabel = "PORT", description = "the port of this node (default: " + RedisUri.DEFAULT_PORT + ")")
    private @Nullable Integer port;

    @Option(names = "-u", paramLabel = "URI",
            description = "this node as redis://[[USER:]PASSWORD@]HOST[:PORT]; you can also write this URI instead of HOST:PORT")
    private @Nullable String uri;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init")
    private CommandSpec spec;

    /** Whether the options name a node. */
    boolean given() {
        return host != null || port != null || uri != null;
    }

    /** The named node in the form of an argument behind the command. */
    String text() {
        Usage.require(spec, uri == null || (host == null && port == null), "-u excludes -h and -p");
        Usage.require(spec, uri == null || RedisUri.isUri(uri), "-u takes redis://HOST:PORT, not " + uri);
        Usage.require(spec, port == null || (port >= 1 && port <= 65535), "-p must be in 1..65535");
        return uri != null ? uri : new Address(
                host == null ? Address.LOOPBACK : host, port == null ? RedisUri.DEFAULT_PORT : port).toString();
    }
}
