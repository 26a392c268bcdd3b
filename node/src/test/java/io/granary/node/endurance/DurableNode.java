package io.granary.node.endurance;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.EmbeddedMachine;
import io.granary.node.trial.FolderCopy;
import io.granary.node.trial.TrialDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** A node of a {@link DurableCluster}, with a simulated machine of its own. Its name is that of the host in the log of the play. */
final class DurableNode extends EmbeddedMachine {

    private final NodeId id;
    private final Path folder;

    /** Starts a node that knows no other. */
    DurableNode(String name, List<String> directives) {
        Host host = Simulation.newHost(name);
        host.enter();
        TrialDisk disk = new TrialDisk();
        disk.noteSaves();
        EmbeddedCluster alone = EmbeddedCluster.unformed(
                new ClusterPlan(1, 0, 0, directives, _ -> Surroundings.MACHINE.with(disk)));
        super(alone.node(0), host, disk);
        folder = alone.directory().resolve(Integer.toString(port()));
        id = node().id();
        Simulation.outside().enter();
    }

    int port() {
        return node().port();
    }

    NodeId id() {
        return id;
    }

    Path folder() {
        return folder;
    }

    ClusterView view() {
        return node().view();
    }

    /** Whether the node is a primary, or a replica that is in sync. */
    boolean isInSync() {
        return node().isInSync();
    }

    /** Returns the reply; an empty text if the node has ended. */
    String ask(String... words) {
        return PlayCluster.ask(port(), words);
    }

    boolean accepts(String... words) {
        return ask(words).equals("OK");
    }

    /** Whether this primary has excluded all replicas. INFO also shows a proposed set, so only a write proves that it is in force. */
    boolean writesAlone() {
        String info = ask("INFO", "replication");
        return info.contains("in_sync_set:" + id.hex() + "\r\n") && info.contains("write_quorum_replicas:0")
                && accepts("SET", "{b}alone", "yes");
    }

    /** Asks this node for these voters, or for the owners of slots if there are none. Returns whether they vote now. */
    boolean setsVoters(List<DurableNode> voters) {
        return accepts(VoterChanges.command(voters.stream().map(DurableNode::id).toList()));
    }

    /** Ends the process, and deletes all files but nodes.conf. */
    void loseData() {
        kill();
        disk().erase(folder, Set.of("log", "nodes.conf"));
    }

    /** Copies the folder of this node, which must be down. */
    FolderCopy copyFolder() {
        return FolderCopy.of(folder, disk());
    }

    @Override
    public String toString() {
        return host().name();
    }
}
