package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmServer;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.io.TempDir;

/** The smallest play with most parts of a node: files, a script, a kill and a full sync. */
class SimulatedReplicaTest {

    private static final List<String> DIRECTIVES = List.of("--appendonly", "yes", "--appendfsync", "always", "--save", "",
            "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0");
    private static final String COUNT = "redis.call('RPUSH', KEYS[2], redis.call('TIME')[2]) return redis.call('INCR', KEYS[1])";
    private static final int WRITES = 20;

    @Simulated
    void aReplicaHasAllWritesOfAPrimaryThatHasLostItsPower(@TempDir Path one, @TempDir Path other) throws IOException {
        try (JvmServer primary = new JvmServer(one, DIRECTIVES); JvmServer replica = new JvmServer(other, DIRECTIVES)) {
            primary.start();
            replica.startWith("--replicaof", "127.0.0.1", Integer.toString(primary.port()));
            count(primary, 0);
            try (Connection first = primary.connect()) {
                await().untilAsserted(() -> assertThat(first.ask("INFO", "stats").text()).contains("sync_full:1\r"));
            }
            primary.losePower(ThreadLocalRandom.current());
            primary.start();
            count(primary, WRITES);

            try (Connection first = primary.connect(); Connection second = replica.connect()) {
                await().untilAsserted(() -> assertThat(second.ask("DEBUG", "DIGEST")).isEqualTo(first.ask("DEBUG", "DIGEST")));
                assertThat(second.ask("GET", "count").text()).isEqualTo(Integer.toString(2 * WRITES));
            }
        }
    }

    private static void count(JvmServer node, int before) throws IOException {
        try (Connection client = node.connect()) {
            for (int i = 1; i <= WRITES; i++) {
                assertThat(client.ask("EVAL", COUNT, "2", "count", "times").text()).isEqualTo(Integer.toString(before + i));
                Pause.ms(ThreadLocalRandom.current().nextInt(WRITES));
            }
        }
    }
}
