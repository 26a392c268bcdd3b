package io.granary.tools.cluster;

import io.granary.node.formation.ReplicaPlacement;
import java.io.IOException;
import java.util.function.Supplier;

/** Executes a transfer that {@link ReplicaPlacement} has chosen, such as the second half of an interrupted {@link ReplicaExchange}. */
public record ReplicaTransfer(NodeReport replica, NodeReport from, NodeReport to) {

    /**
     * Moves the replica when the other replicas of its shard have their data, because the first replica of an interrupted exchange may
     * still be in its full sync. Returns false if a replica does not have the data of its primary in time.
     */
    public boolean carryOut(Survey survey, Links links, Deadline deadline) throws IOException {
        Supplier<Survey> now = () -> survey.again(links.access());
        return deadline.renewedBy(now).await(() -> othersAreInStep(now.get())) && Joining.follow(replica, to, links, deadline);
    }

    boolean othersAreInStep(Survey survey) {
        return survey.replicasOf(from).stream().filter(other -> !other.id().equals(replica.id())).allMatch(NodeReport::inStep);
    }

    @Override
    public String toString() {
        return "replica " + replica.address() + " moves from " + from.address() + " to " + to.address();
    }
}
