package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.kit.Connection;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** An embedded node has no log, but does not keep an internal fault to itself. */
class EmbeddedFaultTest {

    @Test
    void aFatalFaultIsPrinted() {
        PrintStream original = System.err;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--enable-debug-command", "yes");
                Connection client = Connection.raw(cluster.node(0).port())) {
            String name = "Granary node " + cluster.node(0).port();
            assertThat(printed.toString(StandardCharsets.UTF_8)).doesNotContain(name);

            client.request("DEBUG", "PANIC");

            await().untilAsserted(() -> assertThat(printed.toString(StandardCharsets.UTF_8))
                    .contains(name, "internal fault", "java.lang.AssertionError: called by DEBUG PANIC"));
        } finally {
            System.setErr(original);
        }
    }
}
