package io.granary.node.features.source;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** PostgreSQL. It refuses to run as root, so root runs it as the user that Debian's package has made. */
final class PostgresServer extends DatabaseServer {

    private static final Path INSTALLED = Path.of("/usr/lib/postgresql");

    private final Path programs;
    private final String folder;

    private PostgresServer(Path programs) {
        this.programs = programs;
        folder = asUser("mktemp", "-d", "/tmp/granary-postgres.XXXXXX");
        asUser(programs + "/initdb", "-D", folder + "/data", "-U", USER, "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync");
    }

    /** Starts the newest installed version. */
    static PostgresServer create() {
        try (Stream<Path> versions = Files.isDirectory(INSTALLED) ? Files.list(INSTALLED) : Stream.empty()) {
            Path programs = versions.sorted().map(version -> version.resolve("bin"))
                    .filter(bin -> Files.isExecutable(bin.resolve("initdb"))).reduce((_, newest) -> newest).orElse(INSTALLED);
            PostgresServer server = new PostgresServer(Programs.find(programs + "/initdb").getParent());
            server.start();
            Runtime.getRuntime().addShutdownHook(new Thread(server::remove));
            return server;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    void start() {
        asUser(programs + "/pg_ctl", "-D", folder + "/data", "-w", "-t", "120", "-l", folder + "/log", "-o",
                "-p " + port() + " -c listen_addresses=127.0.0.1 -c unix_socket_directories='' -c fsync=off -c max_connections=100",
                "start");
    }

    @Override
    void stop() {
        asUser(programs + "/pg_ctl", "-D", folder + "/data", "-w", "-t", "120", "-m", "immediate", "stop");
    }

    private void remove() {
        stop();
        asUser("rm", "-rf", folder);
    }

    @Override
    String url(int ofPort) {
        return "jdbc:postgresql://127.0.0.1:" + ofPort + "/postgres";
    }

    private static String asUser(String... command) {
        List<String> words = new ArrayList<>(List.of(command));
        if (System.getProperty("user.name").equals("root")) {
            words.addAll(0, List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"));
        }
        return run(words);
    }
}
