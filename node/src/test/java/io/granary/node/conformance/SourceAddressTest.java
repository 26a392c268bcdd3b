package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;

/** The node's own outgoing connections use the address in {@code bind-source-addr}. */
@EnabledOnOs(OS.LINUX)
final class SourceAddressTest {

    /** On Linux, all addresses of 127.0.0.0/8 belong to this machine. */
    private static final String SOURCE = "127.0.0.2";

    @ParameterizedTest
    @EitherServer
    void aReplicaComesFromThere(Kind kind) {
        try (TestNode primary = TestNode.start(); Connection connection = primary.connect();
                LiveServer _ = kind.start("--bind-source-addr", SOURCE, "--replicaof", "127.0.0.1 " + primary.port())) {
            await().until(() -> connection.ask("INFO", "replication").text().contains("slave0:ip=" + SOURCE + ","));
        }
    }

    @Test
    void soDoesTheSourceOfAMigrate() {
        try (TestNode target = TestNode.start(); Connection there = target.connect();
                TestNode source = TestNode.start("--bind-source-addr", SOURCE); Connection here = source.connect()) {
            here.ask("SET", "key", "value");
            assertThat(here.ask("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "key", "0", "30000").text())
                    .isEqualTo("OK");
            assertThat(there.ask("CLIENT", "LIST").text()).contains(" addr=" + SOURCE + ":");
        }
    }

    /** If a node announces no address, other nodes use the source address of its connections. */
    @Test
    void soDoTheConnectionsOfTheBus() {
        String[] clustered = {"--cluster-enabled", "yes"};
        try (TestNode one = TestNode.start(clustered); Connection connection = one.connect();
                TestNode other = TestNode.start("--cluster-enabled", "yes", "--bind-source-addr", SOURCE,
                        "--bind", "127.0.0.1 " + SOURCE)) {
            connection.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port()));
            await().until(() -> connection.ask("CLUSTER", "NODES").text().contains(" " + SOURCE + ":" + other.port() + "@"));
        }
    }

    @Test
    void anAddressThatIsNotOursIsToldAndNotUsed() {
        try (TestNode primary = TestNode.start(); Connection connection = primary.connect();
                TestNode replica = TestNode.start(
                        "--bind-source-addr", "192.0.2.7", "--replicaof", "127.0.0.1 " + primary.port())) {
            await().until(() -> connection.ask("INFO", "replication").text().contains("slave0:ip=127.0.0.1,"));
            assertThat(replica.log()).contains("bind-source-addr 192.0.2.7 is not an address of this machine");
        }
    }
}
