package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** MariaDB or MySQL. Their servers differ in the way in which the files of a new one are made. */
final class MySqlServer extends DatabaseServer {

    static final String WITHOUT_TLS = "?sslMode=disable";

    /** The longest statement that the server takes. */
    static final int PACKET_BYTES = 1 << 20;

    private final String program;
    private final String scheme;
    private final Path folder;
    private @Nullable Process process;

    private MySqlServer(String program, String scheme) throws IOException {
        this.program = program;
        this.scheme = scheme;
        folder = Files.createTempDirectory("granary-mysql");
        Files.writeString(folder.resolve("init.sql"), """
                create database if not exists shop character set utf8mb4;
                create user if not exists %s identified by '%s';
                grant all on *.* to %s;
                """.formatted(USER, PASSWORD, USER));
    }

    /** Starts MariaDB. Its installer calls my_print_defaults, which Debian has in mariadb-client-core. */
    static MySqlServer mariaDb() {
        return create(Programs.find("mariadbd").toString(), "jdbc:mariadb",
                List.of(Programs.find("mariadb-install-db").toString(), "--no-defaults", "--skip-test-db"));
    }

    /** Starts MySQL. On Debian, the {@code mysqld} on the PATH is MariaDB. */
    static MySqlServer mySql() {
        String program = Programs.installed("mysql-server/bin/mysqld").toString();
        return create(program, "jdbc:mysql", List.of(program, "--no-defaults", "--initialize-insecure"));
    }

    private static MySqlServer create(String program, String scheme, List<String> initialization) {
        try {
            MySqlServer server = new MySqlServer(program, scheme);
            Runtime.getRuntime().addShutdownHook(new Thread(server::remove));
            List<String> words = new ArrayList<>(initialization);
            words.addAll(server.files());
            run(words);
            server.start();
            return server;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A server that starts deletes the temporary tables in its tmpdir, also those of other servers. So each has its own. */
    private List<String> files() {
        return List.of("--datadir=" + folder + "/data", "--tmpdir=" + folder, "--user=" + System.getProperty("user.name"));
    }

    @Override
    void start() {
        List<String> words = new ArrayList<>(List.of(program, "--no-defaults"));
        words.addAll(files());
        words.addAll(List.of(
                "--port=" + port(), "--bind-address=127.0.0.1", "--socket=" + folder + "/socket", "--pid-file=" + folder + "/pid",
                "--secure-file-priv=", "--skip-name-resolve", "--init-file=" + folder + "/init.sql", "--innodb-buffer-pool-size=32M",
                "--innodb-flush-log-at-trx-commit=0", "--max-allowed-packet=" + PACKET_BYTES, "--skip-log-bin", "--loose-mysqlx=OFF"));
        try {
            process = new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile()).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        await().until(this::answers);
    }

    private boolean answers() throws IOException {
        assertThat(process.isAlive()).as(() -> log()).isTrue();
        try {
            connect().close();
            return true;
        } catch (SQLException _) {
            return false;
        }
    }

    private String log() {
        try {
            return Files.readString(folder.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    void stop() {
        process.destroyForcibly();
        try {
            process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private void remove() {
        if (process != null) {
            stop();
        }
        run(List.of("rm", "-rf", folder.toString()));
    }

    @Override
    String url(int ofPort) {
        // MariaDB's driver demands TLS by default
        return scheme + "://127.0.0.1:" + ofPort + "/shop" + (scheme.equals("jdbc:mariadb") ? WITHOUT_TLS : "");
    }
}
