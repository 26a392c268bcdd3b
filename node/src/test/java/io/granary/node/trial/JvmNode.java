package io.granary.node.trial;

import io.granary.gossip.ClusterNodesLine;
import io.granary.gossip.ClusterNodesText;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.LastSteps;
import io.granary.node.simulation.Host;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node of a {@link JvmCluster}. A test can read its state without a request, even while it is paused. */
public final class JvmNode extends JvmMachine implements Member {

    private final EmbeddedNode node;
    private final Path folder;
    private final AtomicLong leakedBytes = new AtomicLong();
    private volatile NodeId id;

    /** @param node runs already, on this host and with this disk */
    JvmNode(EmbeddedNode node, Path folders, @Nullable Host host, TrialDisk disk) {
        super(host, disk);
        this.node = node;
        folder = folders.resolve(Integer.toString(node.port()));
        id = node.id();
    }

    public EmbeddedNode embedded() {
        return node;
    }

    @Override
    public int port() {
        return node.port();
    }

    @Override
    public Machine machine() {
        return this;
    }

    /** The ID at the latest start. */
    public NodeId id() {
        return id;
    }

    public Path folder() {
        return folder;
    }

    public ClusterView view() {
        return node.view();
    }

    @Override
    public List<ClusterNodesLine> knownNodes() {
        return isRunning() ? ClusterNodesLine.parseAll(ClusterNodesText.render(view(), false, false, false)) : List.of();
    }

    /** Whether the node is a primary, or a replica that is in sync. */
    public boolean isInSync() {
        return node.isInSync();
    }

    /** Whether the node runs, serves, is in sync and suspects no other node. */
    public boolean isWell() {
        return isRunning() && view().ok() && isInSync()
                && view().nodes().stream().noneMatch(other -> other.is(NodeFlag.PFAIL) || other.is(NodeFlag.FAIL));
    }

    /** Short for {@link #tryAsk}: these nodes may fail at any time. */
    public String ask(String... words) {
        return tryAsk(words);
    }

    /** Whether this primary has excluded all replicas. INFO also shows a proposed set, so only a write proves that it is in force. */
    public boolean writesAlone() {
        String info = ask("INFO", "replication");
        return info.contains("in_sync_set:" + id.hex() + "\r\n") && info.contains("write_quorum_replicas:0")
                && accepts("SET", "{b}alone", "yes");
    }

    /** Asks this node for these voters, or for the owners of slots if there are none. Returns whether they vote now. */
    public boolean setsVoters(List<JvmNode> voters) {
        return accepts(votersCommand(voters.stream().map(JvmNode::id).toList()));
    }

    /** The command that sets these voters, or the owners of slots if there are none. */
    public static String[] votersCommand(List<NodeId> voters) {
        return Stream.concat(Stream.of("CLUSTER", "VOTERS", voters.isEmpty() ? "OWNERS" : "SET"), voters.stream().map(NodeId::hex))
                .toArray(String[]::new);
    }

    /** Ends the process, and deletes all files but nodes.conf. */
    public void loseData() {
        kill();
        disk().erase(folder, Set.of("log", "nodes.conf"));
    }

    /** Copies the folder of this node, which must be down. */
    public FolderCopy copyFolder() {
        return FolderCopy.of(folder, disk());
    }

    @Override
    void startNode() {
        node.start();
        id = node.id();
    }

    @Override
    boolean hasNode() {
        return node.isRunning();
    }

    @Override
    void stopNode() {
        leakedBytes.addAndGet(LastSteps.stopAndCountBuffers(node));
    }

    /** The bytes of the buffers that the ended processes have not released. A killed node, too, runs the steps that free its memory. */
    public long leakedBytes() {
        return leakedBytes.get();
    }

    @Override
    public void terminate() {
        run(() -> LastSteps.take(node));
        kill();
    }

    @Override
    public boolean pause() {
        if (hasHost()) {
            return super.pause();
        }
        try {
            node.pause();
            return true;
        } catch (IllegalStateException _) {
            return false;
        } catch (RejectedExecutionException _) {
            // another thread has ended the node meanwhile
            node.resume();
            return false;
        }
    }

    @Override
    public void resume() {
        if (hasHost()) {
            super.resume();
        } else {
            node.resume();
        }
    }

    @Override
    public String describe() {
        return (isRunning() ? view().handOvers() + "\n" : "") + Member.super.describe();
    }

    @Override
    public String toString() {
        return hasHost() ? host().name() : node.address();
    }
}
