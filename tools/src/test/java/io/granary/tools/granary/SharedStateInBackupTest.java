package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup holds the users and settings that the nodes share. */
@Tag("system")
class SharedStateInBackupTest extends EmbeddedStories {

    private static final String[] SHARED = {
        "--cluster-shared", "users functions settings", "--requirepass", "", "--repl-diskless-sync-delay", "0"};

    @TempDir
    private Path folder;
    private Path file;
    private String any;

    @BeforeEach
    void start() throws IOException {
        cluster = EmbeddedCluster.start(1, SHARED);
        any = cluster.node(0).address();
        file = folder.resolve("nodes.shared");
        tell(0, "ACL", "SETUSER", "shop", "on", ">secret", "~shop:*", "+@read", "(%R~x:* +get)");
        tell(0, "CONFIG", "SET", "timeout", "77", "masterauth", "hidden", "protected-mode", "no",
                "memory-group", "a pattern a:* ; b pattern b:*");
        assertThat(Run.expecting(0, "backup", any, folder.toString()).out()).contains("With 1 shared user and 2 shared settings");
    }

    private void replaceCluster() {
        cluster.close();
        cluster = EmbeddedCluster.start(1, SHARED);
        any = cluster.node(0).address();
    }

    private String show(String... command) {
        return Run.expecting(0, Stream.concat(Stream.of("call", any), Stream.of(command)).toArray(String[]::new)).out();
    }

    /** The rules of all users, without the address of the node. */
    private String users() {
        return show("ACL", "LIST").replace(any, "");
    }

    private String restore(String... options) {
        return Run.expecting(0, Stream.concat(Stream.of("restore", any, folder.toString()), Stream.of(options))
                .toArray(String[]::new)).out();
    }

    @Test
    void comesBackInANewCluster() throws IOException {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
        assertThat(Files.readString(file)).doesNotContain("secret").doesNotContain("hidden");
        String rules = users();
        replaceCluster();

        assertThat(restore("--match", "x*")).doesNotContain("shop");
        assertThat(restore()).contains("Restored on all nodes: user shop, setting memory-group, setting timeout");
        assertThat(users()).isEqualTo(rules);
        assertThat(tell(0, "AUTH", "shop", "secret")).isEqualTo("OK");
        assertThat(show("CONFIG", "GET", "timeout")).contains("77");
        assertThat(restore()).doesNotContain("shop").doesNotContain("timeout");
    }

    @Test
    void rolesComeBackBeforeTheirUsers() throws IOException {
        tell(0, "ACL", "SETROLE", "shop", "~a:*", "+get");
        tell(0, "ACL", "SETUSER", "shop", "role=shop");
        Run.expecting(0, "backup", any, folder.resolve("roles").toString());
        String rules = users();
        replaceCluster();
        tell(0, "ACL", "SETROLE", "shop", "~*", "&*", "db=0", "+@all", "(+set)");

        assertThat(Run.expecting(0, "restore", any, folder.resolve("roles").toString(), "--replace").out())
                .contains("Restored on all nodes: role shop, user shop");
        assertThat(users()).isEqualTo(rules);
    }

    @Test
    void allNodesHaveEverythingWhenTheCommandReturns() throws IOException {
        for (int i = 0; i < 200; i++) {
            tell(0, "SET", "key" + i, "x".repeat(100_000));
        }
        Run.expecting(0, "backup", any, folder.resolve("more").toString());
        cluster.close();
        cluster = EmbeddedCluster.startWithReplicas(1, 4, SHARED);
        any = cluster.node(0).address();

        Run.expecting(0, "restore", any, folder.resolve("more").toString());
        for (int node = 0; node < 5; node++) {
            assertThat(tell(node, "DBSIZE")).isEqualTo("200");
            assertThat(tell(node, "AUTH", "shop", "secret")).isEqualTo("OK");
        }
    }

    @Test
    void overwritesNothingWithoutBeingTold() throws IOException {
        replaceCluster();
        tell(0, "ACL", "SETUSER", "shop", "off");
        tell(0, "CONFIG", "SET", "timeout", "5", "memory-group", "c pattern c:*");

        assertThat(restore()).contains("The cluster keeps its own: user shop, setting memory-group, setting timeout; --replace");
        assertThat(show("CONFIG", "GET", "timeout")).contains("5");
        tell(0, "ACL", "DELUSER", "shop");
        assertThat(restore()).contains("The cluster keeps its own: user shop");
        JsonNode facts = Run.expecting(0, "restore", any, folder.toString(), "--replace", "--json").json();
        assertThat(facts.get("shared").toString()).isEqualTo("[\"user shop\",\"setting memory-group\",\"setting timeout\"]");
        assertThat(show("CONFIG", "GET", "memory-group")).doesNotContain("c:*");
        assertThat(tell(0, "AUTH", "shop", "secret")).isEqualTo("OK");
    }

    @Test
    void searchIndexesComeBackWithTheirKeys() throws IOException {
        assertThat(tell(0, "FT.CREATE", "books", "PREFIX", "1", "book:", "SCHEMA", "town", "TAG")).isEqualTo("OK");
        tell(0, "FT.ALIASADD", "shelf", "books");
        tell(0, "FT.SYNUPDATE", "books", "g1", "ferry", "boat");
        tell(0, "FT.SYNUPDATE", "books", "g2", "ford");
        tell(0, "FT.DICTADD", "names", "Ruve");
        tell(0, "HSET", "book:1", "town", "oslo");
        Run.expecting(0, "backup", any, folder.resolve("indexed").toString());
        replaceCluster();

        assertThat(Run.expecting(0, "restore", any, folder.resolve("indexed").toString()).out()).contains("index books");
        assertThat(show("FT.SEARCH", "shelf", "@town:{oslo}", "NOCONTENT")).contains("book:1");
        assertThat(show("FT.SYNDUMP", "books")).contains("ferry", "boat", "ford", "g1", "g2");
        assertThat(show("FT.DICTDUMP", "names")).contains("Ruve");
    }

    /** A terminal would obey them. */
    @Test
    void controlCharactersInNamesAreNotWritten() throws IOException {
        tell(0, "ACL", "SETUSER", "j\u00fcrgen\u001b[2J", "on");
        Run.expecting(0, "backup", any, folder.resolve("named").toString());
        replaceCluster();

        assertThat(Run.expecting(0, "restore", any, folder.resolve("named").toString()).out()).contains("user j\u00fcrgen?[2J, ");
    }

    @Test
    void damageIsFoundBeforeTheFirstKeyIsWritten() throws IOException {
        tell(0, "SET", "key", "value");
        Files.writeString(file, Files.readString(file).replace("shop", "sh0p"));

        assertThat(Run.expecting(1, "restore", any, folder.toString(), "--replace").err()).contains("it is damaged or incomplete");
        Files.delete(file);
        assertThat(restore("--replace")).contains("Restored 0 keys");
    }
}
