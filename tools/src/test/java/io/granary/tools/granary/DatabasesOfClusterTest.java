package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verbs on a cluster with several databases. */
class DatabasesOfClusterTest {

    private static final int DATABASES = 3;

    private EmbeddedCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = EmbeddedCluster.start(2, "--cluster-databases", Integer.toString(DATABASES), "--repl-diskless-sync-delay", "0",
                "--enable-debug-command", "local");
        for (int i = 0; i < DATABASES; i++) {
            assertThat(tell(cluster.node(0), i, "SET", "{06S}", "value " + i)).isEqualTo("OK");
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static String tell(EmbeddedNode node, int database, Object... words) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node.address()), TIMEOUT_MS)) {
            connection.call("SELECT", database);
            return connection.text(words);
        }
    }

    private static void requireAll(EmbeddedNode node) throws IOException {
        for (int i = 0; i < DATABASES; i++) {
            assertThat(tell(node, i, "GET", "{06S}")).isEqualTo("value " + i);
        }
    }

    @Test
    @Tag("system")
    void aSlotMovesKeyByKeyWithTheKeysOfAllDatabases() throws IOException {
        String any = cluster.node(0).address();
        Run.expecting(0, "reshard", any, "--to", cluster.node(1).address(), "--ranges", "0", "--classic", "--yes");
        requireAll(cluster.node(1));
        Run.expecting(0, "reshard", any, "--to", any, "--ranges", "0", "--yes");
        requireAll(cluster.node(0));
        assertThat(tell(cluster.node(1), 0, "INFO", "keyspace")).doesNotContain("db");
    }

    /** An interrupted move has left a key there, and a client has changed it since. */
    @Test
    @Tag("system")
    void anotherValueOfTheTargetIsNotOverwrittenInAnyDatabase() throws IOException {
        EmbeddedNode source = cluster.node(0);
        EmbeddedNode target = cluster.node(1);
        // in another slot, so that the tool looks into database 0 again
        tell(source, 0, "SET", "bar", "v");
        tell(target, 0, "CLUSTER", "SETSLOT", 0, "IMPORTING", source.id().hex());
        try (Connection client = Connection.open(Address.parse(target.address()), TIMEOUT_MS)) {
            client.call("SELECT", 2);
            client.call("ASKING");
            client.call("SET", "{06S}", "changed");
        }
        assertThat(Run.expecting(1, "reshard", source.address(), "--to", target.address(), "--ranges", "0", "--classic", "--yes").err())
                .contains("have different values of {06S}");
        assertThat(tell(source, 2, "GET", "{06S}")).isEqualTo("value 2");
        try (Connection client = Connection.open(Address.parse(target.address()), TIMEOUT_MS)) {
            client.call("SELECT", 2);
            client.call("ASKING");
            assertThat(client.text("GET", "{06S}")).isEqualTo("changed");
        }
    }

    @Test
    @Tag("system")
    void aBackupHasTheKeysOfAllDatabases(@TempDir Path folder) throws IOException {
        String any = cluster.node(0).address();
        Run.expecting(0, "backup", any, folder.toString());
        tell(cluster.node(0), 0, "FLUSHALL");
        Run.expecting(0, "restore", any, folder.toString());
        requireAll(cluster.node(0));
    }
}
