package io.granary.slots.kit;

import static io.granary.slots.kit.Timeouts.TIMEOUT;

import io.granary.resp.Frame;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The process of a redis-server that a test has started, or of a program that takes the same arguments. */
public final class RedisServer implements Listening, AutoCloseable {

    /** The name of the program on the PATH. */
    public static final String REDIS = "redis-server";

    private static final long RETRY_NANOS = 2_000_000;

    private final Process process;
    private final Path folder;
    private final int port;
    private boolean ownsFolder;
    private @Nullable Connection connection;

    private RedisServer(Process process, Path folder, int port) {
        this.process = process;
        this.folder = folder;
        this.port = port;
    }

    /** Starts a server on a free port that keeps nothing on disk; further arguments are its directives. Returns when it answers. */
    public static RedisServer start(String... directives) {
        return run(REDIS, directives);
    }

    /** As {@link #start}, another program. */
    public static RedisServer run(String program, String... directives) {
        RedisServer server;
        try {
            Path folder = Files.createTempDirectory("granary-redis-server");
            int port = FreePorts.next();
            List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir",
                    folder.toString(), "--save", "", "--appendonly", "no", "--daemonize", "no", "--enable-debug-command", "yes"));
            arguments.addAll(List.of(directives));
            server = launch(program, folder, port, arguments);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.ownsFolder = true;
        try {
            server.connection().version();
            // Only what a request touches may expire, so that replies do not depend on time.
            server.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    /** Starts a program in a folder of the test, with exactly these arguments. They have to bind it to 127.0.0.1 and this port. */
    public static RedisServer launch(String program, Path folder, int port, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(arguments);
        command.addFirst(Programs.find(program).toString());
        Process process = new ProcessBuilder(command).directory(folder.toFile())
                .redirectErrorStream(true).redirectOutput(folder.resolve("log-" + port).toFile()).start();
        return new RedisServer(process, folder, port);
    }

    /** Starts redis-server in cluster mode. Its file in the folder is {@code nodes-PORT.conf}. */
    public static RedisServer inCluster(Path folder, int port, String... directives) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--save", "",
                "--cluster-enabled", "yes", "--cluster-config-file", "nodes-" + port + ".conf"));
        arguments.addAll(List.of(directives));
        return launch(REDIS, folder, port, arguments);
    }

    /** Claims all slots of a clustered server and waits until it serves them. */
    public RedisServer serveAllSlots() {
        ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!ask("CLUSTER", "INFO").text().contains("cluster_state:ok")) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("redis-server does not serve its slots");
            }
            LockSupport.parkNanos(RETRY_NANOS);
        }
        return this;
    }

    @Override
    public int port() {
        return port;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Always the same connection. The first call waits until the server listens. */
    public Connection connection() {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (connection == null) {
            try {
                connection = Connection.raw(port);
            } catch (UncheckedIOException e) {
                if (System.nanoTime() > deadline || !process.isAlive()) {
                    throw new UncheckedIOException("the server did not start", e.getCause());
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
        return connection;
    }

    /** Sends a request of texts, one byte a character. */
    public Frame ask(String... arguments) {
        return connection().ask(arguments);
    }

    /** Ends the process as {@code kill -9} does. */
    public void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
        }
        if (!ownsFolder) {
            kill();
            return;
        }
        // An orderly end also ends the child processes, which might still write to the folder.
        process.destroy();
        process.onExit().join();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
