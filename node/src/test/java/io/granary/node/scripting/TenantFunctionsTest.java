package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.Tenant;
import io.granary.node.kit.TestNode;
import io.granary.persistence.rdb.FunctionsPayload;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The function libraries that a user with key patterns can see and change. */
class TenantFunctionsTest {

    private static final String PATTERNS = "~shop:* ~mall_* %R~common";

    private static String library(String name, String function) {
        return "#!lua name=" + name + "\nredis.register_function{function_name='" + function
                + "', flags={'no-writes'}, callback=function(keys) while keys[1] do end return 1 end}";
    }

    private static void load(Connection client, String name, String function) {
        assertThat(client.ask("FUNCTION", "LOAD", "REPLACE", library(name, function)).text()).isEqualTo(name);
    }

    private static List<String> libraries(Connection client) {
        return client.ask("FUNCTION", "LIST").items().stream().map(library -> library.items().get(1).text()).sorted().toList();
    }

    private static Frame restore(Connection client, Frame payload, String policy) {
        List<byte[]> request = new ArrayList<>(ClusterConnection.request("FUNCTION", "RESTORE", policy));
        request.add(2, ((Frame.Bulk) payload).bytes());
        return client.ask(request);
    }

    @Test
    @Tag("system")
    void aRestoredLibraryHasFiveSecondsToLoad() {
        try (TestNode node = TestNode.start(); Connection client = node.connect(); Arena arena = Arena.ofConfined()) {
            byte[] endless = "#!lua name=shop\nwhile true do end".getBytes(StandardCharsets.US_ASCII);
            byte[] payload = FunctionsPayload.of(List.of(endless), false, arena).toArray(ValueLayout.JAVA_BYTE);
            long begunNanos = System.nanoTime();
            assertThat(restore(client, new Frame.Bulk(payload), "APPEND").text()).contains("FUNCTION LOAD timeout");
            assertThat(Duration.ofNanos(System.nanoTime() - begunNanos)).isGreaterThan(Duration.ofSeconds(5));
        }
    }

    private static void assertIsolation(Tenant shop) {
        load(shop.operator(), "rival", "rival_checkout");
        load(shop.operator(), "common", "sum");
        load(shop.client(), "shop", "shop_checkout");
        load(shop.client(), "mall_orders", "mall_count");
        await().until(() -> libraries(shop.operator()).size() == 4);
        assertThat(libraries(shop.client())).containsExactly("common", "mall_orders", "shop");
        assertThat(shop.client().cli("FUNCTION", "LIST", "LIBRARYNAME", "r*", "WITHCODE")).isEqualTo("(empty array)");
        assertThat(shop.client().cli("FUNCTION", "DUMP")).contains("common").doesNotContain("rival");
        assertThat(shop.client().cli("FUNCTION", "STATS")).contains("(integer) 3").doesNotContain("(integer) 4");

        shop.isRefused("FUNCTION DELETE rival", "FUNCTION DELETE common", "FUNCTION DELETE missing", "FUNCTION FLUSH");
        for (String code : List.of(library("rival", "shop_f"), library("common", "shop_f"), library("shop", "rival_next"))) {
            shop.isRefused(List.of("FUNCTION", "LOAD", "REPLACE", code));
        }
        assertThat(restore(shop.client(), shop.operator().ask("FUNCTION", "DUMP"), "REPLACE").text()).startsWith("NOPERM");

        shop.prepare("FUNCTION DELETE common");
        await().until(() -> libraries(shop.client()).size() == 2);
        Frame own = shop.ask("FUNCTION DUMP");
        assertThat(restore(shop.client(), own, "FLUSH").text()).startsWith("NOPERM");
        shop.run("FUNCTION DELETE shop");
        assertThat(restore(shop.client(), own, "REPLACE").text()).isEqualTo("OK");
        await().untilAsserted(() -> assertThat(libraries(shop.operator())).containsExactly("mall_orders", "rival", "shop"));
    }

    @Test
    void aUserSeesAndChangesOnlyTheLibrariesOfItsPatterns() throws IOException {
        try (TestNode node = TestNode.start(); Tenant shop = Tenant.at(node.port(), "shop", PATTERNS)) {
            assertIsolation(shop);
            shop.run("MULTI", "FUNCTION DELETE rival");
            shop.isRefused("EXEC");
            assertThat(shop.ask("FCALL rival_checkout 0").text()).isEqualTo("1");
        }
    }

    @Test
    @Tag("system")
    void aReplicaForwardsOnlyWhatItsClientMayChange() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1);
                Tenant shop = Tenant.at(cluster.node(1).port(), "shop", PATTERNS)) {
            assertIsolation(shop);
        }
    }

    @Test
    void aSelectorGrantsAllLibrariesWithoutAnyKey() throws IOException {
        try (TestNode node = TestNode.start(); Tenant shop = Tenant.at(node.port(), "shop", "~shop:* (+function ~*)")) {
            load(shop.client(), "rival", "any");
            assertThat(libraries(shop.client())).containsExactly("rival");
            shop.run("FUNCTION FLUSH");
            shop.isRefused("GET rival");
        }
    }

    @Test
    void aUserNeitherSeesNorKillsTheFunctionThatAnotherOneRuns() throws IOException {
        try (TestNode node = TestNode.start("--busy-reply-threshold", "1");
                Tenant shop = Tenant.at(node.port(), "shop", "~shop:*");
                Tenant rival = Tenant.at(node.port(), "rival", "~rival:*");
                Tenant colleague = Tenant.at(node.port(), "rival", "~rival:*")) {
            load(rival.client(), "rival", "rival_loop");
            rival.client().request("FCALL", "rival_loop", "1", "rival:token");
            await().until(() -> colleague.client().cli("FUNCTION", "STATS").contains("rival:token"));
            assertThat(shop.client().cli("FUNCTION", "STATS")).contains("running_script").doesNotContain("rival");
            assertThat(shop.ask("FUNCTION KILL").text()).startsWith("NOPERM");
            assertThat(shop.ask("SCRIPT KILL").text()).startsWith("NOPERM");
            colleague.run("FUNCTION KILL");
            assertThat(rival.client().frame().text()).contains("killed");
            assertThat(shop.operator().cli("ACL", "LOG")).contains("function|kill");
        }
    }
}
