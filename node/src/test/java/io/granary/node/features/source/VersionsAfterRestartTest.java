package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.system.Clock;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The versions of changes after a restart with a clock that was set back. */
@Tag("system")
final class VersionsAfterRestartTest {

    private static final long DAY_MS = 24 * 3600 * 1000L;

    /** The clock of the machine, moved by some time. */
    private record Moved(long byMs) implements Clock {

        @Override
        public long unixMs() {
            return SYSTEM.unixMs() + byMs;
        }

        @Override
        public long nanos() {
            return SYSTEM.nanos();
        }
    }

    @ParameterizedTest
    @CsvSource({"no, SAVE", "yes, PING", "yes, BGREWRITEAOF"})
    void aChangeAfterTheRestartIsNewer(String appendOnly, String command, @TempDir Path folder) {
        try (WebService service = new WebService()) {
            List<String> directives = new ArrayList<>(List.of(
                    SourceFile.in(folder, "source late late:* " + service.url() + "{1} write behind timeout 60")));
            directives.addAll(List.of("--dir", folder.toString(), "--appendonly", appendOnly, "--save", ""));
            for (int run = 0; run < 3; run++) {
                String value = "run " + run;
                try (TestNode node = TestNode.startAt(new Moved(-run * DAY_MS), directives.toArray(String[]::new));
                        Connection client = Connection.raw(node)) {
                    assertThat(client.cli("SET", "late:a", value)).isEqualTo("OK");
                    await().untilAsserted(() -> assertThat(service.rows()).containsEntry("a", value));
                    assertThat(client.cli("SOURCE", "FLUSH", "late")).isEqualTo("OK");
                    client.cli(command);
                    await().until(() -> client.cli("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
                }
            }
        }
    }
}
