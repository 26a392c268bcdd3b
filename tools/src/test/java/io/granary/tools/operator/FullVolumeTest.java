package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** An operator ignores the warning about the volume of a primary, and then recovers as {@code docs/operating/disk-space.md} says. */
@Tag("system")
class FullVolumeTest extends WithOperator {

    private static final String VALUE = "x".repeat(500_000);

    @Simulated
    void aPrimaryWithAFullVolumeFailsOverAndResynchronizes() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 3, 1)) {
            SimulatedServer primary = site.shards().getFirst().getFirst();
            SimulatedServer replica = site.shards().getFirst().getLast();
            Site.call(primary.port(), "CONFIG", "SET", "rdbcompression", "no");
            primary.disk().capacity(primary.folder(), VALUE.length() * 5L / 2);
            Site.call(primary.port(), "SET", "{b}kept", VALUE);
            await().pollInterval(Duration.ofSeconds(1)).untilAsserted(() ->
                    assertThat(granary("status", primary)).contains("is low on disk space", "expand the volume"));

            primary.fullDisk(true);
            assertThatThrownBy(() -> Site.call(primary.port(), "SET", "{b}late", "1")).hasMessageContaining("No space left");
            granary("failover", replica);
            primary.kill();
            Set<String> kept = new HashSet<>(primary.disk().list(primary.folder()));
            kept.removeAll(Set.of("appendonlydir", "dump.rdb"));
            primary.disk().erase(primary.folder(), kept);
            primary.start();

            await().until(() -> Site.call(primary.port(), "INFO", "replication").text().contains("master_link_status:up"));
            granary("failover", primary);
            assertThat(Site.call(primary.port(), "GET", "{b}kept").text()).hasSameSizeAs(VALUE);
        }
    }

    private static String granary(String subcommand, SimulatedServer node) {
        return Run.expecting(0, subcommand, node.address(), "-a", Site.OLD_PASSWORD).out();
    }
}
