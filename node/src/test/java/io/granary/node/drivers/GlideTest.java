package io.granary.node.drivers;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Valkey GLIDE reads from the replica in its own availability zone. */
@Tag("system")
class GlideTest {

    private static final int READS = 50;
    private static final Pattern GETS = Pattern.compile("cmdstat_get:calls=(\\d+)");

    private static int gets(EmbeddedNode node) {
        Matcher found = GETS.matcher(cli(node, "INFO", "commandstats"));
        return found.find() ? Integer.parseInt(found.group(1)) : 0;
    }

    private static String read(Path module, EmbeddedNode any, String zone) throws IOException, InterruptedException {
        Process client = new ProcessBuilder(Programs.find("node").toString(), "src/test/resources/clients/glide-reader.js",
                module.toString(), Integer.toString(any.port()), zone, "key", Integer.toString(READS)).redirectErrorStream(true).start();
        String printed = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(client.waitFor()).as(printed).isZero();
        return printed.strip();
    }

    @Test
    void itReadsFromItsOwnZone() throws IOException, InterruptedException {
        Path module = Programs.installed("glide/node_modules/@valkey/valkey-glide");
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 2)) {
            String[] zones = {"eu-1a", "eu-1b", "eu-1c"};
            for (int i = 0; i < zones.length; i++) {
                assertThat(cli(cluster.node(i), "CONFIG", "SET", "availability-zone", zones[i])).isEqualTo("OK");
            }
            assertThat(cli(cluster.node(0), "SET", "key", "value")).isEqualTo("OK");
            for (EmbeddedNode node : cluster.nodes()) {
                // a client gets only replicas that have data, and their zones with them
                await().untilAsserted(() -> assertThat(cli(node, "CLUSTER", "SLOTS")).contains(zones));
            }
            for (int nearest = 1; nearest < zones.length; nearest++) {
                assertThat(read(module, cluster.node(0), zones[nearest])).isEqualTo("value");
                assertThat(gets(cluster.node(nearest))).isEqualTo(READS);
            }
            assertThat(gets(cluster.node(0))).isZero();
        }
    }
}
