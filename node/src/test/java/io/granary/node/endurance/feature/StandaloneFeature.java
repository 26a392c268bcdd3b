package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;

/** What programs without cluster support do at the standalone port: docs/features/standalone-port.md. They notice no planned change. */
abstract class StandaloneFeature implements Feature {

    /** The slot that has the keys of the first standalone server. */
    private static final int SLOT = 0;
    private static final List<String> ERRORS_OF_CLUSTERS =
            List.of("MOVED", "ASK", "CLUSTERDOWN", "TRYAGAIN", "CROSSSLOT", "MASTERDOWN", "READONLY");

    private final int port;

    /** @param port the same one for all features that play together */
    StandaloneFeature(int port) {
        this.port = port;
    }

    @Override
    public final List<String> directives() {
        return List.of("--standalone-port", Integer.toString(port), "--standalone-port-shared", "yes");
    }

    @Override
    public final boolean outlivesPlannedChanges() {
        return true;
    }

    final int port() {
        return port;
    }

    /** Asks the server, which never answers with an error of the cluster. A client has one connection for each database. */
    final Frame ask(ClusterClient client, int database, String... words) throws IOException {
        client.use(SLOT);
        Frame reply = client.askPort(port, database, words);
        assertThat(reply.isError() && ERRORS_OF_CLUSTERS.stream().anyMatch(reply.text()::startsWith))
                .as("%s: %s", String.join(" ", words), reply).isFalse();
        return reply;
    }
}
