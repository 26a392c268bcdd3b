package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.cluster.NodePermission;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.NodeUser;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import org.junit.jupiter.api.Tag;

/** {@code check} and {@code status} name the permissions that {@code masteruser} lacks. */
class NodeUserTest {

    @Simulated
    @Tag("system")
    void theAdviceGrantsWhatIsMissingOnAnyNode() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, NodeUser.allowing(NodePermission.SHARED_STATE))) {
            String address = cluster.node(0).address();
            Run.expecting(ExitCode.OK, "check", address, "--replicas", "0");
            OneRequest.ask(cluster.node(1), "TS.ADD", "{a}", "1", "20", "LABELS", "kind", "heat");
            assertThat(OneRequest.ask(cluster.node(0), "FT.CREATE", "books", "SCHEMA", "town", "TAG")).isEqualTo("OK");

            String advice = "granary call " + address + " ACL SETUSER nodes '+cluster|search' '~*' '+cluster|series'";
            await().untilAsserted(() -> assertThat(Run.of("status", address).out()).contains(advice));
            Run check = Run.of("check", address, "--replicas", "0");
            assertThat(check.code()).isNotEqualTo(ExitCode.OK);
            assertThat(check.out()).contains("(for label queries, cluster-wide indexes)", advice);

            Run.following(advice.replace("'", ""));
            Run.expecting(ExitCode.OK, "check", address, "--replicas", "0");
            assertThat(OneRequest.cli(cluster.node(0), "TS.MGET", "FILTER", "kind=heat")).contains("{a}");
        }
    }
}
