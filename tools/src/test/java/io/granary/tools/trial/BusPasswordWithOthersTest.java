package io.granary.tools.trial;

import static io.granary.tools.trial.Polls.awaitCalmly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster with a password, and the programs that cannot prove it on the bus: the last release, Valkey and redis-cli. */
@Tag("system")
class BusPasswordWithOthersTest {

    private static final String PASSWORD = "correct-horse";
    private static final String REFUSAL = "it has not proven the password";
    private static final int NODE_TIMEOUT_MS = 15_000;

    @TempDir
    private Path folder;
    private Program granary;

    @BeforeEach
    void writeLauncher() throws IOException {
        granary = Program.granary(TestLauncher.writeTo(folder));
    }

    private TrialCluster start(Program... programs) throws IOException {
        return TrialCluster.startUnformed(List.of(programs), NodePorts.next(programs.length), folder, NODE_TIMEOUT_MS,
                "--requirepass", PASSWORD, "--masterauth", PASSWORD);
    }

    private static void run(Object... words) {
        Run.expecting(0, Stream.concat(Stream.of(words).map(word -> word instanceof TrialNode node ? node.address() : word)
                .map(Object::toString), Stream.of("-a", PASSWORD)).toArray(String[]::new));
    }

    private static Program valkey() {
        return new Program("valkey", List.of(Programs.installed("valkey-server/bin/valkey-server").toString()));
    }

    /** A message travels on the outbound link of its publisher, so this needs every link. */
    private static void awaitAllLinks(List<TrialNode> nodes) {
        for (TrialNode receiver : nodes) {
            awaitCalmly().until(receiver::answers);
            for (TrialNode sender : nodes) {
                try (Connection subscriber = Connection.raw(receiver.port())) {
                    subscriber.ask("AUTH", PASSWORD);
                    subscriber.ask("SUBSCRIBE", "from-" + sender.port());
                    awaitCalmly().until(
                            () -> !sender.tryAsk("PUBLISH", "from-" + sender.port(), "news").isEmpty() && !subscriber.isSilent(20));
                }
            }
        }
    }

    private static void restart(TrialCluster cluster, TrialNode node, Program program) throws IOException {
        node.stop();
        node.startAs(program);
        awaitAllLinks(cluster.nodes());
    }

    @Test
    void aClusterOfTheLastReleaseIsUpgradedAndDowngraded() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        try (TrialCluster cluster = start(released, released, released)) {
            cluster.form(cluster.nodes().size());
            for (Program program : List.of(granary, released)) {
                for (TrialNode node : cluster.nodes()) {
                    restart(cluster, node, program);
                }
                cluster.awaitWhole();
            }
        }
    }

    @Test
    void aShardMovesFromValkeyAndBack() throws IOException {
        try (TrialCluster cluster = start(valkey(), granary, valkey(), valkey())) {
            TrialNode source = cluster.node(0);
            TrialNode ours = cluster.node(1);
            TrialNode target = cluster.node(2);
            source.addSlots(0, 16_384);
            awaitCalmly().until(() -> source.accepts("SET", "key", "value"));
            run("add-node", ours, source, "--replica");
            run("failover", ours);
            awaitAllLinks(List.of(source, ours));
            run("del-node", ours, source);
            source.kill();

            TrialNode uninvited = cluster.node(3);
            uninvited.order("CLUSTER", "MEET", "127.0.0.1", Integer.toString(ours.port()));
            await().until(() -> Files.readString(ours.log()).contains(REFUSAL));
            assertThat(ours.knownNodes()).hasSize(1);

            run("add-node", target, ours, "--replica");
            run("failover", target);
            awaitAllLinks(List.of(ours, target));
            assertThat(target.ask("GET", "key")).isEqualTo("value");
        }
    }

    @Test
    void createFormsAClusterWithValkeyInTheFirstPlaces() throws IOException {
        try (TrialCluster cluster = start(valkey(), valkey(), granary)) {
            run("create", cluster.node(0), cluster.node(1), cluster.node(2), "--replicas", 0, "--yes");
            awaitAllLinks(cluster.nodes());
        }
    }

    @Test
    void redisCliCreatesAClusterAndAddsANodeThatGetsItsUsers() throws IOException {
        try (TrialCluster cluster = start(granary, granary, granary, granary)) {
            List<String> addresses = cluster.addresses().stream().map(Object::toString).toList();
            RedisTools.cli(folder, "-a", PASSWORD, "--cluster", "create", addresses.get(0), addresses.get(1), addresses.get(2));
            cluster.node(0).order("ACL", "SETUSER", "shop", "on", ">own");
            RedisTools.cli(folder, "-a", PASSWORD, "--cluster", "add-node", addresses.get(3), addresses.get(0));
            awaitCalmly().until(() -> cluster.node(3).accepts("AUTH", "shop", "own"));
            awaitAllLinks(cluster.nodes());
            for (TrialNode node : cluster.nodes()) {
                assertThat(Files.readString(node.log())).doesNotContain(REFUSAL, "does not prove the password");
            }
        }
    }
}
