package io.granary.node.embedded;

import io.granary.gossip.ClusterView;
import io.granary.gossip.InSyncState;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.replication.ReplicationState;
import io.netty.buffer.ByteBufAllocator;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One node of an {@link EmbeddedCluster}: it can be stopped, and started again with its files and its port. */
public final class EmbeddedNode {

    private final int port;
    private final List<String> arguments;
    private final Surroundings surroundings;
    /** Null while the node does not run. */
    private @Nullable Node node;

    /** Null while the node is not paused. */
    private @Nullable Pause pause;

    EmbeddedNode(int port, Path directory, List<String> directives, Surroundings surroundings) {
        this.port = port;
        this.surroundings = surroundings;
        boolean encrypted = Collections.indexOfSubList(directives, List.of("--tls-cluster", "yes")) >= 0;
        arguments = new ArrayList<>(List.of(
                "--port", encrypted ? "0" : Integer.toString(port),
                "--tls-port", encrypted ? Integer.toString(port) : "0",
                "--bind", EmbeddedCluster.HOST,
                "--dir", directory.toString(),
                "--cluster-enabled", "yes",
                "--io-threads", "1",
                "--rehearsal", "no",
                "--repl-diskless-sync-delay", "0",
                "--save", ""));
        arguments.addAll(directives);
    }

    /** The port for clients. */
    public int port() {
        return port;
    }

    /** {@code host:port}, as clients write it. */
    public String address() {
        return EmbeddedCluster.HOST + ":" + port;
    }

    /** Whether the node runs. */
    public boolean isRunning() {
        return node != null;
    }

    /** The name of the node, as long as it runs. */
    public NodeId id() {
        return view().myself().id();
    }

    /** The cluster as the node sees it, as long as it runs. */
    public ClusterView view() {
        return running().cluster().view();
    }

    /**
     * Whether this node reports that the cluster is up, knows the given number of nodes, suspects none of them, and is in sync
     * with its primary.
     */
    boolean isContentWith(int nodes) {
        ClusterView view = view();
        return view.ok() && isInSync() && running().hasArrived() && view.nodes().size() == nodes && view.nodes().stream()
                .noneMatch(each -> each.is(NodeFlag.HANDSHAKE) || each.isUnreachable());
    }

    boolean hasAgreed() {
        return running().hasAgreed();
    }

    /** Whether the node is a primary, or a replica that is in sync with its primary. */
    public boolean isInSync() {
        ReplicationState replication = running().replication().state();
        return view().myself().isPrimary() ? !replication.isReplica() : replication.connected();
    }

    /** Whether this replica has yet to learn that it counts for the write quorum of its primary. Until then, it cannot be elected. */
    public boolean awaitsWriteQuorumOf(EmbeddedNode primary) {
        String zone = view().myself().zone();
        String primaryZone = primary.view().myself().zone();
        boolean eligible = switch (primary.running().configuration().promiseInForce()) {
            case OFF -> false;
            case ZONES -> !zone.isEmpty() && !primaryZone.isEmpty() && !zone.equals(primaryZone);
            default -> true;
        };
        InSyncState ofPrimary = primary.running().replication().inSync();
        boolean stored = Objects.equals(ofPrimary.mandate().stored(), running().replication().inSync().latest());
        return eligible && !(stored && running().replication().isInSyncSet());
    }

    /** Whether this primary cannot confirm writes until its replicas catch up. False if its settings need replicas that it lacks. */
    public boolean awaitsReplicas() {
        ClusterView view = view();
        List<NodeView> replicas = view.replicasOf(id());
        Configuration settings = running().configuration();
        boolean needsOtherZone = settings.promise() == Promise.ZONES;
        return running().lacksReplicas() && replicas.size() >= settings.number("min-replicas-to-write").value()
                && replicas.stream().anyMatch(replica -> !needsOtherZone || view.isInOtherZone(replica.id()));
    }

    /** Whether this node still refuses writes because it could not write its append-only file. */
    public boolean awaitsDisk() {
        return running().cannotAppend();
    }

    /** Starts the node; {@link IllegalStateException} with its reason if it cannot start. */
    public void start() {
        try {
            startOrFail();
        } catch (StartFailure failure) {
            throw new IllegalStateException("the node on port " + port + " cannot start: " + failure.getMessage(), failure);
        }
    }

    void startOrFail() throws StartFailure {
        if (node != null) {
            throw new IllegalStateException("the node on port " + port + " runs already");
        }
        Configuration configuration = Configuration.of(arguments.toArray(String[]::new));
        NodeLog log = configuration.path("logfile") == null ? NodeLog.ofFaults("Granary node " + port)
                : NodeLog.open(configuration, OutputStream.nullOutputStream());
        Node started = new Node(configuration, log, surroundings, new Shutdown());
        try {
            started.start();
        } catch (StartFailure failure) {
            started.stop();
            throw failure;
        }
        node = started;
    }

    /**
     * Stops the node without notice, so that the other nodes have to detect its failure. It loses its data in memory, but keeps
     * its place in the cluster.
     */
    public void stop() {
        resume();
        if (node != null) {
            node.stop();
            node = null;
        }
    }

    /** The memory of the node's buffers, as long as it runs. */
    ByteBufAllocator allocator() {
        return running().allocator();
    }

    /** Prepares a shutdown, as a signal with these options in lower case does. Returns false if the node stays up. */
    boolean concludes(String options) {
        return running().conclude(Shutdown.Wish.of(options, () -> { }).bySignal());
    }

    /**
     * Makes the node silent, like a process that has got SIGSTOP: its sockets stay open, but it does not answer. Returns when the node
     * is silent.
     */
    public void pause() {
        Pause begun = new Pause();
        Node paused;
        synchronized (this) {
            paused = node;
            if (paused == null || pause != null) {
                throw new IllegalStateException("the node on port " + port + (paused == null ? " does not run" : " is paused already"));
            }
            pause = begun;
        }
        // without the monitor, so that another thread can end the pause before all threads of the node are silent
        if (!begun.silence(paused.threads())) {
            resume();
            throw new IllegalStateException("the node on port " + port + " does not pause, because it runs a long command");
        }
    }

    /** Ends the pause of the node. Does nothing if the node is not paused. */
    public synchronized void resume() {
        if (pause != null) {
            pause.end();
            pause = null;
        }
    }

    private Node running() {
        return Objects.requireNonNull(node, "the node does not run");
    }

    void takeSlots(int[] slots, long configEpoch) {
        ask(new OperatorRequest.SetConfigEpoch(configEpoch));
        ask(new OperatorRequest.AddSlots(slots));
    }

    void replicate(EmbeddedNode primary) {
        ask(new OperatorRequest.Replicate(primary.id().hex(), false));
    }

    void meet(EmbeddedNode other) {
        ask(new OperatorRequest.Meet(EmbeddedCluster.HOST, other.port, other.port + NodePorts.BUS_DISTANCE));
    }

    /** Returns false if the cluster is not ready for it yet. */
    boolean nameVoters(List<EmbeddedNode> voters) {
        List<String> ids = voters.stream().map(voter -> voter.id().hex()).toList();
        Output.Answer answer = running().cluster().ask(new OperatorRequest.SetVoters(ids, false));
        if (answer.error() != null && answer.error().endsWith(Output.Answer.TRY_AGAIN)) {
            return false;
        }
        require(answer);
        return true;
    }

    private void ask(OperatorRequest request) {
        require(running().cluster().ask(request));
    }

    private void require(Output.Answer answer) {
        if (answer.error() != null) {
            throw new IllegalStateException("the node on port " + port + " refuses: " + answer.error());
        }
    }

    @Override
    public String toString() {
        return address();
    }
}
