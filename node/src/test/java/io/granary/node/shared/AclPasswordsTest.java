package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.acl.PasswordHash;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.JedisClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.util.SafeEncoder;

/** Nodes that have no {@code masterauth} or {@code requirepass} in common. */
class AclPasswordsTest {

    private static final String PLAIN = "user default on >one >two ~* &* +@all";
    private static final String HASHED = "--user default on #" + PasswordHash.of("one") + " #" + PasswordHash.of("two") + " ~* &* +@all";
    private static final String APART = "shared-state-apart";

    @Test
    @Tag("system")
    void aPasswordInAUserLineIsEnough(@TempDir Path folder) throws IOException {
        withNodes("--" + PLAIN, "--aclfile " + Files.writeString(folder.resolve("users.acl"), PLAIN), AclPasswordsTest::assertSharing);
    }

    @Test
    void theSecretOfTheBusCompletesAHash() {
        String options = HASHED + " --cluster-bus-secret the-secret-of-this-bus";
        withNodes(options, options + " --masterauth two", AclPasswordsTest::assertSharing);
    }

    @Test
    @Tag("system")
    void nodesWithoutACommonKeyReportItBeforeAnyChange() {
        withNodes(HASHED, HASHED + " --masterauth two", (first, second) -> {
            await().until(() -> isApart(first) && isApart(second));
            first.configSet("masterauth", "two");
            await().until(() -> !isApart(first) && !isApart(second));
        });
    }

    private static boolean isApart(Jedis node) {
        return SafeEncoder.encodeObject(node.sendCommand(() -> SafeEncoder.encode("PROBLEMS"))).toString().contains(APART);
    }

    private static void assertSharing(Jedis first, Jedis second) {
        first.aclSetUser("alice", "on");
        await().until(() -> second.aclUsers().contains("alice"));
        assertThat(second.aclDelUser("alice")).isOne();
        await().until(() -> !first.aclUsers().contains("alice"));
    }

    private static void withNodes(String firstOptions, String secondOptions, BiConsumer<Jedis, Jedis> test) {
        try (EmbeddedCluster one = start(firstOptions); EmbeddedCluster other = start(secondOptions);
                Jedis first = connect(one.node(0)); Jedis second = connect(other.node(0))) {
            // a node that has only hashes cannot prove the password to one that knows it
            second.clusterMeet("127.0.0.1", one.node(0).port());
            await().until(() -> first.clusterNodes().contains(second.clusterMyId())
                    && second.clusterNodes().contains(first.clusterMyId()));
            test.accept(first, second);
        }
    }

    private static EmbeddedCluster start(String options) {
        return EmbeddedCluster.unformed(1, ("--cluster-shared users " + options).split(" "));
    }

    private static Jedis connect(EmbeddedNode node) {
        Jedis client = JedisClients.connection(node.port());
        client.auth("one");
        return client;
    }
}
