package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Tenant;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shard of the last release knows nothing of a client's key patterns, so the node that merges the reply applies them. */
@Tag("system")
class TenantsWithLastReleaseTest {

    private static final int TENANTS = 2;

    @TempDir
    private Path folder;

    @Test
    void aTenantGetsOnlyItsOwnDataFromAShardOfTheLastRelease() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        Program present = Program.granary(TestLauncher.writeTo(folder));
        List<Program> programs = List.of(present, released, present, released);
        try (TrialCluster cluster = TrialCluster.start(programs, NodePorts.next(programs.size()), folder, 15_000);
                Tenant shop = Tenant.at(cluster.nodes().getFirst().port(), "shop", "~shop:*")) {
            TrialNode old = cluster.nodes().get(1);
            String tag = TrialCluster.tagOf(old);
            for (String tenant : List.of("shop", "rival")) {
                String prefix = tenant + ':' + tag;
                assertThat(old.ask("TS.ADD", prefix + "cpu", 1, 1, "LABELS", "site", "berlin", "owner", tenant)).isEqualTo("1");
                assertThat(old.ask("HSET", prefix + "doc", "t", tenant)).isEqualTo("1");
                assertThat(old.ask("FT.CREATE", prefix + "index", "PREFIX", 1, prefix, "SCHEMA", "t", "TEXT")).isEqualTo("OK");
            }
            shop.run("FT.CREATE mine PREFIX 1 shop: SCHEMA t TEXT");

            assertThat(shop.texts("FT._LIST")).containsExactlyInAnyOrder("mine", "shop:" + tag + "index");
            assertThat(shop.texts("FT.SEARCH mine * NOCONTENT")).containsExactly("1", "shop:" + tag + "doc");
            assertThat(shop.texts("TS.QUERYINDEX site=berlin")).containsExactly("shop:" + tag + "cpu");
            assertThat(shop.texts("TS.QUERYLABELS VALUES owner")).containsExactly("shop");
            assertThat(shop.texts("TS.QUERYLABELS VALUES site")).containsExactly("berlin");
            assertThat(shop.ask("TS.MRANGE - + FILTER site=berlin").items()).hasSize(1);

            TrialNode upgraded = cluster.nodes().getFirst();
            for (int i = 0; i < TENANTS; i++) {
                upgraded.ask("TS.CREATE", "t" + i + TrialCluster.tagOf(upgraded), "LABELS", "site", "oslo");
            }
            for (int i = 0; i < TENANTS; i++) {
                try (Tenant atOldNode = Tenant.at(old.port(), "t" + i, "~t" + i + '*')) {
                    assertThat(atOldNode.texts("TS.QUERYLABELS VALUES site")).containsExactly("oslo");
                }
            }
        }
    }
}
