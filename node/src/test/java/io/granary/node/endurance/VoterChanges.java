package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;
import static io.granary.node.trial.JvmNode.votersCommand;

import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.simulation.Simulation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** An operator who changes the voters of a play. */
record VoterChanges(PlayCluster cluster) {

    private static final int USUAL_SIZE = 3;
    /** An empty list stands for the owners of slots. */
    private static final List<Integer> SIZES = List.of(0, 0, 1, 2, USUAL_SIZE, USUAL_SIZE, USUAL_SIZE, 4, 5);

    /** Whether a play begins with named voters. {@code -Dgranary.voters=named} or {@code owners} overrules its own choice. */
    static boolean areNamed(boolean choice) {
        return switch (System.getProperty("granary.voters", "")) {
            case "" -> choice;
            case "named", "changing" -> true;
            case "owners" -> false;
            default -> throw new IllegalArgumentException("granary.voters must be named, changing or owners");
        };
    }

    /** Asks a node for any list. Faults and other changes may make this fail. */
    void any(int port) {
        String[] command = votersCommand(some(SIZES.get(ThreadLocalRandom.current().nextInt(SIZES.size())), List.of()));
        Simulation.note(String.join(" ", command) + ": " + tryAsk(port, command));
    }

    /** Names the first voters. */
    void begin() {
        require(some(USUAL_SIZE, List.of()));
    }

    /** Takes the vote from a node that leaves, or that is lost. No other step may run. */
    void replace(NodeId node) {
        if (cluster.runningViews().anyMatch(view -> view.voters().list().names(node))) {
            require(some(USUAL_SIZE, List.of(node)));
        }
    }

    private List<NodeId> some(int count, List<NodeId> without) {
        List<NodeId> nodes = new ArrayList<>(
                cluster.runningViews().limit(1).flatMap(view -> view.nodes().stream()).map(NodeView::id).toList());
        nodes.removeAll(without);
        Collections.shuffle(nodes, ThreadLocalRandom.current());
        return nodes.subList(0, Math.min(count, nodes.size()));
    }

    private void require(List<NodeId> voters) {
        int port = cluster.runningViews().findFirst().orElseThrow().myself().knownPort();
        if (!cluster.await(PlayCluster.WHOLE_SECONDS, () -> tryAsk(port, votersCommand(voters)).equals("OK") && cluster.agreesOnVoters())) {
            throw new IllegalStateException("the voters do not change: " + tryAsk(port, votersCommand(voters)) + cluster.describe());
        }
    }
}
