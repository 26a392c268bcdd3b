package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which users can read the passwords in the configuration. */
class RevealedPasswordsTest {

    private static final String SECRET = "correct-horse-0123456789";

    private static Connection userWith(TestNode node, Connection admin, String rule) {
        assertThat(admin.cli("ACL", "SETUSER", "monitor", "on", ">monitor", "+@all", rule)).isEqualTo("OK");
        Connection user = Connection.raw(node);
        assertThat(user.cli("AUTH", "monitor", "monitor")).isEqualTo("OK");
        return user;
    }

    @ParameterizedTest
    @ValueSource(strings = {"requirepass", "masterauth", "PrimaryAuth", "previous-password", "sentinel-requirepass", "cluster-bus-secret",
        "tls-key-file-pass", "tls-client-key-file-pass"})
    void configGetShowsAPasswordOnlyToAUserWhoMayChangeIt(String directive) {
        try (TestNode node = TestNode.start("--masteruser", "nodes"); Connection admin = Connection.raw(node);
                Connection user = userWith(node, admin, "-config|set")) {
            admin.configure(directive, SECRET);
            assertThat(user.cli("CONFIG", "GET", directive)).isEqualTo("(empty array)");
            assertThat(user.cli("CONFIG", "GET", "*")).contains("maxmemory").doesNotContain(SECRET);
            assertThat(user.cli("CONFIG", "GET", "masteruser")).as("the tools protect this user").contains("nodes");
            assertThat(admin.cli("ACL", "SETUSER", "monitor", "+config|set")).isEqualTo("OK");
            assertThat(user.cli("CONFIG", "GET", directive)).contains(SECRET);
        }
    }

    @Test
    void aRenamedConfigCommandShowsPasswordsToAnAdministrator() {
        try (TestNode node = TestNode.start("--rename-command", "CONFIG", "SETTINGS", "--masterauth", SECRET);
                Connection admin = Connection.raw(node)) {
            assertThat(admin.cli("SETTINGS", "GET", "masterauth")).contains(SECRET);
        }
    }

    @Test
    void clusterSharedShowsPasswordsOnlyToAUserWhoMayChangeThem() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); Connection admin = Connection.raw(node);
                Connection user = userWith(node, admin, "-config|set")) {
            admin.configure("timeout", "4321");
            admin.configure("masterauth", SECRET);
            assertThat(admin.cli("CLUSTER", "SHARED")).contains("4321", SECRET);
            assertThat(user.cli("CLUSTER", "SHARED")).contains("4321").doesNotContain(SECRET);
        }
    }
}
