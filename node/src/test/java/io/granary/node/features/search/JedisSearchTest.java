package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.JedisClients;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.search.FTCreateParams;
import redis.clients.jedis.search.SearchResult;
import redis.clients.jedis.search.schemafields.NumericField;
import redis.clients.jedis.search.schemafields.TagField;
import redis.clients.jedis.search.schemafields.TextField;

/** A driver for clusters takes the name of an index for a key, and finds the same at each node. */
@Tag("system")
class JedisSearchTest {

    @Test
    void anIndexOfAllSlotsWorksWithJedis() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3);
                RedisClusterClient client = JedisClients.ofCluster(cluster.node(0).port())) {
            assertThat(client.ftCreate("books", FTCreateParams.createParams().prefix("book:"), TextField.of("title"), TagField.of("town")))
                    .isEqualTo("OK");
            for (int i = 0; i < 30; i++) {
                client.hset("book:" + i, Map.of("title", "The old bridge " + i, "town", i % 2 == 0 ? "oslo" : "rome", "price", "" + i));
            }
            SearchResult found = client.ftSearch("books", "bridges @town:{oslo}");
            assertThat(found.getTotalResults()).isEqualTo(15);
            assertThat(client.ftAlter("books", NumericField.of("price"))).isEqualTo("OK");
            assertThat(client.ftSearch("books", "@price:[3 7]").getTotalResults()).isEqualTo(5);
            assertThat(client.ftAliasAdd("shelf", "books")).isEqualTo("OK");
            assertThat(client.ftSearch("shelf", "@price:[3 7]").getTotalResults()).isEqualTo(5);
            assertThat(client.ftInfo("books").get("num_docs").toString()).isEqualTo("30");
            assertThat(client.ftDropIndex("books")).isEqualTo("OK");
            assertThat(client.ftList()).isEmpty();
        }
    }
}
