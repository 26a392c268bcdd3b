package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.tier.EachOldServer;
import io.granary.tools.client.Connection;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The old server counts the cluster as a replica. That must not disturb its clients and its operator. */
@Tag("system")
class FollowerAsReplicaTest {

    private static final int WAITS = 20;

    @TempDir
    private Path folder;

    /** With only the acknowledgement of each second, the waits would take 20 seconds. */
    @EachOldServer
    void waitIsAnsweredAtOnceAndFailoverChoosesTheRealReplica(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode primary = old.start("--repl-ping-replica-period", "3600");
            old.follow(primary);
            await().until(() -> primary.info("replication").number("master_repl_offset") > 0);
            TrialNode replica = old.startReplicaOf(primary);
            long begun = System.nanoTime();
            try (Connection client = Connection.open(primary.address(), OldSide.TIMEOUT_MS)) {
                for (int i = 0; i < WAITS; i++) {
                    client.call("SET", "lock", i);
                    assertThat(client.text("WAIT", 2, 0)).isEqualTo("2");
                }
            }
            assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(WAITS / 2));

            primary.ask("FAILOVER");

            await().until(() -> replica.info("replication").text("role").equals("master"));
            old.requireFollowing(replica);
        }
    }

    @EachOldServer(except = "REDIS_6")
    void shutdownDoesNotWaitForItsTimeout(OldServer program) throws IOException {
        try (OldSide old = new OldSide(program, folder)) {
            TrialNode server = old.start("--shutdown-timeout", "3600");
            old.follow(server);
            old.requireFollowing(server);

            try (Connection operator = Connection.open(server.address(), OldSide.TIMEOUT_MS)) {
                operator.send("SHUTDOWN");

                await().until(() -> !server.isRunning());
            }
        }
    }
}
