package io.granary.tools.cluster;

import io.granary.node.formation.ReplicaPlacement;
import io.granary.node.formation.ReplicaPlacement.Move;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Executes an exchange that {@link ReplicaPlacement} has chosen. The second replica moves only when the first one has the data of its new
 * primary. So only one of the two shards has a replica less meanwhile.
 */
public record ReplicaExchange(Move<NodeReport> first, Move<NodeReport> second) {

    /** The exchanges that spread each shard over zones and hosts, as far as possible. */
    public static List<ReplicaExchange> plan(Survey survey) {
        return new ReplicaPlacement<>(survey.primaries(), survey::shardOf, NodeReport::location).exchanges().stream()
                .map(exchange -> new ReplicaExchange(exchange.first(), exchange.second())).toList();
    }

    boolean improvesShardOf(NodeReport primary) {
        return Stream.of(first, second).anyMatch(move -> move.improvesShard() && move.primary().equals(primary));
    }

    /** Moves both replicas. Returns false if one does not have the data of its new primary in time. */
    public boolean carryOut(Links links, Deadline deadline) throws IOException {
        return Joining.follow(first.replica(), first.primary(), links, deadline)
                && Joining.follow(second.replica(), second.primary(), links, deadline);
    }

    /** What remains if an exchange is interrupted. A new plan would lack it, because the shards then differ in size. */
    public String lastStep() {
        return "wait until " + first.replica().address() + " is in sync, and run CLUSTER REPLICATE " + second.primary().id() + " at "
                + second.replica().address();
    }

    @Override
    public String toString() {
        return "replicas " + first.replica().address() + " and " + second.replica().address() + " exchange their primaries";
    }
}
