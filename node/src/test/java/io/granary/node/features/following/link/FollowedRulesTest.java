package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** A cluster follows a server with compaction rules. It stops rather than lose a rule whose keys would be in different slots. */
@Tag("system")
class FollowedRulesTest {

    @Simulated
    void aRuleAcrossSlotsStopsTheFollowing() {
        assertStops("TS.CREATERULE {a}raw plain AGGREGATION max 10");
    }

    @Simulated
    void aSourceThatLeavesItsSlotStopsTheFollowing() {
        assertStops("RENAME {a}raw {b}raw");
    }

    @Simulated
    void aDestinationThatLeavesItsSlotStopsTheFollowing() {
        assertStops("RENAMENX {a}sums {b}sums");
    }

    private static void assertStops(String request) {
        try (SourceNode source = SourceNode.start("--enable-debug-command", "yes");
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        1, "--cluster-shared", "users functions settings", "--enable-debug-command", "yes")) {
            source.followWith(cluster);
            source.awaitEqual(cluster);
            List.of("TS.CREATE {a}raw", "TS.CREATE {a}old", "TS.CREATERULE {a}raw {a}old AGGREGATION sum 10", "TS.ADD {a}raw 1 5",
                    "RENAME {a}old {a}sums", "TS.ADD {a}raw 10 1", "TS.CREATE {a}plain", "RENAME {a}plain plain")
                    .forEach(each -> assertThat(source.ask(each.split(" ")).isError()).as(each).isFalse());
            source.awaitEqual(cluster);

            assertThat(source.ask(request.split(" ")).isError()).isFalse();
            await().untilAsserted(
                    () -> assertThat(SourceNode.status(cluster.node(0))).contains("the keys of a compaction rule must be in one slot"));
        }
    }
}
