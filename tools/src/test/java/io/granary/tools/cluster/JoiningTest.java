package io.granary.tools.cluster;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;

@Tag("system")
class JoiningTest {

    private static final Access ACCESS = Access.within(5000);

    /** A pod that returns after a scale-in joins through its seeds while the rollout adds it. */
    @Simulated
    void aNewcomerMayBeLoadingItsFirstFullSync() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--repl-diskless-sync-delay", "0");
                EmbeddedCluster fresh = EmbeddedCluster.unformed(1, "--key-load-delay", "5000000");
                Links links = new Links(ACCESS)) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode newcomer = fresh.node(0);
            cli(primary, "SET", "key", "value");
            NodeReport member = NodeReport.of(Address.parse(primary.address()), ACCESS);
            Joining joining = new Joining(new Survey(List.of(member)), NodeReport.of(Address.parse(newcomer.address()), ACCESS), links);
            String[] meet = {"CLUSTER", "MEET", Address.LOOPBACK, "" + primary.port(), "" + member.self().busPort()};
            cli(newcomer, meet);
            await().until(() -> cli(newcomer, "CLUSTER", "REPLICATE", primary.id().hex()).equals("OK"));
            await().until(() -> cli(newcomer, meet).contains("LOADING"));

            assertThat(joining.join(Deadline.inSeconds(60))).isTrue();
        }
    }
}
