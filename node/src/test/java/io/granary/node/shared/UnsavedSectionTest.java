package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code INFO unsaved} names what a restart would lose, and nothing else. */
class UnsavedSectionTest {

    private static void assertUnsaved(Connection client, String settings, int users) {
        assertThat(client.ask("INFO", "unsaved").text().lines())
                .containsExactly("# Unsaved", "unsaved_settings:" + settings, "unsaved_users:" + users);
    }

    private static void order(Connection client, String command) {
        assertThat(client.ask(command.split(" ")).isError()).as(command).isFalse();
    }

    @Test
    @Tag("system")
    void changesCountUntilTheyAreTakenBack() {
        try (TestNode node = TestNode.start("--timeout", "500"); Connection client = node.connect()) {
            assertUnsaved(client, "", 0);

            order(client, "CONFIG SET timeout 600 last-backup 17");
            order(client, "CONFIG SET timeout 700");
            order(client, "ACL SETUSER shop on nopass");
            assertUnsaved(client, "timeout", 1);

            order(client, "CONFIG SET timeout 500");
            order(client, "ACL DELUSER shop");
            assertUnsaved(client, "", 0);
        }
    }

    @Test
    void aRewriteSavesTheSettings(@TempDir Path folder) throws IOException, BadValueException {
        Configuration configuration = Configuration.of(Files.writeString(folder.resolve("node.conf"), "timeout 500\n").toString());
        configuration.set(List.of("timeout", "600"), true);
        configuration.rewrite();
        assertThat(configuration.unsaved()).isEmpty();

        configuration.set(List.of("timeout", "500"), true);
        assertThat(configuration.unsaved()).containsExactly("timeout");
    }

    @Test
    void theAclFileSavesChangedAndDeletedUsers(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("users.acl"), "user shop on nopass\nuser mail on nopass\n");
        try (TestNode node = TestNode.start("--aclfile", file.toString()); Connection client = node.connect()) {
            assertUnsaved(client, "", 0);

            order(client, "ACL SETUSER shop +get");
            order(client, "ACL DELUSER mail");
            assertUnsaved(client, "", 2);

            order(client, "ACL SAVE");
            assertUnsaved(client, "", 0);
        }
    }

    @Test
    void whatTheClusterSharesIsSaved() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 0, "--cluster-shared", "users", "settings");
                Connection client = Connection.to(cluster.node(0).port())) {
            order(client, "CONFIG SET maxmemory-policy allkeys-lru maxmemory 100mb");
            order(client, "ACL SETUSER shop on nopass");

            assertUnsaved(client, "maxmemory", 0);
        }
    }
}
