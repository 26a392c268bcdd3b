package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Only the site that accepts writes uses a source. */
@Tag("system")
final class SourcesAtStandbyTest {

    @Test
    void aStandbyLeavesTheSourceAloneAndContinuesWithHigherVersions(@TempDir Path folder) {
        try (WebService service = new WebService().row("unread", "value");
                EmbeddedCluster first = site(2, folder, service);
                EmbeddedCluster second = site(1, folder, service);
                // this node has a higher config epoch than the standby, and owns the slot of {a}
                Connection active = Connection.raw(first.node(1).port());
                Connection standby = Connection.raw(second.node(0).port())) {
            assertThat(standby.cli("CLUSTER", "FOLLOW", "PAIR", "127.0.0.1", Integer.toString(first.node(0).port()),
                    "STANDBY", "127.0.0.1", Integer.toString(second.node(0).port()))).isEqualTo("OK");
            assertThat(active.cli("SET", "row:{a}sent", "old")).isEqualTo("OK");
            assertThat(active.cli("SOURCE", "FLUSH", "rows")).isEqualTo("OK");
            assertThat(active.cli("SOURCE", "PAUSE", "rows")).isEqualTo("OK");
            assertThat(active.cli("SET", "row:{a}queued", "waits")).isEqualTo("OK");
            assertThat(active.cli("ACL", "SETUSER", "arrived")).isEqualTo("OK");
            await().until(() -> standby.cli("GET", "row:{a}queued").contains("waits")
                    && standby.cli("ACL", "USERS").contains("arrived"));

            assertThat(standby.cli("GET", "row:unread")).contains("is only asked by the cluster that accepts writes");
            assertThat(standby.cli("SOURCE", "FLUSH", "rows")).isEqualTo("OK");
            assertThat(service.count("GET unread")).isZero();
            assertThat(service.rows().values()).containsExactlyInAnyOrder("value", "old");

            assertThat(standby.cli("CLUSTER", "FOLLOW", "STOP")).isEqualTo("OK");
            assertThat(standby.cli("SET", "row:{a}sent", "new")).isEqualTo("OK");
            assertThat(standby.cli("SOURCE", "FLUSH", "rows")).isEqualTo("OK");
            assertThat(service.rows().values()).containsExactlyInAnyOrder("value", "new", "waits");
            assertThat(standby.cli("GET", "row:unread")).contains("value");
        }
    }

    private static EmbeddedCluster site(int nodes, Path folder, WebService service) {
        String[] source = SourceFile.in(folder, "source rows row:* " + service.url() + "{1} write behind timeout 60");
        return EmbeddedCluster.start(nodes, Stream.concat(Stream.of(source),
                Stream.of("--cluster-shared", "users functions settings", "--repl-diskless-sync-delay", "0")).toArray(String[]::new));
    }
}
