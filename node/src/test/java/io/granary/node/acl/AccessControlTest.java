package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataCommands;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.slots.command.CommandTable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users that are declared in the configuration. */
class AccessControlTest {

    private static final CommandTable<NodeCall> TABLE = new CommandTable<>(DataCommands.FAMILIES);

    @TempDir
    private Path folder;

    private Path file;
    private Configuration configuration;

    @BeforeEach
    void name() {
        file = folder.resolve("granary.conf");
    }

    private Users read() throws Exception {
        configuration = Configuration.of(file.toString());
        AccessControl access = new AccessControl(configuration, () -> TABLE, NodeLog.silent());
        access.start();
        return access.users();
    }

    private static List<String> texts(Users users) {
        return users.all().stream().map(User::text).toList();
    }

    @Test
    void whatIsRewrittenIsReadAsItWas() throws Exception {
        Files.writeString(file, "# Users\nuser ann on nopass ~a +@all\nuser bob on\nrequirepass pw\n");
        Users users = read();
        users.delete("bob");
        users.set("c\"d", List.of("~\"x\"", "+set", "(+get", "~y)"));
        users.set("", List.of("on", "+module"));
        configuration.rewrite();
        assertThat(Files.readString(file)).startsWith("# Users\nuser \"\" on")
                .contains("\nrequirepass pw\n").doesNotContain("user default", "user bob");
        assertThat(texts(read())).isEqualTo(texts(users)).hasSize(4);
    }

    @Test
    void rolesAreRewrittenWithTheirUsers() throws Exception {
        Files.writeString(file, "user ann on role=old\nrole old +get\n");
        Users users = read();
        users.setRole("new", List.of("~\"*", "(+set", "~b)"));
        users.set("ann", List.of("role=new"));
        users.deleteRole("old");
        configuration.rewrite();
        assertThat(Files.readString(file)).startsWith("role new").doesNotContain("old");
        assertThat(read().lines()).isEqualTo(users.lines());
    }

    @Test
    void linesOfUnchangedUsersStayAsTheyAre() throws Exception {
        String text = "user ann on >secret ~a +@all\n";
        Files.writeString(file, text);
        read();
        configuration.rewrite();
        assertThat(Files.readString(file)).isEqualTo(text);
    }

    @Test
    void theDefaultUserIsWrittenWhereRequirepassDoesNotTellItAll() throws Exception {
        Files.writeString(file, "requirepass pw\n");
        Users users = read();
        users.set(Users.DEFAULT, List.of("-flushall"));
        configuration.rewrite();
        assertThat(Files.readString(file)).contains("user default on sanitize-payload #");
        assertThat(texts(read())).isEqualTo(texts(users));
    }

    /** redis-server writes this line whenever it rewrites a configuration file. */
    @Test
    void aLineForTheDefaultUserWinsOverRequirepass() throws Exception {
        Files.writeString(file, "user default on >other ~* &* +@all\nrequirepass pw\n");
        assertThat(read().defaultUser().rules().accepts("other".getBytes())).isTrue();
        assertThat(read().defaultUser().rules().accepts("pw".getBytes())).isFalse();
    }
}
