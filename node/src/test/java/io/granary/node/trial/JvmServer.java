package io.granary.node.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.WarmUpState;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.simulation.Host;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a node in the JVM of the test from its directives, as an operator does. One thread at a time starts and ends it. */
public class JvmServer extends JvmMachine implements AutoCloseable {

    private final int port;
    private final Path folder;
    private final List<String> directives;
    private List<String> ofThisStart = List.of();
    /** Null while no node runs. */
    private @Nullable Running running;

    private record Running(Node node, Configuration configuration, Shutdown shutdown) {}

    /** A node on a free port, with two event loops and without a host of its own. */
    public JvmServer(Path folder, List<String> directives) {
        this(null, NodePorts.next(), folder, Stream.concat(Stream.of("--io-threads", "2"), directives.stream()).toList());
    }

    protected JvmServer(@Nullable Host host, int port, Path folder, List<String> directives) {
        super(host, new TrialDisk());
        this.port = port;
        this.folder = folder;
        this.directives = directives;
    }

    public final int port() {
        return port;
    }

    public final Path folder() {
        return folder;
    }

    public final Connection connect() throws IOException {
        return Connection.to(port);
    }

    /** Starts the node with further directives, which later starts do not have. */
    public final void startWith(String... more) {
        ofThisStart = List.of(more);
        try {
            start();
        } finally {
            ofThisStart = List.of();
        }
    }

    @Override
    final void startNode() {
        List<String> place = List.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString());
        Configuration configuration =
                Configuration.of(Stream.of(place, directives, ofThisStart).flatMap(List::stream).toArray(String[]::new));
        Shutdown shutdown = new Shutdown();
        Node node = new Node(
                configuration, NodeLog.open(configuration, OutputStream.nullOutputStream()), Surroundings.MACHINE.with(disk()), shutdown);
        running = new Running(node, configuration, shutdown);
        try {
            node.start();
        } catch (StartFailure failure) {
            throw new IllegalStateException("the node on port " + port + " cannot start: " + failure.getMessage(), failure);
        }
    }

    @Override
    final boolean hasNode() {
        return running != null;
    }

    private Running running() {
        return Objects.requireNonNull(running, "no node runs");
    }

    public final ClusterView view() {
        return running().node.cluster().view();
    }

    public void rehearsing(boolean on) {
        WarmUpState.set(running().node, on);
    }

    /** Whether the running node would end its process because of an internal fault. */
    protected final boolean hasFailed() {
        return isRunning() && running().shutdown.isFailed();
    }

    /** Does all that SHUTDOWN with these options in lower case does before the process ends. Returns false if the node refuses. */
    public final boolean concludes(String options) {
        return running().node.conclude(Shutdown.Wish.of(options, () -> { }));
    }

    @Override
    public final void terminate() {
        String options = running().configuration.choice("shutdown-on-sigterm").value();
        run(() -> assertThat(concludes(options)).as("the node on port %d shuts down", port).isTrue());
        kill();
    }

    @Override
    final void stopNode() {
        Node ended = running().node;
        running = null;
        ended.stop();
    }

    @Override
    public final void close() {
        kill();
    }
}
