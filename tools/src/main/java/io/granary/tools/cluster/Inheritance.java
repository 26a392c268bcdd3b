package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What a node inherits from the cluster that it joins: the promise, and as a replica the durability of its primary. */
public final class Inheritance {

    private final Survey survey;
    private final NodeReport newcomer;
    private final Links links;
    private final Promise promise;

    public Inheritance(Survey survey, NodeReport newcomer, Links links) {
        this.survey = survey;
        this.newcomer = newcomer;
        this.links = links;
        promise = NodePromise.strongest(survey).position();
    }

    /** Waits until the node, which has joined, has the promise in force and on its disk. Call this before the node gets data. */
    public void awaitPromise(Deadline deadline) throws IOException {
        if (promise.isLinearizable() && NodePromise.of(newcomer).isPresent() && !deadline.await(() -> difference().isEmpty())) {
            throw new IOException(difference().orElse(newcomer.address() + " has got the promise late") + "; add-node may be repeated");
        }
    }

    /**
     * Raises the persistence of a new replica to those of its primary, in a cluster with named voters and a write quorum. Call this before
     * the replica confirms writes. Returns what the operator still has to do; empty if no setting was missing.
     */
    public Optional<String> copySettings(NodeReport primary) throws IOException {
        if (!survey.voters().areNamed() || ClusterPromise.counted(primary) < 0 || !newcomer.isGranary()) {
            return Optional.empty();
        }
        String settings = missingSettings(NodeReport.of(newcomer.address(), links.access()), primary);
        if (settings.isEmpty()) {
            return Optional.empty();
        }
        String outcome = " now has the settings of its primary";
        try {
            links.call(newcomer, (Object[]) ("CONFIG SET " + settings).split(" ", -1));
        } catch (ErrorReply refused) {
            outcome = " refuses the settings of its primary (" + refused.getMessage() + ")";
        }
        return Optional.of(newcomer.address() + outcome + ". Add them to its configuration file: " + settings);
    }

    private static String missingSettings(NodeReport replica, NodeReport primary) {
        List<String> missing = new ArrayList<>();
        if (Durability.of(primary).exceeds(replica)) {
            missing.add(Durability.of(primary).settings);
        }
        if (Outage.replicasToWrite(primary) > Outage.replicasToWrite(replica)) {
            missing.add("min-replicas-to-write " + Outage.replicasToWrite(primary));
        }
        return String.join(" ", missing);
    }

    private Optional<String> difference() {
        return PromiseSwitch.difference(NodeReport.of(newcomer.address(), links.access()), promise);
    }
}
