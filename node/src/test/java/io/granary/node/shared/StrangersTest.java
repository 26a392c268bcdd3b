package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.acl.PasswordHash;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.JedisClients;
import io.granary.node.shared.ClusterKeys.Key;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.SafeEncoder;

/** Nodes without the password that an operator adds to a cluster that shares its users and has a password. */
@Timeout(300)
class StrangersTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String PASSWORD = "correct-horse";
    private static final String[] SHARED = {"--cluster-shared", "users functions settings"};
    /** So many requests of two members include one that was sent after the latest change. */
    private static final int ENOUGH_REQUESTS = 4;

    private static String[] withPassword(String password) {
        return Stream.concat(Stream.of(SHARED), Stream.of("--requirepass", password, "--masterauth", password)).toArray(String[]::new);
    }

    private static <T> T on(EmbeddedNode node, String password, Function<Jedis, T> action) {
        try (Jedis client = JedisClients.connection(node.port())) {
            if (!password.isEmpty()) {
                client.auth(password);
            }
            return action.apply(client);
        }
    }

    private static String refusal(EmbeddedNode node, Function<Jedis, ?> action) {
        try {
            on(node, "", action);
            return "";
        } catch (JedisDataException refused) {
            return refused.getMessage();
        }
    }

    @Test
    @Tag("system")
    void aStrangerWithItsOwnDocumentCreatesNoUserAndLearnsNoPassword() throws IOException {
        SharedDocument document = SharedDocument.of(List.of(new SharedEntry(
                SharedKind.USER.word(), "mallory", new Stamp(1L << 50, 1), List.of("on nopass sanitize-payload ~* &* +@all"))));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, withPassword(PASSWORD));
                EmbeddedCluster others = EmbeddedCluster.unformed(1, SHARED); StrangePort port = new StrangePort(document)) {
            EmbeddedNode stranger = others.node(0);
            on(stranger, "", client -> client.configSet("cluster-announce-port", Integer.toString(port.port())));
            on(cluster.node(0), PASSWORD, client -> client.clusterMeet("127.0.0.1", stranger.port()));
            on(cluster.node(0), PASSWORD, client -> client.aclSetUser("alice", "on"));
            await().atMost(PATIENCE).until(() -> port.heard().split("EXCHANGE", -1).length > ENOUGH_REQUESTS);

            assertThat(port.heard()).doesNotContain(PASSWORD).doesNotContain("AUTH").doesNotContain("alice");
            for (EmbeddedNode member : cluster.nodes()) {
                assertThat(on(member, PASSWORD, Jedis::aclUsers)).doesNotContain("mallory");
            }
            assertThat(on(stranger, "", Jedis::aclUsers)).containsExactly("default");
        }
    }

    @Test
    @Tag("system")
    void aNodeWithAWrongPasswordNeitherGetsNorGivesUsers() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, withPassword(PASSWORD));
                EmbeddedCluster others = EmbeddedCluster.unformed(1, withPassword("guess"))) {
            EmbeddedNode stranger = others.node(0);
            on(cluster.node(0), PASSWORD, client -> client.clusterMeet("127.0.0.1", stranger.port()));
            on(stranger, "guess", client -> client.clusterMeet("127.0.0.1", cluster.node(0).port()));
            on(cluster.node(0), PASSWORD, client -> client.aclSetUser("alice", "on"));
            on(stranger, "guess", client -> client.aclSetUser("mallory", "on"));
            for (EmbeddedNode member : cluster.nodes()) {
                await().atMost(PATIENCE).until(() -> on(member, PASSWORD, Jedis::aclUsers).contains("alice"));
                on(member, PASSWORD, Jedis::aclLogReset);
                on(stranger, "guess", Jedis::aclLogReset);
                // both sides ask in vain
                await().atMost(PATIENCE).until(() -> hasRefused(member, PASSWORD) && hasRefused(stranger, "guess"));
                assertThat(on(member, PASSWORD, Jedis::aclUsers)).containsExactly("alice", "default");
            }
            assertThat(on(stranger, "guess", Jedis::aclUsers)).containsExactly("default", "mallory");
        }
    }

    @Test
    void theHashOfThePasswordOpensNothing() {
        String hash = PasswordHash.of(PASSWORD);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, withPassword(PASSWORD))) {
            EmbeddedNode node = cluster.node(0);
            Key real = new Key("default", hash, PASSWORD, false);
            assertThat(exchange(node, real.secret())).isEmpty();
            assertThat(exchange(node, hash.getBytes(StandardCharsets.US_ASCII))).startsWith("NOAUTH");
            assertThat(exchange(node, new Key("default", hash, hash, false).secret())).startsWith("NOAUTH");
            on(node, PASSWORD, client -> client.aclSetUser("default", "resetpass", ">another"));
            assertThat(exchange(node, real.secret())).as("masterauth alone, after it was revoked").startsWith("NOAUTH");
        }
    }

    private static String exchange(EmbeddedNode node, byte[] secret) {
        return refusal(node, client -> client.sendCommand(Protocol.Command.CLUSTER, SafeEncoder.encode("EXCHANGE"),
                SafeEncoder.encode("default"), Seal.ofRequest(secret, node.id()).close(new byte[0])));
    }

    private static boolean hasRefused(EmbeddedNode node, String password) {
        return on(node, password, client -> client.aclLog()).stream().anyMatch(entry -> entry.getObject().equals("cluster|exchange"));
    }

    @Test
    void anybodyWithoutAProofGetsTheErrorOfClientsThatHaveNotLoggedIn() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, withPassword(PASSWORD))) {
            for (String user : List.of("default", "nobody")) {
                assertThat(refusal(cluster.node(0), client -> client.sendCommand(
                        Protocol.Command.CLUSTER, "EXCHANGE", user, "x".repeat(100)))).isEqualTo("NOAUTH Authentication required.");
            }
            assertThat(refusal(cluster.node(0), client -> client.sendCommand(Protocol.Command.CLUSTER, "SHARED")))
                    .isEqualTo("NOAUTH Authentication required.");
        }
    }

    @Test
    @Tag("system")
    void clientsOfANewNodeWaitUntilItHasTheUsersOfTheCluster() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, withPassword(PASSWORD));
                EmbeddedCluster others = EmbeddedCluster.unformed(1, SHARED)) {
            EmbeddedNode newcomer = others.node(0);
            on(cluster.node(0), PASSWORD, client -> client.aclSetUser("alice", "on", ">x", "+ping"));
            on(cluster.node(0), PASSWORD, client -> client.clusterMeet("127.0.0.1", newcomer.port()));
            // it cannot get the users yet, because it does not know the password
            await().atMost(PATIENCE).until(() -> refusal(newcomer, Jedis::ping).startsWith("LOADING"));
            assertThat(on(newcomer, "", client -> client.info("persistence")).lines()).contains("loading:1", "loading_eta_seconds:1");
            assertThat(on(newcomer, "", Jedis::clusterMyId)).hasSize(40);
            on(newcomer, "", client -> client.configSet("masterauth", PASSWORD));
            await().atMost(PATIENCE).until(() -> refusal(newcomer, client -> client.auth("alice", "x")).isEmpty());
            await().atMost(PATIENCE).until(() -> refusal(newcomer, Jedis::ping).isEmpty());
        }
    }

    @Simulated
    @Tag("system")
    void aNewNodeThatCannotLogInSaysHowItsWaitEnds() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, withPassword(PASSWORD));
                EmbeddedCluster others = EmbeddedCluster.unformed(1, SHARED);
                Connection newcomer = Connection.raw(others.node(0).port()); Connection member = Connection.raw(cluster.node(0).port())) {
            member.ask("AUTH", PASSWORD);
            assertThat(member.cli("ACL", "SETUSER", "alice", "on")).isEqualTo("OK");
            member.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(others.node(0).port()));
            await().until(() -> newcomer.cli("PROBLEMS").contains("arriving"));
            assertThat(newcomer.cli("PROBLEMS")).contains("15 seconds", "CONFIG SET masterauth");

            await().atMost(Duration.ofSeconds(15)).until(() -> newcomer.cli("PING").equals("PONG"));
            assertThat(newcomer.cli("ACL", "USERS")).isEqualTo("1) \"default\"");
        }
    }
}
