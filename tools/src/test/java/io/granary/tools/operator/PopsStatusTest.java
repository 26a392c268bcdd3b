package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.kit.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class PopsStatusTest {

    @Test
    void statusShowsAtLeastOnceOnlyIfEachNodeHasIt() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1, "--cluster-shared", "users")) {
            String any = cluster.node(0).address();
            assertThat(Run.expecting(0, "status", any).out()).contains("Pops: at-most-once; ");
            enable(cluster.node(0));
            assertThat(Run.expecting(0, "status", any).out())
                    .contains("Pops: mixed; pop-delivery at-least-once is missing on " + cluster.node(1).address());
            enable(cluster.node(1));
            assertThat(Run.expecting(0, "status", any, "--json").json().get("pops")).hasToString("\"at-least-once\"");
        }
    }

    private static void enable(EmbeddedNode node) {
        try (Connection operator = Connection.raw(node.port())) {
            operator.configure("pop-delivery", "at-least-once");
        }
    }
}
