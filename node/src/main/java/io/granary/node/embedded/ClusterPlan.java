package io.granary.node.embedded;

import io.granary.node.Surroundings;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Describes an {@link EmbeddedCluster} before it starts.
 *
 * @param primaries the number of primaries, which share the slots
 * @param replicasEach the number of replicas of each primary
 * @param firstPort the client port of the first node; each further node has the next port. 0 for free ports
 * @param directives further arguments for every node, as on the command line
 * @param surroundings what the node on a port uses of its machine
 * @param voting which nodes elect the primaries
 */
public record ClusterPlan(
        int primaries, int replicasEach, int firstPort, List<String> directives, IntFunction<Surroundings> surroundings, Voting voting) {

    /** Which nodes elect the primaries. */
    public enum Voting {
        /** The primaries with slots, so a failover needs three of them. */
        OWNERS,
        /** The first three nodes, whatever their roles. */
        NAMED,
        /** The first two nodes and a further one without data, which is the last node. */
        WITNESS
    }

    private static final int VOTERS = 3;
    private static final int PORT_MAX = 55_535;

    public ClusterPlan {
        if (primaries < 1 || replicasEach < 0) {
            throw new IllegalArgumentException("a cluster cannot have " + primaries + " primaries with " + replicasEach + " replicas each");
        }
        int nodes = nodes(primaries, replicasEach, voting);
        if (voting != Voting.OWNERS && nodes < VOTERS) {
            throw new IllegalArgumentException("named voters need " + VOTERS + " nodes, but the cluster has " + nodes);
        }
        if (firstPort < 0 || firstPort + nodes - 1 > PORT_MAX) {
            throw new IllegalArgumentException(
                    "the bus uses the client port + 10000, so client ports end at " + PORT_MAX + ": " + firstPort);
        }
        directives = List.copyOf(directives);
    }

    /** A cluster in which the primaries vote. */
    public ClusterPlan(int primaries, int replicasEach, int firstPort, List<String> directives, IntFunction<Surroundings> surroundings) {
        this(primaries, replicasEach, firstPort, directives, surroundings, Voting.OWNERS);
    }

    /** A cluster on free ports. */
    public static ClusterPlan of(int primaries, int replicasEach, String... directives) {
        return new ClusterPlan(primaries, replicasEach, 0, List.of(directives), _ -> Surroundings.MACHINE);
    }

    /** The same cluster on this port and the following ones. */
    public ClusterPlan atPort(int port) {
        return new ClusterPlan(primaries, replicasEach, port, directives, surroundings, voting);
    }

    /** The same cluster with other surroundings for each node, by its client port. */
    public ClusterPlan in(IntFunction<Surroundings> others) {
        return new ClusterPlan(primaries, replicasEach, firstPort, directives, others, voting);
    }

    /** The same cluster with {@link Voting#NAMED}, so that one or two shards fail over by themselves. */
    public ClusterPlan withVoters() {
        return new ClusterPlan(primaries, replicasEach, firstPort, directives, surroundings, Voting.NAMED);
    }

    /** The same cluster with {@link Voting#WITNESS}. */
    public ClusterPlan withWitness() {
        return new ClusterPlan(primaries, replicasEach, firstPort, directives, surroundings, Voting.WITNESS);
    }

    boolean isWitness(int node) {
        return voting == Voting.WITNESS && node == nodes() - 1;
    }

    int nodes() {
        return nodes(primaries, replicasEach, voting);
    }

    private static int nodes(int primaries, int replicasEach, Voting voting) {
        return primaries * (1 + replicasEach) + (voting == Voting.WITNESS ? 1 : 0);
    }
}
