package io.granary.node.endurance;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.slots.kit.Connection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** A node that is killed and started again in the same folder. One thread decides about its life; others are its clients. */
final class KillableNode implements AutoCloseable {

    private static final int LOG_CHARS = 6000;

    private final Path folder;
    private final List<String> directives;
    private final int port = NodePorts.next();
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final TrialDisk disk = new TrialDisk();
    private Node node;

    KillableNode(Path folder, List<String> directives) {
        this.folder = folder;
        this.directives = directives;
    }

    /** Starts the node; {@code more} directives are valid for this start. Returns when it has loaded its data. */
    void start(String... more) throws StartFailure {
        List<String> words = new ArrayList<>(List.of(
                "--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString(), "--io-threads", "2"));
        words.addAll(directives);
        words.addAll(List.of(more));
        Configuration configuration = Configuration.of(words.toArray(String[]::new));
        disk.turnOn();
        Surroundings machine = Surroundings.MACHINE.with(disk);
        node = new Node(configuration, NodeLog.open(configuration, log), machine, new Shutdown());
        node.start();
    }

    TrialDisk disk() {
        return disk;
    }

    int port() {
        return port;
    }

    Connection connect() throws IOException {
        return Connection.to(port);
    }

    /** Ends the node as {@code kill -9} does. */
    void kill() {
        disk.cut();
        Node ended = node;
        node = null;
        if (ended != null) {
            ended.stop();
        }
    }

    /** The machine loses its power. */
    void losePower(RandomGenerator random) throws IOException {
        kill();
        disk.losePower(random);
    }

    /**
     * Shuts the node down. Returns false if it refuses that.
     *
     * @param before called when the data are on disk, before the end of the process
     */
    boolean shutDown(Runnable before) {
        if (!node.conclude(Shutdown.Wish.of("now", () -> { }))) {
            return false;
        }
        before.run();
        kill();
        return true;
    }

    /** The end of the log. */
    String lastWords() {
        String all = log.toString(StandardCharsets.UTF_8);
        return all.substring(Math.max(0, all.length() - LOG_CHARS));
    }

    @Override
    public void close() {
        if (node != null) {
            kill();
        }
    }
}
