package io.granary.tools.cluster;

import io.granary.node.formation.ReplicaPlacement;
import java.util.List;

/** How {@code rebalance --zones} reassigns replicas. The exchanges assume that the transfers are done. */
public record ReplicaPlan(List<ReplicaTransfer> transfers, List<ReplicaExchange> exchanges) {

    public static final ReplicaPlan EMPTY = new ReplicaPlan(List.of(), List.of());

    public static ReplicaPlan of(Survey survey) {
        ReplicaPlacement<NodeReport> placement = ReplicaExchange.placement(survey);
        List<ReplicaTransfer> transfers = placement.transfers(primary -> mayGrow(survey, primary)).stream()
                .map(transfer -> new ReplicaTransfer(transfer.replica(), transfer.from(), transfer.to())).toList();
        return new ReplicaPlan(transfers, ReplicaExchange.plan(placement));
    }

    /** A primary without slots needs no replica. A shard with a replica that is down only seems to be small. */
    private static boolean mayGrow(Survey survey, NodeReport primary) {
        return !primary.slots().isEmpty()
                && survey.unreachable().stream().noneMatch(node -> node.hasEntry() && node.self().primaryId().equals(primary.id()));
    }
}
