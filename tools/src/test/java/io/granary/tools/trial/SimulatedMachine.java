package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.endurance.TrialDisk;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** A host of the simulator that runs a node of Granary. */
public final class SimulatedMachine implements Machine {

    /** The program for the nodes of a simulated test. */
    public static final Program GRANARY = new Program("granary", List.of(), SimulatedMachine::new);

    /** A killed primary may be back before its replica has replaced it, or afterwards. */
    private static final int START_MS_MAX = 500;

    private final Host host;
    /** Null while no node runs. */
    private @Nullable Running running;

    private record Running(Node node, Configuration configuration, TrialDisk disk, Shutdown shutdown, OutputStream log) {}

    private SimulatedMachine(int port) {
        host = Simulation.newHost(Integer.toString(port));
    }

    Host host() {
        return host;
    }

    @Override
    public void start(List<String> words, Path log) throws IOException {
        Deadline.pause(ThreadLocalRandom.current().nextInt(START_MS_MAX));
        OutputStream output = Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        host.run(() -> {
            Configuration configuration = Configuration.of(words.toArray(String[]::new));
            TrialDisk disk = new TrialDisk();
            Shutdown shutdown = new Shutdown();
            Node node = new Node(configuration, NodeLog.open(configuration, output), Surroundings.MACHINE.with(disk), shutdown);
            running = new Running(node, configuration, disk, shutdown, output);
            try {
                node.start();
            } catch (StartFailure failure) {
                throw new IllegalStateException("node " + host.name() + " cannot start", failure);
            }
        });
    }

    @Override
    public boolean isRunning() {
        return running != null;
    }

    @Override
    public void kill() {
        Running ended = running;
        if (ended == null) {
            return;
        }
        assertThat(ended.shutdown.isFailed()).as("node %s has had an internal fault", host.name()).isFalse();
        running = null;
        host.kill(false, () -> {
            ended.disk.cut();
            ended.node.stop();
        });
        try {
            ended.log.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void terminate() {
        Running asked = Objects.requireNonNull(running, "no node runs");
        Shutdown.Wish wish = Shutdown.Wish.of(asked.configuration.choice("shutdown-on-sigterm").value(), () -> { });
        host.run(() -> assertThat(asked.node.conclude(wish)).as("node %s shuts down", host.name()).isTrue());
        kill();
    }

    @Override
    public void pause() {
        assertThat(host.pause()).as("node %s was not paused before", host.name()).isTrue();
    }

    @Override
    public void resume() {
        host.resume();
    }

    @Override
    public long pid() {
        throw new UnsupportedOperationException("a simulated node is no process");
    }
}
