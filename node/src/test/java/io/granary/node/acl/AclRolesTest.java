package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.modules.DataCommands;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.slots.command.CommandTable;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Roles for connected clients, in files, and in a cluster. The transcript {@code acl-roles.txt} has the commands. */
class AclRolesTest {

    @TempDir
    private Path directory;

    private static void run(Connection client, String... commands) {
        for (String command : commands) {
            assertThat(client.cli(command.split(" "))).as(command).doesNotStartWith("(error)");
        }
    }

    @Test
    void aChangeOfARoleAppliesToConnectedClientsAtOnce() {
        try (TestNode node = TestNode.start(); Connection admin = node.connect(); Connection ann = node.connect();
                Connection subscriber = Connection.raw(node)) {
            run(admin, "ACL SETROLE app ~* &news +@all", "ACL SETUSER ann on nopass role=app");
            run(ann, "AUTH ann x", "SET a 1", "MULTI", "SET a 2");
            run(subscriber, "AUTH ann x", "SUBSCRIBE news");
            String digest = admin.cli("ACL", "DIGEST");

            run(admin, "ACL SETROLE app -set resetchannels");

            assertThat(ann.cli("EXEC")).contains("NOPERM");
            assertThat(ann.cli("GET", "a")).isEqualTo("\"1\"");
            assertThat(subscriber.rest()).isEmpty();
            assertThat(admin.cli("ACL", "DIGEST")).isNotEqualTo(digest);
        }
    }

    @Test
    void anAclFileHasRolesBeforeOrAfterTheirUsers() throws IOException {
        Path file = Files.writeString(directory.resolve("users.acl"), "# the shop\nuser app on nopass role=app\nrole app ~app:* +get\n");
        try (TestNode node = TestNode.start("--aclfile", file.toString()); Connection client = node.connect()) {
            assertThat(client.cli("ACL", "DRYRUN", "app", "GET", "app:1")).isEqualTo("OK");
            String digest = client.cli("ACL", "DIGEST");
            run(client, "ACL SAVE", "ACL SETROLE app -get", "ACL SETROLE other");
            assertThat(client.cli("INFO", "unsaved")).contains("unsaved_users:2");
            run(client, "ACL LOAD");
            assertThat(client.cli("ACL", "DIGEST")).isEqualTo(digest);

            Files.writeString(file, "role\nrole a,b\nrole x on\nrole x\nuser ann role=app\n");
            assertThat(client.cli("ACL", "LOAD")).contains(":1: role line requires a role name", ":2: invalid role name 'a,b'",
                    ":3: Syntax error", "Duplicate role 'x' found on line 4", ":5: The specified ACL role does not exist");
            assertThat(client.cli("ACL", "DIGEST")).isEqualTo(digest);
        }
    }

    @Test
    void aNodeWithAnInvalidRoleDoesNotStart() {
        assertThatThrownBy(() -> TestNode.start("--role", "app", "nopass")).hasMessageContaining("role declaration 'app', rule 'nopass'");
        assertThatThrownBy(() -> TestNode.start("--role", "app", "--role", "app")).hasStackTraceContaining("Duplicate role");
        assertThatThrownBy(() -> TestNode.start("--user", "ann", "role=app")).hasMessageContaining("role does not exist");
    }

    @Test
    @Tag("system")
    void theNodesOfAClusterShareRoles() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-shared", "users");
                Connection first = Connection.to(cluster.node(0).port()); Connection second = Connection.to(cluster.node(1).port())) {
            run(first, "ACL SETROLE app ~* +get", "ACL SETUSER ann on nopass role=app");
            await().until(() -> second.cli("ACL", "DRYRUN", "ann", "GET", "a").equals("OK"));
            run(second, "ACL SETROLE app -get");
            await().until(() -> first.cli("ACL", "DRYRUN", "ann", "GET", "a").contains("no permissions"));
            run(first, "ACL SETUSER ann resetroles", "ACL DELROLE app");
            await().until(() -> second.cli("ACL", "ROLES").equals("(empty array)"));
        }
    }

    /** One node deletes a role while another one assigns it. */
    @Test
    void aRoleWithoutDefinitionAllowsNothingAndIsListedWhileAUserHoldsIt() throws BadRuleException {
        Users users = new Users(() -> new CommandTable<>(DataCommands.FAMILIES), () -> true, new AclLog(() -> 1));
        users.setRole("app", List.of("+@all", "~*"));
        users.replace("ann", "on role=app,unknown");
        users.deleteRole("app");
        users.applyRoles();

        assertThat(users.mayRun(Objects.requireNonNull(users.find("ann")), "get")).isFalse();
        assertThat(users.lines()).startsWith("role app resetchannels -@all", "role unknown resetchannels -@all");
        users.set("ann", List.of("resetroles"));
        assertThat(users.roles()).isEmpty();
    }
}
