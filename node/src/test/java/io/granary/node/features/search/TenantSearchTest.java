package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Tenant;
import io.granary.node.kit.TestNode;
import io.granary.node.shards.SlotQuestion;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.NameFilter;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The indexes, aliases and dictionaries that a user with key patterns can see and change. */
class TenantSearchTest {

    /** @param tag replaces each {@code #}; a hash tag puts the indexes and dictionaries of a cluster into one slot */
    private static String[] with(String tag, String... requests) {
        return Stream.of(requests).map(request -> request.replace("#", tag)).toArray(String[]::new);
    }

    private static void assertIsolation(Tenant shop, String tag) {
        shop.prepare(with(tag, "FT.CREATE #rival PREFIX 1 rival:# SCHEMA t TEXT", "FT.ALIASADD #live #rival",
                "FT.DICTADD rival:#words rivalry", "FT.CREATE #books PREFIX 1 book:# SCHEMA t TEXT", "FT.ALIASADD #library #books",
                "FT.DICTADD book:#words novel", "FT.CREATE #both PREFIX 2 shop:# rival:# SCHEMA t TEXT"));
        shop.run(with(tag, "FT.CREATE #mine PREFIX 1 shop:# SCHEMA t TEXT", "FT.ALTER #mine SCHEMA ADD u TAG", "FT.SYNUPDATE #mine g a b",
                "FT.ALIASADD #own #mine", "FT.ALIASUPDATE #own #mine", "FT.ALIASDEL #own", "FT.DICTADD shop:#words acorn oak",
                "FT.DICTDEL shop:#words oak", "FT.SPELLCHECK #mine acorm TERMS INCLUDE shop:#words TERMS EXCLUDE book:#words",
                "FT.SEARCH #library *", "FT.SYNDUMP #books", "FT.ALIASLIST #books"));
        assertThat(shop.texts("FT._LIST")).containsExactlyInAnyOrder(tag + "mine", tag + "books");
        assertThat(shop.texts("FT.DICTDUMP shop:" + tag + "words")).containsExactly("acorn");
        assertThat(shop.texts("FT.DICTDUMP book:" + tag + "words")).containsExactly("novel");

        // what the user may not read
        shop.isRefused(with(tag, "FT.SEARCH #live *", "FT.INFO #live", "FT.AGGREGATE #both *", "FT.TAGVALS #rival t", "FT.SYNDUMP #rival",
                "FT.DICTDUMP rival:#words", "FT.DICTDUMP rival:#missing", "FT.SPELLCHECK #mine rivalr TERMS INCLUDE rival:#words",
                "FT.SPELLCHECK #mine rivalry TERMS EXCLUDE rival:#words", "FT.CREATE #spy PREFIX 1 rival:# SCHEMA t TEXT",
                "FT.CREATE #empty PREFIX 0 SCHEMA t TEXT"));
        // what it may only read
        shop.isRefused(with(tag, "FT.DROPINDEX #books", "FT.DROPINDEX #library DD", "FT.ALTER #books SCHEMA ADD u TAG",
                "FT.SYNUPDATE #books g a b", "FT.ALIASADD #other #books", "FT.ALIASUPDATE #library #mine", "FT.ALIASDEL #library",
                "FT.ALIASUPDATE #books #mine", "FT.DICTADD book:#words x", "FT.DICTDEL book:#words novel",
                "FT.CREATE #eraser PREFIX 1 book:# TEMPORARY 1 SCHEMA t TEXT"));
        shop.run(with(tag, "FT.DROPINDEX #mine DD", "FT.CREATE #view PREFIX 1 book:# SCHEMA t TEXT"));
        assertThat(shop.operator().ask("FT._LIST").items()).map(Frame::text)
                .containsExactlyInAnyOrder(with(tag, "#rival", "#books", "#both", "#view"));
    }

    @Test
    void aSingleNodeIsolatesTenantsAlsoInScriptsAndTransactions() throws IOException {
        try (TestNode node = TestNode.start(); Tenant shop = Tenant.at(node.port(), "shop", "~shop:* %R~book:*")) {
            assertIsolation(shop, "");
            assertThat(shop.client().ask("EVAL", "return redis.call('FT._LIST')", "0").items()).map(Frame::text)
                    .containsExactlyInAnyOrder("books", "view");
            shop.isRefused(List.of("EVAL", "return redis.call('FT.DICTDUMP', 'rival:words')", "0"));
            shop.run("MULTI", "FT.DROPINDEX books");
            shop.isRefused("EXEC");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{t}"})
    void aClusterIsolatesTenants(String tag) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1);
                Tenant shop = Tenant.at(cluster.node(0).port(), "shop", "~shop:* %R~book:*")) {
            assertIsolation(shop, tag);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{t}"})
    void aSelectorWithoutSearchCommandsGrantsNoIndex(String tag) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1);
                Tenant shop = Tenant.at(cluster.node(0).port(), "shop", "~shop:* (~book:* +hset)")) {
            shop.prepare(with(tag, "FT.CREATE #books PREFIX 1 book:# SCHEMA t TEXT", "FT.DICTADD book:#words novel"));
            shop.run(with(tag, "FT.CREATE #mine PREFIX 1 shop:# SCHEMA t TEXT"));
            shop.isRefused(with(tag, "FT.CREATE #spy PREFIX 1 book:# SCHEMA t TEXT", "FT.SEARCH #books *", "FT.DICTDUMP book:#words",
                    "FT.SPELLCHECK #mine novem TERMS INCLUDE book:#words"));
            assertThat(shop.texts("FT._LIST")).containsExactlyInAnyOrder(tag + "mine", tag + "books");
        }
    }

    @Test
    @Tag("system")
    void theStandalonePortIsolatesTenantsAtANodeThatForwards() throws IOException {
        int port = NodePorts.next();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2); Connection forwarding = Connection.to(cluster.node(1).port())) {
            try (Connection owner = Connection.to(cluster.node(0).port())) {
                owner.configure("standalone-port", Integer.toString(NodePorts.next()));
            }
            forwarding.configure("standalone-port", Integer.toString(port));
            try (Tenant shop = Tenant.at(port, "shop", "~shop:* %R~book:*")) {
                assertIsolation(shop, "");
                shop.prepare("TS.CREATE shop:cpu LABELS site berlin", "TS.CREATE rival:cpu LABELS site berlin");
                assertThat(shop.texts("TS.QUERYINDEX site=berlin")).containsExactly("shop:cpu");
            }
        }
    }

    /** The name of an index may denote another one at the shard, if it was dropped and created again meanwhile. */
    @ParameterizedTest
    @ValueSource(strings = {"FT.SEARCH rival *", "FT.DROPINDEX rival DD"})
    void aShardAppliesThePatternsOfTheClient(String request) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); Tenant node = Tenant.at(cluster.node(0).port(), "node", "~* +cluster")) {
            node.prepare("FT.CREATE rival PREFIX 1 rival: SCHEMA t TEXT", "HSET rival:1 t secret");
            SlotQuestion question = new SlotQuestion(SlotSet.ALL, false, NameFilter.of(List.of("shop:*")));
            assertThat(node.ask("CLUSTER SEARCH " + question + "  " + request).items().getLast().text()).startsWith("NOPERM");
            assertThat(node.ask("EXISTS rival:1").text()).isEqualTo("1");
        }
    }

    @Test
    @Tag("system")
    void aReplicaAppliesThePermissionsOfItsClient() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1);
                Tenant shop = Tenant.at(cluster.node(1).port(), "shop", "~shop:* %R~book:*")) {
            assertIsolation(shop, "");
        }
    }

    @Test
    @Tag("system")
    void otherShardsListOnlyTheUsersIndexesOfSingleSlots() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2);
                Tenant here = Tenant.at(cluster.node(0).port(), "shop", "~shop:*");
                Tenant there = Tenant.at(cluster.node(1).port(), "rival", "~rival:*")) {
            here.prepare(with("{b}", "FT.CREATE #1 PREFIX 1 shop:# SCHEMA t TEXT", "FT.CREATE #2 PREFIX 1 rival:# SCHEMA t TEXT"));
            there.prepare(with("{a}", "FT.CREATE #1 PREFIX 1 shop:# SCHEMA t TEXT", "FT.CREATE #2 PREFIX 1 rival:# SCHEMA t TEXT"));
            assertThat(here.texts("FT._LIST")).containsExactlyInAnyOrder("{a}1", "{b}1");
            assertThat(there.texts("FT._LIST")).containsExactlyInAnyOrder("{a}2", "{b}2");
            assertThat(here.ask("FT.CREATE {a}2 PREFIX 1 shop: SCHEMA t TEXT").text()).isEqualTo("Index already exists");
        }
    }
}
