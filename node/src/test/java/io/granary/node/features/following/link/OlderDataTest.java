package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.conformance.Patience;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.features.following.ReservedNames;
import io.granary.slots.tier.EachOldServer;
import io.granary.slots.transcript.Connection;
import io.granary.slots.transcript.RedisServer;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** An owner of slots comes back with older data while no node follows the source. The next runner notices it. */
@ExtendWith(Patience.class)
@Tag("soak")
class OlderDataTest {

    private static final Duration LONG = Duration.ofSeconds(90);
    private static final int KEYS = 100;
    private static final String LINK = new String(ReservedNames.link(Target.CLUSTER_HOME), StandardCharsets.US_ASCII);

    @EachOldServer
    void theLostChangesAreCopiedAgain(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0"); EmbeddedCluster target = EmbeddedCluster.start(
                2, "--enable-debug-command", "yes", "--appendonly", "yes")) {
            EmbeddedNode runner = target.node(0);
            EmbeddedNode owner = target.node(1);
            write(source);
            ask(runner, "CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port()));
            awaitEqual(source, target);
            // the files of the owner stay as they are now
            ask(owner, "CONFIG", "SET", "appendonly", "no");
            write(source);
            long offset = Long.parseLong(UpstreamServers.facts(source.ask("INFO", "replication").text()).get("master_repl_offset"));
            await().atMost(LONG).until(() -> {
                source.ask("INCR", "counter");
                String stored = ask(runner, "HGET", LINK, "offset");
                return Long.parseLong(stored) >= offset;
            });

            owner.stop();
            runner.stop();
            owner.start();
            runner.start();
            target.awaitOk();
            awaitEqual(source, target);
        }
    }

    private static void write(RedisServer source) {
        for (int i = 0; i < KEYS; i++) {
            source.ask("RPUSH", "key:" + i, "value");
        }
    }

    private static String ask(EmbeddedNode node, String... request) throws IOException {
        try (Connection connection = Connection.to(node.port())) {
            return connection.ask(request).text();
        }
    }

    private static void awaitEqual(RedisServer source, EmbeddedCluster target) {
        Map<String, String> expected = SampleValues.digests(source.connection());
        await().atMost(LONG).untilAsserted(() -> {
            Map<String, String> found = new TreeMap<>();
            for (EmbeddedNode node : target.nodes()) {
                try (Connection connection = Connection.to(node.port())) {
                    found.putAll(SampleValues.digests(connection));
                }
            }
            assertThat(found).isEqualTo(expected);
        });
    }
}
