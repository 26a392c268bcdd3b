package io.granary.tools.cluster;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Two replicas that exchange their primaries, so that a shard in one availability zone or on one host gets a replica elsewhere. The second
 * replica moves only when the first one has the data of its new primary. So only one of the two shards has a replica less meanwhile.
 *
 * @param one the replica that moves first
 * @param other the replica in the zone or on the host of its primary
 */
public record ReplicaExchange(NodeReport one, NodeReport other, NodeReport primaryOfOne, NodeReport primaryOfOther) {

    /** The exchanges after which no shard lies in one zone or on one host, as far as possible. */
    public static List<ReplicaExchange> plan(Survey survey) {
        List<ReplicaExchange> exchanges = new ArrayList<>();
        Map<NodeReport, NodeReport> primaries = new LinkedHashMap<>();
        survey.primaries().forEach(primary -> survey.replicasOf(primary).forEach(replica -> primaries.put(replica, primary)));
        for (NodeReport primary : survey.primaries()) {
            find(primary, primaries).ifPresent(exchange -> {
                exchanges.add(exchange);
                primaries.put(exchange.one, exchange.primaryOfOther);
                primaries.put(exchange.other, exchange.primaryOfOne);
            });
        }
        return exchanges;
    }

    /** A replica of another shard that is farther from this primary than all of its own, and can be spared for one of them. */
    private static Optional<ReplicaExchange> find(NodeReport primary, Map<NodeReport, NodeReport> primaries) {
        List<NodeReport> own = primaries.keySet().stream().filter(replica -> primary.equals(primaries.get(replica))).toList();
        long least = own.stream().mapToLong(replica -> crowding(replica, primary)).min().orElse(0);
        return primaries.entrySet().stream()
                .filter(entry -> crowding(entry.getKey(), primary) < least
                        && crowding(own.getFirst(), entry.getValue()) <= crowding(entry.getKey(), entry.getValue()))
                .min(Comparator.comparingLong(entry -> crowding(entry.getKey(), primary)))
                .map(entry -> new ReplicaExchange(entry.getKey(), own.getFirst(), entry.getValue(), primary));
    }

    private static long crowding(NodeReport replica, NodeReport primary) {
        return replica.location().crowding(List.of(primary.location()));
    }

    /** Moves both replicas. Returns false if one does not have the data of its new primary in time. */
    public boolean carryOut(Links links, Deadline deadline) throws IOException {
        return Joining.follow(one, primaryOfOther, links, deadline) && Joining.follow(other, primaryOfOne, links, deadline);
    }

    @Override
    public String toString() {
        return "replicas " + one.address() + " and " + other.address() + " exchange their primaries";
    }
}
