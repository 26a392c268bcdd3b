package io.granary.node.endurance;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A node of the last release, in a process of its own. One thread at a time decides about its life. */
final class ReleasedNode implements AutoCloseable {

    private final int port = NodePorts.next();
    private final ProcessBuilder program;
    private final Thread end = new Thread(this::kill);
    private Process process;

    private ReleasedNode(Path folder, List<String> directives) {
        List<String> words = new ArrayList<>(List.of(Programs.lastRelease().resolve("bin/granary-server").toString(),
                "--port", Integer.toString(port), "--bind", "127.0.0.1", "--dir", folder.toString(), "--cluster-enabled", "yes",
                "--io-threads", "1", "--repl-diskless-sync-delay", "0", "--save", ""));
        words.addAll(directives);
        File output = folder.resolve("output").toFile();
        program = new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(output));
        program.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        program.environment().put("JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Xmx128m");
        Runtime.getRuntime().addShutdownHook(end);
    }

    /** Makes a folder for the files of the node. Starts nothing yet. */
    static ReleasedNode in(Path parent, List<String> directives) {
        try {
            return new ReleasedNode(Files.createDirectory(parent.resolve("released")), directives);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    int port() {
        return port;
    }

    /** Starts the process. It serves some time later. */
    void start() {
        process = run(program);
    }

    private static Process run(ProcessBuilder program) {
        try {
            return program.start();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Ends the process as {@code kill -9} does. */
    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    /** Stops all threads of the process while an action runs. Its connections stay open. */
    void pause(Runnable meanwhile) {
        signal("STOP");
        meanwhile.run();
        signal("CONT");
    }

    private void signal(String name) {
        run(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())).onExit().join();
    }

    @Override
    public void close() {
        kill();
        Runtime.getRuntime().removeShutdownHook(end);
    }
}
