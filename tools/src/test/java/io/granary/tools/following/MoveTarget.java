package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Survey;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What an operator does with the cluster to which applications move. */
record MoveTarget(JvmCluster cluster) {

    private static final Access ACCESS = Access.within(60_000);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Where the logs of the source end. */
    interface LogEnds {
        /** @param primary as the nodes know it. Returns {@link #FAILED} if it is no primary any more */
        long of(Address primary) throws IOException;
    }

    static final long FAILED = -1;

    /** The address of a node that runs. */
    String any() {
        return cluster.running().getFirst().embedded().address();
    }

    List<Address> addresses() {
        return cluster.nodes().stream().map(node -> Address.local(node.port())).toList();
    }

    static String ask(JvmNode node, Object... request) throws IOException {
        try (Connection connection = Connection.open(Address.local(node.port()), ACCESS)) {
            return connection.text(request);
        }
    }

    /** Moves slots from the first primary to the second one. */
    void moveSlots(int count) {
        List<JvmNode> primaries = cluster.primaries();
        Run.expecting(0, "reshard", any(), "--from", primaries.get(0).id().hex(), "--to", primaries.get(1).id().hex(),
                "--slots", Integer.toString(count), "--yes");
    }

    /**
     * Waits until the cluster has all changes up to now.
     *
     * @param primaries how many the source has
     */
    void awaitChanges(int primaries, LogEnds ends) throws IOException {
        Deadline deadline = Deadline.inMs(PATIENCE.toMillis());
        try (Follower follower = new Follower(Survey.spreadingFrom(List.of(Address.parse(any())), ACCESS), ACCESS)) {
            Map<String, Long> offsets = new HashMap<>();
            boolean follows = deadline.await(() -> {
                FollowState state = follower.state();
                offsets.clear();
                for (FollowState.Link link : state.links()) {
                    offsets.put(link.name(), ends.of(Address.parse(link.source())));
                }
                return state.isFollowing() && offsets.size() == primaries && !offsets.containsValue(FAILED);
            });
            boolean reached = follows && deadline.await(() -> {
                for (Map.Entry<String, Long> end : offsets.entrySet()) {
                    if (!follower.ask("REACHED", end.getKey(), end.getValue()).equals("1")) {
                        return false;
                    }
                }
                return true;
            });
            assertThat(reached).as("the cluster gets to %s: %s", offsets, follower.state().document()).isTrue();
        }
    }
}
