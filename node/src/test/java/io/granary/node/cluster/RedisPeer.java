package io.granary.node.cluster;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A real redis-server in cluster mode, as a peer on the bus. Also runs the real redis-cli. */
public final class RedisPeer implements AutoCloseable {

    private static final int CLI_SECONDS_MAX = 120;

    private final int port;
    private final Process process;

    private RedisPeer(int port, Process process) {
        this.port = port;
        this.process = process;
    }

    static RedisPeer start(Path directory, long nodeTimeoutMs) throws IOException {
        int port = NodePorts.next();
        return start(directory, port, List.of("--port", Integer.toString(port), "--cluster-node-timeout", Long.toString(nodeTimeoutMs)));
    }

    /** Starts a redis-server with additional directives, one of which sets the port. */
    public static RedisPeer start(Path directory, int port, List<String> directives) throws IOException {
        Path folder = Files.createDirectories(directory.resolve("redis-" + port));
        List<String> command = new ArrayList<>(
                List.of(Programs.find("redis-server").toString(), "--bind", "127.0.0.1", "--save", "", "--cluster-enabled", "yes"));
        command.addAll(directives);
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        return new RedisPeer(port, process);
    }

    /** Runs redis-cli and returns its output without colours. */
    public static String cli(String... arguments) {
        try {
            List<String> command = new ArrayList<>(List.of(arguments));
            command.addFirst(Programs.find("redis-cli").toString());
            Process cli = new ProcessBuilder(command).redirectErrorStream(true).start();
            cli.getOutputStream().close();
            byte[] output = cli.getInputStream().readAllBytes();
            if (!cli.waitFor(CLI_SECONDS_MAX, TimeUnit.SECONDS)) {
                cli.destroyForcibly();
                throw new IllegalStateException("redis-cli does not end: " + command);
            }
            return new String(output, StandardCharsets.UTF_8).replaceAll("\u001b\\[[0-9;]*m", "");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted");
        }
    }

    int port() {
        return port;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    String ask(String... words) {
        List<String> arguments = new ArrayList<>(List.of("-p", Integer.toString(port)));
        arguments.addAll(List.of(words));
        return cli(arguments.toArray(String[]::new));
    }

    /** Kills the process like {@code kill -9}. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        kill();
    }
}
