package io.granary.node.features.following.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.features.following.SlotMoves;
import io.granary.node.kit.ClientThreads;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.EachOldServer;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;

/** Every change of the source arrives once and in order, whatever fails meanwhile. */
@Tag("soak")
class FollowThroughFailuresTest {

    private static final int KEYS = 40;
    private static final int LAST_MOVED_SLOT = 2000;

    /** The name of the link, which stays when the source fails over. */
    private String link = "";

    /** Appends numbers to lists, so that a missing, repeated or swapped change shows, until it is closed. */
    private static final class Writer extends ClientThreads {
        Writer(int port) throws IOException {
            Connection source = Connection.to(port);
            startThread("writer", () -> {
                try (source) {
                    write(source);
                }
            });
        }

        private void write(Connection source) {
            for (int i = 0; !isStopped(); i++) {
                source.ask("RPUSH", "list:" + i % KEYS, Integer.toString(i));
                source.ask("INCR", "counter:" + i % KEYS);
                if (i % 50 == 0) {
                    source.ask("RENAME", "counter:" + i % KEYS, "renamed:" + i % KEYS);
                }
            }
        }
    }

    @EachOldServer
    void eachChangeArrivesOnce(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start();
                RedisServer replica = program.start("--replicaof", "127.0.0.1 " + source.port());
                EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-shared", "users functions settings",
                        "--enable-debug-command", "yes")) {
            try (Connection node = Connection.to(cluster.node(1).port())) {
                link = "127.0.0.1:" + source.port();
                Frame answer = node.ask("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port()));
                assertThat(answer.isError()).as("%s", answer).isFalse();
            }
            try (Writer _ = new Writer(source.port())) {
                awaitReached(source, cluster);
                source.ask("CLIENT", "KILL", "TYPE", "replica");
                awaitReached(source, cluster);
                // it owns the home slot, so it is the runner. It has failed in the middle of a take-over
                source.ask("CONFIG", "SET", "min-replicas-to-write", "1000001");
                cluster.node(0).stop();
                await().untilAsserted(() ->
                        assertThat(source.ask("CONFIG", "GET", "min-replicas-to-write").items().getLast().text())
                        .isEqualTo("1"));
                awaitReached(source, cluster);
                cluster.node(0).start();
                awaitReached(source, cluster);
                moveSlots(cluster);
                awaitReached(source, cluster);
            }
            awaitEqual(source, cluster);

            await().until(() -> offset(replica).equals(offset(source)));
            replica.ask("REPLICAOF", "NO", "ONE");
            // the source does not name the next primary any more
            source.ask("CLIENT", "KILL", "TYPE", "replica");
            await().until(() -> source.ask("INFO", "replication").text().contains("state=online"));
            assertThatThrownBy(() -> source.ask("SHUTDOWN", "NOSAVE")).isInstanceOf(UncheckedIOException.class);
            try (Writer _ = new Writer(replica.port())) {
                awaitReached(replica, cluster);
            }
            awaitEqual(replica, cluster);
        }
    }

    /** Moves the home slot and others to another primary. */
    private static void moveSlots(EmbeddedCluster cluster) throws IOException {
        NodeId owner = cluster.node(1).view().owner(0).id();
        EmbeddedNode source = cluster.nodes().stream().filter(node -> node.id().equals(owner)).findFirst().orElseThrow();
        SlotMoves.move(source, cluster.node(1), 0, LAST_MOVED_SLOT);
        // the source deletes the slots in the background, and KEYS shows their keys until then
        try (Connection former = Connection.to(source.port())) {
            await().until(() -> former.ask("KEYS", "*").items().stream()
                    .allMatch(key -> Slot.of(key.text().getBytes(UTF_8)) > LAST_MOVED_SLOT));
        }
    }

    private static String offset(RedisServer server) {
        return UpstreamServers.parseInfo(server.ask("INFO", "replication").text()).get("master_repl_offset");
    }

    private void awaitReached(RedisServer source, EmbeddedCluster cluster) throws IOException {
        String offset = offset(source);
        try (Connection connection = Connection.to(cluster.node(1).port())) {
            await().untilAsserted(() -> assertThat(connection.ask("CLUSTER", "FOLLOW", "REACHED", link, offset).text())
                    .as("%s of %s", connection.ask("CLUSTER", "FOLLOW", "STATUS").text(), offset).isEqualTo("1"));
        }
    }

    private void awaitEqual(RedisServer source, EmbeddedCluster cluster) throws IOException {
        awaitReached(source, cluster);
        Map<String, String> digests = new TreeMap<>();
        for (EmbeddedNode node : cluster.nodes()) {
            if (node.view().myself().primary() == null) {
                try (Connection connection = Connection.to(node.port())) {
                    digests.putAll(SampleValues.digests(connection));
                }
            }
        }
        assertThat(digests).isEqualTo(SampleValues.digests(source.connection()));
    }
}
