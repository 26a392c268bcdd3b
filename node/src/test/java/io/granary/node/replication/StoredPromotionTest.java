package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A promotion overrides only the directive that the node had then, and only for that node. */
@Tag("system")
class StoredPromotionTest {

    private static final String FILES = "appendonly yes\n";

    /** No server listens there. */
    private final String primary = "127.0.0.1 " + NodePorts.next();
    private final String directive = "replicaof " + primary + "\n";
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    private final class Server implements AutoCloseable {

        private final int port = NodePorts.next();
        private final Node node;

        Server(Path file, String... arguments) throws StartFailure {
            Configuration configuration = Configuration.of(Stream.concat(
                    Stream.of(file.toString(), "--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString()),
                    Stream.of(arguments)).toArray(String[]::new));
            node = new Node(
                    configuration, NodeLog.open(configuration, OutputStream.nullOutputStream()), Surroundings.MACHINE, new Shutdown());
            node.start();
        }

        String ask(String command) {
            try (Connection client = Connection.raw(port)) {
                return client.cli(command.split(" "));
            }
        }

        @Override
        public void close() {
            node.stop();
        }
    }

    private Path configure(String lines) throws IOException {
        return Files.writeString(folder.resolve("granary.conf"), lines);
    }

    private void run(Path file, String... commands) throws StartFailure {
        try (Server server = new Server(file)) {
            Stream.of(commands).forEach(command -> assertThat(server.ask(command)).isEqualTo("OK"));
        }
    }

    private String roleAtStart(Path file, String... arguments) throws StartFailure {
        try (Server server = new Server(file, arguments)) {
            return server.ask("ROLE").lines().findFirst().orElseThrow();
        }
    }

    @Test
    void aDirectiveCountsThatReturnsAfterConfigRewrite() throws Exception {
        Path file = configure(FILES + directive);
        run(file, "REPLICAOF NO ONE");
        assertThat(roleAtStart(file)).contains("master");

        run(file, "CONFIG REWRITE");
        assertThat(roleAtStart(configure(FILES + directive))).contains("slave");

        run(file, "REPLICAOF NO ONE", "CONFIG REWRITE");
        assertThat(roleAtStart(configure(FILES + directive))).contains("slave");
    }

    @Test
    void aPromotionOverridesADirectiveThatConfigRewriteHasWritten() throws Exception {
        Path file = configure(FILES);
        run(file, "REPLICAOF " + primary, "CONFIG REWRITE", "REPLICAOF NO ONE");
        assertThat(file).content().contains(directive);
        assertThat(roleAtStart(file)).contains("master");
    }

    @Test
    void aPromotionOverridesAnArgumentAlsoAfterConfigRewrite() throws Exception {
        Path file = configure(FILES);
        try (Server server = new Server(file, "--replicaof", primary)) {
            assertThat(server.ask("REPLICAOF NO ONE")).isEqualTo("OK");
            assertThat(server.ask("CONFIG REWRITE")).isEqualTo("OK");
        }
        assertThat(roleAtStart(file, "--replicaof", primary)).contains("master");
    }

    @Test
    void aPromotionOverridesAnArgumentThatTheFileRepeats() throws Exception {
        Path file = configure(FILES + directive);
        try (Server server = new Server(file, "--replicaof", primary)) {
            assertThat(server.ask("REPLICAOF NO ONE")).isEqualTo("OK");
            assertThat(server.ask("CONFIG REWRITE")).isEqualTo("OK");
        }
        assertThat(file).content().doesNotContain(directive);
        assertThat(roleAtStart(file, "--replicaof", primary)).contains("master");
    }

    @Test
    void otherServersInTheDirectoryNeitherUseNorDeleteAPromotion() throws Exception {
        Path file = configure(FILES + directive);
        run(file, "REPLICAOF NO ONE");

        assertThat(roleAtStart(file, "--save", "", "--appendonly", "no", "--appenddirname", "none")).contains("slave");
        assertThat(roleAtStart(file, "--save", "", "--appenddirname", "other")).contains("slave");
        assertThat(roleAtStart(file)).contains("master");
    }
}
