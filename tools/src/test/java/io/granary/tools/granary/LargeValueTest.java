package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A value that the CLI's heap would not hold as often as it is handed on. */
@Tag("system")
class LargeValueTest extends EmbeddedStories {

    private static final int BYTES = 30_000_000;

    @Test
    void isBackedUpAndRestored(@TempDir Path folder) throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(1, "--repl-diskless-sync-delay", "0", "--rdbcompression", "no");
        String any = cluster.node(0).address();
        byte[] value = new byte[BYTES];
        new Random(1).nextBytes(value);
        tell(0, "SET", "large", value);
        String end = tell(0, "GETRANGE", "large", -20, -1);
        Run.expecting(0, "backup", any, folder.toString());
        tell(0, "FLUSHALL");

        Path log = folder.resolve("log");
        int code = CliProcess.start(log, "restore", any, folder.toString()).waitFor();

        assertThat(code).as(Files.readString(log)).isZero();
        assertThat(tell(0, "STRLEN", "large")).isEqualTo(Integer.toString(BYTES));
        assertThat(tell(0, "GETRANGE", "large", -20, -1)).isEqualTo(end);
    }

    @Test
    void isImportedAlthoughItExceedsTheHeap(@TempDir Path folder) throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(1, "--appendonly", "no");
        int bytes = 140_000_000;
        try (RedisServer source = RedisServer.start(); Connection client = Connection.to(source.port())) {
            client.configure("rdbcompression", "no");
            client.ask("SETRANGE", "large", Integer.toString(bytes - 3), "end");

            Path log = folder.resolve("log");
            int code = CliProcess.start(log, "import", cluster.node(0).address(), "--from", "127.0.0.1:" + source.port()).waitFor();

            assertThat(code).as(Files.readString(log)).isZero();
        }
        assertThat(tell(0, "GETRANGE", "large", bytes - 3, -1)).isEqualTo("end");
    }
}
