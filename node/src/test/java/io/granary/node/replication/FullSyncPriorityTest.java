package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.priority.Scheduling;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A shard may wait for its replica, so a full sync must not give way to other processes. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
class FullSyncPriorityTest {

    /** The delay for each key keeps both threads alive for over a minute. */
    @Test
    void bothSidesKeepTheShareOfTheProcess() throws IOException {
        Scheduling fair = new Scheduling(Scheduling.ofThisThread().nice(), Scheduling.SCHED_BATCH);
        try (Peer primary = Peer.start(Kind.GRANARY, "--repl-diskless-sync-delay", "0", "--rdb-key-save-delay", "2000",
                        "--enable-debug-command", "yes");
                Peer replica = Peer.start(Kind.GRANARY)) {
            assertThat(primary.text("DEBUG", "POPULATE", "50000", "key", "500")).isEqualTo("OK");
            replica.follow(primary.port());
            await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
                assertThat(Scheduling.ofThreads("snapshot")).containsOnly(fair);
                assertThat(Scheduling.ofThreads("load-from-prima")).containsOnly(fair);
            });
        }
    }
}
