package io.granary.tools.following;

import static io.granary.tools.trial.RealSentinels.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OneRequest;
import io.granary.node.standalone.StandalonePorts;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.RealSentinels;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server moves in that real Sentinels monitor. */
@Tag("system")
class MoveFromSentinelsTest {

    private static final String PASSWORD = "of-the-data";

    private final List<TrialNode> servers = new ArrayList<>();
    private final RealSentinels sentinels = new RealSentinels();

    @AfterEach
    void stop() {
        sentinels.close();
        servers.forEach(TrialNode::kill);
    }

    /** The Sentinels promote the replicas in their order. */
    private void start(OldServer program, int replicas, Path folder) throws IOException {
        for (int i = 0; i <= replicas; i++) {
            servers.add(program.start(folder.resolve("server-" + i),
                    "--requirepass", PASSWORD, "--masterauth", PASSWORD, "--replica-priority", Integer.toString(i + 1)));
        }
        for (TrialNode replica : servers.subList(1, servers.size())) {
            replica.ask("REPLICAOF", "127.0.0.1", servers.getFirst().address().port());
            await().until(() -> replica.info("replication").text("master_link_status").equals("up"));
        }
        sentinels.start(program.program(), NodePorts.next(RealSentinels.COUNT), folder, servers.getFirst().address(),
                "auth-pass " + PASSWORD, "down-after-milliseconds 60000", "failover-timeout 5000");
    }

    private Run follow(int code, EmbeddedCluster cluster, String... options) {
        return Run.expecting(code, Stream.concat(
                Stream.of("follow", sentinels.nodes().getFirst().address().toString(), cluster.node(0).address(), "--from-pass", PASSWORD),
                Stream.of(options)).toArray(String[]::new));
    }

    /** The test orders the failover. With a short timeout, the Sentinels would also take a slow primary for a dead one. */
    private void replace(TrialNode primary, TrialNode successor) {
        primary.kill();
        await().ignoreExceptions().until(() -> sentinels.nodes().getFirst().ask("SENTINEL", "FAILOVER", NAME).equals("OK"));
        await().ignoreExceptions().until(() -> successor.info("replication").text("role").equals("master"));
    }

    @Test
    void theClusterFollowsAFailoverAndNoLaterOneUndoesTheTakeOver(@TempDir Path folder) throws IOException {
        start(OldServer.REDIS_7, 2, folder);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterPlan.of(1, 2))) {
            int port = StandalonePorts.open(cluster.node(0));
            servers.getFirst().ask("APPEND", "jobs", "first");
            assertThat(follow(0, cluster, "--standalone-server", "1").out()).contains("follows " + servers.getFirst().address());
            sentinels.awaitReplicas(2);
            for (TrialNode sentinel : sentinels.nodes()) {
                sentinel.ask("SENTINEL", "DEBUG", "INFO-PERIOD", 1000);
                await("the Sentinels discover the cluster")
                        .until(() -> OneRequest.cli(sentinel.address().port(), "SENTINEL", "REPLICAS", NAME).contains("127.0.0.1:0"));
            }

            replace(servers.get(0), servers.get(1));
            await().until(() -> sentinels.nodes().getFirst().ask("INFO").contains("address=" + servers.get(1).address()));
            sentinels.awaitReplicas(1);
            servers.get(1).ask("APPEND", "jobs", ",second");
            await().until(() -> OneRequest.cli(port, "GET", "jobs").contains("second"));
            assertThat(Run.expecting(0, "take-over", cluster.node(0).address()).out()).contains("The old server refuses writes");

            replace(servers.get(1), servers.get(2));
            assertThatThrownBy(() -> servers.get(2).ask("APPEND", "jobs", ",lost")).hasMessageContaining("NOREPLICAS");
            OneRequest.cli(port, "APPEND", "jobs", ",third");
            assertThat(OneRequest.reply(port, "GET", "jobs").text()).isEqualTo("first,second,third");
        }
    }

    @Test
    void theSentinelMayHaveAnyLoginAndSeveralServers(@TempDir Path folder) throws IOException {
        start(OldServer.VALKEY_9, 1, folder);
        TrialNode sentinel = sentinels.nodes().getFirst();
        TrialNode primary = servers.getFirst();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1)) {
            primary.ask("ACL", "SETUSER", "mover", "on", ">" + PASSWORD, "~*", "+@all");
            Run open = follow(0, cluster, "--dry-run", "--from-user", "mover");
            assertThat(open.out()).contains("names " + primary.address() + " as the primary of " + NAME);
            assertThat(open.err()).contains("--standalone-server 1");

            await().until(() -> sentinel.ask("INFO", "sentinel").contains("slaves=1"));
            servers.getLast().kill();
            sentinel.ask("SENTINEL", "SET", NAME, "down-after-milliseconds", 500);
            await().untilAsserted(() ->
                    assertThat(follow(0, cluster, "--dry-run").err()).contains("the replica " + servers.getLast().address() + " is down"));
            sentinel.ask("SENTINEL", "SET", NAME, "down-after-milliseconds", 60_000);

            sentinel.ask("SENTINEL", "MONITOR", "dead", "127.0.0.1", servers.getLast().address().port(), 2);
            sentinel.ask("SENTINEL", "SET", "dead", "down-after-milliseconds", 100);
            await().until(() -> sentinel.ask("INFO", "sentinel").contains("name=dead,status=sdown"));
            assertThat(follow(1, cluster).err()).contains("it monitors dead, mymaster. Choose one with --sentinel-name");
            assertThat(follow(1, cluster, "--sentinel-name", "dead").err()).contains("Try again after the failover");

            sentinel.ask("ACL", "SETUSER", "asker", "on", ">asks", "+sentinel|masters", "+sentinel|replicas");
            sentinel.ask("ACL", "SETUSER", "default", ">its-own");
            assertThat(follow(1, cluster).err()).contains("WRONGPASS", "--sentinel-pass");
            follow(0, cluster, "--dry-run", "--sentinel-name", NAME, "--sentinel-pass", "its-own");
            assertThat(follow(0, cluster, "--json", "--sentinel-name", NAME, "--sentinel-user", "asker", "--sentinel-pass", "asks")
                    .json().path("source").asText()).isEqualTo(primary.address().toString());
        }
    }
}
