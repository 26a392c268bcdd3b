package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Pauses nodes, and cuts the network between them. Clients still reach a node that is cut off. */
final class Silences {

    /** A replaced primary stays silent for at least so long, and at most twice as long, while clients use its successor. */
    private static final int REPLACED_MS = 300;
    private static final long FORCED_SECONDS_MAX = 2;

    private final PlayCluster cluster;
    /** A direction is in this list once for each step that has cut it. Guarded by itself. */
    private final List<Direction> cuts = new ArrayList<>();
    /** Held while a step waits for the replacement of a primary. */
    private final Object replacing = new Object();
    private final AtomicInteger elections = new AtomicInteger();

    private record Direction(int from, int to) {}

    Silences(PlayCluster cluster) {
        this.cluster = cluster;
    }

    /** How often a replica has replaced a silent primary. */
    int elections() {
        return elections.get();
    }

    /** Makes a node silent while an action runs. A cut does not stop the connections that the node of the last release has opened. */
    void during(int port, Silence silence, Runnable meanwhile) {
        List<Integer> others = cluster.ports().stream().filter(other -> other != port).toList();
        switch (silence) {
            case PAUSE -> cluster.machine(port).pauseWhile(meanwhile);
            case PARTITION -> separate(List.of(port), others, meanwhile);
            case MUTE -> cut(List.of(port), others, meanwhile);
            case DEAF -> cut(others, List.of(port), meanwhile);
        }
    }

    /** Divides the nodes into two random groups while an action runs. */
    void split(Runnable meanwhile) {
        List<Integer> nodes = new ArrayList<>(cluster.memberPorts());
        Collections.shuffle(nodes, ThreadLocalRandom.current());
        int half = nodes.size() / 2;
        Simulation.note("the split separates " + nodes.subList(0, half) + " from the others");
        separate(nodes.subList(0, half), nodes.subList(half, nodes.size()), meanwhile);
        Simulation.note("the split ends");
    }

    /** Lets no bytes pass between two groups while an action runs. */
    void separate(List<Integer> some, List<Integer> others, Runnable meanwhile) {
        cut(some, others, () -> cut(others, some, meanwhile));
    }

    /** Lets no bytes pass from the senders to the receivers while an action runs. */
    void cut(List<Integer> senders, List<Integer> receivers, Runnable meanwhile) {
        List<Direction> own = senders.stream().flatMap(from -> receivers.stream().map(to -> new Direction(from, to))).toList();
        synchronized (cuts) {
            cuts.addAll(own);
            own.forEach(this::apply);
        }
        try {
            meanwhile.run();
        } finally {
            synchronized (cuts) {
                own.forEach(cuts::remove);
                own.forEach(each -> cluster.heal(each.from(), each.to()));
                cuts.forEach(this::apply);
            }
        }
    }

    private void apply(Direction cut) {
        if (!cluster.isOver()) {
            cluster.cutOneWay(cut.from(), cut.to());
        }
    }

    // ---- primaries that are replaced ----

    /**
     * Makes the primary of a slot silent until a replica has replaced it. No other step may run, so the election has to happen. Returns
     * what is wrong.
     */
    String replacePrimary(int slot, Silence silence) {
        if (!cluster.await(PlayCluster.WHOLE_SECONDS, () -> cluster.isWhole() && cluster.healthOfShards().isReplaceable())) {
            return "not all replicas may stand for election" + cluster.describe();
        }
        int before = elections();
        untilReplaced(view -> view.isMine(slot), silence, PlayCluster.WHOLE_SECONDS);
        return elections() > before ? null
                : "no replica has replaced the primary of slot " + slot + " during a " + silence + cluster.describe();
    }

    void untilReplaced(int slot, Silence silence) {
        untilReplaced(view -> view.isMine(slot), silence);
    }

    /** Ends after two node timeouts also without an election: other steps may have left no majority, or no replica that stands. */
    void untilReplaced(Predicate<ClusterView> primary, Silence silence) {
        untilReplaced(primary, silence, TimeUnit.MILLISECONDS.toSeconds(2L * cluster.conditions().nodeTimeoutMs()));
    }

    /** Does nothing if no running node of this JVM is that primary. */
    private void untilReplaced(Predicate<ClusterView> primary, Silence silence, long seconds) {
        synchronized (replacing) {
            cluster.runningViews().filter(primary).findFirst().filter(_ -> !cluster.isOver())
                    .ifPresent(old -> during(old.myself().knownPort(), silence, () -> awaitSuccessor(old, seconds)));
        }
    }

    /** Runs an action while no step waits for the replacement of a primary. */
    void withoutReplacements(Runnable action) {
        synchronized (replacing) {
            action.run();
        }
    }

    /**
     * Makes a primary silent, and orders its replica at once to take over by force. The primary then has no reason yet to doubt its role,
     * so only the lease keeps it from serving. Does nothing if the replica may lack a write that the cluster has to keep.
     */
    void force(int replica, Silence silence) {
        // this step asks the primary under the lock of the replica, which a step needs that has paused the primary and waits for its
        // successor
        withoutReplacements(() -> forceNow(replica, silence));
    }

    private void forceNow(int replica, Silence silence) {
        List<Integer> shard = cluster.shardOfNode(replica);
        // with a quorum, one of two replicas may lack an acknowledged write, and so may one that is excluded
        boolean mayLack = cluster.conditions().course().hasQuorum();
        if (shard.size() < 2 || shard.getFirst() == replica || mayLack) {
            return;
        }
        ClusterView old;
        synchronized (cluster.at(replica).embedded()) {
            old = !new Health(shard).isInStep() ? null
                    : cluster.viewsOfPrimaries().filter(view -> view.myself().knownPort() == shard.getFirst()).findFirst().orElse(null);
            if (old == null) {
                return;
            }
            tryAsk(replica, "CLUSTER", "FAILOVER", "FORCE");
        }
        during(shard.getFirst(), silence, () -> awaitSuccessor(old, FORCED_SECONDS_MAX));
    }

    private void awaitSuccessor(ClusterView old, long seconds) {
        if (cluster.await(seconds, () -> old.replicasOf(old.myself().id()).stream().anyMatch(replica -> hasSucceeded(replica, old)))) {
            elections.incrementAndGet();
            Pause.ms(REPLACED_MS + ThreadLocalRandom.current().nextInt(REPLACED_MS));
        }
    }

    /** Whether a former replica of the primary that had the old view leads now. */
    private boolean hasSucceeded(NodeView replica, ClusterView old) {
        return cluster.runningViews().map(view -> view.node(replica.id()))
                .anyMatch(now -> now != null && now.isPrimary() && now.configEpoch() > old.myself().configEpoch());
    }
}
