package io.granary.tools.backup;

import io.granary.tools.cluster.StandaloneReport;
import io.granary.tools.cluster.Survey;
import java.util.Optional;

/** A standalone server without a port. It takes keys from the tools, but no client can reach them. */
public final class ClosedServer {

    private ClosedServer() {}

    /**
     * Says how to open the server; empty if a node has a port for it.
     *
     * @param server counted from 0
     */
    public static Optional<String> in(Survey cluster, int server) {
        boolean open = cluster.answering().stream().map(node -> StandaloneReport.of(node.info()))
                .anyMatch(servers -> servers.size() > server && servers.get(server).port() > 0);
        return open ? Optional.empty() : Optional.of("no client can reach the keys of standalone server " + (server + 1)
                + " until the nodes have " + (server == 0 ? "a" : "port number " + (server + 1) + " in") + " standalone-port");
    }
}
