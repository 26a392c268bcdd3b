package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Keeps a node that joins from weakening a linearizable cluster. */
public final class JoiningPromise {

    private final Survey survey;
    private final NodeReport newcomer;
    private final Links links;
    private final Promise promise;

    public JoiningPromise(Survey survey, NodeReport newcomer, Links links) {
        this.survey = survey;
        this.newcomer = newcomer;
        this.links = links;
        promise = NodePromise.strongest(survey).position();
    }

    /** Requires that the node can take the promise over. If the promise comes from the files of the nodes, it must have it already. */
    public void requirePossible() throws IOException {
        if (promise.isLinearizable()) {
            if (NodePromise.of(newcomer).isEmpty()) {
                throw new IOException(newcomer.address() + " runs " + newcomer.version()
                        + ", which cannot keep the promise of this cluster; nothing was changed. Start it with Granary, or run "
                        + survey.command("promise", "off"));
            }
        } else if (survey.answeringOwners().stream().allMatch(JoiningPromise::isLinearizable) && !isLinearizable(newcomer)) {
            throw new IOException(newcomer.address() + " lacks cluster-write-quorum or cluster-linearizable-reads, which the primaries of "
                    + "this cluster have; nothing was changed. Start it with both, or let new nodes take them over: "
                    + survey.command("promise", "on"));
        }
    }

    private static boolean isLinearizable(NodeReport node) {
        return NodePromise.of(node).filter(NodePromise::linearizable).isPresent();
    }

    /** Waits until the node, which has joined, has the promise in force and on its disk. Call this before the node gets data. */
    public void awaitTakenOver(Deadline deadline) throws IOException {
        if (promise.isLinearizable() && NodePromise.of(newcomer).isPresent() && !deadline.await(() -> difference().isEmpty())) {
            throw new IOException(difference().orElse(newcomer.address() + " has got the promise late") + "; add-node may be repeated");
        }
    }

    /**
     * Raises the persistence and the pop delivery of a new replica to those of its primary, in a cluster with named voters and a write
     * quorum. Call this before the replica confirms writes. Returns what the operator still has to do; empty if no setting was missing.
     */
    public Optional<String> copySettings(NodeReport primary) throws IOException {
        if (!survey.voters().areNamed() || ClusterPromise.counted(primary) < 0) {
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
        if (primary.info().text(ClusterPops.FIELD).equals("at-least-once")
                && replica.info().text(ClusterPops.FIELD).equals("at-most-once")) {
            missing.add("pop-delivery at-least-once");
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
