package io.granary.tools.upgrade;

import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The order of every rolling restart: shard by shard, and in each shard the replicas first. So a shard fails over only once, and to a node
 * that has restarted. A shard that an interrupted run has begun is finished first.
 */
public final class RestartOrder {

    private RestartOrder() {}

    /** The nodes that have not restarted yet, in the order in which they restart unless a failover intervenes. */
    public static List<NodeReport> remaining(Survey cluster, Predicate<NodeReport> isDone) {
        Comparator<NodeReport> begunFirst = Comparator.comparing(primary -> shard(cluster, primary).noneMatch(isDone));
        return cluster.primaries().stream().sorted(begunFirst).flatMap(primary -> shard(cluster, primary)).filter(isDone.negate()).toList();
    }

    private static Stream<NodeReport> shard(Survey cluster, NodeReport primary) {
        return Stream.concat(cluster.replicasOf(primary).stream(), Stream.of(primary));
    }
}
