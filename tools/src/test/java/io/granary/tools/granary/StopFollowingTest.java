package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.trial.RedisTools;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator is told who gives up a move, or whose old server has failed. */
class StopFollowingTest {

    private static final int TIMEOUT_MS = 5000;

    @TempDir
    private Path folder;

    private EmbeddedCluster cluster;
    private TrialNode old;
    private String any;

    @BeforeEach
    void follow() throws IOException {
        cluster = EmbeddedCluster.start(1);
        any = cluster.node(0).address();
        old = new TrialNode(RedisTools.server(), NodePorts.next(), folder, List.of("--repl-diskless-sync-delay", "0"));
        old.start();
        await().ignoreExceptions().until(() -> old.ask("SET", "key", "value").equals("OK"));
        Run.expecting(0, "follow", old.address().toString(), any);
    }

    @AfterEach
    void stop() {
        if (old != null) {
            old.kill();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void theClusterKeepsItsKeysAndFollowsNoServerAfterwards() throws IOException {
        assertThat(Run.expecting(1, "follow", old.address().toString(), any).err()).contains("follows " + old.address() + " already", "--stop");
        assertThat(Run.expecting(0, "following", any, "--stop", "--yes").out()).contains("follows no server any more");
        assertThat(Run.expecting(0, "following", any).out()).contains("The cluster follows no server");
        assertThat(Run.expecting(1, "take-over", any).err()).contains("follows no server");
        try (Connection connection = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(connection.text("GETSET", "key", "new")).isEqualTo("value");
        }
    }

    @Test
    void theCopyCanBeDeletedAndBegunAgain() throws IOException {
        Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        try (Connection connection = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(connection.call("DBSIZE").text()).isEqualTo("0");
        }
        assertThat(Run.expecting(0, "follow", old.address().toString(), any).out()).contains("1 key copied");
    }

    @Test
    void aTakeOverWithoutTheOldServerSaysThatItIsMissing() {
        old.kill();
        await().until(() -> Run.of("following", any, "--json").json().path("links").path(0).path("lagMs").asInt() == -1);
        assertThat(Run.of("take-over", any, "--timeout", "2").err()).contains("does not get the changes of " + old.address())
                .doesNotContain("still copies");
    }
}
