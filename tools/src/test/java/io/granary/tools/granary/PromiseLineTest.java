package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** The line "Promise" and the exit code of {@code status} say no more than is true. */
@Tag("system")
class PromiseLineTest extends EmbeddedStories {

    private String any;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(1, 1, "--cluster-shared", "");
        any = cluster.node(0).address();
        awaitLine("linearizable; each write is on two nodes, in memory only");
    }

    private void awaitLine(String end) {
        await().untilAsserted(() -> assertThat(Run.of("promise", any).firstLine()).endsWith(end));
    }

    private void set(String directive, String value) {
        Run.expecting(0, "call", any, "CONFIG", "SET", directive, value);
    }

    @Simulated
    void itSaysWhenAWriteIsOnDisk() {
        set("appendfsync", "everysec");
        set("appendonly", "yes");
        awaitLine("two nodes, in memory, and on disk about a second later");
        set("appendfsync", "always");
        awaitLine("two nodes, on disk");
        set("no-appendfsync-on-rewrite", "yes");
        awaitLine("two nodes, in memory, and on disk at no fixed time");
    }

    @Simulated
    void aReplicaWithWeakerPersistenceIsNamed() throws IOException {
        tell(0, "CONFIG", "SET", "appendonly", "yes", "appendfsync", "always");
        awaitLine("in memory only; the persistence of " + cluster.node(1).address() + " is weaker than that of the primary");

        Run.following(Run.expecting(0, "check", any).out().lines().filter(line -> line.contains("weaker")).findFirst().orElseThrow());

        awaitLine("two nodes, on disk");
    }

    @Simulated
    void aSilentNodeIsNoCopy() {
        cluster.node(1).pause();
        assertThat(Run.expecting(3, "promise", any, "--timeout", "0.5").out()).contains("falls short", "one copy");
        cluster.node(1).resume();
        cluster.node(0).stop();
        assertThat(Run.expecting(3, "promise", cluster.node(1).address()).out())
                .contains(any + " does not answer, and may have the only copy");
    }

    @Simulated
    void statusFailsWhileWritesAreRefused() throws IOException {
        set("min-replicas-to-write", "2");
        await().until(() -> Run.of("status", any).out().startsWith("Writes are refused"));

        assertThat(Run.expecting(3, "status", any, "--json").json().get("ok").asBoolean()).isFalse();
        assertThat(Run.expecting(3, "top", any, "--once").out()).contains("not ok");
    }
}
