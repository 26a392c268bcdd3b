package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users in a separate ACL file. */
class AclFileTest {

    @TempDir
    private Path folder;

    private Path file;

    @BeforeEach
    void name() {
        file = folder.resolve("users.acl");
    }

    private void write(String... lines) throws IOException {
        Files.write(file, List.of(lines));
    }

    @Test
    void usersAreLoadedAtTheStartAndAgainWhenAsked() throws IOException {
        write("user ann on nopass ~a* +@all (+get ~b)", "", "user default on >pw ~* &* +@all");
        try (LiveServer node = TestNode.startExpiring("--aclfile", file.toString()); Connection client = Connection.raw(node)) {
            assertThat(client.cli("GET", "a")).contains("NOAUTH");
            assertThat(client.cli("AUTH", "pw")).isEqualTo("OK");
            Connection ann = Connection.raw(node);
            assertThat(ann.cli("AUTH", "ann", "x")).isEqualTo("OK");
            write("user bob on nopass +@all");
            assertThat(client.cli("ACL", "LOAD")).isEqualTo("OK");
            assertThat(ann.rest()).isEmpty();
            assertThat(client.cli("ACL", "LIST")).isEqualTo(
                    "1) \"user bob on nopass sanitize-payload resetchannels +@all\"\n"
                            + "2) \"user default on nopass sanitize-payload ~* &* +@all\"");
            ann.close();
        }
    }

    @Test
    void anErrorInAnyLineChangesNothing() throws IOException {
        write("user ann on");
        try (LiveServer node = Kind.GRANARY.start("--aclfile", file.toString()); Connection client = Connection.raw(node)) {
            write("user bob on +nosuch -nothing", "user ann nonsense rubbish", "user bob on", "group x", "user c (+get");
            assertThat(client.cli("ACL", "LOAD")).isEqualTo("(error) ERR "
                    + file + ":1: Error in applying operation '+nosuch': Unknown command or category name in ACL. "
                    + file + ":2: Syntax error. WARNING: Duplicate user 'bob' found on line 3. "
                    + file + ":4 should start with user keyword followed by the username. "
                    + file + ":5: Unmatched parenthesis in selector definition. "
                    + "WARNING: ACL errors detected, no change to the previously active ACL rules was performed");
            assertThat(client.cli("ACL", "USERS")).isEqualTo("1) \"ann\"\n2) \"default\"");
        }
    }

    /** Files of Redis 8 name commands of its modules, and later versions have further commands. */
    @Test
    void rulesMayTakeAwayWhatDoesNotExistHere() throws IOException {
        String rules =
                "user shop on nopass sanitize-payload ~shop:* resetchannels +@all -@dangerous -@ratelimit -graph.delete -newcommand|x";
        write(rules);
        try (TestNode node = TestNode.start("--aclfile", file.toString()); Connection client = Connection.raw(node)) {
            assertThat(client.cli("ACL", "LIST")).contains(rules);
            assertThat(node.log())
                    .contains("of the user 'shop' take away commands that do not exist here: -@ratelimit -graph.delete -newcommand|x");
            assertThat(client.cli("ACL", "SAVE") + client.cli("ACL", "LOAD")).isEqualTo("OKOK");
            assertThat(client.cli("ACL", "LIST")).contains(rules);
            assertThat(client.cli("ACL", "SETUSER", "shop", "-@ratelimit", "-graph.query")).isEqualTo("OK");
            assertThat(client.cli("ACL", "DRYRUN", "shop", "GET", "shop:1")).isEqualTo("OK");
            // what a client types may be a mistake
            assertThat(client.cli("ACL", "SETUSER", "shop", "-flushal")).contains("Unknown command or category name in ACL");
            assertThat(client.cli("ACL", "SETUSER", "shop", "+graph.delete")).contains("Unknown command or category name in ACL");
        }
        try (TestNode node = TestNode.start("--user", "shop", "on", "+@all", "-@ratelimit", "-graph.delete");
                Connection client = Connection.raw(node)) {
            assertThat(client.cli("ACL", "LIST")).contains("-@ratelimit -graph.delete");
        }
    }

    @Test
    void savedUsersAreThereAfterARestart() throws IOException {
        write();
        String[] directives = {"--aclfile", file.toString()};
        String list;
        try (LiveServer node = Kind.GRANARY.start(directives); Connection client = Connection.raw(node)) {
            client.cli("ACL", "SETUSER", "ann", "on", ">pw", "%R~a*", "&c", "+@read", "-get", "+config|get", "(~x", "+set)");
            client.cli("ACL", "SETUSER", "", "+select|0");
            list = client.cli("ACL", "LIST");
            assertThat(client.cli("ACL", "SAVE")).isEqualTo("OK");
        }
        try (LiveServer node = Kind.GRANARY.start(directives); Connection client = Connection.raw(node)) {
            assertThat(client.cli("ACL", "LIST")).isEqualTo(list);
        }
    }

    @Test
    void aNodeWithAWrongUserDoesNotStart() throws IOException {
        write("user ann nonsense");
        assertThatThrownBy(() -> Kind.GRANARY.start("--aclfile", file.toString()))
                .hasMessageContaining("Aborting startup because of ACL errors: " + file + ":1: Syntax error.");
        assertThatThrownBy(() -> Kind.GRANARY.start("--aclfile", folder.resolve("missing").toString()))
                .hasMessageContaining("No such file or directory");
        assertThatThrownBy(() -> Kind.GRANARY.start("--user", "ann", "+nosuch"))
                .hasMessageContaining("Error loading ACL rule '+nosuch' for the user named 'ann': Unknown command");
        write("user ann");
        assertThatThrownBy(() -> Kind.GRANARY.start("--aclfile", file.toString(), "--user", "bob", "on"))
                .hasMessageContaining("either an ACL file or");
    }

    @Test
    void requirepassHoldsIfTheFileHasNoDefaultUser() throws IOException {
        write("user ann on >ann");
        try (TestNode node = TestNode.startExpiring("--aclfile", file.toString(), "--requirepass", "first");
                Connection client = Connection.raw(node)) {
            assertThat(client.cli("GET", "a")).contains("NOAUTH");
            assertThat(client.cli("AUTH", "first")).isEqualTo("OK");
            client.configure("requirepass", "second");
            assertThat(client.cli("ACL", "LOAD")).isEqualTo("OK");
            try (Connection other = Connection.raw(node)) {
                assertThat(other.cli("GET", "a")).contains("NOAUTH");
                assertThat(other.cli("AUTH", "first")).contains("WRONGPASS");
                assertThat(other.cli("AUTH", "second")).isEqualTo("OK");
            }
        }
    }
}
