package io.granary.tools.cluster;

import java.util.List;
import java.util.Optional;

/**
 * The {@code pop-delivery} that holds in a cluster. Each node with data may become a primary, so each of them needs the setting.
 *
 * @param lacking the nodes without {@code at-least-once}, also those of a release or a server that does not know it
 * @param wanted whether any node has {@code at-least-once}
 */
public record ClusterPops(List<NodeReport> lacking, boolean wanted) {

    static final String FIELD = "pop_delivery";
    private static final String AT_LEAST_ONCE = "at-least-once";

    /** Empty if no node reports the setting, and at a standalone port, where only the replicas do. */
    public static Optional<ClusterPops> of(Survey survey) {
        List<NodeReport> nodes = survey.members().answering().stream().filter(node -> !node.isWitness()).toList();
        List<NodeReport> lacking = nodes.stream().filter(node -> !node.info().text(FIELD).equals(AT_LEAST_ONCE)).toList();
        return !survey.isCluster() || nodes.stream().allMatch(node -> node.info().text(FIELD).isEmpty()) ? Optional.empty()
                : Optional.of(new ClusterPops(lacking, lacking.size() < nodes.size()));
    }

    /** The value of the directive, or {@code mixed}. */
    public String word() {
        return !wanted ? "at-most-once" : lacking.isEmpty() ? AT_LEAST_ONCE : "mixed";
    }

    /** One line for people. */
    public String text() {
        return word() + "; " + (!wanted ? "a crash can lose a job that a worker is taking"
                : lacking.isEmpty() ? "a crash can repeat a job, and pops are not linearizable"
                : "pop-delivery at-least-once is missing on " + Phrases.addresses(lacking));
    }
}
