package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.resps.LibraryInfo;

/** Users, functions and settings that are changed on two nodes while the network between them is cut. */
@GranaryTest(primaries = 3, replicasEach = 0,
        directives = {"--cluster-shared", "users functions settings", "--cluster-node-timeout", "2000"})
@Tag("system")
class SharedStateTest {

    private final TestCluster cluster;

    SharedStateTest(TestCluster cluster) {
        this.cluster = cluster;
    }

    private static <T> T on(EmbeddedNode node, Function<Jedis, T> action) {
        try (Jedis client = new Jedis("127.0.0.1", node.port(), 10_000)) {
            return action.apply(client);
        }
    }

    private static List<String> users(EmbeddedNode node) {
        return on(node, Jedis::aclUsers);
    }

    private static void awaitResult(EmbeddedNode node, String function, String result) {
        await().ignoreExceptions().until(
                () -> on(node, client -> client.fcall(function, List.of(), List.of())), result::equals);
    }

    private static String library(String name, String function, String result) {
        return "#!lua name=" + name + "\nredis.register_function('" + function + "', function() return '" + result + "' end)";
    }

    /** The write lease of the node may end while the command runs. Then the library is loaded, but the reply is UNCONFIRMED. */
    private static void loadOnIsolated(EmbeddedNode node, String library) {
        try {
            on(node, client -> client.functionLoadReplace(library));
        } catch (JedisDataException reply) {
            assertThat(reply).hasMessageStartingWith("UNCONFIRMED");
        }
        List<LibraryInfo> loaded = on(node, Jedis::functionListWithCode);
        assertThat(loaded).extracting(LibraryInfo::getLibraryCode).contains(library);
    }

    /** What a node has: its users, its libraries, and one setting. */
    private static List<Object> state(EmbeddedNode node) {
        return on(node, client -> {
            Map<String, String> libraries = new TreeMap<>();
            client.functionListWithCode().forEach(library -> libraries.put(library.getLibraryName(), library.getLibraryCode()));
            return List.of(client.aclList(), libraries, client.configGet("maxmemory-policy"));
        });
    }

    private void awaitOneState() {
        await().ignoreExceptions().untilAsserted(
                () -> assertThat(cluster.nodes()).extracting(SharedStateTest::state).containsOnly(state(cluster.nodes().getFirst())));
    }

    @Test
    void changesOnBothSidesOfACutEndInTheSameStateEverywhere() {
        EmbeddedNode one = cluster.nodes().get(0);
        EmbeddedNode other = cluster.nodes().get(1);
        on(one, client -> client.aclSetUser("alice", "on", ">first", "+get", "~*"));
        on(one, client -> client.aclSetUser("gone", "on", ">first"));
        on(one, client -> client.functionLoad(library("common", "common", "before")));
        awaitOneState();

        cluster.isolate(one);
        on(one, client -> client.aclSetUser("alice", "+set"));
        on(one, client -> client.aclSetUser("left", "on", ">left"));
        loadOnIsolated(one, library("common", "common", "left"));
        loadOnIsolated(one, library("leftlib", "clash", "left"));
        on(one, client -> client.configSet("maxmemory-policy", "allkeys-lfu"));
        on(other, client -> client.aclSetUser("alice", "resetpass", ">later"));
        on(other, client -> client.aclDelUser("gone"));
        on(other, client -> client.functionLoadReplace(library("common", "common", "right")));
        on(other, client -> client.functionLoad(library("rightlib", "clash", "right")));
        on(other, client -> client.configSet("maxmemory-policy", "allkeys-lru"));
        assertThat(users(one)).contains("gone", "left");
        assertThat(users(other)).doesNotContain("gone", "left");

        cluster.heal();
        cluster.awaitOk();
        await().until(() -> users(one), users -> !users.contains("gone"));
        awaitOneState();

        // the later change of each user, library and setting has won, and what only one side has changed is there
        assertThat(users(one)).containsExactly("alice", "default", "left");
        on(one, client -> client.auth("alice", "later"));
        assertThat(state(one).getLast()).isEqualTo(Map.of("maxmemory-policy", "allkeys-lru"));
        awaitResult(one, "common", "right");
        awaitResult(one, "clash", "right");
    }
}
