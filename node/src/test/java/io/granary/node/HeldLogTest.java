package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** No copy of the data gets a change while a pop holds the log. The test takes the hold, as the pop of a stalled event loop does. */
@Tag("system")
class HeldLogTest {

    private static final int HELD_MS = 3000;
    /** Shorter than the periods at which the readers of the log wake by themselves. */
    private static final int WAKE_MS = 20;

    @TempDir
    private Path folder;

    @Simulated
    void migrateWaitsForTheReleaseAndDebugReloadIsRefused() {
        try (TestNode source = TestNode.start("--dir", folder.toString(), "--enable-debug-command", "yes");
                TestNode target = TestNode.start();
                Connection operator = Connection.raw(source);
                Connection reader = Connection.raw(target)) {
            operator.cli("LPUSH", "jobs", "mail");
            Runnable release = source.node().services().log().hold(true);
            assertThat(operator.cli("DEBUG", "RELOAD")).contains("TRYAGAIN");
            operator.request("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "jobs", "0", "10000");
            assertThat(operator.isSilent(HELD_MS)).isTrue();
            assertThat(reader.cli("EXISTS", "jobs")).isEqualTo("(integer) 0");

            release.run();
            assertThat(operator.reply()).isEqualTo("OK");
            assertThat(operator.cli("DEBUG", "RELOAD")).isEqualTo("OK");
        }
    }

    /** The push serves the worker, whose reply is unsent until the only event loop has run the operator's pipeline. */
    @Simulated
    void noCommandBlocksTheEventLoopThatHasToSendTheReply() {
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--enable-debug-command", "yes",
                "--pop-delivery", "at-least-once", "--io-threads", "1");
                Connection worker = Connection.raw(node);
                Connection operator = Connection.raw(node)) {
            for (String command : List.of("SAVE", "WAITAOF 1 0 0", "DEBUG RELOAD", "DEBUG LOADAOF")) {
                worker.request("BRPOP", "jobs", "0");
                await().until(() -> operator.cli("INFO", "clients").contains("blocked_clients:1"));
                operator.send("LPUSH jobs mail\r\n" + command + "\r\n");
                assertThat(worker.isSilent(HELD_MS)).as(command).isFalse();
                assertThat(worker.reply()).contains("mail");
                assertThat(operator.reply()).isEqualTo("(integer) 1");
                assertThat(operator.reply()).doesNotContain("ERR");
            }
        }
    }

    @Simulated
    void replicasFullSyncsAndTheAppendOnlyFileWaitForTheRelease() {
        try (TestNode primary = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--repl-diskless-sync-delay", "0");
                TestNode online = TestNode.start();
                TestNode joining = TestNode.start();
                Connection writer = Connection.raw(primary);
                Connection first = Connection.raw(online);
                Connection second = Connection.raw(joining)) {
            String port = Integer.toString(primary.port());
            first.cli("REPLICAOF", "127.0.0.1", port);
            writer.cli("SET", "key", "old");
            assertThat(writer.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");

            Runnable release = primary.node().services().log().hold(true);
            assertThat(writer.request("SET", "key", "new").isSilent(HELD_MS)).as("the reply waits for the file").isTrue();
            second.cli("REPLICAOF", "127.0.0.1", port);
            assertThat(writer.isSilent(HELD_MS)).isTrue();
            assertThat(first.cli("GET", "key")).contains("old");
            assertThat(second.cli("GET", "key")).doesNotContain("new");

            release.run();
            Pause.ms(WAKE_MS);
            assertThat(first.cli("GET", "key")).contains("new");
            assertThat(writer.timeoutMs(WAKE_MS).reply()).isEqualTo("OK");
            await().until(() -> second.cli("GET", "key").contains("new"));
        }
    }
}
