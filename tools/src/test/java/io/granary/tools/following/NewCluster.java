package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNetwork;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.trial.Cuts;
import io.granary.node.trial.Shards;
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

/** The cluster to which applications move. Its nodes fail, its slots move, and its network can be cut. */
record NewCluster(EmbeddedCluster nodes, EmbeddedNetwork network) implements AutoCloseable {

    private static final Access ACCESS = Access.within(60_000);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Where the logs of the source end. */
    interface LogEnds {
        /** @param primary as the nodes know it. Returns {@link #FAILED} if it is no primary any more */
        long of(Address primary) throws IOException;
    }

    static final long FAILED = -1;

    /** @param sources servers from which a test can cut the nodes off */
    static NewCluster start(ClusterPlan plan, List<Address> sources) {
        Cuts cuts = new Cuts();
        return new NewCluster(cuts.start(plan, sources.stream().map(Address::port).toList()), cuts.network());
    }

    /** The address of a node that runs. */
    String any() {
        return shards().running().findFirst().orElseThrow().address();
    }

    List<Address> addresses() {
        return nodes.nodes().stream().map(node -> Address.parse(node.address())).toList();
    }

    Shards shards() {
        return new Shards(nodes);
    }

    static String ask(EmbeddedNode node, Object... request) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node.address()), ACCESS)) {
            return connection.text(request);
        }
    }

    /** Sends a replica CLUSTER FAILOVER, and waits for its promotion. */
    void promote(EmbeddedNode replica, EmbeddedNode primary) throws IOException {
        ask(replica, "CLUSTER", "FAILOVER");
        awaitPromotion(replica, primary);
    }

    /** Waits until the replica is a primary, and its former primary knows that. */
    void awaitPromotion(EmbeddedNode replica, EmbeddedNode primary) {
        await().atMost(PATIENCE).until(() -> replica.view().myself().isPrimary() && !primary.view().myself().isPrimary());
    }

    /** Moves slots from the first primary to the second one. */
    void moveSlots(int count) {
        List<EmbeddedNode> primaries = nodes.nodes().stream().filter(node -> node.view().myself().isPrimary()).toList();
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
                    offsets.put(link.name(), ends.of(link.address()));
                }
                return state.isFollowing() && offsets.size() == primaries && !offsets.containsValue(FAILED);
            });
            boolean reached = follows && deadline.await(() -> {
                for (Map.Entry<String, Long> end : offsets.entrySet()) {
                    if (!follower.hasReached(end.getKey(), end.getValue())) {
                        return false;
                    }
                }
                return true;
            });
            assertThat(reached).as("the cluster gets to %s: %s", offsets, follower.state().document()).isTrue();
        }
    }

    @Override
    public void close() {
        nodes.close();
    }
}
