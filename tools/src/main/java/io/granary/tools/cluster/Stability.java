package io.granary.tools.cluster;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a cluster has absorbed its last change, so that a node may restart, leave or change its role. Every rolling restart and
 * every step of a reshaping waits for it.
 */
public final class Stability {

    private Stability() {}

    /** The reason why no node may leave or change its role yet; empty if there is none. A reshaping closes open slots itself. */
    public static Optional<String> problem(Survey cluster) {
        return findings(cluster).filter(finding -> finding.kind() != Finding.Kind.SLOT_OPEN).findFirst().map(Finding::text)
                .or(() -> unfinishedChange(cluster));
    }

    /** The reason why no node may restart yet, with the remedy; empty if there is none. It includes each {@link #problem}. */
    public static Optional<String> beforeRestart(Survey cluster) {
        return findings(cluster).findFirst().map(Stability::withRemedy).or(() -> unfinishedChange(cluster))
                .or(() -> Optional.of("the nodes do not agree about the cluster; granary check says more").filter(_ -> !cluster.healthy()));
    }

    private static Stream<Finding> findings(Survey cluster) {
        return Checkup.of(cluster, 0).stream().filter(Finding::isProblem);
    }

    private static String withRemedy(Finding finding) {
        return finding.text() + switch (finding.kind()) {
            case NODE_DOWN -> ". Start this node; its log says why it has ended";
            case SLOT_UNCOVERED, SLOT_OPEN, SLOT_OWNERS -> ". granary fix repairs the slots";
            default -> ". The log of this node says more";
        };
    }

    private static Optional<String> unfinishedChange(Survey cluster) {
        return cluster.answering().stream().filter(node -> !node.isPrimary() && !isInSync(node, cluster)).findFirst()
                .map(node -> node.address() + " is not in sync with its primary")
                .or(() -> Optional.of("the nodes do not agree on their roles yet").filter(_ -> !agreeOnRoles(cluster)))
                .or(() -> Optional.of("the voters are changing").filter(_ -> cluster.voters().areChanging()))
                .or(() -> new ClusterPromise(cluster).uncountedReplica());
    }

    /** Right after a change of primary, the link that is up may still be the old one. */
    private static boolean isInSync(NodeReport replica, Survey cluster) {
        return replica.inStep() && cluster.find(replica.self().primaryId()).filter(NodeReport::isPrimary)
                .filter(primary -> primary.info().text("master_replid").equals(replica.info().text("master_replid"))).isPresent();
    }

    private static boolean agreeOnRoles(Survey cluster) {
        Map<String, String> primaries = cluster.answering().stream()
                .collect(Collectors.toMap(NodeReport::id, node -> node.self().primaryId()));
        return cluster.answering().stream().flatMap(node -> node.known().stream())
                .allMatch(entry -> entry.primaryId().equals(primaries.getOrDefault(entry.id(), entry.primaryId())));
    }
}
