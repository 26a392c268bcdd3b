package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Old servers with configuration files, and a new cluster of one node. */
final class OldSide implements AutoCloseable {

    static final int TIMEOUT_MS = 30_000;

    private final OldServer program;
    private final Path folder;
    private final EmbeddedCluster cluster = EmbeddedCluster.start(1);
    private final List<TrialNode> servers = new ArrayList<>();

    OldSide(OldServer program, Path folder) {
        this.program = program;
        this.folder = folder;
    }

    TrialNode start(String... directives) throws IOException {
        Path own = Files.createDirectory(folder.resolve("server" + servers.size()));
        Files.createFile(own.resolve(OldServer.CONFIGURATION));
        servers.add(program.start(own, directives));
        return servers.getLast();
    }

    TrialNode startReplicaOf(TrialNode primary) throws IOException {
        TrialNode replica = start("--replicaof", Address.LOOPBACK, Integer.toString(primary.address().port()));
        await().until(() -> replica.info("replication").text("master_link_status").equals("up")
                && primary.ask("INFO", "replication").contains("port=" + replica.address().port() + ",state=online"));
        return replica;
    }

    Run follow(TrialNode server) {
        return Run.expecting(0, "follow", server.address().toString(), node());
    }

    /** The address of the new cluster. */
    String node() {
        return cluster.node(0).address();
    }

    String askCluster(Object... request) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node()), TIMEOUT_MS)) {
            return connection.text(request);
        }
    }

    /** The cluster still follows the server, which accepts writes. */
    void requireFollowing(TrialNode server) throws IOException {
        assertThat(server.ask("SET", "latest", "value")).isEqualTo("OK");
        await().until(() -> askCluster("EXISTS", "latest").equals("1"));
    }

    @Override
    public void close() {
        servers.forEach(TrialNode::kill);
        cluster.close();
    }
}
