package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.tls.TestCertificates;
import io.granary.tools.cluster.NodeEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator does what the first line of {@code status} says, and the problem is gone. */
@Timeout(300)
@Tag("system")
class AdviceTest extends EmbeddedStories {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String KEY_OF_SLOT_0 = "06S";
    private static final String KEY_OF_LAST_PRIMARY = "a";

    /** Waits until the first line has these words, and returns it. */
    private String advice(String words) {
        return await().atMost(TIMEOUT).until(() -> Run.of("status", cluster.node(0).address()).firstLine(), line -> line.contains(words));
    }

    private void awaitValue(int node, String key) {
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> tell(node, "GET", key).equals("value"));
    }

    @Test
    void severalProblemsAreSolvedOneAfterTheOther() throws IOException {
        cluster = EmbeddedCluster.start(2);
        tell(1, "SET", KEY_OF_LAST_PRIMARY, "value");
        tell(1, "FLUSHALL");
        tell(0, "CLUSTER", "SETSLOT", 10, "MIGRATING", id(1));
        Path blocked = Files.createDirectories(cluster.directory().resolve(cluster.node(0).port() + "/dump.rdb"));
        tell(0, "CONFIG", "SET", "save", "3600 1");
        tell(0, "BGSAVE");
        await().atMost(TIMEOUT).until(() -> tell(0, "INFO", "persistence").contains("rdb_last_bgsave_status:err"));

        Run.following(advice("FLUSHALL"));
        assertThat(tell(1, "GET", KEY_OF_LAST_PRIMARY)).isEqualTo("value");

        assertThatThrownBy(() -> tell(0, "SET", KEY_OF_SLOT_0, "value")).hasMessageStartingWith("MISCONF");
        Files.delete(blocked);
        Run.following(advice("could not save"));

        Run.following(advice("left open") + " --yes");
        assertThat(tell(0, "SET", KEY_OF_SLOT_0, "value")).isEqualTo("OK");
        Run.expecting(0, "check", cluster.node(0).address());
    }

    @Test
    void aFullPrimaryAcceptsWritesAgain() throws IOException {
        cluster = EmbeddedCluster.start(2);
        // the first primary owns the slots of these keys
        for (String key : new String[] {KEY_OF_SLOT_0, "b", "c", "f"}) {
            tell(0, "SET", key, "x".repeat(2_000_000));
        }
        Run.expecting(0, "call", cluster.node(0).address(), "CONFIG", "SET", "maxmemory", "7mb");
        assertThatThrownBy(() -> tell(0, "SET", KEY_OF_SLOT_0, "value")).hasMessageStartingWith("OOM");

        String both = advice("memory is full");
        Run.following(both.substring(0, both.indexOf("; if this does not help")));
        await().atMost(TIMEOUT).until(() -> Run.of("check", cluster.node(0).address()).code() == 0);

        Run.expecting(0, "call", cluster.node(0).address(), "CONFIG", "SET", "maxmemory", "2mb");
        Run.following(advice("memory is full"));
        Run.expecting(0, "check", cluster.node(0).address());
    }

    @Test
    void aNodeWhoseCertificateIsNotTrustedIsNotDown(@TempDir Path folder) {
        TestCertificates certificates = TestCertificates.in(folder);
        cluster = EmbeddedCluster.start(1,
                Stream.concat(certificates.directives().stream(), Stream.of("--tls-cluster", "yes")).toArray(String[]::new));
        String node = cluster.node(0).address();

        assertThat(Run.of("status", node, "--tls").out()).startsWith(node + " refuses this tool: the TLS handshake fails")
                .contains("--cacert").doesNotContain("down");
        Run.expecting(0, Stream.concat(Stream.of("status", node), certificates.cliArguments().stream()).toArray(String[]::new));
    }

    @Simulated
    void aLostShardIsServedAgainByBothNodesOrByItsReplica() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-replica-no-failover", "yes");
        EmbeddedNode primary = cluster.node(2);
        EmbeddedNode replica = cluster.node(5);
        int second = cluster.nodes().indexOf(replica);
        tell(2, "SET", KEY_OF_LAST_PRIMARY, "value");
        await().atMost(TIMEOUT).until(() -> tell(second, "DBSIZE").equals("1"));
        tell(2, "SAVE");
        tell(second, "SAVE");
        String primaryId = primary.id().hex().substring(0, NodeEntry.SHORT_ID);

        replica.stop();
        primary.stop();
        assertThat(advice("No client is served")).containsPattern("; start " + primary.address() + " \\S+ and " + replica.address() + " ");
        primary.start();
        replica.start();
        awaitValue(2, KEY_OF_LAST_PRIMARY);
        cluster.awaitOk();

        replica.stop();
        primary.stop();
        replica.start();
        String promotion = advice("start " + primary.address() + " (" + primaryId + "); if it is lost for good");
        assertThat(Run.following(ExitCode.UNHEALTHY, promotion + " --yes").out()).contains(replica.address() + " takes over with 1 key");
        awaitValue(second, KEY_OF_LAST_PRIMARY);

        assertThat(advice("All slots are served")).contains("start " + primary.address() + "; ");
        primary.start();
        cluster.awaitOk();
    }
}
