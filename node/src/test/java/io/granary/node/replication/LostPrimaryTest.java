package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** A primary in a cluster restarts without its data and at another address, as a container does. */
@Tag("system")
final class LostPrimaryTest {

    private static final String[] CLUSTERED = {"--cluster-enabled", "yes", "--cluster-node-timeout", "2000", "--save", ""};

    private static final Pattern OFFSET_ZERO = Pattern.compile("\"replication-offset\"\\s+\\d+\\) \\(integer\\) 0\\b");

    @TempDir
    private Path folder;

    private static String shards(Peer node) {
        try (Connection client = Connection.raw(node.port())) {
            return client.cli("CLUSTER", "SHARDS");
        }
    }

    private Peer startHere() {
        return Peer.start(Kind.GRANARY, "--cluster-enabled", "yes", "--cluster-node-timeout", "2000", "--save", "",
                "--dir", folder.toString());
    }

    @ParameterizedTest
    @EitherServer
    void itsReplicaTakesOverWithAllData(Kind kind) {
        replicaTakesOver(() -> Peer.start(kind, CLUSTERED));
    }

    @Test
    @Tag("soak")
    void itsValkeyReplicaTakesOverWithAllData() {
        replicaTakesOver(() -> Peer.start(NewerServer.VALKEY, CLUSTERED));
    }

    private void replicaTakesOver(Supplier<Peer> start) {
        try (Peer replica = start.get()) {
            String id;
            try (Peer primary = startHere()) {
                id = primary.text("CLUSTER", "MYID");
                primary.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
                primary.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(replica.port()));
                await().until(() -> replica.text("CLUSTER", "REPLICATE", id).equals("OK"));
                replica.awaitLink();
                await().until(() -> primary.text("SET", "key", "value").equals("OK"));
                assertThat(primary.text("WAIT", "1", "0")).isEqualTo("1");
                // A real process never restarts as fast as a node in this JVM. By then, the replica has told the other nodes its offset.
                await().until(() -> !OFFSET_ZERO.matcher(shards(primary)).find());
            }
            try (Peer primary = startHere()) {
                assertThat(primary.text("CLUSTER", "MYID")).isEqualTo(id);
                await().until(() -> replica.info("replication").get("role").equals("master")
                        && replica.text("GET", "key").equals("value"));
                await().until(() -> primary.info("replication").get("role").equals("slave") && primary.linkIsUp());
                assertThat(primary.text("DBSIZE")).isEqualTo("1");
                await().until(() -> replica.text("CLUSTER", "NODES").lines().anyMatch(line ->
                        line.startsWith(id + " 127.0.0.1:" + primary.port() + "@") && !line.contains("fail")));
            }
        }
    }
}
